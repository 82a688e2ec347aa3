import ClusterMetadata
import Model
import RecordBatch
import SegmentedLog

/// Checks the invariants of partitions, independently of the code that has to keep them.
///
/// It sees every append, high watermark change, answer and read as it happens.
final class Checker {
  /// Identifies a record batch.
  struct Content: Hashable {
    let nextOffset: Offset
    let epoch: LeaderEpoch?
    let checksum: UInt32

    init(_ header: RecordBatchHeader) {
      nextOffset = header.nextOffset
      epoch = header.leaderEpoch
      checksum = header.checksum
    }
  }

  private struct EpochPlace: Hashable {
    let place: TopicPartition
    let epoch: LeaderEpoch
    let offset: Offset
  }

  private struct EpochOwner: Hashable {
    let place: TopicPartition
    let epoch: LeaderEpoch
  }

  /// The acknowledged prefix of a partition's log, without gaps.
  private struct Committed {
    var end = Offset.zero
    /// The end of the acknowledged records as of each leader epoch, in order.
    var ends: [(epoch: LeaderEpoch, end: Offset)] = []
    var batches: [Offset: Content] = [:]
    /// The next sequence number of each producer.
    var sequences: [ProducerID: Int32] = [:]
  }

  private unowned let world: World
  private(set) var acknowledged = 0
  private var owners: [EpochOwner: BrokerID] = [:]
  private var contents: [EpochPlace: UInt32] = [:]
  private var committed: [TopicPartition: Committed] = [:]
  private var watermarks: [EpochOwner: Offset] = [:]
  private var metadata: [MetadataRecord] = []

  init(_ world: World) { self.world = world }

  /// The end of the acknowledged records. Exclusive.
  func committedEnd(_ place: TopicPartition) -> Offset { committed[place]?.end ?? .zero }

  // MARK: Leaders

  /// Checks *OneLeaderPerEpoch*, and that a new leader holds every acknowledged record (*AckedIsDurable*).
  func led(_ place: TopicPartition, _ epoch: LeaderEpoch, by broker: BrokerID, _ storage: SimulatedLog) {
    let owner = EpochOwner(place: place, epoch: epoch)
    if let other = owners[owner], other != broker {
      world.violate("OneLeaderPerEpoch", place, "brokers \(other) and \(broker) lead \(place) in epoch \(epoch)")
    }
    owners[owner] = broker
    // A broker that was paused may take up a leadership late and lack what its successors have acknowledged.
    guard let known = committed[place], let end = known.ends.last(where: { $0.epoch < epoch })?.end else { return }
    guard storage.log.logEndOffset >= end else {
      return world.violate(
        "AckedIsDurable", place,
        "broker \(broker) leads \(place) in epoch \(epoch) with a log that ends at \(storage.log.logEndOffset); "
          + "everything before \(end) was acknowledged before")
    }
    compare(place, storage.batches(from: storage.log.logStartOffset, below: end), at: broker)
    world.cleaningChecker.led(place, in: epoch, by: broker, storage, below: end)
  }

  /// Checks *OffsetsAreDense*, and that each offset has only one content per epoch.
  func appended(_ place: TopicPartition, _ header: RecordBatchHeader, expected: Offset, by broker: BrokerID) {
    guard header.baseOffset == expected, let epoch = header.leaderEpoch else {
      return world.violate(
        "OffsetsAreDense", place, "broker \(broker) put \(expected) of \(place) at \(header.baseOffset)")
    }
    // A cleaned batch differs from the one that was appended.
    guard !header.isCleaned else { return }
    let key = EpochPlace(place: place, epoch: epoch, offset: header.baseOffset)
    if let other = contents.updateValue(header.checksum, forKey: key), other != header.checksum {
      world.violate(
        "OneLeaderPerEpoch", place, "offset \(header.baseOffset) of \(place) has two contents in epoch \(epoch)")
    }
  }

