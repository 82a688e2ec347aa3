public import Messages
import Model
import Runtime

/// Sends the responses of a streaming call from a task. Waits when the caller reads too slowly.
public struct ResponseWriter<Response: Message>: Sendable {
  private let core: LoopBound<ResponseWriterCore>

  init(_ core: LoopBound<ResponseWriterCore>) { self.core = core }

  /// Sends a message, and waits until there is room for the next one. Throws a `Status` once the call has ended.
  ///
  /// `compress` has an effect only if the caller supports it, and if either the first message or `sendHeaders`
  /// requested it.
  public func write(_ response: Response, compress: Bool = false) async throws {
    try await write(encoded: response.encoded(), compress: compress)
  }

  /// Like `write`, for a `Response` that is encoded already, and so takes less memory while the caller does not read.
  public func write(encoded: EncodedMessage, compress: Bool = false) async throws {
    let core = self.core
    try await withTaskCancellationHandler {
      try await withCheckedThrowingContinuation { continuation in
        core.execute { $0.write(encoded, compress: compress, continuation) }
      }
    } onCancel: {
      core.execute { $0.close(Status(.cancelled, "the handler was cancelled")) }
    }
  }

  /// Sends the headers now, with the initial metadata set so far.
  public func sendHeaders(mayCompress: Bool = false) {
    core.execute { $0.sendHeaders(mayCompress: mayCompress) }
  }
}

/// The part of a writer that runs on the call's loop.
final class ResponseWriterCore {
  private let call: ServerCall
  private let generation: UInt32
  private let answer: ResponseMetadata
  private var waiting: [CheckedContinuation<Void, any Error>] = []
  private var failure: Status?

  init(_ call: ServerCall, _ answer: ResponseMetadata) {
    self.call = call
    self.answer = answer
    generation = call.generation
  }

  var isOver: Bool { call.generation != generation || call.isOver }

  func sendHeaders(mayCompress: Bool) {
    guard !isOver else { return }
    call.initialMetadata = answer.initial
    call.sendHeaders(mayCompress: mayCompress)
  }

  func write(_ message: EncodedMessage, compress: Bool, _ continuation: CheckedContinuation<Void, any Error>) {
    if let failure { return continuation.resume(throwing: failure) }
    guard !isOver else { return continuation.resume(throwing: Status(.cancelled, "the call is over")) }
    sendHeaders(mayCompress: compress)
    call.send(message.head, message.payload, compress: compress)
    if call.isWritable || call.isOver { continuation.resume() } else { waiting.append(continuation) }
  }

  /// Resumes tasks that are waiting for room.
  func writable() {
    let waiting = self.waiting
    self.waiting = []
    for continuation in waiting { continuation.resume() }
  }

  /// Rejects further messages.
  func close(_ status: Status) {
    guard failure == nil else { return }
    failure = status
    let waiting = self.waiting
    self.waiting = []
    for continuation in waiting { continuation.resume(throwing: status) }
  }

  /// Ends the call with the handler's outcome.
  func finish(_ outcome: Status) {
    guard !isOver else { return }
    call.initialMetadata = answer.initial
    var outcome = outcome
    outcome.trailers.add(answer.trailers)
    if outcome.code == .ok { call.finish(outcome.trailers) } else { call.fail(outcome) }
  }
}
