public import Model
internal import RecordBatch
internal import SegmentedLog

/// The state of a follower: its leader, and how far the two logs are known to agree.
public struct Following: Hashable, Sendable {
  /// What the follower is currently doing.
  enum Stage: Hashable, Sendable {
    /// Waiting to hear whether the logs agree. The position is what it last sent to the leader; nil if it has yet to
    /// ask.
    case asking(ReplicaPosition?, since: Instant)
    /// Truncating its log, after which it asks again.
    case cutting
    /// Appending batches from the leader; the logs agree up to this replica's end.
    case copying
  }

  /// The broker that leads the partition.
  public let leader: BrokerID
  /// The leader epoch.
  public let epoch: LeaderEpoch
  /// As far as this replica knows, all in-sync replicas have acknowledged everything before this offset.
  ///
  /// `highWatermark <= logEndOffset`
  public internal(set) var highWatermark: Offset
  var stage: Stage
  /// The held offset last reported to the leader.
  var toldHeld: Offset?
  /// The log start last reported to the leader.
  var toldLogStart = Offset.zero
  /// The log start last requested from the log.
  var askedLogStart = Offset.zero
  /// True if the log has been emptied under this leader.
  var hasStartedOver = false

  /// How long to wait for the leader's answer before asking again.
  static let queryTimeout = Duration.milliseconds(500)
}

extension Partition {
  mutating func follow(
    _ leader: BrokerID, _ epoch: LeaderEpoch, _ moment: Moment, into effects: inout [PartitionEffect]
  ) {
    role = .follower(
      Following(leader: leader, epoch: epoch, highWatermark: knownWatermark, stage: .asking(nil, since: moment.instant))
    )
    askLeader(moment, into: &effects)
  }

  /// Sends this replica's position to the leader. Batches are ignored until it has answered.
  mutating func askLeader(_ moment: Moment, into effects: inout [PartitionEffect]) {
    guard case .follower(var following) = role, following.stage != .cutting else { return }
    let position = ReplicaPosition(
      replica: own, leaderEpoch: following.epoch, logEndOffset: log.logEndOffset,
      lastEpoch: moment.history.epochs.latest, heldOffset: held, logStartOffset: log.settledStartOffset)
    following.stage = .asking(position, since: moment.instant)
    following.toldHeld = held
    following.toldLogStart = log.settledStartOffset
    // An earlier request may have been lost with the batches before it.
    following.askedLogStart = .zero
    role = .follower(following)
    effects.append(.askLeader(following.leader, position))
  }

  /// The end of the records that are durable by the topic's `flush` setting.
  public var held: Offset { configuration.flush == .os ? log.writtenEndOffset : log.syncedEndOffset }

  /// Handles the leader's answer, ignoring all but the answer to the latest question. A late one may refer to a log
  /// that has since been truncated and now holds acknowledged records.
  mutating func leaderAnswered(
    _ position: ReplicaPosition, _ answer: FollowerAnswer, _ moment: Moment, into effects: inout [PartitionEffect]
  ) {
    guard case .follower(var following) = role else { return }
    if following.stage == .copying, position.leaderEpoch == following.epoch {
      return leaderStartedOver(at: position, answer, moment, into: &effects)
    }
    guard case .asking(position, _) = following.stage else { return }
    switch answer {
    case .agreed(let highWatermark, let logStart):
      following.stage = .copying
      // The leader distrusts the held offset in questions from a replica it told to start over.
      if following.hasStartedOver, held > .zero { following.toldHeld = nil }
      role = .follower(following)
      learn(highWatermark, logStart, into: &effects)
      tellHeld(into: &effects)
    case .diverged(let epoch, let endOffset, let acknowledged):
      let epochs = moment.history.epochs
      // Without an epoch that low, the logs differ from the first known one on.
      let ownEnd =
        epochs.end(of: epoch, logEndOffset: log.logEndOffset)?.endOffset ?? epochs.entries.first?.startOffset
        ?? log.logStartOffset
      let common = min(ownEnd, endOffset)
      let end = max(common, log.logStartOffset)
      guard end >= min(acknowledged, log.logEndOffset) else {
        return logContradicted(lostAgreement(end, acknowledged), into: &effects)
      }
      // After an unclean election, the logs may agree only on records that are deleted here.
      if common < log.logStartOffset { return startOver(at: .zero, ProducerStates(), following, into: &effects) }
      cut(to: end, following, into: &effects)
    case .beginAt(let offset, let producers): startOver(at: offset, producers, following, into: &effects)
    case .refused:
      // The metadata will name the new leader; until then, this one is asked again periodically.
      break
    }
  }

  /// Handles the answer to a question that was repeated because the first answer was slow. The leader has forgotten what it
  /// was about to send, and resumes at `position` only if it agreed again.
  private mutating func leaderStartedOver(
    at position: ReplicaPosition, _ answer: FollowerAnswer, _ moment: Moment, into effects: inout [PartitionEffect]
  ) {
    guard case .agreed(let highWatermark, let logStart) = answer, position.logEndOffset == log.logEndOffset else {
      return askLeader(moment, into: &effects)
    }
    learn(highWatermark, logStart, into: &effects)
  }

  /// The refusal for a log that has lost acknowledged records. An in-sync replica agrees with its leader on everything
  /// acknowledged, so one of them must have a corrupt epoch history. Truncating would leave the leader with the only
  /// copy.
  private func lostAgreement(_ end: Offset, _ acknowledged: Offset) -> Refusal {
    Refusal(
      .dataCorrupt,
      "the log of \(name) agrees with its leader's only up to offset \(end), but it had everything before "
        + "\(acknowledged) in sync with it")
  }

