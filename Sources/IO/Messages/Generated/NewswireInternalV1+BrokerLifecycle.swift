// swift-format-ignore-file
// Generated from newswire/internal/v1/broker_lifecycle.proto by Protos/generate.sh. Change that, not this.

public import Bytes
package import CMessages

extension NewswireInternalV1 {
  /// Asks a process to identify itself.
  public struct IdentifyProcessRequest: Message {
    /// The message with every field at its default.
    public init() {}
  }

  /// Identifies the process.
  public struct IdentifyProcessResponse: Message {
    /// The 16 random bytes that it generated at startup and registers with.
    public var incarnation: [UInt8] = []

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      incarnation: [UInt8] = []
    ) {
      self.incarnation = incarnation
    }
  }

  /// An address at which a node can be reached.
  public struct ListenerAddress: Message {
    /// The listener's name, such as "default" or "internal".
    public var name: String = ""
    /// The host name or address for other nodes and clients.
    public var host: String = ""
    /// The port for other nodes and clients.
    public var port: Int32 = 0

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      name: String = "",
      host: String = "",
      port: Int32 = 0
    ) {
      self.name = name
      self.host = host
      self.port = port
    }
  }

  /// A process that registers as a broker.
  public struct RegisterBrokerRequest: Message {
    /// The broker's id.
    public var brokerID: Int32 = 0
    /// 16 random bytes generated at startup, which distinguish a repeated registration from another process.
    public var incarnation: [UInt8] = []
    /// The cluster's id as stored in its disk folders, 16 bytes; empty if they are new.
    public var clusterID: [UInt8] = []
    /// Its addresses.
    public var listeners: [NewswireInternalV1.ListenerAddress] = []
    /// Its rack or zone; can be empty.
    public var rack: String = ""
    /// The ids of its usable disk folders, 16 bytes each.
    public var folderIDs: [[UInt8]] = []
    /// Its software version.
    public var softwareVersion: String = ""
    /// The highest feature level that it supports.
    public var featureLevelMax: Int32 = 0
    /// Replicas that have lost records which an earlier process had synced to disk. Those in a missing folder can be left
    /// out. Only in a process's first registration.
    public var damagedLogs: [NewswireInternalV1.DamagedLog] = []
    /// Which processes last used each disk folder, as recorded in it, in the order of `folder_ids`. If a folder has not
    /// seen the latest registration, it is an older copy, and its replicas do not count.
    public var folderUses: [NewswireInternalV1.FolderUse] = []
    /// Replicas whose logs the last process has not closed. Those of topics with flush=os may have lost records
    /// that were never synced. Only in a process's first registration.
    public var unsyncedLogs: [NewswireInternalV1.DamagedLog] = []

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      brokerID: Int32 = 0,
      incarnation: [UInt8] = [],
      clusterID: [UInt8] = [],
      listeners: [NewswireInternalV1.ListenerAddress] = [],
      rack: String = "",
      folderIDs: [[UInt8]] = [],
      softwareVersion: String = "",
      featureLevelMax: Int32 = 0,
      damagedLogs: [NewswireInternalV1.DamagedLog] = [],
      folderUses: [NewswireInternalV1.FolderUse] = [],
      unsyncedLogs: [NewswireInternalV1.DamagedLog] = []
    ) {
      self.brokerID = brokerID
      self.incarnation = incarnation
      self.clusterID = clusterID
      self.listeners = listeners
      self.rack = rack
      self.folderIDs = folderIDs
      self.softwareVersion = softwareVersion
      self.featureLevelMax = featureLevelMax
      self.damagedLogs = damagedLogs
      self.folderUses = folderUses
      self.unsyncedLogs = unsyncedLogs
    }
  }

  /// A replica that has lost records.
  public struct DamagedLog: Message {
    /// The topic's id, 16 bytes.
    public var topicID: [UInt8] = []
    /// The partition.
    public var partition: Int32 = 0
    /// The leader epoch of the last remaining batch; -1 if there is none.
    public var lastEpoch: Int32 = 0
    /// The end of the remaining log, exclusive.
    public var endOffset: Int64 = 0
    /// The newest leader epoch in which the damaged log has been in service. The replica starts over in a later one, in
    /// which no leader relies on the lost records.
    public var leaderEpoch: Int32 = 0

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      topicID: [UInt8] = [],
      partition: Int32 = 0,
      lastEpoch: Int32 = 0,
      endOffset: Int64 = 0,
      leaderEpoch: Int32 = 0
    ) {
      self.topicID = topicID
      self.partition = partition
      self.lastEpoch = lastEpoch
      self.endOffset = endOffset
      self.leaderEpoch = leaderEpoch
    }
  }

  /// Which processes last used a disk folder.
  public struct FolderUse: Message {
    /// The last broker epoch under which it was certainly used; -1 if there is none.
    public var brokerEpoch: Int64 = 0
    /// The process of that epoch, and those that may have registered since; 16 bytes each.
    public var incarnations: [[UInt8]] = []

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      brokerEpoch: Int64 = 0,
      incarnations: [[UInt8]] = []
    ) {
      self.brokerEpoch = brokerEpoch
      self.incarnations = incarnations
    }
  }

  /// The process is registered.
  public struct RegisterBrokerResponse: Message {
    /// Its epoch, greater than all earlier ones of this id.
    public var brokerEpoch: Int64 = 0
    /// The cluster's id, 16 bytes.
    public var clusterID: [UInt8] = []
    /// The duration of the lease in milliseconds, from when a heartbeat is sent.
    public var leaseMs: Int32 = 0
    /// The time between heartbeats, in milliseconds.
    public var heartbeatIntervalMs: Int32 = 0
    /// The ids of disk folders that are older copies, 16 bytes each.
    public var olderFolderIDs: [[UInt8]] = []
    /// The ids of disk folders that it came without, although they hold some of its replicas, 16 bytes each.
    public var absentFolderIDs: [[UInt8]] = []

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      brokerEpoch: Int64 = 0,
      clusterID: [UInt8] = [],
      leaseMs: Int32 = 0,
      heartbeatIntervalMs: Int32 = 0,
      olderFolderIDs: [[UInt8]] = [],
      absentFolderIDs: [[UInt8]] = []
    ) {
      self.brokerEpoch = brokerEpoch
      self.clusterID = clusterID
      self.leaseMs = leaseMs
      self.heartbeatIntervalMs = heartbeatIntervalMs
      self.olderFolderIDs = olderFolderIDs
      self.absentFolderIDs = absentFolderIDs
    }
  }

  /// A broker's heartbeat.
  public struct BrokerHeartbeatRequest: Message {
    /// The broker's id.
    public var brokerID: Int32 = 0
    /// The broker's epoch.
    public var brokerEpoch: Int64 = 0
    /// The first metadata offset that it has not applied yet.
    public var metadataOffset: Int64 = 0
    /// True if it wants to stop as soon as its leaderships have been moved.
    public var wantShutdown: Bool = false
    /// The ids of its failed disk folders, 16 bytes each. Replicas in them can neither lead nor follow.
    public var failedFolderIDs: [[UInt8]] = []
    /// The ids of its full disk folders, 16 bytes each. Replicas in them lead only if no other replica can.
    public var fullFolderIDs: [[UInt8]] = []
    /// Replicas found to be damaged since the registration, until they have been removed from the in-sync and eligible
    /// replicas.
    public var damagedLogs: [NewswireInternalV1.DamagedLog] = []
    /// The sizes of partitions that it leads: those that have changed much since the last report, and from time to time
    /// all.
    public var partitionSizes: [NewswireInternalV1.PartitionSize] = []
    /// How many bytes balancing may add to any of its disk folders.
    ///
    /// Nil if it is not there.
    public var roomBytes: Int64? = nil
    /// The active brokers that it has not been able to reach for as long as a lease lasts. If all other replicas of a
    /// partition name its leader here, one of them takes over if it can.
    public var unreachableBrokers: [NewswireInternalV1.UnreachableBroker] = []

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      brokerID: Int32 = 0,
      brokerEpoch: Int64 = 0,
      metadataOffset: Int64 = 0,
      wantShutdown: Bool = false,
      failedFolderIDs: [[UInt8]] = [],
      fullFolderIDs: [[UInt8]] = [],
      damagedLogs: [NewswireInternalV1.DamagedLog] = [],
      partitionSizes: [NewswireInternalV1.PartitionSize] = [],
      roomBytes: Int64? = nil,
      unreachableBrokers: [NewswireInternalV1.UnreachableBroker] = []
    ) {
      self.brokerID = brokerID
      self.brokerEpoch = brokerEpoch
      self.metadataOffset = metadataOffset
      self.wantShutdown = wantShutdown
      self.failedFolderIDs = failedFolderIDs
      self.fullFolderIDs = fullFolderIDs
      self.damagedLogs = damagedLogs
      self.partitionSizes = partitionSizes
      self.roomBytes = roomBytes
      self.unreachableBrokers = unreachableBrokers
    }
  }

  /// A broker's process that another broker cannot reach.
  public struct UnreachableBroker: Message {
    /// The broker's id.
    public var brokerID: Int32 = 0
    /// The epoch of the process's registration.
    public var brokerEpoch: Int64 = 0

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      brokerID: Int32 = 0,
      brokerEpoch: Int64 = 0
    ) {
      self.brokerID = brokerID
      self.brokerEpoch = brokerEpoch
    }
  }

  /// The size of a partition.
  public struct PartitionSize: Message {
    /// The topic's id, 16 bytes.
    public var topicID: [UInt8] = []
    /// The partition.
    public var partition: Int32 = 0
    /// The size of one replica.
    public var sizeBytes: Int64 = 0

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      topicID: [UInt8] = [],
      partition: Int32 = 0,
      sizeBytes: Int64 = 0
    ) {
      self.topicID = topicID
      self.partition = partition
      self.sizeBytes = sizeBytes
    }
  }

  /// The broker's state as seen by the coordinator.
  public struct BrokerHeartbeatResponse: Message {
    /// True if it is fenced: it leads nothing until it has caught up with the metadata.
    public var fenced: Bool = false
    /// True if it can stop now.
    public var mayShutDown: Bool = false
    /// The duration of the lease in milliseconds, from when the request was sent.
    public var leaseMs: Int32 = 0
    /// The first metadata offset that is not committed. A broker that has applied everything before it knows of every
    /// change made before it sent the heartbeat.
    public var metadataEndOffset: Int64 = 0
    /// The coordinator's clock, in milliseconds since 1970.
    public var timeMs: Int64 = 0

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      fenced: Bool = false,
      mayShutDown: Bool = false,
      leaseMs: Int32 = 0,
      metadataEndOffset: Int64 = 0,
      timeMs: Int64 = 0
    ) {
      self.fenced = fenced
      self.mayShutDown = mayShutDown
      self.leaseMs = leaseMs
      self.metadataEndOffset = metadataEndOffset
      self.timeMs = timeMs
    }
  }

  /// Asks to change in-sync sets.
  public struct AlterPartitionsRequest: Message {
    /// The leader's broker id.
    public var brokerID: Int32 = 0
    /// The leader's broker epoch.
    public var brokerEpoch: Int64 = 0
    /// The changes.
    public var partitions: [NewswireInternalV1.PartitionAlteration] = []

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      brokerID: Int32 = 0,
      brokerEpoch: Int64 = 0,
      partitions: [NewswireInternalV1.PartitionAlteration] = []
    ) {
      self.brokerID = brokerID
      self.brokerEpoch = brokerEpoch
      self.partitions = partitions
    }
  }

  /// The new in-sync set of one partition.
  public struct PartitionAlteration: Message {
    /// The topic's id, 16 bytes.
    public var topicID: [UInt8] = []
    /// The partition.
    public var partition: Int32 = 0
    /// The leader's epoch in this partition.
    public var leaderEpoch: Int32 = 0
    /// The partition epoch that the change is based on.
    public var partitionEpoch: Int32 = 0
    /// The new in-sync set.
    public var inSyncReplicas: [NewswireInternalV1.InSyncReplica] = []

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      topicID: [UInt8] = [],
      partition: Int32 = 0,
      leaderEpoch: Int32 = 0,
      partitionEpoch: Int32 = 0,
      inSyncReplicas: [NewswireInternalV1.InSyncReplica] = []
    ) {
      self.topicID = topicID
      self.partition = partition
      self.leaderEpoch = leaderEpoch
      self.partitionEpoch = partitionEpoch
      self.inSyncReplicas = inSyncReplicas
    }
  }

  /// A member of an in-sync set.
  public struct InSyncReplica: Message {
    /// The broker's id.
    public var brokerID: Int32 = 0
    /// The broker epoch of the process that is in sync. The change is refused if the broker has restarted since.
    public var brokerEpoch: Int64 = 0

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      brokerID: Int32 = 0,
      brokerEpoch: Int64 = 0
    ) {
      self.brokerID = brokerID
      self.brokerEpoch = brokerEpoch
    }
  }

  /// The results.
  public struct AlterPartitionsResponse: Message {
    /// One for each change of the request, in the same order.
    public var partitions: [NewswireInternalV1.PartitionAlterationResult] = []

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      partitions: [NewswireInternalV1.PartitionAlterationResult] = []
    ) {
      self.partitions = partitions
    }
  }

  /// The result of one change.
  public struct PartitionAlterationResult: Message {
    /// The topic's id, 16 bytes.
    public var topicID: [UInt8] = []
    /// The partition.
    public var partition: Int32 = 0
    /// Why it was refused, from the error catalogue (such as FENCED_LEADER_EPOCH); empty if it was made.
    public var reason: String = ""
    /// The error message, if it was refused.
    public var message: String = ""
    /// The current leader.
    public var leaderID: Int32 = 0
    /// The current leader epoch.
    public var leaderEpoch: Int32 = 0
    /// The current partition epoch.
    public var partitionEpoch: Int32 = 0
    /// The current in-sync set.
    public var inSyncReplicas: [Int32] = []

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      topicID: [UInt8] = [],
      partition: Int32 = 0,
      reason: String = "",
      message: String = "",
      leaderID: Int32 = 0,
      leaderEpoch: Int32 = 0,
      partitionEpoch: Int32 = 0,
      inSyncReplicas: [Int32] = []
    ) {
      self.topicID = topicID
      self.partition = partition
      self.reason = reason
      self.message = message
      self.leaderID = leaderID
      self.leaderEpoch = leaderEpoch
      self.partitionEpoch = partitionEpoch
      self.inSyncReplicas = inSyncReplicas
    }
  }

  /// Asks for a block of producer ids.
  public struct AllocateProducerIdsRequest: Message {
    /// The broker's id.
    public var brokerID: Int32 = 0
    /// The broker's epoch.
    public var brokerEpoch: Int64 = 0

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      brokerID: Int32 = 0,
      brokerEpoch: Int64 = 0
    ) {
      self.brokerID = brokerID
      self.brokerEpoch = brokerEpoch
    }
  }

  /// A block of producer ids reserved for this broker.
  public struct AllocateProducerIdsResponse: Message {
    /// The first id.
    public var firstProducerID: Int64 = 0
    /// The number of ids.
    public var count: Int32 = 0

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      firstProducerID: Int64 = 0,
      count: Int32 = 0
    ) {
      self.firstProducerID = firstProducerID
      self.count = count
    }
  }

  /// Served by coordinators to brokers (role `broker` in the certificate, with the id given in the request).
  public enum BrokerLifecycle {
    /// The service's full name.
    public static let serviceName = "newswire.internal.v1.BrokerLifecycle"
    /// Registers a process as a broker. Its new epoch fences all earlier processes with the same id.
    ///
    /// Errors: CLUSTER_MISMATCH, COORDINATOR_NOT_AVAILABLE, UNSUPPORTED_VERSION, ID_IN_USE (another process with this id
    /// is alive).
    public static let registerBroker = Method<NewswireInternalV1.RegisterBrokerRequest, NewswireInternalV1.RegisterBrokerResponse>(
      path: "/newswire.internal.v1.BrokerLifecycle/RegisterBroker", kind: .unary)
    /// Renews the broker's lease, from when the request was sent.
    ///
    /// Errors: FENCED_BROKER_EPOCH (register again).
    public static let brokerHeartbeat = Method<NewswireInternalV1.BrokerHeartbeatRequest, NewswireInternalV1.BrokerHeartbeatResponse>(
      path: "/newswire.internal.v1.BrokerLifecycle/BrokerHeartbeat", kind: .unary)
    /// Changes in-sync sets at the request of the partitions' leader.
    ///
    /// Errors: FENCED_BROKER_EPOCH.
    public static let alterPartitions = Method<NewswireInternalV1.AlterPartitionsRequest, NewswireInternalV1.AlterPartitionsResponse>(
      path: "/newswire.internal.v1.BrokerLifecycle/AlterPartitions", kind: .unary)
    /// Allocates a block of producer ids, which the broker then gives out one by one.
    ///
    /// Errors: FENCED_BROKER_EPOCH.
    public static let allocateProducerIds = Method<NewswireInternalV1.AllocateProducerIdsRequest, NewswireInternalV1.AllocateProducerIdsResponse>(
      path: "/newswire.internal.v1.BrokerLifecycle/AllocateProducerIds", kind: .unary)
    /// All of its methods.
    public static let methods: [(path: String, kind: CallKind)] = [
      ("/newswire.internal.v1.BrokerLifecycle/RegisterBroker", .unary),
      ("/newswire.internal.v1.BrokerLifecycle/BrokerHeartbeat", .unary),
      ("/newswire.internal.v1.BrokerLifecycle/AlterPartitions", .unary),
      ("/newswire.internal.v1.BrokerLifecycle/AllocateProducerIds", .unary),
    ]
  }

  /// Served by brokers and group coordinators to coordinators, and by brokers to each other.
  public enum NodeProcess {
    /// The service's full name.
    public static let serviceName = "newswire.internal.v1.NodeProcess"
    /// Identifies the process at this address. A coordinator calls it when its connection to a registered process is
    /// lost. Brokers call it every second, to find those that they cannot reach.
    ///
    /// Errors: none of its own.
    public static let identifyProcess = Method<NewswireInternalV1.IdentifyProcessRequest, NewswireInternalV1.IdentifyProcessResponse>(
      path: "/newswire.internal.v1.NodeProcess/IdentifyProcess", kind: .unary)
    /// All of its methods.
    public static let methods: [(path: String, kind: CallKind)] = [
      ("/newswire.internal.v1.NodeProcess/IdentifyProcess", .unary),
    ]
  }
}

