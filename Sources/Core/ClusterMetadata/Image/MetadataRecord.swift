public import Model

/// A change to the cluster's metadata, as stored in the metadata log and streamed to the nodes.
///
/// Records describe results, not requests. So applying them cannot fail, and applying them in order gives the same
/// image everywhere.
public enum MetadataRecord: Hashable, Sendable {
  /// The cluster now uses this feature level.
  case featureLevelSet(FeatureLevel)
  /// The cluster was created.
  case clusterCreated(ClusterIdentity)
  /// A coordinator became the active one.
  case coordinatorActivated(CoordinatorRegistration)
  /// A broker's process registered. It starts out fenced.
  case brokerRegistered(BrokerRegistration)
  /// A broker's availability changed.
  case brokerAvailabilityChanged(BrokerID, BrokerAvailability)
  /// An operator started or stopped draining a broker.
  case brokerDrainChanged(BrokerID, isDraining: Bool)
  /// The failed or full disk folders of a broker changed.
  case brokerFoldersChanged(BrokerID, FolderFaults)
  /// A broker was removed permanently.
  case brokerRemoved(BrokerID)
  /// A group coordinator's process registered. It starts out live.
  case groupCoordinatorRegistered(GroupCoordinatorRegistration)
  /// A group coordinator's lease expired or was renewed after expiring.
  case groupCoordinatorLivenessChanged(GroupCoordinatorID, isLive: Bool)
  /// A group shard's owner changed.
  case groupShardOwnerChanged(shard: PartitionIndex, GroupShardOwner)
  /// A topic was created, without partitions yet.
  case topicCreated(TopicID, TopicName, overrides: [String: String])
  /// A topic and all its partitions were deleted.
  case topicDeleted(TopicID)
  /// A topic's own settings were replaced.
  case topicConfigurationChanged(TopicID, overrides: [String: String])
  /// A topic gave up `flush=os` at this offset.
  case topicSynced(TopicID, since: MetadataOffset)
  /// A partition was added to a topic. Its index is the previous number of partitions.
  case partitionCreated(TopicPartition, PartitionState)
  /// A partition's state changed.
  case partitionChanged(TopicPartition, PartitionState)
  /// All producer IDs below this one have been allocated.
  case producerIDsAllocated(end: ProducerID)
  /// The metadata so far is from a backup. Leader epochs below `epoch` may have been used since.
  case recoveryBegun(epoch: LeaderEpoch)
  /// An administrator's request was carried out. Retries get the same answer and change nothing.
  case requestRemembered(RememberedRequest)
}

/// The identity of a cluster.
public struct ClusterIdentity: Hashable, Sendable {
  /// The cluster's permanent ID, stored in every disk folder.
  public let id: UUID128
  /// The cluster's name in its nodes' certificates.
  public let name: String

  /// Creates an identity.
  public init(id: UUID128, name: String) {
    self.id = id
    self.name = name
  }
}

/// The outcome of an administrator's request.
public struct RememberedRequest: Hashable, Sendable {
  /// The request ID chosen by the caller, prefixed with the name of the call.
  public let id: String
  /// The topics for which it succeeded.
  public let topics: [TopicOutcome]

  /// A topic for which a request succeeded.
  public struct TopicOutcome: Hashable, Sendable {
    /// The topic's name at the time.
    public let name: String
    /// The topic.
    public let id: TopicID

    /// Creates an outcome.
    public init(name: String, id: TopicID) {
      self.name = name
      self.id = id
    }
  }

  /// Creates the record of a request that succeeded for `topics`.
  public init(id: String, topics: [TopicOutcome]) {
    self.id = id
    self.topics = topics
  }
}
