public import Model

/// The cluster's metadata at a given offset of the metadata log.
///
/// Each node has an image, applies every committed record to it, and hands out copies. Nodes that have applied the same
/// records have equal images.
public struct MetadataImage: Hashable, Sendable {
  /// The offset after the last applied record.
  public internal(set) var endOffset: MetadataOffset = .zero
  /// The current feature level; nil before the cluster exists.
  public internal(set) var featureLevel: FeatureLevel?
  /// The cluster's identity; nil before it exists.
  public internal(set) var cluster: ClusterIdentity?
  /// The first producer ID that has not been allocated.
  public internal(set) var nextProducerID = ProducerID(0)
  /// The lowest leader epoch since the last recovery from a backup; zero if there has been none. Offsets of the metadata
  /// log can only be compared between images that agree in it.
  public internal(set) var recoveryEpoch = LeaderEpoch.zero

  var coordinatorsByID: [CoordinatorID: CoordinatorRegistration] = [:]
  /// The most recently activated coordinator; nil if there has been none.
  public internal(set) var activeCoordinator: CoordinatorID?
  var brokersByID: [BrokerID: Broker] = [:]
  var groupCoordinatorsByID: [GroupCoordinatorID: GroupCoordinator] = [:]
  var topicsByID = SharedDictionary<TopicID, Topic>()
  var topicIDs = SharedDictionary<TopicName, TopicID>()
  /// The total number of partitions.
  public internal(set) var partitionCount = 0
  /// All topic names, in order.
  var topicNames = SharedList<TopicName>()
  /// The owner of each group shard, by index; empty before `__consumer_offsets` exists.
  public internal(set) var groupShards: [GroupShardOwner] = []
  var rememberedByID = SharedDictionary<String, RememberedRequest>()
  /// The IDs of remembered requests, oldest first.
  var rememberedOrder = SharedList<String>()
  /// The number of topics that they name.
  var rememberedTopicsCount = 0

  /// The maximum number of remembered requests; the oldest are dropped first.
  public static let rememberedRequestsMax = 4096
  /// The maximum number of topics in all of them.
  public static let rememberedTopicsMax = 32 << 10

  /// Creates an empty image.
  public init() {}
}

// MARK: - Lookups

extension MetadataImage {
  /// All coordinators that have ever been active, ordered by ID.
  public var coordinators: [CoordinatorRegistration] { coordinatorsByID.values.sorted { $0.id < $1.id } }

  /// All registered brokers, ordered by ID.
  public var brokers: [Broker] { brokersByID.values.sorted { $0.id < $1.id } }

  /// The rack of each broker that has one.
  public var racks: [BrokerID: String] { brokersByID.compactMapValues(\.registration.rack) }

  /// The broker `id`; nil if it has never registered or has been removed.
  public func broker(_ id: BrokerID) -> Broker? { brokersByID[id] }

  /// The address at which other nodes reach broker `id`, which is that of its first listener; nil if it is unknown.
  public func address(of id: BrokerID) -> ListenerAddress? { broker(id)?.registration.listeners.first }

  /// All group coordinators that have ever registered, ordered by ID.
  public var groupCoordinators: [GroupCoordinator] { groupCoordinatorsByID.values.sorted { $0.id < $1.id } }

  /// The group coordinator `id`; nil if it has never registered.
  public func groupCoordinator(_ id: GroupCoordinatorID) -> GroupCoordinator? { groupCoordinatorsByID[id] }

  /// The number of topics.
  public var topicCount: Int { topicNames.count }

  /// The topic `id`.
  public func topic(_ id: TopicID) -> Topic? { topicsByID[id] }

  /// The topic currently named `name`.
  public func topic(named name: TopicName) -> Topic? { topicIDs[name].flatMap { topicsByID[$0] } }

  /// The topic currently named `name`; nil also if the name is invalid.
  public func topic(named name: String) -> Topic? {
    guard let name = try? TopicName(name) else { return nil }
    return topic(named: name)
  }

  /// A page of at most `limit` topics, ordered by name, starting after `name` or at the beginning.
  public func topics(after name: TopicName? = nil, limit: Int) -> [Topic] {
    let names = topicNames.suffix { next in name.map { next > $0 } ?? true }
    return names.prefix(max(limit, 0)).compactMap { topic(named: $0) }
  }

  /// The state of a partition.
  public func partition(_ place: TopicPartition) -> PartitionState? { topicsByID[place.topic]?[place.partition] }

  /// The partitions of `topic`, ordered by index.
  public func partitions(of topic: Topic) -> [(place: TopicPartition, state: PartitionState)] {
    topic.partitions.indices.map(topic.partition)
  }

  /// All partitions that satisfy `condition`, ordered by topic name and index.
  public func partitions(
    where condition: (PartitionState) -> Bool
  ) -> [(place: TopicPartition, state: PartitionState)] {
    topicNames.flatMap { name -> [(place: TopicPartition, state: PartitionState)] in
      guard let topic = topic(named: name) else { return [] }
      return topic.partitions.indices.filter { condition(topic.partitions[$0]) }.map(topic.partition)
    }
  }

  /// All partitions with a replica on `broker`, ordered by topic name and index.
  public func partitions(on broker: BrokerID) -> [(place: TopicPartition, state: PartitionState)] {
    partitions { $0.hasReplica(on: broker) }
  }

  /// The shard that stores `group`, and its owner; nil before `__consumer_offsets` exists.
  public func groupShard(of group: String) -> (shard: PartitionIndex, owner: GroupShardOwner)? {
    guard !groupShards.isEmpty else { return nil }
    let shard = Model.groupShard(of: group, shardCount: Int32(groupShards.count))
    return (shard, groupShards[Int(shard.rawValue)])
  }

  /// The lowest writer epoch accepted by a group shard's partition, which is that of its current owner. Nil for other
  /// partitions.
  public func writerEpochMin(of place: TopicPartition) -> Int64? {
    let index = Int(place.partition.rawValue)
    guard groupShards.indices.contains(index), topic(named: Self.consumerOffsetsName)?.id == place.topic else {
      return nil
    }
    return groupShards[index].epoch.writerEpoch(load: 0)
  }

  /// The outcome of the request remembered under `id`.
  func remembered(_ id: String) -> RememberedRequest? { rememberedByID[id] }
}
