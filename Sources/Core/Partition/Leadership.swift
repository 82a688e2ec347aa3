public import Model
internal import SegmentedLog

/// The state of a partition's leader: the in-sync set, the high watermark and the waiting requests.
public struct Leadership: Sendable {
  /// A request whose records are in the log but not yet sufficiently replicated.
  struct Waiting: Hashable, Sendable {
    let request: RequestID
    let acks: Acks
    let baseOffset: Offset?
    let nextOffset: Offset
    /// The epoch in which its last record was written.
    let leaderEpoch: LeaderEpoch
    let maxTimestamp: Timestamp
    /// True if all its records were already in the log.
    let isDuplicate: Bool
    /// The answer once the records are safe, if they were already in the log at an unknown offset.
    let refusal: Refusal?
  }

  /// The state of a follower that has reported its position.
  struct Follower: Sendable {
    let broker: BrokerID
    /// True while the high watermark and deletions wait for it, so that it can join. Fills the broker's padding.
    var isAwaited = false
    /// The epoch of the process that reported it.
    let epoch: BrokerEpoch
    /// The follower holds everything before this offset, on disk or, with `flush=os`, in memory.
    var held: Offset
    /// The follower's log starts at or after this offset, even after a power failure.
    var logStart: Offset
    /// When it last held everything in the leader's log at that time.
    var caughtUpAt: Instant
    /// The log's end at an earlier report. A follower that reaches it was caught up at that time.
    var milestone: (end: Offset, at: Instant)
    /// Since when it has followed the log's end closely. In the future just after a wait for a joiner.
    var closeSince: Instant

    func isCaughtUp(with logEnd: Offset, lagMax: Duration, at now: Instant) -> Bool {
      held >= logEnd || now - caughtUpAt <= lagMax
    }
  }

  /// The leader epoch.
  public let epoch: LeaderEpoch
  /// The end of the log when the leadership began. A follower behind it may lack acknowledged records.
  public private(set) var startOffset: Offset
  /// The replicas that hold everything acknowledged, including this one. Only the coordinator changes it.
  public private(set) var inSync: InSyncSet
  /// The brokers that have a replica, including this one.
  public private(set) var replicas: [BrokerID]
  private var replicationFactor: Int
  /// Only these are proposed. Writes wait for a proposed follower, even a dead one, until the coordinator has answered.
  private var candidates: [InSyncSet.Member]
  /// The first offset not known to be on every in-sync replica. Exclusive.
  ///
  /// `logStartOffset <= highWatermark <= logEndOffset`. Never moves backwards within a leader epoch.
  public private(set) var highWatermark: Offset

  private let own: InSyncSet.Member
  private let beganAt: Instant
  /// So few that searching is faster than hashing.
  private var followers: [Follower] = []
  /// The ends of logs that followers were told to discard.
  private var givenUp: [BrokerID: (epoch: BrokerEpoch, end: Offset)] = [:]
  /// Ordered by offset.
  private var waiting: [Waiting] = []
  private var deletions: [WaitingDeletion] = []
  private var proposedAt = Instant(0)
  private var refusedAt: Instant?
  /// When the log last grew.
  private var grewAt: Instant

  private static let deletionsMax = 100
  /// After a pause of this length, followers are marked as caught up before the log grows.
  private static let growthPause = Duration.milliseconds(100)
  /// A follower is close to the log's end if it was caught up this recently. It then confirms within half of that.
  private static let closeLagMax = Duration.seconds(2)
  /// When the high watermark waits for a follower that has not joined, counted from when it came close.
  private static let joinWait = Duration.seconds(2) ..< .seconds(3)
  /// How long no follower is waited for after a wait in vain.
  private static let joinBackoff = Duration.seconds(10)
  /// How long to wait for the answer to a proposal before repeating it.
  static let proposalTimeout = Duration.seconds(2)
  /// How long to wait after a refusal before making another proposal.
  static let proposalBackoff = Duration.milliseconds(500)

