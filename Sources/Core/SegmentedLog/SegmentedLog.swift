public import Model
public import RecordBatch

/// The log of a replica: segments of record batches, as a value that makes decisions and does no I/O.
///
/// Requests and events go in, effects come out; the same sequence always gives the same effects. The log knows only the
/// batches' headers; the code that performs the effects keeps their bytes.
///
/// `logStartOffset <= syncedEnd.offset <= writtenEnd.offset <= logEndOffset`
public struct SegmentedLog: Sendable {
  /// What the log can currently do.
  public enum State: Hashable, Sendable {
    /// Accepts reads and appends.
    case open
    /// The log was truncated, but a full disk kept that out of the manifest. No appends until `mend` succeeds.
    indirect case stalled(LogFailure)
    /// The disk failed and its contents are unknown. No more appends, for this reason.
    indirect case failed(LogFailure)
    /// Closed cleanly. No more appends.
    case closed

    /// True if the log remains usable, now or once the disk has space again.
    public var isUsable: Bool {
      switch self {
      case .open, .stalled: true
      case .failed, .closed: false
      }
    }
  }

  /// Here, its size and checksums include batches that have not been written yet.
  typealias Segment = Manifest.Segment

  /// The replica the log belongs to.
  public let partition: TopicPartition
  /// Incremented when a segment is removed or replaced. Lookups that ran meanwhile must be repeated.
  public internal(set) var layout: UInt32 = 0
  /// The log's configuration. May be changed at any time; existing segments keep their size.
  public var rules: LogRules { didSet { index.intervalBytes = configuration.indexIntervalBytes } }
  /// What the log can currently do.
  public internal(set) var state = State.open
  /// The first readable offset. Durable once a checkpoint includes it.
  public internal(set) var logStartOffset: Offset
  /// The end of the last accepted batch, whether written or not.
  public internal(set) var end: LogPosition
  /// The end of the last batch written to the operating system.
  public internal(set) var writtenEnd: LogPosition
  /// The end of the last durable batch.
  public internal(set) var syncedEnd: LogPosition
  /// The log's leader epochs.
  public internal(set) var epochs: LeaderEpochHistory
  /// The log's producers.
  public internal(set) var producers: ProducerStates
  /// Everything before this offset is acknowledged and will not be truncated. Set by the log's owner, and kept by
  /// checkpoints. Never beyond the end, although a follower hears of batches that its log then refuses.
  public var highWatermark: Offset {
    didSet { highWatermark = min(highWatermark, end.offset) }
  }
  /// How far the log has been compacted.
  public internal(set) var cleaned: CleanedState
  /// Incremented when effects already requested must no longer be performed.
  public internal(set) var generation: UInt32 = 0

  let identity = LogIdentity()
  var segments: [Segment]
  var index: IndexBuilder
  var recent = RecentBatches()
  /// This process has seen every batch from this offset on intact. Earlier ones are verified when they are read.
  var seenFrom: Offset
  /// The last checkpoint known to be durable.
  var checkpoint: Checkpoint
  /// The last truncation, until a manifest on disk includes it.
  var pendingTruncation: PendingTruncation? {
    get { rareCut.value }
    set { rareCut.value = newValue }
  }
  private var rareCut = Rare<PendingTruncation>.none
  /// Segments that are no longer part of the log, but whose files may still exist.
  var unremoved: [SegmentID] = []
  /// The number of checkpoints requested.
  var checkpointsCount: UInt32 = 0
  /// The number that the current compaction gives to its new segments.
  var plannedCleaning: UInt32 = 0
  /// The end of the last requested checkpoint.
  var checkpointRequested: LogPosition
  /// The log start in the last requested checkpoint.
  var startRequested: Offset
  /// Set by a compaction pass that left only expired tombstones which another replica still needs: the offset after
  /// the last one. No pass is made for them before that replica is there, or a long copy would cause one after the other.
  var heldTombstonesEnd: Offset?
  /// True while the disk may hold more of the last segment than is visible: a previous process may have truncated it,
  /// and then had a failed sync.
  var mayHaveStaleTail = false
  /// True if a full disk prevented the manifest from dropping `unremoved`. They are removed after the next one.
  var isRemovalDeferred = false
  /// True from `mend` until the outcome of its effects.
  var isMending = false
  /// True from `shedIndexEntries` until `effectsEnded`, as no event reports when the entries are written.
  public private(set) var isSheddingEntries = false
  var epochFile: EpochFile.State

