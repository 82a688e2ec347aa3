public import Model

/// The identity of a connection's peer, from its verified certificate.
public struct PeerIdentity: Hashable, Sendable {
  /// A cluster's two authorities. The name of a node is accepted only from `node`.
  public enum Authority: String, Hashable, Sendable {
    /// Issues certificates for nodes.
    case node
    /// Issues certificates for clients.
    case client
  }

  /// The certificate's URI names, such as `newswire://CLUSTER/broker/3`.
  public let uriNames: [String]
  /// The certificate's DNS names.
  public let dnsNames: [String]
  /// The subject's common name; empty if there is none.
  public let commonName: String
  /// The authority that issued the certificate.
  public let authority: Authority
  /// The node that the certificate names. Nil unless the node authority issued it and its role is a node's: clients may
  /// have certificates from the same authority.
  public let node: NodeName?

  /// Creates an identity.
  public init(uriNames: [String], dnsNames: [String] = [], commonName: String, authority: Authority) {
    self.uriNames = uriNames
    self.dnsNames = dnsNames
    self.commonName = commonName
    self.authority = authority
    let name = authority == .node ? uriNames.lazy.compactMap { try? NodeName($0) }.first : nil
    node = name?.role.isNode == true ? name : nil
  }
}

extension PeerIdentity: CustomStringConvertible {
  /// The most specific name: the first URI name, the common name or the first DNS name, in that order.
  public var description: String {
    if let name = uriNames.first { return name }
    return commonName.isEmpty ? dnsNames.first ?? "(no name)" : commonName
  }
}
