/// The certificate files for TLS, and the requirements for the peer.
public struct TLSConfiguration: Hashable, Sendable {
  /// A PEM file with this side's certificate, followed by any intermediate ones. Nil only for clients without one.
  public var certificatePath: String?
  /// A PEM file with the certificate's private key, without a passphrase.
  public var keyPath: String?
  /// A PEM file with the certificates of the authority for nodes. Clients trust only servers with a certificate from
  /// it.
  public var nodeAuthorityPath: String
  /// A PEM file with the certificates of the authority for clients; nil if only nodes may call this server.
  public var clientAuthorityPath: String?
  /// Servers: whether callers must present a certificate. A certificate that is presented is always verified.
  public var requireClientCertificate: Bool
  /// Whether the nodes' authority must have issued this side's certificate. Checked when the files are loaded.
  public var isNode: Bool
  /// The URI name by which others identify this node, which its certificate must contain; nil to skip the check.
  public var ownURI: String?
  /// The names and addresses at which others reach this node, for which its certificate must be valid.
  public var ownHosts: [String] = []

  /// Creates a configuration.
  public init(
    certificatePath: String?, keyPath: String?, nodeAuthorityPath: String, clientAuthorityPath: String? = nil,
    requireClientCertificate: Bool = true, isNode: Bool = false
  ) {
    self.certificatePath = certificatePath
    self.keyPath = keyPath
    self.nodeAuthorityPath = nodeAuthorityPath
    self.clientAuthorityPath = clientAuthorityPath
    self.requireClientCertificate = requireClientCertificate
    self.isNode = isNode
  }
}

/// An error with a certificate, a key or a handshake. Includes the file or the peer's name.
public struct TLSError: Error, Hashable, Sendable, CustomStringConvertible {
  /// What happened, where, and what to do about it.
  public let description: String

  /// Creates an error with the given description.
  public init(_ description: String) { self.description = description }
}
