// swift-format-ignore-file
// Generated from newswire/internal/v1/metadata_records.proto by Protos/generate.sh. Change that, not this.

public import Bytes
package import CMessages

extension NewswireInternalV1 {
  /// The types of metadata records, as written at the start of each record.
  public struct MetadataRecordType: RawRepresentable, Hashable, Sendable {
    /// The number on the wire; one that is not listed here comes from a newer program.
    public var rawValue: Int32
    /// The value with this number.
    public init(rawValue: Int32) { self.rawValue = rawValue }
    /// Never written.
    public static let unspecified = Self(rawValue: 0)
    /// FeatureLevelRecord.
    public static let featureLevel = Self(rawValue: 1)
    /// ClusterCreatedRecord.
    public static let clusterCreated = Self(rawValue: 2)
    /// NodeRegisteredRecord of a coordinator, which is the active one from here on.
    public static let coordinatorActivated = Self(rawValue: 3)
    /// BrokerRegisteredRecord.
    public static let brokerRegistered = Self(rawValue: 4)
    /// BrokerAvailabilityRecord.
    public static let brokerAvailability = Self(rawValue: 5)
    /// BrokerDrainRecord.
    public static let brokerDrain = Self(rawValue: 6)
    /// BrokerRemovedRecord.
    public static let brokerRemoved = Self(rawValue: 7)
    /// NodeRegisteredRecord of a group coordinator.
    public static let groupCoordinatorRegistered = Self(rawValue: 8)
    /// GroupCoordinatorLivenessRecord.
    public static let groupCoordinatorLiveness = Self(rawValue: 9)
    /// GroupShardOwnerRecord.
    public static let groupShardOwner = Self(rawValue: 10)
    /// TopicCreatedRecord.
    public static let topicCreated = Self(rawValue: 11)
    /// TopicDeletedRecord.
    public static let topicDeleted = Self(rawValue: 12)
    /// TopicConfigurationRecord.
    public static let topicConfiguration = Self(rawValue: 13)
    /// PartitionRecord: a new partition of the topic.
    public static let partitionCreated = Self(rawValue: 14)
    /// PartitionRecord: a partition's new state.
    public static let partitionChanged = Self(rawValue: 15)
    /// ProducerIdsAllocatedRecord.
    public static let producerIDsAllocated = Self(rawValue: 16)
    /// RequestRememberedRecord.
    public static let requestRemembered = Self(rawValue: 17)
    /// BrokerFoldersRecord.
    public static let brokerFolders = Self(rawValue: 18)
    /// RecoveryBegunRecord.
    public static let recoveryBegun = Self(rawValue: 19)
    /// TopicSyncedRecord.
    public static let topicSynced = Self(rawValue: 20)
  }

  /// Whether a broker can lead partitions.
  public struct BrokerAvailabilityState: RawRepresentable, Hashable, Sendable {
    /// The number on the wire; one that is not listed here comes from a newer program.
    public var rawValue: Int32
    /// The value with this number.
    public init(rawValue: Int32) { self.rawValue = rawValue }
    /// Never written.
    public static let unspecified = Self(rawValue: 0)
    /// It can neither lead nor be in sync.
    public static let fenced = Self(rawValue: 1)
    /// It can lead and follow.
    public static let active = Self(rawValue: 2)
    /// It is shutting down and gets no new leaderships or replicas.
    public static let shuttingDown = Self(rawValue: 3)
  }

