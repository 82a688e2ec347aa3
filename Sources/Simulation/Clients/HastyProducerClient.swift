import Model
import Partition
import RecordBatch

/// A producer without sequence numbers that neither waits for replication nor repeats anything.
///
/// Its records may be lost. They give leaders long tails that are not acknowledged, even while too few replicas are in sync.
final class HastyProducerClient: WritingClient {
  private let end: Instant

  init(_ index: Int, place: TopicPartition, isKeyed: Bool, until end: Instant, brokers: [BrokerID], in world: World) {
    self.end = end
    super.init(index, place: place, isKeyed: isKeyed, brokers: brokers, in: world)
    proceed()
  }

  private func proceed() {
    world.after(world.milliseconds(1...600), self) { [self] in
      guard world.now < end else { return }
      do { try send() } catch { world.violate("Progress", place, "a batch cannot be built: \(error)") }
      proceed()
    }
  }

  private func send() throws {
    world.count(.operations)
    let bytes = try batch(of: world.pick(1...3), producer: nil)
    let checksum = try bytes.withUnsafeBytes { try RecordBatchHeader(decoding: $0) }.checksum
    let acks: Acks = world.chance(0.7) ? .leader : .none
    world.call(from: self, to: place, on: leader, timeout: .seconds(1)) { replica, reply in
      replica.produce([bytes], acks: acks, completion: reply)
    } completion: { [self] answer in
      guard case .success(let acknowledgement)? = answer else { return findLeader() }
      world.count(.hastyWrites)
      if acks == .leader { world.checker.written(place, acknowledgement, checksum: checksum) }
    }
  }
}
