internal import Glibc
internal import Synchronization

/// Disk space that a folder keeps in reserve. Deleting anything takes a new manifest, and a full disk has no room for
/// one.
final class FolderReserve: Sendable {
  /// How many logs may use the space at once. Hundreds would use it up together before the first had freed anything.
  static let borrowersMax = 16
  private static let byteCount = 1 << 20
  private static let blockBytes = 4 << 10
  /// The folder's writing threads share it while they work. One that is going to `lend` holds it alone, or the records of the
  /// others would take the space.
  let writing = ReadWriteLock()
  private let file: String
  private let kept = Atomic<Bool>(false)
  private let isLent = Atomic<Bool>(false)
  /// Held while the file is created or removed.
  private let change = Mutex<Void>(())

  init(in folder: String) { file = folder + "/reserve" }

  /// True if all of the space is reserved. Does not access the disk, so event loops may ask.
  var isKept: Bool { kept.load(ordering: .relaxed) }

  /// Reserves the space, if the disk has it.
  func keep() { change.withLock { _ in reserve(atLeast: Self.byteCount) } }

  /// Frees the space until `reclaim`.
  func lend() {
    give()
    isLent.store(true, ordering: .relaxed)
  }

  /// Frees the space for `body` alone. The caller must not hold `writing`.
  func lend<Outcome>(for body: () -> Outcome) -> Outcome {
    writing.withLock(isExclusive: true) {
      lend()
      defer { refill() }
      return body()
    }
  }

  /// Takes the space back, if it was lent.
  func reclaim() { if isLent.load(ordering: .relaxed) { refill() } }

  /// Reserves as much of the space as the disk has. A part is enough for most manifests.
  func refill() {
    isLent.store(false, ordering: .relaxed)
    change.withLock { _ in reserve(atLeast: Self.blockBytes) }
  }

  private func reserve(atLeast least: Int) {
    let descriptor = open(file, O_CREAT | O_WRONLY | O_CLOEXEC, 0o640)
    guard descriptor >= 0 else { return }
    defer { close(descriptor) }
    let before = max(lseek(descriptor, 0, SEEK_END), 0)
    let sizes = sequence(first: Self.byteCount) { $0 > least ? $0 / 2 : nil }
    let size = sizes.first { posix_fallocate(descriptor, 0, $0) == 0 } ?? 0
    // An attempt that fails may keep what it has got.
    if max(size, before) == 0 { unlink(file) } else { ftruncate(descriptor, max(size, before)) }
    kept.store(size == Self.byteCount, ordering: .relaxed)
  }

  /// Frees the space for the next write.
  func give() {
    change.withLock { _ in
      kept.store(false, ordering: .relaxed)
      unlink(file)
    }
  }
}