  private mutating func startOver(
    at offset: Offset, _ producers: ProducerStates, _ following: Following, into effects: inout [PartitionEffect]
  ) {
    var following = following
    following.stage = .cutting
    following.hasStartedOver = true
    following.highWatermark = min(following.highWatermark, offset)
    role = .follower(following)
    isTruncating = true
    effects.append(.emptyLog(beginAt: offset, producers: producers))
  }

  private mutating func cut(to end: Offset, _ following: Following, into effects: inout [PartitionEffect]) {
    guard end < log.logEndOffset else { return }
    var following = following
    following.stage = .cutting
    following.highWatermark = min(following.highWatermark, end)
    role = .follower(following)
    isTruncating = true
    effects.append(.truncateLog(to: end))
  }

  mutating func logTruncated(_ ends: LogEnds, _ moment: Moment, into effects: inout [PartitionEffect]) {
    if endTruncation(ends, moment, into: &effects) { askLeader(moment, into: &effects) }
  }

  /// Handles a truncation postponed because the disk is full. The leader is asked again, but not immediately.
  mutating func truncationDeferred(_ ends: LogEnds, _ moment: Moment, into effects: inout [PartitionEffect]) {
    _ = endTruncation(ends, moment, into: &effects)
  }

  /// Returns true if this replica is still a follower and must ask for its position again.
  private mutating func endTruncation(
    _ ends: LogEnds, _ moment: Moment, into effects: inout [PartitionEffect]
  ) -> Bool {
    log = ends
    isTruncating = false
    if let late = lateAssignment.value.take() {
      assign(late.assignment, late.registration, moment, into: &effects)
      return false
    }
    guard case .follower(var following) = role, following.stage == .cutting else { return false }
    following.highWatermark = min(max(following.highWatermark, ends.logStartOffset), ends.logEndOffset)
    following.stage = .asking(nil, since: moment.instant)
    role = .follower(following)
    return true
  }

  /// Appends batches that continue this replica's log. Anything else means that the two are out of step, so it asks
  /// the leader again.
  mutating func take(_ delivery: ReplicaBatches, _ moment: Moment, into effects: inout [PartitionEffect]) {
    guard case .follower(let following) = role, following.stage == .copying, following.epoch == delivery.leaderEpoch
    else { return }
    // Ignore stale offsets, but not stale batches: the leader has started over and awaits credit for them.
    if delivery.batches.isEmpty, delivery.baseOffset < log.logEndOffset { return }
    // An empty log may start within a batch that was written after an unclean election.
    if moment.history.epochs.latest == nil,
      delivery.batches.contains(where: {
        $0.baseOffset < log.logEndOffset && log.logEndOffset < $0.nextOffset && !$0.isGap
      })
    {
      return startOver(at: .zero, ProducerStates(), following, into: &effects)
    }
    guard isContinuation(delivery, moment.history.epochs.latest) else { return askLeader(moment, into: &effects) }
    for (index, batch) in delivery.batches.enumerated() {
      guard let epoch = batch.leaderEpoch else { return }
      effects.append(
        .append(
          AppendBatch(
            request: delivery.request, index: index, baseOffset: batch.baseOffset, leaderEpoch: epoch,
            logAppendTime: nil, sync: configuration.flush == .os ? .never : .immediately)))
      log.logEndOffset = batch.nextOffset
    }
    learn(delivery.highWatermark, delivery.logStartOffset, into: &effects)
  }

  private func isContinuation(_ delivery: ReplicaBatches, _ latest: LeaderEpoch?) -> Bool {
    guard delivery.baseOffset == log.logEndOffset else { return false }
    var end = delivery.baseOffset
    var latest = latest ?? .zero
    for batch in delivery.batches {
      guard let epoch = batch.leaderEpoch, batch.baseOffset == end, epoch >= latest, epoch <= delivery.leaderEpoch
      else { return false }
      end = batch.nextOffset
      latest = epoch
    }
    return true
  }

  private mutating func learn(_ highWatermark: Offset, _ logStart: Offset, into effects: inout [PartitionEffect]) {
    guard case .follower(var following) = role else { return }
    let moved = min(highWatermark, log.logEndOffset)
    if moved > following.highWatermark {
      following.highWatermark = moved
      role = .follower(following)
      effects.append(.highWatermarkMoved(moved))
    }
    let start = min(logStart, following.highWatermark)
    guard start > max(log.logStartOffset, following.askedLogStart) else { return }
    following.askedLogStart = start
    role = .follower(following)
    effects.append(.moveLogStart(to: start))
  }

  /// Reports to the leader how much is durable here, if that has changed.
  mutating func tellHeld(into effects: inout [PartitionEffect]) {
    guard case .follower(var following) = role, following.stage == .copying,
      following.toldHeld != held || following.toldLogStart != log.settledStartOffset
    else { return }
    following.toldHeld = held
    following.toldLogStart = log.settledStartOffset
    role = .follower(following)
    effects.append(
      .tellLeader(following.leader, leaderEpoch: following.epoch, held: held, logStart: log.settledStartOffset))
  }

  mutating func askAgain(_ moment: Moment, into effects: inout [PartitionEffect]) {
    guard case .follower(let following) = role, case .asking(_, let since) = following.stage,
      moment.instant - since > Following.queryTimeout
    else { return }
    askLeader(moment, into: &effects)
  }
}
