public import Model

/// A request from a node or an administrator that may change the metadata. Handled by the active coordinator.
///
/// Read-only requests are answered from the committed image instead.
public enum MetadataRequest: Hashable, Sendable {
  /// Register a broker's process.
  case registerBroker(RegisterBroker)
  /// Renew a broker's lease.
  case brokerHeartbeat(BrokerHeartbeat)
  /// Change in-sync sets, as requested by the partitions' leader.
  case alterPartitions(AlterPartitions)
  /// Allocate IDs for idempotent producers to a broker.
  case allocateProducerIDs(BrokerID, BrokerEpoch)
  /// Register a group coordinator's process.
  case registerGroupCoordinator(RegisterGroupCoordinator)
  /// Renew a group coordinator's lease.
  case groupCoordinatorHeartbeat(GroupCoordinatorHeartbeat)
  /// Create `__consumer_offsets` with this topic ID, unless it exists.
  case ensureConsumerOffsets(TopicID)
  /// Create topics.
  case createTopics(CreateTopics)
  /// Delete topics.
  case deleteTopics(DeleteTopics)
  /// Change topics.
  case alterTopics(AlterTopics)
  /// Elect other leaders.
  case electLeaders(ElectLeaders)
  /// Move partitions to other brokers.
  case reassignPartitions(ReassignPartitions)
  /// Start or stop draining a broker.
  case drainBroker(BrokerID, isDraining: Bool, validateOnly: Bool)
  /// Remove a broker permanently.
  case removeBroker(BrokerID, requestID: String? = nil, validateOnly: Bool)
  /// The metadata is older than what the cluster has acted on. Carries the time of day.
  case recoverFromBackup(Timestamp)
}

/// The successful reply to a `MetadataRequest`.
public enum MetadataReply: Hashable, Sendable {
  /// The broker is registered.
  case brokerRegistered(RegisterBroker.Reply)
  /// The broker's lease has been renewed.
  case brokerHeartbeat(BrokerHeartbeat.Reply)
  /// The new state of each partition, in the order of the request.
  case partitionsAltered([Result<PartitionState, Refusal>])
  /// The producer IDs allocated to the broker.
  case producerIDsAllocated(Range<Int64>)
  /// The group coordinator is registered with this epoch, in this cluster.
  case groupCoordinatorRegistered(GroupCoordinatorEpoch, ClusterIdentity)
  /// The group coordinator's lease has been renewed.
  case groupCoordinatorHeartbeat(GroupCoordinatorHeartbeat.Reply)
  /// The topic ID of `__consumer_offsets`.
  case consumerOffsets(TopicID)
  /// The result for each topic, in the order of the request.
  case topicsCreated([Result<CreateTopics.Created, Refusal>])
  /// The ID of each deleted topic, in the order of the request.
  case topicsDeleted([Result<TopicID, Refusal>])
  /// The ID of each changed topic, in the order of the request.
  case topicsAltered([Result<TopicID, Refusal>])
  /// The leader of each partition, in the order of the request.
  case leadersElected([ElectLeaders.Outcome])
  /// The new state of each partition, in the order of the request.
  case partitionsReassigned([Result<PartitionState, Refusal>])
  /// What the draining broker still holds.
  case brokerDrained(BrokerLoad)
  /// The broker has been removed.
  case brokerRemoved
  /// All partitions are in doubt.
  case recoveryBegun
}

/// A request to register a broker's process.
public struct RegisterBroker: Hashable, Sendable {
  /// The limit for `damaged` and for `unsynced`. A list of this length may have been cut, so that any other replica of the
  /// broker may have lost everything.
  public static let logsMax = 50_000

  /// The broker's description of itself. Its epoch is ignored.
  public var registration: BrokerRegistration
  /// The cluster recorded in its disk folders; nil if they are new.
  public var clusterID: UUID128?
  /// The feature levels it supports.
  public var featureLevels: ClosedRange<FeatureLevel>
  /// Replicas that have lost durable records, and how far their logs still reach.
  public var damaged: [TopicPartition: OffsetAndEpoch]
  /// Replicas that the last process has not closed, and how far their logs still reach. Those that are
  /// never synced may have lost records.
  public var unsynced: [TopicPartition: OffsetAndEpoch]
  /// What each disk folder remembers about the processes that used it.
  public var folderUses: [UUID128: FolderHistory]