  init(_ assignment: PartitionAssignment, own: InSyncSet.Member, log: LogEnds, highWatermark: Offset, at now: Instant) {
    epoch = assignment.leaderEpoch
    startOffset = log.logEndOffset
    inSync = InSyncSet(assignment)
    replicas = assignment.replicas
    replicationFactor = assignment.replicationFactor
    candidates = assignment.candidates
    self.own = own
    // After an unclean election, it may lie among batches that a full disk will yet refuse.
    self.highWatermark = max(min(highWatermark, log.writtenEndOffset), log.logStartOffset)
    beganAt = now
    grewAt = now
  }

  // MARK: Requests

  /// All waiting requests, ordered by offset.
  var requests: [RequestID] { waiting.map(\.request) }

  func requests(beyond end: Offset) -> [RequestID] { waiting.filter { $0.nextOffset > end }.map(\.request) }

  /// The requests that may have records on both sides of `end`.
  func requests(across end: Offset) -> [RequestID] {
    waiting.filter { $0.nextOffset > end && $0.baseOffset.map { $0 < end } ?? true }.map(\.request)
  }

  mutating func wait(_ request: Waiting) { waiting.append(request) }

  /// Returns false if too many are waiting.
  mutating func wait(_ deletion: WaitingDeletion) -> Bool {
    guard deletions.count < Self.deletionsMax else { return false }
    deletions.append(deletion)
    return true
  }

  /// True if deletions wait for their confirmation.
  var hasDeletions: Bool { !deletions.isEmpty }

  /// Where the waiting deletions want the log to start.
  var askedLogStart: Offset { deletions.reduce(.zero) { max($0, $1.before) } }

  /// Releases the memory of the waiting list when it is empty.
  mutating func rest() { if waiting.isEmpty { waiting = [] } }

  /// True if the passage of time alone can change the state, because followers may fall behind or catch up.
  var needsTicks: Bool { replicas.count > 1 || inSync.proposal != nil }

  /// Takes over the requests waiting in an earlier leadership of this process. Their records are still in the log.
  mutating func takeOver(_ earlier: Leadership) {
    waiting = earlier.waiting
    deletions = earlier.deletions
  }

  /// Removes waiting requests. Returns those that were waiting, in the given order.
  mutating func forget(_ requests: [RequestID]) -> [RequestID] {
    let (given, known) = (Set(requests), Set(self.requests))
    waiting.removeAll { given.contains($0.request) }
    return requests.filter(known.contains)
  }

  /// The log now ends at `end`: records from an earlier leader beyond it were never written here.
  mutating func cut(to end: Offset) { startOffset = min(startOffset, end) }

  // MARK: Who is in sync

  /// The number of replicas that must be in sync before a write with acks=all is acknowledged.
  func insyncReplicasMin(_ configuration: TopicConfiguration) -> Int {
    configuration.insyncReplicasMin(replicationFactor: replicationFactor)
  }

  mutating func change(to assignment: PartitionAssignment) {
    replicas = assignment.replicas
    replicationFactor = assignment.replicationFactor
    candidates = assignment.candidates
    followers.removeAll { !assignment.replicas.contains($0.broker) }
    givenUp = givenUp.filter { assignment.replicas.contains($0.key) }
    inSync.decided(assignment.isr, in: assignment.partitionEpoch)
  }

  mutating func decided(_ isr: [BrokerID], in epoch: PartitionEpoch) { inSync.decided(isr, in: epoch) }

  mutating func refused(_ proposal: InSyncSet.Proposal, at now: Instant) {
    inSync.refused(proposal)
    refusedAt = now
  }

