public import Messages
import Model

/// Receives the events of a stream opened with `Channel.open`, on the channel's loop.
public protocol ClientStreamHandler<Answer>: AnyObject {
  /// The type of the responses.
  associatedtype Answer: Message
  /// The response has started.
  func onHeaders(_ metadata: Metadata)
  /// A message has arrived. More follow unless receiving is paused.
  func onMessage(_ message: Answer)
  /// More messages may be sent.
  func onWritable()
  /// The call has ended, successfully or not. Always called exactly once, as the last event.
  func onClosed(_ status: Status)
}

/// A streaming call for code that runs on the channel's loop. Belongs to that loop.
public final class ClientStreamCall<Request: Message, Answer: Message> {
  private let call: ClientCall

  init(_ call: ClientCall) { self.call = call }

  /// True while the call waits for a connection, so that the server has not processed any of it.
  public var isUnsent: Bool { call.isUnsent }

  /// Queues a request. Its payload is not copied.
  public func send(_ request: Request) { call.send(request.encoded()) }

  /// Receives each large payload so that it lies in memory pages as it will lie in the blocks of a file. It can then be
  /// written with direct I/O without being copied. `position` gets the rest of the message, not yet validated further,
  /// and returns the payload's position in the file if it knows.
  public func alignPayloads(to position: @escaping (Answer) -> Int?) {
    call.placement = { bytes in
      guard let (head, payloadStart) = Answer.head(of: bytes) else { return nil }
      return position(head).map { $0 - payloadStart }
    }
  }

  /// Ends the request stream.
  public func finishSending() { call.finishSending() }

  /// Cancels the call.
  public func cancel() { call.cancel() }

  /// Cancels the call, and tells its handler that it has ended with `status`.
  public func cancel(_ status: Status) { call.cancel(status) }

  /// Pauses receiving. Flow control then makes the server pause too. A few more messages may still arrive.
  public func pauseReceiving() { call.pauseReceiving() }

  /// Resumes receiving.
  public func resumeReceiving() { call.resumeReceiving() }
}

/// Decodes a stream's messages for its handler.
final class ClientStreamAdapter<Handler: ClientStreamHandler>: ClientCallHandler {
  weak var call: ClientCall?
  private let handler: Handler
  private let decoder = MessageDecoder()

  init(_ handler: Handler) { self.handler = handler }

  func responseBegan(_ metadata: Metadata) { handler.onHeaders(metadata) }

  func messageReceived(_ message: ReceivedMessage) {
    do {
      try decoder.decode(message.bytes) { handler.onMessage($0) }
    } catch {
      call?.cancel(Status(unreadable: error))
    }
  }

  func writable() { handler.onWritable() }

  func ended(_ status: Status) { handler.onClosed(status) }
}

extension Status {
  /// The status for an answer that cannot be decoded.
  public init(unreadable error: MessageError) { self.init(.internal, "an answer cannot be read: \(error)") }
}
