// swift-format-ignore-file
// Generated from newswire/v1/metadata.proto by Protos/generate.sh. Change that, not this.

public import Bytes
package import CMessages

extension NewswireV1 {
  /// The role of a node.
  public struct NodeRole: RawRepresentable, Hashable, Sendable {
    /// The number on the wire; one that is not listed here comes from a newer program.
    public var rawValue: Int32
    /// The value with this number.
    public init(rawValue: Int32) { self.rawValue = rawValue }
    /// Never used in a response.
    public static let unspecified = Self(rawValue: 0)
    /// Keeps the cluster's metadata and changes it.
    public static let coordinator = Self(rawValue: 1)
    /// Stores the records of partitions.
    public static let broker = Self(rawValue: 2)
    /// Manages consumer groups and their offsets.
    public static let groupCoordinator = Self(rawValue: 3)
  }

  /// The state of a node.
  public struct NodeState: RawRepresentable, Hashable, Sendable {
    /// The number on the wire; one that is not listed here comes from a newer program.
    public var rawValue: Int32
    /// The value with this number.
    public init(rawValue: Int32) { self.rawValue = rawValue }
    /// Unknown.
    public static let unspecified = Self(rawValue: 0)
    /// Registered, with a valid lease.
    public static let active = Self(rawValue: 1)
    /// Registered, but its lease has expired or it has not caught up yet. It leads nothing.
    public static let fenced = Self(rawValue: 2)
    /// Active, but moving its partitions to other brokers (`Coordinator.DrainBroker`).
    public static let draining = Self(rawValue: 3)
    /// Shutting down: handing over its leaderships.
    public static let shuttingDown = Self(rawValue: 4)
  }

  /// Asks for a description of the cluster.
  public struct DescribeClusterRequest: Message {
    /// The message with every field at its default.
    public init() {}
  }

