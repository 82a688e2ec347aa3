internal import Bytes
internal import Model
internal import RecordBatch

/// The index of a partition in the accumulator's table.
typealias Slot = Int

/// A batch that accepts no more records but has no header yet.
struct SealedBatch {
  /// The memory that contains the batch, shared with other batches of the partition.
  var storage: ByteStorage
  /// The batch's start within `storage`.
  var start: Int
  /// The state of the encoder, which completes the batch.
  let writer: RecordBatchWriter
  /// The number of the batch's first record among all given to this producer for the partition, starting at 0.
  let firstNumber: Int64
  /// The number of the batch's first record among all given to this producer.
  let ordinal: Int64
  /// When the batch's first record was added.
  let openedAt: Instant

  var end: Int { start + writer.sizeInBytes }

  /// True if the batch begins in memory where `other` ends.
  func follows(_ other: SealedBatch) -> Bool { storage === other.storage && start == other.end }
}

/// Consecutive batches of one partition that are sent in one request.
struct ProduceRun {
  let slot: Slot
  /// At least one batch, in order and without gaps.
  let batches: SmallArray<SealedBatch>
  // Those of the first batch.
  let firstNumber: Int64
  let ordinal: Int64
  /// When the oldest record was added.
  let openedAt: Instant
  let recordsCount: Int

  init(slot: Slot, batches: SmallArray<SealedBatch>) {
    self.slot = slot
    self.batches = batches
    let first = batches[0]
    (firstNumber, ordinal, openedAt) = (first.firstNumber, first.ordinal, first.openedAt)
    recordsCount = batches.reduce(0) { $0 + Int($1.writer.recordsCount) }
  }

  /// The number after the last record's.
  var endNumber: Int64 { firstNumber + Int64(recordsCount) }

  /// The same batches in one piece of memory, copied there if they are in several.
  consuming func joined(in pool: BufferPool) -> ProduceRun {
    guard batches.count > 1, !zip(batches.dropFirst(), batches).allSatisfy({ $0.follows($1) }) else { return self }
    let storage = pool.allocateInExchange(batches.reduce(0) { $0 + $1.writer.sizeInBytes })
    var end = 0
    let moved = batches.map { batch in
      (storage.base + end).copyMemory(from: batch.storage.base + batch.start, byteCount: batch.writer.sizeInBytes)
      var moved = batch
      (moved.storage, moved.start) = (storage, end)
      end = moved.end
      return moved
    }
    return ProduceRun(slot: slot, batches: SmallArray(moved))
  }

  /// Compresses the batches if requested, writes their headers and closes the gaps left by compression.
  ///
  /// A batch that compression would not shrink is left uncompressed. The first batch is stamped with `producer`, and
  /// the others continue its sequence. Must be called only once, on a `joined` run.
  func finished(codec: CompressionCodec, compressor: Compressor, producer: ProducerStamp? = nil) -> ByteSlice {
    let start = batches[0].start
    let storage = batches[0].storage
    var end = start
    var stamp = producer
    for batch in batches {
      let source = UnsafeMutableRawBufferPointer(start: storage.base + batch.start, count: batch.writer.sizeInBytes)
      let packed = codec == .none ? nil : Self.packed(source, codec, compressor)
      let size = packed.map { RecordBatchHeader.byteCount + $0.count } ?? source.count
      let target = UnsafeMutableRawBufferPointer(start: storage.base + end, count: size)
      let records = target.baseAddress! + RecordBatchHeader.byteCount
      if let packed {
        packed.withUnsafeBytes { records.copyMemory(from: $0.baseAddress!, byteCount: $0.count) }
      } else if end != batch.start {
        // The ranges may overlap, which `copyMemory` allows.
        target.baseAddress!.copyMemory(from: source.baseAddress!, byteCount: size)
      }
      batch.writer.finish(target, codec: packed == nil ? .none : codec, sizeInBytes: size, producer: stamp)
      stamp = stamp?.advanced(by: batch.writer.recordsCount)
      end += size
    }
    return ByteSlice(storage, offset: start, count: end - start)
  }

  private static func packed(
    _ batch: UnsafeMutableRawBufferPointer, _ codec: CompressionCodec, _ compressor: Compressor
  ) -> [UInt8]? {
    let records = UnsafeRawBufferPointer(rebasing: batch[RecordBatchHeader.byteCount...])
    guard let packed = try? compressor(codec, records), packed.count < records.count else { return nil }
    return packed
  }
}