extension NewswireInternalV1.IdentifyProcessRequest: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.internal.v1.IdentifyProcessRequest"
  package typealias Wire = Newswire__Internal__V1__IdentifyProcessRequest
  package static let schema = MessageSchema(of: Newswire__Internal__V1__IdentifyProcessRequest.self, newswire__internal__v1__identify_process_request__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__Internal__V1__IdentifyProcessRequest>) {
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__Internal__V1__IdentifyProcessRequest>, in arena: Arena) {
    newswire__internal__v1__identify_process_request__init(wire)
  }
}

extension NewswireInternalV1.IdentifyProcessResponse: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.internal.v1.IdentifyProcessResponse"
  package typealias Wire = Newswire__Internal__V1__IdentifyProcessResponse
  package static let schema = MessageSchema(of: Newswire__Internal__V1__IdentifyProcessResponse.self, newswire__internal__v1__identify_process_response__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__Internal__V1__IdentifyProcessResponse>) {
    CValue.assign(&self.incarnation, wire.pointee.incarnation)
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__Internal__V1__IdentifyProcessResponse>, in arena: Arena) {
    newswire__internal__v1__identify_process_response__init(wire)
    wire.pointee.incarnation = arena.bytes(self.incarnation)
  }
}

extension NewswireInternalV1.ListenerAddress: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.internal.v1.ListenerAddress"
  package typealias Wire = Newswire__Internal__V1__ListenerAddress
  package static let schema = MessageSchema(of: Newswire__Internal__V1__ListenerAddress.self, newswire__internal__v1__listener_address__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__Internal__V1__ListenerAddress>) {
    CValue.assign(&self.name, wire.pointee.name)
    CValue.assign(&self.host, wire.pointee.host)
    self.port = wire.pointee.port
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__Internal__V1__ListenerAddress>, in arena: Arena) {
    newswire__internal__v1__listener_address__init(wire)
    wire.pointee.name = arena.string(self.name)
    wire.pointee.host = arena.string(self.host)
    wire.pointee.port = self.port
  }
}