  /// The number of pending index bytes at which they are written to the files.
  static let indexBytesPendingMax = 4096
  /// The number of pending index bytes that an idle log may keep.
  private static let indexBytesIdleMax = 128

  /// Creates a log from its manifest. Everything up to the checkpoint is durable.
  init(manifest: Manifest, configuration: LogConfiguration) {
    partition = manifest.partition
    rules = LogRules(configuration)
    logStartOffset = manifest.logStartOffset
    epochs = manifest.epochs
    epochs.reserveFirst()
    producers = manifest.producers
    highWatermark = manifest.highWatermark
    cleaned = manifest.cleaned
    epochFile = manifest.keepsEpochFile ? .absent : .unkept
    segments = manifest.segments
    let active = segments[segments.count - 1]
    end = LogPosition(offset: manifest.checkpointOffset, segment: active.id, position: active.sizeInBytes)
    writtenEnd = end
    syncedEnd = end
    seenFrom = end.offset
    checkpoint = Checkpoint(
      number: 0, end: end, isClean: manifest.isClean, logStartOffset: manifest.logStartOffset,
      offsetIndexBytes: active.offsetIndexBytes,
      timeIndexBytes: active.timeIndexBytes, checksums: active.checksums)
    checkpointRequested = end
    startRequested = manifest.logStartOffset
    index = IndexBuilder(
      base: active.base, intervalBytes: configuration.indexIntervalBytes, offsetBytes: active.offsetIndexBytes,
      timeBytes: active.timeIndexBytes, newest: active.newest)
  }

  /// Creates an empty log, and appends the effects that create its files.
  public static func create(
    _ partition: TopicPartition, configuration: LogConfiguration, now: Timestamp, into effects: inout [LogEffect]
  ) -> SegmentedLog {
    let segment = Manifest.Segment(
      id: SegmentID(.zero), sizeInBytes: 0, offsetIndexBytes: 0, timeIndexBytes: 0, createdAt: now, newest: nil,
      checksums: SegmentChecksums())
    let manifest = Manifest(
      partition: partition, logStartOffset: .zero, checkpointOffset: .zero, isClean: true,
      segments: [segment], epochs: LeaderEpochHistory(), producers: ProducerStates(),
      cleaned: CleanedState(start: .zero), keepsEpochFile: true, highWatermark: .zero)
    var log = SegmentedLog(manifest: manifest, configuration: configuration)
    effects.append(.createSegment(segment.id))
    effects.append(log.manifestEffect(isClean: true))
    return log
  }

  /// The offset after the last accepted batch, which the next batch will get.
  public var logEndOffset: Offset { end.offset }

  /// The total size of all batches.
  public var sizeInBytes: Int { segments.reduce(0) { $0 + $1.sizeInBytes } }

  /// The number of segments.
  public var segmentsCount: Int { segments.count }

  /// The newest record's timestamp and offset; nil if the log has no records.
  public var newest: TimestampedOffset? {
    segments.reduce(nil) { best, segment in
      guard let newest = segment.newest else { return best }
      return best.map { newest.timestamp > $0.timestamp ? newest : $0 } ?? newest
    }
  }

