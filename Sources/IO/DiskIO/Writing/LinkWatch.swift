internal import Bytes
internal import Glibc
internal import Model
internal import Runtime

/// Notices that somebody has removed or replaced an open file. Writes to it would succeed, and be lost.
struct LinkWatch {
  static let interval = Duration.milliseconds(100)
  private var due = Instant(.min)

  /// True if the file no longer has a name. Looks at most once per `interval`.
  mutating func isBroken(_ file: FileReference) -> Bool {
    let now = monotonicNow()
    guard now >= due else { return false }
    due = now + Self.interval
    var status = stat()
    return file.withDescriptor { fstat($0, &status) } == 0 && status.st_nlink == 0
  }
}