extension NewswireInternalV1.RegisterBrokerRequest: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.internal.v1.RegisterBrokerRequest"
  package typealias Wire = Newswire__Internal__V1__RegisterBrokerRequest
  package static let schema = MessageSchema(of: Newswire__Internal__V1__RegisterBrokerRequest.self, newswire__internal__v1__register_broker_request__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__Internal__V1__RegisterBrokerRequest>) {
    self.brokerID = wire.pointee.broker_id
    CValue.assign(&self.incarnation, wire.pointee.incarnation)
    CValue.assign(&self.clusterID, wire.pointee.cluster_id)
    CValue.assign(&self.listeners, wire.pointee.listeners, wire.pointee.n_listeners)
    CValue.assign(&self.rack, wire.pointee.rack)
    self.folderIDs = CValue.array(wire.pointee.folder_ids, wire.pointee.n_folder_ids) { CValue.bytes($0) }
    CValue.assign(&self.softwareVersion, wire.pointee.software_version)
    self.featureLevelMax = wire.pointee.feature_level_max
    CValue.assign(&self.damagedLogs, wire.pointee.damaged_logs, wire.pointee.n_damaged_logs)
    CValue.assign(&self.folderUses, wire.pointee.folder_uses, wire.pointee.n_folder_uses)
    CValue.assign(&self.unsyncedLogs, wire.pointee.unsynced_logs, wire.pointee.n_unsynced_logs)
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__Internal__V1__RegisterBrokerRequest>, in arena: Arena) {
    newswire__internal__v1__register_broker_request__init(wire)
    wire.pointee.broker_id = self.brokerID
    wire.pointee.incarnation = arena.bytes(self.incarnation)
    wire.pointee.cluster_id = arena.bytes(self.clusterID)
    (wire.pointee.n_listeners, wire.pointee.listeners) = arena.messages(self.listeners)
    wire.pointee.rack = arena.string(self.rack)
    (wire.pointee.n_folder_ids, wire.pointee.folder_ids) = arena.array(self.folderIDs) { arena.bytes($0) }
    wire.pointee.software_version = arena.string(self.softwareVersion)
    wire.pointee.feature_level_max = self.featureLevelMax
    (wire.pointee.n_damaged_logs, wire.pointee.damaged_logs) = arena.messages(self.damagedLogs)
    (wire.pointee.n_folder_uses, wire.pointee.folder_uses) = arena.messages(self.folderUses)
    (wire.pointee.n_unsynced_logs, wire.pointee.unsynced_logs) = arena.messages(self.unsyncedLogs)
  }
}

