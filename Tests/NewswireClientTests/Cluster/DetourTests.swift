import NewswireClient
import Synchronization
import Testing

@Suite("Reaching a leader through another broker", .timeLimit(.minutes(2)))
struct DetourTests {
  @Test("a leader that cannot be reached is reached by way of another broker")
  func detour() async throws {
    let cluster = try await FakeCluster(brokers: 2)
    cluster.create("t", partitions: 1, leader: 2)
    let client = try cluster.client { $0.bootstrap = String($0.bootstrap.prefix { $0 != "," }) }
    await cluster.stop(2)
    // The fake cluster does not notice that broker 2 is down, so the other broker forwards the call.
    let metadata = try await client.producer().send(ProducerRecord(topic: "t", value: "a"))
    #expect(metadata.offset == 0)
    #expect(cluster.state.withLock { $0.forwarded } > 0)
    await client.close()
    await cluster.stop()
  }

  @Test("a detour through a broker that cannot be reached either is not kept", arguments: [false, true])
  func blockedDetour(isLeaderBack: Bool) async throws {
    let cluster = try await FakeCluster(brokers: 3)
    cluster.create("t", partitions: 1, leader: 3)
    let client = try cluster.client {
      $0.bootstrap = $0.bootstrap.split(separator: ",").reversed().joined(separator: ",")
    }
    var options = ProducerOptions()
    options.deliveryTimeout = .seconds(20)
    let producer = client.producer(options)
    try await producer.send(ProducerRecord(topic: "t", value: "a"))
    for id: Int32 in isLeaderBack ? [1, 2, 3] : [1, 3] { await cluster.stop(id) }
    let sending = Task { try await producer.send(ProducerRecord(topic: "t", value: "b")) }
    if isLeaderBack {
      try await Task.sleep(for: .milliseconds(300))
      try await cluster.start(3)
    }
    #expect(try await sending.value.offset == 1)
    await client.close()
    await cluster.stop()
  }

  @Test("the check for lost records takes a detour too, although nothing is sent meanwhile")
  func lossCheck() async throws {
    try await FakeCluster.with(brokers: 2, leader: 2) { cluster, client in
      var options = ProducerOptions()
      options.deliveryTimeout = .seconds(20)
      let producer = client.producer(options)
      try await producer.send(ProducerRecord(topic: "t", value: "a"))
      // The leader's last words are that it has forgotten the producer.
      cluster.lose("t", 0, from: 1, knowsProducers: false)
      cluster.state.withLock { $0.faults = [.delay(.milliseconds(300))] }
      let sending = Task { try await producer.send(ProducerRecord(topic: "t", value: "b")) }
      while !cluster.state.withLock({ $0.faults.isEmpty }) { try await Task.sleep(for: .milliseconds(5)) }
      await cluster.stop(2, grace: .seconds(1))
      #expect(try await sending.value.offset == 1)
    }
  }
}
