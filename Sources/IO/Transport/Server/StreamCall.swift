public import Bytes
public import Messages
import Model
public import Runtime

/// Receives the events of a streaming call, on the call's loop. Never called after `onClosed`.
public protocol StreamHandler<Request>: AnyObject {
  /// The type of the requests.
  associatedtype Request: Message
  /// A request has arrived.
  func onMessage(_ request: Request)
  /// The caller has sent its last request.
  func onHalfClose()
  /// More messages may be sent.
  func onWritable()
  /// The call has ended.
  func onClosed(_ end: CallEnd)
}

/// A streaming call, as seen by its handler. Belongs to `loop`; use a `LoopBound` to pass it to other threads.
///
/// Anything sent after the call has ended is discarded.
public final class StreamCall<Request: Message, Response: Message> {
  /// Information about the call other than its messages.
  public let context: CallContext
  /// The loop of the caller's connection.
  public let loop: EventLoop
  private let call: ServerCall
  private let generation: UInt32

  init(_ call: ServerCall) {
    self.call = call
    generation = call.generation
    context = call.context
    loop = call.loop
  }

  /// True if the underlying object still serves this call. Traps unless called on the loop.
  private var isCurrent: Bool {
    precondition(loop.isCurrent, "calls are answered on their own loop")
    return call.generation == generation
  }

  /// False while too much is queued. The handler's `onWritable` is called when that changes.
  public var isWritable: Bool { isCurrent && call.isWritable }

  /// True if the request last passed to `onMessage` was compressed.
  public var requestWasCompressed: Bool { isCurrent && call.requestWasCompressed }

  /// Sends the headers now.
  public func sendHeaders() {
    if isCurrent { call.sendHeaders(mayCompress: false) }
  }

  /// Queues a message. Its payload is not copied.
  public func send(_ response: Response) {
    guard isCurrent else { return }
    let encoded = response.encoded()
    call.send(encoded.head, encoded.payload)
  }

  /// Queues a message without a payload, together with more of its `fields` that are already encoded.
  public func send(_ response: Response, with fields: ByteSlice) {
    if isCurrent { call.send(response.encoded().head, .bytes(fields)) }
  }

  /// Ends the call, after sending what is queued.
  public func finish(_ status: Status = .ok) {
    guard isCurrent else { return }
    if status.code == .ok { call.finish(status.trailers) } else { call.fail(status) }
  }

  /// Pauses receiving. Flow control then makes the caller pause too.
  public func pauseReceiving() {
    if isCurrent { call.pauseReceiving() }
  }

  /// Resumes receiving.
  public func resumeReceiving() {
    if isCurrent { call.resumeReceiving() }
  }
}

/// Decodes requests for a handler.
final class DecodingReceiver<Request: Message>: CallReceiver {
  private let call: ServerCall
  private let handler: any StreamHandler<Request>
  private let decoder: MessageDecoder

  init(_ call: ServerCall, _ handler: any StreamHandler<Request>) {
    self.call = call
    self.handler = handler
    decoder = call.requests
  }

  func messageReceived(_ message: ByteSlice) {
    do throws(MessageError) {
      try decoder.decode(message) { handler.onMessage($0) }
    } catch {
      let status = Status(malformed: error)
      call.abort(status, .failed(status))
    }
  }

  func halfClosed() { handler.onHalfClose() }
  func writable() { handler.onWritable() }
  func closed(_ end: CallEnd) { handler.onClosed(end) }
}

extension Status {
  /// The status for a call that ends without the single request that its method takes.
  public static let missingRequest = Status(.internal, "no request message for a method that takes one")
  /// The status for a call that goes on after it.
  public static let secondRequest = Status(.internal, "more than one request message for a method that takes one")

  /// The status for a request that cannot be decoded.
  init(malformed error: MessageError) {
    self.init(Refusal(.invalidRequest, "the request cannot be read: \(error.message)"))
  }
}
