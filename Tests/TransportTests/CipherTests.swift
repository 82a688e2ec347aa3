import COpenSSL
import CShims
import Model
import Testing
import Transport

/// One direction of a connection, which calls a cipher as OpenSSL's TLS does.
private final class Direction {
  private let context = EVP_CIPHER_CTX_new()
  private let encrypts: Int32

  /// Takes ownership of `cipher`.
  init(_ cipher: OpaquePointer?, key: [UInt8], encrypts: Bool) {
    self.encrypts = encrypts ? 1 : 0
    #expect(EVP_CipherInit_ex(context, cipher, nil, key, nil, self.encrypts) == 1)
    EVP_CIPHER_free(cipher)
  }

  deinit { EVP_CIPHER_CTX_free(context) }

  /// Encrypts and appends the tag, or checks the tag and decrypts. Nil if the cipher refuses.
  func record(_ input: [UInt8], header: [UInt8], nonce: [UInt8]?) -> [UInt8]? {
    var (bytes, tag) =
      encrypts == 1 ? (input, [UInt8](repeating: 0, count: 16)) : (input.dropLast(16), input.suffix(16))
    var count: Int32 = 0
    guard EVP_CipherInit_ex(context, nil, nil, nil, nonce, encrypts) == 1,
      encrypts == 1 || EVP_CIPHER_CTX_ctrl(context, EVP_CTRL_AEAD_SET_TAG, 16, &tag) == 1,
      EVP_CipherUpdate(context, nil, &count, header, Int32(header.count)) == 1,
      bytes.withUnsafeMutableBufferPointer({
        EVP_CipherUpdate(context, $0.baseAddress, &count, $0.baseAddress, Int32($0.count))
      }) == 1,
      EVP_CipherFinal_ex(context, &bytes, &count) == 1
    else { return nil }
    guard encrypts == 1 else { return bytes }
    return EVP_CIPHER_CTX_ctrl(context, EVP_CTRL_AEAD_GET_TAG, 16, &tag) == 1 ? bytes + tag : nil
  }
}

@Suite("AES-GCM as TLS uses it")
struct CipherTests {
  private static let libraries = [NEWSWIRE_GCM_MULTI_BUFFER, NEWSWIRE_GCM_GCRYPT]
  private static let ciphers = libraries.flatMap { [($0, "AES-128-GCM", 16), ($0, "AES-256-GCM", 32)] }

  private func bytes(_ count: Int, _ random: inout Seeded) -> [UInt8] {
    (0..<count).map { _ in UInt8(truncatingIfNeeded: random.next()) }
  }

  #if arch(x86_64)
    @Test(
      "comes from a faster library, unless OpenSSL is too new for that",
      arguments: [(NEWSWIRE_GCM_MULTI_BUFFER, "Intel", UInt32(0)), (NEWSWIRE_GCM_GCRYPT, "Libgcrypt", 5)])
    func library(gcm: newswire_gcm, name: String, lastMinor: UInt32) {
      let (used, usual) = (newswire_gcm_cipher(gcm, "AES-128-GCM"), EVP_CIPHER_fetch(nil, "AES-128-GCM", nil))
      defer { for cipher in [used, usual] { EVP_CIPHER_free(cipher) } }
      let isOwn = String(cString: OSSL_PROVIDER_get0_name(EVP_CIPHER_get0_provider(used))) == "newswire"
      #expect(String(cString: OSSL_PROVIDER_get0_name(EVP_CIPHER_get0_provider(usual))) == "default")
      #expect(isOwn == (OPENSSL_version_major() == 3 && OPENSSL_version_minor() <= lastMinor))
      #expect(String(cString: newswire_gcm_name(gcm)).hasPrefix(isOwn ? name : "OpenSSL"))
      // One of the two suits every processor.
      if isOwn, lastMinor == 0 { #expect(!TLSContext.cipherLibrary.hasPrefix("OpenSSL")) }
    }
  #endif

  @Test("gives the same bytes as OpenSSL's own, for records of all sizes", arguments: ciphers)
  func sameAsOpenSSL(gcm: newswire_gcm, name: String, keyBytes: Int) {
    var random = Seeded(7)
    let key = bytes(keyBytes, &random)
    let reference = Direction(EVP_CIPHER_fetch(nil, name, "provider=default"), key: key, encrypts: true)
    let sending = Direction(newswire_gcm_cipher(gcm, name), key: key, encrypts: true)
    let receiving = Direction(newswire_gcm_cipher(gcm, name), key: key, encrypts: false)
    let source = bytes(16_385, &random)
    for count in Array(1...1_600) + [4_095, 4_096, 8_193, 16_383, 16_384, 16_385] {
      let (plain, header, nonce) = (Array(source.suffix(count)), bytes(5, &random), bytes(12, &random))
      let expected = reference.record(plain, header: header, nonce: nonce) ?? []
      #expect(sending.record(plain, header: header, nonce: nonce) == expected, "\(count) bytes")
      #expect(receiving.record(expected, header: header, nonce: nonce) == plain, "\(count) bytes")
    }
  }

  @Test("refuses a record if any bit of its header, content or tag has changed", arguments: ciphers)
  func forged(gcm: newswire_gcm, name: String, keyBytes: Int) throws {
    var random = Seeded(8)
    let (key, header, nonce) = (bytes(keyBytes, &random), bytes(5, &random), bytes(12, &random))
    let sending = Direction(newswire_gcm_cipher(gcm, name), key: key, encrypts: true)
    let receiving = Direction(newswire_gcm_cipher(gcm, name), key: key, encrypts: false)
    let whole = header + (try #require(sending.record(bytes(300, &random), header: header, nonce: nonce)))
    for bit in 0..<whole.count * 8 {
      var forged = whole
      forged[bit / 8] ^= 1 << (bit % 8)
      #expect(receiving.record(Array(forged[5...]), header: Array(forged[..<5]), nonce: nonce) == nil, "bit \(bit)")
    }
    #expect(receiving.record(Array(whole[5...]), header: header, nonce: nonce) != nil)
  }

  @Test("never encrypts a second record under the nonce of the first", arguments: libraries)
  func nonceOnce(gcm: newswire_gcm) {
    let sending = Direction(newswire_gcm_cipher(gcm, "AES-128-GCM"), key: Array(1...16), encrypts: true)
    #expect(sending.record([1], header: [2], nonce: Array(1...12)) != nil)
    #expect(sending.record([1], header: [2], nonce: nil) == nil)
  }
}
