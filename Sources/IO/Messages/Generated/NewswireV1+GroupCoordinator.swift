// swift-format-ignore-file
// Generated from newswire/v1/group_coordinator.proto by Protos/generate.sh. Change that, not this.

public import Bytes
package import CMessages

extension NewswireV1 {
  /// The state of a group.
  public struct GroupState: RawRepresentable, Hashable, Sendable {
    /// The number on the wire; one that is not listed here comes from a newer program.
    public var rawValue: Int32
    /// The value with this number.
    public init(rawValue: Int32) { self.rawValue = rawValue }
    /// Unknown; in a request: any.
    public static let unspecified = Self(rawValue: 0)
    /// It has no members, but may have offsets.
    public static let empty = Self(rawValue: 1)
    /// A rebalance is in progress.
    public static let reconciling = Self(rawValue: 2)
    /// Every member has its target assignment.
    public static let stable = Self(rawValue: 3)
  }

  /// A member's heartbeat.
  public struct HeartbeatRequest: Message {
    /// The group's name, 1 to 255 bytes. The group is created when its first member joins.
    public var group: String = ""
    /// The member's id: any text of 1 to 64 bytes, preferably a new UUID for each start. Two processes with the same id
    /// take turns in fencing each other: the one that has joined last has the partitions.
    public var memberID: String = ""
    /// Makes the member static: a name of 1 to 255 bytes that does not change when the member restarts. A static member
    /// that leaves with epoch -2 gets its partitions back if it rejoins before the session timeout. Empty: a dynamic
    /// member.
    public var instanceID: String = ""
    /// 0 to join or rejoin, -1 to leave, -2 to leave temporarily as a static member; otherwise the epoch of the last
    /// response.
    public var memberEpoch: Int32 = 0
    /// The names of the topics to read, at most 1,000. Required when joining; later, empty means unchanged.
    public var topics: [String] = []
    /// The member's rack or zone: the uniform assignor prefers partitions with a replica there. Empty: none
    /// when joining, unchanged later.
    public var rack: String = ""
    /// How partitions are assigned: "uniform" (the default: as evenly as possible, moving as few as possible) or "range"
    /// (consecutive partitions, with the same numbers of each topic together). The latest choice by any member applies.
    /// Empty: the default when joining, unchanged later.
    public var assignor: String = ""
    /// The partitions that the member is currently reading; complete in every heartbeat. A partition that is no longer
    /// assigned to the member goes to another one only when it is missing here, or after `rebalance_timeout`.
    public var owned: [NewswireV1.TopicPartitions] = []
    /// How long the member may take to give up partitions before it is removed from the group: 1 s to 30 min.
    /// Default, and for 0: 5 min. Only used when joining.
    public var rebalanceTimeout: GoogleProtobuf.Duration? = nil
    /// Hold the call until the assignment changes, for at most this long, and never beyond the heartbeat interval. While
    /// `owned` differs from the assignment, the call is held for at most 0.5 s. Default 0: do not wait. A newer heartbeat
    /// of the same member ends one that is held.
    public var wait: GoogleProtobuf.Duration? = nil
    /// A name that describes the program to people, up to 255 bytes. Only used when joining.
    public var clientID: String = ""

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      group: String = "",
      memberID: String = "",
      instanceID: String = "",
      memberEpoch: Int32 = 0,
      topics: [String] = [],
      rack: String = "",
      assignor: String = "",
      owned: [NewswireV1.TopicPartitions] = [],
      rebalanceTimeout: GoogleProtobuf.Duration? = nil,
      wait: GoogleProtobuf.Duration? = nil,
      clientID: String = ""
    ) {
      self.group = group
      self.memberID = memberID
      self.instanceID = instanceID
      self.memberEpoch = memberEpoch
      self.topics = topics
      self.rack = rack
      self.assignor = assignor
      self.owned = owned
      self.rebalanceTimeout = rebalanceTimeout
      self.wait = wait
      self.clientID = clientID
    }
  }

  /// The member's state in the group.
  public struct HeartbeatResponse: Message {
    /// The member's id.
    public var memberID: String = ""
    /// The epoch to use in the next heartbeat and in commits; -1 or -2 after leaving.
    public var memberEpoch: Int32 = 0
    /// The partitions that the member should read; complete in every response. It must give up all others immediately.
    public var assignment: [NewswireV1.TopicPartitions] = []
    /// The maximum time until the next heartbeat. Default 5 s.
    public var heartbeatInterval: GoogleProtobuf.Duration? = nil
    /// How long the member can go without a heartbeat before its partitions are reassigned. Default 45 s.
    public var sessionTimeout: GoogleProtobuf.Duration? = nil
    /// Increases with every change of the group's members and subscriptions. For people.
    public var groupEpoch: Int32 = 0

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      memberID: String = "",
      memberEpoch: Int32 = 0,
      assignment: [NewswireV1.TopicPartitions] = [],
      heartbeatInterval: GoogleProtobuf.Duration? = nil,
      sessionTimeout: GoogleProtobuf.Duration? = nil,
      groupEpoch: Int32 = 0
    ) {
      self.memberID = memberID
      self.memberEpoch = memberEpoch
      self.assignment = assignment
      self.heartbeatInterval = heartbeatInterval
      self.sessionTimeout = sessionTimeout
      self.groupEpoch = groupEpoch
    }
  }

  /// Asks to commit offsets.
  public struct CommitOffsetsRequest: Message {
    /// The group's name.
    public var group: String = ""
    /// The member that commits. Can be empty only if the group has no members.
    public var memberID: String = ""
    /// The member's epoch; ignored without a member id.
    public var memberEpoch: Int32 = 0
    /// The offsets; at most 10,000.
    public var offsets: [NewswireV1.OffsetToCommit] = []
    /// Numbers the member's commits, from 1; 0: not numbered. A commit that the client has given up can arrive after a
    /// later one. It then does not change the offsets that the later one has committed with success. Numbers are
    /// remembered until another group coordinator takes over the group.
    public var number: Int64 = 0

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      group: String = "",
      memberID: String = "",
      memberEpoch: Int32 = 0,
      offsets: [NewswireV1.OffsetToCommit] = [],
      number: Int64 = 0
    ) {
      self.group = group
      self.memberID = memberID
      self.memberEpoch = memberEpoch
      self.offsets = offsets
      self.number = number
    }
  }

  /// The offset to commit for one partition.
  public struct OffsetToCommit: Message {
    /// The topic's name.
    public var topic: String = ""
    /// The topic's id, 16 bytes; can be given instead of the name.
    public var topicID: [UInt8] = []
    /// The partition.
    public var partition: Int32 = 0
    /// The **next** offset to read: that of the last processed record, plus 1.
    public var offset: Int64 = 0
    /// The `leader_epoch` of the response with the last processed record. Leave it out if that is not known: the next
    /// member names it in ConsumePartition, and an older one would make it take records for lost and go back.
    ///
    /// Nil if it is not there.
    public var leaderEpoch: Int32? = nil
    /// Any text of up to 4,096 bytes, returned with the offset.
    public var metadata: String = ""
    /// The `epochs` that were received last, if any. That of the last processed record is returned with the offset.
    public var epochs: [NewswireV1.EpochStart] = []

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      topic: String = "",
      topicID: [UInt8] = [],
      partition: Int32 = 0,
      offset: Int64 = 0,
      leaderEpoch: Int32? = nil,
      metadata: String = "",
      epochs: [NewswireV1.EpochStart] = []
    ) {
      self.topic = topic
      self.topicID = topicID
      self.partition = partition
      self.offset = offset
      self.leaderEpoch = leaderEpoch
      self.metadata = metadata
      self.epochs = epochs
    }
  }

  /// The results.
  public struct CommitOffsetsResponse: Message {
    /// One for each item of the request, in the same order.
    public var offsets: [NewswireV1.OffsetResult] = []

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      offsets: [NewswireV1.OffsetResult] = []
    ) {
      self.offsets = offsets
    }
  }

  /// The result for one partition.
  public struct OffsetResult: Message {
    /// The topic's name.
    public var topic: String = ""
    /// The topic's id, 16 bytes.
    public var topicID: [UInt8] = []
    /// The partition.
    public var partition: Int32 = 0
    /// Set if it was refused.
    public var error: NewswireV1.ErrorDetail? = nil

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      topic: String = "",
      topicID: [UInt8] = [],
      partition: Int32 = 0,
      error: NewswireV1.ErrorDetail? = nil
    ) {
      self.topic = topic
      self.topicID = topicID
      self.partition = partition
      self.error = error
    }
  }

  /// Asks for committed offsets.
  public struct FetchOffsetsRequest: Message {
    /// The group's name. A group that does not exist has no offsets.
    public var group: String = ""
    /// The topics, each with some of its partitions (none: all), at most 10,000 partitions in total. Empty: all
    /// partitions with a committed offset.
    public var topics: [NewswireV1.TopicPartitions] = []
    /// The member that asks; can be empty.
    public var memberID: String = ""
    /// The member's epoch; ignored without a member id.
    public var memberEpoch: Int32 = 0

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      group: String = "",
      topics: [NewswireV1.TopicPartitions] = [],
      memberID: String = "",
      memberEpoch: Int32 = 0
    ) {
      self.group = group
      self.topics = topics
      self.memberID = memberID
      self.memberEpoch = memberEpoch
    }
  }

  /// The committed offsets.
  public struct FetchOffsetsResponse: Message {
    /// Each requested partition, by topic name and number.
    public var offsets: [NewswireV1.CommittedOffset] = []

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      offsets: [NewswireV1.CommittedOffset] = []
    ) {
      self.offsets = offsets
    }
  }

  /// The committed offset of one partition.
  public struct CommittedOffset: Message {
    /// The topic's name.
    public var topic: String = ""
    /// The topic's id, 16 bytes.
    public var topicID: [UInt8] = []
    /// The partition.
    public var partition: Int32 = 0
    /// The next offset to read.
    ///
    /// Nil if it is not there.
    public var offset: Int64? = nil
    /// The leader epoch committed with it.
    ///
    /// Nil if it is not there.
    public var leaderEpoch: Int32? = nil
    /// The metadata committed with it.
    public var metadata: String = ""
    /// When it was committed; 0 if never.
    public var commitTimestampMs: Int64 = 0
    /// Set if the lookup failed.
    public var error: NewswireV1.ErrorDetail? = nil
    /// To be named in ConsumePartition, with `leader_epoch`.
    public var epochs: [NewswireV1.EpochStart] = []

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      topic: String = "",
      topicID: [UInt8] = [],
      partition: Int32 = 0,
      offset: Int64? = nil,
      leaderEpoch: Int32? = nil,
      metadata: String = "",
      commitTimestampMs: Int64 = 0,
      error: NewswireV1.ErrorDetail? = nil,
      epochs: [NewswireV1.EpochStart] = []
    ) {
      self.topic = topic
      self.topicID = topicID
      self.partition = partition
      self.offset = offset
      self.leaderEpoch = leaderEpoch
      self.metadata = metadata
      self.commitTimestampMs = commitTimestampMs
      self.error = error
      self.epochs = epochs
    }
  }

  /// Asks for a list of groups.
  public struct ListGroupsRequest: Message {
    /// Return only groups in one of these states; empty means any.
    public var states: [NewswireV1.GroupState] = []
    /// Return only groups whose names start with this.
    public var prefix: String = ""
    /// The maximum number of groups in the response. Default and maximum: 1,000.
    public var pageSize: Int32 = 0
    /// The `next_page_token` of the previous response. Empty: start at the beginning.
    public var pageToken: String = ""

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      states: [NewswireV1.GroupState] = [],
      prefix: String = "",
      pageSize: Int32 = 0,
      pageToken: String = ""
    ) {
      self.states = states
      self.prefix = prefix
      self.pageSize = pageSize
      self.pageToken = pageToken
    }
  }

  /// The groups.
  public struct ListGroupsResponse: Message {
    /// The groups, by name.
    public var groups: [NewswireV1.GroupListing] = []
    /// The `page_token` for the next page; empty if this is the last.
    public var nextPageToken: String = ""

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      groups: [NewswireV1.GroupListing] = [],
      nextPageToken: String = ""
    ) {
      self.groups = groups
      self.nextPageToken = nextPageToken
    }
  }

  /// A group in the list.
  public struct GroupListing: Message {
    /// Its name.
    public var group: String = ""
    /// Its state.
    public var state: NewswireV1.GroupState = .init(rawValue: 0)
    /// The number of members.
    public var memberCount: Int32 = 0

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      group: String = "",
      state: NewswireV1.GroupState = .init(rawValue: 0),
      memberCount: Int32 = 0
    ) {
      self.group = group
      self.state = state
      self.memberCount = memberCount
    }
  }

  /// Asks for a description of groups.
  public struct DescribeGroupsRequest: Message {
    /// The groups' names; at least one, at most 100, none of them twice.
    public var groups: [String] = []
    /// Whether to include the log ends and the lag, which requires calls to the partitions' leaders. Default: no.
    public var includeLag: Bool = false

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      groups: [String] = [],
      includeLag: Bool = false
    ) {
      self.groups = groups
      self.includeLag = includeLag
    }
  }

  /// The descriptions.
  public struct DescribeGroupsResponse: Message {
    /// One for each item of the request, in the same order.
    public var groups: [NewswireV1.GroupDescription] = []

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      groups: [NewswireV1.GroupDescription] = []
    ) {
      self.groups = groups
    }
  }

  /// The description of a group.
  public struct GroupDescription: Message {
    /// Its name.
    public var group: String = ""
    /// Its state.
    public var state: NewswireV1.GroupState = .init(rawValue: 0)
    /// Increases with every change of its members and subscriptions.
    public var groupEpoch: Int32 = 0
    /// How its partitions are assigned.
    public var assignor: String = ""
    /// Its members, by id.
    public var members: [NewswireV1.MemberDescription] = []
    /// Its progress, by topic name and partition, in all partitions of the topics in which it has an assignment or offset.
    public var offsets: [NewswireV1.PartitionProgress] = []
    /// The partition of `__consumer_offsets` that stores it.
    public var shard: Int32 = 0
    /// The id of the group coordinator that owns it.
    public var groupCoordinatorID: Int32 = 0
    /// Set if it could not be described. Only its name is then set as well.
    public var error: NewswireV1.ErrorDetail? = nil

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      group: String = "",
      state: NewswireV1.GroupState = .init(rawValue: 0),
      groupEpoch: Int32 = 0,
      assignor: String = "",
      members: [NewswireV1.MemberDescription] = [],
      offsets: [NewswireV1.PartitionProgress] = [],
      shard: Int32 = 0,
      groupCoordinatorID: Int32 = 0,
      error: NewswireV1.ErrorDetail? = nil
    ) {
      self.group = group
      self.state = state
      self.groupEpoch = groupEpoch
      self.assignor = assignor
      self.members = members
      self.offsets = offsets
      self.shard = shard
      self.groupCoordinatorID = groupCoordinatorID
      self.error = error
    }
  }

  /// A member of a group.
  public struct MemberDescription: Message {
    /// Its id.
    public var memberID: String = ""
    /// Its instance id; empty for a dynamic member.
    public var instanceID: String = ""
    /// Its epoch. Equal to the group's once it has its target assignment.
    public var memberEpoch: Int32 = 0
    /// Its client id.
    public var clientID: String = ""
    /// The address from which it has joined, or that of the group coordinator that forwarded the call.
    public var clientAddress: String = ""
    /// Its rack or zone.
    public var rack: String = ""
    /// The topics it is subscribed to.
    public var topics: [String] = []
    /// Its current assignment.
    public var assignment: [NewswireV1.TopicPartitions] = []
    /// Its assignment after the rebalance.
    public var targetAssignment: [NewswireV1.TopicPartitions] = []

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      memberID: String = "",
      instanceID: String = "",
      memberEpoch: Int32 = 0,
      clientID: String = "",
      clientAddress: String = "",
      rack: String = "",
      topics: [String] = [],
      assignment: [NewswireV1.TopicPartitions] = [],
      targetAssignment: [NewswireV1.TopicPartitions] = []
    ) {
      self.memberID = memberID
      self.instanceID = instanceID
      self.memberEpoch = memberEpoch
      self.clientID = clientID
      self.clientAddress = clientAddress
      self.rack = rack
      self.topics = topics
      self.assignment = assignment
      self.targetAssignment = targetAssignment
    }
  }

  /// A group's progress in one partition.
  public struct PartitionProgress: Message {
    /// The topic's name.
    public var topic: String = ""
    /// The topic's id, 16 bytes.
    public var topicID: [UInt8] = []
    /// The partition.
    public var partition: Int32 = 0
    /// The member that reads it; empty if there is none.
    public var memberID: String = ""
    /// The next offset to read.
    ///
    /// Nil if it is not there.
    public var committedOffset: Int64? = nil
    /// The end of the readable records, exclusive.
    ///
    /// Nil if it is not there.
    public var logEndOffset: Int64? = nil
    /// The number of records between `log_end_offset` and the committed offset, or the log's start if that is later or
    /// nothing is committed.
    ///
    /// Nil if it is not there.
    public var lagRecords: Int64? = nil
    /// The age of the first unread record; not set if the lag is 0 or unknown.
    public var lagTime: GoogleProtobuf.Duration? = nil
    /// The metadata committed with the offset.
    public var metadata: String = ""
    /// When it was committed; 0 if never.
    public var commitTimestampMs: Int64 = 0

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      topic: String = "",
      topicID: [UInt8] = [],
      partition: Int32 = 0,
      memberID: String = "",
      committedOffset: Int64? = nil,
      logEndOffset: Int64? = nil,
      lagRecords: Int64? = nil,
      lagTime: GoogleProtobuf.Duration? = nil,
      metadata: String = "",
      commitTimestampMs: Int64 = 0
    ) {
      self.topic = topic
      self.topicID = topicID
      self.partition = partition
      self.memberID = memberID
      self.committedOffset = committedOffset
      self.logEndOffset = logEndOffset
      self.lagRecords = lagRecords
      self.lagTime = lagTime
      self.metadata = metadata
      self.commitTimestampMs = commitTimestampMs
    }
  }

  /// Asks to delete groups.
  public struct DeleteGroupsRequest: Message {
    /// The groups' names; at most 100.
    public var groups: [String] = []
    /// Only validate; change nothing.
    public var validateOnly: Bool = false

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      groups: [String] = [],
      validateOnly: Bool = false
    ) {
      self.groups = groups
      self.validateOnly = validateOnly
    }
  }

  /// The results.
  public struct DeleteGroupsResponse: Message {
    /// One for each item of the request, in the same order.
    public var groups: [NewswireV1.DeletedGroup] = []

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      groups: [NewswireV1.DeletedGroup] = []
    ) {
      self.groups = groups
    }
  }

  /// A group that was deleted, or why it was not.
  public struct DeletedGroup: Message {
    /// Its name.
    public var group: String = ""
    /// Set if it was refused.
    public var error: NewswireV1.ErrorDetail? = nil

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      group: String = "",
      error: NewswireV1.ErrorDetail? = nil
    ) {
      self.group = group
      self.error = error
    }
  }

  /// Asks to delete committed offsets.
  public struct DeleteOffsetsRequest: Message {
    /// The group's name.
    public var group: String = ""
    /// The topics, each with some of its partitions (none: all), at most 10,000 partitions in total. Empty: all
    /// partitions with a committed offset.
    public var topics: [NewswireV1.TopicPartitions] = []
    /// Only validate; change nothing.
    public var validateOnly: Bool = false

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      group: String = "",
      topics: [NewswireV1.TopicPartitions] = [],
      validateOnly: Bool = false
    ) {
      self.group = group
      self.topics = topics
      self.validateOnly = validateOnly
    }
  }

  /// The results.
  public struct DeleteOffsetsResponse: Message {
    /// Each partition whose offset was deleted, or should have been.
    public var offsets: [NewswireV1.OffsetResult] = []

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      offsets: [NewswireV1.OffsetResult] = []
    ) {
      self.offsets = offsets
    }
  }

  /// Asks to reset committed offsets.
  public struct ResetOffsetsRequest: Message {
    /// The group's name. If it does not exist and topics are named, it is created.
    public var group: String = ""
    /// The topics, each with some of its partitions (none: all). Empty: all partitions of the topics in which the group
    /// has offsets.
    public var topics: [NewswireV1.TopicPartitions] = []
    /// The new offset. Required. An offset outside the log is replaced by the log's start or end, whichever is nearer.
    public var to: OneOfTo? = nil
    /// Only return what the result would be; change nothing.
    public var validateOnly: Bool = false

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      group: String = "",
      topics: [NewswireV1.TopicPartitions] = [],
      to: OneOfTo? = nil,
      validateOnly: Bool = false
    ) {
      self.group = group
      self.topics = topics
      self.to = to
      self.validateOnly = validateOnly
    }

    /// The new offset. Required. An offset outside the log is replaced by the log's start or end, whichever is nearer.
    public enum OneOfTo: Hashable, Sendable {
      /// The first available record. Must be true.
      case earliest(Bool)
      /// The end: only new records. Must be true.
      case latest(Bool)
      /// The first record with this timestamp or a later one; the end if there is none.
      case timestampMs(Int64)
      /// This offset.
      case offset(Int64)
      /// The committed offset, or the log's start if there is none, plus this number, which can be negative.
      case shift(Int64)
    }
  }

  /// The new offsets.
  public struct ResetOffsetsResponse: Message {
    /// Each partition, by topic name and number.
    public var offsets: [NewswireV1.ResetOffset] = []

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      offsets: [NewswireV1.ResetOffset] = []
    ) {
      self.offsets = offsets
    }
  }

  /// The old and new offset of one partition.
  public struct ResetOffset: Message {
    /// The topic's name.
    public var topic: String = ""
    /// The topic's id, 16 bytes.
    public var topicID: [UInt8] = []
    /// The partition.
    public var partition: Int32 = 0
    /// The previous offset.
    ///
    /// Nil if it is not there.
    public var oldOffset: Int64? = nil
    /// The new offset; with `validate_only`, what it would be.
    public var newOffset: Int64 = 0
    /// Set if it was refused.
    public var error: NewswireV1.ErrorDetail? = nil

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      topic: String = "",
      topicID: [UInt8] = [],
      partition: Int32 = 0,
      oldOffset: Int64? = nil,
      newOffset: Int64 = 0,
      error: NewswireV1.ErrorDetail? = nil
    ) {
      self.topic = topic
      self.topicID = topicID
      self.partition = partition
      self.oldOffset = oldOffset
      self.newOffset = newOffset
      self.error = error
    }
  }

  /// Manages consumer groups. Any group coordinator accepts any call and forwards it to the owner of the group.
  ///
  /// A member takes only a few lines of code:
  /// - Choose a member id, and call Heartbeat with epoch 0 and the topics.
  /// - Read the partitions assigned by the response, and commit offsets regularly.
  /// - Call Heartbeat again within the heartbeat interval, with the epoch from the last response.
  /// - Stop reading partitions that are no longer in the response, and leave them out of `owned` in the next heartbeat.
  ///
  /// Errors of every call: NOT_GROUP_COORDINATOR (the owner is changing; retry), COORDINATOR_NOT_AVAILABLE,
  /// PERMISSION_DENIED, INVALID_REQUEST, RESOURCE_EXHAUSTED. In a call for several groups or partitions, each one that was
  /// refused has its own `error`.
  public enum GroupCoordinator {
    /// The service's full name.
    public static let serviceName = "newswire.v1.GroupCoordinator"
    /// Joins a group, stays in it, or leaves it.
    ///
    /// Errors: UNKNOWN_MEMBER_ID (the member is not in the group, perhaps because its session timed out: give up all
    /// partitions, then join again with epoch 0), FENCED_MEMBER_EPOCH (likewise), FENCED_INSTANCE_ID (another member has
    /// taken over the instance id: stop), UNRELEASED_INSTANCE_ID (the instance id is in use by another live member),
    /// GROUP_FULL (it has the maximum number of members, 1,000 by default), INVALID_TOPIC_NAME, UNSUPPORTED (no such
    /// assignor), HEARTBEAT_SUPERSEDED (a newer heartbeat of the member replaced this one while it was held).
    public static let heartbeat = Method<NewswireV1.HeartbeatRequest, NewswireV1.HeartbeatResponse>(
      path: "/newswire.v1.GroupCoordinator/Heartbeat", kind: .unary)
    /// Commits offsets. When the call returns, they are durable on the in-sync replicas. Each expires once the group has
    /// had no members and no commit of it for `groups.offsets-retention` (a setting of the group coordinator, seven days
    /// by default).
    ///
    /// Errors: UNKNOWN_MEMBER_ID (the member has left the group or been removed: its partitions may belong to others),
    /// FENCED_MEMBER_EPOCH (it has left temporarily, or was never given this epoch), STALE_MEMBER_EPOCH (use the epoch of
    /// the latest heartbeat), PARTITION_NOT_ASSIGNED (the member no longer has the partition: stop reading it),
    /// UNKNOWN_TOPIC, PARTITION_OUT_OF_RANGE.
    public static let commitOffsets = Method<NewswireV1.CommitOffsetsRequest, NewswireV1.CommitOffsetsResponse>(
      path: "/newswire.v1.GroupCoordinator/CommitOffsets", kind: .unary)
    /// Returns committed offsets.
    ///
    /// Errors: UNKNOWN_MEMBER_ID, FENCED_MEMBER_EPOCH, STALE_MEMBER_EPOCH, UNKNOWN_TOPIC, PARTITION_OUT_OF_RANGE.
    public static let fetchOffsets = Method<NewswireV1.FetchOffsetsRequest, NewswireV1.FetchOffsetsResponse>(
      path: "/newswire.v1.GroupCoordinator/FetchOffsets", kind: .unary)
    /// Lists all groups, in pages.
    public static let listGroups = Method<NewswireV1.ListGroupsRequest, NewswireV1.ListGroupsResponse>(
      path: "/newswire.v1.GroupCoordinator/ListGroups", kind: .unary)
    /// Describes groups: their members, assignments, offsets and lag.
    ///
    /// Errors: UNKNOWN_GROUP.
    public static let describeGroups = Method<NewswireV1.DescribeGroupsRequest, NewswireV1.DescribeGroupsResponse>(
      path: "/newswire.v1.GroupCoordinator/DescribeGroups", kind: .unary)
    /// Deletes groups and their offsets.
    ///
    /// Errors: UNKNOWN_GROUP, GROUP_NOT_EMPTY.
    public static let deleteGroups = Method<NewswireV1.DeleteGroupsRequest, NewswireV1.DeleteGroupsResponse>(
      path: "/newswire.v1.GroupCoordinator/DeleteGroups", kind: .unary)
    /// Deletes the committed offsets of some partitions.
    ///
    /// Errors: UNKNOWN_GROUP, GROUP_NOT_EMPTY (a member is subscribed to the topic), UNKNOWN_TOPIC,
    /// PARTITION_OUT_OF_RANGE.
    public static let deleteOffsets = Method<NewswireV1.DeleteOffsetsRequest, NewswireV1.DeleteOffsetsResponse>(
      path: "/newswire.v1.GroupCoordinator/DeleteOffsets", kind: .unary)
    /// Sets the committed offsets of partitions to the start, the end, a timestamp or an offset, or shifts them by a
    /// number of records. The group must have no members.
    ///
    /// Errors: UNKNOWN_GROUP, GROUP_NOT_EMPTY, UNKNOWN_TOPIC, PARTITION_OUT_OF_RANGE, OUTCOME_UNKNOWN (a shift may have
    /// happened, as after a lost answer: look at the offsets before repeating it).
    public static let resetOffsets = Method<NewswireV1.ResetOffsetsRequest, NewswireV1.ResetOffsetsResponse>(
      path: "/newswire.v1.GroupCoordinator/ResetOffsets", kind: .unary)
    /// All of its methods.
    public static let methods: [(path: String, kind: CallKind)] = [
      ("/newswire.v1.GroupCoordinator/Heartbeat", .unary),
      ("/newswire.v1.GroupCoordinator/CommitOffsets", .unary),
      ("/newswire.v1.GroupCoordinator/FetchOffsets", .unary),
      ("/newswire.v1.GroupCoordinator/ListGroups", .unary),
      ("/newswire.v1.GroupCoordinator/DescribeGroups", .unary),
      ("/newswire.v1.GroupCoordinator/DeleteGroups", .unary),
      ("/newswire.v1.GroupCoordinator/DeleteOffsets", .unary),
      ("/newswire.v1.GroupCoordinator/ResetOffsets", .unary),
    ]
  }
}