extension NewswireInternalV1.DamagedLog: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.internal.v1.DamagedLog"
  package typealias Wire = Newswire__Internal__V1__DamagedLog
  package static let schema = MessageSchema(of: Newswire__Internal__V1__DamagedLog.self, newswire__internal__v1__damaged_log__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__Internal__V1__DamagedLog>) {
    CValue.assign(&self.topicID, wire.pointee.topic_id)
    self.partition = wire.pointee.partition
    self.lastEpoch = wire.pointee.last_epoch
    self.endOffset = wire.pointee.end_offset
    self.leaderEpoch = wire.pointee.leader_epoch
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__Internal__V1__DamagedLog>, in arena: Arena) {
    newswire__internal__v1__damaged_log__init(wire)
    wire.pointee.topic_id = arena.bytes(self.topicID)
    wire.pointee.partition = self.partition
    wire.pointee.last_epoch = self.lastEpoch
    wire.pointee.end_offset = self.endOffset
    wire.pointee.leader_epoch = self.leaderEpoch
  }
}

extension NewswireInternalV1.FolderUse: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.internal.v1.FolderUse"
  package typealias Wire = Newswire__Internal__V1__FolderUse
  package static let schema = MessageSchema(of: Newswire__Internal__V1__FolderUse.self, newswire__internal__v1__folder_use__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__Internal__V1__FolderUse>) {
    self.brokerEpoch = wire.pointee.broker_epoch
    self.incarnations = CValue.array(wire.pointee.incarnations, wire.pointee.n_incarnations) { CValue.bytes($0) }
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__Internal__V1__FolderUse>, in arena: Arena) {
    newswire__internal__v1__folder_use__init(wire)
    wire.pointee.broker_epoch = self.brokerEpoch
    (wire.pointee.n_incarnations, wire.pointee.incarnations) = arena.array(self.incarnations) { arena.bytes($0) }
  }
}

