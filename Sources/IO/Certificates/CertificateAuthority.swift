import COpenSSL
public import Model

/// A certificate and its private key in PEM format.
public struct IssuedCertificate: Hashable, Sendable {
  /// The certificate, which is public.
  public let certificate: [UInt8]
  /// The private key in unencrypted PKCS #8 format. Only its owner may have it.
  public let key: [UInt8]
}

/// A cluster's private certificate authority, with the key that it signs with.
public final class CertificateAuthority: Sendable {
  /// The kind of certificates that it issues.
  public let kind: AuthorityKind
  /// The cluster for which it issues certificates.
  public let cluster: String
  private let certificate: X509Certificate
  private let key: PrivateKey

  /// Opens an authority created by `make`. Throws if the key does not match, or if the authority is of another kind or
  /// has expired.
  public init(_ files: IssuedCertificate, kind: AuthorityKind, source: String = "the authority")
    throws(CertificateError)
  {
    certificate = try X509Certificate.all(inPEM: files.certificate, source: source)[0]
    key = try PrivateKey(inPEM: files.key, source: "\(source)'s key")
    self.kind = kind
    guard key.belongs(to: certificate) else {
      throw CertificateError("the key of \(source) belongs to another certificate")
    }
    let description = CertificateDescription(certificate)
    guard description.isAuthority, certificate.subjectPart(NID_organizationalUnitName) == Self.unit(kind),
      let cluster = certificate.subjectPart(NID_organizationName)
    else { throw CertificateError("\(source) is not a cluster's authority for \(kind)s: \(description.subject)") }
    guard description.notAfter.rawValue / 1000 > secondsNow() else {
      throw CertificateError("\(source) expired at \(description.notAfterText); create a new one")
    }
    self.cluster = cluster
  }

  /// Creates an authority for a cluster. Save its certificate and key before issuing anything.
  public static func make(
    kind: AuthorityKind, cluster: String, validity: Duration = .seconds(3650 * 86_400), validFrom: Timestamp? = nil
  ) throws(CertificateError) -> IssuedCertificate {
    do throws(InvalidName) {
      _ = try NodeName(cluster: cluster, role: .broker, number: 1)
    } catch {
      throw CertificateError(error.reason)
    }
    let key = try makeKey()
    let subject = [("O", cluster), ("OU", unit(kind)), ("CN", "newswire \(unit(kind))")]
    let builder = try CertificateBuilder(subject: subject, key: key)
    let life = life(from: validFrom, for: validity, notBeyond: .max)
    try builder.setLife(from: life.lowerBound, to: life.upperBound)
    try builder.add(
      [
        (NID_basic_constraints, "critical,CA:TRUE,pathlen:0"), (NID_key_usage, "critical,keyCertSign,cRLSign"),
        (NID_subject_key_identifier, "hash"),
      ], issuer: nil)
    return IssuedCertificate(certificate: try pem(try builder.sign(issuer: nil, key: key)), key: try pem(key))
  }

  /// Generates a key and issues a certificate for it. The name must belong to this authority's cluster and kind.
  public func issue(_ request: CertificateRequest) throws(CertificateError) -> IssuedCertificate {
    let role = request.name.role
    guard AuthorityKind(for: role) == kind else {
      throw CertificateError("the \(Self.unit(kind)) does not issue for a \(role)")
    }
    guard request.name.cluster == cluster else {
      throw CertificateError("the authority belongs to cluster \(cluster), not to \(request.name.cluster)")
    }
    let key = try makeKey()
    let builder = try CertificateBuilder(
      subject: [("O", request.name.cluster), ("OU", request.name.role.rawValue), ("CN", request.fileStem)], key: key)
    let end = CertificateDescription(certificate).notAfter.rawValue / 1000
    let life = Self.life(from: request.validFrom, for: request.validity, notBeyond: end)
    try builder.setLife(from: life.lowerBound, to: life.upperBound)
    try builder.add(
      [
        (NID_basic_constraints, "critical,CA:FALSE"), (NID_key_usage, "critical,digitalSignature"),
        (NID_ext_key_usage, request.name.role.isNode ? "serverAuth,clientAuth" : "clientAuth"),
        (NID_subject_key_identifier, "hash"), (NID_authority_key_identifier, "keyid:always"),
        (NID_subject_alt_name, request.alternativeNames),
      ], issuer: certificate)
    return IssuedCertificate(
      certificate: try pem(try builder.sign(issuer: certificate, key: self.key)), key: try pem(key))
  }

  private static func unit(_ kind: AuthorityKind) -> String { "\(kind) authority" }

  /// The validity period, in seconds since 1970. Without a start, it begins five minutes ago to allow for slow clocks.
  private static func life(from start: Timestamp?, for validity: Duration, notBeyond end: Int64) -> ClosedRange<Int64> {
    let first = start.map { $0.rawValue / 1000 } ?? secondsNow() - 300
    let length = max(1, min(validity.components.seconds, 1 << 40))
    let last = min((start == nil ? first + 300 : first).addingReportingOverflow(length).partialValue, end)
    return first...max(first, last)
  }
}
