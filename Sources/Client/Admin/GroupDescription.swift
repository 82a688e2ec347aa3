internal import Messages

/// A consumer group's state.
public enum GroupState: String, Hashable, Sendable {
  /// The group has no members, but may have committed offsets.
  case empty
  /// Partitions are being reassigned.
  case reconciling
  /// Every member has its target assignment.
  case stable
  /// A state unknown to this version of the library.
  case unknown

  init(_ message: NewswireV1.GroupState) {
    self =
      switch message {
      case .empty: .empty
      case .reconciling: .reconciling
      case .stable: .stable
      default: .unknown
      }
  }

  var number: Int32 {
    switch self {
    case .unknown: NewswireV1.GroupState.unspecified.rawValue
    case .empty: NewswireV1.GroupState.empty.rawValue
    case .reconciling: NewswireV1.GroupState.reconciling.rawValue
    case .stable: NewswireV1.GroupState.stable.rawValue
    }
  }
}

/// A group as listed by `listGroups`.
public struct GroupListing: Hashable, Sendable {
  /// The group's name.
  public let name: String
  /// The group's state.
  public let state: GroupState
  /// The number of members.
  public let memberCount: Int32

  init(_ message: NewswireV1.GroupListing) {
    name = message.group
    state = GroupState(message.state)
    memberCount = message.memberCount
  }
}

/// A group in detail.
public struct GroupDescription: Hashable, Sendable {
  /// The group's name.
  public let name: String
  /// The group's state.
  public let state: GroupState
  /// Incremented whenever the members or their subscriptions change.
  public let epoch: Int32
  /// The strategy for assigning partitions to members.
  public let assignor: String
  /// The group's members, ordered by ID.
  public let members: [MemberDescription]
  /// The group's progress, ordered by topic and partition.
  public let progress: [GroupProgress]
  /// The partition of `__consumer_offsets` that stores the group.
  public let shard: Int32
  /// The group coordinator that manages the group.
  public let coordinatorID: Int32

  /// The total lag in records, or nil if the group has no partitions or the lag of any is unknown, as without a leader.
  public var lag: Int64? {
    let known = progress.compactMap(\.lagRecords)
    return known.isEmpty || known.count < progress.count ? nil : known.reduce(0, &+)
  }

  init(_ message: NewswireV1.GroupDescription) {
    name = message.group
    state = GroupState(message.state)
    epoch = message.groupEpoch
    assignor = message.assignor
    members = message.members.map { MemberDescription($0) }
    progress = message.offsets.map { GroupProgress($0) }
    shard = message.shard
    coordinatorID = message.groupCoordinatorID
  }
}

/// A member of a group.
public struct MemberDescription: Hashable, Sendable {
  /// The member's ID.
  public let id: String
  /// The instance ID of a static member; nil for a dynamic one.
  public let instanceID: String?
  /// The member's epoch. Equals the group's epoch once the member has its target assignment.
  public let epoch: Int32
  /// The name that the client chose for itself.
  public let clientID: String
  /// The client's address.
  public let clientAddress: String
  /// The client's rack or zone.
  public let rack: String
  /// The topics that the member subscribes to.
  public let topics: [String]
  /// The partitions currently assigned to the member.
  public let assignment: [TopicPartition]
  /// The partitions that the member will have after the reassignment.
  public let targetAssignment: [TopicPartition]

  init(_ message: NewswireV1.MemberDescription) {
    id = message.memberID
    instanceID = message.instanceID.isEmpty ? nil : message.instanceID
    epoch = message.memberEpoch
    clientID = message.clientID
    clientAddress = message.clientAddress
    rack = message.rack
    topics = message.topics
    assignment = Self.partitions(message.assignment)
    targetAssignment = Self.partitions(message.targetAssignment)
  }

  private static func partitions(_ groups: [NewswireV1.TopicPartitions]) -> [TopicPartition] {
    groups.flatMap { group in group.partitions.map { TopicPartition(group.topic, $0) } }
  }
}

/// A group's progress in one partition.
public struct GroupProgress: Hashable, Sendable {
  /// The partition.
  public let partition: TopicPartition
  /// The member that reads the partition; nil if none does.
  public let memberID: String?
  /// The offset of the next record to read; nil if none has been committed.
  public let committedOffset: Int64?
  /// The end of the readable part of the log; nil if unknown.
  public let logEndOffset: Int64?
  /// The number of records between the committed offset and the end; nil if unknown.
  public let lagRecords: Int64?
  /// The age of the oldest unread record; nil if there is none or its age is unknown.
  public let lagTime: Duration?
  /// When the offset was committed, in milliseconds since 1970; nil if never.
  public let commitTimestamp: Int64?

  init(_ message: NewswireV1.PartitionProgress) {
    partition = TopicPartition(message.topic, message.partition)
    memberID = message.memberID.isEmpty ? nil : message.memberID
    committedOffset = message.committedOffset
    logEndOffset = message.logEndOffset
    lagRecords = message.lagRecords
    lagTime = message.lagTime?.duration
    commitTimestamp = message.commitTimestampMs == 0 ? nil : message.commitTimestampMs
  }
}

/// The effect of an offset reset on one partition.
public struct OffsetChange: Hashable, Sendable {
  /// The partition.
  public let partition: TopicPartition
  /// The previous offset; nil if there was none.
  public let oldOffset: Int64?
  /// The new offset, or with `validateOnly` the one that would be set.
  public let newOffset: Int64
}
