internal import DiskIO
internal import Model
internal import Observability
internal import Runtime
internal import Transport

/// The lanes of all event loops. Each partition belongs to one of them.
final class BrokerLanes: Sendable {
  let all: [LoopBound<BrokerLane>]
  /// How long this broker may consider itself the leader of its partitions.
  let lease = BrokerLease()
  private let disks: [DiskThreads]
  /// The loops of `all`. Searching the lanes themselves would touch the reference counts of other cores.
  private let loops: [ObjectIdentifier]

  init(
    _ loops: EventLoopGroup, broker: BrokerID, coordinators: Channel, replication: ReplicationSettings,
    scrub: ScrubSettings, limits: ProduceLimits, health: DiskHealth, metrics: BrokerMetrics, logger: Logger
  ) {
    self.loops = loops.loops.map { ObjectIdentifier($0) }
    disks = loops.loops.map { DiskThreads(loop: $0, loopCount: loops.loops.count) }
    all = disks.map { [lease] disk in
      let lane = BrokerLane(
        disk: disk, broker: broker, coordinators: coordinators, replication: replication, scrub: scrub, limits: limits,
        health: health, lease: lease, metrics: metrics, logger: logger)
      return LoopBound(lane, on: disk.loop)
    }
  }

  /// Stops the disk threads, once all logs are closed. Blocks.
  func stopDisks() {
    for disk in disks { disk.stop() }
  }

  /// The lane of the loop that this is called on.
  func here(_ loop: EventLoop) -> BrokerLane {
    guard let index = loops.firstIndex(of: ObjectIdentifier(loop)) else {
      preconditionFailure("loop \(loop.name) has no lane")
    }
    return all[index].value
  }

  /// The lane that owns `place`; the same after a restart with the same number of loops.
  func owner(of place: TopicPartition) -> LoopBound<BrokerLane> { all[index(of: place)] }

  /// The lane that owns `place`, or nil if that is `lane`. Then nothing is retained.
  func owner(of place: TopicPartition, otherThan lane: BrokerLane) -> LoopBound<BrokerLane>? {
    let index = index(of: place)
    return loops[index] == ObjectIdentifier(lane.loop) ? nil : all[index]
  }

  /// Can be asked on any loop.
  func isOwner(_ loop: EventLoop, of place: TopicPartition) -> Bool {
    loops[index(of: place)] == ObjectIdentifier(loop)
  }

  private func index(of place: TopicPartition) -> Int { Int(place.stableHash % UInt64(all.count)) }

  /// Runs `body` with a replica on its own loop, and waits for its answer.
  func on<Answer: Sendable>(
    _ place: TopicPartition,
    _ body: @escaping @Sendable (LocalPartition, @escaping (Result<Answer, Refusal>) -> Void) throws -> Void
  ) async throws -> Answer {
    try await withCheckedThrowingContinuation { (continuation: CheckedContinuation<Answer, any Error>) in
      owner(of: place).execute { lane in
        do {
          try body(try lane.partition(place)) { continuation.resume(with: $0) }
        } catch {
          continuation.resume(throwing: error)
        }
      }
    }
  }

  /// Runs `body` on all lanes in parallel, and waits for their answers.
  func onAll<Answer: Sendable>(
    _ body: @escaping @Sendable (BrokerLane, @escaping (Answer) -> Void) -> Void
  ) async -> [Answer] {
    await withTaskGroup(of: (index: Int, answer: Answer).self) { group in
      for (index, lane) in all.enumerated() {
        group.addTask {
          let answer = await withCheckedContinuation { (continuation: CheckedContinuation<Answer, Never>) in
            lane.execute { lane in body(lane) { continuation.resume(returning: $0) } }
          }
          return (index, answer)
        }
      }
      var answers: [(index: Int, answer: Answer)] = []
      for await answer in group { answers.append(answer) }
      return answers.sorted { $0.index < $1.index }.map(\.answer)
    }
  }
}
