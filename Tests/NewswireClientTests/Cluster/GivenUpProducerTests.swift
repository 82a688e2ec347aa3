import Model
import NewswireClient
import Synchronization
import Testing

@Suite("A producer that is let go, and a flush that is given up")
struct GivenUpProducerTests {
  @Test("what a producer was given is written, though nobody holds the producer any more")
  func letGo() async throws {
    try await FakeCluster.with { cluster, client in
      try await client.producer().enqueue(ProducerRecord(topic: "t", value: "a"))
      let end = ContinuousClock.now + .seconds(10)
      while try cluster.values("t", 0).isEmpty, .now < end { try await Task.sleep(for: .milliseconds(5)) }
      #expect(try cluster.values("t", 0) == ["a"])
    }
  }

  @Test("so it is if the listener lets go of the producer when it is told of a failure")
  func letGoByListener() async throws {
    try await FakeCluster.with { cluster, client in
      let holder = Mutex<Producer?>(nil)
      var options = ProducerOptions()
      options.onAcknowledgement = { told in
        guard told.error != nil, let producer = holder.withLock({ $0.take() }) else { return }
        #expect((try? producer.tryEnqueue(ProducerRecord(topic: "t", value: "c"))) == true)
      }
      holder.withLock { [options] in $0 = client.producer(options) }
      try await holder.withLock { $0 }?.send(ProducerRecord(topic: "t", value: "a"))
      cluster.lead("t", 0, by: nil)
      try await holder.withLock { $0 }?.enqueue(ProducerRecord(topic: "t", value: "b"))
      cluster.state.withLock { $0.faults = [.refuse(.permissionDenied)] }
      cluster.lead("t", 0, by: 1)
      let end = ContinuousClock.now + .seconds(10)
      while try cluster.values("t", 0).count < 2, .now < end { try await Task.sleep(for: .milliseconds(5)) }
      #expect(try cluster.values("t", 0) == ["a", "c"])
    }
  }

  @Test("a loss is told although the numbers have begun anew since, after records were given up")
  func lostAfterGivingUp() async throws {
    try await FakeCluster.with { cluster, client in
      var options = ProducerOptions()
      options.bufferBytes = .max
      let producer = client.producer(options)
      for value in ["a", "b", "c"] { try await producer.send(ProducerRecord(topic: "t", value: value)) }
      cluster.state.withLock { $0.faults = [.refuse(.permissionDenied)] }
      await #expect(throws: NewswireError.self) { try await producer.send(ProducerRecord(topic: "t", value: "d")) }
      cluster.lose("t", 0, from: 1, knowsProducers: true)
      try await producer.enqueue(ProducerRecord(topic: "t", value: "e"))
      let error = await #expect(throws: NewswireError.self) { try await producer.close() }
      #expect(error?.reason == .acknowledgedRecordsLost && error?.metadata == ["first_offset": "1", "end_offset": "3"])
    }
  }

  @Test("no loss is told if the leader has all records, but remembers an earlier number")
  func earlierNumber() async throws {
    try await FakeCluster.with { cluster, client in
      let producer = client.producer()
      for value in ["a", "b"] { try await producer.send(ProducerRecord(topic: "t", value: value)) }
      cluster.state.withLock { state in
        state.topics["t"]!.logs[0].producers = state.topics["t"]!.logs[0].producers.mapValues { $0.dropLast() }
      }
      try await producer.send(ProducerRecord(topic: "t", value: "c"))
      try await producer.close()
      #expect(try cluster.values("t", 0) == ["a", "b", "c"])
    }
  }

  @Test("a failure that a cancelled flush would have told is told by the next")
  func cancelledFlush() async throws {
    try await FakeCluster.with { cluster, client in
      let failed = Mutex(false)
      var options = ProducerOptions()
      options.onAcknowledgement = { told in if told.error != nil { failed.withLock { $0 = true } } }
      let producer = client.producer(options)
      try await producer.send(ProducerRecord(topic: "t", value: "a"))
      cluster.lead("t", 0, by: nil)
      try await producer.enqueue(ProducerRecord(topic: "t", value: "b"))
      let flushing = Task { try await producer.flush() }
      try await Task.sleep(for: .milliseconds(50))
      flushing.cancel()
      await #expect(throws: CancellationError.self) { try await flushing.value }
      cluster.state.withLock { $0.faults = [.refuse(.permissionDenied)] }
      cluster.lead("t", 0, by: 1)
      while !failed.withLock({ $0 }) { try await Task.sleep(for: .milliseconds(5)) }
      let error = await #expect(throws: NewswireError.self) { try await producer.close() }
      #expect(error?.reason == .permissionDenied)
    }
  }
}
