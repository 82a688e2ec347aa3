internal import Model
internal import Synchronization

/// A queue of received batches, filled by the loop and emptied by the one task that reads.
///
/// To bound it, `append` says when to pause the brokers, and `onRoom` when to resume them. A partition can be
/// withdrawn; the batch that the reader is processing counts until the reader asks for the next one. When another
/// reader takes over, it first gets what the previous one has not processed.
final class RecordQueue: Sendable {
  private typealias Waiter = CheckedContinuation<ConsumedBatch?, any Error>

  private struct State {
    var batches = Queue<ConsumedBatch>()
    var byteCount = 0
    var wasFull = false
    var waiter: Waiter?
    /// The current reader.
    var reader: ObjectIdentifier?
    var inHands: ConsumedBatch?
    /// The callbacks to call when the reader is done with its batch.
    var releases: [@Sendable () -> Void] = []
    var end: Result<Void, any Error>?

    /// True if the queue was full and now has room again.
    mutating func madeRoom(_ bytesMax: Int) -> Bool {
      guard wasFull, byteCount <= bytesMax / 2 else { return false }
      wasFull = false
      return true
    }

    /// Releases the reader's batch, processed or not. Returns the callbacks to call.
    mutating func letGo() -> [@Sendable () -> Void] {
      inHands = nil
      defer { releases = [] }
      return releases
    }

    /// Returns the unprocessed part of the reader's batch to the queue, for the next reader.
    mutating func putBack() {
      guard let rest = inHands?.rest else { return }
      batches.prepend(rest)
      byteCount += rest.memoryBytes
    }
  }

  private let state = Mutex(State())
  let bytesMax: Int
  private let onRoom: @Sendable () -> Void

  init(bytesMax: Int, onRoom: @escaping @Sendable () -> Void) {
    self.bytesMax = max(bytesMax, 1)
    self.onRoom = onRoom
  }

  // MARK: The loop's side

  /// Adds a batch. Returns true if the brokers should pause, because the queue is full or has ended.
  func append(_ batch: ConsumedBatch) -> Bool {
    let (waiter, isFull): (Waiter?, Bool) = state.withLock { state in
      guard state.end == nil else { return (nil, true) }
      if let waiter = state.waiter.take() {
        state.inHands = batch
        return (waiter, false)
      }
      state.batches.append(batch)
      state.byteCount += batch.memoryBytes
      if state.byteCount >= bytesMax { state.wasFull = true }
      return (nil, state.wasFull)
    }
    waiter?.resume(returning: batch)
    return isFull
  }

  /// Ends the queue. Remaining batches can still be read; after that, reading ends, with `error` if given.
  func finish(_ error: (any Error)? = nil) {
    let result: Result<Void, any Error> = error.map { .failure($0) } ?? .success(())
    let waiter: Waiter? = state.withLock { state in
      if state.end == nil { state.end = result }
      return state.waiter.take()
    }
    waiter?.resume(with: result.map { nil })
  }

  /// Removes these partitions' batches. Calls `done`, now or later, once the reader is not processing one of them.
  func withdraw(_ partitions: Set<TopicPartition>, done: @escaping @Sendable () -> Void) {
    let (isDone, hasRoom) = state.withLock { state in
      state.batches.removeAll { partitions.contains($0.partition) }
      state.byteCount = 0
      state.batches.forEach { state.byteCount += $0.memoryBytes }
      let hasRoom = state.madeRoom(bytesMax)
      guard let held = state.inHands?.partition, partitions.contains(held) else { return (true, hasRoom) }
      state.releases.append(done)
      return (false, hasRoom)
    }
    if hasRoom { onRoom() }
    if isDone { done() }
  }

  /// Leaves out records that were delivered and processed, even if their reader has not said so.
  func skip(_ partition: TopicPartition, before offset: Int64, leaderEpoch: Int32) {
    state.withLock { state in
      func trim(_ batch: inout ConsumedBatch) {
        if batch.partition == partition { batch.skip(before: offset, leaderEpoch: leaderEpoch) }
      }
      if state.inHands != nil { trim(&state.inHands!) }
      // Of those in the queue, only one that was put back has been delivered.
      guard var first = state.batches.popFirst() else { return }
      trim(&first)
      state.batches.prepend(first)
    }
  }

  // MARK: The reader's side

  /// The next batch for `reader`; nil at the end. Marks the previous one as processed.
  func next(for reader: ObjectIdentifier? = nil) async throws -> ConsumedBatch? {
    let releases = state.withLock { state in
      if state.reader != reader { state.putBack() }
      state.reader = reader
      return state.letGo()
    }
    for release in releases { release() }
    return try await withTaskCancellationHandler {
      try await withCheckedThrowingContinuation { continuation in
        take(continuation)
      }
    } onCancel: {
      let waiter = state.withLock { $0.waiter.take() }
      waiter?.resume(throwing: CancellationError())
    }
  }

  /// The given reader, or any if nil, has stopped reading. Its unprocessed records return to the queue.
  func readerLeft(_ reader: ObjectIdentifier? = nil) {
    let releases: [@Sendable () -> Void] = state.withLock { state in
      guard reader == nil || state.reader == reader else { return [] }
      state.putBack()
      return state.letGo()
    }
    for release in releases { release() }
  }

  private func take(_ continuation: Waiter) {
    let (answer, hasRoom): (Result<ConsumedBatch?, any Error>?, Bool) = state.withLock { state in
      if Task.isCancelled { return (.failure(CancellationError()), false) }
      precondition(state.waiter == nil, "a sequence of records is read by two tasks at once")
      guard let batch = state.batches.popFirst() else {
        if let end = state.end { return (end.map { nil }, false) }
        state.waiter = continuation
        return (nil, false)
      }
      state.inHands = batch
      state.byteCount -= batch.memoryBytes
      return (.success(batch), state.madeRoom(bytesMax))
    }
    if hasRoom { onRoom() }
    if let answer { continuation.resume(with: answer) }
  }
}

extension ConsumedBatch {
  /// About what it takes in the queue. For a single small record, that is several times its size.
  fileprivate var memoryBytes: Int { max(byteCount, 512) }

  /// Skips records before `offset`, unless the batch is from a later leader, which may have other records there.
  fileprivate mutating func skip(before offset: Int64, leaderEpoch: Int32) {
    if self.leaderEpoch <= leaderEpoch { firstOffset = max(firstOffset, offset) }
  }

  /// The part of the batch that has not been processed; nil if there is none or the partition has been revoked.
  fileprivate var rest: ConsumedBatch? {
    guard !(progress?.isRevoked ?? false) else { return nil }
    var rest = self
    if let processed = progress?.processed { rest.skip(before: processed.offset, leaderEpoch: processed.leaderEpoch) }
    return rest.firstOffset < nextOffset ? rest : nil
  }
}
