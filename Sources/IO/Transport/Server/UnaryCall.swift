public import Bytes
public import Messages
public import Runtime

/// A unary call, as seen by its handler. Can be answered immediately or later, but only on `loop`.
///
/// Use a `LoopBound` to pass it to other threads. Copies refer to the same call. Changes and responses to a call that has
/// already ended are discarded.
public struct UnaryCall<Response: Message> {
  /// Information about the call other than its message.
  public let context: CallContext
  /// True if the request was compressed.
  public let requestWasCompressed: Bool
  private let call: ServerCall
  private let generation: UInt32

  init(_ call: ServerCall) {
    self.call = call
    generation = call.generation
    context = call.context
    requestWasCompressed = call.requestWasCompressed
  }

  /// The loop of the caller's connection.
  public var loop: EventLoop { context.loop }

  /// True once the caller is no longer waiting for a response.
  public var isCancelled: Bool { !isCurrent || call.isOver }

  /// Sent before the response.
  public var initialMetadata: Metadata {
    get { isCurrent ? call.initialMetadata : Metadata() }
    nonmutating set { if isCurrent { call.initialMetadata = newValue } }
  }

  /// Sent with the status.
  public var trailers: Metadata {
    get { isCurrent ? call.trailers : Metadata() }
    nonmutating set { if isCurrent { call.trailers = newValue } }
  }

  /// Whether to compress the response, if the caller supports it.
  public var isResponseCompressed: Bool {
    get { isCurrent && call.isResponseCompressed }
    nonmutating set { if isCurrent { call.isResponseCompressed = newValue } }
  }

  /// Called once if the call ends before it has been answered, because it was cancelled or its deadline passed.
  public var onCancel: ((CallEnd) -> Void)? {
    get { isCurrent ? call.cancelled : nil }
    nonmutating set { if isCurrent { call.cancelled = newValue } }
  }

  /// False once `call` has been reused.
  private var isCurrent: Bool { call.generation == generation }

  /// True if the call can still be answered. Traps unless called on the loop.
  private var isAwaited: Bool {
    precondition(loop.isCurrent, "calls are answered on their own loop")
    return !isCancelled
  }

  /// Sends the response and ends the call.
  public func reply(_ response: Response) { reply(response, trailers: trailers) }

  /// Likewise, but with these trailers instead of the call's own.
  public func reply(_ response: Response, trailers: Metadata) {
    guard isAwaited else { return }
    let encoded = response.encoded()
    call.cancelled = nil
    call.send(encoded.head, encoded.payload, compress: call.isResponseCompressed)
    call.finish(trailers)
  }

  /// Sends a response that is already encoded, and ends the call. The pieces are neither copied nor compressed.
  public func reply(pieces: [ByteSlice]) {
    guard isAwaited else { return }
    call.cancelled = nil
    call.send(.empty, Payload(pieces))
    call.finish(call.trailers)
  }

  /// Ends the call with an error.
  public func fail(_ status: Status) {
    guard isAwaited else { return }
    call.cancelled = nil
    var status = status
    status.trailers.add(call.trailers)
    call.fail(status)
  }
}
