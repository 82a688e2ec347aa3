public import Model
internal import RecordBatch

/// A search for the batch boundary at which to truncate a log: the start of the batch that contains an offset.
public struct TruncationLookup: Hashable, Sendable {
  /// The segment that contains the offset.
  public let segment: SegmentExtent
  /// The desired end of the log.
  public let offset: Offset
  /// The segment's newest record, if it survives the truncation.
  let survivor: TimestampedOffset?

  /// Performs the search. Throws `damaged` if there is damage before the offset, as that must not be cut off.
  public func perform(on storage: some LogStorage) throws(LogFailure) -> TruncationPoint {
    var scanner = SegmentScanner(storage: storage, segment: segment.id, end: segment.end.position)
    var search = IndexSearch(storage: storage, segment: segment)
    var (place, newest) = (segment.start, survivor)
    if survivor != nil {
      // Where timestamps do not rise, the last time entry can be a whole segment back.
      place = try search.start(for: offset - 1, scanner: &scanner)
    } else if let known = try search.witnessedEntry(among: search.timeEntriesCount(below: offset)),
      let start = try search.start(of: known, scanner: &scanner)
    {
      // Only batches from that time entry on can be newer than it.
      (place, newest) = (start, known)
    }
    scanning: while true {
      switch try scanner.batch(at: place.position, expected: place.offset) {
      case .end where place.offset < min(offset, segment.end.offset):
        throw .wrongEnd(of: segment, at: place)
      case .end: break scanning
      case .invalid(let finding): throw .damaged(at: place, finding)
      case .batch where place.offset == offset: break scanning
      case .batch(let header) where header.nextOffset > offset:
        guard try scanner.isChecksumValid(header, at: place.position) else { throw .wrongChecksum(at: place) }
        break scanning
      case .batch(let header):
        // The newest timestamp becomes part of the log's state, so it must come from an intact batch.
        guard try scanner.isChecksumValid(header, at: place.position) else { throw .wrongChecksum(at: place) }
        if newest.map({ header.newestTimestamp > $0.timestamp }) ?? true {
          newest = TimestampedOffset(timestamp: header.newestTimestamp, offset: header.lastOffset)
        }
        place.pass(header)
      }
    }
    // A faulty index is discarded; it is only a hint.
    let offsetEntries = search.foundFault ? 0 : try search.entriesCount(below: place.offset)
    let timeEntries = search.foundFault ? 0 : try search.timeEntriesCount(below: place.offset)
    return TruncationPoint(
      place: place, newest: newest, offsetIndexBytes: offsetEntries * IndexLayout.offsetEntryBytes,
      timeIndexBytes: timeEntries * IndexLayout.timeEntryBytes)
  }
}
