internal import Glibc
internal import Synchronization

/// Disk space that a folder keeps in reserve. Deleting anything takes a new manifest, and a full disk has no room for
/// one.
final class FolderReserve: Sendable {
  private static let byteCount = 1 << 20
  private let file: String
  private let kept = Atomic<Bool>(false)
  /// Held while the file is created or removed.
  private let change = Mutex<Void>(())

  init(in folder: String) { file = folder + "/reserve" }

  /// True if the space is reserved. Does not access the disk, so event loops may ask.
  var isKept: Bool { kept.load(ordering: .relaxed) }

  /// Reserves the space, if the disk has it.
  func keep() { change.withLock { _ in keepNow() } }

  private func keepNow() {
    let descriptor = open(file, O_CREAT | O_WRONLY | O_CLOEXEC, 0o640)
    guard descriptor >= 0 else { return }
    let isThere = posix_fallocate(descriptor, 0, off_t(Self.byteCount)) == 0
    if !isThere { unlink(file) }
    close(descriptor)
    kept.store(isThere, ordering: .relaxed)
  }

  /// Frees the space for the next write.
  func give() {
    change.withLock { _ in
      kept.store(false, ordering: .relaxed)
      unlink(file)
    }
  }
}