  /// Sets the formats and rules that the whole cluster uses from here on.
  public struct FeatureLevelRecord: Message {
    /// The level, from 1.
    public var level: Int32 = 0

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      level: Int32 = 0
    ) {
      self.level = level
    }
  }

  /// The cluster was created.
  public struct ClusterCreatedRecord: Message {
    /// The cluster's id, 16 bytes.
    public var clusterID: [UInt8] = []
    /// The cluster's name in its nodes' certificates.
    public var name: String = ""

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      clusterID: [UInt8] = [],
      name: String = ""
    ) {
      self.clusterID = clusterID
      self.name = name
    }
  }

  /// A coordinator or group coordinator registered.
  public struct NodeRegisteredRecord: Message {
    /// Its id.
    public var nodeID: Int32 = 0
    /// Its epoch; 0 for coordinators.
    public var nodeEpoch: Int64 = 0
    /// The 16 random bytes that it generated at startup; empty for coordinators.
    public var incarnation: [UInt8] = []
    /// Its addresses.
    public var listeners: [NewswireInternalV1.ListenerAddress] = []
    /// Its rack or zone; can be empty.
    public var rack: String = ""
    /// Its software version.
    public var softwareVersion: String = ""
    /// When it registered, in milliseconds since 1970, by the coordinator's clock; 0 if unknown.
    public var registeredTimestampMs: Int64 = 0

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      nodeID: Int32 = 0,
      nodeEpoch: Int64 = 0,
      incarnation: [UInt8] = [],
      listeners: [NewswireInternalV1.ListenerAddress] = [],
      rack: String = "",
      softwareVersion: String = "",
      registeredTimestampMs: Int64 = 0
    ) {
      self.nodeID = nodeID
      self.nodeEpoch = nodeEpoch
      self.incarnation = incarnation
      self.listeners = listeners
      self.rack = rack
      self.softwareVersion = softwareVersion
      self.registeredTimestampMs = registeredTimestampMs
    }
  }

  /// A process registered as a broker. It is fenced until a BrokerAvailabilityRecord changes that.
  public struct BrokerRegisteredRecord: Message {
    /// Its id.
    public var brokerID: Int32 = 0
    /// Its epoch.
    public var brokerEpoch: Int64 = 0
    /// The 16 random bytes that it generated at startup.
    public var incarnation: [UInt8] = []
    /// Its addresses.
    public var listeners: [NewswireInternalV1.ListenerAddress] = []
    /// Its rack or zone; can be empty.
    public var rack: String = ""
    /// The ids of its disk folders, 16 bytes each.
    public var folderIDs: [[UInt8]] = []
    /// Its software version.
    public var softwareVersion: String = ""
    /// When it registered, in milliseconds since 1970, by the coordinator's clock; 0 if unknown.
    public var registeredTimestampMs: Int64 = 0
    /// Its earlier disk folders that it came without.
    public var absentFolders: [NewswireInternalV1.AbsentFolder] = []

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      brokerID: Int32 = 0,
      brokerEpoch: Int64 = 0,
      incarnation: [UInt8] = [],
      listeners: [NewswireInternalV1.ListenerAddress] = [],
      rack: String = "",
      folderIDs: [[UInt8]] = [],
      softwareVersion: String = "",
      registeredTimestampMs: Int64 = 0,
      absentFolders: [NewswireInternalV1.AbsentFolder] = []
    ) {
      self.brokerID = brokerID
      self.brokerEpoch = brokerEpoch
      self.incarnation = incarnation
      self.listeners = listeners
      self.rack = rack
      self.folderIDs = folderIDs
      self.softwareVersion = softwareVersion
      self.registeredTimestampMs = registeredTimestampMs
      self.absentFolders = absentFolders
    }
  }

  /// A disk folder that a broker has come without.
  public struct AbsentFolder: Message {
    /// Its id, 16 bytes.
    public var folderID: [UInt8] = []
    /// The epoch of the broker's last registration that had it.
    public var brokerEpoch: Int64 = 0
    /// The process of that registration, 16 bytes.
    public var incarnation: [UInt8] = []

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      folderID: [UInt8] = [],
      brokerEpoch: Int64 = 0,
      incarnation: [UInt8] = []
    ) {
      self.folderID = folderID
      self.brokerEpoch = brokerEpoch
      self.incarnation = incarnation
    }
  }

  /// A broker's availability changed.
  public struct BrokerAvailabilityRecord: Message {
    /// Its id.
    public var brokerID: Int32 = 0
    /// Its state from here on.
    public var availability: NewswireInternalV1.BrokerAvailabilityState = .init(rawValue: 0)

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      brokerID: Int32 = 0,
      availability: NewswireInternalV1.BrokerAvailabilityState = .init(rawValue: 0)
    ) {
      self.brokerID = brokerID
      self.availability = availability
    }
  }

  /// An operator started or cancelled draining a broker.
  public struct BrokerDrainRecord: Message {
    /// Its id.
    public var brokerID: Int32 = 0
    /// True while it is being drained.
    public var draining: Bool = false

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      brokerID: Int32 = 0,
      draining: Bool = false
    ) {
      self.brokerID = brokerID
      self.draining = draining
    }
  }

  /// A broker was removed.
  public struct BrokerRemovedRecord: Message {
    /// Its id.
    public var brokerID: Int32 = 0

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      brokerID: Int32 = 0
    ) {
      self.brokerID = brokerID
    }
  }

  /// A group coordinator's lease expired or was renewed.
  public struct GroupCoordinatorLivenessRecord: Message {
    /// Its id.
    public var nodeID: Int32 = 0
    /// True while its lease is valid.
    public var live: Bool = false

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      nodeID: Int32 = 0,
      live: Bool = false
    ) {
      self.nodeID = nodeID
      self.live = live
    }
  }

  /// A group shard has a new owner.
  public struct GroupShardOwnerRecord: Message {
    /// The shard: a partition of `__consumer_offsets`.
    public var shard: Int32 = 0
    /// The group coordinator that owns it.
    ///
    /// Nil if it is not there.
    public var groupCoordinatorID: Int32? = nil
    /// The epoch of the owner's registration; 0 without an owner.
    public var nodeEpoch: Int64 = 0
    /// Increases with every change of owner.
    public var shardEpoch: Int32 = 0

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      shard: Int32 = 0,
      groupCoordinatorID: Int32? = nil,
      nodeEpoch: Int64 = 0,
      shardEpoch: Int32 = 0
    ) {
      self.shard = shard
      self.groupCoordinatorID = groupCoordinatorID
      self.nodeEpoch = nodeEpoch
      self.shardEpoch = shardEpoch
    }
  }

  /// A configuration key set for a topic.
  public struct ConfigurationOverride: Message {
    /// The key.
    public var key: String = ""
    /// Its value, as written by the user.
    public var value: String = ""

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      key: String = "",
      value: String = ""
    ) {
      self.key = key
      self.value = value
    }
  }

  /// A topic was created. Records of its partitions follow.
  public struct TopicCreatedRecord: Message {
    /// Its id, 16 bytes.
    public var topicID: [UInt8] = []
    /// Its name.
    public var name: String = ""
    /// Its configuration overrides, by key.
    public var overrides: [NewswireInternalV1.ConfigurationOverride] = []

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      topicID: [UInt8] = [],
      name: String = "",
      overrides: [NewswireInternalV1.ConfigurationOverride] = []
    ) {
      self.topicID = topicID
      self.name = name
      self.overrides = overrides
    }
  }

  /// A topic was deleted, with its partitions and configuration.
  public struct TopicDeletedRecord: Message {
    /// Its id, 16 bytes.
    public var topicID: [UInt8] = []

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      topicID: [UInt8] = []
    ) {
      self.topicID = topicID
    }
  }

  /// Replaces all configuration overrides of a topic.
  public struct TopicConfigurationRecord: Message {
    /// The topic's id, 16 bytes.
    public var topicID: [UInt8] = []
    /// Its configuration overrides, by key.
    public var overrides: [NewswireInternalV1.ConfigurationOverride] = []

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      topicID: [UInt8] = [],
      overrides: [NewswireInternalV1.ConfigurationOverride] = []
    ) {
      self.topicID = topicID
      self.overrides = overrides
    }
  }

  /// A replica of a partition.
  public struct ReplicaPlacement: Message {
    /// The broker that has it.
    public var brokerID: Int32 = 0
    /// The broker's disk folder, 16 bytes; empty while the broker has not chosen one.
    public var folderID: [UInt8] = []

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      brokerID: Int32 = 0,
      folderID: [UInt8] = []
    ) {
      self.brokerID = brokerID
      self.folderID = folderID
    }
  }

  /// The state of a new or changed partition.
  public struct PartitionRecord: Message {
    /// The topic's id, 16 bytes.
    public var topicID: [UInt8] = []
    /// The partition.
    public var partition: Int32 = 0
    /// The broker id of its leader.
    ///
    /// Nil if it is not there.
    public var leaderID: Int32? = nil
    /// Increases with every change of leader and whenever a replica is removed.
    public var leaderEpoch: Int32 = 0
    /// Increases with every change of this record.
    public var partitionEpoch: Int32 = 0
    /// The replicas; the first is the preferred leader.
    public var replicas: [NewswireInternalV1.ReplicaPlacement] = []
    /// The replicas that have everything acknowledged.
    public var inSyncReplicas: [Int32] = []
    /// Replicas that left the in-sync set while it was below its minimum, but still have everything acknowledged.
    public var eligibleLeaders: [Int32] = []
    /// The broker ids of its future replicas, the preferred leader first; empty if it is not being moved.
    public var targetReplicas: [Int32] = []
    /// The members of `replicas` that were added by the current move, and are removed if it is cancelled.
    public var addingReplicas: [Int32] = []
    /// The in-sync and eligible replicas that have lost records.
    public var damagedReplicas: [NewswireInternalV1.DamagedReplica] = []
    /// True if the metadata is from a backup, so that the replicas' logs must be compared before one of them leads.
    public var inDoubt: Bool = false

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      topicID: [UInt8] = [],
      partition: Int32 = 0,
      leaderID: Int32? = nil,
      leaderEpoch: Int32 = 0,
      partitionEpoch: Int32 = 0,
      replicas: [NewswireInternalV1.ReplicaPlacement] = [],
      inSyncReplicas: [Int32] = [],
      eligibleLeaders: [Int32] = [],
      targetReplicas: [Int32] = [],
      addingReplicas: [Int32] = [],
      damagedReplicas: [NewswireInternalV1.DamagedReplica] = [],
      inDoubt: Bool = false
    ) {
      self.topicID = topicID
      self.partition = partition
      self.leaderID = leaderID
      self.leaderEpoch = leaderEpoch
      self.partitionEpoch = partitionEpoch
      self.replicas = replicas
      self.inSyncReplicas = inSyncReplicas
      self.eligibleLeaders = eligibleLeaders
      self.targetReplicas = targetReplicas
      self.addingReplicas = addingReplicas
      self.damagedReplicas = damagedReplicas
      self.inDoubt = inDoubt
    }
  }

  /// A replica that lost records while no other one could lead.
  public struct DamagedReplica: Message {
    /// The broker that has it.
    public var brokerID: Int32 = 0
    /// The leader epoch of the last remaining batch; -1 if there is none.
    public var lastEpoch: Int32 = 0
    /// The end of the remaining log, exclusive.
    public var endOffset: Int64 = 0
    /// True if the log is sound, and only lacks what it had not synced, if anything.
    public var onlyUnsynced: Bool = false

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      brokerID: Int32 = 0,
      lastEpoch: Int32 = 0,
      endOffset: Int64 = 0,
      onlyUnsynced: Bool = false
    ) {
      self.brokerID = brokerID
      self.lastEpoch = lastEpoch
      self.endOffset = endOffset
      self.onlyUnsynced = onlyUnsynced
    }
  }

  /// Which of a broker's disk folders cannot be used.
  public struct BrokerFoldersRecord: Message {
    /// The broker's id.
    public var brokerID: Int32 = 0
    /// The ids of its failed folders, 16 bytes each.
    public var failedFolderIDs: [[UInt8]] = []
    /// The ids of its full folders, 16 bytes each.
    public var fullFolderIDs: [[UInt8]] = []

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      brokerID: Int32 = 0,
      failedFolderIDs: [[UInt8]] = [],
      fullFolderIDs: [[UInt8]] = []
    ) {
      self.brokerID = brokerID
      self.failedFolderIDs = failedFolderIDs
      self.fullFolderIDs = fullFolderIDs
    }
  }

  /// All producer ids below this one have been allocated.
  public struct ProducerIdsAllocatedRecord: Message {
    /// The first id that has not been allocated.
    public var nextProducerID: Int64 = 0

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      nextProducerID: Int64 = 0
    ) {
      self.nextProducerID = nextProducerID
    }
  }

  /// A topic gave up flush=os. Brokers that registered before may still hold acknowledged records unsynced.
  public struct TopicSyncedRecord: Message {
    /// The topic's id, 16 bytes.
    public var topicID: [UInt8] = []
    /// Where in the metadata log that happened.
    public var sinceOffset: Int64 = 0

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      topicID: [UInt8] = [],
      sinceOffset: Int64 = 0
    ) {
      self.topicID = topicID
      self.sinceOffset = sinceOffset
    }
  }

  /// The metadata so far is from a backup.
  public struct RecoveryBegunRecord: Message {
    /// The lowest leader epoch from here on.
    public var recoveryEpoch: Int32 = 0

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      recoveryEpoch: Int32 = 0
    ) {
      self.recoveryEpoch = recoveryEpoch
    }
  }

  /// A topic for which a remembered request succeeded.
  public struct RememberedTopic: Message {
    /// The topic's name at that time.
    public var name: String = ""
    /// The topic's id, 16 bytes.
    public var topicID: [UInt8] = []

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      name: String = "",
      topicID: [UInt8] = []
    ) {
      self.name = name
      self.topicID = topicID
    }
  }

  /// An administrator's request was carried out.
  public struct RequestRememberedRecord: Message {
    /// The caller's request id, prefixed with the name of the call.
    public var requestID: String = ""
    /// The topics for which it succeeded.
    public var topics: [NewswireInternalV1.RememberedTopic] = []

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      requestID: String = "",
      topics: [NewswireInternalV1.RememberedTopic] = []
    ) {
      self.requestID = requestID
      self.topics = topics
    }
  }
}

