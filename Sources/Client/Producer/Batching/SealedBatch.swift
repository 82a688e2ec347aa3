internal import Bytes
internal import Model
internal import RecordBatch

/// The index of a partition in the accumulator's table.
typealias Slot = Int

/// A batch that accepts no more records but has no header yet.
struct SealedBatch {
  /// The memory that contains the batch, shared with other batches of the partition.
  let storage: ByteStorage
  /// The batch's start within `storage`.
  let start: Int
  /// The state of the encoder, which completes the batch.
  let writer: RecordBatchWriter
  /// The number of the batch's first record among all given to this producer for the partition, starting at 0.
  let firstNumber: Int64
  /// The number of the batch's first record among all given to this producer.
  let ordinal: Int64
  /// When the batch's first record was added.
  let openedAt: Instant

  /// Compresses the batch in place, unless that would not shrink it, and writes its header. Must be called only once.
  func finished(codec: CompressionCodec, compressor: Compressor, producer: ProducerStamp?) -> ByteSlice {
    let memory = UnsafeMutableRawBufferPointer(start: storage.base + start, count: writer.sizeInBytes)
    let records = UnsafeMutableRawBufferPointer(rebasing: memory[RecordBatchHeader.byteCount...])
    var (used, size) = (CompressionCodec.none, memory.count)
    if codec != .none, let packed = try? compressor(codec, UnsafeRawBufferPointer(records)),
      packed.count < records.count
    {
      records.copyBytes(from: packed)
      (used, size) = (codec, RecordBatchHeader.byteCount + packed.count)
    }
    writer.finish(memory, codec: used, sizeInBytes: size, producer: producer)
    return ByteSlice(storage, offset: start, count: size)
  }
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

  /// Finishes each batch, and returns their bytes. The first is stamped with `producer`, and the others continue its
  /// sequence.
  func finished(
    codec: CompressionCodec, compressor: Compressor, producer: ProducerStamp? = nil
  ) -> SmallArray<ByteSlice> {
    var (finished, stamp) = (SmallArray<ByteSlice>.none, producer)
    for batch in batches {
      finished.append(batch.finished(codec: codec, compressor: compressor, producer: stamp))
      stamp = stamp?.advanced(by: batch.writer.recordsCount)
    }
    return finished
  }
}