extension NewswireInternalV1.RegisterBrokerResponse: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.internal.v1.RegisterBrokerResponse"
  package typealias Wire = Newswire__Internal__V1__RegisterBrokerResponse
  package static let schema = MessageSchema(of: Newswire__Internal__V1__RegisterBrokerResponse.self, newswire__internal__v1__register_broker_response__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__Internal__V1__RegisterBrokerResponse>) {
    self.brokerEpoch = wire.pointee.broker_epoch
    CValue.assign(&self.clusterID, wire.pointee.cluster_id)
    self.leaseMs = wire.pointee.lease_ms
    self.heartbeatIntervalMs = wire.pointee.heartbeat_interval_ms
    self.olderFolderIDs = CValue.array(wire.pointee.older_folder_ids, wire.pointee.n_older_folder_ids) { CValue.bytes($0) }
    self.absentFolderIDs = CValue.array(wire.pointee.absent_folder_ids, wire.pointee.n_absent_folder_ids) { CValue.bytes($0) }
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__Internal__V1__RegisterBrokerResponse>, in arena: Arena) {
    newswire__internal__v1__register_broker_response__init(wire)
    wire.pointee.broker_epoch = self.brokerEpoch
    wire.pointee.cluster_id = arena.bytes(self.clusterID)
    wire.pointee.lease_ms = self.leaseMs
    wire.pointee.heartbeat_interval_ms = self.heartbeatIntervalMs
    (wire.pointee.n_older_folder_ids, wire.pointee.older_folder_ids) = arena.array(self.olderFolderIDs) { arena.bytes($0) }
    (wire.pointee.n_absent_folder_ids, wire.pointee.absent_folder_ids) = arena.array(self.absentFolderIDs) { arena.bytes($0) }
  }
}