extension NewswireInternalV1.FeatureLevelRecord: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.internal.v1.FeatureLevelRecord"
  package typealias Wire = Newswire__Internal__V1__FeatureLevelRecord
  package static let schema = MessageSchema(of: Newswire__Internal__V1__FeatureLevelRecord.self, newswire__internal__v1__feature_level_record__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__Internal__V1__FeatureLevelRecord>) {
    self.level = wire.pointee.level
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__Internal__V1__FeatureLevelRecord>, in arena: Arena) {
    newswire__internal__v1__feature_level_record__init(wire)
    wire.pointee.level = self.level
  }
}

extension NewswireInternalV1.ClusterCreatedRecord: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.internal.v1.ClusterCreatedRecord"
  package typealias Wire = Newswire__Internal__V1__ClusterCreatedRecord
  package static let schema = MessageSchema(of: Newswire__Internal__V1__ClusterCreatedRecord.self, newswire__internal__v1__cluster_created_record__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__Internal__V1__ClusterCreatedRecord>) {
    CValue.assign(&self.clusterID, wire.pointee.cluster_id)
    CValue.assign(&self.name, wire.pointee.name)
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__Internal__V1__ClusterCreatedRecord>, in arena: Arena) {
    newswire__internal__v1__cluster_created_record__init(wire)
    wire.pointee.cluster_id = arena.bytes(self.clusterID)
    wire.pointee.name = arena.string(self.name)
  }
}

