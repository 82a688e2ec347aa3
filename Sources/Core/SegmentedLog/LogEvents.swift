internal import Model

extension SegmentedLog {
  /// Handles the outcome of effects requested in `generation`.
  public mutating func handle(_ event: LogEvent, generation: UInt32, into effects: inout [LogEffect]) {
    guard generation == self.generation else {
      // A failed sync counts even from before a truncation: the next one would succeed without restoring the lost data.
      if case .failed(let failure) = event, !failure.isTransient { effectFailed(failure, into: &effects) }
      return
    }
    switch event {
    case .written(let place):
      if place.offset > writtenEnd.offset { writtenEnd = place }
    case .synced(let place):
      if place.offset > writtenEnd.offset { writtenEnd = place }
      if place.offset > syncedEnd.offset { syncedEnd = place }
    case .checkpointed(let checkpoint):
      self.checkpoint = checkpoint
      // The checkpoint may be at the start of a new segment, and a later truncation must not go back before it.
      if checkpoint.end.offset >= writtenEnd.offset { writtenEnd = checkpoint.end }
      if checkpoint.end.offset >= syncedEnd.offset { syncedEnd = checkpoint.end }
      pendingTruncation = nil
      if checkpoint.number == checkpointsCount { settleIndexes(areWritten: true) }
      if case .stalled = state { (state, isMending) = (.open, isRemovalDeferred) }
    case .removed(let segments):
      let gone = Set(segments)
      unremoved = unremoved.filter { !gone.contains($0) }
      if unremoved.isEmpty { (isRemovalDeferred, isMending) = (false, false) }
    case .failed(let failure):
      effectFailed(failure, into: &effects)
    }
  }

  /// Handles a failed effect. A temporary failure, such as a full disk, loses only what was not written. After any
  /// other, the contents of the disk are unknown, so the log fails for good.
  private mutating func effectFailed(_ failure: LogFailure, into effects: inout [LogEffect]) {
    guard state.isUsable else { return }
    guard failure.isTransient else {
      state = .failed(failure)
      return
    }
    isRemovalDeferred = !unremoved.isEmpty
    let repeatsRemoval = isMending && isRemovalDeferred && state == .open
    isMending = false
    if let first = segments.first, first.base > writtenEnd.segment.base {
      // Everything written has been deleted, but the manifest does not say so yet. The log restarts at its first
      // remaining segment. That replaces a pending truncation, whose segment is gone.
      let place = LogPosition(offset: first.base, segment: first.id, position: 0)
      pendingTruncation = PendingTruncation(
        point: TruncationPoint(place: place, newest: nil, offsetIndexBytes: 0, timeIndexBytes: 0), isNewSegment: true,
        isRestart: pendingTruncation?.isRestart ?? false)
    }
    if let pendingTruncation {
      dropSegments(after: pendingTruncation.point)
      cut(to: pendingTruncation.point)
      state = .stalled(failure)
      return
    }
    // Discard index entries since the last checkpoint, as it is unknown which of them were written.
    let newest = segments.last { $0.id == writtenEnd.segment }?.newest
    cut(
      to: TruncationPoint(
        place: writtenEnd, newest: newest, offsetIndexBytes: checkpoint.offsetIndexBytes,
        timeIndexBytes: checkpoint.timeIndexBytes))
    // The retry may have been refused along with a write before it. Only now is it certain that none precedes it.
    if repeatsRemoval { effects.append(.releaseReserve) }
    appendCuts(into: &effects)
    if repeatsRemoval { writeCheckpoint(into: &effects) }
  }

  /// True if `mend` has something to retry, now or after another failure.
  public var needsRepair: Bool { if case .stalled = state { true } else { isRemovalDeferred } }

  /// Retries what a full disk prevented, using the reserved space: recording a truncation, and removing old segments.
  /// Does nothing while the last retry is under way.
  public mutating func mend(into effects: inout [LogEffect]) {
    guard !isMending else { return }
    if case .stalled = state, let pendingTruncation {
      // Even if the truncation frees nothing: until it is recorded, the log cannot delete anything.
      effects.append(.releaseReserve)
      writeCut(pendingTruncation, into: &effects)
      isMending = true
    } else if state == .open, isRemovalDeferred {
      effects.append(.releaseReserve)
      writeCheckpoint(into: &effects)
      isMending = true
    }
  }

