public import Model
public import SegmentedLog

/// The time at which an event is handled, and the log's history at that time.
public struct Moment: Sendable {
  /// The wall-clock time.
  public var timestamp: Timestamp
  /// The monotonic time.
  public var instant: Instant
  /// The log's history.
  public var history: LogHistory

  /// Creates a moment.
  public init(timestamp: Timestamp, instant: Instant, history: LogHistory) {
    self.timestamp = timestamp
    self.instant = instant
    self.history = history
  }
}

/// A replica of a partition on this broker, as a value that makes decisions and does no I/O.
///
/// The log's shell does the work and reports its progress. The partition's owner passes events in and carries out the
/// resulting effects in order.
public struct Partition: Sendable {
  /// The replica's current role.
  public enum Role: Sendable {
    /// Accepts writes and reads.
    case leader(Leadership)
    /// Copies the log of the leader on another broker.
    case follower(Following)
    /// The partition has no leader, or this replica does not know its role yet.
    case leaderless(epoch: LeaderEpoch?)
    /// The log cannot be used, for this reason, until the broker restarts.
    case failed(Refusal)
  }

  /// A follower that has not been caught up for this long leaves the in-sync set.
  public static let replicaLagMax = Duration.seconds(10)

  /// The partition.
  public let id: TopicPartition
  /// The topic's name, used in messages.
  public let topic: TopicName
  /// This broker and its current epoch, which is -1 until it has registered.
  public internal(set) var own: InSyncSet.Member
  /// The replica's current role.
  public internal(set) var role = Role.leaderless(epoch: nil)
  /// The log's current offsets.
  public internal(set) var log: LogEnds
  /// The topic's configuration.
  public internal(set) var configuration: TopicConfiguration
  /// Writers with a lower epoch are fenced. Comes from the metadata, in addition to what the log itself knows.
  var writerEpochMin: Int64?
  /// The newest known partition epoch.
  public internal(set) var partitionEpoch: PartitionEpoch?
  /// True while the log is being truncated; nothing may be appended.
  var isTruncating = false
  /// The newest assignment received during a truncation.
  var lateAssignment = Rare<(assignment: PartitionAssignment, registration: BrokerEpoch)>.none
  private var watermarkBefore: Offset

  /// Creates a replica whose log is open but whose role is not known yet.
  ///
  /// `highWatermark` is what an earlier process knew. A leader with too few replicas in sync has no other way to learn it.
  public init(
    id: TopicPartition, topic: TopicName, broker: BrokerID, configuration: TopicConfiguration, log: LogEnds,
    highWatermark: Offset = .zero
  ) {
    self.id = id
    self.topic = topic
    own = InSyncSet.Member(broker: broker, epoch: BrokerEpoch(-1))
    self.configuration = configuration
    self.log = log
    watermarkBefore = highWatermark
  }

  /// The partition's name for messages.
  public var name: String { "\(topic)-\(id.partition)" }

  /// This broker.
  public var broker: BrokerID { own.broker }

  /// Handles an event at `moment` and appends the resulting effects.
  public mutating func handle(_ event: PartitionEvent, at moment: Moment, into effects: inout [PartitionEffect]) {
    switch event {
    case .roleAssigned(let assignment, let registration): assign(assignment, registration, moment, into: &effects)
    case .writersFenced(let least): writerEpochMin = max(writerEpochMin ?? least, least)
    case .configurationChanged(let configuration): configure(configuration, into: &effects)
    case .produceReceived(let request): produce(request, at: moment, into: &effects)
    case .produceTimedOut(let requests): giveUp(requests, unknownOutcome("the request timed out"), &effects)
    case .logAdvanced(let ends): logAdvanced(ends, into: &effects)
    case .appendsDiscarded(let refusal, let ends): appendsDiscarded(refusal, ends, moment, into: &effects)
    case .deletionReceived(let request, let offset): delete(request, before: offset, moment, into: &effects)
    case .logTruncated(let ends): logTruncated(ends, moment, into: &effects)
    case .truncationDeferred(let ends): truncationDeferred(ends, moment, into: &effects)
    case .logFailed(let refusal): logFailed(refusal, into: &effects)
    case .followerAsked(let position): followerAsked(position, moment, into: &effects)
    case .followerHolds(let replica, let epoch, let held, let start):
      followerHolds(replica, epoch, held, from: start, moment, into: &effects)
    case .inSyncSetDecided(let leaderEpoch, let epoch, let isr):
      inSyncSetAnswered(in: leaderEpoch, moment, into: &effects) { $0.decided(isr, in: epoch) }
    case .inSyncSetRefused(let proposal):
      inSyncSetAnswered(in: proposal.leaderEpoch, moment, into: &effects) { $0.refused(proposal, at: moment.instant) }
    case .leaderAnswered(let position, let answer): leaderAnswered(position, answer, moment, into: &effects)
    case .batchesReceived(let delivery): take(delivery, moment, into: &effects)
    case .feedInterrupted(let leader):
      if case .follower(let following) = role, following.leader == leader { askLeader(moment, into: &effects) }
    case .timeElapsed:
      settleLogStart(into: &effects)
      watchFollowers(moment, into: &effects)
      askAgain(moment, into: &effects)
    }
  }

