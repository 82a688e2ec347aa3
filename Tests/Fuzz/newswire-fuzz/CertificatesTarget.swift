import COpenSSL
import Model

@testable import Certificates
@testable import Transport

/// Interprets bytes as a certificate file, as an authority followed by its key, or as the certificate of a peer (DER).
func fuzzCertificates(_ bytes: UnsafeRawBufferPointer) {
  guard let (number, rest) = choice(bytes) else { return }
  guard number % 3 != 2 else { return identify(rest) }
  do throws(CertificateError) {
    if number % 3 == 0 {
      for found in try CertificateDescription.all(inPEM: Array(rest), source: "fuzz") {
        _ = (found.subject, found.organization, found.organizationalUnit, found.isAuthority, found.notAfterText)
      }
    } else {
      var parts = Parts(rest)
      let files = IssuedCertificate(certificate: parts.next(), key: parts.next())
      _ = try CertificateAuthority(files, kind: .node, source: "fuzz")
    }
  } catch {
    guard !"\(error)".isEmpty else { fatalError("a refusal without a reason") }
  }
}

/// No name may contain a NUL, with which it could pass for another one.
private func identify(_ bytes: UnsafeRawBufferPointer) {
  defer { ERR_clear_error() }
  var start = bytes.baseAddress?.assumingMemoryBound(to: UInt8.self)
  guard let pointer = d2i_X509(nil, &start, bytes.count) else { return }
  defer { X509_free(pointer) }
  let peer = PeerIdentity(
    uriNames: X509Certificate.alternativeNames(GEN_URI, of: pointer),
    dnsNames: X509Certificate.alternativeNames(GEN_DNS, of: pointer),
    commonName: X509Certificate.commonName(of: pointer), authority: .node)
  guard !(peer.uriNames + peer.dnsNames + ["\(peer)"]).contains(where: { $0.utf8.contains(0) }) else {
    fatalError("a name has a NUL")
  }
  _ = (X509Certificate.subject(of: pointer), X509Certificate.timeProblem(of: pointer))
}

func certificateSeeds() throws -> [[UInt8]] {
  let files = try CertificateAuthority.make(kind: .node, cluster: "c")
  let authority = try CertificateAuthority(files, kind: .node)
  let name = try NodeName(cluster: "c", role: .broker, number: 1)
  let issued = try authority.issue(CertificateRequest(name: name, hosts: ["a.example", "10.0.0.1", "::1"]))
  let lines = issued.certificate.split(separator: UInt8(ascii: "\n")).dropFirst().dropLast()
  return [
    [2] + (Array(lines.joined()).withUnsafeBytes(Base64.decode) ?? []),
    [0] + files.certificate, [0] + issued.certificate + files.certificate,
    [1] + Parts.joined([files.certificate, files.key]),
  ]
}
