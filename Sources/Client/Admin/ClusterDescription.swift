internal import Messages

/// A cluster and its nodes.
public struct ClusterDescription: Hashable, Sendable {
  /// The cluster's ID, a 36-character UUID.
  public let id: String
  /// All nodes, ordered by role and ID.
  public let nodes: [NodeDescription]
  /// The active coordinator; nil if there is none.
  public let activeCoordinatorID: Int32?
  /// True if the node that has answered cannot reach a coordinator. What it says of nodes and topics may be outdated.
  public let isOutOfTouch: Bool

  init(_ message: NewswireV1.DescribeClusterResponse) {
    id = message.clusterID
    nodes = message.nodes.map { NodeDescription($0) }
    activeCoordinatorID = message.activeCoordinatorID
    isOutOfTouch = message.outOfTouch
  }
}

/// A node of the cluster.
public struct NodeDescription: Hashable, Sendable {
  /// The service that a node provides.
  public enum Role: String, Hashable, Sendable {
    /// Manages the cluster's metadata.
    case coordinator
    /// Stores records.
    case broker
    /// Manages consumer groups and their offsets.
    case groupCoordinator = "group-coordinator"
    /// A role unknown to this version of the library.
    case unknown
  }

  /// A node's state.
  public enum State: String, Hashable, Sendable {
    /// Running normally.
    case active
    /// Missed its heartbeats or is not up to date yet; leads nothing.
    case fenced
    /// Moving its partitions to other brokers.
    case draining
    /// Handing over leadership before it stops.
    case shuttingDown = "shutting-down"
    /// A state unknown to this version of the library.
    case unknown
  }

  /// The node's role.
  public let role: Role
  /// The node's ID, unique within its role.
  public let id: Int32
  /// The node's address, `host:port`.
  public let address: String
  /// The node's rack or zone; empty if not configured.
  public let rack: String
  /// The node's state.
  public let state: State
  /// The node's software version.
  public let version: String
  /// When the node registered, in milliseconds since 1970; nil if it is not registered.
  public let registeredTimestamp: Int64?

  init(_ message: NewswireV1.Node) {
    role =
      switch message.role {
      case .coordinator: .coordinator
      case .broker: .broker
      case .groupCoordinator: .groupCoordinator
      default: .unknown
      }
    state =
      switch message.state {
      case .active: .active
      case .fenced: .fenced
      case .draining: .draining
      case .shuttingDown: .shuttingDown
      default: .unknown
      }
    id = message.id
    address = NodeAddress(host: message.host, port: Int(message.port)).description
    rack = message.rack
    version = message.version
    registeredTimestamp = message.registeredTimestampMs == 0 ? nil : message.registeredTimestampMs
  }
}

/// The disk folders and logs on a broker.
public struct BrokerLogs: Hashable, Sendable {
  /// The broker's ID.
  public let broker: Int32
  /// The broker's disk folders.
  public let folders: [LogFolder]
  /// The broker's logs, ordered by topic and partition.
  public let logs: [LogDescription]
}

/// A folder in which a broker stores logs.
public struct LogFolder: Hashable, Sendable {
  /// The folder's path.
  public let path: String
  /// The size of the disk in bytes.
  public let totalBytes: Int64
  /// The free space on the disk in bytes.
  public let freeBytes: Int64
  /// Why the folder is out of use; nil if it is in use.
  public let error: NewswireError?

  init(_ message: NewswireV1.LogFolder) {
    path = message.path
    totalBytes = message.totalBytes
    freeBytes = message.freeBytes
    error = message.error.map { NewswireError($0) }
  }
}

