import Model

/// The load of every broker, kept next to the image so that a placement need not scan all partitions.
struct ReplicaCounts: Sendable {
  /// The number of partitions for which each broker is the preferred leader.
  private var leaders: [BrokerID: Int] = [:]
  /// The number of replicas in each folder of each broker.
  private var replicas: [BrokerID: [UUID128?: Int]] = [:]
  /// The moves that are waiting to start, in order.
  private(set) var waitingMoves: [TopicPartition] = []
  /// Running moves that got a new target and still have replicas to add, in order.
  private(set) var redirectedMoves: [TopicPartition] = []
  /// The running moves, in order.
  private(set) var runningMoves: [TopicPartition] = []

  init(_ image: MetadataImage) {
    for (place, state) in image.partitions(where: { _ in true }) { count(state, 1, at: place) }
  }

  /// Updates the counts for a record that is about to be applied to `image`.
  mutating func prepare(for record: MetadataRecord, on image: MetadataImage) {
    switch record {
    case .partitionCreated(let place, let state): count(state, 1, at: place)
    case .partitionChanged(let place, let state):
      guard let before = image.partition(place), !before.hasSamePlacement(state) else { return }
      count(before, -1, at: place)
      count(state, 1, at: place)
    case .topicDeleted(let id):
      guard let topic = image.topic(id) else { return }
      for (place, state) in image.partitions(of: topic) { count(state, -1, at: place) }
    case .featureLevelSet, .clusterCreated, .coordinatorActivated, .brokerRegistered, .brokerAvailabilityChanged,
      .brokerDrainChanged, .brokerFoldersChanged, .brokerRemoved, .groupCoordinatorRegistered,
      .groupCoordinatorLivenessChanged,
      .groupShardOwnerChanged, .topicCreated, .topicConfigurationChanged, .topicSynced, .producerIDsAllocated,
      .recoveryBegun, .requestRemembered:
      break
    }
  }

  /// The broker with its load, for use in a placement. If all its folders are full or have failed, replicas wait in
  /// one of them. A replica without a named folder could later be taken for an outdated copy on a disk that returns.
  func load(of broker: Broker) -> PlacementBroker {
    let held = replicas[broker.id] ?? [:]
    let folders = held.compactMap { folder, count in folder.map { ($0, count) } }
    return PlacementBroker(
      id: broker.id, rack: broker.registration.rack, folders: broker.bestFolders,
      leaderCount: leaders[broker.id] ?? 0, replicaCount: held.values.reduce(0, +),
      replicasPerFolder: Dictionary(uniqueKeysWithValues: folders))
  }

  /// Adds (`change` 1) or removes (-1) a partition. Brokers in its target count as holding it.
  private mutating func count(_ state: PartitionState, _ change: Int, at place: TopicPartition) {
    if let preferred = state.targetOrReplicas.first { leaders[preferred, default: 0] += change }
    for replica in state.replicas { replicas[replica.broker, default: [:]][replica.folder, default: 0] += change }
    for broker in state.target where !state.hasReplica(on: broker) {
      replicas[broker, default: [:]][UUID128?.none, default: 0] += change
    }
    if !state.adding.isEmpty { Self.list(place, change, in: &runningMoves) }
    guard state.awaitsMove else { return }
    if state.adding.isEmpty {
      Self.list(place, change, in: &waitingMoves)
    } else {
      Self.list(place, change, in: &redirectedMoves)
    }
  }

  private static func list(_ place: TopicPartition, _ change: Int, in list: inout [TopicPartition]) {
    let index = list.partitioningIndex { $0 >= place }
    if change > 0 { list.insert(place, at: index) } else { list.remove(at: index) }
  }
}

extension PartitionState {
  fileprivate func hasSamePlacement(_ other: PartitionState) -> Bool {
    replicas == other.replicas && target == other.target && adding == other.adding
  }
}