  /// Creates a registration request.
  public init(
    registration: BrokerRegistration, clusterID: UUID128?,
    featureLevels: ClosedRange<FeatureLevel> = .first ... .first, damaged: [TopicPartition: OffsetAndEpoch] = [:],
    unsynced: [TopicPartition: OffsetAndEpoch] = [:], folderUses: [UUID128: FolderHistory] = [:]
  ) {
    self.registration = registration
    self.clusterID = clusterID
    self.featureLevels = featureLevels
    self.damaged = damaged
    self.unsynced = unsynced
    self.folderUses = folderUses
  }

  /// The reply to a successful registration.
  public struct Reply: Hashable, Sendable {
    /// The epoch of its registration.
    public let epoch: BrokerEpoch
    /// The cluster it belongs to.
    public let cluster: ClusterIdentity
    /// Disk folders that were restored from an older copy. Their replicas do not count until they have caught up.
    public var olderFolders: [UUID128] = []
    /// Disk folders that it came without, although they hold some of its replicas.
    public var absentFolders: [UUID128] = []
  }

  /// How far the replica's log reaches, if it may have lost acknowledged records that were not synced.
  func unsynced(_ place: TopicPartition, of topic: Topic) -> OffsetAndEpoch? {
    // Not the broker's last registration: the folder may have failed or been absent during that one.
    let used = topic[place.partition]?.folder(on: registration.id).flatMap { folderUses[$0]?.epoch.rawValue } ?? 0
    return topic.configuration.flush == .os || max(used, 0) < topic.syncedSince.rawValue
      ? reach(of: place, in: unsynced) : nil
  }

  /// How far the replica's log reaches, if it may be damaged.
  func damage(_ place: TopicPartition) -> OffsetAndEpoch? { reach(of: place, in: damaged) }

  private func reach(of place: TopicPartition, in logs: [TopicPartition: OffsetAndEpoch]) -> OffsetAndEpoch? {
    logs[place] ?? (logs.count < Self.logsMax ? nil : .nothing)
  }

  /// The folders that have not seen the last registration they took part in, and so must be older copies. `known` is the
  /// broker's latest one.
  func olderFolders(than known: BrokerRegistration?) -> [UUID128] {
    guard let known, known.incarnation != registration.incarnation else { return [] }
    return registration.folders.filter { folder in
      guard let memory = folderUses[folder], !memory.processes.isEmpty else { return false }
      let absent = known.absentFolders.first { $0.id == folder }
      return memory.epoch < absent?.epoch ?? known.epoch
        && !memory.processes.contains(absent?.incarnation ?? known.incarnation)
    }
  }
}

/// What a disk folder remembers about the processes that used it.
public struct FolderHistory: Hashable, Sendable {
  /// The last registration that the folder is certain to have seen.
  public var epoch: BrokerEpoch
  /// The process of that registration, and any that may have registered since.
  public var processes: [UUID128]

  /// Creates a folder's memory.
  public init(epoch: BrokerEpoch, processes: [UUID128]) {
    self.epoch = epoch
    self.processes = processes
  }
}

/// Damage to a replica, found by a running broker.
public struct FoundDamage: Hashable, Sendable {
  /// How far the intact part of its log reaches.
  public var end: OffsetAndEpoch
  /// The newest leader epoch in which the log has been in service. Leaders of later epochs do not rely on the lost records.
  public var leaderEpoch: LeaderEpoch

  /// Creates a report of damage found in `leaderEpoch`.
  public init(end: OffsetAndEpoch, leaderEpoch: LeaderEpoch) {
    self.end = end
    self.leaderEpoch = leaderEpoch
  }
}

/// A broker's heartbeat, with its current status.
public struct BrokerHeartbeat: Hashable, Sendable {
  /// The broker.
  public var id: BrokerID
  /// The epoch of its registration.
  public var epoch: BrokerEpoch
  /// The offset after the last metadata record it has applied.
  public var appliedEndOffset: MetadataOffset
  /// True if it wants to shut down and asks for its leaderships to be moved.
  public var wantsShutdown: Bool
  /// Its disk folders that are failed or full.
  public var folderFaults: FolderFaults
  /// Replicas found to have lost records.
  public var damaged: [TopicPartition: FoundDamage]
  /// The sizes in bytes of some of the partitions it leads; each heartbeat may report different ones.
  public var sizes: [TopicPartition: Int]
  /// How many bytes balancing may add to any of its disk folders; nil if unknown.
  public var roomBytes: Int?
  /// The brokers that it has not been able to reach for as long as a lease lasts, with the epochs of their processes.
  public var unreachable: [BrokerID: BrokerEpoch]

