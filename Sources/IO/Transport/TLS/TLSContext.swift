import COpenSSL
import CShims
import Certificates
import Synchronization

/// The certificates and rules shared by many connections. Supports only TLS 1.3 with ALPN `h2`, without resumption.
///
/// `reload()` reads the files again. Only new connections use the result.
public final class TLSContext: Sendable {
  /// The side of a connection for which a context is used.
  public enum Role: Sendable {
    /// Accepts connections and requests the callers' certificates.
    case server
    /// Opens connections and verifies the server's name.
    case client
  }

  /// The library that computes AES-GCM in this process, with its version.
  public static var cipherLibrary: String { String(cString: newswire_gcm_name(newswire_fastest_gcm())) }

  /// The side for which this context is used.
  public let role: Role
  /// The certificate files and rules.
  public let configuration: TLSConfiguration
  private let loaded: Mutex<LoadedTLSContext>

  /// Loads and checks the files. Throws an error that names the file.
  public init(_ role: Role, _ configuration: TLSConfiguration) throws(TLSError) {
    self.role = role
    self.configuration = configuration
    loaded = Mutex(try LoadedTLSContext(role, configuration))
  }

  /// Loads the files again. If that fails, throws and keeps using the previous ones.
  public func reload() throws(TLSError) {
    let fresh = try LoadedTLSContext(role, configuration)
    loaded.withLock { $0 = fresh }
  }

  /// Loads the files again if the certificate is about to expire: they may have been renewed. Not for a node, whose
  /// listeners would keep the old one without any alarm.
  func reloadIfExpiring() {
    if !configuration.isNode, let left = validityLeft, left < .seconds(600) { try? reload() }
  }

  /// How long this side's certificate remains valid, negative once it has expired; nil if there is none. For a
  /// node, that ends early if one of its issuers does.
  public var validityLeft: Duration? { loaded.withLock { $0.ownChain }.map(\.validityLeft).min() }

  /// How long a server can still accept any client's certificate, negative once it cannot; nil if it accepts only nodes.
  public var clientAuthorityValidityLeft: Duration? {
    loaded.withLock { $0.clientAuthority }.map(\.validityLeft).max()
  }

  /// True if this side has a certificate that is valid for the name or address `host`.
  public func isValid(for host: String) -> Bool { loaded.withLock { $0.ownChain.first }?.isValid(for: host) ?? false }

  /// Creates the TLS session of a new connection. A client must pass the name or address that the server's certificate
  /// must contain.
  func makeSession(serverName: String? = nil) throws(TLSError) -> TLSSession {
    try TLSSession(loaded.withLock { $0 }, role: role, serverName: serverName)
  }
}

/// The loaded contents of a context's files.
final class LoadedTLSContext: @unchecked Sendable {
  let pointer: OpaquePointer
  private let nodeAuthority: [X509Certificate]
  let clientAuthority: [X509Certificate]
  /// This side's certificate, and its issuers as far as they have been checked.
  private(set) var ownChain: [X509Certificate] = []

  init(_ role: TLSContext.Role, _ configuration: TLSConfiguration) throws(TLSError) {
    nodeAuthority = try Self.authority(configuration.nodeAuthorityPath)
    clientAuthority =
      if role == .server, let path = configuration.clientAuthorityPath { try Self.authority(path) } else { [] }
    guard let context = newswire_tls_context(role == .server ? TLS_server_method() : TLS_client_method()) else {
      throw TLSError("OpenSSL cannot create a context: \(TLSErrorQueue.take() ?? "out of memory")")
    }
    pointer = context
    guard shims_tls_restrict(context) == 1,
      SSL_CTX_set_ciphersuites(
        context, "TLS_AES_128_GCM_SHA256:TLS_AES_256_GCM_SHA384:TLS_CHACHA20_POLY1305_SHA256") == 1
    else { throw TLSError("OpenSSL refuses TLS 1.3: \(TLSErrorQueue.take() ?? "unknown reason")") }
    Self.requireHTTP2(context, role)
    trust(configuration, role)
    try useOwnCertificate(configuration, role)
  }

  deinit { SSL_CTX_free(pointer) }

  /// The authority that issued the first certificate of a verified chain, which is the nearest one in the chain.
  func authority(ofChain chain: OpaquePointer) -> PeerIdentity.Authority? {
    for index in 0..<max(OPENSSL_sk_num(chain), 0) {
      guard let raw = OPENSSL_sk_value(chain, index) else { continue }
      let certificate = OpaquePointer(raw)
      if nodeAuthority.contains(where: { X509_cmp($0.pointer, certificate) == 0 }) { return .node }
      if clientAuthority.contains(where: { X509_cmp($0.pointer, certificate) == 0 }) { return .client }
    }
    return nil
  }

  private static func read<Value>(
    _ path: String, _ parse: ([UInt8], String) throws(CertificateError) -> Value
  ) throws(TLSError) -> Value {
    do { return try parse(CertificateFile.read(path), path) } catch { throw TLSError(error.description) }
  }

  /// Loads an authority's certificates. At least one must be valid now; expired ones are allowed during a rollover.
  private static func authority(_ path: String) throws(TLSError) -> [X509Certificate] {
    let certificates = try read(path, X509Certificate.all)
    let problems = certificates.compactMap(\.timeProblem)
    if problems.count == certificates.count, let problem = problems.first {
      throw TLSError("\(path): the authority's certificate \(problem)")
    }
    return certificates
  }

