import Model
import RecordBatch
import SegmentedLog

/// Checks retention and compaction record by record: what has to be kept, and what must never come back.
///
/// It knows every record that was ever committed.
final class CleaningChecker {
  /// The committed history of one partition in one era.
  fileprivate struct Past {
    let configuration: TopicConfiguration
    /// The offset of the first record in `records`.
    var start = Offset.zero
    /// Every record with the time of its commit, by offset. Those that the era began with count as old.
    var records: [(record: SimulatedLog.Record, at: Instant)] = []
    /// The records that the era's first leader or a follower lacked, maybe because of newer ones that were lost.
    var missing: Set<Offset> = []
    /// The end of the log that the era began with.
    var inheritedEnd = Offset.zero
    /// The furthest that one of its leaders has moved the log's start.
    var startMax = Offset.zero
    /// Confirmed deletions: the leader of `epoch` has reported that all records before `end` are deleted.
    var deletions: [(epoch: LeaderEpoch, end: Offset)] = []

    /// The offset before which the leader of `epoch` must have no records. Earlier leaders may not know of the
    /// deletion.
    func deletedEnd(in epoch: LeaderEpoch) -> Offset {
      deletions.lazy.filter { $0.epoch <= epoch }.map(\.end).max() ?? .zero
    }
  }

  private unowned let world: World
  private var pasts: [Era: Past] = [:]

  init(_ world: World) { self.world = world }

  /// Starts checking a partition. One that is never cleaned must keep its beginning.
  func watch(_ place: TopicPartition, _ configuration: TopicConfiguration) {
    let era = Era(place: place, number: 0)
    guard pasts[era] == nil else { return }
    pasts[era] = Past(configuration: configuration)
  }

  /// Begins an era with the log of its first leader, whose batches were once written as `originals`.
  func begin(_ era: Era, with storage: SimulatedLog, originals: [SimulatedLog.Stored]) {
    guard let configuration = pasts[Era(place: era.place, number: 0)]?.configuration else { return }
    let (records, end) = (originals.flatMap(SimulatedLog.records(of:)), storage.log.logEndOffset)
    let held = storage.batches.flatMap(SimulatedLog.records(of:)).map(\.offset)
    pasts[era] = Past(
      configuration: configuration, start: records.first?.offset ?? end, records: records.map { ($0, Instant(0)) },
      missing: Set(records.map(\.offset)).subtracting(held), inheritedEnd: end, startMax: storage.log.logStartOffset)
  }

  // MARK: What is committed

  /// Records a batch that a high watermark has passed for the first time.
  func passed(_ era: Era, _ batch: SimulatedLog.Stored) {
    guard let end = pasts[era]?.end else { return }
    guard !batch.header.isCleaned, batch.header.baseOffset == end else {
      return world.violate(
        "WatermarkCleaned", era.place,
        "the batch at \(batch.header.baseOffset) of \(era.place) was cleaned before it was acknowledged")
    }
    for record in SimulatedLog.records(of: batch) { pasts[era]?.records.append((record, world.now)) }
  }

  /// True if every record of the batch is identical to an acknowledged one, so that it may be the result of a cleaning.
  func isLeftOver(_ batch: SimulatedLog.Stored, of era: Era) -> Bool {
    guard let past = pasts[era], past.configuration.cleanupPolicy.compacts, batch.header.isCleaned else {
      return false
    }
    return SimulatedLog.records(of: batch).allSatisfy { past.commitTime(of: $0) != nil }
  }

  // MARK: What goes

  /// Checks the batches that retention has deleted (`gone`): they must be acknowledged, and too old or beyond the size
  /// limit.
  func retained(
    _ place: TopicPartition, in epoch: LeaderEpoch, _ log: SegmentedLog, _ gone: [SimulatedLog.Stored],
    at now: Timestamp, below highWatermark: Offset
  ) {
    guard let past = pasts[world.eras[place, epoch]] else { return }
    let configuration = past.configuration
    if log.logStartOffset > highWatermark {
      world.violate(
        "WatermarkCleaned", place,
        "retention moved the start of \(place) to \(log.logStartOffset), above the high watermark \(highWatermark)")
    }
    let isTooMuch = configuration.retentionBytes.map { Int64(log.sizeInBytes) >= $0 } ?? false
    for batch in gone where !isTooMuch {
      let age = now.rawValue - batch.header.newestTimestamp.rawValue
      if let longest = configuration.retention, batch.header.recordsCount == 0 || age > longest.milliseconds {
        continue
      }
      return world.violate(
        "NewestIsKept", place,
        "retention took the batch at \(batch.header.baseOffset) of \(place) away, \(age) ms old, with \(log.sizeInBytes) "
          + "bytes left")
    }
  }

