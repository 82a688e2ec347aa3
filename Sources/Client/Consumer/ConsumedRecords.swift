internal import Synchronization

/// Supplies batches to one reader, one at a time.
protocol BatchSource: AnyObject, Sendable {
  /// The next batch; nil at the end. Asking for it marks the previous batch as processed.
  func next() async throws -> ConsumedBatch?
}

/// An asynchronous sequence of batches. Each iteration reads independently and must stay within one task at a time.
public struct ConsumedBatches: AsyncSequence, Sendable {
  /// The element type.
  public typealias Element = ConsumedBatch
  /// A `NewswireError`, or `CancellationError`.
  public typealias Failure = any Error

  let begin: @Sendable () -> any BatchSource

  init(_ begin: @escaping @Sendable () -> any BatchSource) { self.begin = begin }

  /// Creates an iterator. It starts reading when the first element is requested.
  public func makeAsyncIterator() -> Iterator { Iterator(source: begin()) }

  /// Iterates over the batches.
  public struct Iterator: AsyncIteratorProtocol {
    let source: any BatchSource
    private var latest: ConsumedBatch?

    init(source: any BatchSource) { self.source = source }

    /// The next batch; nil at the end. Marks the previous one as processed.
    public mutating func next() async throws -> ConsumedBatch? { try await next(isolation: #isolation) }

    /// The next batch, without leaving the caller's actor; nil at the end. Marks the previous one as processed.
    public mutating func next(isolation actor: isolated (any Actor)?) async throws(any Error) -> ConsumedBatch? {
      if let latest { latest.progress?.advance(to: latest.nextOffset, leaderEpoch: latest.leaderEpoch) }
      latest = nil
      latest = try await source.next()
      return latest
    }
  }
}

/// An asynchronous sequence of records. Each iteration reads independently and must stay within one task at a time.
public struct ConsumedRecords: AsyncSequence, Sendable {
  /// The element type.
  public typealias Element = ConsumedRecord
  /// A `NewswireError`, or `CancellationError`.
  public typealias Failure = any Error

  private let batches: ConsumedBatches

  init(_ batches: ConsumedBatches) { self.batches = batches }

  /// Creates an iterator. It starts reading when the first element is requested.
  public func makeAsyncIterator() -> Iterator { Iterator(source: batches.begin()) }

  /// Iterates over the records.
  public struct Iterator: AsyncIteratorProtocol {
    private let source: any BatchSource
    private var cursor: RecordCursor?
    private var partition = TopicPartition("", 0)
    private var progress: PartitionProgress?
    private var leaderEpoch: Int32 = 0
    private var batchEnd: Int64 = 0
    /// The offset of the record returned last.
    private var latestOffset: Int64?

    init(source: any BatchSource) { self.source = source }

    /// The next record; nil at the end. Marks the previous one as processed.
    public mutating func next() async throws -> ConsumedRecord? { try await next(isolation: #isolation) }

    /// The next record, without leaving the caller's actor; nil at the end. Marks the previous one as processed.
    public mutating func next(isolation actor: isolated (any Actor)?) async throws(any Error) -> ConsumedRecord? {
      while true {
        if let record = try nextOfBatch() { return record }
        guard let batch = try await source.next() else { return nil }
        partition = batch.partition
        progress = batch.progress
        leaderEpoch = batch.leaderEpoch
        batchEnd = batch.nextOffset
        cursor = RecordCursor(batch)
      }
    }

    private mutating func nextOfBatch() throws -> ConsumedRecord? {
      guard cursor != nil else { return nil }
      if let latestOffset { progress?.advance(to: latestOffset + 1, leaderEpoch: leaderEpoch) }
      latestOffset = nil
      // A loop that only logs its errors would run through the rest, which would then count as processed.
      try Task.checkCancellation()
      if progress?.isRevoked ?? false {
        cursor = nil
        return nil
      }
      if let record = try cursor!.next() {
        latestOffset = record.offset
        return ConsumedRecord(record, partition, progress, leaderEpoch)
      }
      // Compaction may have removed the records at the end of the batch.
      progress?.advance(to: batchEnd, leaderEpoch: leaderEpoch)
      cursor = nil
      return nil
    }
  }
}

/// Connects a queue to its producer, which is created after the queue.
final class RoomSignal: Sendable {
  private let action = Mutex<(@Sendable () -> Void)?>(nil)

  func connect(_ action: @escaping @Sendable () -> Void) { self.action.withLock { $0 = action } }

  /// Breaks the reference cycle between the queue and its producer.
  func disconnect() { action.withLock { $0 = nil } }

  func signal() {
    let action = action.withLock { $0 }
    action?()
  }
}
