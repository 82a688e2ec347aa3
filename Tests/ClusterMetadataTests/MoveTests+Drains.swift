import ClusterMetadata
import Model
import Testing

extension MoveTests {
  @Test("a drain that had no place goes on when there is one")
  func drainGoesOn() throws {
    var cluster = try Cluster(brokers: 2, policy: quiet())
    try cluster.create("orders", assignments: [[1]])
    for (id, isDraining): (Int32, Bool) in [(2, true), (1, true), (2, false)] {
      try cluster.ask(.drainBroker(BrokerID(id), isDraining: isDraining, validateOnly: false))
    }
    try cluster.pass(.seconds(11), alive: [1, 2])
    #expect(try state(cluster).target == ids(2))
  }

  @Test("a drained broker's replicas move to others; then it can be removed")
  func drains() throws {
    var cluster = try Cluster(brokers: 4, policy: quiet())
    try cluster.create("orders", assignments: [[1, 2, 3], [2, 3, 1], [2, 3, 4]])
    guard
      case .brokerDrained(let load) = try cluster.ask(
        .drainBroker(BrokerID(1), isDraining: true, validateOnly: false))
    else { throw UnexpectedReply() }
    #expect(load.replicaCount == 2 && load.leaderCount == 0)
    #expect(try state(cluster).target == ids(4, 2, 3) && state(cluster, 1).target == ids(2, 3, 4))
    #expect(cluster.refusal(.removeBroker(BrokerID(1), validateOnly: false))?.reason == .brokerInUse)
    try join(&cluster, 0, isr: ids(1, 2, 3, 4))
    try join(&cluster, 1, isr: ids(1, 2, 3, 4))
    #expect(cluster.image.partitions(on: BrokerID(1)).isEmpty)
    try cluster.pass(.seconds(5), alive: [2, 3, 4])
    try cluster.ask(.removeBroker(BrokerID(1), validateOnly: false))
    #expect(cluster.image.broker(BrokerID(1)) == nil)
  }

  private func drain(_ cluster: inout Cluster, _ id: Int32, validateOnly: Bool = false) throws -> BrokerLoad {
    let request = MetadataRequest.drainBroker(BrokerID(id), isDraining: true, validateOnly: validateOnly)
    guard case .brokerDrained(let load) = try cluster.ask(request) else { throw UnexpectedReply() }
    return load
  }

  @Test("what no other broker can take waits until one comes; an ended drain ends its moves")
  func drainWaits() throws {
    var cluster = try Cluster(brokers: 3, policy: quiet())
    try cluster.create("orders", assignments: [[1, 2, 3]])
    let before = cluster.log.count
    #expect(try drain(&cluster, 1, validateOnly: true).stuckCount == 1)
    #expect(cluster.log.count == before, "a trial changes nothing")
    #expect(try drain(&cluster, 1, validateOnly: false).stuckCount == 1)
    #expect(try state(cluster).target.isEmpty)
    try cluster.start(broker: 4)
    #expect(try drain(&cluster, 1, validateOnly: false).stuckCount == 0)
    #expect(try state(cluster).adding == ids(4))
    try cluster.ask(.drainBroker(BrokerID(1), isDraining: false, validateOnly: false))
    #expect(try state(cluster).replicas.map(\.broker) == ids(1, 2, 3))
    #expect(try state(cluster).target.isEmpty)
  }

  @Test("a drain chooses another broker when its choice goes and stays away, and not when that is back soon")
  func drainChoosesAgain() throws {
    var cluster = try Cluster(brokers: 5, policy: quiet())
    try cluster.create("orders", assignments: [[1, 2, 3]])
    try cluster.ask(.drainBroker(BrokerID(1), isDraining: true, validateOnly: false))
    #expect(try state(cluster).adding == ids(4))
    try cluster.pass(.seconds(4), alive: [1, 2, 3, 5])
    try cluster.pass(.seconds(4), alive: [1, 2, 3, 5])
    #expect(cluster.image.broker(BrokerID(4))?.availability == .fenced)
    try cluster.pass(.seconds(4), alive: [1, 2, 3, 5])
    try cluster.heartbeat(4)
    for _ in 0..<10 { try cluster.pass(.seconds(4), alive: [1, 2, 3, 4, 5]) }
    #expect(try state(cluster).adding == ids(4))
    for _ in 0..<10 { try cluster.pass(.seconds(4), alive: [1, 2, 3, 5]) }
    #expect(try state(cluster).target == ids(5, 2, 3) && state(cluster).adding == ids(5))
    #expect(try state(cluster).replicas.map(\.broker) == ids(1, 2, 3, 5))
    try join(&cluster, isr: ids(1, 2, 3, 5))
    #expect(cluster.image.partitions(on: BrokerID(1)).isEmpty)
  }

