internal import Bytes
internal import Glibc
internal import SegmentedLog

/// A partition's files during compaction: reads the log's files and creates new ones next to them. Belongs to one
/// thread.
final class CleaningFiles: CompactionStorage {
  /// Free space left for live writes. A small file leaves only its own size, so compaction can still free a full disk.
  private static let spareBytesMax = 64 << 20

  private let files: PartitionFiles
  /// The open files being written.
  private var made: [LogFile: Int32] = [:]
  /// The files not yet synced.
  private var unfinished: Set<LogFile> = []

  init(_ files: PartitionFiles) { self.files = files }

  deinit { close() }

  func size(of file: LogFile) throws(LogFailure) -> Int? { try files.size(of: file) }

  func read(_ file: LogFile, at position: Int, into buffer: UnsafeMutableRawBufferPointer) throws(LogFailure) -> Int {
    try files.blamingBadSectors { () throws(LogFailure) in try files.read(file, at: position, into: buffer) }
  }

  func create(_ file: LogFile) throws(LogFailure) {
    files.forget(file)
    if let old = made.removeValue(forKey: file) { Glibc.close(old) }
    unfinished.insert(file)
    made[file] = try SystemCalls.open(files.path(file), flags: O_CREAT | O_TRUNC)
  }

  func write(_ bytes: UnsafeRawBufferPointer, to file: LogFile, at position: Int) throws(LogFailure) {
    guard let descriptor = made[file] else { return }
    if let free = try SystemCalls.space(of: files.path)?.free, free - bytes.count < min(position, Self.spareBytesMax) {
      throw .diskFull(operation: "writing", file: files.path(file))
    }
    try SystemCalls.write(descriptor, bytes, at: position, file: files.path(file))
  }

  func sync(_ files: [LogFile]) throws(LogFailure) {
    for file in files {
      guard let descriptor = made[file] else { continue }
      try SystemCalls.syncData(descriptor, file: self.files.path(file))
      made[file] = nil
      Glibc.close(descriptor)
    }
    try SystemCalls.syncFolder(self.files.path)
    unfinished.subtract(files)
  }

  /// Deletes files that no manifest will name.
  func remove(_ unwanted: [LogFile]) {
    for file in unwanted { unlink(files.path(file)) }
  }

  /// Deletes unfinished files.
  func removeUnfinished() {
    remove(Array(unfinished))
    unfinished = []
    close()
  }

  func close() {
    for descriptor in made.values { Glibc.close(descriptor) }
    made = [:]
  }
}
