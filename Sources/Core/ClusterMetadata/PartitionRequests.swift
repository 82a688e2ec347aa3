public import Model

/// An administrator's request to elect other leaders.
public struct ElectLeaders: Hashable, Sendable {
  /// The partitions; nil for all whose preferred replica is not the leader.
  public var partitions: [Target]?
  /// Which replicas may become leader.
  public var kind: Kind
  /// True to check the request without changing anything.
  public var validateOnly: Bool

  /// Creates a request.
  public init(partitions: [Target]?, kind: Kind = .preferred, validateOnly: Bool = false) {
    self.partitions = partitions
    self.kind = kind
    self.validateOnly = validateOnly
  }

  /// Which replicas may become leader.
  public enum Kind: Hashable, Sendable {
    /// The first replica, if it is in sync.
    case preferred
    /// For a partition without a leader: any live replica whose log end is known. Acknowledged records may be lost.
    case unclean([TopicPartition: [BrokerID: Candidate]])
    /// The same for partitions in doubt, but only if all their replicas can be compared and none is damaged.
    case comparing([TopicPartition: [BrokerID: Candidate]])
  }

  /// A replica, as its broker describes it.
  public struct Candidate: Hashable, Sendable {
    let end: OffsetAndEpoch
    let folder: UUID128?
    let isDamaged: Bool

    /// Describes a log that reaches to `end`, in this disk folder if that is known. A damaged one has bad batches.
    public init(end: OffsetAndEpoch, folder: UUID128? = nil, isDamaged: Bool = false) {
      self.end = end
      self.folder = folder
      self.isDamaged = isDamaged
    }
  }

  /// A partition, as named by the administrator.
  public struct Target: Hashable, Sendable {
    /// The topic.
    public var topic: TopicReference
    /// The partition.
    public var partition: PartitionIndex

    /// Names partition `partition` of `topic`.
    public init(topic: TopicReference, partition: PartitionIndex) {
      self.topic = topic
      self.partition = partition
    }
  }

  /// The result for one partition.
  public struct Outcome: Hashable, Sendable {
    /// The partition, as named by the administrator.
    public let target: Target
    /// Its current leader.
    public let leader: Result<BrokerID, Refusal>
    /// After an unclean election, how far the leader's log reaches. Acknowledged records beyond it are lost.
    public var end: OffsetAndEpoch?
    /// After an unclean election, other replicas that may hold acknowledged records the leader lacks.
    public var passedOver: [BrokerID] = []
  }
}

/// An administrator's request to move partitions to other brokers, or to cancel moves. Each succeeds or fails
/// separately.
public struct ReassignPartitions: Hashable, Sendable {
  /// The moves.
  public var moves: [Move]
  /// True to check the request without changing anything.
  public var validateOnly: Bool

  /// Creates a request.
  public init(moves: [Move], validateOnly: Bool = false) {
    self.moves = moves
    self.validateOnly = validateOnly
  }

  /// The new location of a partition.
  public struct Move: Hashable, Sendable {
    /// The partition, as named by the administrator.
    public var target: ElectLeaders.Target
    /// The brokers that should hold it, the preferred leader first. Empty to cancel a move.
    public var replicas: [BrokerID]

    /// Creates a move.
    public init(_ target: ElectLeaders.Target, to replicas: [BrokerID]) {
      self.target = target
      self.replicas = replicas
    }
  }
}