  private static func requireHTTP2(_ context: OpaquePointer, _ role: TLSContext.Role) {
    let offer: [UInt8] = [2, UInt8(ascii: "h"), UInt8(ascii: "2")]
    if role == .client {
      SSL_CTX_set_alpn_protos(context, offer, UInt32(offer.count))
      return
    }
    SSL_CTX_set_alpn_select_cb(
      context,
      { _, chosen, chosenCount, offered, offeredCount, _ in
        guard let offered, let chosen, let chosenCount else { return SSL_TLSEXT_ERR_ALERT_FATAL }
        var index = 0
        while index < Int(offeredCount) {
          let length = Int(offered[index])
          guard index + 1 + length <= Int(offeredCount) else { break }
          let isHTTP2 =
            length == 2 && offered[index + 1] == UInt8(ascii: "h") && offered[index + 2] == UInt8(ascii: "2")
          if isHTTP2 {
            chosen.pointee = offered + index + 1
            chosenCount.pointee = UInt8(length)
            return SSL_TLSEXT_ERR_OK
          }
          index += 1 + length
        }
        return SSL_TLSEXT_ERR_ALERT_FATAL
      }, nil)
  }

  private func trust(_ configuration: TLSConfiguration, _ role: TLSContext.Role) {
    let store = SSL_CTX_get_cert_store(pointer)
    for certificate in nodeAuthority + clientAuthority {
      X509_STORE_add_cert(store, certificate.pointer)
      if role == .server { SSL_CTX_add_client_CA(pointer, certificate.pointer) }
    }
    X509_VERIFY_PARAM_set_flags(SSL_CTX_get0_param(pointer), UInt(X509_V_FLAG_PARTIAL_CHAIN))
    let mustShow = role == .server && configuration.requireClientCertificate
    SSL_CTX_set_verify(pointer, SSL_VERIFY_PEER | (mustShow ? SSL_VERIFY_FAIL_IF_NO_PEER_CERT : 0), TLSSession.verified)
  }

  private func useOwnCertificate(_ configuration: TLSConfiguration, _ role: TLSContext.Role) throws(TLSError) {
    guard let path = configuration.certificatePath else {
      if role == .server { throw TLSError("a server needs a certificate; none is configured") }
      return
    }
    guard let keyPath = configuration.keyPath else { throw TLSError("\(path): the private key is not configured") }
    let chain = try Self.read(path, X509Certificate.all)
    if let problem = chain[0].timeProblem { throw TLSError("\(path): the certificate \(problem)") }
    let key = try Self.read(keyPath, PrivateKey.init(inPEM:source:))
    guard key.belongs(to: chain[0]) else {
      throw TLSError("\(keyPath): the private key does not match the certificate in \(path)")
    }
    guard SSL_CTX_use_certificate(pointer, chain[0].pointer) == 1, SSL_CTX_use_PrivateKey(pointer, key.pointer) == 1
    else { throw TLSError("\(path): cannot be used: \(TLSErrorQueue.take() ?? "unknown reason")") }
    for certificate in chain.dropFirst() {
      guard shims_tls_add_chain_certificate(pointer, certificate.pointer) == 1 else {
        throw TLSError("\(path): a certificate of the chain cannot be used")
      }
    }
    ownChain = [chain[0]]
    if configuration.isNode { ownChain += try checkedIssuers(configuration, chain, path) }
    try checkOwnNames(configuration, chain[0], path)
  }

  /// Checks this side's own names. With the wrong ones, others would mistake this node for another or refuse to
  /// connect.
  private func checkOwnNames(
    _ configuration: TLSConfiguration, _ certificate: X509Certificate, _ path: String
  ) throws(TLSError) {
    let names = certificate.uriNames
    if let expected = configuration.ownURI, !names.contains(expected) {
      throw TLSError(
        "\(path): the certificate is that of \(names.first ?? "nobody"), not of \(expected), as this node is configured"
      )
    }
    if let host = configuration.ownHosts.first(where: { !certificate.isValid(for: $0) }) {
      throw TLSError("\(path): the certificate is not valid for \(host), where others reach this node")
    }
  }

  /// The certificates that lead from `chain[0]` to the nodes' authority.
  private func checkedIssuers(
    _ configuration: TLSConfiguration, _ chain: [X509Certificate], _ path: String
  ) throws(TLSError) -> [X509Certificate] {
    // An authority that has been renewed with its key may be there twice. The later one counts.
    let authorities = nodeAuthority.sorted { $0.validityLeft > $1.validityLeft }
    var (issuers, bundled) = ([X509Certificate](), chain.dropFirst())
    while true {
      let subject = issuers.last ?? chain[0]
      if let authority = authorities.first(where: subject.isIssued(by:)) { return issuers + [authority] }
      // An issuer in the certificate's own file counts only if it leads to the authority.
      guard let next = bundled.firstIndex(where: subject.isIssued(by:)) else { break }
      issuers.append(bundled.remove(at: next))
    }
    let (issuer, authorityPath) = (chain[0].issuer, configuration.nodeAuthorityPath)
    throw TLSError(
      "\(path): the certificate was issued by \(issuer), not by the authority in \(authorityPath), or that has expired")
  }
}
