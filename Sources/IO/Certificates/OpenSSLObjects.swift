import COpenSSL

/// An owned OpenSSL private key. Never modified.
package final class PrivateKey: @unchecked Sendable {
  package let pointer: OpaquePointer

  init(owning pointer: OpaquePointer) { self.pointer = pointer }

  /// Reads the key in a PEM text. Errors begin with `source`.
  package convenience init(inPEM text: [UInt8], source: String) throws(CertificateError) {
    let input = try MemoryBIO(text)
    defer { ERR_clear_error() }
    guard let key = PEM_read_bio_PrivateKey(input.pointer, nil, refusePassphrase, nil) else {
      throw CertificateError(
        String(decoding: text, as: UTF8.self).split { !$0.isLetter }.contains { $0 == "ENCRYPTED" }
          ? "\(source): the private key is protected by a passphrase; store it without one"
          : "\(source): holds no private key in PEM form (\"-----BEGIN PRIVATE KEY-----\")")
    }
    self.init(owning: key)
  }

  deinit { EVP_PKEY_free(pointer) }

  /// True if `certificate` was issued for this key.
  package func belongs(to certificate: X509Certificate) -> Bool {
    defer { ERR_clear_error() }
    return X509_check_private_key(certificate.pointer, pointer) == 1
  }
}

/// A memory buffer that OpenSSL writes to or reads from.
final class MemoryBIO {
  let pointer: OpaquePointer

  init() throws(CertificateError) {
    guard let made = BIO_new(BIO_s_mem()) else { throw .library("no memory for a certificate") }
    pointer = made
  }

  /// Creates a buffer with a copy of `bytes` for OpenSSL to read.
  convenience init(_ bytes: [UInt8]) throws(CertificateError) {
    try self.init()
    let written = BIO_write(pointer, bytes, Int32(clamping: bytes.count))
    guard bytes.isEmpty || written == bytes.count else { throw .library("no memory for a certificate") }
  }

  deinit { BIO_free(pointer) }

  /// Everything that OpenSSL has written.
  var contents: [UInt8] {
    var bytes = [UInt8](repeating: 0, count: BIO_ctrl_pending(pointer))
    let count = BIO_read(pointer, &bytes, Int32(clamping: bytes.count))
    return Array(bytes.prefix(Int(max(0, count))))
  }
}

/// Prevents OpenSSL from asking for a passphrase at the terminal.
func refusePassphrase(
  _ buffer: UnsafeMutablePointer<CChar>?, _ size: Int32, _ isWriting: Int32, _ context: UnsafeMutableRawPointer?
) -> Int32 {
  -1
}
