internal import Messages
public import Model
public import Transport

/// The `NodeProcess` service: lets other nodes check that the process answering here is the one that registered.
public struct ProcessCalls: Sendable {
  private let incarnation: UUID128

  /// Calls for the process that registers with `incarnation`.
  public init(incarnation: UUID128) { self.incarnation = incarnation }

  /// The service's name.
  public static let serviceName = NewswireInternalV1.NodeProcess.serviceName

  /// Registers the calls.
  public func register(on router: inout Router) {
    let answer = NewswireInternalV1.IdentifyProcessResponse(incarnation: incarnation.bytes)
    router.unary(NewswireInternalV1.NodeProcess.identifyProcess) { _, call in call.reply(answer) }
  }
}