extension NewswireV1.HeartbeatRequest: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.v1.HeartbeatRequest"
  package typealias Wire = Newswire__V1__HeartbeatRequest
  package static let schema = MessageSchema(of: Newswire__V1__HeartbeatRequest.self, newswire__v1__heartbeat_request__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__V1__HeartbeatRequest>) {
    CValue.assign(&self.group, wire.pointee.group)
    CValue.assign(&self.memberID, wire.pointee.member_id)
    CValue.assign(&self.instanceID, wire.pointee.instance_id)
    self.memberEpoch = wire.pointee.member_epoch
    self.topics = CValue.array(wire.pointee.topics, wire.pointee.n_topics) { CValue.string($0) }
    CValue.assign(&self.rack, wire.pointee.rack)
    CValue.assign(&self.assignor, wire.pointee.assignor)
    CValue.assign(&self.owned, wire.pointee.owned, wire.pointee.n_owned)
    self.rebalanceTimeout = wire.pointee.rebalance_timeout.map { .init(wire: $0) }
    self.wait = wire.pointee.wait.map { .init(wire: $0) }
    CValue.assign(&self.clientID, wire.pointee.client_id)
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__V1__HeartbeatRequest>, in arena: Arena) {
    newswire__v1__heartbeat_request__init(wire)
    wire.pointee.group = arena.string(self.group)
    wire.pointee.member_id = arena.string(self.memberID)
    wire.pointee.instance_id = arena.string(self.instanceID)
    wire.pointee.member_epoch = self.memberEpoch
    (wire.pointee.n_topics, wire.pointee.topics) = arena.array(self.topics) { arena.string($0) }
    wire.pointee.rack = arena.string(self.rack)
    wire.pointee.assignor = arena.string(self.assignor)
    (wire.pointee.n_owned, wire.pointee.owned) = arena.messages(self.owned)
    if let message = self.rebalanceTimeout { wire.pointee.rebalance_timeout = arena.message(message) }
    if let message = self.wait { wire.pointee.wait = arena.message(message) }
    wire.pointee.client_id = arena.string(self.clientID)
  }
}