extension NewswireInternalV1.BrokerHeartbeatRequest: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.internal.v1.BrokerHeartbeatRequest"
  package typealias Wire = Newswire__Internal__V1__BrokerHeartbeatRequest
  package static let schema = MessageSchema(of: Newswire__Internal__V1__BrokerHeartbeatRequest.self, newswire__internal__v1__broker_heartbeat_request__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__Internal__V1__BrokerHeartbeatRequest>) {
    self.brokerID = wire.pointee.broker_id
    self.brokerEpoch = wire.pointee.broker_epoch
    self.metadataOffset = wire.pointee.metadata_offset
    self.wantShutdown = wire.pointee.want_shutdown != 0
    self.failedFolderIDs = CValue.array(wire.pointee.failed_folder_ids, wire.pointee.n_failed_folder_ids) { CValue.bytes($0) }
    self.fullFolderIDs = CValue.array(wire.pointee.full_folder_ids, wire.pointee.n_full_folder_ids) { CValue.bytes($0) }
    CValue.assign(&self.damagedLogs, wire.pointee.damaged_logs, wire.pointee.n_damaged_logs)
    CValue.assign(&self.partitionSizes, wire.pointee.partition_sizes, wire.pointee.n_partition_sizes)
    self.roomBytes = wire.pointee.room_bytes_presence_case.rawValue == 9 ? .some(wire.pointee.room_bytes) : nil
    CValue.assign(&self.unreachableBrokers, wire.pointee.unreachable_brokers, wire.pointee.n_unreachable_brokers)
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__Internal__V1__BrokerHeartbeatRequest>, in arena: Arena) {
    newswire__internal__v1__broker_heartbeat_request__init(wire)
    wire.pointee.broker_id = self.brokerID
    wire.pointee.broker_epoch = self.brokerEpoch
    wire.pointee.metadata_offset = self.metadataOffset
    wire.pointee.want_shutdown = self.wantShutdown ? 1 : 0
    (wire.pointee.n_failed_folder_ids, wire.pointee.failed_folder_ids) = arena.array(self.failedFolderIDs) { arena.bytes($0) }
    (wire.pointee.n_full_folder_ids, wire.pointee.full_folder_ids) = arena.array(self.fullFolderIDs) { arena.bytes($0) }
    (wire.pointee.n_damaged_logs, wire.pointee.damaged_logs) = arena.messages(self.damagedLogs)
    (wire.pointee.n_partition_sizes, wire.pointee.partition_sizes) = arena.messages(self.partitionSizes)
    if let value = self.roomBytes {
      wire.pointee.room_bytes_presence_case = .init(9)
      wire.pointee.room_bytes = value
    }
    (wire.pointee.n_unreachable_brokers, wire.pointee.unreachable_brokers) = arena.messages(self.unreachableBrokers)
  }
}