extension NewswireInternalV1.NodeRegisteredRecord: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.internal.v1.NodeRegisteredRecord"
  package typealias Wire = Newswire__Internal__V1__NodeRegisteredRecord
  package static let schema = MessageSchema(of: Newswire__Internal__V1__NodeRegisteredRecord.self, newswire__internal__v1__node_registered_record__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__Internal__V1__NodeRegisteredRecord>) {
    self.nodeID = wire.pointee.node_id
    self.nodeEpoch = wire.pointee.node_epoch
    CValue.assign(&self.incarnation, wire.pointee.incarnation)
    CValue.assign(&self.listeners, wire.pointee.listeners, wire.pointee.n_listeners)
    CValue.assign(&self.rack, wire.pointee.rack)
    CValue.assign(&self.softwareVersion, wire.pointee.software_version)
    self.registeredTimestampMs = wire.pointee.registered_timestamp_ms
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__Internal__V1__NodeRegisteredRecord>, in arena: Arena) {
    newswire__internal__v1__node_registered_record__init(wire)
    wire.pointee.node_id = self.nodeID
    wire.pointee.node_epoch = self.nodeEpoch
    wire.pointee.incarnation = arena.bytes(self.incarnation)
    (wire.pointee.n_listeners, wire.pointee.listeners) = arena.messages(self.listeners)
    wire.pointee.rack = arena.string(self.rack)
    wire.pointee.software_version = arena.string(self.softwareVersion)
    wire.pointee.registered_timestamp_ms = self.registeredTimestampMs
  }
}

