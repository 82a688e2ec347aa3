internal import Bytes
internal import CPrefetch
internal import Model
internal import RecordBatch

/// The records of one partition that have not been taken yet: sealed batches, and at most one open batch.
///
/// Batches are stored consecutively in a chunk of memory. The chunk's size adapts to the traffic, so that quiet
/// partitions use little memory and the batches of busy ones seldom have to move.
struct PartitionQueue {
  /// The batch to which records are added.
  struct OpenBatch {
    var writer = RecordBatchWriter()
    let start: Int
    let firstNumber: Int64
    let ordinal: Int64
    let openedAt: Instant
  }

  private static let prefetchBytes = 2 << 10
  /// A chunk may exceed the pool's limit if it is at most this fraction of it.
  private static let overdraftDivisor = 32

  let topic: String
  let partition: Int32
  private(set) var sealed = Queue<SealedBatch>()
  private(set) var open: OpenBatch?
  /// True if the open batch has lingered long enough. It goes with the next request and accepts records until then.
  private var isOpenDue = false
  /// The number of the next record.
  private(set) var nextNumber: Int64 = 0
  /// True while the partition is on the sender's list of ready partitions.
  var isListed = false
  private var chunk: ByteStorage?
  /// Where the free part of the chunk starts when no batch is open.
  private var chunkUsed = 0
  private var nextCapacity = BufferPool.capacityMin

  init(topic: String, partition: Int32) {
    self.topic = topic
    self.partition = partition
  }

  var isEmpty: Bool { sealed.isEmpty && open == nil }

  /// True if there is something to take.
  var isReady: Bool { !sealed.isEmpty || isOpenDue }

  /// When the oldest record that is ready was added.
  var oldest: Instant? { sealed.first?.openedAt ?? (isOpenDue ? open?.openedAt : nil) }

  /// The result of adding a record.
  enum Appended { case added, addedAndSealed, opened, noMemory }

  /// Adds a record to the open batch, opening one if necessary. `sizeMax` bounds the record's encoded size. Sets `number`
  /// to the record's: asking for it would copy the whole queue out of its array.
  mutating func append(
    key: UnsafeRawBufferPointer?, value: UnsafeRawBufferPointer?, headers: [RecordHeader], timestamp: Timestamp,
    ordinal: Int64, sizeMax: Int, limits: RecordAccumulator.Limits, pool: BufferPool, now: () -> Instant,
    number: inout Int64
  ) -> Appended {
    number = nextNumber
    var hasSealed = false
    if open != nil {
      if write(key, value, headers, timestamp, limits) { return .added }
      // Either the batch is full, or the chunk is.
      if open!.writer.sizeInBytes + sizeMax > limits.batchBytes {
        seal()
        hasSealed = true
      } else {
        guard moveToLargerChunk(sizeMax, limits, pool) else { return .noMemory }
        let fits = write(key, value, headers, timestamp, limits)
        precondition(fits, "a chunk that was made for the record cannot take it")
        return .added
      }
    }
    let need = RecordBatchHeader.byteCount + sizeMax
    if chunk.map({ $0.capacity - chunkUsed < need }) ?? true {
      guard makeChunk(atLeast: need, limits, pool) else { return .noMemory }
    }
    open = OpenBatch(start: chunkUsed, firstNumber: nextNumber, ordinal: ordinal, openedAt: now())
    let fits = write(key, value, headers, timestamp, limits)
    precondition(fits, "a chunk that was made for the record cannot take it")
    if open!.writer.sizeInBytes >= limits.batchBytes {
      seal()
      hasSealed = true
    }
    return hasSealed ? .addedAndSealed : .opened
  }

  /// Seals the open batch.
  mutating func seal() {
    guard let open, let chunk else { return }
    chunkUsed = open.start + open.writer.sizeInBytes
    sealed.append(
      SealedBatch(
        storage: chunk, start: open.start, writer: open.writer, firstNumber: open.firstNumber, ordinal: open.ordinal,
        openedAt: open.openedAt))
    self.open = nil
    isOpenDue = false
  }

  /// Seals the open batch if it is ready and older than `age`.
  mutating func sealIfDue(olderThan age: Duration, now: Instant) {
    if isOpenDue, let open, now - open.openedAt > age { seal() }
  }