extension NewswireV1.HeartbeatResponse: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.v1.HeartbeatResponse"
  package typealias Wire = Newswire__V1__HeartbeatResponse
  package static let schema = MessageSchema(of: Newswire__V1__HeartbeatResponse.self, newswire__v1__heartbeat_response__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__V1__HeartbeatResponse>) {
    CValue.assign(&self.memberID, wire.pointee.member_id)
    self.memberEpoch = wire.pointee.member_epoch
    CValue.assign(&self.assignment, wire.pointee.assignment, wire.pointee.n_assignment)
    self.heartbeatInterval = wire.pointee.heartbeat_interval.map { .init(wire: $0) }
    self.sessionTimeout = wire.pointee.session_timeout.map { .init(wire: $0) }
    self.groupEpoch = wire.pointee.group_epoch
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__V1__HeartbeatResponse>, in arena: Arena) {
    newswire__v1__heartbeat_response__init(wire)
    wire.pointee.member_id = arena.string(self.memberID)
    wire.pointee.member_epoch = self.memberEpoch
    (wire.pointee.n_assignment, wire.pointee.assignment) = arena.messages(self.assignment)
    if let message = self.heartbeatInterval { wire.pointee.heartbeat_interval = arena.message(message) }
    if let message = self.sessionTimeout { wire.pointee.session_timeout = arena.message(message) }
    wire.pointee.group_epoch = self.groupEpoch
  }
}