  /// Records the log's new end in the manifest, and only then truncates the files.
  mutating func writeCut(_ cut: PendingTruncation, into effects: inout [LogEffect]) {
    if cut.isNewSegment {
      effects.append(.createSegment(cut.point.place.segment))
    } else {
      effects.append(.sync(through: cut.point.place, indexes: true))
    }
    replaceManifest(isClean: false, into: &effects)
    if !cut.isNewSegment { appendCuts(into: &effects) }
  }

  /// Notes the segments that truncating at `point` drops. The manifest on disk still names them, so their files stay
  /// until it has been replaced.
  mutating func dropSegments(after point: TruncationPoint) {
    unremoved += segments.filter { $0.base > point.place.segment.base }.map(\.id)
  }

  /// Discards everything from `point` on. The outcomes of effects requested earlier no longer count.
  mutating func cut(to point: TruncationPoint) {
    generation += 1
    layout += 1
    // The files are truncated as well.
    mayHaveStaleTail = false
    settleIndexes(areWritten: false)
    cleaned.truncate(to: point.place.offset)
    segments.removeAll { $0.base > point.place.segment.base }
    end = point.place
    if writtenEnd.offset >= end.offset { writtenEnd = end }
    if syncedEnd.offset >= end.offset { syncedEnd = end }
    checkpointRequested = checkpoint.end
    startRequested = checkpoint.logStartOffset
    recent.truncate(to: end.offset)
    seenFrom = min(seenFrom, end.offset)
    epochs.truncate(to: end.offset)
    if epochFile == .current { epochFile = .outdated }
    producers = producers.before(end.offset)
    highWatermark = min(highWatermark, end.offset)
    let newest = end.position == 0 ? nil : point.newest
    segments[segments.count - 1].checksums = end.position == 0 ? SegmentChecksums() : nil
    index = IndexBuilder(
      base: end.segment.base, intervalBytes: configuration.indexIntervalBytes, offsetBytes: point.offsetIndexBytes,
      timeBytes: point.timeIndexBytes,
      newest: newest.map { TimestampedOffset(timestamp: $0.timestamp, offset: min($0.offset, end.offset - 1)) })
    noteActive()
  }

  /// Truncates possible leftovers beyond the log's end, before anything is written there. Otherwise a power failure
  /// could bring them back after newer synced data, or after the recorded end of a closed segment.
  mutating func truncateStaleTail(into effects: inout [LogEffect]) {
    guard mayHaveStaleTail else { return }
    mayHaveStaleTail = false
    effects.append(.truncate(.records(end.segment), sizeInBytes: end.position))
  }

  /// Truncates the active segment's files to the log's current end.
  func appendCuts(into effects: inout [LogEffect]) {
    effects.append(.truncate(.records(end.segment), sizeInBytes: end.position))
    effects.append(.truncate(.offsetIndex(end.segment), sizeInBytes: index.offsetBytes))
    effects.append(.truncate(.timeIndex(end.segment), sizeInBytes: index.timeBytes))
  }
}

/// A truncation that the manifest on disk does not include yet.
struct PendingTruncation: Hashable, Sendable {
  let point: TruncationPoint
  /// True if the log restarts in a segment that does not exist yet.
  let isNewSegment: Bool
  /// True if nothing of the old log remains. Until the manifest is replaced, opening the folder finds the old log.
  let isRestart: Bool
}

/// The point at which a log is truncated: a batch boundary, with the remaining state of the segment's indexes.
public struct TruncationPoint: Hashable, Sendable {
  /// The new end of the log.
  public let place: LogPosition
  /// The newest record before it in the segment.
  public let newest: TimestampedOffset?
  /// The size of the offset index up to this point.
  public let offsetIndexBytes: Int
  /// The size of the time index up to this point.
  public let timeIndexBytes: Int
}
