import ClusterMetadata
import Model
import Testing

@Suite("What balancing chooses")
struct BalanceTests {
  /// The first moves away from broker 1, which has partitions of these sizes. The other brokers have this much room.
  private func moves(sizes: [Int], rooms: [Int]) throws -> [(size: Int, to: Int32)] {
    var policy = MetadataPolicy()
    (policy.imbalanceBytesMax, policy.lease) = (1, .seconds(60))
    var cluster = try Cluster(brokers: Int32(rooms.count + 1), policy: policy)
    try cluster.create("orders", assignments: sizes.map { _ in [1] })
    let places = cluster.image.partitions(on: BrokerID(1)).map(\.place)
    for (broker, room) in zip(cluster.image.brokers, [0] + rooms) {
      let heartbeat = BrokerHeartbeat(
        id: broker.id, epoch: broker.epoch, appliedEndOffset: cluster.image.endOffset,
        sizes: Dictionary(uniqueKeysWithValues: zip(places, sizes).filter { $1 > 0 }), roomBytes: room)
      try cluster.ask(.brokerHeartbeat(heartbeat))
    }
    try cluster.pass(policy.balancePause)
    return zip(sizes, try cluster.partitions("orders")).compactMap { size, state in
      state.target.first.map { (size, $0.rawValue) }
    }
  }

  @Test("a broker gets no more than it has room for, and others get the rest")
  func room() throws {
    #expect(try moves(sizes: Array(repeating: 30, count: 12), rooms: [40, 1000]).map(\.to).sorted() == [2, 3, 3, 3])
  }

  @Test("replicas that are too small to be reported move too")
  func unreported() throws {
    #expect(try moves(sizes: Array(repeating: 0, count: 20), rooms: [1000]).count == 4)
  }

  @Test("a new broker is not filled up with empty replicas")
  func largeFirst() throws {
    #expect(try moves(sizes: (0..<20).map { $0 % 2 * 100 }, rooms: [1000]).map(\.size) == [100, 100, 100, 100])
  }

  @Test("a broker that only follows comes to lead, and then it is quiet")
  func leaders() throws {
    var cluster = try Cluster(brokers: 2)
    try cluster.create("orders", assignments: Array(repeating: [1, 2], count: 20))
    try cluster.pass(.seconds(25), alive: [1, 2])
    #expect(try cluster.partitions("orders").count { $0.leader == BrokerID(2) } == 8)
    let before = cluster.log.count
    try cluster.pass(.seconds(60), alive: [1, 2])
    #expect(cluster.log.count == before)
  }
}