extension NewswireInternalV1.BrokerRegisteredRecord: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.internal.v1.BrokerRegisteredRecord"
  package typealias Wire = Newswire__Internal__V1__BrokerRegisteredRecord
  package static let schema = MessageSchema(of: Newswire__Internal__V1__BrokerRegisteredRecord.self, newswire__internal__v1__broker_registered_record__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__Internal__V1__BrokerRegisteredRecord>) {
    self.brokerID = wire.pointee.broker_id
    self.brokerEpoch = wire.pointee.broker_epoch
    CValue.assign(&self.incarnation, wire.pointee.incarnation)
    CValue.assign(&self.listeners, wire.pointee.listeners, wire.pointee.n_listeners)
    CValue.assign(&self.rack, wire.pointee.rack)
    self.folderIDs = CValue.array(wire.pointee.folder_ids, wire.pointee.n_folder_ids) { CValue.bytes($0) }
    CValue.assign(&self.softwareVersion, wire.pointee.software_version)
    self.registeredTimestampMs = wire.pointee.registered_timestamp_ms
    CValue.assign(&self.absentFolders, wire.pointee.absent_folders, wire.pointee.n_absent_folders)
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__Internal__V1__BrokerRegisteredRecord>, in arena: Arena) {
    newswire__internal__v1__broker_registered_record__init(wire)
    wire.pointee.broker_id = self.brokerID
    wire.pointee.broker_epoch = self.brokerEpoch
    wire.pointee.incarnation = arena.bytes(self.incarnation)
    (wire.pointee.n_listeners, wire.pointee.listeners) = arena.messages(self.listeners)
    wire.pointee.rack = arena.string(self.rack)
    (wire.pointee.n_folder_ids, wire.pointee.folder_ids) = arena.array(self.folderIDs) { arena.bytes($0) }
    wire.pointee.software_version = arena.string(self.softwareVersion)
    wire.pointee.registered_timestamp_ms = self.registeredTimestampMs
    (wire.pointee.n_absent_folders, wire.pointee.absent_folders) = arena.messages(self.absentFolders)
  }
}

extension NewswireInternalV1.AbsentFolder: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.internal.v1.AbsentFolder"
  package typealias Wire = Newswire__Internal__V1__AbsentFolder
  package static let schema = MessageSchema(of: Newswire__Internal__V1__AbsentFolder.self, newswire__internal__v1__absent_folder__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__Internal__V1__AbsentFolder>) {
    CValue.assign(&self.folderID, wire.pointee.folder_id)
    self.brokerEpoch = wire.pointee.broker_epoch
    CValue.assign(&self.incarnation, wire.pointee.incarnation)
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__Internal__V1__AbsentFolder>, in arena: Arena) {
    newswire__internal__v1__absent_folder__init(wire)
    wire.pointee.folder_id = arena.bytes(self.folderID)
    wire.pointee.broker_epoch = self.brokerEpoch
    wire.pointee.incarnation = arena.bytes(self.incarnation)
  }
}

extension NewswireInternalV1.BrokerAvailabilityRecord: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.internal.v1.BrokerAvailabilityRecord"
  package typealias Wire = Newswire__Internal__V1__BrokerAvailabilityRecord
  package static let schema = MessageSchema(of: Newswire__Internal__V1__BrokerAvailabilityRecord.self, newswire__internal__v1__broker_availability_record__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__Internal__V1__BrokerAvailabilityRecord>) {
    self.brokerID = wire.pointee.broker_id
    self.availability = .init(rawValue: Int32(bitPattern: wire.pointee.availability.rawValue))
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__Internal__V1__BrokerAvailabilityRecord>, in arena: Arena) {
    newswire__internal__v1__broker_availability_record__init(wire)
    wire.pointee.broker_id = self.brokerID
    wire.pointee.availability = .init(UInt32(bitPattern: self.availability.rawValue))
  }
}

extension NewswireInternalV1.BrokerDrainRecord: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.internal.v1.BrokerDrainRecord"
  package typealias Wire = Newswire__Internal__V1__BrokerDrainRecord
  package static let schema = MessageSchema(of: Newswire__Internal__V1__BrokerDrainRecord.self, newswire__internal__v1__broker_drain_record__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__Internal__V1__BrokerDrainRecord>) {
    self.brokerID = wire.pointee.broker_id
    self.draining = wire.pointee.draining != 0
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__Internal__V1__BrokerDrainRecord>, in arena: Arena) {
    newswire__internal__v1__broker_drain_record__init(wire)
    wire.pointee.broker_id = self.brokerID
    wire.pointee.draining = self.draining ? 1 : 0
  }
}