  /// Checks a cleaning that replaced `old` by `new`. A tombstone that is still the latest record of its key must be
  /// kept for its retention time, unless it is before the log's start, where nothing can be read.
  func cleaned(
    _ place: TopicPartition, _ log: SegmentedLog, from old: [SimulatedLog.Stored], to new: [SimulatedLog.Stored],
    by broker: BrokerID
  ) {
    // The log may still be that of an earlier era.
    let pasts = world.eras.latest(place).withEarlier.compactMap { self.pasts[$0] }
    guard !pasts.isEmpty else { return }
    let kept = Set(new.flatMap { SimulatedLog.records(of: $0).map(\.offset) })
    for record in old.flatMap(SimulatedLog.records(of:)) where record.value == nil && !kept.contains(record.offset) {
      guard record.offset >= log.logStartOffset else { continue }
      let owners = pasts.filter { $0.commitTime(of: record) != nil }
      guard owners.allSatisfy({ $0.isLastWord(record) }) else { continue }
      world.count(.tombstonesRemoved)
      guard let committed = owners.compactMap({ $0.commitTime(of: record) }).min() else {
        return world.violate(
          "MarksStay", place,
          "broker \(broker) removed the mark at \(record.offset) of \(place) before it was acknowledged")
      }
      let age = world.now - committed
      guard age < pasts[0].configuration.deleteRetention, !world.haveClocksGoneWrong else { continue }
      return world.violate(
        "MarksStay", place,
        "broker \(broker) removed the mark at \(record.offset) of \(place) \(age) after it was acknowledged")
    }
  }

  /// Excuses the records that a replica lacks because of newer ones from `end` on that an unclean election has lost, if it
  /// does not know those as acknowledged. It cannot tell that its log is incomplete then (docs/limits.md).
  func keeps(_ storage: SimulatedLog, upTo end: Offset) {
    let era = world.eras.latest(storage.log.partition)
    guard let lastEpoch = storage.log.epochs.latest, world.eras[era.place, lastEpoch] != era,
      end >= storage.log.highWatermark, let past = pasts[era]
    else { return }
    let earlier = era.withEarlier.dropFirst().flatMap { pasts[$0]?.records ?? [] }
    let keys = Set(earlier.filter { $0.record.offset >= end }.map(\.record.key))
    let held = storage.batches.flatMap(SimulatedLog.records(of:)).map(\.offset)
    let replaced = past.records.map(\.record).filter { $0.offset < end && keys.contains($0.key) }
    pasts[era]?.missing.formUnion(Set(replaced.map(\.offset)).subtracting(held))
  }

  // MARK: What stays

  /// Checks a replica that leads or must be complete: it holds the latest record of each key, and no older one if the
  /// latest was a tombstone that has been removed.
  func led(
    _ place: TopicPartition, in epoch: LeaderEpoch, by broker: BrokerID, _ storage: SimulatedLog, below end: Offset
  ) {
    let era = world.eras[place, epoch]
    guard let past = pasts[era] else { return }
    let start = storage.log.logStartOffset
    let startMax = startMax(of: era, past)
    if start > startMax {
      world.violate(
        "AckedIsDurable", place,
        "broker \(broker) has \(place) from \(start) on, where only records before \(startMax) were deleted")
    }
    if start < past.deletedEnd(in: epoch) {
      world.violate(
        "DeletedStaysDeleted", place,
        "broker \(broker) has \(place) from \(start) on, where everything before \(past.deletedEnd(in: epoch)) was "
          + "deleted")
    }
    guard past.configuration.cleanupPolicy.compacts else { return }
    var view = KeyedView()
    for batch in storage.batches(from: start, below: end) { view.take(batch, from: start) }
    check(era, view, start..<max(start, end), isStrict: true, "broker \(broker)")
  }

  /// The offset before which records may be gone. What earlier eras have deleted of the log that this one began with may
  /// stay deleted.
  private func startMax(of era: Era, _ past: Past) -> Offset {
    era.withEarlier.dropFirst().compactMap { pasts[$0]?.startMax }
      .reduce(past.startMax) { max($0, min($1, past.inheritedEnd)) }
  }

