public import Model

extension SegmentedLog {
  /// Deletes the records before `offset`, which must be within the log. Whole segments before it are removed from disk,
  /// even the active one.
  ///
  /// Durable once a `checkpointed` event has this log start or a later one.
  public mutating func deleteRecords(before offset: Offset, now: Timestamp, into effects: inout [LogEffect]) {
    precondition(state == .open && offset <= end.offset, "a log cannot start after its end")
    guard offset > max(checkpoint.logStartOffset, startRequested) else { return }
    if offset == end.offset, end.position > 0 { roll(now: now, into: &effects) }
    logStartOffset = max(logStartOffset, offset)
    removeSegmentsBeforeStart(into: &effects)
  }

  /// Deletes the oldest segments as required by the retention settings, but only below `highWatermark`.
  ///
  /// If all records in the active segment have expired, it is closed first so that it can be deleted too.
  public mutating func applyRetention(now: Timestamp, highWatermark: Offset, into effects: inout [LogEffect]) {
    guard state == .open else { return }
    if isUndatedForLong(now: now) { roll(now: now, into: &effects) }
    let closedCount = expiredCount(now: now, highWatermark: highWatermark)
    guard closedCount > 0 else { return }
    if closedCount == segments.count { roll(now: now, into: &effects) }
    logStartOffset = max(logStartOffset, segments[closedCount].base)
    removeSegmentsBeforeStart(into: &effects)
  }

  /// The time from which a segment's age counts: that of its newest record, or without timestamps when it was closed.
  /// Nil if it has none and is still active.
  func agedFrom(segmentAt index: Int) -> Timestamp? {
    if let newest = segments[index].newest?.timestamp, newest.rawValue >= 0 { return newest }
    return index + 1 < segments.count ? segments[index + 1].createdAt : nil
  }

  /// True if the active segment has to be closed for its records to begin to age.
  private func isUndatedForLong(now: Timestamp) -> Bool {
    let active = segments.count - 1
    guard let retention = configuration.retentionAge, end.position > 0, agedFrom(segmentAt: active) == nil else {
      return false
    }
    return now.rawValue &- segments[active].createdAt.rawValue >= min(retention, configuration.rollAge).milliseconds
  }

  /// The number of segments to delete, counted from the oldest.
  private func expiredCount(now: Timestamp, highWatermark: Offset) -> Int {
    var left = sizeInBytes
    var count = 0
    for index in segments.indices {
      let isActive = index == segments.count - 1
      let segmentEnd = isActive ? end.offset : segments[index + 1].base
      guard segmentEnd <= highWatermark, segments[index].sizeInBytes > 0 || !isActive else { break }
      let age = agedFrom(segmentAt: index) ?? now
      let isTooOld = configuration.retentionAge.map { now.rawValue &- age.rawValue > $0.milliseconds } ?? false
      left -= segments[index].sizeInBytes
      let isTooMuch = configuration.retentionBytes.map { left >= $0 } ?? false
      guard isTooOld || isTooMuch else { break }
      count += 1
    }
    return count
  }

  /// Removes producers that have written nothing to this log since `time`.
  public mutating func forgetProducers(before time: Timestamp) { producers.forget(before: time) }

  private mutating func removeSegmentsBeforeStart(into effects: inout [LogEffect]) {
    let keptFrom = segments.lastIndex { $0.base <= logStartOffset } ?? 0
    let removed = segments[..<keptFrom].map(\.id)
    segments.removeFirst(keptFrom)
    if !removed.isEmpty { layout += 1 }
    cleaned.removeBefore(logStartOffset)
    epochs.removeBefore(segments[0].base)
    writeCheckpoint(into: &effects)
    remove(removed, into: &effects)
  }

  /// Removes the files of segments that the manifest just requested no longer names. They are remembered until they are
  /// gone, as a full disk may delay that.
  mutating func remove(_ removed: [SegmentID], into effects: inout [LogEffect]) {
    guard !removed.isEmpty else { return }
    unremoved += removed
    effects.append(.removeSegments(removed))
  }

  /// Truncates the log at `point`, to remove a follower's tail that its leader does not have.
  ///
  /// The manifest is replaced first. After a power failure, recovery finds either the complete old tail or the new end,
  /// never something in between.
  public mutating func truncate(to point: TruncationPoint, into effects: inout [LogEffect]) {
    precondition(state == .open && point.place.offset <= end.offset, "a log cannot be cut after its end")
    guard point.place.offset < end.offset else { return }
    dropSegments(after: point)
    cut(to: point)
    logStartOffset = min(logStartOffset, end.offset)
    let isRestart = pendingTruncation?.isRestart ?? false
    begin(PendingTruncation(point: point, isNewSegment: false, isRestart: isRestart), into: &effects)
  }

  private mutating func begin(_ cut: PendingTruncation, into effects: inout [LogEffect]) {
    pendingTruncation = cut
    writeCut(cut, into: &effects)
  }

  /// Discards everything and restarts the log at `offset`, for a follower whose leader no longer has the records after
  /// its end. `producers` are those that wrote before `offset`.
  ///
  /// After a power failure, the folder has the old log until the new manifest is in place. Until then the log's `ends`
  /// report that nothing has been written.
  public mutating func restart(
    at offset: Offset, producers earlier: ProducerStates = ProducerStates(), now: Timestamp,
    into effects: inout [LogEffect]
  ) {
    precondition(state == .open, "a restart of a log that is not open")
    // A segment with data is replaced by new files, so that what a power failure leaves of the old ones cannot be
    // mistaken for the start of the new log.
    let known = segments.first { $0.base == offset }
    let reused = known?.sizeInBytes == 0 ? known?.id : nil
    unremoved += segments.map(\.id).filter { $0 != reused }
    let isTaken = unremoved.contains { $0.base == offset }
    let id = reused ?? cleaned.unusedID(offset, isTaken: isTaken, after: plannedCleaning)
    segments = [
      Segment(
        id: id, sizeInBytes: 0, offsetIndexBytes: 0, timeIndexBytes: 0, createdAt: now, newest: nil,
        checksums: nil)
    ]
    let point = TruncationPoint(
      place: LogPosition(offset: offset, segment: id, position: 0), newest: nil, offsetIndexBytes: 0,
      timeIndexBytes: 0)
    cut(to: point)
    epochs = LeaderEpochHistory()
    producers.startOver(knowing: earlier)
    cleaned.restart(at: offset)
    logStartOffset = offset
    writtenEnd = end
    syncedEnd = end
    checkpoint = Checkpoint(
      number: checkpoint.number, end: end, isClean: false, logStartOffset: offset, offsetIndexBytes: 0,
      timeIndexBytes: 0,
      checksums: SegmentChecksums())
    begin(PendingTruncation(point: point, isNewSegment: reused == nil, isRestart: true), into: &effects)
  }
}