  /// True if the passage of time alone can have an effect. Otherwise `timeElapsed` changes nothing.
  public var needsTicks: Bool {
    if hasUnsettledStart { return true }
    return switch role {
    case .leader(let leadership): leadership.needsTicks
    case .follower(let following): if case .asking = following.stage { true } else { false }
    case .leaderless, .failed: false
    }
  }

  /// True if the log would start earlier than it should after a power failure.
  public var hasUnsettledStart: Bool { log.settledStartOffset < wantedLogStart }

  /// The log may have refused to move its start while it waited for disk space.
  var wantedLogStart: Offset {
    switch role {
    case .leader(let leadership): max(log.logStartOffset, leadership.askedLogStart)
    case .follower(let following): max(log.logStartOffset, following.askedLogStart)
    case .leaderless, .failed: log.logStartOffset
    }
  }

  /// Frees memory that only a busy replica needs.
  public mutating func rest() {
    guard var leadership = takeLeadership() else { return }
    leadership.rest()
    role = .leader(leadership)
  }

  private mutating func configure(_ new: TopicConfiguration, into effects: inout [PartitionEffect]) {
    // From now on only synced records count as held, and no write may come that would sync the earlier ones.
    if configuration.flush == .os, new.flush != .os { effects.append(.syncLog) }
    configuration = new
  }

  // MARK: Roles

  mutating func assign(
    _ assignment: PartitionAssignment, _ epoch: BrokerEpoch, _ moment: Moment, into effects: inout [PartitionEffect]
  ) {
    if case .failed = role { return }
    if let known = knownEpoch, assignment.leaderEpoch < known { return }
    if let known = partitionEpoch, assignment.partitionEpoch < known { return }
    partitionEpoch = assignment.partitionEpoch
    own = InSyncSet.Member(broker: broker, epoch: epoch)
    if let contradiction = futureEpochRefusal(moment.history.epochs, assignment.leaderEpoch) {
      return logContradicted(contradiction, into: &effects)
    }
    var earlier: Leadership?
    if case .leader(var leadership) = role {
      if assignment.leader == broker, assignment.leaderEpoch == leadership.epoch {
        leadership.change(to: assignment)
        role = .leader(leadership)
        return inSyncSetChanged(moment, into: &effects)
      }
      if assignment.leader == broker {
        earlier = leadership
      } else {
        giveUp(leadership.requests, unknownOutcome("the leadership has ended"), &effects)
        refuseDeletions(Refusal(.leaderNotAvailable, "broker \(broker) no longer leads \(name)"), into: &effects)
      }
    }
    if case .follower(let following) = role, assignment.leader == following.leader,
      assignment.leaderEpoch == following.epoch
    {
      return
    }
    watermarkBefore = knownWatermark
    if isTruncating {
      lateAssignment.value = (assignment, epoch)
      role = .leaderless(epoch: assignment.leaderEpoch)
      return
    }
    switch assignment.leader {
    case broker:
      var leadership = Leadership(assignment, own: own, log: log, highWatermark: watermarkBefore, at: moment.instant)
      if let earlier { leadership.takeOver(earlier) }
      role = .leader(leadership)
      advanceWatermark(into: &effects)
    case let leader?: follow(leader, assignment.leaderEpoch, moment, into: &effects)
    case nil: role = .leaderless(epoch: assignment.leaderEpoch)
    }
  }

  /// As far as this replica knows, all in-sync replicas have acknowledged everything before this offset.
  public var knownWatermark: Offset {
    let known: Offset =
      switch role {
      case .leader(let leadership): leadership.highWatermark
      case .follower(let following): following.highWatermark
      case .leaderless, .failed: watermarkBefore
      }
    return min(max(known, log.logStartOffset), log.logEndOffset)
  }

  /// The newest leader epoch this replica knows; nil also if its log has failed.
  public var knownEpoch: LeaderEpoch? {
    switch role {
    case .leader(let leadership): leadership.epoch
    case .follower(let following): following.epoch
    case .leaderless(let epoch): epoch
    case .failed: nil
    }
  }

  /// The broker that leads, as far as this replica knows.
  public var leader: BrokerID? {
    switch role {
    case .leader: broker
    case .follower(let following): following.leader
    case .leaderless, .failed: nil
    }
  }

  /// The refusal for requests that need the leader; nil if this replica leads.
  func notLeader() -> Refusal? {
    switch role {
    case .leader: return nil
    case .failed(let refusal): return refusal
    case .follower(let following):
      return Refusal(
        .notLeader, "broker \(broker) does not lead \(name); broker \(following.leader) does",
        metadata: ["leader_id": "\(following.leader)", "leader_epoch": "\(following.epoch)"])
    case .leaderless(let epoch):
      let metadata = epoch.map { ["leader_epoch": "\($0)"] } ?? [:]
      return Refusal(.leaderNotAvailable, "\(name) has no leader at the moment", metadata: metadata)
    }
  }

