import ClusterMetadata
import Model
import Partition
import RecordBatch
import ReplicaRoster
import SegmentedLog

/// A replica on a broker: performs the decisions of `Partition` with a simulated log and simulated messages.
final class BrokerReplica {
  /// A produce request that is waiting for its answer.
  private struct Request {
    let batches: [[UInt8]]
    let completion: ((Result<ProduceAcknowledgement, Refusal>) -> Void)?
  }

  typealias Read = (batches: [SimulatedLog.Stored], bounds: ReadBounds, history: ReadHistory)

  /// The writer of a group shard, which fences writers with lower numbers.
  struct Writer {
    let number: Int64
    /// The leader epoch in which it wrote its fence; nil before that.
    var leaderEpoch: LeaderEpoch?
  }

  let place: TopicPartition
  let folder: UUID128
  private var assignment: ReplicaAssignment
  let storage: SimulatedLog
  private(set) var partition: Partition
  private unowned let broker: BrokerProcess
  private let world: World
  private var effects: [PartitionEffect] = []
  private var requests: [RequestID: Request] = [:]
  private var deletions: [RequestID: (Result<Offset, Refusal>) -> Void] = [:]
  private var nextRequest: UInt64 = 0
  private var intake = ReplicaIntake()
  private lazy var cleaning = SimulatedCleaning(of: self, on: broker, in: world)
  /// The end of the log prefix that has been compared with the acknowledged records.
  private var comparedTo: Offset
  /// The lowest writer number that is not fenced, as far as this replica knows.
  private var knownFence: Int64?

  init(
    _ assignment: ReplicaAssignment, folder: UUID128, on broker: BrokerProcess, storage: SimulatedLog, in world: World
  ) {
    place = assignment.place
    self.assignment = assignment
    self.folder = folder
    self.broker = broker
    self.world = world
    self.storage = storage
    partition = Partition(
      id: place, topic: assignment.topic, broker: broker.id, configuration: assignment.configuration,
      log: storage.log.ends, highWatermark: storage.log.highWatermark)
    world.cleaningChecker.watch(place, assignment.configuration)
    comparedTo = storage.log.logStartOffset
    storage.onGivenUp = { [unowned self] header in
      if header.leaderEpoch == partition.leaderEpoch { self.world.checker.gaveUp(self.place, header) }
      comparedTo = min(comparedTo, header.baseOffset)
    }
    storage.onProgress = { [unowned self] in logProgressed($0) }
  }

  // MARK: What happens to it

  func assign(_ assignment: ReplicaAssignment) {
    self.assignment = assignment
    world.trace(place, "broker \(broker.id) learns \(describe(assignment.state))")
    fenceWriters()
    let wasLeader = partition.leaderEpoch
    if partition.configuration != assignment.configuration { handle(.configurationChanged(assignment.configuration)) }
    handle(.roleAssigned(assignment.partition, as: assignment.registration))
    guard partition.leaderEpoch != wasLeader else { return }
    broker.drop(place)
    if let epoch = partition.leaderEpoch {
      world.count(.leaderChanges)
      world.checker.led(place, epoch, by: broker.id, storage)
    }
  }

  /// Tells the replica of a group shard which writers are fenced.
  func fenceWriters() {
    guard let least = broker.image.writerEpochMin(of: place), knownFence != least else { return }
    knownFence = least
    handle(.writersFenced(below: least))
  }

  /// Gives up leading or following.
  func resign() {
    guard let epoch = partition.knownEpoch else { return }
    handle(
      .roleAssigned(
        PartitionAssignment(
          leader: nil, leaderEpoch: epoch, partitionEpoch: partition.partitionEpoch ?? .zero, replicas: [], isr: []),
        as: partition.own.epoch))
  }

  func produce(
    _ batches: [[UInt8]], acks: Acks, by writer: Writer? = nil,
    completion: @escaping (Result<ProduceAcknowledgement, Refusal>) -> Void
  ) {
    guard storage.log.state == .open else {
      return completion(.failure(Refusal(.diskFailed, "the log does not work")))
    }
    nextRequest += 1
    let id = RequestID(nextRequest)
    let headers = batches.compactMap { bytes in bytes.withUnsafeBytes { try? RecordBatchHeader(decoding: $0) } }
    requests[id] = Request(batches: batches, completion: completion)
    handle(
      .produceReceived(
        ProduceBatches(
          request: id, batches: SmallArray(headers), acks: acks, leaderEpoch: writer?.leaderEpoch,
          writerEpoch: writer?.number)))
    world.after(.seconds(5), broker) { [weak self] in self?.handle(.produceTimedOut([id])) }
  }

