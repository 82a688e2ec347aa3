import Model
import NewswireClient
import Synchronization
import Testing

@Suite("Who learns that a producer's records have failed, and what they are told")
struct ProducerFailureTests {
  private final class Outcomes: Sendable {
    let errors = Mutex<[NewswireError?]>([])

    func wait(for count: Int) async throws {
      let deadline = ContinuousClock.now + .seconds(40)
      while errors.withLock({ $0.count < count }) {
        try #require(.now < deadline, "fewer than \(count) outcomes have been told")
        try await Task.sleep(for: .milliseconds(5))
      }
    }
  }

  /// Runs `body` with a producer that has written one record to topic "t", which has three partitions.
  private func withProducer(
    deliveryTimeout: Duration = .seconds(60), with change: (inout ProducerOptions) -> Void = { _ in },
    _ body: (FakeCluster, Producer, Outcomes) async throws -> Void
  ) async throws {
    try await FakeCluster.with(partitions: 3) { cluster, client in
      let outcomes = Outcomes()
      var options = ProducerOptions()
      options.deliveryTimeout = deliveryTimeout
      options.onAcknowledgement = { told in outcomes.errors.withLock { $0.append(told.error) } }
      change(&options)
      let producer = client.producer(options)
      try await producer.send(record("first"))
      try await body(cluster, producer, outcomes)
    }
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

  @Test("batches that an earlier leader wrote are not taken for lost when the next one has finished their request")
  func requestAcrossLeaders() async throws {
    try await withProducer(with: { ($0.batchBytes, $0.requestsInFlight) = (1024, 1) }) { cluster, producer, _ in
      cluster.state.withLock { $0.faults = [.delay(.seconds(1)), .resignAfterFirstBatch] }
      try await producer.enqueue(record("holds up the others"))
      while cluster.state.withLock({ $0.faults.count }) == 2 { try await Task.sleep(for: .milliseconds(2)) }
      for _ in 0..<3 { try await producer.enqueue(record(String(repeating: "x", count: 1024))) }
      try await producer.flush()
      // A leader that has forgotten the producer makes it check the log.
      cluster.state.withLock { $0.topics["t"]!.logs[0].producers = [:] }
      #expect(try await producer.send(record("last")).offset == 5)
      #expect(cluster.state.withLock { $0.consumeOpened } == 1)
      try await producer.close()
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

  @Test("so they have if the producer stops because another topic is gone")
  func lostThenStopped() async throws {
    try await withProducer(with: { $0.afterFailure = .stop }) { cluster, producer, _ in
      cluster.create("gone", partitions: 1)
      try await producer.send(ProducerRecord(topic: "gone", value: "first"))
      cluster.state.withLock { $0.faults = [.loseAnswer] + Array(repeating: .refuse(.leaderNotAvailable), count: 999) }
      let sending = Task { try await producer.send(record("a")) }
      while try cluster.values("t", 0).count < 2 { try await Task.sleep(for: .milliseconds(5)) }
      // A retry that is under way when the producer stops would report its own refusal.
      cluster.lead("t", 0, by: nil)
      cluster.state.withLock { state in
        state.topics["gone"] = nil
        state.version += 1
      }
      try await producer.enqueue(ProducerRecord(topic: "gone", value: "b"))
      let error = await #expect(throws: NewswireError.self) { try await sending.value }
      #expect(error?.reason == .outcomeUnknown && error?.message.contains("gone") == true)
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

  @Test("a loss is noticed although an earlier request has been written again behind it")
  func lossBehindRetry() async throws {
    try await withProducer { cluster, producer, _ in
      cluster.state.withLock { $0.faults = [.loseAnswerAndNext] }
      // Each fills a request, and has a call of its own.
      let large = record(String(repeating: " ", count: 600_000))
      try await producer.enqueue(large)
      while try cluster.values("t", 0).count < 2 { try await Task.sleep(for: .milliseconds(5)) }
      try await producer.send(large)
      try await producer.enqueue(record("later"))
      let error = await #expect(throws: NewswireError.self) { try await producer.flush() }
      #expect(error?.reason == .acknowledgedRecordsLost)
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

  private static func stopping(_ options: inout ProducerOptions) {
    (options.afterFailure, options.batchBytes, options.requestBytes) = (.stop, 1024, 1024)
  }

  @Test("a producer that has stopped tells further records why")
  func saysWhyItStopped() async throws {
    try await withProducer(with: Self.stopping) { cluster, producer, _ in
      cluster.state.withLock { $0.faults = [.refuse(.permissionDenied)] }
      let failure = try #require(await #expect(throws: NewswireError.self) { try await producer.send(record("one")) })
      let refusal = await #expect(throws: NewswireError.self) { try await producer.send(record("two")) }
      #expect(refusal?.reason == .closed && refusal?.message.hasSuffix(failure.message) == true)
    }
  }

  @Test("a producer that is to stop does not close the gap when it gives earlier records new numbers")
  func stopsWhileRenumbering() async throws {
    try await withProducer(with: Self.stopping) { cluster, producer, _ in
      cluster.state.withLock {
        $0.topics["t"]!.logs[0].producers = [:]
        $0.messageBytesMax = 2000
        $0.faults = Array(repeating: .delay(.milliseconds(500)), count: 2)
      }
      let values = (0..<8).map { "\($0)" + String(repeating: " ", count: $0 == 1 ? 3000 : 1000) }
      for value in values { try await producer.enqueue(record(value)) }
      let error = await #expect(throws: NewswireError.self) { try await producer.close() }
      #expect(error?.reason == .messageTooLarge)
      let written = try cluster.values("t", 0).map(\.first)
      #expect(written == ["f", "0"])
    }
  }

  @Test("a producer that stops while nobody waits for it to close tells of all its records")
  func stopsWhileClosing() async throws {
    let oneAtATime: (inout ProducerOptions) -> Void = { ($0.afterFailure, $0.requestsInFlight) = (.stop, 1) }
    try await withProducer(with: oneAtATime) { cluster, producer, outcomes in
      cluster.state.withLock { ($0.faults, $0.messageBytesMax) = ([.delay(.milliseconds(500))], 1) }
      for partition: Int32 in 0..<2 { try await producer.enqueue(record("a", to: partition)) }
      Task { try await producer.close() }.cancel()
      try await outcomes.wait(for: 3)
    }
  }

  @Test("young records are not given up together with old ones that wait for the same leader")
  func youngAmongOld() async throws {
    try await withProducer(deliveryTimeout: .seconds(6)) { cluster, producer, outcomes in
      cluster.lead("t", 0, by: nil)
      try await Task.sleep(for: .milliseconds(500))
      try await producer.enqueue(record("old"))
      try await Task.sleep(for: .seconds(5))
      let young = Task { try await producer.send(record("young")) }
      try await outcomes.wait(for: 2)
      cluster.lead("t", 0, by: 1)
      _ = try await young.value
    }
  }

  @Test("callers do not wait for room for ever")
  func noRoom() async throws {
    let small: (inout ProducerOptions) -> Void = { $0.bufferBytes = 1 << 20 }
    try await withProducer(deliveryTimeout: .seconds(3), with: small) { cluster, producer, _ in
      cluster.lead("t", 0, by: nil)
      let large = record(String(repeating: " ", count: 400_000))
      let callers = (0..<8).map { _ in Task { try await producer.enqueue(large) } }
      let error = await #expect(throws: NewswireError.self) { for caller in callers { try await caller.value } }
      #expect(error?.message.contains("found no room") == true)
    }
  }

  @Test("a deleted topic takes no records, whose partitions would be wrong in a new topic of that name")
  func deleted() async throws {
    try await withProducer { cluster, producer, _ in
      cluster.state.withLock { $0.topics["t"] = nil }
      await #expect(throws: NewswireError.self) { try await producer.send(record("a")) }
      let error = await #expect(throws: NewswireError.self) { try await producer.enqueue(record("b")) }
      #expect(error?.reason == .unknownTopic)
      cluster.create("t", partitions: 2)
      try await producer.send(record("c", to: 1))
    }
  }

  @Test("records for a partition that a new topic of the same name lacks fail soon, and say why")
  func fewerPartitions() async throws {
    try await withProducer { cluster, producer, outcomes in
      cluster.lead("t", 2, by: nil)
      try await producer.enqueue(record("a", to: 2))
      cluster.create("t", partitions: 1)
      try await outcomes.wait(for: 2)
      #expect(outcomes.errors.withLock { $0[1]?.reason } == .partitionOutOfRange)
    }
  }

  @Test("the last records for a deleted topic fail soon, also while further ones have it looked up")
  func deletedWhileSending() async throws {
    try await withProducer { cluster, producer, outcomes in
      cluster.state.withLock { $0.topics["t"] = nil }
      try await producer.enqueue(record("a"))
      try await Task.sleep(for: .milliseconds(100))
      let sending = Task { while !Task.isCancelled { _ = try? await producer.send(record("b")) } }
      defer { sending.cancel() }
      try await outcomes.wait(for: 2)
      #expect(outcomes.errors.withLock { $0[1]?.reason } == .unknownTopic)
    }
  }
}
