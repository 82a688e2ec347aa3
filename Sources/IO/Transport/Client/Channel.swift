public import Bytes
public import Messages
public import Runtime

/// The state of a channel's connection.
public enum ChannelState: Hashable, Sendable {
  /// Not connected, because there are no calls.
  case idle
  /// Connecting.
  case connecting
  /// Connected.
  case ready
  /// The server could not be reached, for this reason. The channel retries after a pause.
  case failing(String)
  /// `close()` was called.
  case closed
}

/// A channel for calls to one server, which may have several addresses. Connects on the first call, and reconnects when
/// necessary.
///
/// Thread-safe; all work is done on its loop. One connection carries all calls. A channel that has been released closes
/// once its calls have ended.
public final class Channel: Sendable {
  /// The loop on which the channel runs and calls completions.
  public let loop: EventLoop
  /// Accessed only on the loop, except to pass it to calls that are being prepared.
  nonisolated(unsafe) private let confined: ChannelCore
  private var core: LoopBound<ChannelCore> { LoopBound(confined, on: loop) }

  /// Creates a channel to a single address. Without `tls`, the connection is unencrypted.
  public convenience init(
    host: String, port: Int, tls: TLSContext?, loop: EventLoop, options: ChannelOptions = ChannelOptions()
  ) {
    self.init(addresses: [(host, port)], tls: tls, loop: loop, options: options)
  }

  /// Creates a channel to the first address that responds. Tries them in turn; there must be at least one.
  public init(
    addresses: [(host: String, port: Int)], tls: TLSContext?, loop: EventLoop,
    options: ChannelOptions = ChannelOptions()
  ) {
    precondition(!addresses.isEmpty, "a channel without an address")
    self.loop = loop
    confined = ChannelCore(addresses: addresses, tls: tls, loop: loop, options: options)
  }

  deinit {
    // Close asynchronously, because the last call may be ending on the loop right now.
    let core = self.core
    loop.execute { core.value.close() }
  }

  /// Rejects new calls. Calls in progress may continue for up to `ChannelOptions.closeGrace`.
  public func close() {
    core.execute { $0.close() }
  }

  /// True if a call would be sent at once. Ask on the channel's loop.
  public var isReady: Bool { core.value.state == .ready }

  /// Why calls are waiting, in words. Ask on the channel's loop.
  public var connectionReport: String { core.value.connectionReport }

  /// The current state.
  public var state: ChannelState {
    get async {
      await withCheckedContinuation { continuation in
        core.execute { continuation.resume(returning: $0.state) }
      }
    }
  }

  // MARK: One request, one answer

  /// Calls a unary method. `completion` is called exactly once, on the loop and never before this function returns.
  /// Thread-safe.
  @inlinable
  public func unary<Request: Message, Answer: Message>(
    _ method: Method<Request, Answer>, _ request: Request, options: CallOptions = CallOptions(),
    completion: @escaping @Sendable (Result<Response<Answer>, Status>) -> Void
  ) {
    unary(method.path, request.encoded(), options) { completion($0.decoded()) }
  }

  @usableFromInline
  func unary(
    _ path: String, _ message: EncodedMessage, _ options: CallOptions,
    _ completion: @escaping @Sendable (Result<Response<ByteSlice>, Status>) -> Void
  ) {
    let call = LoopBound(
      ClientCall(confined, of: self, path: path, options: options, handler: UnaryResponseCollector(completion)),
      on: loop)
    call.execute { call in
      call.send(message)
      call.finishSending()
      call.start()
    }
  }

  /// Calls a unary method and waits for the response. Cancelling the task cancels the call.
  public func unary<Request: Message, Answer: Message>(
    _ method: Method<Request, Answer>, _ request: Request, options: CallOptions = CallOptions()
  ) async throws(Status) -> Answer {
    try await respond(method, request, options: options).message
  }

  /// Like `unary`, but also returns the response's metadata.
  public func respond<Request: Message, Answer: Message>(
    _ method: Method<Request, Answer>, _ request: Request, options: CallOptions = CallOptions()
  ) async throws(Status) -> Response<Answer> {
    let message = request.encoded()
    let handler = UnaryResponseCollector(nil)
    let call = LoopBound(
      ClientCall(confined, of: self, path: method.path, options: options, handler: handler), on: loop)
    let answer = LoopBound(handler, on: loop)
    let result = await withTaskCancellationHandler {
      await withCheckedContinuation { continuation in
        call.execute { call in
          answer.value.complete { continuation.resume(returning: $0) }
          call.send(message)
          call.finishSending()
          call.start()
        }
      }
    } onCancel: {
      call.execute { $0.cancel() }
    }
    return try result.decoded().get()
  }

  // MARK: Streams

  /// Opens a streaming call. Never waits; errors are reported by the stream.
  ///
  /// Also works for methods with a single request or response: send or read just one.
  public func stream<Request: Message, Answer: Message>(
    _ method: Method<Request, Answer>, options: CallOptions = CallOptions()
  ) -> ClientStream<Request, Answer> {
    let buffer = ResponseBuffer()
    let call = ClientCall(confined, of: self, path: method.path, options: options, handler: buffer)
    buffer.call = call
    LoopBound(call, on: loop).execute { $0.start() }
    return ClientStream(LoopBound(buffer, on: loop))
  }

  /// Opens a streaming call for code that runs on the channel's loop and uses callbacks. Must be called on the loop.
  public func open<Request: Message, Answer: Message>(
    _ method: Method<Request, Answer>, options: CallOptions = CallOptions(),
    handler: some ClientStreamHandler<Answer>
  ) -> ClientStreamCall<Request, Answer> {
    let adapter = ClientStreamAdapter(handler)
    let call = ClientCall(core.value, of: self, path: method.path, options: options, handler: adapter)
    adapter.call = call
    call.start()
    return ClientStreamCall(call)
  }
}
