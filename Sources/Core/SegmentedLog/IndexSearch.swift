internal import Model
internal import RecordBatch

/// Finds the position to start reading from, using a segment's index files. Entries are trusted only if they match the
/// batches.
struct IndexSearch<Storage: LogStorage> {
  let storage: Storage
  let segment: SegmentExtent
  /// True if an entry did not match the batch it points to.
  private(set) var foundFault = false

  init(storage: Storage, segment: SegmentExtent) {
    self.storage = storage
    self.segment = segment
  }

  /// Returns the closest indexed batch at or before the one that contains `offset`, or the start of the segment.
  mutating func start(for offset: Offset, scanner: inout SegmentScanner<Storage>) throws(LogFailure) -> LogPosition {
    let beginning = segment.start
    let count = (segment.offsetIndexBytes + segment.offsetPending.count) / IndexLayout.offsetEntryBytes
    let relative = offset - segment.base
    var low = 0
    var high = count
    var best: (relative: Int32, position: Int32)?
    while low < high {
      let middle = low + (high - low) / 2
      guard let entry = try offsetEntry(middle) else { break }
      if Int64(entry.relative) <= relative {
        best = entry
        low = middle + 1
      } else {
        high = middle
      }
    }
    guard let best else { return beginning }
    guard case .batch(let header) = try scanner.batch(at: Int(best.position), expected: nil),
      header.lastOffset == segment.base + Int64(best.relative), header.baseOffset >= segment.base
    else {
      foundFault = true
      return beginning
    }
    return LogPosition(offset: header.baseOffset, segment: segment.id, position: Int(best.position))
  }

  /// Returns an indexed batch before which all records are older than `timestamp`; nil if there is none.
  mutating func start(
    for timestamp: Timestamp, scanner: inout SegmentScanner<Storage>
  ) throws(LogFailure) -> LogPosition? {
    guard let entry = try witnessedEntry(among: timeEntriesCount(before: timestamp)) else { return nil }
    return try start(of: entry, scanner: &scanner)
  }

  /// The last but one of the first `count` time entries, if it comes before the last.
  ///
  /// The batches cannot confirm the last one: a flipped offset may name a later batch with the same timestamp, and so
  /// pass over newer records. If two entries are in order, at least one is intact, so the earlier is safe to use.
  mutating func witnessedEntry(among count: Int) throws(LogFailure) -> TimestampedOffset? {
    guard count > 1, let entry = try timeEntry(count - 2), let witness = try timeEntry(count - 1) else { return nil }
    guard entry.offset < witness.offset, entry.timestamp < witness.timestamp else {
      foundFault = true
      return nil
    }
    return entry
  }

  /// Returns the batch that a time entry names; nil if it does not have that timestamp.
  mutating func start(
    of entry: TimestampedOffset, scanner: inout SegmentScanner<Storage>
  ) throws(LogFailure) -> LogPosition? {
    var place = try start(for: entry.offset, scanner: &scanner)
    while case .batch(let header) = try scanner.batch(at: place.position, expected: place.offset) {
      if header.nextOffset > entry.offset {
        if header.lastOffset == entry.offset, header.newestTimestamp == entry.timestamp { return place }
        break
      }
      place.pass(header)
    }
    foundFault = true
    return nil
  }

  private mutating func timeEntriesCount(before timestamp: Timestamp) throws(LogFailure) -> Int {
    var low = 0
    var high = (segment.timeIndexBytes + segment.timePending.count) / IndexLayout.timeEntryBytes
    while low < high {
      let middle = low + (high - low) / 2
      guard let entry = try timeEntry(middle) else { break }
      if entry.timestamp < timestamp { low = middle + 1 } else { high = middle }
    }
    return low
  }

  /// The number of time entries up to and including the last one with an offset below `offset`.
  mutating func timeEntriesCount(below offset: Offset) throws(LogFailure) -> Int {
    var count = segment.timeIndexBytes / IndexLayout.timeEntryBytes
    while count > 0, let entry = try timeEntry(count - 1) {
      if entry.offset < offset { return count }
      count -= 1
    }
    return 0
  }

  /// The number of offset index entries whose batches end before `offset`.
  mutating func entriesCount(below offset: Offset) throws(LogFailure) -> Int {
    var low = 0
    var high = segment.offsetIndexBytes / IndexLayout.offsetEntryBytes
    while low < high {
      let middle = low + (high - low) / 2
      guard let entry = try offsetEntry(middle) else { return 0 }
      if segment.base + Int64(entry.relative) < offset { low = middle + 1 } else { high = middle }
    }
    return low
  }

  /// The bytes of an entry. A missing file has none, which is no reason to give up the records.
  private func bytes(ofEntry index: Int, in file: LogFile, count: Int) throws(LogFailure) -> [UInt8] {
    let (written, pending) =
      file == .timeIndex(segment.id)
      ? (segment.timeIndexBytes, segment.timePending) : (segment.offsetIndexBytes, segment.offsetPending)
    if index * count >= written { return Array(pending.dropFirst(index * count - written).prefix(count)) }
    do { return try storage.bytes(file, at: index * count, count: count) } catch {
      guard case .damaged = error else { throw error }
      return []
    }
  }

  private mutating func offsetEntry(_ index: Int) throws(LogFailure) -> (relative: Int32, position: Int32)? {
    let bytes = try bytes(ofEntry: index, in: .offsetIndex(segment.id), count: IndexLayout.offsetEntryBytes)
    let entry = bytes.withUnsafeBytes { bytes -> (relative: Int32, position: Int32)? in
      guard bytes.count == IndexLayout.offsetEntryBytes else { return nil }
      return (bytes.bigEndian(Int32.self, at: 0), bytes.bigEndian(Int32.self, at: 4))
    }
    guard let entry, entry.relative >= 0, entry.position >= 0, Int(entry.position) < segment.end.position,
      Int64(entry.relative) < segment.end.offset - segment.base
    else {
      foundFault = true
      return nil
    }
    return entry
  }

  private mutating func timeEntry(_ index: Int) throws(LogFailure) -> TimestampedOffset? {
    let bytes = try bytes(ofEntry: index, in: .timeIndex(segment.id), count: IndexLayout.timeEntryBytes)
    guard bytes.count == IndexLayout.timeEntryBytes else {
      foundFault = true
      return nil
    }
    let (timestamp, relative) = bytes.withUnsafeBytes {
      ($0.bigEndian(Int64.self, at: 0), $0.bigEndian(Int32.self, at: 8))
    }
    let offset = segment.base + Int64(relative)
    guard offset >= segment.base, offset < segment.end.offset else {
      foundFault = true
      return nil
    }
    return TimestampedOffset(timestamp: Timestamp(timestamp), offset: offset)
  }
}
