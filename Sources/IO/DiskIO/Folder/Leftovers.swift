internal import Bytes
internal import SegmentedLog
internal import Synchronization

/// Makes the data and file names that a killed process may have left only in memory durable, with one sync of the whole
/// disk for all logs that are opened together.
final class Leftovers: Sendable {
  private let fileSystem: FileSystem
  private let isDone = Mutex<Bool?>(nil)

  init(on fileSystem: FileSystem) { self.fileSystem = fileSystem }

  /// True once everything that was there before is durable. The first caller performs the sync. If it fails, each log
  /// has to sync its own files, which shows which of them are affected.
  var areDurable: Bool {
    isDone.withLock { isDone in
      if let isDone { return isDone }
      let isDurable = (try? fileSystem.openWholeDisk()?.sync()) != nil
      isDone = isDurable
      return isDurable
    }
  }
}

/// The files of a log that is being opened, alone or together with others.
///
/// When many logs are opened, large reads bypass the page cache: the data is more than anybody is about to read.
struct OpeningFiles: RecoveryStorage {
  private static let directBytesMin = 64 << 10
  let files: PartitionFiles
  /// Nil if the log is opened alone.
  let leftovers: Leftovers?
  let memory = AlignedMemory()

  func fileNames() throws(LogFailure) -> [String] { try files.fileNames() }

  func size(of file: LogFile) throws(LogFailure) -> Int? { try files.size(of: file) }

  func read(_ file: LogFile, at position: Int, into buffer: UnsafeMutableRawBufferPointer) throws(LogFailure) -> Int {
    guard leftovers != nil, buffer.count >= Self.directBytesMin else {
      return try files.read(file, at: position, into: buffer)
    }
    return try DiskReading(files: files, memory: memory).read(file, at: position, into: buffer)
  }

  func invalidateCache(_ file: LogFile, from position: Int) throws(LogFailure) {
    // Recovery finds out by itself what has not reached the disk.
    try files.open(file).withDescriptor(SystemCalls.dismissFailedWriteBack)
    guard leftovers?.areDurable == true else { return try files.invalidateCache(file, from: position) }
    try files.forgetCached(file, from: position)
  }
}