  @Test("the shards of groups let a drained broker go though no other can take its replicas")
  func consumerOffsetsShrink() throws {
    var cluster = try Cluster(brokers: 3)
    try cluster.start(groupCoordinator: 1)
    try cluster.ask(.ensureConsumerOffsets(UUID128(high: 5, low: 5)))
    #expect(try cluster.partitions("__consumer_offsets").allSatisfy { $0.replicationFactor == 3 })
    try cluster.ask(.drainBroker(BrokerID(3), isDraining: true, validateOnly: false))
    #expect(cluster.image.partitions(on: BrokerID(3)).isEmpty)
    #expect(try cluster.partitions("__consumer_offsets").allSatisfy { $0.replicationFactor == 2 && $0.leader != nil })
    try cluster.ask(.drainBroker(BrokerID(3), isDraining: false, validateOnly: false))
    #expect(try cluster.partitions("__consumer_offsets").allSatisfy { $0.target.count == 3 })
  }

  @Test("the shards of groups keep their replicas for as long as another topic keeps the drained broker")
  func consumerOffsetsStay() throws {
    var cluster = try Cluster(brokers: 3, policy: quiet())
    try cluster.start(groupCoordinator: 1)
    try cluster.ask(.ensureConsumerOffsets(UUID128(high: 5, low: 5)))
    try cluster.create("orders", assignments: [[1, 2, 3]])
    for id: Int32 in [2, 3] { _ = try drain(&cluster, id) }
    try cluster.pass(.seconds(11), alive: [1, 2, 3])
    #expect(try cluster.partitions("__consumer_offsets").allSatisfy { $0.replicas.count == 3 && $0.target.isEmpty })
    try cluster.ask(.deleteTopics(DeleteTopics(topics: [.name("orders")])))
    try cluster.pass(.seconds(11), alive: [1, 2, 3])
    #expect(try cluster.partitions("__consumer_offsets").allSatisfy { $0.replicas.map(\.broker) == ids(1) })
  }

  @Test("the shards of groups let lost brokers go if they have too few others", arguments: [([3], 3), ([2, 3], 1)])
  func consumerOffsetsRecover(lost: [Int32], replicaCount: Int) throws {
    var cluster = try Cluster(brokers: 3, policy: quiet())
    try cluster.start(groupCoordinator: 1)
    try cluster.ask(.ensureConsumerOffsets(UUID128(high: 5, low: 5)))
    try cluster.create("orders", assignments: [[1, 2, 3]])
    try cluster.pass(.seconds(5), alive: [1, 2, 3].filter { !lost.contains($0) })
    for id in lost { _ = try drain(&cluster, id) }
    let shards = try cluster.partitions("__consumer_offsets")
    #expect(shards.allSatisfy { $0.replicas.count == replicaCount && $0.target.isEmpty && $0.leader != nil })
  }

  @Test("a drain is stuck while its new place is lost, or too few of the others live", arguments: [4, 2] as [Int32])
  func drainThatCannotEnd(lost: Int32) throws {
    var cluster = try Cluster(brokers: 4, policy: quiet())
    try cluster.create("orders", assignments: [lost == 4 ? [1, 2, 3] : [1, 2]])
    #expect(try drain(&cluster, 1).stuckCount == 0)
    try cluster.pass(.seconds(5), alive: [1, 2, 3, 4].filter { $0 != lost })
    #expect(try drain(&cluster, 1).stuckCount == 1)
  }

  @Test("a waiting move is stuck once its new place is drained too")
  func drainOfTheNewPlace() throws {
    var policy = quiet()
    policy.concurrentMovesMax = 1
    var cluster = try Cluster(brokers: 4, policy: policy)
    try cluster.create("orders", assignments: [[1, 2, 3], [1, 2, 3]])
    #expect(try drain(&cluster, 1).stuckCount == 0)
    _ = try drain(&cluster, 4)
    #expect(try drain(&cluster, 1).stuckCount == 1)
  }

  @Test("a drain whose new place is full goes on only where there is room", arguments: [(10, 2), (1000, 3)])
  func drainNeedsRoom(roomBytes: Int, target: Int32) throws {
    var cluster = try Cluster(brokers: 3, policy: quiet())
    try cluster.create("orders", assignments: [[1]])
    _ = try drain(&cluster, 1)
    let (sizes, brokers) = ([try cluster.place("orders", 0): 100], cluster.image.brokers)
    for _ in 0..<30 {
      for broker in brokers {
        let faults = FolderFaults(full: broker.id == BrokerID(2) ? Set(broker.registration.folders) : [])
        let heartbeat = BrokerHeartbeat(
          id: broker.id, epoch: broker.epoch, appliedEndOffset: cluster.image.endOffset, folderFaults: faults,
          sizes: sizes, roomBytes: roomBytes)
        try cluster.ask(.brokerHeartbeat(heartbeat))
      }
      try cluster.pass(.seconds(1))
    }
    #expect(try state(cluster).target == ids(target))
  }