/// The log of one replica.
public struct LogDescription: Hashable, Sendable {
  /// The partition.
  public let partition: TopicPartition
  /// Whether the broker leads the partition.
  public let isLeader: Bool
  /// The leader epoch known to the broker.
  public let leaderEpoch: Int32
  /// The size of the log's segments on disk, in bytes.
  public let sizeBytes: Int64
  /// The offset of the first readable record.
  public let logStartOffset: Int64
  /// The end of the log, exclusive.
  public let logEndOffset: Int64
  /// The end of the readable part of the log, exclusive.
  public let highWatermark: Int64
  /// The end of the part that is synced to the broker's disk, exclusive.
  public let syncedOffset: Int64
  /// The number of segments.
  public let segmentCount: Int32
  /// The disk folder that contains the log; nil if the broker does not say.
  public let folder: LogFolder?
  /// Why the replica is out of use; nil if it is in use. With an error, the other values are meaningless, unless
  /// `isPartlyReadable`.
  public let error: NewswireError?
  /// True if `error` is damage to some of its records, and the others can still be served.
  public let isPartlyReadable: Bool
  /// The state of log compaction; nil unless the topic is compacted, or a part of the log has been.
  public let compaction: LogCompaction?
  /// The state of the scrub that checks the log for corruption on disk; nil if none has run since the broker started.
  public let scrub: LogScrub?

  init(_ message: NewswireV1.LogDescription, _ folders: [NewswireV1.LogFolder]) {
    partition = TopicPartition(message.topic, message.partition)
    isLeader = message.leader
    leaderEpoch = message.leaderEpoch
    sizeBytes = message.sizeBytes
    logStartOffset = message.logStartOffset
    logEndOffset = message.logEndOffset
    highWatermark = message.highWatermark
    syncedOffset = message.syncedOffset
    segmentCount = message.segmentCount
    folder = folders.first { $0.folderID == message.folderID }.map { LogFolder($0) }
    error = message.error.map { NewswireError($0) }
    isPartlyReadable = message.partlyReadable
    compaction = message.compaction.map { LogCompaction($0) }
    scrub = message.scrub.map { LogScrub($0) }
  }
}

/// A checksum over whole record batches of one replica. Replicas with identical bytes have identical checksums.
public struct LogChecksum: Hashable, Sendable {
  /// The offsets covered, starting at the first batch's first record.
  public let offsets: Range<Int64>
  /// The size of the batches in bytes.
  public let sizeBytes: Int64
  /// The CRC-32C of the batches.
  public let crc32c: UInt32
  /// The error in the next batch, if that is where the calculation stopped.
  public let error: NewswireError?

  /// Creates a checksum.
  public init(offsets: Range<Int64>, sizeBytes: Int64, crc32c: UInt32, error: NewswireError? = nil) {
    self.offsets = offsets
    self.sizeBytes = sizeBytes
    self.crc32c = crc32c
    self.error = error
  }

  init(_ message: NewswireV1.LogChecksum) {
    let end = max(message.startOffset, message.endOffset)
    self.init(
      offsets: message.startOffset..<end, sizeBytes: message.sizeBytes, crc32c: message.crc32c,
      error: message.error.map { NewswireError($0) })
  }
}

/// The result of a leader election.
public struct ElectedLeader: Hashable, Sendable {
  /// The partition.
  public let partition: TopicPartition
  /// The broker that now leads the partition.
  public let leader: Int32
  /// The new leader epoch.
  public let leaderEpoch: Int32
  /// After an unclean election, the end of the leader's log. Records acknowledged beyond it are lost. Nil if nothing was
  /// lost, because the partition already had a leader.
  public let logEndOffset: Int64?
  /// After an unclean election, the brokers that may hold acknowledged records missing from the leader.
  public let passedOver: [Int32]
}

/// A partition's replicas after a reassignment has been accepted.
public struct ReassignedPartition: Hashable, Sendable {
  /// The partition.
  public let partition: TopicPartition
  /// The brokers that currently hold the partition.
  public let replicas: [Int32]
  /// The brokers that will hold the partition after the move; empty if no move is in progress.
  public let targetReplicas: [Int32]
}

/// What is left to move off a broker.
public struct BrokerDrain: Hashable, Sendable {
  /// The number of partitions that the broker still leads.
  public let leadersLeft: Int32
  /// The number of replicas that the broker still holds. At 0, it can be stopped and removed.
  public let replicasLeft: Int32
  /// The number of replicas that cannot be moved at the moment, for lack of a place, a leader or live replicas.
  public let replicasStuck: Int32
  /// True if the broker is being drained now.
  public let isDraining: Bool
}
