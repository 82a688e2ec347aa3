public import Model
public import RecordBatch

/// A search for the first record at or after a timestamp.
public struct TimeLookup: Hashable, Sendable {
  /// The segments with recent enough records, oldest first.
  public let segments: [SegmentExtent]
  /// The timestamp.
  public let timestamp: Timestamp
  /// The offset to search from.
  public let from: Offset
  /// The exclusive end of the search.
  public let limit: Offset

  /// Performs the search; nil if there is no such record. Without a decompressor, the result for a compressed batch is
  /// only as exact as the batch.
  public func perform(
    on storage: some LogStorage, decompressor: Decompressor?
  ) throws(LogFailure) -> TimestampedOffset? {
    for segment in segments {
      if let found = try look(in: segment, on: storage, decompressor: decompressor) { return found }
    }
    return nil
  }

  private func look(
    in segment: SegmentExtent, on storage: some LogStorage, decompressor: Decompressor?
  ) throws(LogFailure) -> TimestampedOffset? {
    var scanner = SegmentScanner(storage: storage, segment: segment.id, end: segment.end.position)
    var search = IndexSearch(storage: storage, segment: segment)
    var place = try search.start(for: from, scanner: &scanner)
    if let near = try search.start(for: timestamp, scanner: &scanner), near.offset > place.offset { place = near }
    while true {
      switch try scanner.batch(at: place.position, expected: place.offset) {
      case .end: return nil
      case .invalid(let finding):
        throw .damaged(at: place, finding)
      case .batch(let header):
        guard header.baseOffset < limit else { return nil }
        // A corrupt timestamp could make the search skip the batch, or return it by mistake.
        guard try scanner.isChecksumValid(header, at: place.position) else {
          throw .wrongChecksum(at: place)
        }
        if header.recordsCount > 0, header.maxTimestamp >= timestamp, header.nextOffset > from,
          let found = try look(in: header, at: place, scanner: &scanner, decompressor: decompressor)
        {
          return found
        }
        place.pass(header)
      }
    }
  }

  private func look<Storage>(
    in header: RecordBatchHeader, at place: LogPosition, scanner: inout SegmentScanner<Storage>,
    decompressor: Decompressor?
  ) throws(LogFailure) -> TimestampedOffset? {
    var found: TimestampedOffset?
    let isRead = try scanner.readRecords(of: header, at: place, decompressor: decompressor) { record in
      if record.timestamp >= timestamp, record.offset >= from, record.offset < limit { found = record }
      return found == nil
    }
    return isRead ? found : TimestampedOffset(timestamp: header.maxTimestamp, offset: max(header.baseOffset, from))
  }
}

extension SegmentScanner {
  /// The largest batch whose records are read. A search takes a larger one as a whole.
  private static var searchedBytesMax: Int { 128 << 20 }

  /// Passes the batch's records to `goesOn` until that returns false. Returns false if the batch is too large, or needs
  /// a decompressor.
  mutating func readRecords(
    of header: RecordBatchHeader, at place: LogPosition, decompressor: Decompressor?,
    while goesOn: (TimestampedOffset) -> Bool
  ) throws(LogFailure) -> Bool {
    let isPlain = header.attributes.codec == CompressionCodec.none
    guard header.sizeInBytes <= Self.searchedBytesMax, isPlain || decompressor != nil else { return false }
    let outcome = try withBytes(at: place.position, count: header.sizeInBytes) { bytes in
      Result { () throws(RecordBatchError) in
        try RecordBatchView(bytes).withRecords(decompressor: decompressor) { (records) throws(RecordBatchError) in
          var reader = RecordReader(records: records, header: header)
          while let record = try reader.next(),
            goesOn(TimestampedOffset(timestamp: record.timestamp(in: header), offset: record.offset(in: header)))
          {}
        }
      }
    }
    if case .failure(let error) = outcome { throw .decoding(header.baseOffset, error) }
    return true
  }
}