  /// The refusal for a caller whose leader epoch is not the current one.
  func epochMismatch(_ epoch: LeaderEpoch?) -> Refusal? {
    guard let epoch, let present = leaderEpoch else { return nil }
    return epochMismatch(epoch, in: present)
  }

  /// The refusal for a caller whose leader epoch is not `present`.
  func epochMismatch(_ epoch: LeaderEpoch?, in present: LeaderEpoch) -> Refusal? {
    guard let epoch, epoch != present else { return nil }
    let metadata = ["leader_epoch": "\(present)"]
    guard epoch < present else {
      return Refusal(
        .unknownLeaderEpoch, "broker \(broker) leads \(name) in epoch \(present) and does not know \(epoch)",
        metadata: metadata)
    }
    return Refusal(.fencedLeaderEpoch, "\(name) is now in leader epoch \(present), not \(epoch)", metadata: metadata)
  }

  func unknownOutcome(_ cause: String) -> Refusal {
    Refusal(.outcomeUnknown, "the records may or may not be in \(name): \(cause)")
  }

  // MARK: The log's answers

  private mutating func logAdvanced(_ ends: LogEnds, into effects: inout [PartitionEffect]) {
    log = ends
    if var leadership = takeLeadership() {
      leadership.answerWritten(ends, configuration: configuration, into: &effects)
      leadership.advanceWatermark(log: log, configuration: configuration, into: &effects)
      leadership.answerDeletions(log, configuration, into: &effects)
      role = .leader(consume leadership)
    }
    tellHeld(into: &effects)
  }

  /// Moves the leadership out of the role so that its collections are modified in place, not copied. The caller must
  /// put it back.
  mutating func takeLeadership() -> Leadership? {
    guard case .leader = role else { return nil }
    var taken = Role.leaderless(epoch: nil)
    swap(&taken, &role)
    guard case .leader(let leadership) = consume taken else { return nil }
    role = .leaderless(epoch: leadership.epoch)
    return leadership
  }

  private mutating func appendsDiscarded(
    _ refusal: Refusal, _ ends: LogEnds, _ moment: Moment, into effects: inout [PartitionEffect]
  ) {
    log = ends
    if case .leader(let leadership) = role {
      giveUp(leadership.requests(across: ends.logEndOffset), unknownOutcome(refusal.message), &effects)
      giveUp(leadership.requests(beyond: ends.logEndOffset), refusal, &effects)
    }
    if var leadership = takeLeadership() {
      leadership.cut(to: ends.logEndOffset)
      role = .leader(leadership)
    }
    // Deletions are what makes room, so they go on unless their own records are lost.
    refuseDeletions(refusal, into: &effects) { $0.before > ends.logEndOffset }
    logAdvanced(ends, into: &effects)
    // The discarded batches must be fetched again, but not immediately, because the disk is full. An answer to an earlier
    // question would no longer be about this log.
    guard case .follower(var following) = role else { return }
    following.highWatermark = min(following.highWatermark, ends.logEndOffset)
    switch following.stage {
    case .copying, .asking(.some, _): following.stage = .asking(nil, since: moment.instant)
    case .asking(nil, _), .cutting: break
    }
    role = .follower(following)
    // What the leader has in flight for this replica would hold up those on other disks.
    effects.append(.stopFeed(following.leader))
  }

  private mutating func logFailed(_ refusal: Refusal, into effects: inout [PartitionEffect]) {
    // Followers may already have the records, and one of them may soon lead.
    if case .leader(let leadership) = role {
      giveUp(leadership.requests, unknownOutcome(refusal.message), &effects)
    }
    refuseDeletions(refusal, into: &effects)
    // That of its last change of role may lie behind a cut since, and compaction would go beyond what is acknowledged.
    watermarkBefore = knownWatermark
    role = .failed(refusal)
  }

  /// Fails a log that contradicts what is known about it. It is no longer served, and is replaced by a copy from
  /// another replica.
  mutating func logContradicted(_ refusal: Refusal, into effects: inout [PartitionEffect]) {
    logFailed(refusal, into: &effects)
    effects.append(.reportDamage(refusal))
  }

  /// The refusal for a log that contains a later leader epoch than the current one, which no leader can have written.
  /// The checksum of a batch does not cover its epoch.
  func futureEpochRefusal(_ epochs: LeaderEpochHistory, _ present: LeaderEpoch) -> Refusal? {
    guard let latest = epochs.latest, latest > present else { return nil }
    return Refusal(
      .dataCorrupt, "the log of \(name) has records of leader epoch \(latest), but \(present) is the newest")
  }

  /// Advances the high watermark as far as the in-sync replicas allow, and answers the requests waiting for it.
  mutating func advanceWatermark(into effects: inout [PartitionEffect]) {
    guard var leadership = takeLeadership() else { return }
    leadership.advanceWatermark(log: log, configuration: configuration, into: &effects)
    role = .leader(consume leadership)
  }

  private mutating func giveUp(_ requests: [RequestID], _ refusal: Refusal, _ effects: inout [PartitionEffect]) {
    guard case .leader(var leadership) = role else { return }
    for request in leadership.forget(requests) { effects.append(.refuse(request, refusal)) }
    role = .leader(leadership)
  }
}