  /// Records that the process `member` holds everything from `logStart` up to `held`. Reports from an earlier process
  /// are discarded.
  mutating func note(
    _ member: InSyncSet.Member, holds held: Offset, from logStart: Offset, logEnd: Offset, at now: Instant
  ) {
    let index = followers.firstIndex { $0.broker == member.broker }
    if let index, followers[index].epoch > member.epoch { return }
    var follower =
      index.flatMap { followers[$0].epoch == member.epoch ? followers[$0] : nil }
      ?? Follower(
        broker: member.broker, epoch: member.epoch, held: held, logStart: logStart, caughtUpAt: beganAt,
        milestone: (logEnd, now), closeSince: now)
    // Within a leader epoch, a process never loses what it holds; a lower value is an older report that arrived late.
    follower.held = max(follower.held, held)
    follower.logStart = max(follower.logStart, logStart)
    if held >= logEnd {
      follower.caughtUpAt = now
      follower.milestone = (logEnd, now)
    } else if held >= follower.milestone.end {
      follower.caughtUpAt = max(follower.caughtUpAt, follower.milestone.at)
      follower.milestone = (logEnd, now)
    }
    if now - follower.caughtUpAt > Self.closeLagMax { follower.closeSince = max(follower.closeSince, now) }
    if let index { followers[index] = follower } else { followers.append(follower) }
  }

  private func follower(on broker: BrokerID) -> Follower? { followers.first { $0.broker == broker } }

  /// Notes that the log is about to grow beyond `end`.
  ///
  /// Followers of an idle log report nothing, so their last report may be older than the permitted lag. Those that
  /// hold everything were caught up until now.
  mutating func logGrows(beyond end: Offset, at now: Instant) {
    defer { grewAt = now }
    guard now - grewAt >= Self.growthPause else { return }
    for index in followers.indices where followers[index].held >= end { followers[index].caughtUpAt = now }
  }

  /// The lowest held offset among followers that have reported; nil if none has.
  var leastHeld: Offset? { followers.map(\.held).min() }

  /// True if the replica at `position` has reported in this leadership and has lost nothing since.
  ///
  /// After a restart, a replica may be back at a log that it had discarded, if the new one had not reached its disk.
  func knows(_ position: ReplicaPosition) -> Bool {
    follower(on: position.replica.broker).map {
      $0.epoch == position.replica.epoch && $0.held <= position.logEndOffset
    } ?? false
  }

  /// Records that the replica at `position` was told to discard its log and start over.
  mutating func noteToldToStartOver(_ position: ReplicaPosition) {
    let (replica, end) = (position.replica, position.logEndOffset)
    let before = givenUp[replica.broker].flatMap { $0.epoch < replica.epoch ? nil : $0 }
    guard before.map({ $0.epoch == replica.epoch && $0.end < end }) ?? true else { return }
    givenUp[replica.broker] = (replica.epoch, end)
  }

  /// The offset that a follower asking from `position` certainly holds. A question about a log that it was told to
  /// discard may arrive after the first one about its new log. Until the new log is longer, only reports sent while
  /// copying raise it.
  func confirmedOffset(at position: ReplicaPosition) -> Offset {
    let (replica, held) = (position.replica, position.heldOffset)
    guard let old = givenUp[replica.broker], old.epoch == replica.epoch, position.logEndOffset <= old.end,
      let known = follower(on: replica.broker), known.epoch == replica.epoch
    else { return held }
    return min(known.held, held)
  }

  /// Decides whether the high watermark waits for a follower that is not in sync. Under steady writes, it would
  /// otherwise have moved on by each report of one that confirms later than the others, which could never join.
  mutating func awaitJoiner(at now: Instant, into effects: inout [PartitionEffect]) {
    guard inSync.committed.count < replicas.count, mayPropose(at: now) else { return stopAwaiting() }
    let wasAwaiting = isAwaitingJoiner
    for index in followers.indices {
      let follower = followers[index]
      followers[index].isAwaited = false
      guard !inSync.committed.contains(follower.broker),
        candidates.contains(InSyncSet.Member(broker: follower.broker, epoch: follower.epoch))
      else { continue }
      let time = now - follower.closeSince
      if time >= Self.joinWait.upperBound {
        followers[index].closeSince = now
      } else if Self.joinWait.contains(time), now - follower.caughtUpAt <= Self.closeLagMax {
        followers[index].isAwaited = true
        if !follower.isAwaited { effects.append(.hurryFollowers) }
      }
    }
    guard wasAwaiting, !isAwaitingJoiner else { return }
    for index in followers.indices { followers[index].closeSince = now + Self.joinBackoff }
  }

