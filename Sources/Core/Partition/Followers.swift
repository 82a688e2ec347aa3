public import Model
internal import SegmentedLog

/// The leader's side of replication.
extension Partition {
  /// Compares the follower's log with this one, using the leader epoch of its last batch.
  mutating func followerAsked(
    _ position: ReplicaPosition, _ moment: Moment, into effects: inout [PartitionEffect]
  ) {
    let answer = answer(to: position, moment.history)
    effects.append(.answerFollower(position, answer))
    guard case .leader(var leadership) = role else { return }
    switch answer {
    case .agreed:
      followerHolds(
        position.replica, leadership.epoch, leadership.confirmedOffset(at: position), from: position.logStartOffset,
        moment,
        into: &effects)
    case .beginAt:
      leadership.noteToldToStartOver(position)
      role = .leader(leadership)
    case .diverged, .refused: break
    }
  }

  /// Tombstones may only be removed before this offset, which every replica known to copy this log has reached. Nil if
  /// there is no such replica.
  ///
  /// A replica that has not been heard from in this leadership, because it is dead or cut off, does not hold tombstones
  /// back. If it returns behind removed tombstones, it starts over with an empty log.
  public var tombstonesEnd: Offset? {
    if case .leader(let leadership) = role { leadership.leastHeld } else { nil }
  }

  private func answer(to position: ReplicaPosition, _ history: LogHistory) -> FollowerAnswer {
    let epochs = history.epochs
    if let refusal = notLeader() ?? epochMismatch(position.leaderEpoch) { return .refused(refusal) }
    guard case .leader(let leadership) = role, leadership.replicas.contains(position.replica.broker) else {
      return .refused(
        Refusal(.ineligibleReplica, "broker \(position.replica.broker) has no replica of \(name)"))
    }
    // Copying starts at a batch boundary, so it may include records before the log start; the follower drops them
    // again.
    guard position.logEndOffset >= log.keptStartOffset else { return startOver(history) }
    // The follower may hold deleted records whose tombstones have already been removed here.
    let mayHoldDeleted =
      position.logEndOffset > log.logStartOffset && position.logEndOffset < history.tombstonesRemovedEnd
    guard !mayHoldDeleted || leadership.knows(position) else { return startOver(history) }
    // Batches that are not written yet may still be discarded, so no follower may rely on them. One that has none of this
    // leadership's is compared only with what came before it.
    let reliedOnEnd = position.lastEpoch ?? .zero < leadership.epoch ? leadership.startOffset : log.logEndOffset
    guard min(position.logEndOffset, reliedOnEnd) <= log.writtenEndOffset else {
      return .refused(
        Refusal(
          .leaderNotAvailable,
          "broker \(broker) has written \(name) up to \(log.writtenEndOffset) so far, not to \(position.logEndOffset)"))
    }
    let agreed = FollowerAnswer.agreed(
      highWatermark: leadership.highWatermark, logStartOffset: log.logStartOffset)
    guard let lastEpoch = position.lastEpoch else {
      // A log without batches cannot diverge. But if it starts beyond where this leadership began, there was an unclean
      // election, and the records in between were never deleted.
      let latestStart = max(leadership.startOffset, log.keptStartOffset)
      return position.logEndOffset <= latestStart ? agreed : startOver(history)
    }
    let acknowledged = leadership.inSync.committed.contains(position.replica.broker) ? leadership.highWatermark : .zero
    guard let own = epochs.end(of: lastEpoch, logEndOffset: log.logEndOffset) else {
      // The epoch is older than this log's history, or newer than its last epoch.
      guard let latest = epochs.latest, lastEpoch > latest else { return startOver(history) }
      return .diverged(epoch: latest, endOffset: log.logEndOffset, acknowledged: acknowledged)
    }
    guard own.epoch == lastEpoch, position.logEndOffset <= own.endOffset else {
      return .diverged(epoch: own.epoch, endOffset: own.endOffset, acknowledged: acknowledged)
    }
    // A damaged follower's last batch may claim an epoch that began only after it.
    if let earlier = epochs.epoch(at: position.logEndOffset - 1), earlier < lastEpoch,
      let own = epochs.end(of: earlier, logEndOffset: log.logEndOffset)
    {
      return .diverged(epoch: earlier, endOffset: own.endOffset, acknowledged: acknowledged)
    }
    return agreed
  }

