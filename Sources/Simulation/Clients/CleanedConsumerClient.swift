import Model
import Partition
import RecordBatch
import SegmentedLog

/// A consumer of a cleaned partition. It repeatedly reads the partition from start to end, and has the latest record
/// that it found for each key compared with what was written. Most passes go on at the end for a while, partly at followers.
final class CleanedConsumerClient: PartitionClient {
  /// The state of the log that an answer came from.
  private struct Source: Hashable {
    let broker: BrokerID
    let leaderEpoch: LeaderEpoch
    /// The segments that compaction has written.
    let cleaned: [SegmentID]
  }

  private struct Answer {
    let batches: [SimulatedLog.Stored]
    let history: ReadHistory
    let source: Source
    let logStartOffset: Offset
  }

  /// One pass over the partition.
  private struct Pass {
    let start: Offset
    var offset: Offset
    var last: LastRead?
    var view = KeyedView()
    let source: Source
    var isOfOneLog = true
    var isAtEnd = false
  }

  private var pass: Pass?
  /// The end of the furthest pass.
  private(set) var end = Offset.zero

  override init(_ index: Int, place: TopicPartition, brokers: [BrokerID], in world: World) {
    super.init(index, place: place, brokers: brokers, in: world)
    poll()
  }

  private func poll() {
    world.after(pass?.isAtEnd ?? true ? world.milliseconds(200...1500) : world.milliseconds(5...60), self) { [self] in
      fetch()
    }
  }

  private func fetch() {
    world.count(.operations)
    let (from, last) = (pass?.offset, pass?.last)
    let mayFollow = pass?.isAtEnd == true && world.chance(0.3)
    let asked = mayFollow ? anyBroker() : leader
    world.call(from: self, to: place, on: asked, timeout: .milliseconds(800)) { replica, reply in
      // A new pass begins at the log's start.
      let start = from ?? replica.partition.log.logStartOffset
      reply(
        replica.read(from: start, after: last, mayFollow: mayFollow).map { batches, bounds, history in
          Answer(
            batches: batches, history: history,
            source: Source(
              broker: asked, leaderEpoch: bounds.leaderEpoch,
              cleaned: replica.storage.log.segmentSummaries.map(\.id).filter { $0.cleaning > 0 }),
            logStartOffset: start)
        })
    } completion: { [self] (answer: Result<Answer, Refusal>?) in
      switch answer {
      case .success(let answer)?: take(answer, from: from)
      case .failure(let refusal)? where refusal.reason == .offsetOutOfRange: outOfRange(refusal)
      case .failure(let refusal)? where refusal.metadata["end_offset"] != nil: pass = nil
      case .failure, nil: findLeader()
      }
      poll()
    }
  }

  private func take(_ answer: Answer, from: Offset?) {
    // Ignores the answer to an outdated request.
    guard from == pass?.offset else { return }
    var pass = self.pass ?? Pass(start: answer.logStartOffset, offset: answer.logStartOffset, source: answer.source)
    let era = world.eras[place, answer.source.leaderEpoch]
    guard era == world.eras[place, pass.source.leaderEpoch] else { return self.pass = nil }
    pass.isOfOneLog = pass.isOfOneLog && pass.source == answer.source
    for batch in answer.batches where batch.header.nextOffset > pass.offset {
      world.count(.batchesRead)
      guard batch.header.baseOffset <= pass.offset else {
        return world.violate(
          "OffsetsAreDense", place, "a consumer at \(pass.offset) was given \(batch.header.baseOffset) next")
      }
      pass.view.take(batch, from: pass.start)
      pass.offset = batch.header.nextOffset
      pass.last = LastRead(batch: batch, history: answer.history)
    }
    pass.isAtEnd = pass.offset >= world.checker.committedEnd(era)
    self.pass = pass
    // The pass can be checked only when it has covered everything acknowledged.
    guard pass.isAtEnd else { return }
    world.count(.cleanedReads)
    if pass.isOfOneLog { world.count(.strictReads) }
    world.cleaningChecker.check(
      era, pass.view, pass.start..<pass.offset, isStrict: pass.isOfOneLog, "a consumer that read from \(pass.start)")
    end = max(end, pass.offset)
    if world.chance(0.4) { self.pass = nil }
  }

  /// Starts a new pass: the next offset has been deleted, or lost in an unclean election. Any other reason for being out of range is a violation.
  private func outOfRange(_ refusal: Refusal) {
    let start = refusal.metadata["log_start_offset"].flatMap { Int64($0) }.map { Offset($0) }
    if let start, let pass, pass.offset >= start, world.eras.latest(place) == world.eras[place, pass.source.leaderEpoch]
    {
      world.violate(
        "ReadsAreCommitted", place,
        "a consumer at \(pass.offset) was told that it is out of range: \(refusal.message)")
    }
    pass = nil
  }
}
