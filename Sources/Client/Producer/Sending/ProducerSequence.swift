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

extension SmallArray<ByteSlice> {
  /// A copy of these batches, with sequence numbers starting at `producer`.
  func renumbered(from producer: ProducerStamp) -> Self {
    var (copies, stamp) = (Self.none, producer)
    for batch in self {
      let copy = batch.withUnsafeBytes(ByteSlice.init(copying:))
      copy.withUnsafeBytes { bytes in
        guard let header = try? RecordBatchHeader(decoding: bytes) else { preconditionFailure("not a finished batch") }
        RecordBatchStamp.stampProducer(UnsafeMutableRawBufferPointer(mutating: bytes), stamp)
        stamp = stamp.advanced(by: header.recordsCount)
      }
      copies.append(copy)
    }
    return copies
  }
}