  /// Creates a heartbeat.
  public init(
    id: BrokerID, epoch: BrokerEpoch, appliedEndOffset: MetadataOffset, wantsShutdown: Bool = false,
    folderFaults: FolderFaults = FolderFaults(), damaged: [TopicPartition: FoundDamage] = [:],
    sizes: [TopicPartition: Int] = [:], roomBytes: Int? = nil, unreachable: [BrokerID: BrokerEpoch] = [:]
  ) {
    self.unreachable = unreachable
    self.sizes = sizes
    self.roomBytes = roomBytes
    self.id = id
    self.epoch = epoch
    self.appliedEndOffset = appliedEndOffset
    self.wantsShutdown = wantsShutdown
    self.folderFaults = folderFaults
    self.damaged = damaged
  }

  /// The reply to a heartbeat.
  public struct Reply: Hashable, Sendable {
    /// Whether the broker can lead.
    public let availability: BrokerAvailability
    /// True if it may shut down now: all leaderships that others can take have been moved.
    public let mayShutDown: Bool
    /// How long the lease lasts, counted from when the heartbeat was sent.
    public let lease: Duration
  }
}

/// A leader's request to change in-sync sets.
public struct AlterPartitions: Hashable, Sendable {
  /// The leader.
  public var broker: BrokerID
  /// The epoch of its registration.
  public var brokerEpoch: BrokerEpoch
  /// The changes, one per partition.
  public var changes: [Change]

  /// A change to the in-sync set of one partition.
  public struct Change: Hashable, Sendable {
    /// The partition.
    public var partition: TopicPartition
    /// The epoch in which the sender leads the partition.
    public var leaderEpoch: LeaderEpoch
    /// The partition epoch that the proposal is based on.
    public var partitionEpoch: PartitionEpoch
    /// The proposed members, each with the broker epoch in which it was seen in sync.
    public var isr: [Member]

    /// Creates a proposal.
    public init(
      partition: TopicPartition, leaderEpoch: LeaderEpoch, partitionEpoch: PartitionEpoch, isr: [Member]
    ) {
      self.partition = partition
      self.leaderEpoch = leaderEpoch
      self.partitionEpoch = partitionEpoch
      self.isr = isr
    }
  }

  /// A member of a proposed in-sync set.
  public struct Member: Hashable, Sendable {
    /// The broker.
    public var broker: BrokerID
    /// The broker epoch in which the leader saw it in sync.
    public var epoch: BrokerEpoch

    /// Creates a member.
    public init(broker: BrokerID, epoch: BrokerEpoch) {
      self.broker = broker
      self.epoch = epoch
    }
  }

  /// Creates a request from `broker`.
  public init(broker: BrokerID, brokerEpoch: BrokerEpoch, changes: [Change]) {
    self.broker = broker
    self.brokerEpoch = brokerEpoch
    self.changes = changes
  }
}

/// A request to register a group coordinator's process.
public struct RegisterGroupCoordinator: Hashable, Sendable {
  /// The group coordinator's description of itself. Its epoch is ignored.
  public var registration: GroupCoordinatorRegistration
  /// The cluster it was told it belongs to; nil if it does not know yet.
  public var clusterID: UUID128?
  /// The feature levels it supports.
  public var featureLevels: ClosedRange<FeatureLevel>

  /// Creates a registration request.
  public init(
    registration: GroupCoordinatorRegistration, clusterID: UUID128? = nil,
    featureLevels: ClosedRange<FeatureLevel> = .first ... .first
  ) {
    self.registration = registration
    self.clusterID = clusterID
    self.featureLevels = featureLevels
  }
}

/// A group coordinator's heartbeat.
public struct GroupCoordinatorHeartbeat: Hashable, Sendable {
  /// The group coordinator.
  public var id: GroupCoordinatorID
  /// The epoch of its registration.
  public var epoch: GroupCoordinatorEpoch
  /// True if it wants to shut down and asks for its shards to be moved.
  public var wantsShutdown: Bool

  /// Creates a heartbeat.
  public init(id: GroupCoordinatorID, epoch: GroupCoordinatorEpoch, wantsShutdown: Bool = false) {
    self.id = id
    self.epoch = epoch
    self.wantsShutdown = wantsShutdown
  }

  /// The reply to a heartbeat.
  public struct Reply: Hashable, Sendable {
    /// True if it may shut down now: its shards have been moved, or there is no other group coordinator.
    public let mayShutDown: Bool
    /// How long the lease lasts, counted from when the heartbeat was sent.
    public let lease: Duration
  }
}

/// The replicas and leaderships of a broker.
public struct BrokerLoad: Hashable, Sendable {
  /// The number of replicas it holds.
  public let replicaCount: Int
  /// The number of partitions it leads.
  public let leaderCount: Int
  /// The number of replicas that could not be moved if it were drained now.
  public internal(set) var stuckCount: Int
}