extension NewswireInternalV1.BrokerRemovedRecord: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.internal.v1.BrokerRemovedRecord"
  package typealias Wire = Newswire__Internal__V1__BrokerRemovedRecord
  package static let schema = MessageSchema(of: Newswire__Internal__V1__BrokerRemovedRecord.self, newswire__internal__v1__broker_removed_record__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__Internal__V1__BrokerRemovedRecord>) {
    self.brokerID = wire.pointee.broker_id
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__Internal__V1__BrokerRemovedRecord>, in arena: Arena) {
    newswire__internal__v1__broker_removed_record__init(wire)
    wire.pointee.broker_id = self.brokerID
  }
}

extension NewswireInternalV1.GroupCoordinatorLivenessRecord: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.internal.v1.GroupCoordinatorLivenessRecord"
  package typealias Wire = Newswire__Internal__V1__GroupCoordinatorLivenessRecord
  package static let schema = MessageSchema(of: Newswire__Internal__V1__GroupCoordinatorLivenessRecord.self, newswire__internal__v1__group_coordinator_liveness_record__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__Internal__V1__GroupCoordinatorLivenessRecord>) {
    self.nodeID = wire.pointee.node_id
    self.live = wire.pointee.live != 0
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__Internal__V1__GroupCoordinatorLivenessRecord>, in arena: Arena) {
    newswire__internal__v1__group_coordinator_liveness_record__init(wire)
    wire.pointee.node_id = self.nodeID
    wire.pointee.live = self.live ? 1 : 0
  }
}

extension NewswireInternalV1.GroupShardOwnerRecord: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.internal.v1.GroupShardOwnerRecord"
  package typealias Wire = Newswire__Internal__V1__GroupShardOwnerRecord
  package static let schema = MessageSchema(of: Newswire__Internal__V1__GroupShardOwnerRecord.self, newswire__internal__v1__group_shard_owner_record__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__Internal__V1__GroupShardOwnerRecord>) {
    self.shard = wire.pointee.shard
    self.groupCoordinatorID = wire.pointee.owner_presence_case.rawValue == 2 ? .some(wire.pointee.group_coordinator_id) : nil
    self.nodeEpoch = wire.pointee.node_epoch
    self.shardEpoch = wire.pointee.shard_epoch
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__Internal__V1__GroupShardOwnerRecord>, in arena: Arena) {
    newswire__internal__v1__group_shard_owner_record__init(wire)
    wire.pointee.shard = self.shard
    if let value = self.groupCoordinatorID {
      wire.pointee.owner_presence_case = .init(2)
      wire.pointee.group_coordinator_id = value
    }
    wire.pointee.node_epoch = self.nodeEpoch
    wire.pointee.shard_epoch = self.shardEpoch
  }
}

extension NewswireInternalV1.ConfigurationOverride: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.internal.v1.ConfigurationOverride"
  package typealias Wire = Newswire__Internal__V1__ConfigurationOverride
  package static let schema = MessageSchema(of: Newswire__Internal__V1__ConfigurationOverride.self, newswire__internal__v1__configuration_override__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__Internal__V1__ConfigurationOverride>) {
    CValue.assign(&self.key, wire.pointee.key)
    CValue.assign(&self.value, wire.pointee.value)
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__Internal__V1__ConfigurationOverride>, in arena: Arena) {
    newswire__internal__v1__configuration_override__init(wire)
    wire.pointee.key = arena.string(self.key)
    wire.pointee.value = arena.string(self.value)
  }
}

extension NewswireInternalV1.TopicCreatedRecord: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.internal.v1.TopicCreatedRecord"
  package typealias Wire = Newswire__Internal__V1__TopicCreatedRecord
  package static let schema = MessageSchema(of: Newswire__Internal__V1__TopicCreatedRecord.self, newswire__internal__v1__topic_created_record__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__Internal__V1__TopicCreatedRecord>) {
    CValue.assign(&self.topicID, wire.pointee.topic_id)
    CValue.assign(&self.name, wire.pointee.name)
    CValue.assign(&self.overrides, wire.pointee.overrides, wire.pointee.n_overrides)
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__Internal__V1__TopicCreatedRecord>, in arena: Arena) {
    newswire__internal__v1__topic_created_record__init(wire)
    wire.pointee.topic_id = arena.bytes(self.topicID)
    wire.pointee.name = arena.string(self.name)
    (wire.pointee.n_overrides, wire.pointee.overrides) = arena.messages(self.overrides)
  }
}

extension NewswireInternalV1.TopicDeletedRecord: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.internal.v1.TopicDeletedRecord"
  package typealias Wire = Newswire__Internal__V1__TopicDeletedRecord
  package static let schema = MessageSchema(of: Newswire__Internal__V1__TopicDeletedRecord.self, newswire__internal__v1__topic_deleted_record__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__Internal__V1__TopicDeletedRecord>) {
    CValue.assign(&self.topicID, wire.pointee.topic_id)
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__Internal__V1__TopicDeletedRecord>, in arena: Arena) {
    newswire__internal__v1__topic_deleted_record__init(wire)
    wire.pointee.topic_id = arena.bytes(self.topicID)
  }
}

