internal import Bytes
internal import Glibc
internal import Model
internal import Runtime

/// Notices that somebody has removed or replaced an open file. Writes to it would succeed, and be lost.
struct LinkWatch {
  static let interval = Duration.milliseconds(100)
  private var due = Instant(.min)

  /// True if the file no longer has a name, or is not at `path`, which costs more to find out. Looks at most once
  /// per `interval`.
  mutating func isBroken(_ file: FileReference, at path: String? = nil) -> Bool {
    let now = monotonicNow()
    guard now >= due else { return false }
    due = now + Self.interval
    var (open, named) = (stat(), stat())
    guard file.withDescriptor({ fstat($0, &open) }) == 0 else { return false }
    guard let path else { return open.st_nlink == 0 }
    return stat(path, &named) == 0 ? named.st_ino != open.st_ino : errno == ENOENT
  }
}
