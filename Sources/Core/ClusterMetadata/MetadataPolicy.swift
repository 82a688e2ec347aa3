/// The configurable limits and defaults for metadata decisions.
public struct MetadataPolicy: Hashable, Sendable {
  /// How long a broker or group coordinator is considered alive after its last heartbeat.
  public var lease: Duration = .seconds(5)
  /// How often brokers and group coordinators send heartbeats.
  public var heartbeatInterval: Duration = .seconds(1)
  /// The default number of replicas per partition, if there are enough brokers.
  public var defaultReplicationFactor = 3
  /// The maximum number of replicas per partition.
  public var replicationFactorMax = 7
  /// The default number of partitions per topic.
  public var defaultPartitionCount = 1
  /// The maximum number of partitions per topic.
  public var partitionsPerTopicMax = 10_000
  /// The maximum number of partitions in the cluster.
  public var partitionsMax = 200_000
  /// The maximum number of topics per request.
  public var topicsPerRequestMax = 1_000
  /// The number of partitions of `__consumer_offsets`, fixed when it is created.
  public var consumerOffsetsPartitionCount = 50
  /// The maximum number of partitions being moved at once; further moves wait.
  public var concurrentMovesMax = 20
  /// Whether leaders and replicas are balanced automatically.
  public var balances = true
  /// The time between two balancing steps.
  public var balancePause: Duration = .seconds(10)
  /// The number of leader changes per balancing step. Up to ten times as many if that is at most a quarter of those due.
  public var leadersPerBalance = 100
  /// How many more replicas than another a broker may hold before some are moved; a fifth of its replicas if that is
  /// more.
  public var imbalanceMax = 4
  /// How many more bytes than another a broker may hold before some are moved; a fifth of its bytes if that is more.
  public var imbalanceBytesMax = 1 << 30
  /// The maximum number of replicas moved per balancing step.
  public var movesPerBalance = 4
  /// The number of producer IDs allocated to a broker at a time.
  public var producerIDBlock: Int64 = 1_000

  /// Creates the default policy.
  public init() {}
}
