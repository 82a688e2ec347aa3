public import Model

/// A run of whole batches in one segment, starting with the one that contains the requested offset.
public struct FoundBatches: Hashable, Sendable {
  /// The start of the first batch, whose offset may be lower than the requested one.
  public let start: LogPosition
  /// The total size of the batches.
  public let sizeInBytes: Int
  /// The offset after the last batch.
  public let nextOffset: Offset
  let version: LogVersion

  /// The position of the first batch, for reading it again.
  public var first: BatchPlace { BatchPlace(position: start, version: version) }

  /// The position of the next batch. Passing it to the next read saves a lookup.
  public var next: BatchPlace {
    let end = LogPosition(offset: nextOffset, segment: start.segment, position: start.position + sizeInBytes)
    return BatchPlace(position: end, version: version)
  }
}

/// The position of a batch, as found by a read. Valid for this log until it is truncated.
public struct BatchPlace: Hashable, Sendable {
  /// The position.
  public let position: LogPosition
  let version: LogVersion
}

/// How to carry out a read.
public enum ReadPlan: Sendable {
  /// There is nothing to read yet.
  case nothing
  /// Read these batches.
  case found(FoundBatches)
  /// The position is not in memory: a lookup has to find the batches.
  case lookUp(BatchLookup)
  /// The offset is outside the log, which has this range.
  case outOfRange(Range<Offset>)
}

extension SegmentedLog {
  /// Plans a read of whole batches from `offset` on: at most `bytesMax` but at least one batch, all ending at or before
  /// `limit`. `hint` is the `next` of an earlier read.
  ///
  /// `limit` is the high watermark, or the written end for a follower. Followers pass `deleted` to also read deleted
  /// records that are still on disk. `checked` forces a lookup, which verifies the batches on disk.
  public func read(
    from offset: Offset, bytesMax: Int, below limit: Offset, hint: BatchPlace? = nil, deleted: Bool = false,
    checked: Bool = false
  ) -> ReadPlan {
    let limit = min(limit, writtenEnd.offset)
    guard offset >= (deleted ? segments[0].base : logStartOffset), offset <= max(limit, end.offset) else {
      return .outOfRange(logStartOffset..<max(logStartOffset, limit))
    }
    guard offset < limit else { return .nothing }
    let index = segmentIndex(containing: offset)
    let segment = segments[index]
    let segmentEnd = readableEnd(ofSegmentAt: index)

    var start = recent.position(containing: offset, logEndOffset: end.offset)
    if start == nil, let hint, hint.version == version, hint.position.offset == offset,
      hint.position.segment == segment.id, hint.position.position < segmentEnd.position
    {
      start = (offset, hint.position.position)
    }
    if let start, !checked, start.offset >= seenFrom,
      let stop = stop(from: start, bytesMax: bytesMax, below: limit, segmentEnd: segmentEnd)
    {
      return .found(
        FoundBatches(
          start: LogPosition(offset: start.offset, segment: segment.id, position: start.position),
          sizeInBytes: stop.position - start.position, nextOffset: stop.offset, version: version))
    }
    return .lookUp(
      BatchLookup(
        segment: start == nil ? searchExtent(ofSegmentAt: index) : extent(ofSegmentAt: index), offset: offset,
        limit: limit, bytesMax: bytesMax,
        start: start.map { LogPosition(offset: $0.offset, segment: segment.id, position: $0.position) },
        epochs: epochs, version: version))
  }

  /// True if the log has not been truncated since `place` was read.
  public func knows(_ place: BatchPlace) -> Bool { place.version == version }

  /// Makes reads of the log's present contents go through a lookup, as they may not be in the page cache.
  public mutating func requireLookups() { seenFrom = end.offset }

  /// The end of the readable batches in a segment.
  func readableEnd(ofSegmentAt index: Int) -> LogPosition {
    let segment = segments[index]
    if segment.id == writtenEnd.segment { return writtenEnd }
    let next = index + 1 < segments.count ? segments[index + 1].base : end.offset
    return LogPosition(offset: next, segment: segment.id, position: segment.sizeInBytes)
  }

