public import Model
public import SegmentedLog

/// What a reader may currently see of a partition.
public struct ReadBounds: Hashable, Sendable {
  /// The exclusive end of the readable records: the high watermark.
  public let limit: Offset
  /// The first readable offset.
  public let logStartOffset: Offset
  /// The leader epoch in which these bounds hold.
  public let leaderEpoch: LeaderEpoch
}

/// What a reader knows about the records before its position. With it, a replica can tell whether an unclean election
/// has replaced them.
public struct ReadHistory: Hashable, Sendable {
  /// The leader epoch in which they were served. A replica that does not know it yet cannot judge.
  public var servedIn: LeaderEpoch?
  /// The leader epochs in which they were written, or the latest of those, or none.
  public var writtenIn: LeaderEpochHistory

  /// Creates a history; by default that of a reader that knows nothing.
  public init(servedIn: LeaderEpoch? = nil, writtenIn: LeaderEpochHistory = LeaderEpochHistory()) {
    self.servedIn = servedIn
    self.writtenIn = writtenIn
  }

  /// The part of a replica's history that a reader at `offset` is told.
  public func told(before offset: Offset) -> ReadHistory {
    ReadHistory(servedIn: servedIn, writtenIn: writtenIn.before(offset, newest: EpochStart.toldMax))
  }
}

extension Partition {
  /// All in-sync replicas have acknowledged everything before this offset. Nil unless this replica leads.
  public var highWatermark: Offset? {
    if case .leader(let leadership) = role { leadership.highWatermark } else { nil }
  }

  /// The epoch in which this replica leads; nil if it does not.
  @inline(never)  // Inlining it into a comparison makes the optimizer of Swift 6.3.1 fail.
  public var leaderEpoch: LeaderEpoch? {
    if case .leader(let leadership) = role { leadership.epoch } else { nil }
  }

  /// The end of what can be read from this replica, and the leader epoch; nil if it neither leads nor follows.
  public var visible: (end: Offset, epoch: LeaderEpoch)? {
    switch role {
    case .leader(let leadership): (leadership.highWatermark, leadership.epoch)
    case .follower(let following): (following.highWatermark, following.epoch)
    case .leaderless, .failed: nil
    }
  }

  /// The bounds for reading from `offset` on. `mayFollow` also allows a follower.
  ///
  /// An offset between the high watermark and the log's end is valid, although there is nothing to read yet. A follower
  /// that has not reached the offset cannot tell whether it is valid.
  public func bounds(from offset: Offset, mayFollow: Bool = false) throws(Refusal) -> ReadBounds {
    let bounds = try offsets(mayFollow: mayFollow)
    if offset > log.logEndOffset, let refusal = notLeader() { throw refusal }
    guard offset >= log.logStartOffset, offset <= log.logEndOffset else {
      throw Refusal(
        .offsetOutOfRange,
        "offset \(offset) is not in \(name), which has offsets \(log.logStartOffset) to \(bounds.limit)",
        metadata: [
          "offset": "\(offset)", "log_start_offset": "\(log.logStartOffset)", "log_end_offset": "\(bounds.limit)",
        ])
    }
    return bounds
  }

  /// The bounds of everything readable. `mayFollow` also allows a follower, up to the high watermark it knows.
  ///
  /// `isComplete` is for callers that need the true end. A new leader refuses it until its high watermark has reached
  /// everything that may have been acknowledged before.
  public func offsets(
    leaderEpoch: LeaderEpoch? = nil, mayFollow: Bool = false, isComplete: Bool = false
  ) throws(Refusal) -> ReadBounds {
    if mayFollow, case .follower(let following) = role, leaderEpoch ?? following.epoch == following.epoch {
      return ReadBounds(
        limit: max(following.highWatermark, log.logStartOffset),
        logStartOffset: log.logStartOffset, leaderEpoch: following.epoch)
    }
    if let refusal = notLeader() ?? epochMismatch(leaderEpoch) { throw refusal }
    guard case .leader(let leadership) = role else { throw unknownOutcome("it has no leader") }
    guard !isComplete || knowsEnd else {
      throw Refusal(
        .leaderNotAvailable,
        "broker \(broker) has just become leader of \(name), and too few replicas are in sync to tell where it ends",
        metadata: tooFewReplicas(leadership)?.metadata ?? [:])
    }
    return ReadBounds(
      limit: leadership.highWatermark, logStartOffset: log.logStartOffset,
      leaderEpoch: leadership.epoch)
  }

  /// The bounds that a new leader will have at least once it knows its end, unless it fails first. For others, their bounds.
  public func provisionalOffsets() throws(Refusal) -> ReadBounds {
    let bounds = try offsets()
    guard case .leader(let leadership) = role else { return bounds }
    return ReadBounds(
      limit: max(bounds.limit, min(leadership.startOffset, log.writtenEndOffset)),
      logStartOffset: bounds.logStartOffset, leaderEpoch: bounds.leaderEpoch)
  }

  /// True for a follower that does not know yet whether its log agrees with its leader's.
  public var mayHaveDiverged: Bool {
    if case .follower(let following) = role { following.stage != .copying } else { false }
  }

  /// False for a new leader that does not yet know how much was acknowledged before its leadership.
  public var knowsEnd: Bool {
    if case .leader(let leadership) = role { leadership.highWatermark >= leadership.startOffset } else { true }
  }

  /// The refusal for a reader at `offset`, if this log with its `epochs` has not got the records that it has read.
  public func divergence(from read: ReadHistory, before offset: Offset, in epochs: LeaderEpochHistory) -> Refusal? {
    let written = read.writtenIn.epoch(at: offset - 1)
    guard let epoch = read.servedIn ?? written, let present = visible?.epoch else { return nil }
    // A follower may have yet to truncate its log, so it leaves the verdict to the leader.
    guard epoch <= present else { return notLeader() ?? epochMismatch(epoch) }
    guard epoch < present else { return nil }
    // This log may have no records of the reader's epoch at all, but older ones that were never replicated.
    let later = epochs.entries.first { $0.epoch > (written ?? epoch) }?.startOffset ?? log.logEndOffset
    let end = min(later, epochs.firstDifference(from: read.writtenIn) ?? later)
    guard end < offset else { return nil }
    return notLeader()
      ?? Refusal(
        .fencedLeaderEpoch,
        "\(name) has lost the records that it had from offset \(end) to \(offset) in epoch \(epoch)",
        metadata: ["end_offset": "\(end)", "leader_epoch": "\(present)"])
  }
}
