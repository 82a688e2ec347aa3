internal import Bytes
internal import Glibc
internal import SegmentedLog

/// Replaces a file atomically and durably, in three steps. Files that take each step together share their waits for the disk.
///
/// After a temporary failure, the old file is still there.
struct FileReplacement {
  private let folder: String
  private let path: String
  /// Opened first, so that no descriptor can be lacking after the renaming.
  private let names: FileReference
  private let temporary: FileReference

  private var temporaryPath: String { path + SystemCalls.temporarySuffix }

  /// Writes `bytes` next to the file `name`, and starts the disk on them.
  init(_ name: String, in folder: String, with bytes: [UInt8]) throws(LogFailure) {
    self.folder = folder
    path = folder + "/" + name
    names = FileReference(owning: try SystemCalls.openFolder(folder))
    let descriptor = try SystemCalls.open(path + SystemCalls.temporarySuffix, flags: O_CREAT | O_TRUNC)
    temporary = FileReference(owning: descriptor)
    do {
      try SystemCalls.write(descriptor, bytes, at: 0, file: temporaryPath)
      try SystemCalls.beginSync(temporary, name: temporaryPath)
    } catch {
      unlink(temporaryPath)
      throw error
    }
  }

  /// Syncs the new file, and puts it in the old one's place.
  func rename() throws(LogFailure) {
    do { try SystemCalls.syncData(temporary, name: temporaryPath) } catch {
      unlink(temporaryPath)
      throw error
    }
    guard Glibc.rename(temporaryPath, path) == 0 else { throw SystemCalls.failure("renaming", temporaryPath) }
  }

  /// Makes the renaming durable.
  func finish() throws(LogFailure) {
    try names.withDescriptor { (descriptor) throws(LogFailure) in try SystemCalls.syncFolder(descriptor, folder) }
  }
}
