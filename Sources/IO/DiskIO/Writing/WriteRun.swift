internal import Bytes
internal import Glibc
internal import Model
internal import SegmentedLog

/// Consecutive batches of a segment, written with one call. The operations that they come from must stay alive until
/// then.
final class WriteRun {
  private static let countMax = 500
  private(set) var start: LogPosition
  private(set) var generation: UInt32
  private var parts = WriteParts()
  private var ends: [LogPosition] = []

  init(start: LogPosition, generation: UInt32) {
    self.start = start
    self.generation = generation
  }

  /// Begins another run in the same memory.
  func begin(at start: LogPosition, generation: UInt32) {
    self.start = start
    self.generation = generation
    parts.removeAll()
    ends.removeAll(keepingCapacity: true)
  }

  var end: LogPosition { ends.last ?? start }

  func isFollowed(by place: LogPosition, generation: UInt32) -> Bool {
    generation == self.generation && place.segment == end.segment && place.position == end.position
      && ends.count < Self.countMax
  }

  func append(_ operation: borrowing DiskOperation, end: LogPosition) {
    parts.append(operation.head)
    parts.append(operation.body)
    ends.append(end)
  }

  /// The data about to be written, for a journal.
  func piece(of partition: TopicPartition, in file: FileReference) -> JournalPiece {
    JournalPiece(
      place: JournalPlace(partition: partition, segment: start.segment), position: start.position, bytes: parts,
      file: file)
  }

  /// The end of the last batch that is completely within the first `count` bytes.
  func end(within count: Int) -> LogPosition? { ends.last { $0.position - start.position <= count } }

  /// Writes the batches to `file`. With `memory`, the whole blocks of a large run are written with direct I/O.
  func write(
    to file: FileReference, past memory: AlignedMemory?, of files: PartitionFiles, progress: (Int) -> Void
  ) throws(LogFailure) {
    var parts = parts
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
    guard let file = try files.openForDirectIO(.records(start.segment)) else { return blocks.lowerBound }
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
        guard error.refusesDirectIO else { throw error }
        // The rest is written normally.
        files.disableDirectIO()
        return position
      }
      parts = ahead
      position += count
      progress(count)
    }
    return position
  }
}

/// The runs of a writing thread, reused from one group to the next.
final class WriteRuns {
  private static let keptMax = 1024
  private var kept: [WriteRun] = []
  private var usedCount = 0

  func begin(at start: LogPosition, generation: UInt32) -> WriteRun {
    defer { usedCount += 1 }
    guard usedCount < kept.count else {
      let run = WriteRun(start: start, generation: generation)
      if kept.count < Self.keptMax { kept.append(run) }
      return run
    }
    kept[usedCount].begin(at: start, generation: generation)
    return kept[usedCount]
  }

  /// Call it when all runs have been written.
  func endGroup() { usedCount = 0 }
}

/// Scattered bytes, taken from the front. The caller must keep them alive.
struct WriteParts {
  private var parts: [iovec] = []
  private var first = 0
  private var takenOfFirst = 0
  /// The number of bytes left.
  private(set) var count = 0

  /// Forgets the bytes, but keeps the room for them.
  mutating func removeAll() {
    parts.removeAll(keepingCapacity: true)
    (first, takenOfFirst, count) = (0, 0, 0)
  }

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
    let (start, left) = (parts[first].iov_base + takenOfFirst, parts[first].iov_len - takenOfFirst)
    let taken = min(wanted, left)
    count -= taken
    (first, takenOfFirst) = taken == left ? (first + 1, 0) : (first, takenOfFirst + taken)
    return UnsafeRawBufferPointer(start: start, count: taken)
  }

  /// Writes the next `wanted` bytes to the file, starting at `position`.
  mutating func write(
    _ descriptor: Int32, upTo wanted: Int, at position: Int, file: @autoclosure () -> String,
    progress: (Int) -> Void
  ) throws(LogFailure) {
    var taken = WriteParts()
    if first == 0, takenOfFirst == 0, wanted == count {
      swap(&taken, &self)
    } else {
      taken.parts.reserveCapacity(parts.count - first)
      while let bytes = take(wanted - taken.count) { taken.append(bytes) }
    }
    try taken.parts.withUnsafeBufferPointer { (parts) throws(LogFailure) in
      try SystemCalls.write(descriptor, parts: parts, at: position, file: file(), progress: progress)
    }
  }
}
