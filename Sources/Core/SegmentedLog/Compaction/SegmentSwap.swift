public import Model

/// A segment written by compaction. Its files are durable, but no manifest names them yet.
public struct CleanedSegment: Hashable, Sendable {
  /// The segment.
  public let id: SegmentID
  let sizeInBytes: Int
  let offsetIndexBytes: Int
  let timeIndexBytes: Int
  let createdAt: Timestamp
  let newest: TimestampedOffset?
  let checksums: SegmentChecksums
  /// The segments it replaces, as they were read.
  let replaced: [CompactionPlan.Part]
  /// Records before this offset may have been removed because of newer ones before it.
  let comparedEnd: Offset
  /// All expired tombstones that were removed are before this offset; nil if there were none.
  let tombstonesRemovedEnd: Offset?
  /// The time at which the tombstones that the pass has kept so far may be removed; nil if there are none.
  let deleteHorizon: Timestamp?
  let version: LogVersion
}

/// The result of a compaction pass.
public struct CleanedPass: Hashable, Sendable {
  /// Everything before this offset is now clean.
  public var end: Offset
  /// The time at which all remaining tombstones may be removed; nil if there are none.
  public var deleteHorizon: Timestamp?
  /// If all remaining tombstones have expired and are kept for another replica: the offset after the last one.
  var heldTombstonesEnd: Offset?
  /// The log's version when the pass was planned.
  let version: LogVersion
  /// The number of bytes read.
  public var readBytes = 0
  /// The total size of the new segments.
  public var writtenBytes = 0
  /// The total size of the segments they replace.
  public var replacedBytes = 0
  /// The number of records examined.
  public var recordsCount = 0
  /// The number of records removed.
  public var removedCount = 0
  /// The number of distinct keys in the dirty range.
  public var keysCount = 0
}

extension SegmentedLog {
  /// Replaces segments with the one that compaction made from them. Returns false if that is no longer valid: the log
  /// has changed, or tombstones beyond `tombstonesEnd` were removed that another replica now needs.
  ///
  /// The old files remain valid until the manifest is replaced, and are removed only afterwards.
  public mutating func swap(
    in cleanedSegment: CleanedSegment, tombstonesEnd: Offset? = nil, into effects: inout [LogEffect]
  ) -> Bool {
    if let tombstonesEnd, let removed = cleanedSegment.tombstonesRemovedEnd, removed > tombstonesEnd { return false }
    guard state == .open, cleanedSegment.version == version, let first = cleanedSegment.replaced.first,
      let start = segments.firstIndex(where: { $0.id == first.extent.id }),
      start + cleanedSegment.replaced.count < segments.count
    else { return false }
    let range = start..<start + cleanedSegment.replaced.count
    let isSame = zip(segments[range], cleanedSegment.replaced).allSatisfy {
      $0.id == $1.extent.id && $0.sizeInBytes == $1.extent.end.position
    }
    guard isSame else { return false }
    let removed = segments[range].map(\.id)
    segments.replaceSubrange(
      range,
      with: [
        Segment(
          id: cleanedSegment.id, sizeInBytes: cleanedSegment.sizeInBytes,
          offsetIndexBytes: cleanedSegment.offsetIndexBytes, timeIndexBytes: cleanedSegment.timeIndexBytes,
          createdAt: cleanedSegment.createdAt, newest: cleanedSegment.newest,
          checksums: cleanedSegment.checksums)
      ])
    layout += 1
    recent.removeBefore(segments[start + 1].base)
    cleaned.comparedEnd = max(cleaned.comparedEnd, cleanedSegment.comparedEnd)
    if let removed = cleanedSegment.tombstonesRemovedEnd {
      cleaned.tombstonesRemovedEnd = max(cleaned.tombstonesRemovedEnd, removed)
    }
    // If the pass is broken off, the log may never be dirty enough for another one.
    cleaned.deleteHorizon = cleaned.deleteHorizon ?? cleanedSegment.deleteHorizon
    cleaned.lastCleaning = max(cleaned.lastCleaning, cleanedSegment.id.cleaning)
    writeCheckpoint(into: &effects)
    remove(removed, into: &effects)
    return true
  }

  /// Records that a pass is complete, with all its segments in place. Returns false if the log has changed.
  public mutating func finish(_ pass: CleanedPass, into effects: inout [LogEffect]) -> Bool {
    guard state == .open, pass.version == version, pass.end >= cleaned.cleanedEnd else { return false }
    cleaned.cleanedEnd = pass.end
    cleaned.comparedEnd = max(cleaned.comparedEnd, pass.end)
    cleaned.deleteHorizon = pass.deleteHorizon
    heldTombstonesEnd = pass.heldTombstonesEnd
    writeCheckpoint(into: &effects)
    return true
  }
}
