public import Model
internal import RecordBatch

/// The input of a compaction pass: the state of the log when it was planned.
public struct CompactionPlan: Sendable {
  /// A segment covered by the pass.
  struct Part: Hashable, Sendable {
    let extent: SegmentExtent
    let createdAt: Timestamp
    /// The time from which retention counts.
    let agedFrom: Timestamp

    /// Milliseconds by which this is younger than `earlier`. Records that were all backdated alike add nothing to it.
    func distance(from earlier: Part) -> Int64 {
      max(
        createdAt.rawValue &- earlier.createdAt.rawValue,
        agedFrom.rawValue &- min(earlier.createdAt, earlier.agedFrom).rawValue)
    }
  }

  /// The segments from the log's start on, oldest first. All are closed, old enough and below the high watermark.
  let parts: [Part]
  /// Records before this offset are deleted.
  let logStartOffset: Offset
  /// The start of the range whose keys must be mapped; everything before it is already clean.
  let dirtyStart: Offset
  /// The exclusive end of the pass. Later records are ignored and stay unchanged.
  public let dirtyEnd: Offset
  /// The approximate size of the dirty range. The pass reads it twice.
  public let dirtyBytes: Int
  /// Tombstones from this offset on are kept even if expired, because a replica copying this log has not reached them.
  /// Nil if no such replica is known.
  let tombstonesEnd: Offset?
  let epochs: LeaderEpochHistory
  let producers: ProducerStates
  let rules: CompactionRules
  let retentionAge: Duration?
  let segmentBytesMax: Int
  let indexBytesMax: Int
  let indexIntervalBytes: Int
  /// The number in the IDs of the segments that this pass writes.
  let cleaning: UInt32
  /// The log's version when this was planned. After a truncation the pass is void.
  let version: LogVersion
  /// The time of planning.
  let plannedAt: Timestamp

  /// The total size of the covered segments.
  public var sizeInBytes: Int { parts.reduce(0) { $0 + $1.extent.end.position } }
  /// An upper bound for the number of distinct keys in the dirty range.
  var keysMax: Int { Int(clamping: dirtyEnd - dirtyStart) }

  /// Groups adjacent segments that can be merged into one without exceeding the size limits.
  ///
  /// A segment expires with its newest record. So under retention by age, only those of a similar age are merged.
  func groups(of parts: ArraySlice<Part>) -> [ArraySlice<Part>] {
    let spanMax = retentionAge.map { $0.milliseconds / 4 } ?? .max
    var groups: [ArraySlice<Part>] = []
    var start = parts.startIndex
    var size = 0
    var indexSize = 0
    for index in parts.indices {
      let extent = parts[index].extent
      let indexBytes = max(extent.offsetIndexBytes, extent.timeIndexBytes)
      let isFull =
        size + extent.end.position > segmentBytesMax || indexSize + indexBytes > indexBytesMax
        || extent.end.offset - parts[start].extent.base > Int64(Int32.max)
        || parts[index].distance(from: parts[start]) > spanMax
      if isFull, index > start {
        groups.append(parts[start..<index])
        start = index
        size = 0
        indexSize = 0
      }
      size += extent.end.position
      indexSize += indexBytes
    }
    if start < parts.endIndex { groups.append(parts[start...]) }
    return groups
  }
}

/// How much of a log is waiting to be compacted.
public struct CompactionDebt: Hashable, Sendable {
  /// The number of dirty bytes that may be compacted.
  public var dirtyBytes = 0
  /// The number of clean bytes.
  public var cleanBytes = 0
  /// The dirty fraction of the log.
  public var dirtyRatio: Double {
    dirtyBytes == 0 ? 0 : Double(dirtyBytes) / Double(dirtyBytes + cleanBytes)
  }
  /// True if the log's rules require compaction now.
  public var isDue = false
  /// The exclusive end of what may be compacted.
  public var dirtyEnd = Offset.zero
}

