import COpenSSL
import Glibc
public import Model

/// The contents of a certificate, for people and error messages.
public struct CertificateDescription: Hashable, Sendable {
  /// The subject on one line.
  public let subject: String
  /// The issuer on one line.
  public let issuer: String
  /// The serial number in hexadecimal.
  public let serial: String
  /// The URI names, such as `newswire://CLUSTER/broker/3`.
  public let uriNames: [String]
  /// The DNS names.
  public let dnsNames: [String]
  /// The IP addresses.
  public let addresses: [String]
  /// The start of the validity period.
  public let notBefore: Timestamp
  /// The end of the validity period.
  public let notAfter: Timestamp
  /// The same as text: `Nov 23 08:00:00 2026 GMT`.
  public let notAfterText: String
  /// Whether the certificate may issue others.
  public let isAuthority: Bool
  /// The certificate's SHA-256 fingerprint in hexadecimal.
  public let fingerprint: String

  /// Reads all certificates in a PEM text, in order.
  public static func all(inPEM text: [UInt8], source: String) throws(CertificateError) -> [CertificateDescription] {
    try X509Certificate.all(inPEM: text, source: source).map(CertificateDescription.init)
  }

  /// The node name from the first valid URI name, if any.
  public var nodeName: NodeName? {
    uriNames.lazy.compactMap { try? NodeName($0) }.first
  }

  init(_ certificate: X509Certificate) {
    let pointer = certificate.pointer
    (subject, issuer) = (certificate.subject, certificate.issuer)
    (uriNames, dnsNames, addresses) = (certificate.uriNames, certificate.dnsNames, certificate.addresses)
    let number = ASN1_INTEGER_to_BN(X509_get0_serialNumber(pointer), nil)
    defer { BN_free(number) }
    let digits = BN_bn2hex(number)
    defer { CRYPTO_free(digits, nil, 0) }
    serial = digits.map { String(cString: $0).lowercased() } ?? ""
    notBefore = timestamp(X509_get0_notBefore(pointer))
    notAfter = timestamp(X509_get0_notAfter(pointer))
    notAfterText = certificate.notAfterText
    isAuthority = X509_check_ca(pointer) == 1
    var digest = [UInt8](repeating: 0, count: 32)
    X509_digest(pointer, EVP_sha256(), &digest, nil)
    fingerprint = digest.map { ($0 < 16 ? "0" : "") + String($0, radix: 16) }.joined()
  }
}

private func timestamp(_ time: UnsafePointer<ASN1_TIME>?) -> Timestamp {
  var parts = tm()
  guard ASN1_TIME_to_tm(time, &parts) == 1 else { return Timestamp(0) }
  return Timestamp(Int64(timegm(&parts)) * 1000)
}
