public import Model
internal import RecordBatch

/// A lookup on disk of whole batches from an offset on, for when their positions are not in memory.
///
/// All returned batches have been verified against their checksums, so corrupt data is never served.
public struct BatchLookup: Hashable, Sendable {
  /// The segment to search.
  public let segment: SegmentExtent
  /// The offset that the first batch must contain.
  public let offset: Offset
  /// All batches must end at or before this offset.
  public let limit: Offset
  /// The maximum number of bytes to return; the first batch may exceed it.
  public internal(set) var bytesMax: Int
  /// The position of the first batch, if known.
  public internal(set) var start: LogPosition?
  /// The log's epoch history, used to verify the batches' leader epochs, which their checksums do not cover.
  public let epochs: LeaderEpochHistory
  let version: LogVersion

  /// How much `read` reads at a time if batches are small, so that they are verified while in the CPU cache.
  private static let stepBytes = 128 << 10
  /// How much `located` reads at a time: from one indexed batch to the next, if they are small.
  private static let locatingBytes = 8 << 10

  /// The byte range that bounds the batches, unless the first one exceeds `bytesMax`; nil if `start` is unknown.
  public var range: Range<Int>? {
    start.map { $0.position..<$0.position + max(0, min(bytesMax, segment.end.position - $0.position)) }
  }

  /// The result of a lookup.
  public struct Answer: Hashable, Sendable {
    /// The batches; nil if none ends at or before the limit.
    public let batches: FoundBatches?
    /// True if the segment has a faulty index that should be rebuilt.
    public let isIndexWrong: Bool
  }

  /// The same lookup with a known `start`, and a `range` that covers the first batch. Reads only the index and a few
  /// headers. Nil if the index is faulty or there is no such batch; `perform` handles both.
  public func located(on storage: some LogStorage) throws(LogFailure) -> BatchLookup? {
    guard start == nil else { return self }
    var scanner = SegmentScanner(
      storage: storage, segment: segment.id, end: segment.end.position, windowBytes: Self.locatingBytes)
    var search = IndexSearch(storage: storage, segment: segment)
    var place = try search.start(for: offset, scanner: &scanner)
    guard !search.foundFault, let first = try skipToFirst(from: &place, with: &scanner) else { return nil }
    return located(at: place, bytesMax: max(bytesMax, first.sizeInBytes))
  }

  /// The same lookup for batches whose position is known.
  public func located(at start: LogPosition, bytesMax: Int) -> BatchLookup {
    var located = self
    (located.start, located.bytesMax) = (start, bytesMax)
    return located
  }

  /// Moves `place` to the batch that contains the offset, and returns its header; nil if the segment ends before.
  private func skipToFirst(
    from place: inout LogPosition, with scanner: inout SegmentScanner<some LogStorage>
  ) throws(LogFailure) -> RecordBatchHeader? {
    while offset < segment.end.offset {
      switch try scanner.batch(at: place.position, expected: place.offset) {
      case .batch(let header) where header.nextOffset > offset: return header
      case .batch(let header): place.pass(header)
      case .end: throw .wrongEnd(of: segment, at: place)
      case .invalid(let finding): throw .damaged(at: place, finding)
      }
    }
    return nil
  }

  /// Performs the lookup. Throws `damaged` if the batch that contains the offset is corrupt.
  public func perform(on storage: some LogStorage) throws(LogFailure) -> Answer {
    var scanner = SegmentScanner(storage: storage, segment: segment.id, end: segment.end.position)
    var search = IndexSearch(storage: storage, segment: segment)
    var place: LogPosition
    if let start { place = start } else { place = try search.start(for: offset, scanner: &scanner) }
    let first = try skipToFirst(from: &place, with: &scanner)
    let isIndexWrong = search.foundFault && segment.areIndexesWritten
    guard let first else { return Answer(batches: nil, isIndexWrong: isIndexWrong) }

    let start = place
    guard first.leaderEpoch == epochs.epoch(at: first.baseOffset) else {
      throw .damaged(
        at: place, "the record batch with offset \(place.offset) states a leader epoch that it was not written in")
    }
    guard try scanner.isChecksumValid(first, at: place.position) else {
      throw .wrongChecksum(at: place)
    }
    guard first.nextOffset <= limit else { return Answer(batches: nil, isIndexWrong: isIndexWrong) }
    place.pass(first)
    // Return the following batches as far as they are intact; the next read will report any damage.
    while case .batch(let header) = try scanner.batch(at: place.position, expected: place.offset),
      header.nextOffset <= limit, header.leaderEpoch == epochs.epoch(at: header.baseOffset),
      place.position + header.sizeInBytes - start.position <= bytesMax,
      try scanner.isChecksumValid(header, at: place.position)
    {
      place.pass(header)
    }
    let found = FoundBatches(
      start: start, sizeInBytes: place.position - start.position, nextOffset: place.offset, version: version)
    return Answer(batches: found, isIndexWrong: isIndexWrong)
  }

  /// Reads the batches into `memory`, as far as they fit and are intact, so that they need not be read again.
  ///
  /// `source` fills a buffer from a position in the segment, and returns how many bytes it had.
  ///
  /// Returns nil if there is no such batch, or its position is not known. `perform` then finds it or reports why not.
  public func read(
    into memory: UnsafeMutableRawBufferPointer,
    from source: (Int, UnsafeMutableRawBufferPointer) throws(LogFailure) -> Int
  ) throws(LogFailure) -> FoundBatches? {
    guard let start else { return nil }
    let room = min(memory.count, segment.end.position - start.position)
    var filled = 0
    func bytes(_ range: Range<Int>) throws(LogFailure) -> UnsafeRawBufferPointer? {
      guard range.upperBound <= room, range.lowerBound == 0 || range.upperBound <= bytesMax else { return nil }
      if range.upperBound > filled {
        // With the next header, which tells how much to read then.
        let end = max(range.upperBound + RecordBatchHeader.byteCount, min(filled + Self.stepBytes, bytesMax))
        filled += try source(start.position + filled, .init(rebasing: memory[filled..<min(end, room)]))
      }
      return range.upperBound <= filled ? UnsafeRawBufferPointer(rebasing: memory[range]) : nil
    }
    var (size, next) = (0, start.offset)
    while let head = try bytes(size..<size + RecordBatchHeader.byteCount),
      let header = try? RecordBatchHeader(decoding: head), header.baseOffset == next, header.nextOffset > offset,
      header.nextOffset <= limit, header.leaderEpoch == epochs.epoch(at: next),
      let batch = try bytes(size..<size + header.sizeInBytes),
      CRC32C.checksum(of: batch.part(RecordBatchHeader.checkedFrom..<batch.count)) == header.checksum
    {
      (size, next) = (size + batch.count, header.nextOffset)
    }
    return size == 0 ? nil : FoundBatches(start: start, sizeInBytes: size, nextOffset: next, version: version)
  }
}

extension LogPosition {
  /// Advances past the batch at this position.
  mutating func pass(_ header: RecordBatchHeader) {
    offset = header.nextOffset
    position += header.sizeInBytes
  }
}
