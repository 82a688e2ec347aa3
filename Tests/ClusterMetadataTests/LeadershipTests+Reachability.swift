import ClusterMetadata
import Model
import Testing

extension LeadershipTests {
  private func state(_ cluster: Cluster) throws -> PartitionState { try #require(cluster.partitions("orders").first) }

  /// The cluster once its three brokers are no longer new, and their reports count soon.
  private func established(_ new: Cluster) throws -> Cluster {
    var cluster = new
    try cluster.pass(.seconds(10), alive: [1, 2, 3])
    return cluster
  }

  private func cutOffFirst(in cluster: inout Cluster) throws {
    for id: Int32 in [2, 3] { try cluster.report(id, cannotReach: [1]) }
    try calmDown(&cluster)
  }

  /// Waits until the reports count.
  private func calmDown(_ cluster: inout Cluster) throws { try cluster.pass(.seconds(4), alive: [1, 2, 3]) }

  @Test("a leader that no follower reaches is replaced, stays in sync, and returns only when all reach it")
  func cutOffLeader() throws {
    var cluster = try established(threeReplicas())
    try cluster.report(2, cannotReach: [1])
    try calmDown(&cluster)
    #expect(try state(cluster).leader == BrokerID(1))
    try cutOffFirst(in: &cluster)
    #expect(try state(cluster).leader == BrokerID(2))
    #expect(try state(cluster).isr == ids(1, 2, 3))
    for id: Int32 in [2, 3] {
      try cluster.pass(.seconds(30), alive: [1, 2, 3])
      try cluster.ask(.electLeaders(ElectLeaders(partitions: nil)))
      #expect(try state(cluster).leaderEpoch == LeaderEpoch(1))
      try cluster.report(id, cannotReach: [])
    }
    try cluster.pass(.seconds(15), alive: [1, 2, 3])
    #expect(try state(cluster).leader == BrokerID(1))
  }

  @Test("a drain is stuck while the new replica cannot reach the only one")
  func drainOfCutOff() throws {
    var cluster = try established(Cluster(brokers: 3))
    try cluster.create("orders", assignments: [[1]])
    let drain = MetadataRequest.drainBroker(BrokerID(1), isDraining: true, validateOnly: false)
    for stuckCount in [0, 1] {
      guard case .brokerDrained(let load) = try cluster.ask(drain) else { throw UnexpectedReply() }
      #expect(load.stuckCount == stuckCount)
      try cutOffFirst(in: &cluster)
    }
  }

  @Test("a broker that is cut off in both directions deposes nobody")
  func cutOffFollower() throws {
    var cluster = try established(threeReplicas())
    try cluster.report(3, cannotReach: [1, 2])
    for id: Int32 in [1, 2] { try cluster.report(id, cannotReach: [3]) }
    try calmDown(&cluster)
    #expect(try state(cluster).epoch == .zero)
  }

  @Test("the leader stays if the cable between two replicas is cut and mended, whichever end notices first")
  func cutBetweenTwo() throws {
    var cluster = try Cluster(brokers: 2)
    try cluster.create("orders", assignments: [[1, 2]], overrides: ["min.insync.replicas": "2"])
    try joinISR(&cluster, leader: 1, isr: [1])
    for (id, others, seconds): (Int32, [Int32], Int) in [(2, [1], 3), (1, [2], 20), (1, [], 3), (2, [], 20)] {
      try cluster.report(id, cannotReach: others)
      try cluster.pass(.seconds(seconds), alive: [1, 2])
    }
    #expect(try state(cluster).leaderEpoch == .zero)
  }

  @Test("a follower that comes back is not believed before the leader has watched it", arguments: [false, true])
  func returningWitness(isRestarted: Bool) throws {
    var cluster = try Cluster(brokers: 2)
    try cluster.create("orders", assignments: [[1, 2]], overrides: ["min.insync.replicas": "2"])
    for id: Int32 in [1, 2] { try cluster.report(id, cannotReach: [3 - id]) }
    try cluster.pass(.seconds(4), alive: [1, 2])
    try cluster.pass(.seconds(5), alive: [1])
    try cluster.report(1, cannotReach: [])
    try cluster.pass(.seconds(10), alive: [1])
    if isRestarted { cluster.unreachable[2] = nil }
    try cluster.start(broker: 2, incarnation: isRestarted ? 2 : 1)
    try cluster.pass(.seconds(9), alive: [1, 2])
    for id: Int32 in [2, 1] { try cluster.report(id, cannotReach: [3 - id]) }
    try cluster.pass(.seconds(20), alive: [1, 2])
    #expect(try state(cluster).leaderEpoch == .zero)
  }

  @Test("nor if its first report comes just after it has become active")
  func earlyWitness() throws {
    var cluster = try Cluster(brokers: 2)
    try cluster.create("orders", assignments: [[1, 2]], overrides: ["min.insync.replicas": "2"])
    try cluster.pass(.seconds(20), alive: [1])
    try cluster.start(broker: 2, incarnation: 2)
    try cluster.report(2, cannotReach: [1])
    try cluster.pass(.seconds(7), alive: [1, 2])
    try cluster.report(1, cannotReach: [2])
    try cluster.pass(.seconds(20), alive: [1, 2])
    #expect(try state(cluster).leaderEpoch == .zero)
  }

  @Test("a change of leader that could not be written is made again, and fails no heartbeat")
  func cutOffOnFullDisk() throws {
    var cluster = try established(threeReplicas())
    cluster.commitsAtOnce = false
    for id: Int32 in [2, 3] { try cluster.report(id, cannotReach: [1]) }
    try calmDown(&cluster)
    #expect(!cluster.uncommitted.isEmpty)
    cluster.uncommitted = []
    cluster.handle(.recordsDiscarded(Refusal(.diskFull, "full"), from: cluster.image.endOffset))
    try cluster.pass(.seconds(3), alive: [1, 2, 3])
    cluster.commitsAtOnce = true
    try calmDown(&cluster)
    #expect(try state(cluster).leader == BrokerID(2))
  }

  @Test("a follower that is down is not waited for, and what it has said does not count")
  func deadWitness() throws {
    for (reporter, leader): (Int32, Int32) in [(2, 2), (3, 1)] {
      var cluster = try established(threeReplicas())
      try cluster.report(reporter, cannotReach: [1])
      try cluster.pass(.seconds(5), alive: [1, 2])
      #expect(try state(cluster).leader == BrokerID(leader))
    }
  }

  @Test("a leader that has already dropped its followers makes way for an eligible one")
  func cutOffAndAlone() throws {
    var cluster = try established(threeReplicas())
    try joinISR(&cluster, leader: 1, isr: [1])
    try cutOffFirst(in: &cluster)
    #expect(try state(cluster).leader == BrokerID(2))
    #expect(try state(cluster).isr == ids(2))
    #expect(try state(cluster).eligibleLeaders == ids(1, 3))
    try cluster.pass(.seconds(5), alive: [1, 3])
    #expect(try state(cluster).leader == BrokerID(3))
  }

  @Test("brokers that are being drained take over once the leader has dropped them")
  func cutOffAmongDrained() throws {
    var cluster = try established(threeReplicas())
    for id in ids(2, 3) { try cluster.ask(.drainBroker(id, isDraining: true, validateOnly: false)) }
    try cutOffFirst(in: &cluster)
    try joinISR(&cluster, leader: 1, isr: [1])
    #expect(try state(cluster).leader == BrokerID(2))
  }

  @Test("a leader that may have acknowledged records alone stays")
  func cutOffWithOwnRecords() throws {
    var cluster = try established(Cluster(brokers: 3))
    try cluster.create("orders", assignments: [[1, 2, 3]], overrides: ["min.insync.replicas": "1"])
    try joinISR(&cluster, leader: 1, isr: [1])
    try cutOffFirst(in: &cluster)
    #expect(try state(cluster).leader == BrokerID(1))
  }

  @Test("new partitions get a leader that can be reached; reports about an earlier process do not count")
  func cutOffAtCreation() throws {
    var cluster = try established(Cluster(brokers: 3))
    try cutOffFirst(in: &cluster)
    try cluster.create("orders", assignments: [[1, 2, 3], [1, 3, 2]])
    #expect(try cluster.partitions("orders").map(\.leader) == ids(2, 3))
    try cluster.start(broker: 1, incarnation: 2)
    try cluster.create("later", assignments: [[1, 2, 3]])
    #expect(try cluster.partitions("later").map(\.leader) == ids(1))
  }

  @Test("only replicas are placed on brokers that can be reached, if there are any")
  func cutOffAndOnlyReplicas() throws {
    var cluster = try established(Cluster(brokers: 3))
    try cutOffFirst(in: &cluster)
    try cluster.create("orders", partitions: 4, replicas: 1)
    #expect(try cluster.partitions("orders").compactMap(\.leader).sorted() == ids(2, 2, 3, 3))
    for id: Int32 in [1, 2, 3] { try cluster.report(id, cannotReach: [1, 2, 3].filter { $0 != id }) }
    try calmDown(&cluster)
    try cluster.create("later", partitions: 3, replicas: 1)
    #expect(try cluster.partitions("later").compactMap(\.leader).sorted() == ids(1, 2, 3))
  }

  @Test("no replicas are balanced while a broker cannot be reached")
  func cutOffNewcomer() throws {
    var cluster = try Cluster(brokers: 1)
    try cluster.create("orders", partitions: 12, replicas: 1)
    try cluster.start(broker: 2)
    try cluster.report(1, cannotReach: [2])
    try cluster.pass(.seconds(30), alive: [1, 2])
    #expect(cluster.image.partitions(on: BrokerID(2)).isEmpty)
    try cluster.report(1, cannotReach: [])
    try cluster.pass(.seconds(10), alive: [1, 2])
    #expect(!cluster.image.partitions(on: BrokerID(2)).isEmpty)
  }
}
