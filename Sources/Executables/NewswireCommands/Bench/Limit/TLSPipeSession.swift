internal import COpenSSL
internal import CShims
internal import Certificates
internal import Glibc
internal import Model

/// One end of a TLS connection over a blocking socket. Names are not verified, because both ends are in this process.
final class TLSPipeSession {
  /// The cipher suite that Newswire's nodes and clients negotiate.
  static let cipherSuite = "TLS_AES_128_GCM_SHA256"

  let ssl: OpaquePointer
  private let context: OpaquePointer
  /// Buffers encrypted data until a batch is complete. Owned by `ssl`.
  private var gathering: OpaquePointer?

  init(asServer isServer: Bool, _ socket: Int32) throws {
    guard let context = newswire_tls_context(isServer ? TLS_server_method() : TLS_client_method()),
      shims_tls_restrict(context) != 0,
      SSL_CTX_set_ciphersuites(context, Self.cipherSuite) == 1,
      try !isServer || Self.useNewCertificate(in: context), let ssl = SSL_new(context), SSL_set_fd(ssl, socket) == 1
    else { throw CommandError("OpenSSL cannot create a connection with \(Self.cipherSuite)") }
    self.context = context
    self.ssl = ssl
    var one: Int32 = 1
    setsockopt(socket, Int32(IPPROTO_TCP), TCP_NODELAY, &one, socklen_t(MemoryLayout<Int32>.size))
  }

  deinit {
    SSL_free(ssl)
    SSL_CTX_free(context)
  }

  /// Any certificate will do, so that no cluster is needed. Returns false if OpenSSL refuses it.
  private static func useNewCertificate(in context: OpaquePointer) throws -> Bool {
    let made = try CertificateAuthority.make(kind: .node, cluster: "limit")
    return (made.certificate + made.key).withUnsafeBytes { text in
      guard let input = BIO_new_mem_buf(text.baseAddress, Int32(text.count)) else { return false }
      defer { BIO_free(input) }
      let (certificate, key) = (PEM_read_bio_X509(input, nil, nil, nil), PEM_read_bio_PrivateKey(input, nil, nil, nil))
      defer { X509_free(certificate) }
      defer { EVP_PKEY_free(key) }
      return SSL_CTX_use_certificate(context, certificate) == 1 && SSL_CTX_use_PrivateKey(context, key) == 1
    }
  }

  /// Reads four whole TLS records (about 64 KiB) from the socket at once instead of one at a time.
  ///
  /// OpenSSL reads ahead only at the start of a record: if a read ends within a record, the rest needs another read.
  func readAhead() {
    let recordBytes = 5 + 16_384 + 1 + 16
    // OpenSSL pads the space before a record's header so that the payload is aligned to 8 bytes.
    let alignment = 3
    SSL_set_read_ahead(ssl, 1)
    SSL_set_default_read_buffer_len(ssl, alignment + 4 * recordBytes)
  }

  /// Writes `bytes` bytes to the socket at once instead of one record at a time.
  func gatherWrites(_ bytes: Int) throws {
    guard let socket = SSL_get_wbio(ssl), let buffer = BIO_new(BIO_f_buffer()),
      BIO_int_ctrl(buffer, BIO_C_SET_BUFF_SIZE, bytes + bytes / 128, 1) > 0
    else { throw CommandError("OpenSSL cannot create a buffer: out of memory") }
    // The socket is now owned twice: by the SSL for reading and by the buffer for writing.
    BIO_up_ref(socket)
    SSL_set0_wbio(ssl, BIO_push(buffer, socket))
    gathering = buffer
  }

  func finish(_ result: Int32, _ what: String) throws {
    guard result == 1 else { throw CommandError("cannot \(what) the TLS connection") }
  }

  func send(_ bytes: UnsafeRawBufferPointer) throws {
    var rest = bytes
    while !rest.isEmpty {
      let count = SSL_write(ssl, rest.baseAddress, Int32(rest.count))
      guard count > 0 else { throw CommandError("the TLS connection broke while sending") }
      rest = UnsafeRawBufferPointer(rebasing: rest[Int(count)...])
    }
    if let gathering, BIO_ctrl(gathering, BIO_CTRL_FLUSH, 0, nil) <= 0 {
      throw CommandError("the TLS connection broke while sending")
    }
  }

  /// Sends one byte.
  func sendAnswer() throws { try withUnsafeBytes(of: UInt8(0), send) }

  /// Waits for the other end's `sendAnswer`.
  func awaitAnswer() throws {
    var byte: UInt8 = 0
    try withUnsafeMutableBytes(of: &byte, receive)
  }

  func receive(into bytes: UnsafeMutableRawBufferPointer) throws {
    var rest = bytes
    while !rest.isEmpty {
      let count = SSL_read(ssl, rest.baseAddress, Int32(rest.count))
      guard count > 0 else { throw CommandError("the TLS connection broke while receiving") }
      rest = UnsafeMutableRawBufferPointer(rebasing: rest[Int(count)...])
    }
  }
}
