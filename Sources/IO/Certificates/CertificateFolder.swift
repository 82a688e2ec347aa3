import Glibc
import Model

/// A folder with a cluster's authorities and the certificates they have issued, under their usual names.
public struct CertificateFolder: Sendable {
  /// The folder's path.
  public let path: String

  /// The paths of a certificate and its key.
  public struct Files: Hashable, Sendable {
    /// The certificate, readable by everyone.
    public let certificate: String
    /// The private key, readable only by its owner.
    public let key: String

    /// Creates a pair of paths.
    public init(certificate: String, key: String) {
      self.certificate = certificate
      self.key = key
    }
  }

  /// Creates a reference to the folder at `path`, which need not exist yet.
  public init(_ path: String) {
    self.path = path
  }

  /// The paths of an authority's certificate and key.
  public func files(of kind: AuthorityKind) -> Files {
    Files(certificate: "\(path)/\(kind.certificateFile)", key: "\(path)/\(kind.keyFile)")
  }

  /// The paths of the certificate and key of a client, or of a node with a name like `broker-3`.
  public func files(named name: String) -> Files {
    Files(certificate: "\(path)/\(name).pem", key: "\(path)/\(name)-key.pem")
  }

  /// The paths of an issued certificate and its key.
  public func files(of request: CertificateRequest) -> Files { files(named: request.fileStem) }

  /// Creates the folder if necessary, and a cluster's two authorities in it.
  ///
  /// Replaces existing authorities only if `overwriting` is true, because that invalidates every certificate they have
  /// issued.
  public func makeAuthorities(
    cluster: String, validity: Duration = .seconds(3650 * 86_400), overwriting: Bool = false
  ) throws(CertificateError) {
    try create()
    if !overwriting, let file = AuthorityKind.allCases.compactMap({ existing(of: files(of: $0)) }).first {
      throw CertificateError(
        "\(file) already exists; use 'newswire certs issue' for more certificates. "
          + "--force replaces both authorities, and then every node and client needs a new certificate")
    }
    for kind in AuthorityKind.allCases {
      let made = try CertificateAuthority.make(kind: kind, cluster: cluster, validity: validity)
      try write(made, to: files(of: kind), overwriting: overwriting)
    }
  }

  /// Opens one of the two authorities.
  public func authority(_ kind: AuthorityKind) throws(CertificateError) -> CertificateAuthority {
    let files = files(of: kind)
    let read = IssuedCertificate(
      certificate: try CertificateFile.read(files.certificate), key: try CertificateFile.read(files.key))
    return try CertificateAuthority(read, kind: kind, source: files.certificate)
  }

  /// Issues a certificate from the authority for the owner's role, and writes it to the folder `output`, or to this one
  /// if nil.
  ///
  /// Replaces existing files only if `overwriting` is true.
  public func issue(
    _ request: CertificateRequest, to output: CertificateFolder? = nil, overwriting: Bool = false
  ) throws(CertificateError) -> Files {
    let files = (output ?? self).files(of: request)
    if !overwriting, let file = existing(of: files) {
      throw CertificateError("\(file) already exists; use --force to replace it")
    }
    let issued = try authority(AuthorityKind(for: request.name.role)).issue(request)
    try output?.create()
    try write(issued, to: files, overwriting: overwriting)
    return files
  }

  private func create() throws(CertificateError) {
    guard mkdir(path, 0o755) == 0 || errno == EEXIST else {
      throw CertificateError("cannot create the folder \(path): \(String(cString: strerror(errno)))")
    }
  }

  private func existing(of files: Files) -> String? { [files.certificate, files.key].first { access($0, F_OK) == 0 } }

  /// Writes the key first, because a certificate is useless without its key, while a key alone does no harm.
  private func write(_ issued: IssuedCertificate, to files: Files, overwriting: Bool) throws(CertificateError) {
    try CertificateFile.write(issued.key, to: files.key, mode: 0o600, overwriting: overwriting)
    do throws(CertificateError) {
      try CertificateFile.write(issued.certificate, to: files.certificate, mode: 0o644, overwriting: overwriting)
    } catch {
      if !overwriting { unlink(files.key) }
      throw error
    }
  }
}
