import COpenSSL
import CShims
import Certificates
import Model

/// The TLS state of a connection: the OpenSSL object and the peer's identity. Belongs to the connection's loop.
final class TLSSession {
  /// The OpenSSL object. The connection sets its BIOs and drives it.
  let ssl: OpaquePointer
  private let context: LoadedTLSContext
  private let serverName: String?
  private var certificateProblem: String?
  /// How much is encrypted with one key. RFC 8446, section 5.5, allows AES-GCM 2^24.5 full records, which are 389 GB.
  var bytesPerKey = 256 << 30
  private var bytesOfKey = 0

  init(_ context: LoadedTLSContext, role: TLSContext.Role, serverName: String?) throws(TLSError) {
    guard let ssl = SSL_new(context.pointer) else {
      throw TLSError("OpenSSL cannot create a connection: \(TLSErrorQueue.take() ?? "out of memory")")
    }
    self.ssl = ssl
    self.context = context
    self.serverName = serverName
    SSL_set_ex_data(ssl, 0, Unmanaged.passUnretained(self).toOpaque())
    switch role {
    case .server: SSL_set_accept_state(ssl)
    case .client:
      SSL_set_connect_state(ssl)
      try requireName(serverName)
    }
  }

  deinit { SSL_free(ssl) }

  /// True if the handshake has selected HTTP/2.
  var speaksHTTP2: Bool {
    var name: UnsafePointer<UInt8>?
    var count: UInt32 = 0
    SSL_get0_alpn_selected(ssl, &name, &count)
    guard let name, count == 2 else { return false }
    return name[0] == UInt8(ascii: "h") && name[1] == UInt8(ascii: "2")
  }

  /// The peer's identity after the handshake; nil if it presented no certificate or verification failed.
  var peerIdentity: PeerIdentity? {
    guard SSL_get_verify_result(ssl) == Int(X509_V_OK), let pointer = SSL_get0_peer_certificate(ssl),
      let chain = SSL_get0_verified_chain(ssl), let authority = context.authority(ofChain: chain)
    else { return nil }
    let certificate = X509Certificate(retaining: pointer)
    return PeerIdentity(
      uriNames: certificate.uriNames, dnsNames: certificate.dnsNames, commonName: certificate.commonName,
      authority: authority)
  }

  /// Call before `count` bytes are encrypted. Changes the key for sending if it has been used for long enough.
  func willEncrypt(_ count: Int) {
    if bytesOfKey >= bytesPerKey, SSL_key_update(ssl, SSL_KEY_UPDATE_NOT_REQUESTED) == 1 { bytesOfKey = 0 }
    bytesOfKey += count
  }

  /// Frees OpenSSL's 35 KB for records, unless one is under way. They come back when they are needed.
  func freeBuffers() {
    // Before 3.0.14, OpenSSL would free a record of which it has read only the header (CVE-2024-4741).
    guard String(cString: SSL_rstate_string(ssl)) == "RH", SSL_has_pending(ssl) == 0 else { return }
    SSL_free_buffers(ssl)
  }

  /// Why the handshake failed, or the first read, which is when a client learns that a TLS 1.3 server has refused it.
  /// Clears the error queue.
  func takeFailure() -> TLSError {
    let queued = TLSErrorQueue.take()
    return TLSError(certificateProblem ?? queued ?? "the connection ended")
  }

  /// Called by OpenSSL for each certificate in the peer's chain. Records the first problem while its details are
  /// available.
  static let verified: @convention(c) (Int32, OpaquePointer?) -> Int32 = { isGood, store in
    guard isGood == 0, let store,
      let ssl = X509_STORE_CTX_get_ex_data(store, SSL_get_ex_data_X509_STORE_CTX_idx()),
      let session = SSL_get_ex_data(OpaquePointer(ssl), 0)
    else { return isGood }
    Unmanaged<TLSSession>.fromOpaque(session).takeUnretainedValue().note(
      X509_STORE_CTX_get_error(store), X509_STORE_CTX_get_current_cert(store).map(X509Certificate.init(retaining:)))
    return isGood
  }

  private func note(_ result: Int32, _ certificate: X509Certificate?) {
    let reason = String(cString: X509_verify_cert_error_string(Int(result)))
    guard let certificate else {
      certificateProblem = "the peer's certificate was refused: \(reason)"
      return
    }
    let subject = certificate.subject
    switch result {
    case X509_V_ERR_CERT_HAS_EXPIRED, X509_V_ERR_CERT_NOT_YET_VALID:
      let problem = certificate.timeProblem ?? "is not valid now"
      certificateProblem = "the peer's certificate (\(subject)) \(problem)"
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT, X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY,
      X509_V_ERR_UNABLE_TO_VERIFY_LEAF_SIGNATURE, X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN,
      X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT, X509_V_ERR_CERT_SIGNATURE_FAILURE:
      let issuer = certificate.issuer
      certificateProblem = "the peer's certificate (\(subject)) was issued by \(issuer), which is not trusted here"
    case X509_V_ERR_HOSTNAME_MISMATCH, X509_V_ERR_IP_ADDRESS_MISMATCH:
      let names = certificate.dnsNames + certificate.addresses
      certificateProblem =
        "the server's certificate (\(subject)) is not for \(serverName ?? "it"); its names are: "
        + (names.isEmpty ? "none" : names.joined(separator: ", "))
    default: certificateProblem = "the peer's certificate (\(subject)) was refused: \(reason)"
    }
  }

  /// Requires the server's certificate to contain this name or address among its subject alternative names.
  private func requireName(_ name: String?) throws(TLSError) {
    guard let name, !name.isEmpty else { throw TLSError("a client needs the name of the server that it calls") }
    let parameters = SSL_get0_param(ssl)
    if X509_VERIFY_PARAM_set1_ip_asc(parameters, name) == 1 { return }
    ERR_clear_error()
    X509_VERIFY_PARAM_set_hostflags(parameters, X509Certificate.hostFlags)
    guard SSL_set1_host(ssl, name) == 1, shims_tls_set_server_name(ssl, name) == 1 else {
      throw TLSError("\"\(name)\" cannot be the name of a server")
    }
  }
}
