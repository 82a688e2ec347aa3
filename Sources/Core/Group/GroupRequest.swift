public import Model

/// The metadata about a topic that group decisions need.
public struct GroupTopic: Hashable, Sendable {
  /// Its permanent ID.
  public var id: TopicID
  /// The number of partitions.
  public var partitionCount: Int
  /// For each partition, the racks that have a replica. Empty if racks are unknown.
  public var racks: [[String]]

  /// Creates a description of a topic.
  public init(id: TopicID, partitionCount: Int, racks: [[String]] = []) {
    self.id = id
    self.partitionCount = partitionCount
    self.racks = racks
  }
}

/// The metadata about all topics that group decisions need. All shards of a node can share one value.
public struct GroupTopics: Hashable, Sendable {
  private var byName: [TopicName: GroupTopic]
  private var partitionCounts: [TopicID: Int]

  /// Creates a set of topics.
  public init(_ topics: [TopicName: GroupTopic] = [:]) {
    byName = topics
    partitionCounts = Dictionary(topics.values.map { ($0.id, $0.partitionCount) }) { $1 }
  }

  /// The topic currently named `name`.
  public subscript(name: TopicName) -> GroupTopic? {
    get { byName[name] }
    set {
      // Copies go on sharing their storage, and are then compared at once.
      guard newValue != byName[name] else { return }
      if let old = exchange(&byName[name], with: newValue) { partitionCounts[old.id] = nil }
      if let newValue { partitionCounts[newValue.id] = newValue.partitionCount }
    }
  }

  /// The number of partitions of topic `id`; nil if there is no such topic.
  public func partitionCount(of id: TopicID) -> Int? { partitionCounts[id] }

  /// True if the topic named `name` has come, gone or grown since `earlier`.
  func hasChanged(_ name: TopicName, since earlier: GroupTopics) -> Bool {
    let (new, old) = (self[name], earlier[name])
    return new?.id != old?.id || new?.partitionCount != old?.partitionCount
  }
}

/// A request to the owner of a group shard.
public enum GroupRequest: Hashable, Sendable {
  /// Join, stay in or leave a group.
  case heartbeat(GroupHeartbeat)
  /// Commit offsets.
  case commitOffsets(CommitOffsets)
  /// Fetch committed offsets.
  case fetchOffsets(FetchOffsets)
  /// List groups.
  case listGroups(ListGroups)
  /// Describe a group.
  case describeGroup(GroupID)
  /// Delete a group and its offsets.
  case deleteGroup(GroupID, validateOnly: Bool)
  /// Delete a group's offsets for these partitions; nil for all.
  case deleteOffsets(GroupID, [TopicPartition]?, validateOnly: Bool)
  /// Set the offsets of a group without members.
  case resetOffsets(GroupID, [OffsetReset], validateOnly: Bool)
}

/// The successful reply to a `GroupRequest`.
public enum GroupReply: Hashable, Sendable {
  /// The member's epoch and assignment.
  case heartbeat(GroupHeartbeat.Reply)
  /// The result for each offset, in the order of the request: nil if it was committed.
  case offsetsCommitted([Refusal?])
  /// The committed offsets, in the order of the request, or ordered by partition if it named none.
  case offsets([FetchedOffset])
  /// The groups, ordered by name.
  case groups([GroupListing])
  /// The group's description.
  case group(GroupDescription)
  /// The group has been deleted.
  case groupDeleted
  /// The result for each partition.
  case offsetsDeleted([DeletedOffset])
  /// The old and new offsets, in the order of the request.
  case offsetsReset([ResetOffset])
}

/// A member's heartbeat, which also joins and leaves groups.
public struct GroupHeartbeat: Hashable, Sendable {
  /// What the member wants to do.
  public enum Step: Hashable, Sendable {
    /// Join, or rejoin after giving up all partitions.
    case join
    /// Stay in the group, with the epoch from the last reply.
    case stay(MemberEpoch)
    /// Leave permanently.
    case leave
    /// Leave temporarily, as a static member that will return.
    case leaveTemporarily
  }

  /// The group.
  public var group: GroupID
  /// The member.
  public var member: MemberID
  /// The static member's name, which is stable across restarts; nil for a dynamic member.
  public var instanceID: InstanceID?
  /// What the member wants to do.
  public var step: Step
  /// The topics it subscribes to; nil if unchanged.
  public var subscription: [TopicName]?
  /// Its rack.
  public var rack: String?
  /// The assignor it asks for.
  public var assignor: Assignor?
  /// All partitions it has been assigned and has not given up, whether it has started reading them or not.
  public var owned: Set<TopicPartition>
  /// How long it may take to give up partitions; nil for the default.
  public var rebalanceTimeout: Duration?
  /// How long the reply may be held until something changes.
  public var wait: Duration
  /// A name for display.
  public var clientName: String
  /// Its network address.
  public var clientAddress: String

  /// Creates a heartbeat.
  public init(
    group: GroupID, member: MemberID, instanceID: InstanceID? = nil, step: Step, subscription: [TopicName]? = nil,
    rack: String? = nil, assignor: Assignor? = nil, owned: Set<TopicPartition> = [],
    rebalanceTimeout: Duration? = nil, wait: Duration = .zero, clientName: String = "", clientAddress: String = ""
  ) {
    self.group = group
    self.member = member
    self.instanceID = instanceID
    self.step = step
    self.subscription = subscription
    self.rack = rack
    self.assignor = assignor
    self.owned = owned
    self.rebalanceTimeout = rebalanceTimeout
    self.wait = wait
    self.clientName = clientName
    self.clientAddress = clientAddress
  }