  /// Checks what a consumer has learnt about each key by reading all of `range`. `isStrict` means that it read a single
  /// log that did not change meanwhile; otherwise it may have missed a tombstone that was removed.
  func check(_ era: Era, _ view: KeyedView, _ range: Range<Offset>, isStrict: Bool, _ who: String) {
    guard let past = pasts[era], past.configuration.cleanupPolicy.compacts else { return }
    let (place, startMax) = (era.place, startMax(of: era, past))
    for (key, last) in past.lastWords(in: range).sorted(by: { $0.key.lexicographicallyPrecedes($1.key) }) {
      guard !past.missing.contains(last.offset) else { continue }
      let found = view.lasts[key]
      // Compaction drops what lies before the log's start. If that deletion was never confirmed, a copy may start earlier.
      let mayBeGone = found == nil && last.offset < startMax
      if last.value != nil, found != last.offset, !mayBeGone {
        return world.violate(
          "LastValueStays", place,
          "\(who) found key \(key) of \(place) at \(text(found)), not at \(last.offset), where it was written last")
      }
      if last.value == nil, let found, found != last.offset, isStrict {
        return world.violate(
          "DeletedStaysDeleted", place,
          "\(who) found key \(key) of \(place) at \(found), and not its deletion at \(last.offset)")
      }
    }
  }

  private func text(_ offset: Offset?) -> String { offset.map { "\($0)" } ?? "no offset" }

  // MARK: What is deleted on demand

  /// The leader of `epoch` has decided to delete the records before `offset`.
  func startMoved(_ place: TopicPartition, to offset: Offset, in epoch: LeaderEpoch) {
    let era = world.eras[place, epoch]
    if let known = pasts[era]?.startMax, offset > known { pasts[era]?.startMax = offset }
  }

  /// The leader of `epoch` has confirmed that all records before `offset` are deleted.
  func deleted(_ place: TopicPartition, before offset: Offset, in epoch: LeaderEpoch) {
    world.count(.recordsDeleted)
    pasts[world.eras[place, epoch]]?.deletions.append((epoch, offset))
  }

  /// Checks the offset from which the leader of `epoch` serves a reader.
  func served(_ place: TopicPartition, from offset: Offset, by broker: BrokerID, in epoch: LeaderEpoch) {
    guard let past = pasts[world.eras[place, epoch]], offset < past.deletedEnd(in: epoch) else { return }
    world.violate(
      "DeletedStaysDeleted", place,
      "broker \(broker) served offset \(offset) of \(place), where everything before \(past.deletedEnd(in: epoch)) was "
        + "deleted")
  }
}

/// The offset of the latest record found for each key.
struct KeyedView {
  private(set) var lasts: [[UInt8]: Offset] = [:]

  /// Adds the records of a batch from `start` on. Batches must be added in order.
  mutating func take(_ batch: SimulatedLog.Stored, from start: Offset) {
    guard batch.header.recordsCount > 0 else { return }
    for record in SimulatedLog.records(of: batch) where record.offset >= start {
      if let key = record.key { lasts[key] = record.offset }
    }
  }
}

extension CleaningChecker.Past {
  fileprivate var end: Offset { start + Int64(records.count) }

  /// When the record was committed; nil if it never was.
  fileprivate func commitTime(of record: SimulatedLog.Record) -> Instant? {
    let index = Int(record.offset - start)
    return records.indices.contains(index) && records[index].record == record ? records[index].at : nil
  }

  /// True if no later record with the same key has been committed.
  fileprivate func isLastWord(_ record: SimulatedLog.Record) -> Bool {
    !records.dropFirst(Int(record.offset - start) + 1).contains { $0.record.key == record.key }
  }

  /// The latest record of each key in a range of offsets.
  fileprivate func lastWords(in range: Range<Offset>) -> [[UInt8]: SimulatedLog.Record] {
    var lasts: [[UInt8]: SimulatedLog.Record] = [:]
    for (record, _) in records where range.contains(record.offset) {
      if let key = record.key { lasts[key] = record }
    }
    return lasts
  }
}

extension TopicConfiguration {
  /// True if the topic's partitions are cleaned during a run; the default retention is longer than any run.
  var isCleanedInHistories: Bool {
    cleanupPolicy.compacts || retentionBytes != nil || (retention.map { $0 < .seconds(600) } ?? false)
  }
}