extension NewswireV1.CommitOffsetsRequest: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.v1.CommitOffsetsRequest"
  package typealias Wire = Newswire__V1__CommitOffsetsRequest
  package static let schema = MessageSchema(of: Newswire__V1__CommitOffsetsRequest.self, newswire__v1__commit_offsets_request__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__V1__CommitOffsetsRequest>) {
    CValue.assign(&self.group, wire.pointee.group)
    CValue.assign(&self.memberID, wire.pointee.member_id)
    self.memberEpoch = wire.pointee.member_epoch
    CValue.assign(&self.offsets, wire.pointee.offsets, wire.pointee.n_offsets)
    self.number = wire.pointee.number
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__V1__CommitOffsetsRequest>, in arena: Arena) {
    newswire__v1__commit_offsets_request__init(wire)
    wire.pointee.group = arena.string(self.group)
    wire.pointee.member_id = arena.string(self.memberID)
    wire.pointee.member_epoch = self.memberEpoch
    (wire.pointee.n_offsets, wire.pointee.offsets) = arena.messages(self.offsets)
    wire.pointee.number = self.number
  }
}

extension NewswireV1.OffsetToCommit: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.v1.OffsetToCommit"
  package typealias Wire = Newswire__V1__OffsetToCommit
  package static let schema = MessageSchema(of: Newswire__V1__OffsetToCommit.self, newswire__v1__offset_to_commit__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__V1__OffsetToCommit>) {
    CValue.assign(&self.topic, wire.pointee.topic)
    CValue.assign(&self.topicID, wire.pointee.topic_id)
    self.partition = wire.pointee.partition
    self.offset = wire.pointee.offset
    self.leaderEpoch = wire.pointee.leader_epoch_presence_case.rawValue == 5 ? .some(wire.pointee.leader_epoch) : nil
    CValue.assign(&self.metadata, wire.pointee.metadata)
    CValue.assign(&self.epochs, wire.pointee.epochs, wire.pointee.n_epochs)
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__V1__OffsetToCommit>, in arena: Arena) {
    newswire__v1__offset_to_commit__init(wire)
    wire.pointee.topic = arena.string(self.topic)
    wire.pointee.topic_id = arena.bytes(self.topicID)
    wire.pointee.partition = self.partition
    wire.pointee.offset = self.offset
    if let value = self.leaderEpoch {
      wire.pointee.leader_epoch_presence_case = .init(5)
      wire.pointee.leader_epoch = value
    }
    wire.pointee.metadata = arena.string(self.metadata)
    (wire.pointee.n_epochs, wire.pointee.epochs) = arena.messages(self.epochs)
  }
}

