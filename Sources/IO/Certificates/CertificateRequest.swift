import Glibc
public import Model

/// A cluster's two authorities. A node's name is accepted only from the one for nodes.
public enum AuthorityKind: String, CaseIterable, Sendable {
  /// Issues certificates for nodes.
  case node
  /// Issues certificates for clients.
  case client

  /// The authority that issues certificates for this role.
  public init(for role: NodeRole) {
    self = role.isNode ? .node : .client
  }

  /// The usual file name of the authority's certificate, which is public.
  public var certificateFile: String { "\(rawValue)-ca.pem" }
  /// The usual file name of the authority's key, which must be kept secret.
  public var keyFile: String { "\(rawValue)-ca-key.pem" }
}

/// The contents of a certificate to issue.
public struct CertificateRequest: Sendable {
  /// The owner's name.
  public let name: NodeName
  /// The host names at which a node can be reached.
  public let dnsNames: [String]
  /// The IP addresses at which a node can be reached.
  public let addresses: [String]
  /// How long the certificate is valid. It never outlives its authority.
  public let validity: Duration
  /// The start of the validity period; nil for slightly before now, to allow for inaccurate clocks.
  public let validFrom: Timestamp?

  /// Creates a request. Throws if a name or address is invalid.
  public init(
    name: NodeName, dnsNames: [String] = [], addresses: [String] = [], validity: Duration = .seconds(397 * 86_400),
    validFrom: Timestamp? = nil
  ) throws(CertificateError) {
    for dnsName in dnsNames where !isDNSName(dnsName) {
      let hint = dnsName.first == "[" ? "; write an IPv6 address without brackets here" : ""
      throw CertificateError("\"\(dnsName.prefix(255))\" is not a host's name\(hint)")
    }
    for address in addresses where !isAddress(address) {
      throw CertificateError("\"\(address.prefix(64))\" is not an IP address")
    }
    guard name.role.isNode || !isReserved(name.id) else {
      throw CertificateError("a client cannot be called \"\(name.id)\": its files would take the place of others")
    }
    guard dnsNames.count + addresses.count <= 100 else {
      throw CertificateError("a certificate has at most 100 names and addresses")
    }
    self.name = name
    self.dnsNames = dnsNames
    self.addresses = addresses
    self.validity = validity
    self.validFrom = validFrom
  }

  /// Creates a request for an owner that can be reached at `hosts`, a mix of names and addresses.
  public init(
    name: NodeName, hosts: [String], validity: Duration = .seconds(397 * 86_400)
  ) throws(CertificateError) {
    try self.init(
      name: name, dnsNames: hosts.filter { !isAddress($0) }, addresses: hosts.filter(isAddress), validity: validity)
  }

  /// The usual prefix of the owner's files: `broker-3` for a node, or a client's name.
  public var fileStem: String { name.role.isNode ? "\(name.role)-\(name.id)" : name.id }

  /// The value of the subject alternative name extension, in OpenSSL's syntax. All parts have been validated.
  var alternativeNames: String {
    (["URI:\(name)"] + dnsNames.map { "DNS:\($0)" } + addresses.map { "IP:\($0)" }).joined(separator: ",")
  }
}

/// True if a client's files with this name would be those of a node or an authority, or somebody's key.
private func isReserved(_ name: String) -> Bool {
  name.hasSuffix("-key") || ["node-ca", "client-ca"].contains(name)
    || NodeRole.allCases.contains {
      $0.isNode && name.hasPrefix("\($0)-") && Int32(name.dropFirst("\($0)-".count)) != nil
    }
}

private func isDNSName(_ text: String) -> Bool {
  let labels = text.split(separator: ".", omittingEmptySubsequences: false)
  return (1...253).contains(text.utf8.count)
    && labels.enumerated().allSatisfy { index, label in
      if index == 0, label == "*", labels.count > 2 { return true }
      return (1...63).contains(label.utf8.count) && label.first != "-" && label.last != "-"
        && label.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || $0 == "-" || $0 == "_") }
    }
}

private func isAddress(_ text: String) -> Bool {
  var storage = in6_addr()
  return inet_pton(AF_INET, text, &storage) == 1 || inet_pton(AF_INET6, text, &storage) == 1
}