  /// Deletes the records before `offset`, or all acknowledged ones if it is nil.
  func deleteRecords(before offset: Offset?, completion: @escaping (Result<Offset, Refusal>) -> Void) {
    nextRequest += 1
    let id = RequestID(nextRequest)
    deletions[id] = completion
    handle(.deletionReceived(id, before: offset))
  }

  private func deleted(_ request: RequestID, from start: Offset) {
    guard let completion = deletions.removeValue(forKey: request), let epoch = partition.leaderEpoch else { return }
    world.cleaningChecker.deleted(place, before: start, in: epoch)
    completion(.success(start))
  }

  /// The readable batches from `offset` on, for a reader that has read `last` before it. `mayFollow` allows a follower.
  func read(
    from offset: Offset, after last: LastRead? = nil, mayFollow: Bool = false
  ) -> Result<Read, Refusal> {
    do throws(Refusal) {
      guard !partition.mayHaveDiverged else { throw Refusal(.leaderNotAvailable, "the log is being compared") }
      if let last { try checkContinuity(last, before: offset) }
      let bounds = try partition.bounds(from: offset, mayFollow: mayFollow)
      if let last, offset > bounds.logStartOffset { world.checker.readOn(place, in: bounds.leaderEpoch, after: last) }
      let limit = world.wiring.readLimit(bounds, of: partition)
      let batches = Array(try look(from: offset, below: limit))
      world.checker.read(place, in: bounds.leaderEpoch, batches)
      if partition.leaderEpoch == nil {
        world.count(.followerReads)
      } else {
        world.cleaningChecker.served(place, from: offset, by: broker.id, in: bounds.leaderEpoch)
      }
      let history = ReadHistory(servedIn: bounds.leaderEpoch, writtenIn: storage.log.epochs)
      return .success((batches, bounds, history.told(before: batches.last?.header.nextOffset ?? offset)))
    } catch { return .failure(error) }
  }

  private func checkContinuity(_ last: LastRead, before offset: Offset) throws(Refusal) {
    let history = world.wiring.readHistory(last.history)
    guard let refusal = partition.divergence(from: history, before: offset, in: storage.log.epochs) else { return }
    if refusal.metadata["end_offset"] != nil, let epoch = partition.leaderEpoch {
      world.checker.toldOfLoss(place, in: epoch, last)
    }
    throw refusal
  }

  private func look(from offset: Offset, below limit: Offset) throws(Refusal) -> ArraySlice<SimulatedLog.Stored> {
    do throws(LogFailure) {
      return try storage.read(from: offset, below: limit, bytesMax: 4 << 10)
    } catch {
      found(error)
      throw error.refusal(partition.name)
    }
  }

  /// Reports damage to the coordinator after a failed read.
  func found(_ failure: LogFailure) { found(failure, end: storage.reach) }

  private func found(_ failure: LogFailure, end: OffsetAndEpoch) {
    guard case .damaged = failure, storage.disk.isSpoiled else {
      return world.violate("LogsAgree", place, "broker \(broker.id) cannot read its log: \(failure)")
    }
    reportDamage(failure.refusal(partition.name), end: end)
  }

  private func reportDamage(_ refusal: Refusal, end: OffsetAndEpoch) {
    let damage = ReplicaDamage(
      refusal, end: end, leaderEpoch: assignment.state.leaderEpoch, registration: partition.own.epoch)
    broker.directory.report(damage, of: place)
  }

  /// Asks for a log in the wrong folder to be replaced.
  func misplaced(_ refusal: Refusal, _ assignment: ReplicaAssignment) {
    world.count(.replicasMisplaced)
    self.assignment = assignment
    reportDamage(refusal, end: storage.reach)
    if !assignment.state.members.contains(broker.id) { takeOutOfService(refusal) }
  }

  func takeOutOfService(_ refusal: Refusal) {
    if case .failed = partition.role { return }
    handle(.logFailed(refusal))
  }

