internal import Bytes
internal import ClusterMetadata
internal import DiskIO
internal import Model
internal import Observability
internal import Partition
internal import RecordBatch
internal import ReplicaRoster
internal import Runtime
internal import SegmentedLog

/// One replica, on the loop that owns it: its log, its state, and the callers waiting for it. Belongs to that loop.
///
/// `Partition` makes the decisions. This class carries them out and reports the log's progress back.
final class LocalPartition {
  let log: PartitionLog
  let folder: UUID128
  private(set) var state: Partition
  /// The latest metadata: whether other replicas are in sync, and the leader epoch.
  private var hasOthersInSync = false
  private var assignedEpoch = LeaderEpoch.zero
  let lane: BrokerLane
  /// Batches waiting to be appended, and the caller to answer.
  struct Append {
    /// The batches; nil once the log has them, so that waiting for replicas does not hold on to memory.
    var write: BatchesToAppend?
    let caller: any AppendCaller
    let part: Int
    let arrived: Instant
    /// When it stops waiting for its producer's earlier writes.
    var until: Instant
  }
  private var appends = OpenRequests<Append>()
  private var deletions: [RequestID: (Result<Offset, Refusal>) -> Void] = [:]
  /// The lane's turn in which this replica is visited next; `.max` if the passing of time changes nothing for it.
  private(set) var visitTurn = Int.max
  /// The lane's turns of the last event, append, read and change of role.
  private var eventTurn = 0
  private var appendTurn = Int.min
  private var readTurn = 0
  private var roleTurn = 0
  /// The number of bytes to read after a crash, as last reported to the lane.
  private var reportedBytesSinceCheckpoint = 0
  private var early = EarlyWrites()
  /// When this replica was last read from while it was a follower.
  private var readAsFollower: Instant?
  /// True while it does not follow its leader, because its disk hangs.
  private var isSuspended = false
  /// True while it grants its leader no credit, because its disk takes no writes. It still learns of deletions.
  private(set) var awaitsRoom = false
  private static let readersPatience = Duration.seconds(30)
  /// For this many turns after an event, it is visited every turn if there are other replicas.
  private static let restlessTurns = 3
  /// It rests after this many quiet turns. The number is high enough that a partition written to every other second,
  /// one of thousands, does not have to reallocate its buffers each time.
  private static let turnsToRest = 10
  /// Nil while no reader has waited since the last rest.
  private var readers: Waiters?
  private var ownerProxy: LogOwnerProxy?

  init(
    _ opened: OpenedLog, in folder: UUID128, on lane: BrokerLane, of broker: BrokerID, _ assignment: ReplicaAssignment
  ) {
    self.folder = folder
    self.lane = lane
    log = PartitionLog(opened, on: lane.disk)
    state = Partition(
      id: assignment.place, topic: assignment.topic, broker: broker, configuration: assignment.configuration,
      log: log.ends, highWatermark: log.highWatermark)
    ownerProxy = LogOwnerProxy(self)
    log.owner = ownerProxy
    update(assignment)
  }

  var place: TopicPartition { state.id }

  /// The loop that owns this replica.
  var loop: EventLoop { lane.loop }

  /// Decoded records of this loop's readers.
  var readAhead: ReadAhead { lane.readAhead }

  /// Counts bytes given to readers.
  func countRead(_ bytes: Int) { lane.metrics.bytesOut.add(bytes) }

  /// How long a reader should rest after a read: only if it has much more to read and others need the processor.
  func rest(afterReading read: LogRead) -> Duration {
    guard log.has(ReplayThrottle.bytesBehindMin, after: read.next) else { return .zero }
    return lane.replayThrottle.rest(
      afterReading: read.batches.count, at: loop.now, writtenBytes: lane.writtenBytes, waited: processorWait)
  }

  /// Applies the latest metadata.
  func update(_ assignment: ReplicaAssignment) {
    hasOthersInSync = assignment.state.isr.count > 1
    assignedEpoch = assignment.state.leaderEpoch
    log.configuration = LogConfiguration(assignment.configuration)
    handle(.configurationChanged(assignment.configuration))
    change(to: assignment.partition, as: assignment.registration)
  }

  /// Gives up the replica's role. Waiting callers are woken and find out.
  func resign() {
    guard let epoch = state.knownEpoch else { return }
    defer {
      lane.replication.forget(place)
      wakeAll()
    }
    change(
      to: PartitionAssignment(
        leader: nil, leaderEpoch: epoch, partitionEpoch: state.partitionEpoch ?? .zero, replicas: [], isr: []),
      as: state.own.epoch)
  }

