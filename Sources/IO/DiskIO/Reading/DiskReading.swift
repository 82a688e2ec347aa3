internal import Bytes
internal import Glibc
internal import SegmentedLog

/// Reads a partition's files directly from the disk where the file system allows it. That shows what a later start
/// would find, and does not displace anything in the page cache.
struct DiskReading: LogStorage {
  let files: PartitionFiles
  let memory: AlignedMemory

  func size(of file: LogFile) throws(LogFailure) -> Int? { try files.size(of: file) }

  func read(_ file: LogFile, at position: Int, into buffer: UnsafeMutableRawBufferPointer) throws(LogFailure) -> Int {
    guard let direct = try files.openForDirectIO(file) else {
      return try files.read(file, at: position, into: buffer)
    }
    var done = 0
    while done < buffer.count {
      let place = position + done
      let blocks = AlignedMemory.blocks(around: place, count: buffer.count - done, bytesMax: memory.byteCount)
      let room = memory.room(blocks.count)
      let read: Int
      do {
        read = try direct.withDescriptor { (descriptor) throws(LogFailure) in
          try SystemCalls.readOnce(descriptor, at: blocks.lowerBound, into: room, file: files.path(file))
        }
      } catch {
        guard error.refusesDirectIO else { throw error }
        files.disableDirectIO()
        return try files.read(file, at: position, into: buffer)
      }
      let skipped = place - blocks.lowerBound
      let count = min(read - skipped, buffer.count - done)
      guard count > 0 else { break }
      UnsafeMutableRawBufferPointer(rebasing: buffer[done...]).copyMemory(
        from: UnsafeRawBufferPointer(rebasing: room[skipped..<skipped + count]))
      done += count
    }
    return done
  }
}