  /// True while the high watermark and deletions wait, so that a follower can join.
  var isAwaitingJoiner: Bool { followers.contains(where: \.isAwaited) }

  private mutating func stopAwaiting() {
    for index in followers.indices where followers[index].isAwaited { followers[index].isAwaited = false }
  }

  /// True if the high watermark waits for the follower on `broker`, so that nothing may slow it down.
  func waits(for broker: BrokerID) -> Bool {
    inSync.maximal.contains(broker) || follower(on: broker)?.isAwaited == true
  }

  /// Proposes adding followers that hold everything that may have been acknowledged, and no deleted records: records
  /// deleted on all in-sync replicas must not reappear with a new one.
  mutating func growInSyncSet(
    _ log: LogEnds, lagMax: Duration, at now: Instant, into effects: inout [PartitionEffect]
  ) {
    guard mayPropose(at: now) else { return }
    let fit = candidates.filter { candidate in
      guard let follower = follower(on: candidate.broker), follower.epoch == candidate.epoch,
        !inSync.committed.contains(candidate.broker)
      else { return false }
      // Skips followers that would be removed again immediately.
      return follower.isCaughtUp(with: log.logEndOffset, lagMax: lagMax, at: now)
        && follower.held >= max(highWatermark, startOffset) && follower.logStart >= log.logStartOffset
    }
    guard !fit.isEmpty else { return }
    propose(inSync.committed + fit.map(\.broker), at: now, into: &effects)
    effects.append(.hurryFollowers)
  }

  /// Proposes removing followers that have not been caught up for too long.
  mutating func shrinkInSyncSet(
    lagMax: Duration, logEnd: Offset, at now: Instant, into effects: inout [PartitionEffect]
  ) {
    guard mayPropose(at: now) else { return }
    func isKept(_ broker: BrokerID) -> Bool {
      guard broker != own.broker else { return true }
      guard let follower = follower(on: broker) else { return now - beganAt <= lagMax }
      return follower.isCaughtUp(with: logEnd, lagMax: lagMax, at: now)
    }
    guard !inSync.committed.allSatisfy(isKept) else { return }
    propose(inSync.committed.filter(isKept), at: now, into: &effects)
  }

  private func mayPropose(at now: Instant) -> Bool {
    inSync.proposal == nil && (refusedAt.map { now - $0 > Self.proposalBackoff } ?? true)
  }

  /// A follower that has not reported gets an epoch that no process has: it can stay in the set, but not join it.
  private mutating func propose(_ brokers: [BrokerID], at now: Instant, into effects: inout [PartitionEffect]) {
    let members = brokers.map { broker in
      broker == own.broker
        ? own : InSyncSet.Member(broker: broker, epoch: follower(on: broker)?.epoch ?? BrokerEpoch(-1))
    }
    proposedAt = now
    stopAwaiting()
    effects.append(.proposeInSyncSet(inSync.propose(members, leaderEpoch: epoch)))
  }

  /// Repeats a proposal that has not been answered in time.
  mutating func repeatProposal(at now: Instant, into effects: inout [PartitionEffect]) {
    guard let proposal = inSync.proposal, now - proposedAt > Self.proposalTimeout else { return }
    proposedAt = now
    effects.append(.proposeInSyncSet(proposal))
  }

  // MARK: What may be seen

  /// Advances the high watermark as far as the in-sync set allows, and answers the requests before it. Even if it does
  /// not move, there may be retries of records that have long been safe.
  mutating func advanceWatermark(
    log: LogEnds, configuration: TopicConfiguration, into effects: inout [PartitionEffect]
  ) {
    let safe = safeEnd(log, configuration).map { isAwaitingJoiner ? highWatermark : $0 }
    let reached = safe.map { max(highWatermark, $0, log.logStartOffset) } ?? highWatermark
    if reached > highWatermark {
      highWatermark = reached
      effects.append(.highWatermarkMoved(reached))
    }
    answer(log, configuration, into: &effects) { $0.nextOffset <= reached }
  }