  /// The cluster.
  public struct DescribeClusterResponse: Message {
    /// The cluster's id: a UUID in the usual form of 36 characters, generated when the cluster was created.
    public var clusterID: String = ""
    /// All nodes, sorted by role and id.
    public var nodes: [NewswireV1.Node] = []
    /// The id of the coordinator that currently makes changes. Clients can call any coordinator.
    ///
    /// Nil if it is not there.
    public var activeCoordinatorID: Int32? = nil
    /// The number of metadata records that this node has applied. Of two responses with the same `recovery_epoch`, the
    /// one with the higher number is newer.
    public var metadataOffset: Int64 = 0
    /// Rises when the cluster's metadata is restored from a backup, which takes `metadata_offset` back; 0 until then.
    public var recoveryEpoch: Int32 = 0
    /// True while this node gets no answer from a coordinator. All that it says of nodes and topics is then as it last
    /// heard: brokers that have failed since still appear as active, and as leaders.
    public var outOfTouch: Bool = false

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      clusterID: String = "",
      nodes: [NewswireV1.Node] = [],
      activeCoordinatorID: Int32? = nil,
      metadataOffset: Int64 = 0,
      recoveryEpoch: Int32 = 0,
      outOfTouch: Bool = false
    ) {
      self.clusterID = clusterID
      self.nodes = nodes
      self.activeCoordinatorID = activeCoordinatorID
      self.metadataOffset = metadataOffset
      self.recoveryEpoch = recoveryEpoch
      self.outOfTouch = outOfTouch
    }
  }

  /// A process of the cluster.
  public struct Node: Message {
    /// Its role.
    public var role: NewswireV1.NodeRole = .init(rawValue: 0)
    /// Its id, from 1, unique within its role.
    public var id: Int32 = 0
    /// The host name or address at which the client can reach it, taken from the listener that the client is connected to.
    public var host: String = ""
    /// The port for `host`.
    public var port: Int32 = 0
    /// Its rack or zone; empty if not configured.
    public var rack: String = ""
    /// Its state.
    public var state: NewswireV1.NodeState = .init(rawValue: 0)
    /// Its software version, such as "1.0.0".
    public var version: String = ""
    /// When its process registered, in milliseconds since 1970, by the coordinator's clock; 0 if unknown.
    public var registeredTimestampMs: Int64 = 0

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      role: NewswireV1.NodeRole = .init(rawValue: 0),
      id: Int32 = 0,
      host: String = "",
      port: Int32 = 0,
      rack: String = "",
      state: NewswireV1.NodeState = .init(rawValue: 0),
      version: String = "",
      registeredTimestampMs: Int64 = 0
    ) {
      self.role = role
      self.id = id
      self.host = host
      self.port = port
      self.rack = rack
      self.state = state
      self.version = version
      self.registeredTimestampMs = registeredTimestampMs
    }
  }

  /// Asks for a description of topics.
  public struct DescribeTopicsRequest: Message {
    /// The topics; empty means all, in pages. At most 1,000.
    public var topics: [NewswireV1.TopicReference] = []
    /// Whether "all" includes internal topics, such as `__consumer_offsets`. Default: no.
    public var includeInternal: Bool = false
    /// The maximum number of topics in the response, if all are requested. Default and maximum: 500. A page also has at
    /// most 20,000 partitions, unless a single topic has more.
    public var pageSize: Int32 = 0
    /// The `next_page_token` of the previous response. Empty: start at the beginning.
    public var pageToken: String = ""

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      topics: [NewswireV1.TopicReference] = [],
      includeInternal: Bool = false,
      pageSize: Int32 = 0,
      pageToken: String = ""
    ) {
      self.topics = topics
      self.includeInternal = includeInternal
      self.pageSize = pageSize
      self.pageToken = pageToken
    }
  }

  /// The requested topics.
  public struct DescribeTopicsResponse: Message {
    /// The topics, in the order of the request if it named them, otherwise by name. A topic that does not exist has
    /// `error`.
    public var topics: [NewswireV1.TopicDescription] = []
    /// The `page_token` for the next page; empty if this is the last.
    public var nextPageToken: String = ""
    /// How far this node is, as in `DescribeClusterResponse`.
    public var metadataOffset: Int64 = 0
    /// As in `DescribeClusterResponse`.
    public var recoveryEpoch: Int32 = 0

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      topics: [NewswireV1.TopicDescription] = [],
      nextPageToken: String = "",
      metadataOffset: Int64 = 0,
      recoveryEpoch: Int32 = 0
    ) {
      self.topics = topics
      self.nextPageToken = nextPageToken
      self.metadataOffset = metadataOffset
      self.recoveryEpoch = recoveryEpoch
    }
  }

  /// A topic and its partitions.
  public struct TopicDescription: Message {
    /// Its name.
    public var topic: String = ""
    /// Its id, 16 bytes.
    public var topicID: [UInt8] = []
    /// True if it is an internal topic: readable, but written only by the cluster's services.
    public var `internal`: Bool = false
    /// All its partitions, by number.
    public var partitions: [NewswireV1.PartitionDescription] = []
    /// The number of replicas of partition 0. While that is being moved: the number from before.
    public var replicationFactor: Int32 = 0
    /// The configuration set for this topic. `Coordinator.DescribeConfigs` returns the defaults as well.
    public var configs: [String: String] = [:]
    /// Set if the topic could not be described. Only its name or id is then set as well.
    public var error: NewswireV1.ErrorDetail? = nil

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      topic: String = "",
      topicID: [UInt8] = [],
      internal: Bool = false,
      partitions: [NewswireV1.PartitionDescription] = [],
      replicationFactor: Int32 = 0,
      configs: [String: String] = [:],
      error: NewswireV1.ErrorDetail? = nil
    ) {
      self.topic = topic
      self.topicID = topicID
      self.internal = `internal`
      self.partitions = partitions
      self.replicationFactor = replicationFactor
      self.configs = configs
      self.error = error
    }
  }

  /// A partition, its leader and its replicas.
  public struct PartitionDescription: Message {
    /// Its number, from 0.
    public var partition: Int32 = 0
    /// The broker id of its leader.
    ///
    /// Nil if it is not there.
    public var leaderID: Int32? = nil
    /// Its leader epoch: each leader has a higher one than all earlier leaders.
    public var leaderEpoch: Int32 = 0
    /// Increases with every change of its leader, replicas or in-sync replicas.
    public var partitionEpoch: Int32 = 0
    /// The broker ids of its replicas, the preferred leader first.
    public var replicas: [Int32] = []
    /// The replicas that have everything that was acknowledged with acks=all.
    public var inSyncReplicas: [Int32] = []
    /// Replicas that left the in-sync set while it was below its minimum, but still have everything acknowledged. They can
    /// be elected leader.
    public var eligibleLeaders: [Int32] = []
    /// The replicas whose broker or disk is unavailable.
    public var offlineReplicas: [Int32] = []
    /// The broker ids of its future replicas; only set during a reassignment.
    public var targetReplicas: [Int32] = []
    /// True after the metadata was restored from a backup, until all replicas are back and have been compared. The most
    /// complete one then leads. Until then, there is no leader, and `in_sync_replicas` means nothing.
    public var inDoubt: Bool = false

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      partition: Int32 = 0,
      leaderID: Int32? = nil,
      leaderEpoch: Int32 = 0,
      partitionEpoch: Int32 = 0,
      replicas: [Int32] = [],
      inSyncReplicas: [Int32] = [],
      eligibleLeaders: [Int32] = [],
      offlineReplicas: [Int32] = [],
      targetReplicas: [Int32] = [],
      inDoubt: Bool = false
    ) {
      self.partition = partition
      self.leaderID = leaderID
      self.leaderEpoch = leaderEpoch
      self.partitionEpoch = partitionEpoch
      self.replicas = replicas
      self.inSyncReplicas = inSyncReplicas
      self.eligibleLeaders = eligibleLeaders
      self.offlineReplicas = offlineReplicas
      self.targetReplicas = targetReplicas
      self.inDoubt = inDoubt
    }
  }

  /// Asks to watch topics.
  public struct WatchTopicsRequest: Message {
    /// The topics; empty means all. At most 10,000.
    public var topics: [NewswireV1.TopicReference] = []
    /// Whether "all" includes internal topics. Default: no.
    public var includeInternal: Bool = false

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      topics: [NewswireV1.TopicReference] = [],
      includeInternal: Bool = false
    ) {
      self.topics = topics
      self.includeInternal = includeInternal
    }
  }

  /// The initial state, or a change.
  public struct WatchTopicsResponse: Message {
    /// Topics that are new or have changed, each with its full description. One that was named but does not exist has
    /// only an `error`, UNKNOWN_TOPIC.
    public var topics: [NewswireV1.TopicDescription] = []
    /// Topics that no longer exist. Go by their ids: `topics` may have a new one of the same name.
    public var deletedTopics: [NewswireV1.TopicReference] = []
    /// All nodes, in the first response and whenever a node was added, changed or removed; otherwise empty.
    public var nodes: [NewswireV1.Node] = []
    /// True once the initial state has been sent in full, and in all later responses.
    public var complete: Bool = false
    /// The number of metadata records included so far.
    public var metadataOffset: Int64 = 0
    /// The cluster's id, a UUID of 36 characters; in the first response.
    public var clusterID: String = ""
    /// As in DescribeClusterResponse.
    public var recoveryEpoch: Int32 = 0
    /// True while this node gets no answer from a coordinator, and so hears of no changes. A response is sent whenever
    /// this changes. Either the coordinator is down, or the node is cut off from the cluster: then DescribeCluster of
    /// another node shows a greater `metadata_offset`, and that one should be watched instead.
    public var outOfTouch: Bool = false

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      topics: [NewswireV1.TopicDescription] = [],
      deletedTopics: [NewswireV1.TopicReference] = [],
      nodes: [NewswireV1.Node] = [],
      complete: Bool = false,
      metadataOffset: Int64 = 0,
      clusterID: String = "",
      recoveryEpoch: Int32 = 0,
      outOfTouch: Bool = false
    ) {
      self.topics = topics
      self.deletedTopics = deletedTopics
      self.nodes = nodes
      self.complete = complete
      self.metadataOffset = metadataOffset
      self.clusterID = clusterID
      self.recoveryEpoch = recoveryEpoch
      self.outOfTouch = outOfTouch
    }
  }

  /// Describes the cluster to clients. Every node answers from its own copy of the cluster's metadata, which can be some
  /// milliseconds behind, but is always consistent.
  ///
  /// Errors of every call: COORDINATOR_NOT_AVAILABLE (the node has not reached a coordinator since it started).
  public enum Metadata {
    /// The service's full name.
    public static let serviceName = "newswire.v1.Metadata"
    /// Returns the cluster's id, its nodes and the active coordinator.
    ///
    /// Errors: none of its own.
    public static let describeCluster = Method<NewswireV1.DescribeClusterRequest, NewswireV1.DescribeClusterResponse>(
      path: "/newswire.v1.Metadata/DescribeCluster", kind: .unary)
    /// Describes topics and their partitions: those named, or all of them in pages.
    ///
    /// Errors: UNKNOWN_TOPIC, as `error` of the topic, even if it is the only one; INVALID_REQUEST (`page_token` does not
    /// come from this call).
    public static let describeTopics = Method<NewswireV1.DescribeTopicsRequest, NewswireV1.DescribeTopicsResponse>(
      path: "/newswire.v1.Metadata/DescribeTopics", kind: .unary)
    /// Sends the current state of the requested topics, then every change as it happens, until the client ends the call.
    /// So clients learn of new leaders without polling. A topic that does not exist yet can be watched: the client is
    /// notified when it is created.
    ///
    /// Errors: UNAVAILABLE when the node shuts down: call another node.
    public static let watchTopics = Method<NewswireV1.WatchTopicsRequest, NewswireV1.WatchTopicsResponse>(
      path: "/newswire.v1.Metadata/WatchTopics", kind: .serverStreaming)
    /// All of its methods.
    public static let methods: [(path: String, kind: CallKind)] = [
      ("/newswire.v1.Metadata/DescribeCluster", .unary),
      ("/newswire.v1.Metadata/DescribeTopics", .unary),
      ("/newswire.v1.Metadata/WatchTopics", .serverStreaming),
    ]
  }
}

