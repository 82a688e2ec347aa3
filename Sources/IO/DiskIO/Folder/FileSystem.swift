internal import CShims
internal import Glibc
internal import SegmentedLog

/// The file system that holds a disk folder, and what a sync of all of it (`syncfs`) can be trusted with.
struct FileSystem {
  enum Kind {
    /// XFS, Btrfs, and ext4 with its journal: the sync covers everything.
    case journaled
    /// It writes inodes only after it has flushed the disk's cache.
    case ext4WithoutJournal
    /// It reports no failed write-back, and what lies below it is unknown.
    case overlay
    /// Another one that the kernel keeps on a disk or in memory, or ext4 that may lack its journal.
    case local
    /// Like `other`. Also, a write can take the report of an earlier one that the server has refused.
    case nfs
    /// Through FUSE or a network, the sync can succeed without reaching any disk.
    case other
  }

  let folder: String
  let kind: Kind

  /// Nil if files have to be synced one by one.
  func openWholeDisk() throws(LogFailure) -> WholeDisk? {
    kind == .nfs || kind == .other ? nil : try WholeDisk(folder, needsSecondFlush: kind != .journaled)
  }

  /// What the failure of a write means. A full disk is final if the next sync would not tell of records that it has lost.
  func judge(_ failure: LogFailure) -> LogFailure {
    guard kind == .nfs, case .diskFull(_, let file) = failure else { return failure }
    return SystemCalls.failedSync(file, code: ENOSPC)
  }

  /// Why this is a bad place for data, and what to do; nil if nothing is known against it.
  var drawback: String? {
    switch kind {
    case .journaled, .local: nil
    case .ext4WithoutJournal:
      "ext4 without a journal can lose synced files in a power failure: add one (tune2fs -j), or use XFS"
    case .overlay: "an overlay, such as a container's own files, can hide failed writes: use a volume"
    case .nfs, .other: "each file has to be synced on its own here, which is slow with many partitions: use XFS or ext4"
    }
  }
}

extension FileSystem {
  /// Asks the kernel about an existing folder.
  init(of folder: String) {
    let kind: Kind =
      switch newswire_file_system_of(folder) {
      case newswire_file_system_journaled: .journaled
      case newswire_file_system_ext4_without_journal: .ext4WithoutJournal
      case newswire_file_system_overlay: .overlay
      case newswire_file_system_local: .local
      case newswire_file_system_nfs: .nfs
      default: .other
      }
    self.init(folder: folder, kind: kind)
  }
}

/// A descriptor for syncing everything on a folder's file system at once.
///
/// The kernel reports a failed write-back once per descriptor. So each thread opens its own, before anything is written.
final class WholeDisk: Sendable {
  private let folder: String
  private let descriptor: Int32
  private let needsSecondFlush: Bool

  fileprivate init(_ folder: String, needsSecondFlush: Bool) throws(LogFailure) {
    descriptor = try SystemCalls.openFolder(folder)
    self.folder = folder
    self.needsSecondFlush = needsSecondFlush
  }

  deinit { close(descriptor) }

  /// Makes everything durable. A failure is final.
  func sync() throws(LogFailure) {
    let code = -newswire_sync_file_system(descriptor, needsSecondFlush ? 1 : 0)
    guard code == 0 else { throw SystemCalls.failedSync(folder, code: code) }
  }
}
