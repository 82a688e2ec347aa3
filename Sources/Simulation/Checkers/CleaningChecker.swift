import Model
import RecordBatch
import SegmentedLog

/// Checks retention and compaction record by record: what has to be kept, and what must never come back.
///
/// It knows every record that was ever committed.
final class CleaningChecker {
  /// The committed history of one partition.
  fileprivate struct Past {
    let configuration: TopicConfiguration
    /// Every record with the time of its commit, indexed by offset.
    var records: [(record: SimulatedLog.Record, at: Instant)] = []
    /// Confirmed deletions: the leader of `epoch` has reported that all records before `end` are deleted.
    var deletions: [(epoch: LeaderEpoch, end: Offset)] = []

    /// The offset before which the leader of `epoch` must have no records. Earlier leaders may not know of the
    /// deletion.
    func deletedEnd(in epoch: LeaderEpoch) -> Offset {
      deletions.lazy.filter { $0.epoch <= epoch }.map(\.end).max() ?? .zero
    }
  }

  private unowned let world: World
  private var pasts: [TopicPartition: Past] = [:]

  init(_ world: World) { self.world = world }

  /// Starts checking a partition if its topic's settings lead to cleaning during a run.
  func watch(_ place: TopicPartition, _ configuration: TopicConfiguration) {
    guard pasts[place] == nil, configuration.isCleanedInHistories else { return }
    pasts[place] = Past(configuration: configuration)
  }

  // MARK: What is committed

  /// Records a batch that a high watermark has passed for the first time.
  func passed(_ place: TopicPartition, _ batch: SimulatedLog.Stored) {
    guard let past = pasts[place] else { return }
    guard !batch.header.isCleaned, batch.header.baseOffset.rawValue == past.records.count else {
      return world.violate(
        "WatermarkCleaned", place,
        "the batch at \(batch.header.baseOffset) of \(place) was cleaned before it was acknowledged")
    }
    for record in SimulatedLog.records(of: batch) { pasts[place]?.records.append((record, world.now)) }
  }

  /// True if every record of the batch is identical to an acknowledged one, so that it may be the result of a cleaning.
  func isLeftOver(_ batch: SimulatedLog.Stored, of place: TopicPartition) -> Bool {
    guard let past = pasts[place], past.configuration.cleanupPolicy.compacts, batch.header.isCleaned else {
      return false
    }
    return SimulatedLog.records(of: batch).allSatisfy { past.has($0) }
  }

  // MARK: What goes

  /// Checks the batches that retention has deleted (`gone`): they must be acknowledged, and too old or beyond the size
  /// limit.
  func retained(
    _ place: TopicPartition, _ log: SegmentedLog, _ gone: [SimulatedLog.Stored], at now: Timestamp,
    below highWatermark: Offset
  ) {
    guard let past = pasts[place] else { return }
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
    guard let past = pasts[place] else { return }
    let kept = Set(new.flatMap { SimulatedLog.records(of: $0).map(\.offset) })
    for record in old.flatMap(SimulatedLog.records(of:)) where record.value == nil && !kept.contains(record.offset) {
      guard record.offset >= log.logStartOffset, past.isLastWord(record) else { continue }
      world.count(.tombstonesRemoved)
      guard past.records.indices.contains(Int(record.offset.rawValue)) else {
        return world.violate(
          "MarksStay", place,
          "broker \(broker) removed the mark at \(record.offset) of \(place) before it was acknowledged")
      }
      let age = world.now - past.records[Int(record.offset.rawValue)].at
      guard age < past.configuration.deleteRetention, !world.haveClocksGoneWrong else { continue }
      return world.violate(
        "MarksStay", place,
        "broker \(broker) removed the mark at \(record.offset) of \(place) \(age) after it was acknowledged")
    }
  }

  // MARK: What stays

  /// Checks a replica that leads or must be complete: it holds the latest record of each key, and no older one if the
  /// latest was a tombstone that has been removed.
  func led(
    _ place: TopicPartition, in epoch: LeaderEpoch, by broker: BrokerID, _ storage: SimulatedLog, below end: Offset
  ) {
    guard let past = pasts[place] else { return }
    let start = storage.log.logStartOffset
    if start < past.deletedEnd(in: epoch) {
      world.violate(
        "DeletedStaysDeleted", place,
        "broker \(broker) has \(place) from \(start) on, where everything before \(past.deletedEnd(in: epoch)) was "
          + "deleted")
    }
    guard past.configuration.cleanupPolicy.compacts else { return }
    var view = KeyedView()
    for batch in storage.batches(from: start, below: end) { view.take(batch, from: start) }
    check(place, view, start..<max(start, end), isStrict: true, "broker \(broker)")
  }

  /// Checks what a consumer has learnt about each key by reading all of `range`. `isStrict` means that it read a single
  /// log that did not change meanwhile; otherwise it may have missed a tombstone that was removed.
  func check(_ place: TopicPartition, _ view: KeyedView, _ range: Range<Offset>, isStrict: Bool, _ who: String) {
    guard let past = pasts[place], past.configuration.cleanupPolicy.compacts else { return }
    for (key, last) in past.lastWords(in: range).sorted(by: { $0.key.lexicographicallyPrecedes($1.key) }) {
      let found = view.lasts[key]
      if last.value != nil, found != last.offset {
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

  /// The leader of `epoch` has confirmed that all records before `offset` are deleted.
  func deleted(_ place: TopicPartition, before offset: Offset, in epoch: LeaderEpoch) {
    world.count(.recordsDeleted)
    pasts[place]?.deletions.append((epoch, offset))
  }

  /// Checks the offset from which the leader of `epoch` serves a reader.
  func served(_ place: TopicPartition, from offset: Offset, by broker: BrokerID, in epoch: LeaderEpoch) {
    guard let past = pasts[place], offset < past.deletedEnd(in: epoch) else { return }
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
  fileprivate func has(_ record: SimulatedLog.Record) -> Bool {
    let index = Int(record.offset.rawValue)
    return records.indices.contains(index) && records[index].record == record
  }

  /// True if no later record with the same key has been committed.
  fileprivate func isLastWord(_ record: SimulatedLog.Record) -> Bool {
    !records.dropFirst(Int(record.offset.rawValue) + 1).contains { $0.record.key == record.key }
  }

  /// The latest record of each key in a range of offsets.
  fileprivate func lastWords(in range: Range<Offset>) -> [[UInt8]: SimulatedLog.Record] {
    var lasts: [[UInt8]: SimulatedLog.Record] = [:]
    for (record, _) in records[Int(range.lowerBound.rawValue)..<min(records.count, Int(range.upperBound.rawValue))] {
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