  private func change(to assignment: PartitionAssignment, as registration: BrokerEpoch) {
    changeRole(by: .roleAssigned(assignment, as: registration))
  }

  /// Handles an event with which a leadership may begin or end.
  private func changeRole(by event: PartitionEvent) {
    let old = state.leaderEpoch
    let now = wallClock()
    let effects = take(event, at: now)
    let isOther = state.leaderEpoch != old
    // First clean up after the old role, then perform the effects of the new one.
    if isOther { lane.replication.forget(place) }
    perform(effects, at: now)
    guard isOther else { return }
    roleTurn = lane.visitTurn
    for write in early.takeAll() { tryAgain(write) }
    if old != nil { wakeAll() }
  }

  // MARK: Appending

  /// Appends all of the batches or none, and answers as `acks` demands. The batches' bytes are kept, not copied.
  func append(_ write: BatchesToAppend, at now: Timestamp, for caller: any AppendCaller, part: Int = 0) {
    let arrived = loop.now
    add(
      Append(write: write, caller: caller, part: part, arrived: arrived, until: arrived + EarlyWrites.patience), at: now
    )
  }

  /// Begins an append. If the log grew, retries writes of the same producer that had arrived too early.
  private func add(_ append: Append, at now: Timestamp) {
    let end = state.log.logEndOffset
    begin(append, at: now)
    guard !early.isEmpty, state.log.logEndOffset > end, let producer = append.write?.numberedBy else { return }
    for write in early.take(of: producer.id) { tryAgain(write) }
  }

  private func refused(_ append: Append, _ refusal: Refusal) {
    guard refusal.isSequenceGap, let producer = append.write?.numberedBy else {
      return append.caller.appended(append.part, .failure(refusal))
    }
    let write = EarlyWrites.Write(append: append, producer: producer, refusal: refusal)
    if loop.now >= append.until { refuse(write) } else if !early.add(write) { write.turnAway() }
  }

  /// Tells a producer that earlier writes are missing, but only once it is certain that no other broker leads by now,
  /// or can come to lead with them.
  private func refuse(_ write: EarlyWrites.Write) {
    lane.whenUpToDate { [self] isUpToDate in
      guard isUpToDate, isToldToLead, case .leader(let leadership) = state.role, leadership.isFollowedByAll else {
        let message = "\(write.refusal.message) here, but another replica may have more"
        return write.answer(.failure(Refusal(.leaderNotAvailable, message)))
      }
      write.answer(.failure(write.refusal))
    }
  }

  /// True if this lane's metadata agrees that this broker leads, in the same epoch.
  private var isToldToLead: Bool {
    guard case .leader(let leadership) = state.role, let told = lane.image.partition(place) else { return false }
    return told.leaderEpoch == leadership.epoch && told.leader == state.broker
  }

  private func tryAgain(_ write: EarlyWrites.Write) { add(write.append, at: wallClock()) }

  private func begin(_ append: Append, at now: Timestamp) {
    guard let write = append.write else { return }
    if let refusal = objection(to: write) { return refused(append, refusal) }
    if write.writerEpoch != nil, let least = lane.image.writerEpochMin(of: place) {
      handle(.writersFenced(below: least))
    }
    let id = appends.insert(append)
    handle(
      .produceReceived(
        ProduceBatches(
          request: id, batches: write.headers, acks: write.acks, leaderEpoch: write.leaderEpoch,
          writerEpoch: write.writerEpoch)),
      with: write.batches, at: now)
    appends.change(id) { $0.write = nil }
  }

  /// The reason why the log cannot take the batches at the moment, if there is one.
  private func objection(to write: BatchesToAppend) -> Refusal? {
    if isBeingHandedOver {
      return Refusal(.leaderNotAvailable, "\(state.name) is being handed over to another broker")
    }
    if case .failed(let failure) = log.state { return report(failure) }
    return lackOfRoom(for: write)
  }

  /// True if another broker is about to lead. No new writes are begun, so that none is left unfinished.
  private var isBeingHandedOver: Bool {
    (lane.isHandingOver && hasOthersInSync || lane.transfers.contains(place)) && state.leaderEpoch != nil
  }

  /// True if a caller still waits for a write to a partition that is being handed over.
  var hasUnfinishedWrites: Bool { isBeingHandedOver && !appends.isEmpty }

