public import Model
internal import RecordBatch

extension LogStorage {
  /// Finds one batch in the files of a log that is damaged elsewhere, without relying on its manifest.
  ///
  /// An offset and a leader epoch identify a batch on all replicas. Nil unless it is intact and as it was written:
  /// compaction treats each replica differently.
  public func salvage(
    batchAt offset: Offset, writtenIn epoch: LeaderEpoch, among fileNames: [String]
  ) throws(LogFailure) -> [UInt8]? {
    let segments = fileNames.compactMap { LogFile(name: $0)?.segment }
    guard let id = segments.filter({ $0.base <= offset }).max(), let size = try size(of: .records(id)) else {
      return nil
    }
    let extent = SegmentExtent(
      id: id, end: LogPosition(offset: Offset(.max), segment: id, position: size),
      offsetIndexBytes: try self.size(of: .offsetIndex(id)) ?? 0, timeIndexBytes: 0)
    var scanner = SegmentScanner(storage: self, segment: id, end: size)
    var search = IndexSearch(storage: self, segment: extent)
    var place = try search.start(for: offset, scanner: &scanner)
    while place.offset <= offset {
      if case .batch(let header) = try scanner.batch(at: place.position, expected: place.offset) {
        if place.offset == offset, header.leaderEpoch == epoch, !header.isCleaned,
          try scanner.isChecksumValid(header, at: place.position)
        {
          return try bytes(.records(id), at: place.position, count: header.sizeInBytes)
        }
        if try leadsOn(header, at: place, &scanner) {
          place.pass(header)
          continue
        }
      }
      guard let next = try scanner.nextWhole(after: place), try isAnchored(next, &scanner, &search) else { return nil }
      place = next
    }
    return nil
  }

  /// False if the batch's length or its number of records may be what is damaged.
  private func leadsOn(
    _ header: RecordBatchHeader, at place: LogPosition, _ scanner: inout SegmentScanner<Self>
  ) throws(LogFailure) -> Bool {
    var next = place
    next.pass(header)
    guard case .invalid = try scanner.batch(at: next.position, expected: next.offset) else { return true }
    return try scanner.isChecksumValid(header, at: place.position)
  }

  /// True if the batches from `start` on lead to an indexed one or to the file's end. One in a record's value does not.
  private func isAnchored(
    _ start: LogPosition, _ scanner: inout SegmentScanner<Self>, _ search: inout IndexSearch<Self>
  ) throws(LogFailure) -> Bool {
    var place = start
    while case .batch(let header) = try scanner.batch(at: place.position, expected: place.offset) {
      if try search.start(for: header.lastOffset, scanner: &scanner) == place { return true }
      place.pass(header)
    }
    return place.position == scanner.end
  }
}

extension LogHistory {
  /// The leader epoch of the batch at `offset`, if an older copy may stand in for it. Nil where tombstones have been
  /// removed, because the copy could bring deleted records back.
  public func epoch(toSalvage offset: Offset) -> LeaderEpoch? {
    offset >= tombstonesRemovedEnd ? epochs.epoch(at: offset) : nil
  }
}
