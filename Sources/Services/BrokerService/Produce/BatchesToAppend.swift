internal import Bytes
internal import Model
internal import Partition
internal import RecordBatch

/// Validated batches for one partition.
struct BatchesToAppend: Sendable {
  let batches: SmallArray<ByteSlice>
  /// The headers of `batches`.
  let headers: SmallArray<RecordBatchHeader>
  let acks: Acks
  let leaderEpoch: LeaderEpoch?
  /// The writer epoch of a group shard's owner.
  var writerEpoch: Int64?
  /// True if the request is for so many partitions that it is large for a disk, however little each of them gets.
  var isScattered = false

  /// The producer stamp of the first batch; nil if the producer does not number its records.
  var numberedBy: ProducerStamp? {
    guard let producer = headers.first?.producer, producer.baseSequence >= 0 else { return nil }
    return producer
  }
}

/// The caller of an append. It is told the outcome once.
protocol AppendCaller: AnyObject {
  /// `part` is the number that the caller gave to the append.
  func appended(_ part: Int, _ outcome: Result<ProduceAcknowledgement, Refusal>)
  /// Called before that if the disk is behind.
  func slowDown(to pace: WriteThrottle)
}

extension AppendCaller {
  /// Callers without a connection of their own cannot be slowed down.
  func slowDown(to pace: WriteThrottle) {}
}

/// Records whose callers wait for an answer. A lane watches their deadline, and does not stop before they are answered.
protocol AwaitedProduce: AnyObject {
  /// When the callers are told that the outcome is unknown.
  var deadline: Instant { get }
  /// Called when the deadline has passed.
  func expire()
}