  @Test("a drain avoids the rack of a replica whose broker is down")
  func drainKnowsAllRacks() throws {
    var cluster = try Cluster(brokers: 1, policy: quiet())
    for (id, rack): (Int32, String) in [(2, "b"), (3, "c"), (4, "b"), (5, "c")] {
      try cluster.start(broker: id, rack: rack)
    }
    try cluster.create("orders", assignments: [[1, 2, 3]])
    try cluster.pass(.seconds(5), alive: [1, 3, 4, 5])
    _ = try drain(&cluster, 3)
    #expect(try state(cluster).target == ids(1, 2, 5))
  }

  @Test("a drain does not fall back on a departing replica if that loses a rack")
  func drainDuringMoveKeepsRacks() throws {
    var cluster = Cluster(policy: quiet())
    for (id, rack): (Int32, String) in [(2, "b"), (3, "a"), (4, "a"), (5, "b")] {
      try cluster.start(broker: id, rack: rack)
    }
    try cluster.create("orders", assignments: [[3, 2]])
    try move(&cluster, to: ids(3, 5))
    _ = try drain(&cluster, 3)
    #expect(try state(cluster).target == ids(4, 5))
  }

  @Test("a drained broker gets no new partition, even by name")
  func drainedIsNotAssigned() throws {
    var cluster = try Cluster(brokers: 2, policy: quiet())
    _ = try drain(&cluster, 2)
    let result = try cluster.create("orders", assignments: [[2, 1]])
    let refusal = #expect(throws: Refusal.self) { try result.get() }
    #expect(refusal?.reason == .brokerNotAvailable)
  }

  @Test("what a lost broker alone has is stuck until an unclean election, after which the move ends")
  func drainOfTheLost() throws {
    var cluster = try Cluster(brokers: 4, policy: quiet())
    try cluster.create("orders", assignments: [[3, 2, 1]])
    try join(&cluster, isr: ids(3, 1))
    try cluster.pass(.seconds(5), alive: [2, 4])
    #expect(try state(cluster).leader == nil)
    #expect(try drain(&cluster, 3).stuckCount == 1)
    #expect(try state(cluster).target == ids(4, 2, 1))
    let ends = [BrokerID(2): OffsetAndEpoch(lastEpoch: .zero, endOffset: Offset(7))]
    let place = try cluster.place("orders", 0)
    try cluster.ask(
      .electLeaders(ElectLeaders(partitions: [target()], kind: .unclean([place: ends.mapValues { .init(end: $0) }]))))
    try join(&cluster, isr: ids(2, 4))
    #expect(try state(cluster).target.isEmpty && state(cluster).replicas.map(\.broker) == ids(4, 2, 1))
    #expect(try drain(&cluster, 3).replicaCount == 0)
  }

  @Test("a partition whose only replica is lost begins anew where a drain moves it")
  func drainOfTheOnly() throws {
    var cluster = try Cluster(brokers: 2, policy: quiet())
    try cluster.create("orders", assignments: [[1]])
    try cluster.pass(.seconds(11), alive: [2])
    try cluster.ask(.drainBroker(BrokerID(1), isDraining: true, validateOnly: false))
    let place = try cluster.place("orders", 0)
    try cluster.ask(
      .electLeaders(ElectLeaders(partitions: [target()], kind: .unclean([place: [BrokerID(2): .init(end: .nothing)]]))))
    #expect(try state(cluster).leader == BrokerID(2))
  }

  @Test("cancelling a drain does not cancel a change of the replication factor")
  func drainBesideGrowth() throws {
    var cluster = try Cluster(brokers: 4, policy: quiet())
    try cluster.create("orders", assignments: [[1, 2]])
    _ = try move(&cluster, to: ids(1, 2, 3)).get()
    _ = try drain(&cluster, 1)
    #expect(try state(cluster).target == ids(4, 2, 3))
    try cluster.ask(.drainBroker(BrokerID(1), isDraining: false, validateOnly: false))
    #expect(try state(cluster).target == ids(1, 2, 3) && state(cluster).adding == ids(3))
  }

  @Test("the groups' offsets grow again when a full broker has room")
  func consumerOffsetsGetRoom() throws {
    var cluster = try Cluster(brokers: 3)
    try cluster.start(groupCoordinator: 1)
    try cluster.ask(.ensureConsumerOffsets(UUID128(high: 5, low: 5)))
    try cluster.start(broker: 4)
    try cluster.heartbeat(4, isFull: true)
    _ = try drain(&cluster, 1)
    #expect(try cluster.partitions("__consumer_offsets").allSatisfy { $0.replicationFactor == 2 })
    try cluster.heartbeat(4)
    #expect(try cluster.partitions("__consumer_offsets").allSatisfy { $0.target.count == 3 })
  }
}
