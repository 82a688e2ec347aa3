internal import Messages
internal import Model

/// A topic and its partitions.
public struct TopicDescription: Hashable, Sendable {
  /// The topic's name.
  public let name: String
  /// The topic's ID, a 36-character UUID. A topic that is deleted and created again gets a new one.
  public let id: String
  /// Whether the topic is used internally by the cluster.
  public let isInternal: Bool
  /// The topic's partitions, ordered by number.
  public let partitions: [PartitionDescription]
  /// The intended number of replicas of each partition.
  public let replicationFactor: Int32
  /// Configuration values set specifically for this topic.
  public let configs: [String: String]

  init(_ message: NewswireV1.TopicDescription) {
    name = message.topic
    id = TopicID(bytes: message.topicID)?.description ?? ""
    isInternal = message.internal
    partitions = message.partitions.map { PartitionDescription($0) }
    replicationFactor = message.replicationFactor
    configs = message.configs
  }
}

/// A partition, its leader and its replicas.
public struct PartitionDescription: Hashable, Sendable {
  /// The partition's number.
  public let partition: Int32
  /// The broker that leads the partition; nil if there is currently no leader.
  public let leader: Int32?
  /// Incremented with each change of leader.
  public let leaderEpoch: Int32
  /// The brokers that hold the partition, preferred leader first.
  public let replicas: [Int32]
  /// The replicas that are in sync: they have every acknowledged record.
  public let inSyncReplicas: [Int32]
  /// The replicas that are not in sync but may become leader, because they have every acknowledged record.
  public let eligibleLeaders: [Int32]
  /// The replicas whose broker or disk is not available.
  public let offlineReplicas: [Int32]
  /// The brokers that will hold the partition after the current move; empty if none is in progress.
  public let targetReplicas: [Int32]
  /// True after the metadata was restored from a backup, until all replicas are back and the most complete one leads.
  public let isInDoubt: Bool

  init(_ message: NewswireV1.PartitionDescription) {
    partition = message.partition
    leader = message.leaderID
    leaderEpoch = message.leaderEpoch
    replicas = message.replicas
    inSyncReplicas = message.inSyncReplicas
    eligibleLeaders = message.eligibleLeaders
    offlineReplicas = message.offlineReplicas
    targetReplicas = message.targetReplicas
    isInDoubt = message.inDoubt
  }
}

/// A configuration key with its value and documentation.
public struct ConfigEntry: Hashable, Sendable {
  /// Where a value was set.
  public enum Source: String, Hashable, Sendable {
    /// Nowhere; it is the built-in default.
    case builtIn = "default"
    /// On the topic.
    case topic
    /// On the cluster.
    case cluster
    /// A source unknown to this version of the library.
    case unknown
  }

  /// The key, such as `retention.ms`.
  public let name: String
  /// The effective value.
  public let value: String
  /// The default value.
  public let defaultValue: String
  /// Where the effective value was set.
  public let source: Source
  /// The value's type.
  public let type: String
  /// What the key does, and when to change it.
  public let meaning: String

  init(_ message: NewswireV1.ConfigEntry) {
    name = message.name
    value = message.value
    defaultValue = message.defaultValue
    type = message.type
    meaning = message.meaning
    source =
      switch message.source {
      case .default: .builtIn
      case .topic: .topic
      case .cluster: .cluster
      default: .unknown
      }
  }
}