extension NewswireV1.DescribeClusterRequest: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.v1.DescribeClusterRequest"
  package typealias Wire = Newswire__V1__DescribeClusterRequest
  package static let schema = MessageSchema(of: Newswire__V1__DescribeClusterRequest.self, newswire__v1__describe_cluster_request__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__V1__DescribeClusterRequest>) {
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__V1__DescribeClusterRequest>, in arena: Arena) {
    newswire__v1__describe_cluster_request__init(wire)
  }
}

extension NewswireV1.DescribeClusterResponse: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.v1.DescribeClusterResponse"
  package typealias Wire = Newswire__V1__DescribeClusterResponse
  package static let schema = MessageSchema(of: Newswire__V1__DescribeClusterResponse.self, newswire__v1__describe_cluster_response__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__V1__DescribeClusterResponse>) {
    CValue.assign(&self.clusterID, wire.pointee.cluster_id)
    CValue.assign(&self.nodes, wire.pointee.nodes, wire.pointee.n_nodes)
    self.activeCoordinatorID = wire.pointee.active_coordinator_presence_case.rawValue == 3 ? .some(wire.pointee.active_coordinator_id) : nil
    self.metadataOffset = wire.pointee.metadata_offset
    self.recoveryEpoch = wire.pointee.recovery_epoch
    self.outOfTouch = wire.pointee.out_of_touch != 0
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__V1__DescribeClusterResponse>, in arena: Arena) {
    newswire__v1__describe_cluster_response__init(wire)
    wire.pointee.cluster_id = arena.string(self.clusterID)
    (wire.pointee.n_nodes, wire.pointee.nodes) = arena.messages(self.nodes)
    if let value = self.activeCoordinatorID {
      wire.pointee.active_coordinator_presence_case = .init(3)
      wire.pointee.active_coordinator_id = value
    }
    wire.pointee.metadata_offset = self.metadataOffset
    wire.pointee.recovery_epoch = self.recoveryEpoch
    wire.pointee.out_of_touch = self.outOfTouch ? 1 : 0
  }
}