  /// True once all others in the in-sync set have confirmed that their logs agree with this one.
  public var isFollowedByAll: Bool { inSync.maximal.allSatisfy { $0 == own.broker || follower(on: $0) != nil } }

  /// The offset up to which all in-sync replicas hold the log.
  private func safeEnd(_ log: LogEnds, _ configuration: TopicConfiguration) -> Offset? {
    inSyncMin(configuration.flush == .os ? log.writtenEndOffset : log.syncedEndOffset, configuration) { $0.held }
  }

  /// The smallest of `ownOffset` and each follower's `offset` in the maximal in-sync set; nil if the committed set has
  /// too few members or a member's position is unknown.
  private func inSyncMin(_ ownOffset: Offset, _ configuration: TopicConfiguration, offset: (Follower) -> Offset)
    -> Offset?
  {
    guard inSync.committed.count >= insyncReplicasMin(configuration) else { return nil }
    var least = ownOffset
    for replica in inSync.maximal where replica != own.broker {
      guard let follower = follower(on: replica) else { return nil }
      least = min(least, offset(follower))
    }
    return least
  }

  mutating func answerWritten(
    _ log: LogEnds, configuration: TopicConfiguration, into effects: inout [PartitionEffect]
  ) {
    answer(log, configuration, into: &effects) { $0.acks == .leader && $0.nextOffset <= log.writtenEndOffset }
  }

  private mutating func answer(
    _ log: LogEnds, _ configuration: TopicConfiguration, into effects: inout [PartitionEffect],
    where isDone: (Waiting) -> Bool
  ) {
    guard waiting.contains(where: isDone) else { return }
    for request in waiting where isDone(request) {
      if let refusal = request.refusal {
        effects.append(.refuse(request.request, refusal))
      } else {
        effects.append(.acknowledge(request.request, acknowledgement(of: request, log, configuration)))
      }
    }
    waiting.removeAll(where: isDone)
  }

  private func acknowledgement(
    of request: Waiting, _ log: LogEnds, _ configuration: TopicConfiguration
  ) -> ProduceAcknowledgement {
    let others = followers.count { $0.held >= request.nextOffset }
    let othersSynced = configuration.flush == .os ? 0 : others
    return ProduceAcknowledgement(
      baseOffset: request.baseOffset, nextOffset: request.nextOffset, leaderEpoch: request.leaderEpoch,
      maxTimestamp: request.maxTimestamp, replicas: others + 1,
      replicasSynced: othersSynced + (log.syncedEndOffset >= request.nextOffset ? 1 : 0),
      logStartOffset: log.logStartOffset, isDuplicate: request.isDuplicate)
  }

  // MARK: What is deleted

  /// Answers the deletions whose records are gone from all in-sync replicas.
  mutating func answerDeletions(
    _ log: LogEnds, _ configuration: TopicConfiguration, into effects: inout [PartitionEffect]
  ) {
    // A follower that is about to join must reach the log's start too, which the callers' next deletions would move.
    guard !deletions.isEmpty, !isAwaitingJoiner else { return }
    guard let gone = inSyncMin(log.settledStartOffset, configuration, offset: \.logStart) else { return }
    for deletion in deletions where deletion.before <= gone {
      effects.append(.recordsDeleted(deletion.request, logStartOffset: gone))
    }
    deletions.removeAll { $0.before <= gone }
  }

  mutating func refuseDeletions(
    _ refusal: Refusal, into effects: inout [PartitionEffect], where isLost: (WaitingDeletion) -> Bool
  ) {
    for deletion in deletions where isLost(deletion) { effects.append(.refuse(deletion.request, refusal)) }
    deletions.removeAll(where: isLost)
  }
}