  /// What a search can find in a segment's files.
  func extent(ofSegmentAt number: Int) -> SegmentExtent {
    let segment = segments[number]
    let isActive = number == segments.count - 1
    return SegmentExtent(
      id: segment.id, end: readableEnd(ofSegmentAt: number),
      offsetIndexBytes: segment.offsetIndexBytes - (isActive ? index.offsetPending.count : 0),
      timeIndexBytes: segment.timeIndexBytes - (isActive ? index.timePending.count : 0),
      areIndexesWritten: segment.base < checkpoint.end.segment.base
        || writtenEnd == end && checkpoint.number == checkpointsCount && !isSheddingEntries)
  }

  /// Like `extent`, plus the index entries in memory, which can cover 200 batches or more. Not for truncation, which
  /// counts the entries in the files.
  func searchExtent(ofSegmentAt number: Int) -> SegmentExtent {
    var extent = extent(ofSegmentAt: number)
    if number == segments.count - 1 {
      (extent.offsetPending, extent.timePending) = index.pending(below: extent.end.offset)
    }
    return extent
  }

  func segmentIndex(containing offset: Offset) -> Int {
    max(0, segments.partitioningIndex { $0.base > offset } - 1)
  }

  /// True if at least `bytes` follow `place`, in its own segment and the later ones.
  public func has(_ bytes: Int, after place: LogPosition) -> Bool {
    if place.segment == end.segment { return end.position - place.position >= bytes }
    var found = -place.position
    for index in segmentIndex(containing: place.segment.base)..<segments.count {
      found += segments[index].sizeInBytes
      if found >= bytes { return true }
    }
    return false
  }

  /// The end of the batches to return from `start` on, if enough of their positions are in memory.
  private func stop(
    from start: (offset: Offset, position: Int), bytesMax: Int, below limit: Offset, segmentEnd: LogPosition
  ) -> (offset: Offset, position: Int)? {
    let (positionMax, overflow) = start.position.addingReportingOverflow(max(0, bytesMax))
    if segmentEnd.offset <= limit, overflow || segmentEnd.position <= positionMax {
      return (segmentEnd.offset, segmentEnd.position)
    }
    let offsetMax = segmentEnd.offset <= limit ? segmentEnd.offset - 1 : limit
    if let last = recent.lastStart(from: start.offset, offsetMax: offsetMax, positionMax: positionMax),
      last.position > start.position
    {
      return last
    }
    // The first batch is larger than `bytesMax`, or the position of the next one is not in memory.
    guard let next = recent.start(after: start.offset) else {
      let isLast = recent.isLast(start.offset) && segmentEnd.offset == end.offset && end.offset <= limit
      return isLast ? (segmentEnd.offset, segmentEnd.position) : nil
    }
    if next.position > start.position { return next.offset <= limit ? next : nil }
    return segmentEnd.offset <= limit ? (segmentEnd.offset, segmentEnd.position) : nil
  }

  /// A search for the first record at or after a timestamp; nil if all records are older.
  ///
  /// It covers the records from the log's start up to `limit`.
  public func timeLookup(_ timestamp: Timestamp, below limit: Offset) -> TimeLookup? {
    let limit = min(limit, writtenEnd.offset)
    let extents = segments.indices.compactMap { index -> SegmentExtent? in
      let segment = segments[index]
      let segmentEnd = readableEnd(ofSegmentAt: index)
      guard let newest = segment.newest, newest.timestamp >= timestamp, segment.base < limit,
        segmentEnd.offset > logStartOffset
      else { return nil }
      return searchExtent(ofSegmentAt: index)
    }
    guard !extents.isEmpty else { return nil }
    return TimeLookup(segments: extents, timestamp: timestamp, from: logStartOffset, limit: limit)
  }

  /// True if compaction may have removed records before `offset` because of newer ones after it. A log truncated there
  /// would be incomplete, so it must be copied again.
  ///
  /// A copy of a compacted log does not know how far the newer ones reach, only that they were acknowledged.
  public func isHollow(cutAt offset: Offset) -> Bool {
    let mayBeCopy = cleaned.tombstonesRemovedEnd > logStartOffset
    return offset > logStartOffset && offset < max(cleaned.comparedEnd, mayBeCopy ? highWatermark : .zero)
  }

  /// A search for the batch boundary at which to truncate the log so that it ends at or before `offset`.
  public func truncationLookup(to offset: Offset) -> TruncationLookup {
    let index = segmentIndex(containing: offset)
    let extent = extent(ofSegmentAt: index)
    let survivor = segments[index].newest.flatMap { $0.offset < min(offset, extent.end.offset) ? $0 : nil }
    return TruncationLookup(segment: extent, offset: offset, survivor: survivor)
  }
}