extension NewswireV1.Node: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.v1.Node"
  package typealias Wire = Newswire__V1__Node
  package static let schema = MessageSchema(of: Newswire__V1__Node.self, newswire__v1__node__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__V1__Node>) {
    self.role = .init(rawValue: Int32(bitPattern: wire.pointee.role.rawValue))
    self.id = wire.pointee.id
    CValue.assign(&self.host, wire.pointee.host)
    self.port = wire.pointee.port
    CValue.assign(&self.rack, wire.pointee.rack)
    self.state = .init(rawValue: Int32(bitPattern: wire.pointee.state.rawValue))
    CValue.assign(&self.version, wire.pointee.version)
    self.registeredTimestampMs = wire.pointee.registered_timestamp_ms
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__V1__Node>, in arena: Arena) {
    newswire__v1__node__init(wire)
    wire.pointee.role = .init(UInt32(bitPattern: self.role.rawValue))
    wire.pointee.id = self.id
    wire.pointee.host = arena.string(self.host)
    wire.pointee.port = self.port
    wire.pointee.rack = arena.string(self.rack)
    wire.pointee.state = .init(UInt32(bitPattern: self.state.rawValue))
    wire.pointee.version = arena.string(self.version)
    wire.pointee.registered_timestamp_ms = self.registeredTimestampMs
  }
}