  /// Appends a batch and returns its position. The log must be open.
  ///
  /// `batch` is the header as it will be stored, except for the offset and leader epoch, which the caller stamps using
  /// the result. `leaderEpoch` must not be older than any in the log. With `sync`, the batch is synced as soon as
  /// possible; otherwise, with the next sync.
  public mutating func append(
    _ batch: RecordBatchHeader, leaderEpoch: LeaderEpoch, now: Timestamp, sync: Bool,
    into effects: inout [LogEffect]
  ) -> LogPosition {
    precondition(state == .open, "append to a log that is not open")
    truncateStaleTail(into: &effects)
    if mustRoll(before: batch, now: now) { roll(now: now, into: &effects) }
    enter(leaderEpoch, into: &effects)
    let place = end
    producers.note(batch, at: place.offset, acknowledgedEnd: highWatermark, now: now)
    end.offset = place.offset + Int64(batch.lastOffsetDelta) + 1
    end.position += batch.sizeInBytes
    if batch.isCleaned { cleaned.copiedCleaned(upTo: end.offset) }
    index.add(
      lastOffset: end.offset - 1, maxTimestamp: batch.newestTimestamp, position: place.position,
      sizeInBytes: batch.sizeInBytes)
    recent.append(offset: place.offset, position: place.position)
    segments[segments.count - 1].checksums?.add(
      batch, at: place.offset.rawValue, leaderEpoch: leaderEpoch.rawValue)
    noteActive()
    effects.append(.write(at: place, end: end))
    if index.pendingBytes >= Self.indexBytesPendingMax { writeIndexes(into: &effects) }
    if bytesSinceCheckpoint >= configuration.checkpointBytes {
      writeCheckpoint(into: &effects)
    } else if sync {
      effects.append(.sync(through: end, indexes: false))
    }
    return place
  }

  /// Requests a sync of everything accepted so far.
  public func sync(into effects: inout [LogEffect]) {
    guard state == .open, syncedEnd.offset < end.offset else { return }
    effects.append(.sync(through: end, indexes: false))
  }

  /// Writes a checkpoint, unless less than 1/256 of `checkpointBytes` has been appended since the last one.
  public mutating func takeCheckpoint(into effects: inout [LogEffect]) {
    guard state == .open, bytesSinceCheckpoint >= configuration.checkpointBytes / 256 else { return }
    writeCheckpoint(into: &effects)
  }

  /// Makes everything durable and marks the log as closed cleanly. The log must be open or failed.
  public mutating func close(into effects: inout [LogEffect]) {
    if state == .open { writeCheckpoint(isClean: true, into: &effects) }
    state = .closed
  }

  /// Frees memory that only a busy log needs.
  public mutating func rest() {
    recent.rest()
    producers.rest(acknowledgedEnd: highWatermark)
    if segments.capacity > segments.count * 3 / 2 { segments = segments.map(\.self) }
  }

  /// Forgets where all but the last batch are, which can take 32 KB. Readers then use the index.
  public mutating func shedPositions() { recent.keepLast() }

  /// True if more index entries wait in memory than an idle log should keep.
  public var hasIndexEntriesToShed: Bool { state == .open && index.pendingBytes > Self.indexBytesIdleMax }

  /// Writes those entries to their files, without a sync. They count from the next checkpoint on.
  public mutating func shedIndexEntries(into effects: inout [LogEffect]) {
    guard hasIndexEntriesToShed else { return }
    isSheddingEntries = true
    writeIndexes(into: &effects)
  }

  /// Notes that all effects requested so far have been performed or refused, and their events handled.
  public mutating func effectsEnded() { isSheddingEntries = false }

  // MARK: - Segments

  /// The approximate number of bytes that recovery would read after a crash.
  public var bytesSinceCheckpoint: Int {
    end.segment == checkpointRequested.segment ? end.position - checkpointRequested.position : end.position
  }

  private func mustRoll(before batch: RecordBatchHeader, now: Timestamp) -> Bool {
    guard end.position > 0, let active = segments.last else { return false }
    return end.position + batch.sizeInBytes > configuration.segmentBytesMax
      || now.rawValue &- active.createdAt.rawValue >= configuration.rollAge.milliseconds
      || index.offsetBytes + IndexLayout.offsetEntryBytes > configuration.indexBytesMax
      || index.timeBytes + 2 * IndexLayout.timeEntryBytes > configuration.indexBytesMax
      || end.offset + Int64(batch.lastOffsetDelta) - active.base >= Int64(Int32.max)
  }