extension SegmentedLog {
  /// The compaction debt below `highWatermark`; nil if the log is not compacted. Tombstones from `tombstonesEnd` on must
  /// stay.
  public func compactionDebt(
    now: Timestamp, highWatermark: Offset, tombstonesEnd: Offset? = nil
  ) -> CompactionDebt? {
    guard let rules = configuration.compaction else { return nil }
    let limit = min(highWatermark, syncedEnd.offset)
    var debt = CompactionDebt(dirtyEnd: cleaned.cleanedEnd)
    var oldest: Timestamp?
    for index in segments.indices.dropLast() {
      let segment = segments[index]
      let next = segments[index + 1]
      // If the next segment cannot be created, this one becomes the active segment again.
      guard next.base <= limit, next.base <= writtenEnd.segment.base else { break }
      let clean = min(max(cleaned.cleanedEnd, segment.base), next.base)
      if clean < next.base {
        // All records in the segment are older than the next segment, which a wrong clock may have dated in the future.
        guard max(now.rawValue &- next.createdAt.rawValue, 0) >= rules.lagMin.milliseconds else { break }
        oldest = oldest ?? segment.createdAt
      }
      let part = Double(next.base - clean) / Double(next.base - segment.base)
      let dirty = Int((Double(segment.sizeInBytes) * part).rounded(.up))
      debt.dirtyBytes += dirty
      debt.cleanBytes += segment.sizeInBytes - dirty
      debt.dirtyEnd = max(debt.dirtyEnd, next.base)
    }
    let isDirty = debt.dirtyEnd > cleaned.cleanedEnd && debt.dirtyBytes > 0
    let isTooOld = oldest.flatMap { oldest in
      rules.lagMax.map { now.rawValue &- oldest.rawValue >= $0.milliseconds }
    }
    let areMarksHeld = tombstonesEnd ?? Offset(.max) < heldTombstonesEnd ?? .zero
    let hasMarksToRemove = cleaned.deleteHorizon.map { $0 < now } ?? false && !areMarksHeld
    debt.isDue =
      isDirty && (debt.dirtyRatio >= rules.dirtyRatioMin || isTooOld == true)
      || hasMarksToRemove && debt.dirtyEnd > logStartOffset
    return debt
  }

  /// Plans the next pass, if the rules require one. With a `target`, which continues a run of passes, plans one
  /// whenever something before it is dirty. Tombstones from `tombstonesEnd` on are kept.
  public mutating func compactionPlan(
    now: Timestamp, highWatermark: Offset, upTo target: Offset? = nil, tombstonesEnd: Offset? = nil
  ) -> CompactionPlan? {
    guard state == .open, let rules = configuration.compaction,
      let debt = compactionDebt(now: now, highWatermark: highWatermark, tombstonesEnd: tombstonesEnd)
    else { return nil }
    let end = target.map { min($0, debt.dirtyEnd) } ?? debt.dirtyEnd
    guard target == nil ? debt.isDue : end > cleaned.cleanedEnd else { return nil }
    let parts = segments.indices.dropLast().filter { segments[$0].base < end }.map { index in
      CompactionPlan.Part(
        extent: extent(ofSegmentAt: index), createdAt: segments[index].createdAt,
        agedFrom: agedFrom(segmentAt: index) ?? now)
    }
    plannedCleaning = cleaned.lastCleaning + 1
    return CompactionPlan(
      parts: parts, logStartOffset: logStartOffset, dirtyStart: cleaned.cleanedEnd, dirtyEnd: end,
      dirtyBytes: debt.dirtyBytes, tombstonesEnd: tombstonesEnd, epochs: epochs, producers: producers.unpacked(),
      rules: rules, retentionAge: configuration.retentionAge, segmentBytesMax: configuration.segmentBytesMax,
      indexBytesMax: configuration.indexBytesMax, indexIntervalBytes: configuration.indexIntervalBytes,
      cleaning: plannedCleaning, version: version, plannedAt: now)
  }

  /// Closes the active segment of a compacted log once it is overfull or old enough, even if nothing is being appended.
  public mutating func rollForCompaction(now: Timestamp, into effects: inout [LogEffect]) {
    guard state == .open, configuration.compaction != nil, end.position > 0 else { return }
    let age = now.rawValue &- segments[segments.count - 1].createdAt.rawValue
    guard end.position > configuration.segmentBytesMax || age >= configuration.rollAge.milliseconds else { return }
    roll(now: now, into: &effects)
  }
}