extension NewswireInternalV1.TopicConfigurationRecord: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.internal.v1.TopicConfigurationRecord"
  package typealias Wire = Newswire__Internal__V1__TopicConfigurationRecord
  package static let schema = MessageSchema(of: Newswire__Internal__V1__TopicConfigurationRecord.self, newswire__internal__v1__topic_configuration_record__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__Internal__V1__TopicConfigurationRecord>) {
    CValue.assign(&self.topicID, wire.pointee.topic_id)
    CValue.assign(&self.overrides, wire.pointee.overrides, wire.pointee.n_overrides)
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__Internal__V1__TopicConfigurationRecord>, in arena: Arena) {
    newswire__internal__v1__topic_configuration_record__init(wire)
    wire.pointee.topic_id = arena.bytes(self.topicID)
    (wire.pointee.n_overrides, wire.pointee.overrides) = arena.messages(self.overrides)
  }
}

extension NewswireInternalV1.ReplicaPlacement: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.internal.v1.ReplicaPlacement"
  package typealias Wire = Newswire__Internal__V1__ReplicaPlacement
  package static let schema = MessageSchema(of: Newswire__Internal__V1__ReplicaPlacement.self, newswire__internal__v1__replica_placement__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__Internal__V1__ReplicaPlacement>) {
    self.brokerID = wire.pointee.broker_id
    CValue.assign(&self.folderID, wire.pointee.folder_id)
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__Internal__V1__ReplicaPlacement>, in arena: Arena) {
    newswire__internal__v1__replica_placement__init(wire)
    wire.pointee.broker_id = self.brokerID
    wire.pointee.folder_id = arena.bytes(self.folderID)
  }
}

extension NewswireInternalV1.PartitionRecord: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.internal.v1.PartitionRecord"
  package typealias Wire = Newswire__Internal__V1__PartitionRecord
  package static let schema = MessageSchema(of: Newswire__Internal__V1__PartitionRecord.self, newswire__internal__v1__partition_record__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__Internal__V1__PartitionRecord>) {
    CValue.assign(&self.topicID, wire.pointee.topic_id)
    self.partition = wire.pointee.partition
    self.leaderID = wire.pointee.leader_presence_case.rawValue == 3 ? .some(wire.pointee.leader_id) : nil
    self.leaderEpoch = wire.pointee.leader_epoch
    self.partitionEpoch = wire.pointee.partition_epoch
    CValue.assign(&self.replicas, wire.pointee.replicas, wire.pointee.n_replicas)
    self.inSyncReplicas = CValue.numbers(wire.pointee.in_sync_replicas, wire.pointee.n_in_sync_replicas)
    self.eligibleLeaders = CValue.numbers(wire.pointee.eligible_leaders, wire.pointee.n_eligible_leaders)
    self.targetReplicas = CValue.numbers(wire.pointee.target_replicas, wire.pointee.n_target_replicas)
    self.addingReplicas = CValue.numbers(wire.pointee.adding_replicas, wire.pointee.n_adding_replicas)
    CValue.assign(&self.damagedReplicas, wire.pointee.damaged_replicas, wire.pointee.n_damaged_replicas)
    self.inDoubt = wire.pointee.in_doubt != 0
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__Internal__V1__PartitionRecord>, in arena: Arena) {
    newswire__internal__v1__partition_record__init(wire)
    wire.pointee.topic_id = arena.bytes(self.topicID)
    wire.pointee.partition = self.partition
    if let value = self.leaderID {
      wire.pointee.leader_presence_case = .init(3)
      wire.pointee.leader_id = value
    }
    wire.pointee.leader_epoch = self.leaderEpoch
    wire.pointee.partition_epoch = self.partitionEpoch
    (wire.pointee.n_replicas, wire.pointee.replicas) = arena.messages(self.replicas)
    (wire.pointee.n_in_sync_replicas, wire.pointee.in_sync_replicas) = arena.numbers(self.inSyncReplicas)
    (wire.pointee.n_eligible_leaders, wire.pointee.eligible_leaders) = arena.numbers(self.eligibleLeaders)
    (wire.pointee.n_target_replicas, wire.pointee.target_replicas) = arena.numbers(self.targetReplicas)
    (wire.pointee.n_adding_replicas, wire.pointee.adding_replicas) = arena.numbers(self.addingReplicas)
    (wire.pointee.n_damaged_replicas, wire.pointee.damaged_replicas) = arena.messages(self.damagedReplicas)
    wire.pointee.in_doubt = self.inDoubt ? 1 : 0
  }
}

extension NewswireInternalV1.DamagedReplica: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.internal.v1.DamagedReplica"
  package typealias Wire = Newswire__Internal__V1__DamagedReplica
  package static let schema = MessageSchema(of: Newswire__Internal__V1__DamagedReplica.self, newswire__internal__v1__damaged_replica__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__Internal__V1__DamagedReplica>) {
    self.brokerID = wire.pointee.broker_id
    self.lastEpoch = wire.pointee.last_epoch
    self.endOffset = wire.pointee.end_offset
    self.onlyUnsynced = wire.pointee.only_unsynced != 0
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__Internal__V1__DamagedReplica>, in arena: Arena) {
    newswire__internal__v1__damaged_replica__init(wire)
    wire.pointee.broker_id = self.brokerID
    wire.pointee.last_epoch = self.lastEpoch
    wire.pointee.end_offset = self.endOffset
    wire.pointee.only_unsynced = self.onlyUnsynced ? 1 : 0
  }
}

