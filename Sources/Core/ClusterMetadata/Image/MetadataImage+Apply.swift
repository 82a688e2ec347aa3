public import Model

extension MetadataImage {
  /// The topic whose partitions are the group shards.
  public static let consumerOffsetsName = "__consumer_offsets"

  /// Applies the record at `offset` to the image.
  ///
  /// Cannot fail, as records are validated when they are decided. One that refers to something unknown is ignored,
  /// which only happens if the image is older than the log it is fed from.
  public mutating func apply(_ record: MetadataRecord, at offset: MetadataOffset) {
    endOffset = offset + 1
    switch record {
    case .featureLevelSet(let level): featureLevel = level
    case .clusterCreated(let identity): cluster = identity
    case .coordinatorActivated(let registration):
      coordinatorsByID[registration.id] = registration
      activeCoordinator = registration.id
    case .brokerRegistered(let registration): apply(registration)
    case .brokerAvailabilityChanged(let id, let availability): brokersByID[id]?.availability = availability
    case .brokerDrainChanged(let id, let isDraining): brokersByID[id]?.isDraining = isDraining
    case .brokerFoldersChanged(let id, let faults): brokersByID[id]?.folderFaults = faults
    case .brokerRemoved(let id): brokersByID[id] = nil
    case .groupCoordinatorRegistered(let registration):
      groupCoordinatorsByID[registration.id] = GroupCoordinator(registration: registration, isLive: true)
    case .groupCoordinatorLivenessChanged(let id, let isLive): groupCoordinatorsByID[id]?.isLive = isLive
    case .groupShardOwnerChanged(let shard, let owner): apply(owner, of: shard)
    case .topicCreated(let id, let name, let overrides): createTopic(id, name, overrides)
    case .topicDeleted(let id): deleteTopic(id)
    case .topicConfigurationChanged(let id, let overrides):
      topicsByID[id]?.overrides = overrides
      topicsByID[id]?.configuration = TopicConfiguration(accepted: overrides)
    case .topicSynced(let id, let offset): topicsByID[id]?.syncedSince = offset
    case .partitionCreated(let place, let state): createPartition(place, state)
    case .partitionChanged(let place, let state):
      guard partition(place) != nil else { return }
      topicsByID[place.topic]?.partitions[Int(place.partition.rawValue)] = state
    case .producerIDsAllocated(let end): nextProducerID = end
    case .recoveryBegun(let epoch): recoveryEpoch = epoch
    case .requestRemembered(let request): remember(request)
    }
  }

  private mutating func apply(_ registration: BrokerRegistration) {
    let isDraining = brokersByID[registration.id]?.isDraining ?? false
    brokersByID[registration.id] = Broker(registration: registration, availability: .fenced, isDraining: isDraining)
  }

  private mutating func apply(_ owner: GroupShardOwner, of shard: PartitionIndex) {
    guard groupShards.indices.contains(Int(shard.rawValue)) else { return }
    groupShards[Int(shard.rawValue)] = owner
  }

  private mutating func createTopic(_ id: TopicID, _ name: TopicName, _ overrides: [String: String]) {
    topicsByID[id] = Topic(
      id: id, name: name, overrides: overrides, configuration: TopicConfiguration(accepted: overrides))
    topicIDs[name] = id
    topicNames.insert(name) { $0 > name }
  }

  private mutating func deleteTopic(_ id: TopicID) {
    guard let topic = topicsByID[id].take() else { return }
    topicIDs[topic.name] = nil
    partitionCount -= topic.partitions.count
    topicNames.remove { $0 >= topic.name }
  }

  private mutating func createPartition(_ place: TopicPartition, _ state: PartitionState) {
    // Append in place: holding a copy of the topic would force a copy of the whole array for every partition.
    guard topicsByID[place.topic]?.partitions.count == Int(place.partition.rawValue) else { return }
    topicsByID[place.topic]?.partitions.append(state)
    partitionCount += 1
    if topicsByID[place.topic]?.name.description == Self.consumerOffsetsName {
      groupShards.append(GroupShardOwner(owner: nil, ownerEpoch: nil, epoch: .zero))
    }
  }

  private mutating func remember(_ request: RememberedRequest) {
    let replaced = exchange(&rememberedByID[request.id], with: request)
    if replaced == nil { rememberedOrder.append(request.id) }
    rememberedTopicsCount += request.topics.count - (replaced?.topics.count ?? 0)
    while rememberedOrder.count > Self.rememberedRequestsMax || rememberedTopicsCount > Self.rememberedTopicsMax {
      guard let oldest = rememberedOrder.popFirst() else { break }
      rememberedTopicsCount -= rememberedByID[oldest].take()?.topics.count ?? 0
    }
  }
}
