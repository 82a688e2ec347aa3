import COpenSSL
import Glibc
import Model

@testable import Certificates
@testable import Transport

private let hosts = ["a.example", "10.0.0.1", "::1"]

/// Interprets bytes as a certificate file, as an authority followed by its key, as the certificate of a peer (DER), or as
/// the files of a node.
func fuzzCertificates(_ bytes: UnsafeRawBufferPointer) {
  guard let (number, rest) = choice(bytes) else { return }
  var parts = Parts(rest)
  do throws(CertificateError) {
    switch number % 4 {
    case 0: _ = try CertificateDescription.all(inPEM: Array(rest), source: "fuzz")
    case 1:
      let files = IssuedCertificate(certificate: parts.next(), key: parts.next())
      _ = try CertificateAuthority(files, kind: .node, source: "fuzz")
    case 2: identify(rest)
    default: load(nodeFiles: (0..<4).map { _ in parts.next() })
    }
  } catch {
    guard !"\(error)".isEmpty else { fatalError("a refusal without a reason") }
  }
}

/// Takes a certificate, its key and both authorities. A refusal must name a file, and an accepted certificate be the node's.
private func load(nodeFiles contents: [[UInt8]]) {
  let files = contents.map { $0.withUnsafeBytes(temporaryFile) }
  defer { for file in files { fclose(file) } }
  let paths = files.map { "/proc/self/fd/\(fileno($0))" }
  var configuration = TLSConfiguration(
    certificatePath: paths[0], keyPath: paths[1], nodeAuthorityPath: paths[2], clientAuthorityPath: paths[3],
    isNode: true)
  (configuration.ownURI, configuration.ownHosts) = ("newswire://c/broker/1", hosts)
  do throws(TLSError) {
    let context = try TLSContext(.server, configuration)
    guard context.validityLeft != nil, context.clientAuthorityValidityLeft != nil, hosts.allSatisfy(context.isValid)
    else { fatalError("a node has accepted a certificate that it cannot use") }
  } catch {
    guard paths.contains(where: error.description.hasPrefix) else { fatalError("no file is named: \(error)") }
  }
}

/// No name may contain a NUL, with which it could pass for another one.
private func identify(_ bytes: UnsafeRawBufferPointer) {
  defer { ERR_clear_error() }
  var start = bytes.baseAddress?.assumingMemoryBound(to: UInt8.self)
  guard let pointer = d2i_X509(nil, &start, bytes.count) else { return }
  let certificate = X509Certificate(owning: pointer)
  let peer = PeerIdentity(
    uriNames: certificate.uriNames, dnsNames: certificate.dnsNames, commonName: certificate.commonName, authority: .node
  )
  guard !(peer.uriNames + peer.dnsNames + ["\(peer)"]).contains(where: { $0.utf8.contains(0) }) else {
    fatalError("a name has a NUL")
  }
  _ = (CertificateDescription(certificate), certificate.timeProblem)
}

func certificateSeeds() throws -> [[UInt8]] {
  let files = try CertificateAuthority.make(kind: .node, cluster: "c")
  let authority = try CertificateAuthority(files, kind: .node)
  let name = try NodeName(cluster: "c", role: .broker, number: 1)
  let issued = try authority.issue(CertificateRequest(name: name, hosts: hosts))
  let lines = issued.certificate.split(separator: UInt8(ascii: "\n")).dropFirst().dropLast()
  return [
    [2] + (Array(lines.joined()).withUnsafeBytes(Base64.decode) ?? []),
    [0] + files.certificate, [0] + issued.certificate + files.certificate,
    [1] + Parts.joined([files.certificate, files.key]),
    [3] + Parts.joined([issued.certificate, issued.key, files.certificate, files.certificate]),
    [3] + Parts.joined([issued.certificate + files.certificate, issued.key, files.certificate, issued.certificate]),
  ]
}