  /// True if all of the log is as durable as the topic demands.
  var holdsAll: Bool { state.held == log.logEndOffset }

  /// True if the partition has just been written to, and `next` transfers leadership away from a working leader.
  func isHandedOver(in next: PartitionState) -> Bool {
    guard lane.visitTurn < appendTurn + Self.restlessTurns, let leader = state.leader, next.leader ?? leader != leader
    else { return false }
    return next.isr.contains(leader) || !next.hasReplica(on: leader)
  }

  /// Handles an event. `batches` holds the bytes of its batches.
  private func handle(
    _ event: PartitionEvent, with batches: SmallArray<ByteSlice> = .none, at now: Timestamp = wallClock()
  ) {
    perform(take(event, at: now), with: batches, at: now)
  }

  private func take(_ event: PartitionEvent, at now: Timestamp) -> [PartitionEffect] {
    eventTurn = lane.visitTurn
    if visitTurn > eventTurn + 1 { visitTurn = lane.visit(self, in: 1) }
    return decide(event, at: now)
  }

  private func decide(_ event: PartitionEvent, at now: Timestamp) -> [PartitionEffect] {
    // Effects can lead to further events, so several lists may be in use.
    var effects = lane.spareEffects.popLast() ?? []
    // The `Moment` must not outlive the call: it holds parts of the log, which an append would then have to copy.
    state.handle(
      event, at: Moment(timestamp: now, instant: loop.now, history: log.history), into: &effects)
    return effects
  }

  private func perform(
    _ effects: consuming [PartitionEffect], with batches: SmallArray<ByteSlice> = .none, at now: Timestamp
  ) {
    var batches = batches
    for index in effects.indices { perform(effects[index], with: &batches, at: now) }
    effects.empty()
    lane.spareEffects.append(effects)
  }

  private func perform(_ effect: PartitionEffect, with batches: inout SmallArray<ByteSlice>, at now: Timestamp) {
    switch effect {
    case .append(let batch): if !batches.isEmpty, !append(batch, batches[batch.index], at: now) { batches = .none }
    case .acknowledge(let id, let acknowledgement):
      if let append = appends.remove(id) { append.caller.appended(append.part, .success(acknowledgement)) }
    case .recordsDeleted(let id, let start): deletions.removeValue(forKey: id)?(.success(start))
    case .refuse(let id, let refusal):
      if let append = appends.remove(id) { refused(append, refusal) }
      deletions.removeValue(forKey: id)?(.failure(refusal))
    case .highWatermarkMoved(let offset):
      log.highWatermark = offset
      lane.replication.logGrew(self)
      readers?.callThrottled(on: loop)
    case .proposeInSyncSet(let proposal): lane.proposals.add(proposal, for: place, of: state.own)
    case .hurryFollowers: lane.replication.logGrew(self)
    case .answerFollower(let position, let answer): lane.replication.answer(position, answer, for: self)
    case .askLeader(let leader, let position):
      awaitsRoom = cannotCatchUp
      if !isSuspended { lane.replication.ask(leader, position, for: self) }
    case .tellLeader(let leader, let epoch, let held, let logStart):
      lane.replication.tell(leader, leaderEpoch: epoch, held: held, logStart: logStart, for: self)
    case .stopFeed: lane.replication.forget(place)
    case .syncLog: log.syncNow()
    case .truncateLog(let end): log.truncate(to: end) { [weak self] in self?.logTruncated($0.map { _ in () }) }
    case .emptyLog(let start, let producers):
      log.restart(at: start, producers: producers, now: now) { [weak self] in self?.logTruncated($0) }
    case .moveLogStart(let start): log.deleteRecords(before: start) { _ in }
    case .reportDamage(let refusal): contradicted(refusal)
    }
  }

  /// Reports the replica as damaged, because its log contradicts itself or the leader's. Wakes waiting callers.
  private func contradicted(_ refusal: Refusal) {
    lane.replication.forget(place)
    lane.health.damaged(place, ReplicaDamage(refusal, leaderEpoch: assignedEpoch, registration: state.own.epoch))
    for write in early.takeAll() { refuse(write) }
    wakeAll()
  }