extension NewswireV1.DescribeTopicsRequest: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.v1.DescribeTopicsRequest"
  package typealias Wire = Newswire__V1__DescribeTopicsRequest
  package static let schema = MessageSchema(of: Newswire__V1__DescribeTopicsRequest.self, newswire__v1__describe_topics_request__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__V1__DescribeTopicsRequest>) {
    CValue.assign(&self.topics, wire.pointee.topics, wire.pointee.n_topics)
    self.includeInternal = wire.pointee.include_internal != 0
    self.pageSize = wire.pointee.page_size
    CValue.assign(&self.pageToken, wire.pointee.page_token)
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__V1__DescribeTopicsRequest>, in arena: Arena) {
    newswire__v1__describe_topics_request__init(wire)
    (wire.pointee.n_topics, wire.pointee.topics) = arena.messages(self.topics)
    wire.pointee.include_internal = self.includeInternal ? 1 : 0
    wire.pointee.page_size = self.pageSize
    wire.pointee.page_token = arena.string(self.pageToken)
  }
}

extension NewswireV1.DescribeTopicsResponse: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.v1.DescribeTopicsResponse"
  package typealias Wire = Newswire__V1__DescribeTopicsResponse
  package static let schema = MessageSchema(of: Newswire__V1__DescribeTopicsResponse.self, newswire__v1__describe_topics_response__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__V1__DescribeTopicsResponse>) {
    CValue.assign(&self.topics, wire.pointee.topics, wire.pointee.n_topics)
    CValue.assign(&self.nextPageToken, wire.pointee.next_page_token)
    self.metadataOffset = wire.pointee.metadata_offset
    self.recoveryEpoch = wire.pointee.recovery_epoch
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__V1__DescribeTopicsResponse>, in arena: Arena) {
    newswire__v1__describe_topics_response__init(wire)
    (wire.pointee.n_topics, wire.pointee.topics) = arena.messages(self.topics)
    wire.pointee.next_page_token = arena.string(self.nextPageToken)
    wire.pointee.metadata_offset = self.metadataOffset
    wire.pointee.recovery_epoch = self.recoveryEpoch
  }
}

extension NewswireV1.TopicDescription: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.v1.TopicDescription"
  package typealias Wire = Newswire__V1__TopicDescription
  package static let schema = MessageSchema(of: Newswire__V1__TopicDescription.self, newswire__v1__topic_description__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__V1__TopicDescription>) {
    CValue.assign(&self.topic, wire.pointee.topic)
    CValue.assign(&self.topicID, wire.pointee.topic_id)
    self.internal = wire.pointee.internal != 0
    CValue.assign(&self.partitions, wire.pointee.partitions, wire.pointee.n_partitions)
    self.replicationFactor = wire.pointee.replication_factor
    self.configs = CValue.dictionary(wire.pointee.configs, wire.pointee.n_configs) {
      (CValue.string($0.pointee.key), CValue.string($0.pointee.value))
    }
    self.error = wire.pointee.error.map { .init(wire: $0) }
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__V1__TopicDescription>, in arena: Arena) {
    newswire__v1__topic_description__init(wire)
    wire.pointee.topic = arena.string(self.topic)
    wire.pointee.topic_id = arena.bytes(self.topicID)
    wire.pointee.internal = self.internal ? 1 : 0
    (wire.pointee.n_partitions, wire.pointee.partitions) = arena.messages(self.partitions)
    wire.pointee.replication_factor = self.replicationFactor
    (wire.pointee.n_configs, wire.pointee.configs) = arena.dictionary(self.configs, newswire__v1__topic_description__configs_entry__init) {
      entry, key, value in
      entry.pointee.key = arena.string(key)
      entry.pointee.value = arena.string(value)
    }
    if let message = self.error { wire.pointee.error = arena.message(message) }
  }
}