extension NewswireInternalV1.BrokerFoldersRecord: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.internal.v1.BrokerFoldersRecord"
  package typealias Wire = Newswire__Internal__V1__BrokerFoldersRecord
  package static let schema = MessageSchema(of: Newswire__Internal__V1__BrokerFoldersRecord.self, newswire__internal__v1__broker_folders_record__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__Internal__V1__BrokerFoldersRecord>) {
    self.brokerID = wire.pointee.broker_id
    self.failedFolderIDs = CValue.array(wire.pointee.failed_folder_ids, wire.pointee.n_failed_folder_ids) { CValue.bytes($0) }
    self.fullFolderIDs = CValue.array(wire.pointee.full_folder_ids, wire.pointee.n_full_folder_ids) { CValue.bytes($0) }
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__Internal__V1__BrokerFoldersRecord>, in arena: Arena) {
    newswire__internal__v1__broker_folders_record__init(wire)
    wire.pointee.broker_id = self.brokerID
    (wire.pointee.n_failed_folder_ids, wire.pointee.failed_folder_ids) = arena.array(self.failedFolderIDs) { arena.bytes($0) }
    (wire.pointee.n_full_folder_ids, wire.pointee.full_folder_ids) = arena.array(self.fullFolderIDs) { arena.bytes($0) }
  }
}

extension NewswireInternalV1.ProducerIdsAllocatedRecord: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.internal.v1.ProducerIdsAllocatedRecord"
  package typealias Wire = Newswire__Internal__V1__ProducerIdsAllocatedRecord
  package static let schema = MessageSchema(of: Newswire__Internal__V1__ProducerIdsAllocatedRecord.self, newswire__internal__v1__producer_ids_allocated_record__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__Internal__V1__ProducerIdsAllocatedRecord>) {
    self.nextProducerID = wire.pointee.next_producer_id
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__Internal__V1__ProducerIdsAllocatedRecord>, in arena: Arena) {
    newswire__internal__v1__producer_ids_allocated_record__init(wire)
    wire.pointee.next_producer_id = self.nextProducerID
  }
}

extension NewswireInternalV1.TopicSyncedRecord: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.internal.v1.TopicSyncedRecord"
  package typealias Wire = Newswire__Internal__V1__TopicSyncedRecord
  package static let schema = MessageSchema(of: Newswire__Internal__V1__TopicSyncedRecord.self, newswire__internal__v1__topic_synced_record__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__Internal__V1__TopicSyncedRecord>) {
    CValue.assign(&self.topicID, wire.pointee.topic_id)
    self.sinceOffset = wire.pointee.since_offset
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__Internal__V1__TopicSyncedRecord>, in arena: Arena) {
    newswire__internal__v1__topic_synced_record__init(wire)
    wire.pointee.topic_id = arena.bytes(self.topicID)
    wire.pointee.since_offset = self.sinceOffset
  }
}

extension NewswireInternalV1.RecoveryBegunRecord: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.internal.v1.RecoveryBegunRecord"
  package typealias Wire = Newswire__Internal__V1__RecoveryBegunRecord
  package static let schema = MessageSchema(of: Newswire__Internal__V1__RecoveryBegunRecord.self, newswire__internal__v1__recovery_begun_record__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__Internal__V1__RecoveryBegunRecord>) {
    self.recoveryEpoch = wire.pointee.recovery_epoch
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__Internal__V1__RecoveryBegunRecord>, in arena: Arena) {
    newswire__internal__v1__recovery_begun_record__init(wire)
    wire.pointee.recovery_epoch = self.recoveryEpoch
  }
}

extension NewswireInternalV1.RememberedTopic: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.internal.v1.RememberedTopic"
  package typealias Wire = Newswire__Internal__V1__RememberedTopic
  package static let schema = MessageSchema(of: Newswire__Internal__V1__RememberedTopic.self, newswire__internal__v1__remembered_topic__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__Internal__V1__RememberedTopic>) {
    CValue.assign(&self.name, wire.pointee.name)
    CValue.assign(&self.topicID, wire.pointee.topic_id)
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__Internal__V1__RememberedTopic>, in arena: Arena) {
    newswire__internal__v1__remembered_topic__init(wire)
    wire.pointee.name = arena.string(self.name)
    wire.pointee.topic_id = arena.bytes(self.topicID)
  }
}

extension NewswireInternalV1.RequestRememberedRecord: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.internal.v1.RequestRememberedRecord"
  package typealias Wire = Newswire__Internal__V1__RequestRememberedRecord
  package static let schema = MessageSchema(of: Newswire__Internal__V1__RequestRememberedRecord.self, newswire__internal__v1__request_remembered_record__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__Internal__V1__RequestRememberedRecord>) {
    CValue.assign(&self.requestID, wire.pointee.request_id)
    CValue.assign(&self.topics, wire.pointee.topics, wire.pointee.n_topics)
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__Internal__V1__RequestRememberedRecord>, in arena: Arena) {
    newswire__internal__v1__request_remembered_record__init(wire)
    wire.pointee.request_id = arena.string(self.requestID)
    (wire.pointee.n_topics, wire.pointee.topics) = arena.messages(self.topics)
  }
}
