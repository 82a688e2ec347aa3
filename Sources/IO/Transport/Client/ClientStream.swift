public import Messages
import Model
import Runtime

/// A streaming call for use in tasks: send with `send`, and read with `for try await`.
///
/// One task may send while another one reads. Both directions have back-pressure. The call is cancelled when the stream
/// is released.
public final class ClientStream<Request: Message, Answer: Message>: Sendable {
  private let buffer: LoopBound<ResponseBuffer>

  init(_ buffer: LoopBound<ResponseBuffer>) { self.buffer = buffer }

  deinit { cancel() }

  /// Sends a request, and waits while too much is queued. Throws the final status if the call has ended.
  ///
  /// `compress` has an effect only if the call's options enable compression. Cancelling the task cancels the call.
  public func send(_ request: Request, compress: Bool = true) async throws(Status) {
    let message = request.encoded()
    try await waiting { buffer, waiter in
      buffer.call?.send(message, compress: compress)
      buffer.whenWritable(waiter)
    }
  }

  /// Ends the request stream.
  public func finishSending() {
    buffer.execute { $0.call?.finishSending() }
  }

  /// Cancels the call.
  public func cancel() {
    buffer.execute { $0.call?.cancel() }
  }

  /// The next response; nil after the last one. Throws if the call failed. Cancelling the task cancels the call.
  public func next() async throws(Status) -> Answer? { try await nextReceived()?.message }

  /// Like `next`, but also returns whether the response was compressed.
  public func nextReceived() async throws(Status) -> (message: Answer, wasCompressed: Bool)? {
    guard let received = try await waiting({ $0.next($1) }) else { return nil }
    do {
      return (try Answer(decoding: received.bytes), received.wasCompressed)
    } catch {
      let status = Status(unreadable: error)
      buffer.execute { $0.call?.cancel(status) }
      throw status
    }
  }

  /// Waits for the initial metadata that the server sends before its first response.
  public var initialMetadata: Metadata {
    get async throws(Status) { try await waiting { $0.whenBegun($1) } }
  }

  /// Waits for the final status, which includes the trailing metadata.
  public var status: Status {
    get async {
      await withCheckedContinuation { waiter in
        buffer.execute { $0.whenEnded(waiter) }
      }
    }
  }

  private func waiting<Value: Sendable>(
    _ body: @escaping @Sendable (ResponseBuffer, ResponseBuffer.Waiter<Value>) -> Void
  ) async throws(Status) -> Value {
    let result = await withTaskCancellationHandler {
      await withCheckedContinuation { waiter in
        buffer.execute { body($0, waiter) }
      }
    } onCancel: {
      cancel()
    }
    return try result.get()
  }
}

extension ClientStream: AsyncSequence {
  /// The type of the responses.
  public typealias Element = Answer
  /// The error type.
  public typealias Failure = Status

  /// Iterates over the responses. All iterators of a stream share the same position.
  public struct AsyncIterator: AsyncIteratorProtocol {
    let stream: ClientStream

    /// The next answer; nil after the last one.
    public func next() async throws(Status) -> Answer? { try await stream.next() }

    /// The next answer; nil after the last one.
    public func next(isolation actor: isolated (any Actor)?) async throws(Status) -> Answer? {
      try await stream.next()
    }
  }

  /// Creates an iterator.
  public func makeAsyncIterator() -> AsyncIterator { AsyncIterator(stream: self) }
}