  /// The member's epoch and assignment.
  public struct Reply: Hashable, Sendable {
    /// The member.
    public let member: MemberID
    /// The epoch to send with the next heartbeat and with commits; nil after leaving.
    public let epoch: MemberEpoch?
    /// All partitions the member should read, in order. It must give up all others.
    public let assignment: [TopicPartition]
    /// The group's epoch.
    public let groupEpoch: GroupEpoch
  }
}

/// A request to commit offsets.
public struct CommitOffsets: Hashable, Sendable {
  /// The group.
  public var group: GroupID
  /// The member that commits; nil if the group has no members.
  public var member: Committer?
  /// The offsets.
  public var offsets: [Commit]
  /// The member's commit sequence number; 0 if it does not count its commits.
  public var number: Int64

  /// The member that sends a request.
  public struct Committer: Hashable, Sendable {
    /// The member.
    public var id: MemberID
    /// Its current epoch.
    public var epoch: MemberEpoch

    /// Creates a reference to member `id` in `epoch`.
    public init(id: MemberID, epoch: MemberEpoch) {
      self.id = id
      self.epoch = epoch
    }
  }

  /// The offset to commit for one partition.
  public struct Commit: Hashable, Sendable {
    /// The partition.
    public var place: TopicPartition
    /// The next offset to read.
    public var offset: Offset
    /// The leader epoch in which the last processed record was served, if known.
    public var leaderEpoch: LeaderEpoch?
    /// The one in which it was written, if known.
    public var writtenIn: EpochStart?
    /// Arbitrary text to store with the offset.
    public var metadata: String

    /// Creates a commit.
    public init(
      place: TopicPartition, offset: Offset, leaderEpoch: LeaderEpoch? = nil, writtenIn: EpochStart? = nil,
      metadata: String = ""
    ) {
      self.place = place
      self.offset = offset
      self.leaderEpoch = leaderEpoch
      self.writtenIn = writtenIn
      self.metadata = metadata
    }
  }

  /// Creates a request.
  public init(group: GroupID, member: Committer? = nil, offsets: [Commit], number: Int64 = 0) {
    self.group = group
    self.member = member
    self.offsets = offsets
    self.number = number
  }
}

/// A request for committed offsets.
public struct FetchOffsets: Hashable, Sendable {
  /// The group. One that does not exist has no offsets.
  public var group: GroupID
  /// The member that asks, if any.
  public var member: CommitOffsets.Committer?
  /// The partitions; nil for all with a committed offset.
  public var places: [TopicPartition]?

  /// Creates a request.
  public init(group: GroupID, member: CommitOffsets.Committer? = nil, places: [TopicPartition]? = nil) {
    self.group = group
    self.member = member
    self.places = places
  }
}

/// The committed offset of a partition.
public struct FetchedOffset: Hashable, Sendable {
  /// The partition.
  public let place: TopicPartition
  /// The offset; nil if there is none.
  public let committed: CommittedOffset?
}

/// A request to list groups.
public struct ListGroups: Hashable, Sendable {
  /// Only groups in one of these states; empty for all.
  public var states: Set<ConsumerGroup.State>
  /// Only groups whose name starts with this.
  public var prefix: String
  /// Only groups after this one in name order; nil for all.
  public var after: GroupID?
  /// The maximum number of groups to return.
  public var limit: Int

  /// Creates a request for a page of groups.
  public init(states: Set<ConsumerGroup.State> = [], prefix: String = "", after: GroupID? = nil, limit: Int = 1_000) {
    self.states = states
    self.prefix = prefix
    self.after = after
    self.limit = limit
  }
}

/// A group in a list.
public struct GroupListing: Hashable, Sendable {
  /// The group.
  public let id: GroupID
  /// Its current state.
  public let state: ConsumerGroup.State
  /// The number of members.
  public let memberCount: Int
}

/// The full description of a group.
public struct GroupDescription: Hashable, Sendable {
  /// Its current state.
  public let state: ConsumerGroup.State
  /// Its epoch and assignor.
  public let metadata: GroupMetadata
  /// Its members, ordered by ID.
  public let members: [DescribedMember]
  /// Its offsets, ordered by partition. Includes assigned partitions without a committed offset.
  public let offsets: [DescribedOffset]

  /// A member with its ID.
  public struct DescribedMember: Hashable, Sendable {
    /// The member.
    public let id: MemberID
    /// Its state.
    public let member: Member
  }

  /// A partition read by the group.
  public struct DescribedOffset: Hashable, Sendable {
    /// The partition.
    public let place: TopicPartition
    /// The member that reads it, if any.
    public let owner: MemberID?
    /// Its committed offset, if any.
    public let committed: CommittedOffset?

    /// Creates a description.
    public init(place: TopicPartition, owner: MemberID? = nil, committed: CommittedOffset? = nil) {
      self.place = place
      self.owner = owner
      self.committed = committed
    }
  }
}

/// The result of deleting a partition's offset.
public struct DeletedOffset: Hashable, Sendable {
  /// The partition.
  public let place: TopicPartition
  /// Why it was not deleted; nil if it was.
  public let refusal: Refusal?
}

/// A new offset for a group.
public struct OffsetReset: Hashable, Sendable {
  /// The partition.
  public var place: TopicPartition
  /// The next offset to read.
  public var offset: Offset

  /// Creates a reset.
  public init(place: TopicPartition, offset: Offset) {
    self.place = place
    self.offset = offset
  }
}

/// The result of resetting a partition's offset.
public struct ResetOffset: Hashable, Sendable {
  /// The partition.
  public let place: TopicPartition
  /// The previous offset; nil if there was none.
  public let old: Offset?
  /// The new offset, or why it was not changed.
  public let new: Result<Offset, Refusal>
}