  /// Marks the open batch as ready.
  mutating func openBecameDue() { isOpenDue = open != nil }

  /// Takes as many batches as fit into one request, but at least one.
  mutating func take(slot: Slot, limits: RecordAccumulator.Limits) -> ProduceRun? {
    if isOpenDue { seal() }
    guard let first = sealed.popFirst() else { return nil }
    var batches = SmallArray.one(first)
    var bytes = first.writer.sizeInBytes
    while let next = sealed.first, bytes + next.writer.sizeInBytes <= limits.requestBytes,
      next.openedAt - first.openedAt <= limits.requestSpan
    {
      bytes += next.writer.sizeInBytes
      batches.append(next)
      _ = sealed.popFirst()
    }
    if isEmpty { letChunkGo() }
    return ProduceRun(slot: slot, batches: batches)
  }

  // MARK: Memory

  private mutating func write(
    _ key: UnsafeRawBufferPointer?, _ value: UnsafeRawBufferPointer?, _ headers: [RecordHeader],
    _ timestamp: Timestamp, _ limits: RecordAccumulator.Limits
  ) -> Bool {
    let start = open!.start
    // The first record of a batch may exceed the batch size.
    let room = chunk!.capacity - start
    let count = open!.writer.isEmpty ? room : min(room, limits.batchBytes)
    let memory = UnsafeMutableRawBufferPointer(start: chunk!.base + start, count: count)
    guard open!.writer.append(key: key, value: value, headers: headers, timestamp: timestamp, to: memory) else {
      return false
    }
    nextNumber += 1
    if !limits.isCompressed { open!.writer.checksumEarly(in: memory) }
    Self.prefetch(after: memory.baseAddress! + open!.writer.sizeInBytes, count: value?.count ?? 0)
    return true
  }

  /// Loads the memory for the next records while the caller prepares them. It has long since left the CPU cache.
  private static func prefetch(after end: UnsafeMutableRawPointer, count: Int) {
    let ahead = end + prefetchBytes
    for line in stride(from: -min(count, prefetchBytes), to: 0, by: 64) { newswire_prefetch(ahead + line) }
  }

  private mutating func makeChunk(
    atLeast need: Int, _ limits: RecordAccumulator.Limits, _ pool: BufferPool
  ) -> Bool {
    // When memory is short, the free parts of many partitions' chunks must not take most of it.
    let isShort = pool.outstandingBytes > pool.bytesMax / 2
    if let chunk {
      // It filled up before the queue was drained.
      nextCapacity = min(max(nextCapacity, chunk.capacity) * (isShort ? 1 : 2), limits.chunkBytesMax)
    } else if isShort, nextCapacity < limits.batchBytes {
      // The last batch did not fill, so records trickle in.
      nextCapacity /= 4
    }
    // In the pool's last few bytes, a batch would have to move again and again. And small records would take whatever
    // becomes free before it is enough for a large one.
    let wanted = BufferPool.rounded(max(need, nextCapacity))
    let fresh =
      pool.allocate(wanted, mayOverdraw: wanted <= pool.bytesMax / Self.overdraftDivisor)
      ?? pool.allocate(need, mayOverdraw: need > limits.batchBytes)
    guard let fresh else { return false }
    chunk = fresh
    chunkUsed = 0
    return true
  }

  /// Moves the open batch to a new chunk, because its current one is full.
  private mutating func moveToLargerChunk(
    _ sizeMax: Int, _ limits: RecordAccumulator.Limits, _ pool: BufferPool
  ) -> Bool {
    guard let old = open, let oldChunk = chunk else { return false }
    guard makeChunk(atLeast: old.writer.sizeInBytes + sizeMax, limits, pool), let chunk else { return false }
    chunk.base.copyMemory(from: oldChunk.base + old.start, byteCount: old.writer.sizeInBytes)
    open = OpenBatch(
      writer: old.writer, start: 0, firstNumber: old.firstNumber, ordinal: old.ordinal, openedAt: old.openedAt)
    return true
  }

  /// Releases the chunk of an empty queue. The next one will be as large as the part that was used.
  private mutating func letChunkGo() {
    nextCapacity = BufferPool.rounded(chunkUsed)
    chunk = nil
    chunkUsed = 0
  }
}
