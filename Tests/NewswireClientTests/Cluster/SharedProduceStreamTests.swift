import Model
import NewswireClient
import Synchronization
import Testing

@Suite("The stream that a client's producers share", .timeLimit(.minutes(5)))
struct SharedProduceStreamTests {
  private let record = ProducerRecord(topic: "t", value: "v")

  private func with(
    _ faults: [FakeCluster.Fault] = [], _ body: (FakeCluster, NewswireClient) async throws -> Void
  ) async throws {
    try await FakeCluster.with { cluster, client in
      cluster.state.withLock { $0.faults = faults }
      try await body(cluster, client)
    }
  }

  @Test("lets a producer pass those that wait, even if they fill it", arguments: [1, 450])
  func passing(waiting: Int) async throws {
    try await with(Array(repeating: .delay(.seconds(300)), count: waiting)) { cluster, client in
      var options = ProducerOptions()
      options.requestTimeout = .seconds(100)
      for _ in 0..<waiting { try await client.producer(options).enqueue(record) }
      try await cluster.wait { $0.produceCalls >= waiting }
      #expect(try await client.producer().send(record).offset == 0)
      #expect((1..<20).contains(cluster.state.withLock { $0.produceStreams.opened }))
    }
  }

  @Test("ends after a while, and begins anew")
  func term() async throws {
    try await with { cluster, client in
      let producer = client.producer()
      try await producer.send(record)
      try await cluster.wait { $0.produceStreams.closed == 1 }
      #expect(try await producer.send(record).offset == 1)
      #expect(cluster.state.withLock { $0.produceStreams.opened } == 2)
    }
  }

  @Test(
    "may hang or end in any way: its records are written once",
    arguments: [FakeCluster.Fault.delay(.seconds(300)), .endCall(.invalidArgument), .endCall(.ok)])
  func broken(fault: FakeCluster.Fault) async throws {
    try await with([fault]) { cluster, client in
      var options = ProducerOptions()
      options.requestTimeout = .seconds(1)
      let written = try await client.producer(options).send(record)
      #expect(written.offset == 0)
      #expect(try cluster.values("t", 0) == ["v"])
      try await cluster.wait { $0.produceStreams.closed > 0 }
    }
  }

  @Test("gives up a request that is late, but not the others")
  func late() async throws {
    try await with([.delay(.seconds(6)), .delay(.seconds(300))]) { cluster, client in
      let patient = client.producer()
      try await patient.enqueue(record)
      try await cluster.wait { $0.produceCalls >= 1 }
      var hasty = ProducerOptions()
      hasty.requestTimeout = .seconds(1)
      try await client.producer(hasty).send(record)
      try await patient.flush()
      #expect(cluster.state.withLock { $0.produceCalls } == 3)
    }
  }

  @Test("takes no records that are large, or that cannot safely be sent again")
  func others() async throws {
    try await with { cluster, client in
      var (unnumbered, careful) = (ProducerOptions(), ProducerOptions())
      unnumbered.isIdempotent = false
      careful.unknownOutcome = .fail
      for options in [unnumbered, careful] { try await client.producer(options).send(record) }
      try await client.producer().send(ProducerRecord(topic: "t", value: String(repeating: "v", count: 30_000)))
      #expect(cluster.state.withLock { $0.produceStreams.opened } == 0)
    }
  }
}
