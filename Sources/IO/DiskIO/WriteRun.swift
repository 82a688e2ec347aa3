internal import Bytes
internal import Glibc
internal import Model
internal import SegmentedLog

/// Consecutive batches of a segment, written with one call. The operations that they come from must stay alive until
/// then.
struct WriteRun {
  private static let countMax = 500
  let start: LogPosition
  let generation: UInt32
  private var parts = WriteParts()
  private var ends: [LogPosition] = []

  /// Begins a run of about `count` batches.
  init(start: LogPosition, generation: UInt32, count: Int) {
    self.start = start
    self.generation = generation
    parts.reserve(2 * min(count, Self.countMax))
    ends.reserveCapacity(min(count, Self.countMax))
  }

  var end: LogPosition { ends.last ?? start }

  func isFollowed(by place: LogPosition, generation: UInt32) -> Bool {
    generation == self.generation && place.segment == end.segment && place.position == end.position
      && ends.count < Self.countMax
  }

  mutating func append(_ operation: borrowing DiskOperation, end: LogPosition) {
    parts.append(operation.head)
    parts.append(operation.body)
    ends.append(end)
  }

  /// The data about to be written, for a journal.
  func piece(of partition: TopicPartition) -> JournalPiece {
    JournalPiece(
      place: JournalPlace(partition: partition, segment: start.segment), position: start.position, bytes: parts)
  }

  /// The end of the last batch that is completely within the first `count` bytes.
  func end(within count: Int) -> LogPosition? { ends.last { $0.position - start.position <= count } }

  /// Writes the batches to `file`. With `memory`, the whole blocks of a large run are written with direct I/O.
  mutating func write(
    to file: FileReference, past memory: AlignedMemory?, of files: PartitionFiles, progress: (Int) -> Void
  ) throws(LogFailure) {
    var parts = WriteParts()
    swap(&parts, &self.parts)
    let (segment, end) = (start.segment, end)
    /// Only needed for errors.
    func name() -> String { files.path(.records(segment)) }
    var position = start.position
    if let memory, let blocks = AlignedMemory.blocks(from: position, to: end.position) {
      try file.withDescriptor { (descriptor) throws(LogFailure) in
        try parts.write(descriptor, upTo: blocks.lowerBound - position, at: position, file: name(), progress: progress)
      }
      position = try write(blocks, of: &parts, past: memory, of: files, name, progress)
    }
    try file.withDescriptor { (descriptor) throws(LogFailure) in
      try parts.write(descriptor, upTo: end.position - position, at: position, file: name(), progress: progress)
    }
  }

  /// Writes whole blocks with direct I/O, if the file system supports it. Returns the position where it stopped.
  private func write(
    _ blocks: Range<Int>, of parts: inout WriteParts, past memory: AlignedMemory, of files: PartitionFiles,
    _ name: () -> String, _ progress: (Int) -> Void
  ) throws(LogFailure) -> Int {
    guard let file = try files.openPastCache(.records(start.segment)) else { return blocks.lowerBound }
    var position = blocks.lowerBound
    while position < blocks.upperBound {
      var ahead = parts
      let count = min(blocks.upperBound - position, memory.byteCount)
      var aligned = memory.blocks(count, from: &ahead)
      do throws(LogFailure) {
        try file.withDescriptor { (descriptor) throws(LogFailure) in
          try aligned.write(descriptor, upTo: count, at: position, file: name()) { _ in }
        }
      } catch {
        guard case .disk(_, _, EINVAL, _) = error else { throw error }
        // Direct I/O needs a different block size here or does not work at all. Write the rest normally.
        files.staysInCache()
        return position
      }
      parts = ahead
      position += count
      progress(count)
    }
    return position
  }
}

/// Scattered bytes, taken from the front. The caller must keep them alive.
struct WriteParts {
  private var parts: [iovec] = []
  private var first = 0
  /// The number of bytes left.
  private(set) var count = 0

  mutating func reserve(_ partsCount: Int) { parts.reserveCapacity(partsCount) }

  mutating func append(_ slice: ByteSlice) { slice.withUnsafeBytes { append($0) } }

  /// Adds bytes. If they follow the last ones in memory, both become one part.
  mutating func append(_ bytes: UnsafeRawBufferPointer) {
    guard let start = UnsafeMutableRawPointer(mutating: bytes.baseAddress), !bytes.isEmpty else { return }
    count += bytes.count
    if let last = parts.last, last.iov_base + last.iov_len == start {
      parts[parts.count - 1].iov_len += bytes.count
    } else {
      parts.append(iovec(iov_base: start, iov_len: bytes.count))
    }
  }

  /// The next contiguous bytes, at most `wanted`.
  mutating func take(_ wanted: Int) -> UnsafeRawBufferPointer? {
    guard first < parts.count, wanted > 0 else { return nil }
    let part = parts[first]
    let taken = min(wanted, part.iov_len)
    count -= taken
    if taken == part.iov_len {
      first += 1
    } else {
      parts[first] = iovec(iov_base: part.iov_base + taken, iov_len: part.iov_len - taken)
    }
    return UnsafeRawBufferPointer(start: part.iov_base, count: taken)
  }

  /// Writes the next `wanted` bytes to the file, starting at `position`.
  mutating func write(
    _ descriptor: Int32, upTo wanted: Int, at position: Int, file: @autoclosure () -> String,
    progress: (Int) -> Void
  ) throws(LogFailure) {
    if first == 0, wanted == count {
      var all: [iovec] = []
      swap(&all, &parts)
      count = 0
      return try SystemCalls.write(descriptor, &all, at: position, file: file(), progress: progress)
    }
    var left = wanted
    var taken: [iovec] = []
    taken.reserveCapacity(parts.count - first)
    while let bytes = take(left) {
      taken.append(iovec(iov_base: UnsafeMutableRawPointer(mutating: bytes.baseAddress), iov_len: bytes.count))
      left -= bytes.count
    }
    try SystemCalls.write(descriptor, &taken, at: position, file: file(), progress: progress)
  }
}
