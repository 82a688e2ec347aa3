import Model
import NewswireClient
import Synchronization
import Testing

@Suite("Who learns that a producer's records have failed, and what they are told")
struct ProducerFailureTests {
  private final class Outcomes: Sendable {
    let errors = Mutex<[NewswireError?]>([])

    func wait(for count: Int) async throws {
      while errors.withLock({ $0.count < count }) { try await Task.sleep(for: .milliseconds(5)) }
    }
  }

  /// Runs `body` with a producer that has written one record to topic "t", which has three partitions.
  private func withProducer(
    deliveryTimeout: Duration = .seconds(60), _ body: (FakeCluster, Producer, Outcomes) async throws -> Void
  ) async throws {
    let cluster = try await FakeCluster()
    cluster.create("t", partitions: 3)
    let client = try cluster.client()
    let outcomes = Outcomes()
    var options = ProducerOptions()
    options.deliveryTimeout = deliveryTimeout
    options.onAcknowledgement = { told in outcomes.errors.withLock { $0.append(told.error) } }
    let producer = client.producer(options)
    try await producer.send(record("first"))
    try await body(cluster, producer, outcomes)
    await client.close()
    await cluster.stop()
  }

  private func record(_ value: String, to partition: Int32 = 0) -> ProducerRecord {
    ProducerRecord(topic: "t", partition: partition, value: value)
  }

  @Test("a failure that a cancelled send would have told is told by the next flush")
  func cancelledSend() async throws {
    try await withProducer { cluster, producer, outcomes in
      cluster.lead("t", 0, by: nil)
      let sending = Task { try await producer.send(record("a")) }
      sending.cancel()
      await #expect(throws: CancellationError.self) { try await sending.value }
      try await Task.sleep(for: .milliseconds(200))
      cluster.state.withLock { $0.faults = [.refuse(.permissionDenied)] }
      cluster.lead("t", 0, by: 1)
      try await outcomes.wait(for: 2)
      let error = await #expect(throws: NewswireError.self) { try await producer.close() }
      #expect(error?.reason == .permissionDenied)
    }
  }

  @Test("every flush that waits while a record fails tells of it")
  func twoFlushes() async throws {
    try await withProducer { cluster, producer, outcomes in
      var flushes: [Task<Void, any Error>] = []
      for partition in 0..<2 {
        cluster.lead("t", partition, by: nil)
        try await producer.enqueue(record("a", to: Int32(partition)))
        flushes.append(Task { try await producer.flush() })
        try await Task.sleep(for: .milliseconds(500))
      }
      cluster.state.withLock { $0.faults = [.refuse(.permissionDenied)] }
      for (partition, flush) in flushes.enumerated() {
        cluster.lead("t", partition, by: 1)
        await #expect(throws: NewswireError.self) { try await flush.value }
      }
    }
  }

  @Test("records whose answer was lost have an unknown outcome, whatever a later attempt is told")
  func lostThenRefused() async throws {
    try await withProducer { cluster, producer, _ in
      cluster.state.withLock { $0.faults = [.loseAnswer, .refuse(.permissionDenied)] }
      let error = await #expect(throws: NewswireError.self) { try await producer.send(record("a")) }
      #expect(error?.reason == .outcomeUnknown)
      let values = try cluster.values("t", 0)
      #expect(values == ["first", "a"])
    }
  }

  @Test("records whose time has run out behind others are not sent any more")
  func expired() async throws {
    try await withProducer(deliveryTimeout: .seconds(3)) { cluster, producer, outcomes in
      cluster.state.withLock { $0.faults = Array(repeating: .delay(.milliseconds(4500)), count: 5) }
      // Each fills a request, and five may be in flight.
      for number in 0..<6 { try await producer.enqueue(record("\(number)" + String(repeating: " ", count: 600_000))) }
      try await outcomes.wait(for: 7)
      #expect(outcomes.errors.withLock { $0[6]?.message.contains("were not sent") } == true)
      let values = try cluster.values("t", 0)
      #expect(!values.contains { $0.hasPrefix("5") })
    }
  }

  @Test("an offset that no record can have is not passed on")
  func impossibleOffset() async throws {
    try await withProducer { cluster, producer, _ in
      cluster.state.withLock { $0.faults = [.claimOffset(.max)] }
      let written = try await producer.send(record("a"))
      #expect(written.offset == nil)
    }
  }

  @Test("a caller that never waits gets its topic looked up, or learns that there is none")
  func neverWaiting() async throws {
    try await withProducer { cluster, producer, _ in
      func enqueue(to topic: String) async throws -> Bool {
        for _ in 0..<2000 {
          if try producer.tryEnqueue(ProducerRecord(topic: topic, value: "a")) { return true }
          try await Task.sleep(for: .milliseconds(5))
        }
        return false
      }
      cluster.create("u", partitions: 1)
      let isAccepted = try await enqueue(to: "u")
      #expect(isAccepted)
      let error = await #expect(throws: NewswireError.self) { try await enqueue(to: "none") }
      #expect(error?.reason == .unknownTopic)
    }
  }
}
