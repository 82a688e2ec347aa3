import Bytes
import Model

/// Collects the response of a unary call and delivers it when the call has ended.
final class UnaryResponseCollector: ClientCallHandler {
  typealias Completion = (Result<Response<ByteSlice>, Status>) -> Void

  private var completion: Completion?
  private var result: Result<Response<ByteSlice>, Status>?
  private var initialMetadata = Metadata()
  private var message: ReceivedMessage?
  private var messageCount = 0

  /// Creates a collector. If `completion` is nil, it must be set with `complete`.
  init(_ completion: Completion?) { self.completion = completion }

  /// Sets the completion, which is called immediately if the call has already ended.
  func complete(_ completion: @escaping Completion) {
    if let result { completion(result) } else { self.completion = completion }
  }

  func responseBegan(_ metadata: Metadata) { initialMetadata = metadata }

  func messageReceived(_ message: ReceivedMessage) {
    messageCount += 1
    self.message = message
  }

  func writable() {}

  func ended(_ status: Status) {
    let result = answer(status)
    self.result = result
    completion?(result)
    completion = nil
  }

  private func answer(_ status: Status) -> Result<Response<ByteSlice>, Status> {
    guard status.code == .ok else { return .failure(status) }
    guard messageCount == 1, let message else {
      return .failure(
        Status(.internal, "the server ended the call successfully with \(messageCount) responses instead of one"))
    }
    return .success(
      Response(
        message: message.bytes, initialMetadata: initialMetadata, trailers: status.trailers,
        wasCompressed: message.wasCompressed))
  }
}
