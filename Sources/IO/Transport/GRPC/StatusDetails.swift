import Bytes
import Messages
public import Model

/// Converts refusals to and from a `google.rpc.Status` with `ErrorInfo` and, where useful, `RetryInfo` or `BadRequest`.
extension Status {
  /// The `ErrorInfo.domain` of all refusals.
  private static let domain = "newswire"
  /// The key in `ErrorInfo.metadata` for the name of the refusing node.
  public static let nodeKey = "node"
  /// The maximum size of a message. Longer ones are cut.
  static let messageBytesMax = 1000
  /// The minimum delay before retrying a retriable call.
  private static let retryDelay = Duration.milliseconds(100)

  /// Creates the status for a refusal by `node`, unless the refusal's metadata already names another node. `code`
  /// overrides the catalogue's code where gRPC's conventions differ.
  public init(_ refusal: Refusal, code: StatusCode? = nil, node: String? = nil) {
    let entry = refusal.entry
    let code = code ?? entry.code
    // It may contain what a caller has sent. Many clients take at most 8 KB of headers, and the details repeat it.
    let words = refusal.message.cut(toBytes: Self.messageBytesMax)
    var metadata = refusal.metadata
    if let node, metadata[Self.nodeKey] == nil { metadata[Self.nodeKey] = node }
    let message = "\(words): \(entry.advice)"
    let info = GoogleRpc.ErrorInfo(reason: refusal.reason.rawValue, domain: Self.domain, metadata: metadata)
    var details = [GoogleProtobuf.AnyMessage(packing: info)]
    if entry.isRetriable {
      let retry = GoogleRpc.RetryInfo(retryDelay: GoogleProtobuf.Duration(Self.retryDelay))
      details.append(GoogleProtobuf.AnyMessage(packing: retry))
    }
    if let field = refusal.field {
      let violation = GoogleRpc.BadRequest.FieldViolation(field: field, description: words)
      details.append(GoogleProtobuf.AnyMessage(packing: GoogleRpc.BadRequest(fieldViolations: [violation])))
    }
    let status = GoogleRpc.Status(code: Int32(code.rawValue), message: message, details: details)
    self.init(code, message, details: status.serialized)
  }

  /// The status for headers or messages that exceed the size limit, for which gRPC uses its own code.
  static func tooLarge(_ words: String, node: String? = nil) -> Status {
    Status(Refusal(.messageTooLarge, words), code: .resourceExhausted, node: node)
  }

  /// The refusal contained in the details; nil if there is none from this system.
  public var refusal: Refusal? {
    guard !details.isEmpty, let status = try? GoogleRpc.Status(decoding: details) else { return nil }
    var info: GoogleRpc.ErrorInfo?
    var field: String?
    for detail in status.details {
      if let found = try? detail.unpacked(as: GoogleRpc.ErrorInfo.self) { info = found }
      if let found = try? detail.unpacked(as: GoogleRpc.BadRequest.self) { field = found.fieldViolations.first?.field }
    }
    guard let info, info.domain == Self.domain, let reason = ErrorReason(rawValue: info.reason) else { return nil }
    return Refusal(received: message, reason, metadata: info.metadata, field: field)
  }
}