  /// Returns false if the log has refused the batch, so that later batches must be skipped too.
  private func append(_ batch: AppendBatch, _ bytes: ByteSlice, at now: Timestamp) -> Bool {
    do throws(LogFailure) {
      let appended = try log.append(
        bytes, leaderEpoch: batch.leaderEpoch, sync: batch.sync, now: now, logAppendTime: batch.logAppendTime,
        isCopy: state.leaderEpoch == nil)
      precondition(appended.baseOffset == batch.baseOffset, "the log and the partition disagree on its end")
      lane.metrics.bytesIn.add(bytes.count)
      lane.writtenBytes += bytes.count
      appendTurn = lane.visitTurn
      return true
    } catch {
      logProgressed(error)
      return false
    }
  }

  // MARK: Time

  /// Does periodic work, in a turn of the lane that this replica has asked for.
  func visit() {
    visitTurn = .max
    log.mend()
    chooseCaching()
    suspendWhileHanging()
    resumeWithRoom()
    if !early.isEmpty, !lane.isStopping, WriteThrottle(of: self).mustWait { early.prolong(at: loop.now) }
    for write in early.takeLate(at: loop.now) { refuse(write) }
    let now = wallClock()
    // Their callers have been answered. Retries would pile up here while too few replicas are in sync.
    let late = appends.ids { $0.until + ProduceOperation.timeoutMax < loop.now }
    if !late.isEmpty { perform(decide(.produceTimedOut(late), at: now), at: now) }
    perform(decide(.timeElapsed, at: now), at: now)
    noteBytesSinceCheckpoint(log.bytesSinceCheckpoint)
    var turns = turnsToVisit
    let turnsToRest = max(eventTurn, readTurn) + Self.turnsToRest - lane.visitTurn
    if turnsToRest > 0 {
      turns = min(turns ?? .max, turnsToRest)
    } else if turns != 1 {
      rest()
      if log.rest() { turns = min(turns ?? .max, Self.turnsToRest) }
      if lane.shedMemory(of: log, in: folder) { turns = 1 }
    }
    // The work above may already have scheduled a visit.
    if let turns, visitTurn == .max { visitTurn = lane.visit(self, in: turns) }
  }

  /// The number of turns until the passing of time may change something; nil if only an event can.
  ///
  /// A leader's time-based decisions all fall within its followers' maximum lag after the last event. While every
  /// follower has everything, there is nothing to decide.
  private var turnsToVisit: Int? {
    let quiet = lane.visitTurn - eventTurn
    if quiet < Self.restlessTurns && hasOtherReplicas || !early.isEmpty || log.needsRepair { return 1 }
    if !deletions.isEmpty || state.hasUnsettledStart || isSuspended { return 1 }
    switch state.role {
    case .leader(let leadership):
      if leadership.inSync.proposal != nil { return 1 }
      guard leadership.replicas.count > 1, quiet <= lagTurns else { return nil }
      return leadership.highWatermark < log.logEndOffset || lane.visitTurn - roleTurn <= lagTurns ? 1 : nil
    case .follower:
      if state.needsTicks || !holdsAll { return 1 }
      // Not every turn, so that it can rest.
      if awaitsRoom { return 2 }
      guard !log.bypassesCache, let readAsFollower else { return nil }
      return Int((readAsFollower + Self.readersPatience - loop.now) / BrokerLane.visitInterval) + 1
    case .leaderless, .failed: return nil
    }
  }

  private var hasOtherReplicas: Bool {
    if case .leader(let leadership) = state.role { leadership.replicas.count > 1 } else { true }
  }

  /// The number of turns after which a lagging follower is certain to be noticed.
  private var lagTurns: Int { Int(Partition.replicaLagMax / BrokerLane.visitInterval) + Self.restlessTurns }

  /// Bypasses the page cache when writing to a follower that nobody reads from.
  private func chooseCaching() {
    guard case .follower = state.role else { return log.bypassesCache = false }
    log.bypassesCache = readAsFollower.map { loop.now - $0 > Self.readersPatience } ?? true
  }

  /// Stops following while the disk hangs. The leader limits what is in flight for all replicas together, so what cannot
  /// be written here would hold up those on other disks.
  private func suspendWhileHanging() {
    let leader: BrokerID? = if case .follower(let following) = state.role { following.leader } else { nil }
    let wasSuspended = isSuspended
    isSuspended = leader != nil && isDiskHanging
    guard let leader, isSuspended != wasSuspended else { return }
    if isSuspended { lane.replication.forget(place) } else { feedInterrupted(leader) }
  }

  private func resumeWithRoom() {
    guard awaitsRoom, !cannotCatchUp else { return }
    awaitsRoom = false
    if let leader = state.leader { feedInterrupted(leader) }
  }