extension NewswireInternalV1.UnreachableBroker: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.internal.v1.UnreachableBroker"
  package typealias Wire = Newswire__Internal__V1__UnreachableBroker
  package static let schema = MessageSchema(of: Newswire__Internal__V1__UnreachableBroker.self, newswire__internal__v1__unreachable_broker__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__Internal__V1__UnreachableBroker>) {
    self.brokerID = wire.pointee.broker_id
    self.brokerEpoch = wire.pointee.broker_epoch
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__Internal__V1__UnreachableBroker>, in arena: Arena) {
    newswire__internal__v1__unreachable_broker__init(wire)
    wire.pointee.broker_id = self.brokerID
    wire.pointee.broker_epoch = self.brokerEpoch
  }
}

extension NewswireInternalV1.PartitionSize: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.internal.v1.PartitionSize"
  package typealias Wire = Newswire__Internal__V1__PartitionSize
  package static let schema = MessageSchema(of: Newswire__Internal__V1__PartitionSize.self, newswire__internal__v1__partition_size__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__Internal__V1__PartitionSize>) {
    CValue.assign(&self.topicID, wire.pointee.topic_id)
    self.partition = wire.pointee.partition
    self.sizeBytes = wire.pointee.size_bytes
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__Internal__V1__PartitionSize>, in arena: Arena) {
    newswire__internal__v1__partition_size__init(wire)
    wire.pointee.topic_id = arena.bytes(self.topicID)
    wire.pointee.partition = self.partition
    wire.pointee.size_bytes = self.sizeBytes
  }
}

extension NewswireInternalV1.BrokerHeartbeatResponse: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.internal.v1.BrokerHeartbeatResponse"
  package typealias Wire = Newswire__Internal__V1__BrokerHeartbeatResponse
  package static let schema = MessageSchema(of: Newswire__Internal__V1__BrokerHeartbeatResponse.self, newswire__internal__v1__broker_heartbeat_response__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__Internal__V1__BrokerHeartbeatResponse>) {
    self.fenced = wire.pointee.fenced != 0
    self.mayShutDown = wire.pointee.may_shut_down != 0
    self.leaseMs = wire.pointee.lease_ms
    self.metadataEndOffset = wire.pointee.metadata_end_offset
    self.timeMs = wire.pointee.time_ms
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__Internal__V1__BrokerHeartbeatResponse>, in arena: Arena) {
    newswire__internal__v1__broker_heartbeat_response__init(wire)
    wire.pointee.fenced = self.fenced ? 1 : 0
    wire.pointee.may_shut_down = self.mayShutDown ? 1 : 0
    wire.pointee.lease_ms = self.leaseMs
    wire.pointee.metadata_end_offset = self.metadataEndOffset
    wire.pointee.time_ms = self.timeMs
  }
}

extension NewswireInternalV1.AlterPartitionsRequest: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.internal.v1.AlterPartitionsRequest"
  package typealias Wire = Newswire__Internal__V1__AlterPartitionsRequest
  package static let schema = MessageSchema(of: Newswire__Internal__V1__AlterPartitionsRequest.self, newswire__internal__v1__alter_partitions_request__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__Internal__V1__AlterPartitionsRequest>) {
    self.brokerID = wire.pointee.broker_id
    self.brokerEpoch = wire.pointee.broker_epoch
    CValue.assign(&self.partitions, wire.pointee.partitions, wire.pointee.n_partitions)
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__Internal__V1__AlterPartitionsRequest>, in arena: Arena) {
    newswire__internal__v1__alter_partitions_request__init(wire)
    wire.pointee.broker_id = self.brokerID
    wire.pointee.broker_epoch = self.brokerEpoch
    (wire.pointee.n_partitions, wire.pointee.partitions) = arena.messages(self.partitions)
  }
}

extension NewswireInternalV1.PartitionAlteration: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.internal.v1.PartitionAlteration"
  package typealias Wire = Newswire__Internal__V1__PartitionAlteration
  package static let schema = MessageSchema(of: Newswire__Internal__V1__PartitionAlteration.self, newswire__internal__v1__partition_alteration__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__Internal__V1__PartitionAlteration>) {
    CValue.assign(&self.topicID, wire.pointee.topic_id)
    self.partition = wire.pointee.partition
    self.leaderEpoch = wire.pointee.leader_epoch
    self.partitionEpoch = wire.pointee.partition_epoch
    CValue.assign(&self.inSyncReplicas, wire.pointee.in_sync_replicas, wire.pointee.n_in_sync_replicas)
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__Internal__V1__PartitionAlteration>, in arena: Arena) {
    newswire__internal__v1__partition_alteration__init(wire)
    wire.pointee.topic_id = arena.bytes(self.topicID)
    wire.pointee.partition = self.partition
    wire.pointee.leader_epoch = self.leaderEpoch
    wire.pointee.partition_epoch = self.partitionEpoch
    (wire.pointee.n_in_sync_replicas, wire.pointee.in_sync_replicas) = arena.messages(self.inSyncReplicas)
  }
}

