import Model
import RecordBatch

/// The sequence numbers that each producer has reached in a log, in each of its epochs.
struct ProducerSequences {
  private var producers: [ProducerID: [(epoch: ProducerEpoch, next: Int32)]] = [:]

  /// The number that comes next in the epoch of `stamp`; nil if the log has no batch of that epoch.
  func next(of stamp: ProducerStamp) -> Int32? { producers[stamp.id]?.last { $0.epoch == stamp.epoch }?.next }

  /// Adds the log's next batch. Describes it if it repeats or skips numbers, or is of an epoch that has ended.
  /// `mayBeginLate` is for a log whose first batches are unknown.
  mutating func take(_ header: RecordBatchHeader, mayBeginLate: Bool = false) -> String? {
    guard let stamp = header.producer, stamp.baseSequence >= 0 else { return nil }
    var epochs = producers[stamp.id] ?? []
    let latest = epochs.last ?? (stamp.epoch, mayBeginLate ? stamp.baseSequence : 0)
    let expected = latest.epoch == stamp.epoch ? latest.next : 0
    guard stamp.epoch >= latest.epoch, stamp.baseSequence == expected else {
      return
        "number \(stamp.baseSequence) in epoch \(stamp.epoch) of producer \(stamp.id) at \(header.baseOffset), where "
        + "\(latest.next) in epoch \(latest.epoch) is next"
    }
    if epochs.last?.epoch == stamp.epoch { epochs.removeLast() }
    producers[stamp.id] = epochs + [(stamp.epoch, expected + header.lastOffsetDelta + 1)]
    return nil
  }
}