  /// Frees memory that only a busy replica needs.
  private func rest() {
    appends.rest()
    if readers?.isEmpty == true { readers = nil }
    if deletions.isEmpty { deletions = [:] }
    state.rest()
    lane.replication.rest(place)
  }

  /// Takes a checkpoint, so that less has to be read after a crash.
  func takeCheckpoint() {
    log.takeCheckpoint()
    noteBytesSinceCheckpoint(log.bytesSinceCheckpoint)
  }

  /// Called when the replica leaves this lane: there is nothing left to read after a crash.
  func leave() { noteBytesSinceCheckpoint(0) }

  private func noteBytesSinceCheckpoint(_ bytes: Int) {
    lane.noteBytesSinceCheckpoint(place, bytes, before: reportedBytesSinceCheckpoint)
    reportedBytesSinceCheckpoint = bytes
  }

  // MARK: Deleting

  /// Deletes the records before `offset`, or all acknowledged ones if it is nil. Answers with the new first offset once
  /// no in-sync replica has the deleted records any more.
  func deleteRecords(before offset: Offset?, completion: @escaping (Result<Offset, Refusal>) -> Void) {
    let id = appends.makeUntrackedID()
    deletions[id] = completion
    handle(.deletionReceived(id, before: offset))
  }

  // MARK: Followers and their leader

  /// Takes a follower's position. The answer goes out through the lane's replication.
  func followerAsked(_ position: ReplicaPosition) { handle(.followerAsked(position)) }

  /// Notes that a follower holds everything from `logStart` up to `held`.
  func followerHolds(_ replica: InSyncSet.Member, _ epoch: LeaderEpoch, _ held: Offset, from logStart: Offset) {
    handle(.followerHolds(replica, leaderEpoch: epoch, held: held, logStart: logStart))
  }

  /// Takes the coordinator's answer to a proposed in-sync set.
  func inSyncSetAnswered(_ answer: InSyncProposals.Answer) {
    switch answer {
    case .decided(let leaderEpoch, let epoch, let isr):
      handle(.inSyncSetDecided(leaderEpoch: leaderEpoch, epoch, isr))
    case .refused(let proposal): handle(.inSyncSetRefused(proposal))
    }
  }

  /// Takes the leader's answer to the position that this replica reported.
  func leaderAnswered(_ position: ReplicaPosition, _ answer: FollowerAnswer) {
    handle(.leaderAnswered(to: position, answer))
  }

  /// Takes batches from the leader, whose bytes have been checked, or just a new high watermark.
  func leaderDelivered(_ delivery: Delivery) {
    let id = appends.makeUntrackedID()
    handle(
      .batchesReceived(
        ReplicaBatches(
          request: id, leaderEpoch: delivery.leaderEpoch, baseOffset: delivery.baseOffset, batches: delivery.headers,
          highWatermark: delivery.highWatermark, logStartOffset: delivery.logStartOffset)),
      with: delivery.batches)
  }

  /// Asks `leader` again for what follows the log's end, if this replica follows it.
  func feedInterrupted(_ leader: BrokerID) { handle(.feedInterrupted(leader)) }

  // MARK: The log

  func logProgressed(_ failure: LogFailure?) {
    if let failure {
      guard log.state.isUsable else { return fail(report(failure)) }
      handle(.appendsDiscarded(report(failure), log.ends))
    } else {
      handle(.logAdvanced(log.ends))
    }
    // Also after a failure: what came before it may have been written.
    lane.replication.logGrew(self)
  }

  /// Handles a failed compaction. Running out of disk space is harmless here: compaction is retried.
  func compactionFailed(_ failure: LogFailure) {
    guard failure.isTransient else {
      report(failure)
      return
    }
    lane.logger.once(
      key: "compaction \(logKey(of: failure))", .warning, "log not compacted",
      ["partition": "\(place)", "cause": "\(failure)"])
  }

  /// The end of the range in which tombstones may be removed: all replicas that copy this log hold it.
  var tombstonesEnd: Offset? { state.tombstonesEnd }

  /// A role assigned during the truncation begins now.
  private func logTruncated(_ result: Result<Void, LogFailure>) {
    switch result {
    case .success: changeRole(by: .logTruncated(log.ends))
    case .failure(let failure) where failure.isTransient:
      report(failure)
      changeRole(by: .truncationDeferred(log.ends))
    case .failure(let failure): fail(report(failure))
    }
  }

