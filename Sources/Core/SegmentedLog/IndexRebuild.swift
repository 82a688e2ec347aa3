public import Model
internal import RecordBatch

/// Rebuilds the indexes of a closed segment from its batches.
public struct IndexRebuild: Hashable, Sendable {
  /// The segment.
  public let segment: SegmentExtent
  /// The approximate number of bytes between two entries.
  public let intervalBytes: Int
  let version: LogVersion

  /// The rebuilt indexes of a segment.
  public struct Rebuilt: Hashable, Sendable {
    let segment: SegmentID
    let offsets: [UInt8]
    let times: [UInt8]
    let checksums: SegmentChecksums
    let version: LogVersion
  }

  /// Reads the whole segment. Throws `damaged` if a batch is corrupt.
  public func perform(on storage: some LogStorage) throws(LogFailure) -> Rebuilt {
    var scanner = SegmentScanner(storage: storage, segment: segment.id, end: segment.end.position)
    var builder = IndexBuilder(base: segment.base, intervalBytes: intervalBytes)
    var checksums = SegmentChecksums()
    var place = segment.start
    while true {
      switch try scanner.batch(at: place.position, expected: place.offset) {
      case .end:
        guard place.offset == segment.end.offset else {
          throw .wrongEnd(of: segment, at: place)
        }
        builder.addTimeEntry()
        let (offsets, times) = builder.drain()
        checksums.add(offsetEntries: offsets.bytes, timeEntries: times.bytes)
        return Rebuilt(
          segment: segment.id, offsets: offsets.bytes, times: times.bytes, checksums: checksums, version: version)
      case .invalid(let finding): throw .damaged(at: place, finding)
      case .batch(let header):
        guard try scanner.isChecksumValid(header, at: place.position) else {
          throw .wrongChecksum(at: place)
        }
        builder.add(
          lastOffset: header.lastOffset, maxTimestamp: header.newestTimestamp, position: place.position,
          sizeInBytes: header.sizeInBytes)
        checksums.add(header, at: place.offset.rawValue, leaderEpoch: header.leaderEpoch?.rawValue ?? -1)
        place.pass(header)
      }
    }
  }
}

extension SegmentedLog {
  /// The job that rebuilds a segment's indexes; nil if the segment is still active or no longer exists.
  public func indexRebuild(ofSegment id: SegmentID) -> IndexRebuild? {
    guard let index = segments.firstIndex(where: { $0.id == id }), index < segments.count - 1,
      writtenEnd.offset >= segments[index + 1].base
    else { return nil }
    return IndexRebuild(
      segment: extent(ofSegmentAt: index), intervalBytes: configuration.indexIntervalBytes, version: version)
  }

  /// Replaces a segment's indexes with rebuilt ones. Returns false if the log has changed.
  @discardableResult
  public mutating func installIndexes(_ rebuilt: IndexRebuild.Rebuilt, into effects: inout [LogEffect]) -> Bool {
    guard state == .open, rebuilt.version == version,
      let index = segments.firstIndex(where: { $0.id == rebuilt.segment }), index < segments.count - 1
    else { return false }
    segments[index].offsetIndexBytes = rebuilt.offsets.count
    segments[index].timeIndexBytes = rebuilt.times.count
    if segments[index].checksums == nil { segments[index].awaitsIndexes = true }
    segments[index].checksums = rebuilt.checksums
    effects.append(.replaceIndex(.offsetIndex(rebuilt.segment), bytes: rebuilt.offsets))
    effects.append(.replaceIndex(.timeIndex(rebuilt.segment), bytes: rebuilt.times))
    writeCheckpoint(into: &effects)
    return true
  }

  /// Settles rebuilt indexes. If they may not be written, their checksums are unknown again: the old files have not rotted.
  mutating func settleIndexes(areWritten: Bool) {
    for index in segments.indices where segments[index].awaitsIndexes {
      segments[index].awaitsIndexes = false
      if !areWritten { segments[index].checksums = nil }
    }
  }

  /// Closes the segment if it is the active one, so that its indexes can be rebuilt.
  public mutating func closeSegment(_ id: SegmentID, now: Timestamp, into effects: inout [LogEffect]) {
    guard state == .open, end.segment == id, end.position > 0 else { return }
    roll(now: now, into: &effects)
  }
}