extension NewswireV1.CommitOffsetsResponse: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.v1.CommitOffsetsResponse"
  package typealias Wire = Newswire__V1__CommitOffsetsResponse
  package static let schema = MessageSchema(of: Newswire__V1__CommitOffsetsResponse.self, newswire__v1__commit_offsets_response__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__V1__CommitOffsetsResponse>) {
    CValue.assign(&self.offsets, wire.pointee.offsets, wire.pointee.n_offsets)
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__V1__CommitOffsetsResponse>, in arena: Arena) {
    newswire__v1__commit_offsets_response__init(wire)
    (wire.pointee.n_offsets, wire.pointee.offsets) = arena.messages(self.offsets)
  }
}

extension NewswireV1.OffsetResult: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.v1.OffsetResult"
  package typealias Wire = Newswire__V1__OffsetResult
  package static let schema = MessageSchema(of: Newswire__V1__OffsetResult.self, newswire__v1__offset_result__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__V1__OffsetResult>) {
    CValue.assign(&self.topic, wire.pointee.topic)
    CValue.assign(&self.topicID, wire.pointee.topic_id)
    self.partition = wire.pointee.partition
    self.error = wire.pointee.error.map { .init(wire: $0) }
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__V1__OffsetResult>, in arena: Arena) {
    newswire__v1__offset_result__init(wire)
    wire.pointee.topic = arena.string(self.topic)
    wire.pointee.topic_id = arena.bytes(self.topicID)
    wire.pointee.partition = self.partition
    if let message = self.error { wire.pointee.error = arena.message(message) }
  }
}