  /// Tells a follower to start over at this log's start, with the producers that its records will not reveal.
  private func startOver(_ history: LogHistory) -> FollowerAnswer {
    .beginAt(log.keptStartOffset, producers: history.producers.atStart(log.keptStartOffset))
  }

  mutating func followerHolds(
    _ replica: InSyncSet.Member, _ epoch: LeaderEpoch, _ held: Offset, from logStart: Offset, _ moment: Moment,
    into effects: inout [PartitionEffect]
  ) {
    guard var leadership = takeLeadership() else { return }
    let counts = leadership.epoch == epoch && held <= log.logEndOffset && leadership.replicas.contains(replica.broker)
    if counts { leadership.note(replica, holds: held, from: logStart, logEnd: log.logEndOffset, at: moment.instant) }
    role = .leader(consume leadership)
    if counts { inSyncSetChanged(moment, into: &effects) }
  }

  /// True if this replica leads, and no write waits for the follower on `broker`, which may therefore be throttled.
  public func isCatchingUp(_ broker: BrokerID) -> Bool {
    if case .leader(let leadership) = role { !leadership.waits(for: broker) } else { false }
  }

  private var isAwaitingJoiner: Bool {
    if case .leader(let leadership) = role { leadership.isAwaitingJoiner } else { false }
  }

  mutating func watchFollowers(_ moment: Moment, into effects: inout [PartitionEffect]) {
    if isAwaitingJoiner { inSyncSetChanged(moment, into: &effects) }
    guard var leadership = takeLeadership() else { return }
    leadership.repeatProposal(at: moment.instant, into: &effects)
    leadership.growInSyncSet(log, lagMax: Self.replicaLagMax, at: moment.instant, into: &effects)
    // Followers are not to blame for what this replica's disk has not taken yet.
    leadership.shrinkInSyncSet(
      lagMax: Self.replicaLagMax, logEnd: log.writtenEndOffset, at: moment.instant, into: &effects)
    role = .leader(leadership)
    giveUpLateDeletions(at: moment.instant, into: &effects)
  }

  /// Applies the coordinator's answer to a proposal made in `leaderEpoch`.
  mutating func inSyncSetAnswered(
    in leaderEpoch: LeaderEpoch, _ moment: Moment, into effects: inout [PartitionEffect],
    _ apply: (inout Leadership) -> Void
  ) {
    guard case .leader(var leadership) = role, leadership.epoch == leaderEpoch else { return }
    apply(&leadership)
    role = .leader(leadership)
    inSyncSetChanged(moment, into: &effects)
  }

  /// Advances the high watermark first, then proposes followers that have reached it.
  mutating func inSyncSetChanged(_ moment: Moment, into effects: inout [PartitionEffect]) {
    guard var leadership = takeLeadership() else { return }
    leadership.awaitJoiner(at: moment.instant, into: &effects)
    leadership.advanceWatermark(log: log, configuration: configuration, into: &effects)
    leadership.answerDeletions(log, configuration, into: &effects)
    let wasAwaiting = leadership.isAwaitingJoiner
    leadership.growInSyncSet(log, lagMax: Self.replicaLagMax, at: moment.instant, into: &effects)
    let hasJoined = wasAwaiting && !leadership.isAwaitingJoiner
    role = .leader(leadership)
    // What has waited for it must not wait for the coordinator too.
    if hasJoined { inSyncSetChanged(moment, into: &effects) }
  }
}
