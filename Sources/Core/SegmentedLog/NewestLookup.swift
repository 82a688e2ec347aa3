public import Model
public import RecordBatch

/// A search for the latest timestamp that reads the records.
///
/// What a segment remembers as its newest record is only an upper bound: that record may be before the log's start, or
/// a full disk may have refused it.
public struct NewestLookup: Sendable {
  /// The segments with their upper bounds, the latest first.
  let segments: [(extent: SegmentExtent, bound: Timestamp)]
  let offsets: Range<Offset>
  let epochs: LeaderEpochHistory

  /// Performs the search; nil if there are no records. Without a decompressor, the deleted records of a compressed batch
  /// count too.
  public func perform(on storage: some LogStorage, decompressor: Decompressor?) throws(LogFailure) -> Timestamp? {
    guard !offsets.isEmpty else { return nil }
    var newest: Timestamp?
    for (segment, bound) in segments {
      if let newest, newest >= bound { break }
      var scanner = SegmentScanner(storage: storage, segment: segment.id, end: segment.end.position)
      var place = try start(in: segment, on: storage, &scanner)
      while place.offset < offsets.upperBound, let header = try scanner.checked(place, segment, epochs) {
        if let time = try self.newest(in: header, at: place, &scanner, decompressor) {
          newest = max(newest ?? time, time)
        }
        place.pass(header)
      }
    }
    return newest
  }

  private func start<Storage>(
    in segment: SegmentExtent, on storage: Storage, _ scanner: inout SegmentScanner<Storage>
  ) throws(LogFailure) -> LogPosition {
    var search = IndexSearch(storage: storage, segment: segment)
    // No batch before that of a time entry is newer than it.
    if let entry = try search.witnessedEntry(among: search.timeEntriesCount(below: offsets.upperBound)),
      let start = try search.start(of: entry, scanner: &scanner), start.offset >= offsets.lowerBound
    {
      return start
    }
    return try search.start(for: offsets.lowerBound, scanner: &scanner)
  }

  private func newest<Storage>(
    in header: RecordBatchHeader, at place: LogPosition, _ scanner: inout SegmentScanner<Storage>,
    _ decompressor: Decompressor?
  ) throws(LogFailure) -> Timestamp? {
    guard header.recordsCount > 0, header.nextOffset > offsets.lowerBound else { return nil }
    guard header.baseOffset < offsets.lowerBound else { return header.maxTimestamp }
    var newest: Timestamp?
    let isRead = try scanner.readRecords(of: header, at: place, decompressor: decompressor) { record in
      if record.offset >= offsets.lowerBound { newest = max(newest ?? record.timestamp, record.timestamp) }
      return true
    }
    return isRead ? newest : header.maxTimestamp
  }
}

extension SegmentedLog {
  /// A search for the latest timestamp from the log's start up to `limit`, which is the end of a batch.
  public func newestLookup(below limit: Offset) -> NewestLookup {
    let offsets = logStartOffset..<max(logStartOffset, min(limit, writtenEnd.offset))
    let candidates = segments.indices.compactMap { index -> (extent: SegmentExtent, bound: Timestamp)? in
      guard let newest = segments[index].newest, segments[index].base < offsets.upperBound,
        readableEnd(ofSegmentAt: index).offset > offsets.lowerBound
      else { return nil }
      return (searchExtent(ofSegmentAt: index), newest.timestamp)
    }
    return NewestLookup(segments: candidates.sorted { $0.bound > $1.bound }, offsets: offsets, epochs: epochs)
  }
}
