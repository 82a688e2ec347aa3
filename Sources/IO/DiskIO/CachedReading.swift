internal import SegmentedLog

/// Reads a partition's files on an event loop: a few pieces, from open files and the page cache. For anything else it
/// throws `overloaded`, and the reading thread has to do the work.
final class CachedReading: LogStorage {
  private let files: PartitionFiles
  /// Enough to search the largest index, and a few hundred KB of batches.
  private var readsLeft = 64

  init(_ files: PartitionFiles) { self.files = files }

  func fileNames() throws(LogFailure) -> [String] { throw .overloaded(waitingBytes: 0) }

  func size(of file: LogFile) throws(LogFailure) -> Int? { throw .overloaded(waitingBytes: 0) }

  func readAnew(_ file: LogFile, from position: Int) throws(LogFailure) { throw .overloaded(waitingBytes: 0) }

  func read(_ file: LogFile, at position: Int, into buffer: UnsafeMutableRawBufferPointer) throws(LogFailure) -> Int {
    readsLeft -= 1
    guard readsLeft >= 0, let open = files.opened(file),
      SystemCalls.readCached(open, at: position, into: buffer) == buffer.count
    else { throw .overloaded(waitingBytes: buffer.count) }
    return buffer.count
  }
}
