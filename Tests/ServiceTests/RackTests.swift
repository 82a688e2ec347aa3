import ClusterMetadata
import Messages
import Model
import NewswireClient
import Node
import Testing
import Transport

/// Readers that specify a rack.
@Suite("Reading near by", .serialized, .timeLimit(.minutes(5)))
struct RackTests {
  private typealias API = NewswireV1

  private func options(forward: Bool = true) -> CallOptions {
    var options = CallOptions(timeout: .seconds(60), waitForReady: true)
    if !forward { options.metadata.add(CallRouting.forwardKey, "never") }
    return options
  }

  /// Reads until `count` records have arrived.
  private func read(
    _ cluster: LocalCluster, through broker: Int32, rack: String, count: Int, forward: Bool = true
  ) async throws -> [UInt8] {
    let stream = try await cluster.channel(.broker(broker)).stream(
      API.Broker.consume, options: options(forward: forward))
    let partition = API.ConsumePartition(topic: "t", partition: 0, start: .beginning(true))
    try await stream.send(API.ConsumeRequest(partitions: [partition], rack: rack))
    stream.finishSending()
    var values: [UInt8] = []
    while values.count < count, let answer = try await stream.next() {
      values += answer.records.compactMap { $0.value?.first }
    }
    stream.cancel()
    return values
  }

  private func produce(_ cluster: LocalCluster, _ values: Range<UInt8>, through broker: Int32 = 1) async throws {
    let channel = try await cluster.channel(.broker(broker))
    for value in values {
      _ = try await channel.unary(
        API.Broker.produce,
        API.ProduceRequest(topic: "t", partition: 0, records: [API.Record(value: [value])]), options: options())
    }
  }

  @Test("an in-sync replica in the reader's rack is read instead of the leader, as far as all have acknowledged")
  func nearReplica() async throws {
    try await LocalCluster.with(.init(brokers: 3, hasRacks: true)) { cluster in
      try await cluster.createTopic("t", partitions: 1)
      try await produce(cluster, 0..<50)
      let name = try TopicName("t")
      try await until("all replicas are in sync everywhere") {
        for broker in 1...3 as ClosedRange<Int32> {
          let topic = try await cluster.view(.broker(broker)).image.topic(named: name)
          if topic?.partitions[0].isr.count != 3 { return false }
        }
        return true
      }
      let leader = try #require(
        try await cluster.view(.broker(1)).image.topic(named: name)?.partitions[0].leader?.rawValue)
      let others = (1...3 as ClosedRange<Int32>).filter { $0 != leader }
      let (near, far) = (others[0], others[1])
      let values = Array(0..<50 as Range<UInt8>)

      // The follower serves readers in its own rack, and refuses those without a rack.
      #expect(try await read(cluster, through: near, rack: "r\(near)", count: 50, forward: false) == values)
      await #expect(throws: Status.self) {
        try await read(cluster, through: near, rack: "", count: 1, forward: false)
      }
      // Another broker refers to the replica, or forwards the call to it.
      let refused = await #expect(throws: Status.self) {
        try await read(cluster, through: far, rack: "r\(near)", count: 1, forward: false)
      }
      #expect(refused?.refusal?.reason == .notLeader && refused?.refusal?.metadata["replica_id"] == "\(near)")
      #expect(try await read(cluster, through: far, rack: "r\(near)", count: 50) == values)
      // In a rack without a replica, readers use the leader.
      #expect(try await read(cluster, through: leader, rack: "elsewhere", count: 50, forward: false) == values)

      // New records arrive through the follower too. When it stops, the reader continues with the leader.
      async let live = read(cluster, through: far, rack: "r\(near)", count: 150)
      try await produce(cluster, 50..<100, through: leader)
      await cluster.stop(.broker(near))
      try await produce(cluster, 100..<150, through: leader)
      #expect(try await live == Array(0..<150))
    }
  }

  @Test("a reader stays with the follower in its rack while the leadership moves between the others")
  func leaderMoves() async throws {
    try await LocalCluster.with(.init(brokers: 3, hasRacks: true)) { cluster in
      try await cluster.createTopic("t", partitions: 1)
      let (coordinator, name) = (try await cluster.channel(.coordinator(1)), try TopicName("t"))
      func lead(by leader: Int32) async throws {
        let order = API.ReassignPartitionsRequest(partitions: [
          .init(topic: "t", partition: 0, replicas: [leader, 3 - leader, 3])
        ])
        _ = try await coordinator.unary(API.Coordinator.reassignPartitions, order, options: options())
        try await until("broker \(leader) leads, and all are in sync") {
          _ = try await coordinator.unary(API.Coordinator.electLeaders, .init(kind: .preferred), options: options())
          let state = try await cluster.view(.broker(3)).image.topic(named: name)?.partitions[0]
          return state?.leader?.rawValue == leader && state?.isr.count == 3
        }
      }
      try await lead(by: 1)
      async let values = read(cluster, through: 3, rack: "r3", count: 120, forward: false)
      for round: UInt8 in 0..<4 {
        try await produce(cluster, round * 30..<round * 30 + 30, through: 1 + Int32(round) % 2)
        try await lead(by: 2 - Int32(round) % 2)
      }
      #expect(try await values == Array(0..<120))
    }
  }

  @Test("the library reads from the leader while the replica in its rack fails, but counts as in sync")
  func failingReplica() async throws {
    try await LocalCluster.with(.init(brokers: 3, hasRacks: true)) { cluster in
      try await cluster.createTopic("t", partitions: 1)
      try await produce(cluster, 0..<1)
      let topic = try await cluster.view(.broker(1)).image.topic(named: TopicName("t"))
      let leader = try #require(topic?.partitions[0].leader?.rawValue)
      let near = leader % 3 + 1
      await cluster.stop(.coordinator(1))
      await cluster.stop(.broker(near))
      let consumer = try await cluster.client(.broker(leader), rack: "r\(near)").consumer()
      #expect(try await consumer.records("t", from: .beginning).first { _ in true }?.offset == 0)
    }
  }
}