extension NewswireV1.FetchOffsetsRequest: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.v1.FetchOffsetsRequest"
  package typealias Wire = Newswire__V1__FetchOffsetsRequest
  package static let schema = MessageSchema(of: Newswire__V1__FetchOffsetsRequest.self, newswire__v1__fetch_offsets_request__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__V1__FetchOffsetsRequest>) {
    CValue.assign(&self.group, wire.pointee.group)
    CValue.assign(&self.topics, wire.pointee.topics, wire.pointee.n_topics)
    CValue.assign(&self.memberID, wire.pointee.member_id)
    self.memberEpoch = wire.pointee.member_epoch
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__V1__FetchOffsetsRequest>, in arena: Arena) {
    newswire__v1__fetch_offsets_request__init(wire)
    wire.pointee.group = arena.string(self.group)
    (wire.pointee.n_topics, wire.pointee.topics) = arena.messages(self.topics)
    wire.pointee.member_id = arena.string(self.memberID)
    wire.pointee.member_epoch = self.memberEpoch
  }
}

extension NewswireV1.FetchOffsetsResponse: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.v1.FetchOffsetsResponse"
  package typealias Wire = Newswire__V1__FetchOffsetsResponse
  package static let schema = MessageSchema(of: Newswire__V1__FetchOffsetsResponse.self, newswire__v1__fetch_offsets_response__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__V1__FetchOffsetsResponse>) {
    CValue.assign(&self.offsets, wire.pointee.offsets, wire.pointee.n_offsets)
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__V1__FetchOffsetsResponse>, in arena: Arena) {
    newswire__v1__fetch_offsets_response__init(wire)
    (wire.pointee.n_offsets, wire.pointee.offsets) = arena.messages(self.offsets)
  }
}

extension NewswireV1.CommittedOffset: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.v1.CommittedOffset"
  package typealias Wire = Newswire__V1__CommittedOffset
  package static let schema = MessageSchema(of: Newswire__V1__CommittedOffset.self, newswire__v1__committed_offset__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__V1__CommittedOffset>) {
    CValue.assign(&self.topic, wire.pointee.topic)
    CValue.assign(&self.topicID, wire.pointee.topic_id)
    self.partition = wire.pointee.partition
    self.offset = wire.pointee.offset_presence_case.rawValue == 4 ? .some(wire.pointee.offset) : nil
    self.leaderEpoch = wire.pointee.leader_epoch_presence_case.rawValue == 5 ? .some(wire.pointee.leader_epoch) : nil
    CValue.assign(&self.metadata, wire.pointee.metadata)
    self.commitTimestampMs = wire.pointee.commit_timestamp_ms
    self.error = wire.pointee.error.map { .init(wire: $0) }
    CValue.assign(&self.epochs, wire.pointee.epochs, wire.pointee.n_epochs)
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__V1__CommittedOffset>, in arena: Arena) {
    newswire__v1__committed_offset__init(wire)
    wire.pointee.topic = arena.string(self.topic)
    wire.pointee.topic_id = arena.bytes(self.topicID)
    wire.pointee.partition = self.partition
    if let value = self.offset {
      wire.pointee.offset_presence_case = .init(4)
      wire.pointee.offset = value
    }
    if let value = self.leaderEpoch {
      wire.pointee.leader_epoch_presence_case = .init(5)
      wire.pointee.leader_epoch = value
    }
    wire.pointee.metadata = arena.string(self.metadata)
    wire.pointee.commit_timestamp_ms = self.commitTimestampMs
    if let message = self.error { wire.pointee.error = arena.message(message) }
    (wire.pointee.n_epochs, wire.pointee.epochs) = arena.messages(self.epochs)
  }
}

extension NewswireV1.ListGroupsRequest: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.v1.ListGroupsRequest"
  package typealias Wire = Newswire__V1__ListGroupsRequest
  package static let schema = MessageSchema(of: Newswire__V1__ListGroupsRequest.self, newswire__v1__list_groups_request__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__V1__ListGroupsRequest>) {
    self.states = CValue.array(wire.pointee.states, wire.pointee.n_states) { .init(rawValue: Int32(bitPattern: $0.rawValue)) }
    CValue.assign(&self.prefix, wire.pointee.prefix)
    self.pageSize = wire.pointee.page_size
    CValue.assign(&self.pageToken, wire.pointee.page_token)
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__V1__ListGroupsRequest>, in arena: Arena) {
    newswire__v1__list_groups_request__init(wire)
    (wire.pointee.n_states, wire.pointee.states) = arena.array(self.states) { .init(UInt32(bitPattern: $0.rawValue)) }
    wire.pointee.prefix = arena.string(self.prefix)
    wire.pointee.page_size = self.pageSize
    wire.pointee.page_token = arena.string(self.pageToken)
  }
}

extension NewswireV1.ListGroupsResponse: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.v1.ListGroupsResponse"
  package typealias Wire = Newswire__V1__ListGroupsResponse
  package static let schema = MessageSchema(of: Newswire__V1__ListGroupsResponse.self, newswire__v1__list_groups_response__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__V1__ListGroupsResponse>) {
    CValue.assign(&self.groups, wire.pointee.groups, wire.pointee.n_groups)
    CValue.assign(&self.nextPageToken, wire.pointee.next_page_token)
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__V1__ListGroupsResponse>, in arena: Arena) {
    newswire__v1__list_groups_response__init(wire)
    (wire.pointee.n_groups, wire.pointee.groups) = arena.messages(self.groups)
    wire.pointee.next_page_token = arena.string(self.nextPageToken)
  }
}

extension NewswireV1.GroupListing: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.v1.GroupListing"
  package typealias Wire = Newswire__V1__GroupListing
  package static let schema = MessageSchema(of: Newswire__V1__GroupListing.self, newswire__v1__group_listing__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__V1__GroupListing>) {
    CValue.assign(&self.group, wire.pointee.group)
    self.state = .init(rawValue: Int32(bitPattern: wire.pointee.state.rawValue))
    self.memberCount = wire.pointee.member_count
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__V1__GroupListing>, in arena: Arena) {
    newswire__v1__group_listing__init(wire)
    wire.pointee.group = arena.string(self.group)
    wire.pointee.state = .init(UInt32(bitPattern: self.state.rawValue))
    wire.pointee.member_count = self.memberCount
  }
}

