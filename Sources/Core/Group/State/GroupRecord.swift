public import Model

/// A change to the groups of a shard, as stored in `__consumer_offsets`.
///
/// Each record has a key, and only the latest record of a key counts; removals are tombstones. Applying a shard's
/// records in order gives its state, whether the log has been compacted or not.
public enum GroupRecord: Hashable, Sendable {
  /// A new owner has taken over the shard. Later writes by earlier owners are rejected.
  case fenced(ShardEpoch, by: GroupCoordinatorID)
  /// A group's metadata changed.
  case groupChanged(GroupID, GroupMetadata)
  /// A group was removed.
  case groupRemoved(GroupID)
  /// A member joined or changed its metadata.
  case memberChanged(GroupID, MemberID, MemberMetadata)
  /// A member was removed.
  case memberRemoved(GroupID, MemberID)
  /// A member's target assignment changed.
  case targetChanged(GroupID, MemberID, Set<TopicPartition>)
  /// A member's target assignment was removed.
  case targetRemoved(GroupID, MemberID)
  /// A member's current assignment changed.
  case assignmentChanged(GroupID, MemberID, MemberAssignment)
  /// A member's current assignment was removed.
  case assignmentRemoved(GroupID, MemberID)
  /// A group committed an offset.
  case offsetCommitted(GroupID, TopicPartition, CommittedOffset)
  /// A committed offset was removed.
  case offsetRemoved(GroupID, TopicPartition)
}

/// The state of a group as a whole.
public struct GroupMetadata: Hashable, Sendable {
  /// Increases whenever the group is rebalanced.
  public var epoch: GroupEpoch
  /// How partitions are assigned to members.
  public var assignor: Assignor
  /// When the group became empty; nil if it has members or never had any.
  public var emptySince: Timestamp?

  /// Creates a group's metadata.
  public init(epoch: GroupEpoch = .zero, assignor: Assignor = .uniform, emptySince: Timestamp? = nil) {
    self.epoch = epoch
    self.assignor = assignor
    self.emptySince = emptySince
  }
}

/// A committed offset, with its metadata.
public struct CommittedOffset: Hashable, Sendable {
  /// The next offset to read.
  public var offset: Offset
  /// The leader epoch in which the last processed record was served, if known.
  public var leaderEpoch: LeaderEpoch?
  /// The one in which it was written, if known.
  public var writtenIn: EpochStart?
  /// Arbitrary text stored by the committer.
  public var metadata: String
  /// When it was committed.
  public var committedAt: Timestamp

  /// Creates a committed offset.
  public init(
    offset: Offset, leaderEpoch: LeaderEpoch? = nil, writtenIn: EpochStart? = nil, metadata: String = "",
    committedAt: Timestamp
  ) {
    self.offset = offset
    self.leaderEpoch = leaderEpoch
    self.writtenIn = writtenIn
    self.metadata = metadata
    self.committedAt = committedAt
  }
}

extension GroupRecord {
  /// Identifies what a record is about. Of several records with the same key, only the latest counts.
  public enum Key: Hashable, Sendable {
    /// The shard's fence.
    case fence
    /// A group's metadata.
    case group(GroupID)
    /// A member's metadata.
    case member(GroupID, MemberID)
    /// A member's target assignment.
    case target(GroupID, MemberID)
    /// A member's current assignment.
    case assignment(GroupID, MemberID)
    /// A committed offset.
    case offset(GroupID, TopicPartition)
  }

  /// The record's key.
  public var key: Key {
    switch self {
    case .fenced: .fence
    case .groupChanged(let group, _), .groupRemoved(let group): .group(group)
    case .memberChanged(let group, let member, _), .memberRemoved(let group, let member): .member(group, member)
    case .targetChanged(let group, let member, _), .targetRemoved(let group, let member): .target(group, member)
    case .assignmentChanged(let group, let member, _), .assignmentRemoved(let group, let member):
      .assignment(group, member)
    case .offsetCommitted(let group, let place, _), .offsetRemoved(let group, let place): .offset(group, place)
    }
  }

  /// True if the record removes its key.
  public var isTombstone: Bool {
    switch self {
    case .groupRemoved, .memberRemoved, .targetRemoved, .assignmentRemoved, .offsetRemoved: true
    case .fenced, .groupChanged, .memberChanged, .targetChanged, .assignmentChanged, .offsetCommitted: false
    }
  }
}