  /// Logs a failure of the log, tells the coordinator if it is permanent, and returns the refusal for callers.
  @discardableResult func report(_ failure: LogFailure) -> Refusal {
    if case .deleted(let offset) = failure { return outOfRange(offset) }
    if case .closed = failure { return failure.refusal(state.name) }
    // That is back-pressure, and no error of the log.
    if case .overloaded = failure { return failure.refusal(state.name) }
    lane.metrics.logErrors.add()
    lane.logger.once(
      key: "log \(logKey(of: failure))", .error, "log failed", ["partition": "\(place)", "cause": "\(failure)"])
    let refusal = failure.refusal(state.name)
    switch failure {
    case .disk: lane.health.failed(folder, failure)
    case .diskFull: lane.health.full(folder, failure)
    case .damaged(let file, _, _):
      reportDamage(refusal, upTo: LogFile(name: file)?.segment?.base ?? max(log.logEndOffset - 1, .zero))
    case .undecodable, .unsupportedVersion, .wrongFolder, .outOfDescriptors, .outOfMemory, .overloaded, .deleted,
      .closed:
      break
    }
    return refusal
  }

  private func reportDamage(_ refusal: Refusal, upTo offset: Offset? = nil) {
    let end = OffsetAndEpoch(lastEpoch: log.epochs.latest, endOffset: log.logEndOffset)
    let damage = ReplicaDamage(refusal, end: end, leaderEpoch: assignedEpoch, registration: state.own.epoch)
    lane.health.damaged(place, damage, upTo: offset)
  }

  /// Asks for a log in the wrong folder to be replaced. It stays in use only if others rely on it.
  func misplaced(_ refusal: Refusal, in partition: PartitionState) {
    assignedEpoch = partition.leaderEpoch
    reportDamage(refusal)
    if case .failed = state.role { return }
    if !partition.members.contains(state.broker) { fail(refusal) }
  }

  /// Has the files that a reader opens closed at the next rest.
  func noteRead() {
    readTurn = lane.visitTurn
    if visitTurn == .max { visitTurn = lane.visit(self, in: Self.turnsToRest) }
  }

  /// The bounds for reading from `offset`.
  ///
  /// An offset beyond the log's end does not exist if this broker leads. But once its lease has expired, another broker
  /// may lead and have more.
  func bounds(from offset: Offset, mayFollow: Bool) throws(Refusal) -> ReadBounds {
    if mayFollow, case .follower = state.role {
      readAsFollower = loop.now
      log.bypassesCache = false
      if visitTurn == .max { visitTurn = lane.visit(self, in: turnsToVisit ?? 1) }
    }
    if offset < log.logEndOffset { noteRead() }
    do { return try state.bounds(from: offset, mayFollow: mayFollow) } catch {
      guard isBeyondEnd(offset, error), !lane.lease.holds else { throw error }
      throw anotherMayLead(offset)
    }
  }

  /// The bounds for a reader that may come from another broker: a new leader, unknown to this broker, may have given it
  /// the records before `offset`. Only metadata newer than the request can tell that `offset` does not exist.
  func bounds(
    from offset: Offset, mayFollow: Bool, completion: @escaping (Result<ReadBounds, Refusal>) -> Void
  ) {
    let bounds = Result { () throws(Refusal) in try self.bounds(from: offset, mayFollow: mayFollow) }
    guard case .failure(let refusal) = bounds, isBeyondEnd(offset, refusal) else { return completion(bounds) }
    lane.whenUpToDate { [self] isUpToDate in
      guard isUpToDate, isToldToLead else {
        return completion(.failure(anotherMayLead(offset)))
      }
      completion(Result { () throws(Refusal) in try self.bounds(from: offset, mayFollow: mayFollow) })
    }
  }

  private func isBeyondEnd(_ offset: Offset, _ refusal: Refusal) -> Bool {
    refusal.reason == .offsetOutOfRange && offset > log.logEndOffset
  }

  /// Gives up the log. Waiting readers wake and move to another broker.
  private func fail(_ refusal: Refusal) {
    handle(.logFailed(refusal))
    lane.replication.forget(place)
    for write in early.takeAll() { refuse(write) }
    wakeAll()
  }

  // MARK: Waiting

  /// Calls `body` once, when more records are visible or the role has changed.
  func whenChanged(_ body: @escaping () -> Void) -> Waiters.Ticket {
    let readers = readers ?? Waiters()
    self.readers = readers
    return readers.add(body)
  }

  private func wakeAll() { readers?.callAll() }
}
