internal import Bytes

/// What a lane keeps from one produce request for the next, so that a steady load allocates nothing.
final class ProduceSpares {
  var operations = Spares<ProduceOperation>(countMax: 1024)
  var carriers = Spares<CrossLoopAppend>(countMax: 1024)
  var sharedBatches = Spares<SharedBatch>(countMax: 256)
  var streamBatches = Spares<StreamBatch>(countMax: 256)
  /// Memory for the batches of single requests, and forwarded ones. Chunks are small, as a batch that waits for a
  /// leader pins its chunk.
  let batchMemory = ChunkAllocator()
  /// Memory for shared batches that stay here, in use until they are on disk.
  let sharedBatchMemory = ChunkAllocator(chunkBytes: 128 << 10)
  let allowance = DecompressionBudget.quick

  /// Frees everything. Some of it refers to the lane.
  func removeAll() {
    operations.removeAll()
    carriers.removeAll()
    sharedBatches.removeAll()
    streamBatches.removeAll()
    batchMemory.rest()
    sharedBatchMemory.rest()
  }
}