  /// Closes the active segment durably and starts the next one.
  mutating func roll(now: Timestamp, into effects: inout [LogEffect]) {
    truncateStaleTail(into: &effects)
    index.addTimeEntry()
    writeIndexes(into: &effects)
    effects.append(.sync(through: end, indexes: true))
    segments.append(
      Segment(
        id: SegmentID(end.offset), sizeInBytes: 0, offsetIndexBytes: 0, timeIndexBytes: 0, createdAt: now, newest: nil,
        checksums: SegmentChecksums()))
    end = LogPosition(offset: end.offset, segment: SegmentID(end.offset), position: 0)
    index = IndexBuilder(base: end.offset, intervalBytes: configuration.indexIntervalBytes)
    // After a truncation, a log can reuse an earlier segment's name.
    unremoved.removeAll { [end] in $0 == end.segment }
    if unremoved.isEmpty { isRemovalDeferred = false }
    effects.append(.createSegment(end.segment))
    replaceManifest(isClean: false, into: &effects)
  }

  /// The active segment with its current sizes and newest record.
  func activeSegment() -> Segment {
    var active = segments[segments.count - 1]
    active.sizeInBytes = end.position
    active.offsetIndexBytes = index.offsetBytes
    active.timeIndexBytes = index.timeBytes
    active.newest = index.newest
    return active
  }

  mutating func noteActive() { segments[segments.count - 1] = activeSegment() }

  mutating func writeIndexes(into effects: inout [LogEffect]) {
    let (offsets, times) = index.drain()
    segments[segments.count - 1].checksums?.add(offsetEntries: offsets.bytes, timeEntries: times.bytes)
    if !offsets.bytes.isEmpty {
      effects.append(.writeIndex(.offsetIndex(end.segment), position: offsets.position, bytes: offsets.bytes))
    }
    if !times.bytes.isEmpty {
      effects.append(.writeIndex(.timeIndex(end.segment), position: times.position, bytes: times.bytes))
    }
    noteActive()
  }

  // MARK: - Checkpoints

  /// True while the last manifest that was requested is not on disk.
  public var isCheckpointing: Bool { state == .open && checkpoint.number != checkpointsCount }

  /// Makes everything accepted so far durable, and then records it in a new manifest.
  mutating func writeCheckpoint(isClean: Bool = false, into effects: inout [LogEffect]) {
    index.addTimeEntry()
    writeIndexes(into: &effects)
    effects.append(.sync(through: end, indexes: true))
    replaceManifest(isClean: isClean, into: &effects)
  }

  mutating func replaceManifest(isClean: Bool, into effects: inout [LogEffect]) {
    checkpointRequested = end
    effects.append(manifestEffect(isClean: isClean))
    // Directly after the manifest, no write that fails can come between. After closing, the folder may soon hold
    // another log, so the next start removes the leftovers instead.
    if isRemovalDeferred || pendingTruncation != nil, !unremoved.isEmpty, !isClean {
      effects.append(.removeSegments(unremoved))
    }
  }

  mutating func manifestEffect(isClean: Bool) -> LogEffect {
    checkpointsCount &+= 1
    startRequested = logStartOffset
    let manifest = Manifest(
      partition: partition, logStartOffset: logStartOffset, checkpointOffset: end.offset, isClean: isClean,
      segments: segments, epochs: epochs, producers: producers, cleaned: cleaned, keepsEpochFile: epochFile != .unkept,
      highWatermark: highWatermark)
    let checkpoint = Checkpoint(
      number: checkpointsCount, end: end, isClean: isClean, logStartOffset: logStartOffset,
      offsetIndexBytes: index.offsetBytes,
      timeIndexBytes: index.timeBytes, checksums: segments[segments.count - 1].checksums)
    return .replaceManifest(checkpoint, bytes: manifest.encoded())
  }
}