extension NewswireV1.DescribeGroupsRequest: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.v1.DescribeGroupsRequest"
  package typealias Wire = Newswire__V1__DescribeGroupsRequest
  package static let schema = MessageSchema(of: Newswire__V1__DescribeGroupsRequest.self, newswire__v1__describe_groups_request__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__V1__DescribeGroupsRequest>) {
    self.groups = CValue.array(wire.pointee.groups, wire.pointee.n_groups) { CValue.string($0) }
    self.includeLag = wire.pointee.include_lag != 0
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__V1__DescribeGroupsRequest>, in arena: Arena) {
    newswire__v1__describe_groups_request__init(wire)
    (wire.pointee.n_groups, wire.pointee.groups) = arena.array(self.groups) { arena.string($0) }
    wire.pointee.include_lag = self.includeLag ? 1 : 0
  }
}

extension NewswireV1.DescribeGroupsResponse: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.v1.DescribeGroupsResponse"
  package typealias Wire = Newswire__V1__DescribeGroupsResponse
  package static let schema = MessageSchema(of: Newswire__V1__DescribeGroupsResponse.self, newswire__v1__describe_groups_response__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__V1__DescribeGroupsResponse>) {
    CValue.assign(&self.groups, wire.pointee.groups, wire.pointee.n_groups)
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__V1__DescribeGroupsResponse>, in arena: Arena) {
    newswire__v1__describe_groups_response__init(wire)
    (wire.pointee.n_groups, wire.pointee.groups) = arena.messages(self.groups)
  }
}

extension NewswireV1.GroupDescription: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.v1.GroupDescription"
  package typealias Wire = Newswire__V1__GroupDescription
  package static let schema = MessageSchema(of: Newswire__V1__GroupDescription.self, newswire__v1__group_description__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__V1__GroupDescription>) {
    CValue.assign(&self.group, wire.pointee.group)
    self.state = .init(rawValue: Int32(bitPattern: wire.pointee.state.rawValue))
    self.groupEpoch = wire.pointee.group_epoch
    CValue.assign(&self.assignor, wire.pointee.assignor)
    CValue.assign(&self.members, wire.pointee.members, wire.pointee.n_members)
    CValue.assign(&self.offsets, wire.pointee.offsets, wire.pointee.n_offsets)
    self.shard = wire.pointee.shard
    self.groupCoordinatorID = wire.pointee.group_coordinator_id
    self.error = wire.pointee.error.map { .init(wire: $0) }
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__V1__GroupDescription>, in arena: Arena) {
    newswire__v1__group_description__init(wire)
    wire.pointee.group = arena.string(self.group)
    wire.pointee.state = .init(UInt32(bitPattern: self.state.rawValue))
    wire.pointee.group_epoch = self.groupEpoch
    wire.pointee.assignor = arena.string(self.assignor)
    (wire.pointee.n_members, wire.pointee.members) = arena.messages(self.members)
    (wire.pointee.n_offsets, wire.pointee.offsets) = arena.messages(self.offsets)
    wire.pointee.shard = self.shard
    wire.pointee.group_coordinator_id = self.groupCoordinatorID
    if let message = self.error { wire.pointee.error = arena.message(message) }
  }
}

extension NewswireV1.MemberDescription: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.v1.MemberDescription"
  package typealias Wire = Newswire__V1__MemberDescription
  package static let schema = MessageSchema(of: Newswire__V1__MemberDescription.self, newswire__v1__member_description__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__V1__MemberDescription>) {
    CValue.assign(&self.memberID, wire.pointee.member_id)
    CValue.assign(&self.instanceID, wire.pointee.instance_id)
    self.memberEpoch = wire.pointee.member_epoch
    CValue.assign(&self.clientID, wire.pointee.client_id)
    CValue.assign(&self.clientAddress, wire.pointee.client_address)
    CValue.assign(&self.rack, wire.pointee.rack)
    self.topics = CValue.array(wire.pointee.topics, wire.pointee.n_topics) { CValue.string($0) }
    CValue.assign(&self.assignment, wire.pointee.assignment, wire.pointee.n_assignment)
    CValue.assign(&self.targetAssignment, wire.pointee.target_assignment, wire.pointee.n_target_assignment)
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__V1__MemberDescription>, in arena: Arena) {
    newswire__v1__member_description__init(wire)
    wire.pointee.member_id = arena.string(self.memberID)
    wire.pointee.instance_id = arena.string(self.instanceID)
    wire.pointee.member_epoch = self.memberEpoch
    wire.pointee.client_id = arena.string(self.clientID)
    wire.pointee.client_address = arena.string(self.clientAddress)
    wire.pointee.rack = arena.string(self.rack)
    (wire.pointee.n_topics, wire.pointee.topics) = arena.array(self.topics) { arena.string($0) }
    (wire.pointee.n_assignment, wire.pointee.assignment) = arena.messages(self.assignment)
    (wire.pointee.n_target_assignment, wire.pointee.target_assignment) = arena.messages(self.targetAssignment)
  }
}

extension NewswireV1.PartitionProgress: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.v1.PartitionProgress"
  package typealias Wire = Newswire__V1__PartitionProgress
  package static let schema = MessageSchema(of: Newswire__V1__PartitionProgress.self, newswire__v1__partition_progress__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__V1__PartitionProgress>) {
    CValue.assign(&self.topic, wire.pointee.topic)
    CValue.assign(&self.topicID, wire.pointee.topic_id)
    self.partition = wire.pointee.partition
    CValue.assign(&self.memberID, wire.pointee.member_id)
    self.committedOffset = wire.pointee.committed_offset_presence_case.rawValue == 5 ? .some(wire.pointee.committed_offset) : nil
    self.logEndOffset = wire.pointee.log_end_offset_presence_case.rawValue == 6 ? .some(wire.pointee.log_end_offset) : nil
    self.lagRecords = wire.pointee.lag_presence_case.rawValue == 7 ? .some(wire.pointee.lag_records) : nil
    self.lagTime = wire.pointee.lag_time.map { .init(wire: $0) }
    CValue.assign(&self.metadata, wire.pointee.metadata)
    self.commitTimestampMs = wire.pointee.commit_timestamp_ms
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__V1__PartitionProgress>, in arena: Arena) {
    newswire__v1__partition_progress__init(wire)
    wire.pointee.topic = arena.string(self.topic)
    wire.pointee.topic_id = arena.bytes(self.topicID)
    wire.pointee.partition = self.partition
    wire.pointee.member_id = arena.string(self.memberID)
    if let value = self.committedOffset {
      wire.pointee.committed_offset_presence_case = .init(5)
      wire.pointee.committed_offset = value
    }
    if let value = self.logEndOffset {
      wire.pointee.log_end_offset_presence_case = .init(6)
      wire.pointee.log_end_offset = value
    }
    if let value = self.lagRecords {
      wire.pointee.lag_presence_case = .init(7)
      wire.pointee.lag_records = value
    }
    if let message = self.lagTime { wire.pointee.lag_time = arena.message(message) }
    wire.pointee.metadata = arena.string(self.metadata)
    wire.pointee.commit_timestamp_ms = self.commitTimestampMs
  }
}

extension NewswireV1.DeleteGroupsRequest: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.v1.DeleteGroupsRequest"
  package typealias Wire = Newswire__V1__DeleteGroupsRequest
  package static let schema = MessageSchema(of: Newswire__V1__DeleteGroupsRequest.self, newswire__v1__delete_groups_request__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__V1__DeleteGroupsRequest>) {
    self.groups = CValue.array(wire.pointee.groups, wire.pointee.n_groups) { CValue.string($0) }
    self.validateOnly = wire.pointee.validate_only != 0
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__V1__DeleteGroupsRequest>, in arena: Arena) {
    newswire__v1__delete_groups_request__init(wire)
    (wire.pointee.n_groups, wire.pointee.groups) = arena.array(self.groups) { arena.string($0) }
    wire.pointee.validate_only = self.validateOnly ? 1 : 0
  }
}

