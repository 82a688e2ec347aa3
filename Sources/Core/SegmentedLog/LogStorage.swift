public import Model
internal import RecordBatch

/// Read access to a log's folder, for recovery and searches.
///
/// They run synchronously, on a real or simulated disk.
public protocol LogStorage {
  /// The size of a file; nil if it does not exist.
  func size(of file: LogFile) throws(LogFailure) -> Int?
  /// Reads from `position` until `buffer` is full or the file ends. Returns the number of bytes read.
  func read(_ file: LogFile, at position: Int, into buffer: UnsafeMutableRawBufferPointer) throws(LogFailure) -> Int
}

/// What recovery needs in addition.
public protocol RecoveryStorage: LogStorage {
  /// The names of all files in the folder, in any order.
  func fileNames() throws(LogFailure) -> [String]
  /// Syncs the file, and ensures that later reads from `position` on come from the disk, not from the page cache.
  ///
  /// After a failed sync, the page cache keeps showing bytes that never reached the disk, and the next sync succeeds.
  func invalidateCache(_ file: LogFile, from position: Int) throws(LogFailure)
}

extension LogStorage {
  /// Reads `count` bytes from `position` on, or fewer if the file ends first.
  func bytes(_ file: LogFile, at position: Int, count: Int) throws(LogFailure) -> [UInt8] {
    var bytes = [UInt8](repeating: 0, count: count)
    let result = bytes.withUnsafeMutableBytes { buffer in
      Result { () throws(LogFailure) in try read(file, at: position, into: buffer) }
    }
    bytes.removeLast(count - min(count, try result.get()))
    return bytes
  }
}

/// The known extent of a segment at the start of a search.
public struct SegmentExtent: Hashable, Sendable {
  /// The segment.
  public let id: SegmentID
  /// The end of the last readable batch.
  public let end: LogPosition
  /// The size of its offset index.
  public let offsetIndexBytes: Int
  /// The size of its time index.
  public let timeIndexBytes: Int
  /// False while the last index entries may still be on their way to the files.
  var areIndexesWritten = true
  /// Index entries that follow those in the files, and are still in memory.
  var offsetPending: [UInt8] = []
  var timePending: [UInt8] = []

  /// Its first offset.
  public var base: Offset { id.base }
  /// The position of its first batch.
  var start: LogPosition { LogPosition(offset: id.base, segment: id, position: 0) }
}

/// The result of reading a batch header from a segment.
enum ScannedBatch {
  /// A batch with a plausible header that fits into the segment.
  case batch(RecordBatchHeader)
  /// The end of the segment.
  case end
  /// Something else, for this reason.
  case invalid(String)
}

/// Reads a segment's batches in sequence through a buffer. Sizes in corrupt headers cannot make it read past the end.
struct SegmentScanner<Storage: LogStorage> {
  let storage: Storage
  let file: LogFile
  /// The position at which reading stops.
  let end: Int
  private var window: [UInt8] = []
  private var windowStart = 0
  private let windowBytes: Int

  init(storage: Storage, segment: SegmentID, end: Int, windowBytes: Int = 256 << 10) {
    self.storage = storage
    file = .records(segment)
    self.end = end
    self.windowBytes = windowBytes
  }

  /// Calls `body` with `count` bytes from `position` on, or fewer if the file or segment ends first.
  mutating func withBytes<R>(
    at position: Int, count: Int, _ body: (UnsafeRawBufferPointer) -> R
  ) throws(LogFailure) -> R {
    let count = min(count, end - position)
    if position < windowStart || position + count > windowStart + window.count {
      try slide(to: position, count: min(max(count, windowBytes), end - position))
    }
    let start = position - windowStart
    let have = min(count, window.count - start)
    return window.withUnsafeBytes { body($0.part(start..<start + max(0, have))) }
  }

  /// Moves the window, and reads only what it does not hold yet. After an error, it is empty.
  private mutating func slide(to position: Int, count: Int) throws(LogFailure) {
    var bytes = exchange(&window, with: [])
    let passed = position < windowStart ? bytes.count : min(position - windowStart, bytes.count)
    let kept = bytes.count - passed
    if bytes.isEmpty { bytes = [UInt8](repeating: 0, count: count) }
    if bytes.count < count {
      bytes.reserveCapacity(count)
      bytes += [UInt8](repeating: 0, count: count - bytes.count)
    }
    let read = try bytes.withUnsafeMutableBytes { [storage, file] memory in
      memory.copyMemory(from: UnsafeRawBufferPointer(rebasing: memory[passed..<passed + kept]))
      let rest = UnsafeMutableRawBufferPointer(rebasing: memory[kept..<count])
      return Result { () throws(LogFailure) in try storage.read(file, at: position + kept, into: rest) }
    }.get()
    bytes.removeLast(bytes.count - kept - read)
    (window, windowStart) = (bytes, position)
  }

  /// Reads the header of the batch at `position`. Its base offset must be `expected`, unless that is nil.
  mutating func batch(at position: Int, expected: Offset?) throws(LogFailure) -> ScannedBatch {
    guard position < end else { return .end }
    let room = end - position
    return try withBytes(at: position, count: RecordBatchHeader.byteCount) { bytes in
      let header: RecordBatchHeader
      do { header = try RecordBatchHeader(decoding: bytes) } catch { return .invalid("\(error)") }
      guard header.sizeInBytes <= room else {
        return .invalid("a record batch states \(header.sizeInBytes) bytes where \(room) are left")
      }
      if let expected, header.baseOffset != expected {
        return .invalid("a record batch states offset \(header.baseOffset) instead of \(expected)")
      }
      return .batch(header)
    }
  }

  /// Verifies the batch's checksum.
  mutating func isChecksumValid(_ header: RecordBatchHeader, at position: Int) throws(LogFailure) -> Bool {
    try checksum(from: position + RecordBatchHeader.checkedFrom, to: position + header.sizeInBytes) == header.checksum
  }

  /// The checksum of the bytes between two positions; nil if the file ends first.
  mutating func checksum(from start: Int, to end: Int) throws(LogFailure) -> UInt32? {
    var checksum = CRC32C()
    var place = start
    while place < end {
      let read = try withBytes(at: place, count: min(windowBytes, end - place)) { bytes in
        checksum.update(bytes)
        return bytes.count
      }
      guard read > 0 else { return nil }
      place += read
    }
    return checksum.value
  }
}

extension SegmentScanner {
  /// The first intact batch after `place` that could belong to this log.
  mutating func nextWhole(after place: LogPosition) throws(LogFailure) -> LogPosition? {
    let stepBytes = 64 << 10
    var from = place.position + 1
    // Records can pose as any number of overlapping batches.
    var checkableBytes = 4 * (end - from)
    while from + RecordBatchHeader.byteCount <= end {
      // The magic number is the 17th byte of a batch.
      let candidates = try withBytes(at: from, count: stepBytes + 16) { bytes in
        bytes.indices.dropFirst(16).filter { bytes[$0] == 2 }.map { from + $0 - 16 }
      }
      for position in candidates {
        guard case .batch(let header) = try batch(at: position, expected: nil),
          header.baseOffset > place.offset, header.baseOffset - place.offset <= Int64(end),
          header.sizeInBytes <= checkableBytes
        else { continue }
        checkableBytes -= header.sizeInBytes
        guard try isChecksumValid(header, at: position) else { continue }
        return LogPosition(offset: header.baseOffset, segment: place.segment, position: position)
      }
      from += stepBytes
    }
    return nil
  }
}