extension NewswireInternalV1.InSyncReplica: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.internal.v1.InSyncReplica"
  package typealias Wire = Newswire__Internal__V1__InSyncReplica
  package static let schema = MessageSchema(of: Newswire__Internal__V1__InSyncReplica.self, newswire__internal__v1__in_sync_replica__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__Internal__V1__InSyncReplica>) {
    self.brokerID = wire.pointee.broker_id
    self.brokerEpoch = wire.pointee.broker_epoch
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__Internal__V1__InSyncReplica>, in arena: Arena) {
    newswire__internal__v1__in_sync_replica__init(wire)
    wire.pointee.broker_id = self.brokerID
    wire.pointee.broker_epoch = self.brokerEpoch
  }
}

extension NewswireInternalV1.AlterPartitionsResponse: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.internal.v1.AlterPartitionsResponse"
  package typealias Wire = Newswire__Internal__V1__AlterPartitionsResponse
  package static let schema = MessageSchema(of: Newswire__Internal__V1__AlterPartitionsResponse.self, newswire__internal__v1__alter_partitions_response__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__Internal__V1__AlterPartitionsResponse>) {
    CValue.assign(&self.partitions, wire.pointee.partitions, wire.pointee.n_partitions)
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__Internal__V1__AlterPartitionsResponse>, in arena: Arena) {
    newswire__internal__v1__alter_partitions_response__init(wire)
    (wire.pointee.n_partitions, wire.pointee.partitions) = arena.messages(self.partitions)
  }
}

extension NewswireInternalV1.PartitionAlterationResult: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.internal.v1.PartitionAlterationResult"
  package typealias Wire = Newswire__Internal__V1__PartitionAlterationResult
  package static let schema = MessageSchema(of: Newswire__Internal__V1__PartitionAlterationResult.self, newswire__internal__v1__partition_alteration_result__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__Internal__V1__PartitionAlterationResult>) {
    CValue.assign(&self.topicID, wire.pointee.topic_id)
    self.partition = wire.pointee.partition
    CValue.assign(&self.reason, wire.pointee.reason)
    CValue.assign(&self.message, wire.pointee.message)
    self.leaderID = wire.pointee.leader_id
    self.leaderEpoch = wire.pointee.leader_epoch
    self.partitionEpoch = wire.pointee.partition_epoch
    self.inSyncReplicas = CValue.numbers(wire.pointee.in_sync_replicas, wire.pointee.n_in_sync_replicas)
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__Internal__V1__PartitionAlterationResult>, in arena: Arena) {
    newswire__internal__v1__partition_alteration_result__init(wire)
    wire.pointee.topic_id = arena.bytes(self.topicID)
    wire.pointee.partition = self.partition
    wire.pointee.reason = arena.string(self.reason)
    wire.pointee.message = arena.string(self.message)
    wire.pointee.leader_id = self.leaderID
    wire.pointee.leader_epoch = self.leaderEpoch
    wire.pointee.partition_epoch = self.partitionEpoch
    (wire.pointee.n_in_sync_replicas, wire.pointee.in_sync_replicas) = arena.numbers(self.inSyncReplicas)
  }
}

extension NewswireInternalV1.AllocateProducerIdsRequest: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.internal.v1.AllocateProducerIdsRequest"
  package typealias Wire = Newswire__Internal__V1__AllocateProducerIdsRequest
  package static let schema = MessageSchema(of: Newswire__Internal__V1__AllocateProducerIdsRequest.self, newswire__internal__v1__allocate_producer_ids_request__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__Internal__V1__AllocateProducerIdsRequest>) {
    self.brokerID = wire.pointee.broker_id
    self.brokerEpoch = wire.pointee.broker_epoch
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__Internal__V1__AllocateProducerIdsRequest>, in arena: Arena) {
    newswire__internal__v1__allocate_producer_ids_request__init(wire)
    wire.pointee.broker_id = self.brokerID
    wire.pointee.broker_epoch = self.brokerEpoch
  }
}

extension NewswireInternalV1.AllocateProducerIdsResponse: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.internal.v1.AllocateProducerIdsResponse"
  package typealias Wire = Newswire__Internal__V1__AllocateProducerIdsResponse
  package static let schema = MessageSchema(of: Newswire__Internal__V1__AllocateProducerIdsResponse.self, newswire__internal__v1__allocate_producer_ids_response__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__Internal__V1__AllocateProducerIdsResponse>) {
    self.firstProducerID = wire.pointee.first_producer_id
    self.count = wire.pointee.count
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__Internal__V1__AllocateProducerIdsResponse>, in arena: Arena) {
    newswire__internal__v1__allocate_producer_ids_response__init(wire)
    wire.pointee.first_producer_id = self.firstProducerID
    wire.pointee.count = self.count
  }
}
