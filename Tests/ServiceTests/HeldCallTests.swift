import ClusterMetadata
import Glibc
import Messages
import Model
import NewswireClient
import Node
import Observability
import Runtime
import Synchronization
import Testing

@testable import BrokerService
@testable import Transport

@Suite("A call that is held for want of a leader", .serialized, .timeLimit(.minutes(5)))
struct HeldCallTests {
  @Test("is tried again, unless its deadline has passed while its loop stood still", arguments: [false, true])
  func stall(outlastsDeadline: Bool) async throws {
    try await LocalCluster.with(.init()) { cluster in
      let view = try await cluster.view(.broker(1))
      let routing = CallRouting(
        name: "broker/1", view: view, channels: NodeChannels(tls: try await cluster.tls("broker-1")))
      let group = try EventLoopGroup(count: 1, name: "held")
      defer { group.stop() }
      let loop = group.loops[0]
      let attempts = Mutex(0)
      let context = CallContext(
        path: "", deadline: monotonicNow() + (outlastsDeadline ? .milliseconds(500) : .seconds(60)),
        facts: ConnectionInfo(loop: loop, remoteAddress: "", peer: nil, node: nil), headers: HeaderBlock())
      @Sendable func attempt() throws {
        attempts.withLock { $0 += 1 }
        guard attempts.withLock({ $0 }) == 1 else { return }
        // During the pause before the next attempt.
        loop.execute { loop.schedule(after: .milliseconds(10)) { usleep(600_000) } }
        throw Status(.unavailable, "the leader is gone")
      }
      let outcome: Void? = await withTaskExecutorPreference(loop) {
        try? await routing.route(context, responsible: { .here }, local: attempt) { _, _ in throw CancellationError() }
      }
      #expect(attempts.withLock { $0 } == (outlastsDeadline ? 1 : 2))
      #expect((outcome == nil) == outlastsDeadline)
    }
  }

  @Test("is written once there is one, unless its caller has cancelled it", arguments: [false, true])
  func cancelled(isCancelled: Bool) async throws {
    try await LocalCluster.with(.init(brokers: 2)) { cluster in
      _ = try await cluster.client().admin.createTopic("t", partitions: 1, replicationFactor: 1)
      let topic = try TopicName("t")
      @Sendable func leader(knownBy broker: Int32) async throws -> Int32? {
        try await cluster.view(.broker(broker)).image.topic(named: topic)?.partitions[0].leader?.rawValue
      }
      for broker: Int32 in [1, 2] { try await until("a leader") { try await leader(knownBy: broker) != nil } }
      let holder = try #require(try await leader(knownBy: 1))
      let other = 3 - holder
      await cluster.stop(.broker(holder))
      let channel = try await cluster.channel(.broker(other))
      @Sendable func write() async throws -> Int64? {
        let request = NewswireV1.ProduceRequest(topic: "t", partition: 0, records: [NewswireV1.Record(value: [1])])
        let options = CallOptions(timeout: .seconds(60), waitForReady: true)
        return try await channel.unary(NewswireV1.Broker.produce, request, options: options).partitions.first?
          .baseOffset
      }
      let requests = BrokerMetrics(try await cluster.environment(.broker(other)).metrics).produceRequests
      let before = requests.value
      let held = Task { try await write() }
      try await until("its arrival") { requests.value > before }
      if isCancelled { held.cancel() }
      // Longer than the pause between two attempts.
      try await Task.sleep(for: .milliseconds(500))
      try await cluster.start(.broker(holder))
      #expect((try? await held.value) == (isCancelled ? nil : 0))
      try await until("the leader's return") { try await leader(knownBy: other) == holder }
      try await Task.sleep(for: .milliseconds(500))
      #expect(try await write() == (isCancelled ? 0 : 1))
    }
  }
}
