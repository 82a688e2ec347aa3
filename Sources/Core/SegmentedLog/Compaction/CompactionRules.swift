public import Model
internal import RecordBatch

/// How a log is compacted: only the newest record of each key is kept, except above the high watermark and in the
/// active segment.
public struct CompactionRules: Hashable, Sendable {
  /// How long a tombstone is kept after all older records of its key have been removed (`delete.retention.ms`).
  public var deleteRetention: Duration
  /// The minimum time before a record may be compacted (`min.compaction.lag.ms`).
  public var lagMin: Duration
  /// The maximum time before a record is compacted (`max.compaction.lag.ms`); nil for no limit.
  public var lagMax: Duration?
  /// The dirty fraction of the log at which compaction starts (`min.cleanable.dirty.ratio`).
  public var dirtyRatioMin: Double

  /// Creates rules; defaults are Kafka's.
  public init(
    deleteRetention: Duration = .seconds(86_400), lagMin: Duration = .zero, lagMax: Duration? = nil,
    dirtyRatioMin: Double = 0.5
  ) {
    self.deleteRetention = deleteRetention
    self.lagMin = lagMin
    self.lagMax = lagMax
    self.dirtyRatioMin = dirtyRatioMin
  }

  /// Derives the rules from a topic's configuration.
  init(_ topic: TopicConfiguration) {
    self.init(
      deleteRetention: topic.deleteRetention, lagMin: topic.compactionLagMin, lagMax: topic.compactionLagMax,
      dirtyRatioMin: topic.cleanableDirtyRatioMin)
  }
}

/// How far a log has been compacted, as stored in its manifest.
///
/// `cleanedEnd <= comparedEnd`, `tombstonesRemovedEnd <= comparedEnd`
public struct CleanedState: Hashable, Sendable {
  /// Everything before this offset is clean: it contains each key at most once.
  public internal(set) var cleanedEnd: Offset
  /// Records before this offset may have been removed because of newer ones before it, so a log truncated below it
  /// would be incomplete. Ahead of `cleanedEnd` during a pass, and after copying batches from a compacted log.
  public internal(set) var comparedEnd: Offset
  /// The time from which all known tombstones may be removed; nil if there are none.
  public internal(set) var deleteHorizon: Timestamp?
  /// All removed tombstones were before this offset. A replica that has not reached it, and has older records, may hold
  /// deleted records without ever learning of their deletion.
  public internal(set) var tombstonesRemovedEnd = Offset.zero
  /// The number of the last compaction that wrote a segment.
  public internal(set) var lastCleaning: UInt32 = 0

  /// Creates the state of a log that starts at `start` and has never been compacted.
  init(start: Offset) {
    cleanedEnd = start
    comparedEnd = start
  }

  mutating func truncate(to end: Offset) {
    cleanedEnd = min(cleanedEnd, end)
    comparedEnd = min(comparedEnd, end)
    tombstonesRemovedEnd = min(tombstonesRemovedEnd, end)
  }

  /// Records that a batch was copied from a compacted log, so that it is unknown what has been removed.
  mutating func copiedCleaned(upTo end: Offset) {
    comparedEnd = max(comparedEnd, end)
    tombstonesRemovedEnd = max(tombstonesRemovedEnd, end)
  }

  mutating func removeBefore(_ start: Offset) {
    cleanedEnd = max(cleanedEnd, start)
    comparedEnd = max(comparedEnd, start)
  }

  mutating func restart(at start: Offset) {
    cleanedEnd = start
    comparedEnd = start
    tombstonesRemovedEnd = .zero
    deleteHorizon = nil
  }

  /// Returns an ID for a new segment at `base` that neither a manifest nor a running compaction, with the number
  /// `planned`, can be using. `isTaken` is true if the log has a segment there.
  mutating func unusedID(_ base: Offset, isTaken: Bool, after planned: UInt32) -> SegmentID {
    lastCleaning = max(lastCleaning, planned)
    if lastCleaning > 0 || isTaken { lastCleaning += 1 }
    return SegmentID(base, cleaning: lastCleaning)
  }
}

/// The encoding in a log's manifest: the two end offsets i64, the delete horizon i64 (-1 for none), the last
/// compaction's number u32 and, since version 5, the end of the removed tombstones i64.
extension CleanedState {
  func append(to body: inout [UInt8]) {
    body.appendBigEndian(cleanedEnd.rawValue)
    body.appendBigEndian(comparedEnd.rawValue)
    body.appendBigEndian(deleteHorizon?.rawValue ?? -1)
    body.appendBigEndian(lastCleaning)
    body.appendBigEndian(tombstonesRemovedEnd.rawValue)
  }

  init(from reader: inout BodyReader, version: UInt16) throws(LogFailure) {
    cleanedEnd = Offset(try reader.number(Int64.self))
    comparedEnd = Offset(try reader.number(Int64.self))
    let horizon = try reader.number(Int64.self)
    deleteHorizon = horizon < 0 ? nil : Timestamp(horizon)
    lastCleaning = try reader.number(UInt32.self)
    tombstonesRemovedEnd = version >= 5 ? Offset(try reader.number(Int64.self)) : comparedEnd
  }
}