extension NewswireV1.PartitionDescription: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.v1.PartitionDescription"
  package typealias Wire = Newswire__V1__PartitionDescription
  package static let schema = MessageSchema(of: Newswire__V1__PartitionDescription.self, newswire__v1__partition_description__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__V1__PartitionDescription>) {
    self.partition = wire.pointee.partition
    self.leaderID = wire.pointee.leader_presence_case.rawValue == 2 ? .some(wire.pointee.leader_id) : nil
    self.leaderEpoch = wire.pointee.leader_epoch
    self.partitionEpoch = wire.pointee.partition_epoch
    self.replicas = CValue.numbers(wire.pointee.replicas, wire.pointee.n_replicas)
    self.inSyncReplicas = CValue.numbers(wire.pointee.in_sync_replicas, wire.pointee.n_in_sync_replicas)
    self.eligibleLeaders = CValue.numbers(wire.pointee.eligible_leaders, wire.pointee.n_eligible_leaders)
    self.offlineReplicas = CValue.numbers(wire.pointee.offline_replicas, wire.pointee.n_offline_replicas)
    self.targetReplicas = CValue.numbers(wire.pointee.target_replicas, wire.pointee.n_target_replicas)
    self.inDoubt = wire.pointee.in_doubt != 0
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__V1__PartitionDescription>, in arena: Arena) {
    newswire__v1__partition_description__init(wire)
    wire.pointee.partition = self.partition
    if let value = self.leaderID {
      wire.pointee.leader_presence_case = .init(2)
      wire.pointee.leader_id = value
    }
    wire.pointee.leader_epoch = self.leaderEpoch
    wire.pointee.partition_epoch = self.partitionEpoch
    (wire.pointee.n_replicas, wire.pointee.replicas) = arena.numbers(self.replicas)
    (wire.pointee.n_in_sync_replicas, wire.pointee.in_sync_replicas) = arena.numbers(self.inSyncReplicas)
    (wire.pointee.n_eligible_leaders, wire.pointee.eligible_leaders) = arena.numbers(self.eligibleLeaders)
    (wire.pointee.n_offline_replicas, wire.pointee.offline_replicas) = arena.numbers(self.offlineReplicas)
    (wire.pointee.n_target_replicas, wire.pointee.target_replicas) = arena.numbers(self.targetReplicas)
    wire.pointee.in_doubt = self.inDoubt ? 1 : 0
  }
}

extension NewswireV1.WatchTopicsRequest: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.v1.WatchTopicsRequest"
  package typealias Wire = Newswire__V1__WatchTopicsRequest
  package static let schema = MessageSchema(of: Newswire__V1__WatchTopicsRequest.self, newswire__v1__watch_topics_request__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__V1__WatchTopicsRequest>) {
    CValue.assign(&self.topics, wire.pointee.topics, wire.pointee.n_topics)
    self.includeInternal = wire.pointee.include_internal != 0
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__V1__WatchTopicsRequest>, in arena: Arena) {
    newswire__v1__watch_topics_request__init(wire)
    (wire.pointee.n_topics, wire.pointee.topics) = arena.messages(self.topics)
    wire.pointee.include_internal = self.includeInternal ? 1 : 0
  }
}

extension NewswireV1.WatchTopicsResponse: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.v1.WatchTopicsResponse"
  package typealias Wire = Newswire__V1__WatchTopicsResponse
  package static let schema = MessageSchema(of: Newswire__V1__WatchTopicsResponse.self, newswire__v1__watch_topics_response__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__V1__WatchTopicsResponse>) {
    CValue.assign(&self.topics, wire.pointee.topics, wire.pointee.n_topics)
    CValue.assign(&self.deletedTopics, wire.pointee.deleted_topics, wire.pointee.n_deleted_topics)
    CValue.assign(&self.nodes, wire.pointee.nodes, wire.pointee.n_nodes)
    self.complete = wire.pointee.complete != 0
    self.metadataOffset = wire.pointee.metadata_offset
    CValue.assign(&self.clusterID, wire.pointee.cluster_id)
    self.recoveryEpoch = wire.pointee.recovery_epoch
    self.outOfTouch = wire.pointee.out_of_touch != 0
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__V1__WatchTopicsResponse>, in arena: Arena) {
    newswire__v1__watch_topics_response__init(wire)
    (wire.pointee.n_topics, wire.pointee.topics) = arena.messages(self.topics)
    (wire.pointee.n_deleted_topics, wire.pointee.deleted_topics) = arena.messages(self.deletedTopics)
    (wire.pointee.n_nodes, wire.pointee.nodes) = arena.messages(self.nodes)
    wire.pointee.complete = self.complete ? 1 : 0
    wire.pointee.metadata_offset = self.metadataOffset
    wire.pointee.cluster_id = arena.string(self.clusterID)
    wire.pointee.recovery_epoch = self.recoveryEpoch
    wire.pointee.out_of_touch = self.outOfTouch ? 1 : 0
  }
}