  func tick() {
    storage.mend()
    if partition.needsTicks { handle(.timeElapsed) } else { partition.rest() }
    cleaning.timeElapsed()
    if world.chance(0.02) { storage.tidy() }
    if world.chance(0.02) { searchByTime() }
  }

  private func searchByTime() {
    guard storage.log.state == .open, !storage.disk.isSpoiled, !partition.mayHaveDiverged,
      let end = partition.visible?.end
    else { return }
    let time = Timestamp(world.timestamp.rawValue - Int64(world.pick(0...20_000)))
    let limit = min(end, storage.log.writtenEnd.offset)
    do throws(LogFailure) {
      let found = try storage.log.timeLookup(time, below: limit)?.perform(on: storage.disk, decompressor: nil)
      world.checker.searched(place, for: time, below: limit, found: found?.offset, in: storage)
    } catch { found(error) }
  }

  func receive(_ message: ReplicationMessage) {
    switch message {
    case .position(let position, let creditBytes):
      broker.outlet(to: position.replica).asked(place, creditBytes: creditBytes)
      handle(.followerAsked(position))
    case .answer(let position, let answer):
      if case .agreed = answer { world.cleaningChecker.keeps(storage, upTo: storage.log.logEndOffset) }
      if intake.answered(position, answer) { handle(.leaderAnswered(to: position, answer)) }
    case .holds(let member, let epoch, let held, let logStart, let creditBytes):
      handle(.followerHolds(member, leaderEpoch: epoch, held: held, logStart: logStart))
      broker.outlet(to: member).creditGiven(place, creditBytes)
    case .stop(let member): broker.outlet(to: member).drop(place)
    case .batches(let epoch, let base, let stored, let highWatermark, let logStart):
      let (base, stored) = following(base, stored)
      let bytes = stored.reduce(0) { $0 + $1.bytes.count }
      guard intake.delivered(bytes, nextOffset: stored.last?.header.nextOffset ?? base) else { return }
      nextRequest += 1
      let id = RequestID(nextRequest)
      requests[id] = Request(batches: stored.map(\.bytes), completion: nil)
      handle(
        .batchesReceived(
          ReplicaBatches(
            request: id, leaderEpoch: epoch, baseOffset: base, batches: SmallArray(stored.map(\.header)),
            highWatermark: highWatermark, logStartOffset: logStart)))
      requests[id] = nil
    }
  }

  /// Shortens a gap batch that overlaps this log. In a leader's cleaned log, one batch without records can cover
  /// offsets that this log still has and others that it lacks.
  private func following(
    _ base: Offset, _ stored: [SimulatedLog.Stored]
  ) -> (Offset, [SimulatedLog.Stored]) {
    let end = partition.log.logEndOffset
    guard let first = stored.first, first.header.isGap, base < end, end < first.header.nextOffset,
      let epoch = first.header.leaderEpoch
    else { return (base, stored) }
    let gap = RecordBatchHeader.gap(end..<first.header.nextOffset, leaderEpoch: epoch)
    let place = LogPosition(offset: end, segment: first.place.segment, position: 0)
    guard let shorter = SimulatedLog.stored(gap, at: place) else { return (base, stored) }
    return (end, [shorter] + stored.dropFirst())
  }

  func handle(_ event: PartitionEvent) {
    let history = world.wiring.history(storage.log.history)
    let moment = Moment(timestamp: broker.timestamp, instant: broker.instant, history: history)
    if case .timeElapsed = event {} else { world.trace(place, "broker \(broker.id) <- \(describe(event))") }
    for event in world.wiring.events(event, to: partition) {
      partition.handle(event, at: moment, into: &effects)
    }
    while !effects.isEmpty {
      let todo = effects
      effects = []
      for effect in todo {
        perform(effect)
        for event in world.wiring.events(after: effect, of: partition) { handle(event) }
      }
    }
  }

  private func logProgressed(_ failure: LogFailure?) {
    guard let failure else {
      handle(.logAdvanced(storage.log.ends))
      return broker.logGrew(self)
    }
    let refusal = failure.refusal(partition.name)
    if storage.log.state.isUsable {
      handle(.appendsDiscarded(refusal, storage.log.ends))
    } else {
      handle(.logFailed(refusal))
      broker.directory.failed(folder)
    }
  }

  // MARK: What it does

