internal import Bytes
internal import Model
internal import RecordBatch

/// The numbering of one partition's records: producer ID, epoch and next sequence number.
struct ProducerSequence: Hashable {
  /// The stamp of the next batch.
  private(set) var next: ProducerStamp

  /// Starts numbering under a new ID.
  init(_ id: ProducerID) { next = ProducerStamp(id: id, epoch: ProducerEpoch(0), baseSequence: 0) }

  /// Assigns sequence numbers to `count` records. Returns the first one's stamp.
  mutating func number(_ count: Int) -> ProducerStamp {
    defer { next = next.advanced(by: Int32(count)) }
    return next
  }

  /// Restarts the numbering in the next epoch, which fences all requests in flight in this one. Returns false if the
  /// epochs are used up.
  mutating func startOver() -> Bool {
    guard next.epoch.rawValue < .max else { return false }
    next = ProducerStamp(id: next.id, epoch: ProducerEpoch(next.epoch.rawValue + 1), baseSequence: 0)
    return true
  }
}

extension ByteSlice {
  /// A copy of these batches, with sequence numbers starting at `producer`.
  func renumbered(from producer: ProducerStamp) -> ByteSlice {
    let storage = ByteStorage(capacity: count)
    let copy = UnsafeMutableRawBufferPointer(start: storage.base, count: count)
    withUnsafeBytes { copy.copyMemory(from: $0) }
    var stamp = producer
    var position = 0
    while let header = try? RecordBatchHeader(decoding: UnsafeRawBufferPointer(rebasing: copy[position...])) {
      let batch = UnsafeMutableRawBufferPointer(rebasing: copy[position..<position + header.sizeInBytes])
      RecordBatchStamp.stampProducer(batch, stamp)
      stamp = stamp.advanced(by: header.recordsCount)
      position += header.sizeInBytes
    }
    return ByteSlice(storage, count: count)
  }
}
