import COpenSSL
import CShims
import Glibc

/// An owned OpenSSL certificate. Not modified once it is shared.
///
/// Names that contain a NUL are left out, because they could pass for others.
package final class X509Certificate: @unchecked Sendable {
  /// How a server's name is matched: only against the subject alternative names.
  package static let hostFlags = UInt32(X509_CHECK_FLAG_NO_PARTIAL_WILDCARDS | X509_CHECK_FLAG_NEVER_CHECK_SUBJECT)

  package let pointer: OpaquePointer

  init(owning pointer: OpaquePointer) { self.pointer = pointer }

  /// Shares a certificate with its present owner.
  package convenience init(retaining pointer: OpaquePointer) {
    X509_up_ref(pointer)
    self.init(owning: pointer)
  }

  deinit { X509_free(pointer) }

  /// The certificates in a PEM text, in order; at least one. Errors begin with `source`.
  package static func all(inPEM text: [UInt8], source: String) throws(CertificateError) -> [X509Certificate] {
    let input = try MemoryBIO(text)
    var found: [X509Certificate] = []
    while let pointer = PEM_read_bio_X509(input.pointer, nil, refusePassphrase, nil) {
      found.append(X509Certificate(owning: pointer))
    }
    let isAtEnd = shims_certificates_is_end_of_pem(ERR_peek_last_error())
    ERR_clear_error()
    guard !found.isEmpty else {
      throw CertificateError("\(source): holds no certificate in PEM form (\"-----BEGIN CERTIFICATE-----\")")
    }
    guard isAtEnd else { throw CertificateError("\(source): the certificate after number \(found.count) is damaged") }
    return found
  }

  // MARK: Names

  /// The subject on one line.
  package var subject: String { Self.line(X509_get_subject_name(pointer)) }
  /// The issuer on one line.
  package var issuer: String { Self.line(X509_get_issuer_name(pointer)) }
  /// The subject's common name; empty if there is none.
  package var commonName: String { subjectPart(NID_commonName) ?? "" }
  package var uriNames: [String] { alternativeNames(GEN_URI, Self.text) }
  package var dnsNames: [String] { alternativeNames(GEN_DNS, Self.text) }
  package var addresses: [String] { alternativeNames(GEN_IPADD, Self.address) }

  /// True if the certificate is valid for connections to `host`, a name or an address.
  package func isValid(for host: String) -> Bool {
    X509_check_ip_asc(pointer, host, 0) == 1
      || X509_check_host(pointer, host, host.utf8.count, Self.hostFlags, nil) == 1
  }

  /// The subject's first part of one kind, such as `NID_organizationName`.
  func subjectPart(_ kind: Int32) -> String? {
    let subject = X509_get_subject_name(pointer)
    let index = X509_NAME_get_index_by_NID(subject, kind, -1)
    guard index >= 0, let data = X509_NAME_ENTRY_get_data(X509_NAME_get_entry(subject, index)) else { return nil }
    var bytes: UnsafeMutablePointer<UInt8>?
    let count = ASN1_STRING_to_UTF8(&bytes, data)
    guard count >= 0, let bytes else { return nil }
    defer { CRYPTO_free(bytes, nil, 0) }
    return Self.text(UnsafeBufferPointer(start: bytes, count: Int(count)))
  }

  private func alternativeNames(_ kind: Int32, _ decode: (UnsafeBufferPointer<UInt8>) -> String?) -> [String] {
    guard let raw = X509_get_ext_d2i(pointer, NID_subject_alt_name, nil, nil) else { return [] }
    let names = OpaquePointer(raw)
    defer { GENERAL_NAMES_free(names) }
    return (0..<max(OPENSSL_sk_num(names), 0)).compactMap { index in
      var found: Int32 = -1
      guard let name = OPENSSL_sk_value(names, index)?.assumingMemoryBound(to: GENERAL_NAME.self),
        let value = GENERAL_NAME_get0_value(name, &found), found == kind
      else { return nil }
      let string = value.assumingMemoryBound(to: ASN1_STRING.self)
      return decode(UnsafeBufferPointer(start: ASN1_STRING_get0_data(string), count: Int(ASN1_STRING_length(string))))
    }
  }

  private static func text(_ bytes: UnsafeBufferPointer<UInt8>) -> String? {
    bytes.contains(0) ? nil : String(decoding: bytes, as: UTF8.self)
  }

  private static func address(_ bytes: UnsafeBufferPointer<UInt8>) -> String? {
    var text = [CChar](repeating: 0, count: Int(INET6_ADDRSTRLEN))
    guard bytes.count == 4 || bytes.count == 16,
      inet_ntop(bytes.count == 4 ? AF_INET : AF_INET6, bytes.baseAddress, &text, socklen_t(text.count)) != nil
    else { return nil }
    return String(decoding: text.prefix { $0 != 0 }.map(UInt8.init(bitPattern:)), as: UTF8.self)
  }

  private static func line(_ name: OpaquePointer?) -> String { printed { shims_certificates_print_name($0, name) } }

  /// At most 512 bytes: a peer that has not been verified can make up any name.
  private static func printed(_ body: (OpaquePointer) -> Int32) -> String {
    guard let output = try? MemoryBIO(), body(output.pointer) >= 0 else { return "?" }
    return String(decoding: output.contents.prefix(512), as: UTF8.self)
  }

  // MARK: Validity

  /// True if `issuer` has signed this certificate, and is valid now.
  package func isIssued(by issuer: X509Certificate) -> Bool {
    defer { ERR_clear_error() }
    return issuer.timeProblem == nil && X509_check_issued(issuer.pointer, pointer) == X509_V_OK
      && X509_verify(pointer, X509_get0_pubkey(issuer.pointer)) == 1
  }

  /// How long the certificate remains valid, negative once it has expired.
  package var validityLeft: Duration {
    var (days, seconds): (Int32, Int32) = (0, 0)
    ASN1_TIME_diff(&days, &seconds, nil, X509_get0_notAfter(pointer))
    return .seconds(Int64(days) * 86_400 + Int64(seconds))
  }

  /// Describes the problem if the certificate is expired or not yet valid.
  package var timeProblem: String? {
    if X509_cmp_current_time(X509_get0_notAfter(pointer)) < 0 { return "expired on \(notAfterText)" }
    guard X509_cmp_current_time(X509_get0_notBefore(pointer)) > 0 else { return nil }
    return "is not valid before \(Self.printed { ASN1_TIME_print($0, X509_get0_notBefore(pointer)) }); check the clock"
  }

  /// The end of the validity period, as `Nov 23 08:00:00 2026 GMT`.
  var notAfterText: String { Self.printed { ASN1_TIME_print($0, X509_get0_notAfter(pointer)) } }
}