  private func perform(_ effect: PartitionEffect) {
    world.trace(place, "broker \(broker.id) -> \(describe(effect))")
    switch effect {
    case .append(let batch): append(batch)
    case .acknowledge(let id, let acknowledgement):
      requests.removeValue(forKey: id)?.completion?(.success(acknowledgement))
    case .recordsDeleted(let id, let start): deleted(id, from: start)
    case .refuse(let id, let refusal):
      requests.removeValue(forKey: id)?.completion?(.failure(refusal))
      deletions.removeValue(forKey: id)?(.failure(refusal))
    case .highWatermarkMoved(let offset):
      storage.log.highWatermark = offset
      watermarkMoved(to: offset)
      broker.logGrew(self)
    case .proposeInSyncSet(let proposal): broker.propose(proposal, for: self)
    case .hurryFollowers: broker.logGrew(self)
    case .answerFollower(let position, let answer):
      broker.outlet(to: position.replica).answer(position, answer, of: self)
    case .askLeader(let leader, let position):
      intake.asked(position)
      broker.send(.position(position, creditBytes: FollowerOutlet.creditBytes), of: place, to: leader)
    case .tellLeader(let leader, let epoch, let held, let logStart):
      let creditBytes = intake.holds(held)
      broker.send(.holds(partition.own, epoch, held, logStart, creditBytes: creditBytes), of: place, to: leader)
    case .stopFeed(let leader): broker.send(.stop(partition.own), of: place, to: leader)
    case .truncateLog(let end):
      world.count(.truncations)
      storage.truncate(to: end, now: broker.timestamp) { [self] in logTruncated($0) }
    case .emptyLog(let start, let producers):
      world.count(.logsEmptied)
      storage.restart(at: start, producers: producers, now: broker.timestamp) { [self] in logTruncated($0) }
    case .syncLog: storage.sync()
    case .moveLogStart(let start):
      if let epoch = partition.leaderEpoch { world.cleaningChecker.startMoved(place, to: start, in: epoch) }
      storage.deleteRecords(before: start, now: broker.timestamp)
    case .reportDamage(let refusal) where storage.disk.mayBeOutdated: reportDamage(refusal, end: .nothing)
    case .reportDamage(let refusal):
      found(.damaged(file: "\(place)", position: nil, finding: refusal.message), end: .nothing)
    }
  }

  private func logTruncated(_ result: Result<Void, LogFailure>) {
    // That can be less than was asked for: a cleaned log may have to start over.
    comparedTo = min(comparedTo, storage.log.logEndOffset)
    switch result {
    case .success: handle(.logTruncated(storage.log.ends))
    case .failure(let failure) where failure.isTransient: handle(.truncationDeferred(storage.log.ends))
    case .failure(let failure):
      if case .damaged = failure { found(failure) }
      handle(.logFailed(failure.refusal(partition.name)))
    }
  }

  private func append(_ batch: AppendBatch) {
    guard let bytes = requests[batch.request]?.batches[batch.index] else { return }
    if case .stalled(let failure) = storage.log.state { return logProgressed(failure) }
    guard storage.log.state == .open else { return }
    do {
      let stored = try storage.append(
        bytes, leaderEpoch: batch.leaderEpoch, sync: batch.sync, now: broker.timestamp)
      world.checker.appended(place, stored, expected: batch.baseOffset, by: broker.id)
      world.fold(UInt64(stored.header.checksum) << 32 | UInt64(truncatingIfNeeded: batch.baseOffset.rawValue))
    } catch { world.violate("OffsetsAreDense", place, "broker \(broker.id) could not append: \(error)") }
  }

  private func watermarkMoved(to offset: Offset) {
    guard let epoch = partition.knownEpoch else { return }
    world.checker.watermark(
      place, offset, in: epoch, isLeader: partition.leaderEpoch != nil, at: broker.id,
      storage.batches(from: comparedTo, below: offset))
    // A follower also hears of batches that its full disk has just refused. Others may take their place.
    comparedTo = max(comparedTo, min(offset, storage.log.logEndOffset))
  }
}

/// A message between brokers about one partition.
enum ReplicationMessage {
  case position(ReplicaPosition, creditBytes: Int)
  case answer(ReplicaPosition, FollowerAnswer)
  case holds(InSyncSet.Member, LeaderEpoch, Offset, Offset, creditBytes: Int)
  case stop(InSyncSet.Member)
  case batches(LeaderEpoch, Offset, [SimulatedLog.Stored], Offset, Offset)
}
