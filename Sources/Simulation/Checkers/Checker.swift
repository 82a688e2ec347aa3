import ClusterMetadata
import Model
import Partition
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

  /// The acknowledged prefix of a partition's log in one era, without gaps.
  private struct Committed {
    /// The era's first leader had no batches before this offset, so nothing is known about them.
    var start = Offset.zero
    var end = Offset.zero
    /// The end of the acknowledged records as of each leader epoch, in order.
    var ends: [(epoch: LeaderEpoch, end: Offset)] = []
    var batches: [Offset: Content] = [:]
    var sequences = ProducerSequences()
  }

  private unowned let world: World
  private var owners: [EpochOwner: BrokerID] = [:]
  private var contents: [EpochPlace: SimulatedLog.Stored] = [:]
  private var committed: [Era: Committed] = [:]
  private var watermarks: [EpochOwner: Offset] = [:]
  private var metadata: [MetadataRecord] = []

  init(_ world: World) { self.world = world }

  /// The end of the acknowledged records. Exclusive.
  func committedEnd(_ place: TopicPartition) -> Offset { committedEnd(world.eras.latest(place)) }

  func committedEnd(_ era: Era) -> Offset { committed[era]?.end ?? .zero }

  /// False from an unclean election until its winner leads.
  func hasBegun(_ era: Era) -> Bool { era.number == 0 || committed[era] != nil }

  // MARK: Leaders

  /// Checks *OneLeaderPerEpoch*, and that a new leader holds every acknowledged record (*AckedIsDurable*).
  func led(_ place: TopicPartition, _ epoch: LeaderEpoch, by broker: BrokerID, _ storage: SimulatedLog) {
    let owner = EpochOwner(place: place, epoch: epoch)
    if let other = owners[owner], other != broker {
      world.violate("OneLeaderPerEpoch", place, "brokers \(other) and \(broker) lead \(place) in epoch \(epoch)")
    }
    owners[owner] = broker
    let era = world.eras[place, epoch]
    if !hasBegun(era) { begin(era, in: epoch, with: storage) }
    // A broker that was paused may take up a leadership late and lack what its successors have acknowledged.
    guard let known = committed[era], let end = known.ends.last(where: { $0.epoch < epoch })?.end else { return }
    guard storage.log.logEndOffset >= end else {
      return world.violate(
        "AckedIsDurable", place,
        "broker \(broker) leads \(place) in epoch \(epoch) with a log that ends at \(storage.log.logEndOffset); "
          + "everything before \(end) was acknowledged before")
    }
    compare(era, storage.batches(from: storage.log.logStartOffset, below: end), at: broker)
    world.cleaningChecker.led(place, in: epoch, by: broker, storage, below: end)
  }

  /// Takes the log of an unclean election's winner as acknowledged.
  private func begin(_ era: Era, in epoch: LeaderEpoch, with storage: SimulatedLog) {
    let end = storage.log.logEndOffset
    let start = storage.batches.first?.header.baseOffset ?? end
    var known = Committed(start: start, end: start, ends: [(epoch, end)])
    var originals: [SimulatedLog.Stored] = []
    while known.end < end {
      guard let written = storage.log.epochs.epoch(at: known.end),
        let batch = contents[EpochPlace(place: era.place, epoch: written, offset: known.end)]
      else { return world.violate("LogsAgree", era.place, "no leader has written the winner's batch at \(known.end)") }
      originals.append(batch)
      note(era.place, batch, in: &known)
    }
    committed[era] = known
    world.cleaningChecker.begin(era, with: storage, originals: originals)
  }

  /// Checks *OffsetsAreDense*, and that each offset has only one content per epoch.
  func appended(_ place: TopicPartition, _ batch: SimulatedLog.Stored, expected: Offset, by broker: BrokerID) {
    let header = batch.header
    guard header.baseOffset == expected, let epoch = header.leaderEpoch else {
      return world.violate(
        "OffsetsAreDense", place, "broker \(broker) put \(expected) of \(place) at \(header.baseOffset)")
    }
    // A cleaned batch differs from the one that was appended.
    guard !header.isCleaned else { return }
    let key = EpochPlace(place: place, epoch: epoch, offset: header.baseOffset)
    if let other = contents.updateValue(batch, forKey: key), other.header.checksum != header.checksum {
      world.violate(
        "OneLeaderPerEpoch", place, "offset \(header.baseOffset) of \(place) has two contents in epoch \(epoch)")
    }
  }

  /// Forgets a batch that its leader's full disk has rejected: no other replica has seen it, so its offset may be reused.
  func gaveUp(_ place: TopicPartition, _ header: RecordBatchHeader) {
    guard let epoch = header.leaderEpoch else { return }
    let key = EpochPlace(place: place, epoch: epoch, offset: header.baseOffset)
    if contents[key]?.header.checksum == header.checksum { contents[key] = nil }
  }

  // MARK: The high watermark

  /// Checks *WatermarkMonotonic*, *LogsAgree* and *IdempotentOnce*. `batches` are those that the watermark has passed.
  func watermark(
    _ place: TopicPartition, _ offset: Offset, in epoch: LeaderEpoch, isLeader: Bool, at broker: BrokerID,
    _ batches: ArraySlice<SimulatedLog.Stored>
  ) {
    let (owner, era) = (EpochOwner(place: place, epoch: epoch), world.eras[place, epoch])
    if isLeader, let before = watermarks.updateValue(offset, forKey: owner), before > offset {
      world.violate("WatermarkMonotonic", place, "it went from \(before) to \(offset) in epoch \(epoch) of \(place)")
    }
    // The winner of an unclean election moves it while it takes up the leadership.
    guard hasBegun(era) else { return }
    compare(era, batches, at: broker)
    var known = committed.removeValue(forKey: era) ?? Committed()
    defer { committed[era] = known }
    for batch in batches where batch.header.baseOffset >= known.end {
      guard batch.header.baseOffset == known.end else {
        return world.violate(
          "OffsetsAreDense", place, "\(place) goes on at \(batch.header.baseOffset) after \(known.end)")
      }
      note(place, batch, in: &known)
      world.groupChecker.passed(place, batch)
      world.cleaningChecker.passed(era, batch)
    }
    if isLeader, known.end > (known.ends.last?.end ?? .zero) {
      if known.ends.last?.epoch == epoch { known.ends.removeLast() }
      known.ends.append((epoch, known.end))
    }
  }

  private func note(_ place: TopicPartition, _ batch: SimulatedLog.Stored, in known: inout Committed) {
    let header = batch.header
    known.batches[header.baseOffset] = Content(header)
    known.end = header.nextOffset
    if let fault = known.sequences.take(header, mayBeginLate: known.start > .zero) {
      world.violate("IdempotentOnce", place, "\(place) has \(fault)")
    }
  }

  private func compare(_ era: Era, _ batches: ArraySlice<SimulatedLog.Stored>, at broker: BrokerID) {
    guard let known = committed[era] else { return }
    for batch in batches where (known.start..<known.end).contains(batch.header.baseOffset) {
      guard isKnown(batch, of: era, in: known) else {
        return world.violate(
          "LogsAgree", era.place,
          "broker \(broker) has another batch at \(batch.header.baseOffset) of \(era.place) than the one that was "
            + "acknowledged")
      }
    }
  }

  /// True if the batch was acknowledged, or is what a cleaning has left of acknowledged batches.
  private func isKnown(_ batch: SimulatedLog.Stored, of era: Era, in known: Committed) -> Bool {
    known.batches[batch.header.baseOffset] == Content(batch.header)
      || batch.header.nextOffset <= known.end && world.cleaningChecker.isLeftOver(batch, of: era)
  }

  // MARK: Clients

  /// Checks an acks=all answer: a high watermark must have passed the batches, starting at `offset` if the answer
  /// contains one.
  func acknowledged(_ place: TopicPartition, in epoch: LeaderEpoch, at offset: Offset?, _ batches: [RecordBatchHeader])
  {
    let known = committed[world.eras[place, epoch]] ?? Committed()
    if let offset, offset < known.start { return }
    var next = offset
    for batch in batches {
      world.fold(UInt64(batch.checksum))
      let content = next.flatMap { known.batches[$0] }
      next = content?.nextOffset
      let isThere = offset == nil ? hasCommitted(batch, in: known) : content?.checksum == batch.checksum
      guard isThere else {
        return world.violate(
          "AckedIsDurable", place,
          "an answer for \(offset.map { "\($0)" } ?? "a duplicate") of \(place) went out before a high "
            + "watermark had passed it")
      }
    }
  }

  /// True if the producer's records up to the end of the batch are committed. They are committed in sequence order.
  private func hasCommitted(_ batch: RecordBatchHeader, in known: Committed) -> Bool {
    guard let stamp = batch.producer, let next = known.sequences.next(of: stamp) else { return known.start > .zero }
    return next > stamp.baseSequence + batch.lastOffsetDelta
  }

  /// Checks an acks=leader answer: it names the offset at which its leader has written the batch.
  func written(_ place: TopicPartition, _ answer: ProduceAcknowledgement, checksum: UInt32) {
    let batch = answer.baseOffset.flatMap { contents[EpochPlace(place: place, epoch: answer.leaderEpoch, offset: $0)] }
    guard batch?.header.checksum != checksum || batch?.header.nextOffset != answer.nextOffset else { return }
    world.violate(
      "OffsetsAreDense", place, "a batch is not before \(answer.nextOffset) of \(place), as its answer says")
  }

  /// Checks that a search by time has found the first record that is recent enough.
  func searched(
    _ place: TopicPartition, for time: Timestamp, below limit: Offset, found: Offset?, in storage: SimulatedLog
  ) {
    world.count(.timeSearches)
    let offsets = storage.log.logStartOffset..<max(limit, storage.log.logStartOffset)
    let first = storage.batches.lazy.filter { $0.header.maxTimestamp >= time }.flatMap(SimulatedLog.records(of:))
      .first { $0.timestamp >= time && offsets.contains($0.offset) }
    guard found != first?.offset else { return }
    let texts = [found, first?.offset].map { $0.map { "offset \($0)" } ?? "nothing" }
    world.violate("TimesAreFound", place, "a search for \(time) in \(place) found \(texts[0]), not \(texts[1])")
  }

  /// Checks that a reader is served only if what it read last is still part of the log.
  func readOn(_ place: TopicPartition, in epoch: LeaderEpoch, after last: LastRead) {
    let era = world.eras[place, epoch]
    guard era.number > world.eras[place, last.epoch].number, !isReadable(last.batch, in: era) else { return }
    world.violate(
      "ReadsAreCommitted", place,
      "a consumer was not told that the batch at \(last.batch.header.baseOffset) of \(place) has been lost")
  }

  /// Checks that a reader is told of lost records only if an unclean election has removed them.
  func toldOfLoss(_ place: TopicPartition, in epoch: LeaderEpoch, _ last: LastRead) {
    world.count(.divergencesTold)
    let era = world.eras[place, epoch]
    let isKept = committed[era]?.batches[last.batch.header.baseOffset] == Content(last.batch.header)
    guard era == world.eras[place, last.epoch] || isKept else { return }
    world.violate(
      "ReadsAreCommitted", place,
      "a consumer was told that the batch at \(last.batch.header.baseOffset) of \(place) has been lost")
  }

  /// Checks *ReadsAreCommitted*.
  func read(_ place: TopicPartition, in epoch: LeaderEpoch, _ batches: [SimulatedLog.Stored]) {
    let era = world.eras[place, epoch]
    for batch in batches where !isReadable(batch, in: era) {
      return world.violate(
        "ReadsAreCommitted", place, "offset \(batch.header.baseOffset) of \(place) was read, but never acknowledged")
    }
  }

  /// What lies before an era's start was acknowledged in an earlier one. A restart brings it back if a full disk has kept
  /// the start from being saved.
  private func isReadable(_ batch: SimulatedLog.Stored, in era: Era) -> Bool {
    let eras = batch.header.baseOffset < committed[era]?.start ?? .zero ? era.withEarlier : [era]
    return eras.contains { isKnown(batch, of: $0, in: committed[$0] ?? Committed()) }
  }

  /// Checks at the end of the run, after healing, that a replica holds every acknowledged record.
  func settled(_ place: TopicPartition, in epoch: LeaderEpoch, at broker: BrokerID, _ storage: SimulatedLog) {
    let era = world.eras[place, epoch]
    guard let known = committed[era] else { return }
    compare(era, storage.batches(from: storage.log.logStartOffset, below: known.end), at: broker)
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
  func committed(_ records: [MetadataRecord], since image: MetadataImage) {
    var changed: [TopicPartition: PartitionState] = [:]
    for record in records {
      switch record {
      case .partitionChanged(let place, let state):
        if let before = changed[place] ?? image.partition(place) {
          check(place, from: before, to: state)
          if let old = before.leader, let new = state.leader, new != old, isReportedCutOff(old, by: new) {
            world.count(.leadersCutOff)
          }
          for broker in state.isr where !before.members.contains(broker) && state.leaderEpoch == before.leaderEpoch {
            joined(place, in: state.leaderEpoch, image.broker(broker))
          }
        }
        changed[place] = state
      case .brokerAvailabilityChanged(_, .fenced): world.count(.fencings)
      default: break
      }
    }
    metadata += records
    world.fold(UInt64(metadata.count))
  }

  private func isReportedCutOff(_ broker: BrokerID, by other: BrokerID) -> Bool {
    guard (world.process(at: .broker(other)) as? BrokerProcess)?.unreachable[broker] != nil else { return false }
    // Otherwise, it has lost its lease.
    let address = Address.broker(broker)
    return !world.network.isCut(from: address, to: .coordinator) && world.process(at: address) != nil
  }

  /// Checks that a replica that joins the in-sync set holds what was acknowledged, unless it is about to report a loss.
  private func joined(_ place: TopicPartition, in epoch: LeaderEpoch, _ broker: Broker?) {
    guard let broker, let process = world.process(at: .broker(broker.id)) as? BrokerProcess,
      process.epoch == broker.epoch, !process.hasDamage(of: place)
    else { return }
    let (held, end) = (
      process.replica(place)?.storage.log.logEndOffset ?? .zero, committedEnd(world.eras[place, epoch])
    )
    guard held < end else { return }
    world.violate(
      "AckedIsDurable", place, "broker \(broker.id) joins the in-sync set of \(place) at \(held), not at \(end)")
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