  /// Forgets a batch that a full disk has rejected: no other replica has seen it, so its offset may be reused.
  func gaveUp(_ place: TopicPartition, _ header: RecordBatchHeader) {
    guard let epoch = header.leaderEpoch else { return }
    let key = EpochPlace(place: place, epoch: epoch, offset: header.baseOffset)
    if contents[key] == header.checksum { contents[key] = nil }
  }

  // MARK: The high watermark

  /// Checks *WatermarkMonotonic*, *LogsAgree* and *IdempotentOnce*. `batches` are those that the watermark has passed.
  func watermark(
    _ place: TopicPartition, _ offset: Offset, leaderEpoch: LeaderEpoch?, at broker: BrokerID,
    _ batches: ArraySlice<SimulatedLog.Stored>
  ) {
    if let leaderEpoch {
      let owner = EpochOwner(place: place, epoch: leaderEpoch)
      if let before = watermarks.updateValue(offset, forKey: owner), before > offset {
        world.violate(
          "WatermarkMonotonic", place, "it went from \(before) to \(offset) in epoch \(leaderEpoch) of \(place)")
      }
    }
    compare(place, batches, at: broker)
    var known = committed.removeValue(forKey: place) ?? Committed()
    defer { committed[place] = known }
    for batch in batches where batch.header.baseOffset >= known.end {
      guard batch.header.baseOffset == known.end else {
        return world.violate(
          "OffsetsAreDense", place, "\(place) goes on at \(batch.header.baseOffset) behind \(known.end)")
      }
      note(place, batch, in: &known)
    }
    if let leaderEpoch, known.end > (known.ends.last?.end ?? .zero) {
      if known.ends.last?.epoch == leaderEpoch { known.ends.removeLast() }
      known.ends.append((leaderEpoch, known.end))
    }
  }

  private func note(_ place: TopicPartition, _ batch: SimulatedLog.Stored, in known: inout Committed) {
    let header = batch.header
    known.batches[header.baseOffset] = Content(header)
    known.end = header.nextOffset
    world.groupChecker.passed(place, batch)
    world.cleaningChecker.passed(place, batch)
    guard let stamp = header.producer, stamp.baseSequence >= 0 else { return }
    let next = known.sequences[stamp.id] ?? 0
    guard stamp.baseSequence == next else {
      return world.violate(
        "IdempotentOnce", place,
        "producer \(stamp.id) wrote number \(stamp.baseSequence) to \(place) at \(header.baseOffset), where "
          + "\(next) is next")
    }
    known.sequences[stamp.id] = next + header.lastOffsetDelta + 1
  }

  private func compare(_ place: TopicPartition, _ batches: ArraySlice<SimulatedLog.Stored>, at broker: BrokerID) {
    guard let known = committed[place] else { return }
    for batch in batches where batch.header.baseOffset < known.end {
      guard isKnown(batch, of: place, in: known) else {
        return world.violate(
          "LogsAgree", place,
          "broker \(broker) has another batch at \(batch.header.baseOffset) of \(place) than the one that was "
            + "acknowledged")
      }
    }
  }

  /// True if the batch was acknowledged, or is what a cleaning has left of acknowledged batches.
  private func isKnown(_ batch: SimulatedLog.Stored, of place: TopicPartition, in known: Committed) -> Bool {
    known.batches[batch.header.baseOffset] == Content(batch.header)
      || batch.header.nextOffset <= known.end && world.cleaningChecker.isLeftOver(batch, of: place)
  }

  // MARK: Clients

  /// Checks an acks=all answer: every in-sync replica must hold the batches, starting at `offset` if the answer
  /// contains one.
  func acknowledged(_ place: TopicPartition, at offset: Offset?, _ batches: [RecordBatchHeader]) {
    acknowledged += 1
    var next = offset
    for batch in batches {
      world.fold(UInt64(batch.checksum))
      let content = next.flatMap { committed[place]?.batches[$0] }
      next = content?.nextOffset
      let isThere = offset == nil ? hasCommitted(place, batch) : content?.checksum == batch.checksum
      guard isThere else {
        return world.violate(
          "AckedIsDurable", place,
          "an answer for \(offset.map { "\($0)" } ?? "a duplicate") of \(place) went out before all of it was on all "
            + "in-sync replicas")
      }
    }
  }

