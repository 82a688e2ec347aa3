internal import SegmentedLog

/// Reads a partition's files on an event loop: a few pieces, from open files and the page cache. For anything else it
/// throws `overloaded`, and the reading thread has to do the work.
struct CachedReading: LogStorage {
  let files: PartitionFiles
  let thread: DiskThreads

  func size(of file: LogFile) throws(LogFailure) -> Int? { throw .overloaded(waitingBytes: 0) }

  func read(_ file: LogFile, at position: Int, into buffer: UnsafeMutableRawBufferPointer) throws(LogFailure) -> Int {
    guard thread.takeSearchStep(), let open = files.opened(file),
      SystemCalls.readCached(open, at: position, into: buffer, knownInMemory: false) == buffer.count
    else { throw .overloaded(waitingBytes: buffer.count) }
    return buffer.count
  }
}
