import ClusterMetadata
import Model
import Testing

@Suite("Metadata from a backup")
struct BackupTests {
  private func restored(atSecond second: Int64 = 0) throws -> Cluster {
    var cluster = try Cluster(brokers: 2)
    try cluster.create("orders", assignments: [[1, 2]])
    try cluster.start(groupCoordinator: 1)
    try cluster.ask(.ensureConsumerOffsets(UUID128(high: 8, low: 8)))
    try cluster.ask(.recoverFromBackup(Timestamp((1_800_000_000 + second) * 1000)))
    return cluster
  }

  /// The leader after the logs of these brokers have been compared, whose lengths are their numbers.
  private func leader(_ cluster: inout Cluster, comparing brokers: Int32..., isDamaged: Bool = false) throws
    -> BrokerID?
  {
    let place = try cluster.place("orders", 0)
    let ends = brokers.map { (BrokerID($0), OffsetAndEpoch(lastEpoch: .zero, endOffset: Offset(Int64($0)))) }
    let target = ElectLeaders.Target(topic: .id(place.topic), partition: place.partition)
    let kind = ElectLeaders.Kind.comparing([
      place: Dictionary(uniqueKeysWithValues: ends).mapValues { .init(end: $0, isDamaged: isDamaged) }
    ])
    try cluster.ask(.electLeaders(ElectLeaders(partitions: [target], kind: kind)))
    return cluster.image.partition(place)?.leader
  }

  @Test("nobody leads until all replicas are compared, and then the most complete one")
  func comparison() throws {
    var cluster = try restored()
    try cluster.start(broker: 1, incarnation: 2)
    #expect(try leader(&cluster, comparing: 1) == nil)
    try cluster.pass(.seconds(30), alive: [1])
    #expect(try leader(&cluster, comparing: 1, 2) == nil)
    try cluster.heartbeat(2)
    #expect(try leader(&cluster, comparing: 1, 2, isDamaged: true) == nil)
    #expect(try leader(&cluster, comparing: 1, 2) == BrokerID(2))
    #expect(try cluster.partitions("orders").map(\.members) == [[BrokerID(2)]])
  }

  @Test(
    "only a node that knows more than the last recovery has kept is evidence of another backup",
    arguments: [
      (0, -1, false, .shared), (5, 0, false, .shared), (5, -1, false, .replaced), (9999, -1, true, .replaced),
      (9999, 0, false, .unknown), (5, 0, true, .unknown), (5, 1, false, .unknown),
    ] as [(Int64, Int32, Bool, NodeHistory)])
  func histories(end: Int64, epochsAhead: Int32, differs: Bool, expected: NodeHistory) throws {
    let image = try restored().image
    let epoch = LeaderEpoch(image.recoveryEpoch.rawValue + epochsAhead)
    #expect(image.history(upTo: MetadataOffset(end), recoveryEpoch: epoch, differs: differs) == expected)
  }

  @Test("new partitions begin above the epochs of forgotten ones, and snapshots remember that")
  func newPartitions() throws {
    var cluster = try restored()
    try cluster.create("later", assignments: [[1]])
    #expect(try cluster.partitions("later")[0].leaderEpoch == LeaderEpoch(32_774_400))
    #expect(MetadataImage(snapshot: cluster.image.records(), endOffset: cluster.image.endOffset) == cluster.image)
  }

  @Test("the same backup restored again gives other numbers")
  func numbers() throws {
    let (one, other) = (try restored(), try restored(atSecond: 60))
    #expect(other.image.nextProducerID.rawValue - one.image.nextProducerID.rawValue == 60_000_000)
    #expect(other.image.groupShards[0].epoch.rawValue - one.image.groupShards[0].epoch.rawValue == 60)
    #expect(try [one, other].map { try $0.partitions("orders")[0].leaderEpoch.rawValue } == [32_774_400, 32_774_460])
  }
}
