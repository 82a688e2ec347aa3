import Model
import Partition
import RecordBatch

/// The last batch that a consumer has read, and what it was told with it.
struct LastRead {
  let batch: SimulatedLog.Stored
  let history: ReadHistory

  /// The leader epoch in which it was served.
  var epoch: LeaderEpoch { history.servedIn ?? .zero }
}

/// A consumer that reads one partition from its beginning. It checks that no record is missing or duplicated, and that
/// each producer's records arrive in order. Some of its reads go to any broker, which may be a follower.
final class ConsumerClient: PartitionClient {
  private(set) var offset = Offset.zero
  private var sequences = ProducerSequences()
  private var last: LastRead?

  override init(_ index: Int, place: TopicPartition, brokers: [BrokerID], in world: World) {
    super.init(index, place: place, brokers: brokers, in: world)
    poll()
  }

  private func poll() {
    world.after(world.milliseconds(5...60), self) { [self] in fetch() }
  }

  private func fetch() {
    world.count(.operations)
    let (from, last, mayFollow) = (offset, last, world.chance(0.3))
    let broker = mayFollow ? anyBroker() : leader
    world.call(from: self, to: place, on: broker, timeout: .milliseconds(800)) { replica, reply in
      reply(replica.read(from: from, after: last, mayFollow: mayFollow))
    } completion: { [self] answer in
      switch answer {
      case .success(let read)?: for batch in read.batches { take(batch, read.history) }
      case .failure(let refusal)? where refusal.reason == .offsetOutOfRange:
        world.violate(
          "ReadsAreCommitted", place, "a consumer at \(from) was told that it is out of range: \(refusal.message)")
      case .failure, nil: if !mayFollow { findLeader() }
      }
      poll()
    }
  }

  private func take(_ batch: SimulatedLog.Stored, _ history: ReadHistory) {
    let header = batch.header
    guard header.nextOffset > offset else { return }
    world.count(.batchesRead)
    guard header.baseOffset == offset else {
      return world.violate("OffsetsAreDense", place, "a consumer at \(offset) was given \(header.baseOffset) next")
    }
    offset = header.nextOffset
    last = LastRead(batch: batch, history: history)
    if let fault = sequences.take(header) { world.violate("IdempotentOnce", place, "a consumer read \(fault)") }
  }
}