extension NewswireV1.DeleteGroupsResponse: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.v1.DeleteGroupsResponse"
  package typealias Wire = Newswire__V1__DeleteGroupsResponse
  package static let schema = MessageSchema(of: Newswire__V1__DeleteGroupsResponse.self, newswire__v1__delete_groups_response__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__V1__DeleteGroupsResponse>) {
    CValue.assign(&self.groups, wire.pointee.groups, wire.pointee.n_groups)
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__V1__DeleteGroupsResponse>, in arena: Arena) {
    newswire__v1__delete_groups_response__init(wire)
    (wire.pointee.n_groups, wire.pointee.groups) = arena.messages(self.groups)
  }
}

extension NewswireV1.DeletedGroup: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.v1.DeletedGroup"
  package typealias Wire = Newswire__V1__DeletedGroup
  package static let schema = MessageSchema(of: Newswire__V1__DeletedGroup.self, newswire__v1__deleted_group__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__V1__DeletedGroup>) {
    CValue.assign(&self.group, wire.pointee.group)
    self.error = wire.pointee.error.map { .init(wire: $0) }
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__V1__DeletedGroup>, in arena: Arena) {
    newswire__v1__deleted_group__init(wire)
    wire.pointee.group = arena.string(self.group)
    if let message = self.error { wire.pointee.error = arena.message(message) }
  }
}

extension NewswireV1.DeleteOffsetsRequest: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.v1.DeleteOffsetsRequest"
  package typealias Wire = Newswire__V1__DeleteOffsetsRequest
  package static let schema = MessageSchema(of: Newswire__V1__DeleteOffsetsRequest.self, newswire__v1__delete_offsets_request__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__V1__DeleteOffsetsRequest>) {
    CValue.assign(&self.group, wire.pointee.group)
    CValue.assign(&self.topics, wire.pointee.topics, wire.pointee.n_topics)
    self.validateOnly = wire.pointee.validate_only != 0
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__V1__DeleteOffsetsRequest>, in arena: Arena) {
    newswire__v1__delete_offsets_request__init(wire)
    wire.pointee.group = arena.string(self.group)
    (wire.pointee.n_topics, wire.pointee.topics) = arena.messages(self.topics)
    wire.pointee.validate_only = self.validateOnly ? 1 : 0
  }
}

extension NewswireV1.DeleteOffsetsResponse: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.v1.DeleteOffsetsResponse"
  package typealias Wire = Newswire__V1__DeleteOffsetsResponse
  package static let schema = MessageSchema(of: Newswire__V1__DeleteOffsetsResponse.self, newswire__v1__delete_offsets_response__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__V1__DeleteOffsetsResponse>) {
    CValue.assign(&self.offsets, wire.pointee.offsets, wire.pointee.n_offsets)
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__V1__DeleteOffsetsResponse>, in arena: Arena) {
    newswire__v1__delete_offsets_response__init(wire)
    (wire.pointee.n_offsets, wire.pointee.offsets) = arena.messages(self.offsets)
  }
}

extension NewswireV1.ResetOffsetsRequest: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.v1.ResetOffsetsRequest"
  package typealias Wire = Newswire__V1__ResetOffsetsRequest
  package static let schema = MessageSchema(of: Newswire__V1__ResetOffsetsRequest.self, newswire__v1__reset_offsets_request__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__V1__ResetOffsetsRequest>) {
    CValue.assign(&self.group, wire.pointee.group)
    CValue.assign(&self.topics, wire.pointee.topics, wire.pointee.n_topics)
    switch wire.pointee.to_case.rawValue {
    case 3: self.to = .earliest(wire.pointee.earliest != 0)
    case 4: self.to = .latest(wire.pointee.latest != 0)
    case 5: self.to = .timestampMs(wire.pointee.timestamp_ms)
    case 6: self.to = .offset(wire.pointee.offset)
    case 7: self.to = .shift(wire.pointee.shift)
    default: self.to = nil
    }
    self.validateOnly = wire.pointee.validate_only != 0
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__V1__ResetOffsetsRequest>, in arena: Arena) {
    newswire__v1__reset_offsets_request__init(wire)
    wire.pointee.group = arena.string(self.group)
    (wire.pointee.n_topics, wire.pointee.topics) = arena.messages(self.topics)
    switch self.to {
    case .earliest(let value)?:
      wire.pointee.to_case = .init(3)
      wire.pointee.earliest = value ? 1 : 0
    case .latest(let value)?:
      wire.pointee.to_case = .init(4)
      wire.pointee.latest = value ? 1 : 0
    case .timestampMs(let value)?:
      wire.pointee.to_case = .init(5)
      wire.pointee.timestamp_ms = value
    case .offset(let value)?:
      wire.pointee.to_case = .init(6)
      wire.pointee.offset = value
    case .shift(let value)?:
      wire.pointee.to_case = .init(7)
      wire.pointee.shift = value
    case nil: break
    }
    wire.pointee.validate_only = self.validateOnly ? 1 : 0
  }
}

extension NewswireV1.ResetOffsetsResponse: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.v1.ResetOffsetsResponse"
  package typealias Wire = Newswire__V1__ResetOffsetsResponse
  package static let schema = MessageSchema(of: Newswire__V1__ResetOffsetsResponse.self, newswire__v1__reset_offsets_response__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__V1__ResetOffsetsResponse>) {
    CValue.assign(&self.offsets, wire.pointee.offsets, wire.pointee.n_offsets)
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__V1__ResetOffsetsResponse>, in arena: Arena) {
    newswire__v1__reset_offsets_response__init(wire)
    (wire.pointee.n_offsets, wire.pointee.offsets) = arena.messages(self.offsets)
  }
}

extension NewswireV1.ResetOffset: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.v1.ResetOffset"
  package typealias Wire = Newswire__V1__ResetOffset
  package static let schema = MessageSchema(of: Newswire__V1__ResetOffset.self, newswire__v1__reset_offset__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__V1__ResetOffset>) {
    CValue.assign(&self.topic, wire.pointee.topic)
    CValue.assign(&self.topicID, wire.pointee.topic_id)
    self.partition = wire.pointee.partition
    self.oldOffset = wire.pointee.old_offset_presence_case.rawValue == 4 ? .some(wire.pointee.old_offset) : nil
    self.newOffset = wire.pointee.new_offset
    self.error = wire.pointee.error.map { .init(wire: $0) }
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__V1__ResetOffset>, in arena: Arena) {
    newswire__v1__reset_offset__init(wire)
    wire.pointee.topic = arena.string(self.topic)
    wire.pointee.topic_id = arena.bytes(self.topicID)
    wire.pointee.partition = self.partition
    if let value = self.oldOffset {
      wire.pointee.old_offset_presence_case = .init(4)
      wire.pointee.old_offset = value
    }
    wire.pointee.new_offset = self.newOffset
    if let message = self.error { wire.pointee.error = arena.message(message) }
  }
}
