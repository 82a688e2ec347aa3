public import Model

/// The location of a replica: a broker and one of its disk folders.
public struct ReplicaPlace: Hashable, Sendable {
  /// The disk folder; nil if the broker had none to choose from.
  public let folder: UUID128?
  /// The broker.
  public let broker: BrokerID

  /// Creates a location.
  public init(broker: BrokerID, folder: UUID128?) {
    self.broker = broker
    self.folder = folder
  }
}

/// A replica that may have lost acknowledged records, and how far its log still reaches.
public struct DamagedReplica: Hashable, Sendable {
  /// The broker that holds it.
  public let broker: BrokerID
  /// How far its log reaches.
  public let end: OffsetAndEpoch
  /// True if its log is sound, and only lacks what it had not synced, if anything.
  public let isOnlyUnsynced: Bool

  /// Creates a description of a damaged replica.
  public init(broker: BrokerID, end: OffsetAndEpoch, isOnlyUnsynced: Bool = false) {
    self.broker = broker
    self.end = end
    self.isOnlyUnsynced = isOnlyUnsynced
  }
}

/// How far a log reaches, ordered by last leader epoch and then by end offset. Of two replicas, the one with the
/// greater value holds more of the most recently acknowledged records.
public struct OffsetAndEpoch: Hashable, Comparable, Sendable {
  /// The leader epoch of the last batch; nil if the log is empty.
  public let lastEpoch: LeaderEpoch?
  /// The end of the log, exclusive.
  public let endOffset: Offset

  /// Creates a log end.
  public init(lastEpoch: LeaderEpoch?, endOffset: Offset) {
    self.lastEpoch = lastEpoch
    self.endOffset = endOffset
  }

  /// The reach of an empty log.
  public static let nothing = OffsetAndEpoch(lastEpoch: nil, endOffset: .zero)

  /// True if the `left` log reaches less far.
  public static func < (left: OffsetAndEpoch, right: OffsetAndEpoch) -> Bool {
    let (one, other) = (left.lastEpoch?.rawValue ?? -1, right.lastEpoch?.rawValue ?? -1)
    return (one, left.endOffset) < (other, right.endOffset)
  }
}

/// The metadata about a partition. Only the coordinator changes it.
///
/// `leader` is in `isr`; `isr` and `eligibleLeaders` are disjoint subsets of `replicas`. `isr` is never empty: its last
/// members stay in it even while they are down, because they hold the acknowledged records.
public struct PartitionState: Hashable, Sendable {
  /// The replicas; the first is the preferred leader.
  public internal(set) var replicas: [ReplicaPlace]
  /// The replicas that hold everything acknowledged, in the order of `replicas`.
  public internal(set) var isr: [BrokerID]
  /// Replicas that left the in-sync set while it was below its minimum, and still hold everything acknowledged.
  public internal(set) var eligibleLeaders: [BrokerID]
  /// Members of `isr` and `eligibleLeaders` that may have lost records. They can lead only once all members are damaged
  /// and available; then the one with the most complete log does.
  public internal(set) var damaged: [DamagedReplica]
  /// The brokers that will hold the partition after the current move, the preferred leader first; empty if there is
  /// none.
  public internal(set) var target: [BrokerID]
  /// The replicas added by the current move that have not completed it. Empty while the move is waiting to start.
  public internal(set) var adding: [BrokerID]
  /// The leader; nil if no replica can lead.
  public internal(set) var leader: BrokerID?
  /// Increases with every change of leader and whenever a replica is removed.
  public internal(set) var leaderEpoch: LeaderEpoch
  /// Increases with every change to this state.
  public internal(set) var epoch: PartitionEpoch
  /// True if the metadata is from a backup, and does not know which replicas hold everything. There is no leader until
  /// an election has compared their logs.
  public internal(set) var isInDoubt: Bool

  /// Creates a partition state.
  public init(
    replicas: [ReplicaPlace], isr: [BrokerID], eligibleLeaders: [BrokerID] = [], damaged: [DamagedReplica] = [],
    target: [BrokerID] = [], adding: [BrokerID] = [], leader: BrokerID?, leaderEpoch: LeaderEpoch,
    epoch: PartitionEpoch, isInDoubt: Bool = false
  ) {
    self.replicas = replicas
    self.isr = isr
    self.eligibleLeaders = eligibleLeaders
    self.damaged = damaged
    self.target = target
    self.adding = adding
    self.leader = leader
    self.leaderEpoch = leaderEpoch
    self.epoch = epoch
    self.isInDoubt = isInDoubt
  }

  /// The intended number of replicas. Excludes replicas that are still being added.
  public var replicationFactor: Int { replicas.count - adding.count }

  /// The disk folder of the replica on `broker`; nil if there is none or it has not been chosen yet.
  public func folder(on broker: BrokerID) -> UUID128? { replicas.first { $0.broker == broker }?.folder }

  /// True if `broker` has a replica.
  public func hasReplica(on broker: BrokerID) -> Bool { replicas.contains { $0.broker == broker } }

  /// True if `broker` has a replica or will get one.
  public func concerns(_ broker: BrokerID) -> Bool { hasReplica(on: broker) || target.contains(broker) }

  /// Applies `change` and raises the epochs as needed: the partition epoch if anything changed, and the leader epoch if
  /// the leader changed or a replica was removed. A removed replica may return empty, and no leader may then rely on
  /// what it once held.
  func after(_ change: (inout PartitionState) -> Void) -> PartitionState {
    var next = self
    change(&next)
    guard next != self else { return self }
    let isSmaller = !replicas.allSatisfy { next.hasReplica(on: $0.broker) }
    if next.leader != leader || isSmaller { next.leaderEpoch = max(next.leaderEpoch, leaderEpoch.next) }
    next.epoch = epoch.next
    return next
  }
}

/// A topic and its partitions.
public struct Topic: Hashable, Sendable {
  /// Its permanent ID.
  public let id: TopicID
  /// Its current name.
  public let name: TopicName
  /// The topic's own settings, as given by the user.
  public internal(set) var overrides: [String: String]
  /// The full configuration, with defaults.
  public internal(set) var configuration: TopicConfiguration
  /// Its partitions, ordered by index.
  public internal(set) var partitions = PartitionTable()
  /// Where in the metadata log it last gave up `flush=os`; zero if it never has.
  var syncedSince = MetadataOffset.zero

  /// The state of the partition with this index; nil if there is none.
  public subscript(index: PartitionIndex) -> PartitionState? {
    partitions.indices.contains(Int(index.rawValue)) ? partitions[Int(index.rawValue)] : nil
  }

  /// The partitions that an `earlier` version of the topic lacks or has in another state, ordered by index.
  public func changedPartitions(since earlier: Topic) -> [(place: TopicPartition, state: PartitionState)] {
    partitions.changedIndices(since: earlier.partitions).map(partition)
  }

  func partition(at index: Int) -> (place: TopicPartition, state: PartitionState) {
    (TopicPartition(topic: id, partition: PartitionIndex(Int32(index))), partitions[index])
  }
}
