public import Model
public import Transport

/// Decides who may call what: internal services are limited to certain roles, all others are open to any admitted
/// caller.
public struct Authorization: Sendable {
  private let cluster: String
  private let rules: [(prefix: String, roles: Set<NodeRole>)]

  /// Rules for the cluster named `cluster`. `internalServices` maps each internal service to the roles that may call
  /// it.
  public init(cluster: String, internalServices: [String: Set<NodeRole>]) {
    self.cluster = cluster
    rules = internalServices.sorted { $0.key < $1.key }.map { ("/\($0.key)/", $0.value) }
  }

  /// Why the call is refused, or nil.
  public func refusal(for context: CallContext) -> Refusal? { refusal(path: context.path, peer: context.peer) }

  /// Why `peer` may not call `path`, or nil.
  public func refusal(path: String, peer: PeerIdentity?) -> Refusal? {
    if let node = peer?.node, node.cluster != cluster {
      return Refusal(
        .permissionDenied, "\(node) belongs to the cluster \"\(node.cluster)\", but this node to \"\(cluster)\"")
    }
    guard path.hasPrefix(Router.internalPrefix) else { return nil }
    guard let rule = rules.first(where: { path.hasPrefix($0.prefix) }) else {
      return Refusal(.permissionDenied, "\(path) is not served by this node")
    }
    guard let peer else {
      return Refusal(.unauthenticated, "\(path) needs a node's certificate, but the caller presented none")
    }
    guard let node = peer.node else {
      return Refusal(
        .permissionDenied,
        "\(path) is for \(list(rule.roles)) only, but \"\(peer)\" is a client's certificate or names no role")
    }
    guard rule.roles.contains(node.role) else {
      return Refusal(.permissionDenied, "\(path) is for \(list(rule.roles)) only, but the caller is \(node)")
    }
    return nil
  }

  private func list(_ roles: Set<NodeRole>) -> String {
    roles.map(\.rawValue).sorted().joined(separator: ", ")
  }
}

extension CallContext {
  /// The calling node, if it is one.
  public var callingNode: NodeName? { peer?.node }

  /// Refuses a node that speaks for another: its certificate must name the role and id claimed in the message.
  public func requireNode(_ role: NodeRole, id: Int32) throws(Refusal) {
    guard let node = callingNode, node.role == role, node.number == id else {
      throw Refusal(
        .permissionDenied,
        "the message speaks for \(role.rawValue) \(id), but the caller is \(peer.map { "\($0)" } ?? "nobody known")")
    }
  }
}