  /// True if the producer's records up to the end of the batch are committed. They are committed in sequence order.
  private func hasCommitted(_ place: TopicPartition, _ batch: RecordBatchHeader) -> Bool {
    guard let stamp = batch.producer, let next = committed[place]?.sequences[stamp.id] else { return false }
    return next > stamp.baseSequence + batch.lastOffsetDelta
  }

  /// Checks *ReadsAreCommitted*.
  func read(_ place: TopicPartition, _ batches: [SimulatedLog.Stored]) {
    let known = committed[place] ?? Committed()
    for batch in batches where !isKnown(batch, of: place, in: known) {
      return world.violate(
        "ReadsAreCommitted", place, "offset \(batch.header.baseOffset) of \(place) was read, but never acknowledged")
    }
  }

  /// Checks at the end of the run, after healing, that a replica holds every acknowledged record.
  func settled(_ place: TopicPartition, in epoch: LeaderEpoch, at broker: BrokerID, _ storage: SimulatedLog) {
    guard let known = committed[place] else { return }
    compare(place, storage.batches(from: storage.log.logStartOffset, below: known.end), at: broker)
    world.cleaningChecker.led(place, in: epoch, by: broker, storage, below: known.end)
  }
}

// MARK: - Metadata

extension Checker {
  /// Checks that a restarted coordinator has every committed record in its log.
  func restored(_ image: MetadataImage, _ records: [MetadataRecord]) {
    guard records.count >= metadata.count, records.prefix(metadata.count).elementsEqual(metadata) else {
      return world.violate(
        "AckedIsDurable", nil,
        "the coordinator started with \(records.count) records of the metadata, where \(metadata.count) were committed")
    }
    // Records that were written but not yet answered have survived, and count as committed from here on.
    metadata = records
    guard MetadataImage(snapshot: image.records(), endOffset: image.endOffset) == image else {
      return world.violate("LogsAgree", nil, "a snapshot of the metadata gives another image than its records")
    }
  }

  /// Checks metadata records that were committed on top of `image`.
  func committed(_ records: [MetadataRecord], at offset: MetadataOffset, since image: MetadataImage) {
    var changed: [TopicPartition: PartitionState] = [:]
    for record in records {
      switch record {
      case .partitionChanged(let place, let state):
        if let before = changed[place] ?? image.partition(place) { check(place, from: before, to: state) }
        changed[place] = state
      case .brokerAvailabilityChanged(_, .fenced): world.count(.fencings)
      default: break
      }
    }
    metadata += records
    world.fold(UInt64(metadata.count))
  }

  private func check(_ place: TopicPartition, from old: PartitionState, to new: PartitionState) {
    world.trace(place, "the coordinator decides: \(describe(new))")
    if let leader = new.leader, leader != old.leader, old.eligibleLeaders.contains(leader), !old.isr.contains(leader) {
      world.count(.eligibleElections)
    }
    let replicas = new.replicas.map(\.broker)
    let isSound =
      new.leader.map(new.isr.contains) ?? true && !new.isr.isEmpty && new.isr.allSatisfy(replicas.contains)
      && new.eligibleLeaders.allSatisfy { replicas.contains($0) && !new.isr.contains($0) }
    if !isSound { world.violate("OneLeaderPerEpoch", place, "the metadata contradicts itself: \(describe(new))") }
    let isNewer =
      new.epoch > old.epoch && new.leaderEpoch >= old.leaderEpoch
      && (new.leaderEpoch > old.leaderEpoch || new.leader == old.leader)
    if !isNewer {
      world.violate("OneLeaderPerEpoch", place, "from \(describe(old)) the metadata went to \(describe(new))")
    }
  }
}
