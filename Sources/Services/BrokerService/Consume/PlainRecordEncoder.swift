internal import Bytes
internal import DiskIO
internal import Messages
internal import Model
internal import RecordBatch
internal import SegmentedLog

/// Encodes the records of batches for callers that want plain ones, in parts that each fit into one answer.
struct PlainRecordEncoder {
  /// Decoding stops at this much memory. Small records and headers take many times their size in a batch.
  private static let heldBytesMax = 16 << 20

  let from: Offset
  /// The offset of the first record that was left out for lack of room.
  private(set) var stoppedAt: Offset?
  /// No further batch is begun at this much memory.
  private let room: Int
  /// A `Fetch` takes one part, and would throw the others away.
  private let isOnePart: Bool
  private var parts: [RecordsPart] = []
  private var partsBytes = 0
  private var packer: RecordPacker

  /// `batchesBytes` is the size of the batches that will be added.
  init(from: Offset, for field: PackedRecords.Field, bytesMax: Int, batchesBytes: Int, room: Int = heldBytesMax) {
    self.from = from
    self.room = room
    isOnePart = field == .fetched
    packer = RecordPacker(for: field, weightMax: bytesMax)
    packer.expect(batchesBytes)
  }

  var isFull: Bool { heldBytes >= room }
  private var heldBytes: Int { partsBytes + packer.weight }

  /// Adds the records of a batch. If it cannot be decompressed, none is added.
  mutating func add(_ batch: RecordBatchView, _ decompressor: @escaping Decompressor) throws(RecordBatchError) {
    guard !batch.header.attributes.isControl, batch.header.nextOffset > from else { return }
    let header = batch.header
    var headers: [RecordPacker.Header] = []
    try batch.forEachRecord(decompressor: decompressor) { record, block in
      let offset = record.offset(in: header)
      guard offset >= from, stoppedAt == nil else { return }
      if heldBytes < Self.heldBytesMax {
        add(record, at: offset, time: record.timestamp(in: header), in: block, listingHeadersIn: &headers)
      } else {
        stoppedAt = offset
      }
    }
  }

  private mutating func add(
    _ record: RecordView, at offset: Offset, time: Timestamp, in block: UnsafeRawBufferPointer,
    listingHeadersIn headers: inout [RecordPacker.Header]
  ) {
    func bytes(_ range: Range<Int>) -> UnsafeRawBufferPointer { .init(rebasing: block[range]) }
    if !headers.isEmpty { headers.removeAll(keepingCapacity: true) }
    record.forEachHeader(in: block) { headers.append((bytes($0.key), $0.value.map(bytes))) }
    packer.expect(block.count - record.headers.upperBound)
    while !packer.append(
      offset: offset.rawValue, timestampMs: time.rawValue, key: record.key.map(bytes), value: record.value.map(bytes),
      headers: headers)
    {
      guard !isOnePart else { return stoppedAt = offset }
      close(at: offset)
    }
  }

  private mutating func close(at offset: Offset) {
    let part = RecordsPart(records: packer.finish(), nextOffset: offset)
    parts.append(part)
    partsBytes += part.heldBytes
  }

  /// Returns the parts. The last one ends at `end`.
  mutating func finish(at end: Offset) -> [RecordsPart] {
    if packer.weight > 0 { close(at: end) }
    return parts
  }
}

/// The plain records of one answer.
struct RecordsPart: Sendable {
  let records: PackedRecords
  /// The end offset, exclusive.
  let nextOffset: Offset

  /// About how much memory the part takes.
  var heldBytes: Int { records.weight + 100 }
}

/// The decoded records of one read.
struct PartsRead: Sendable {
  let parts: [RecordsPart]
  /// Where to continue: the end of the read, or of what could be decompressed and held.
  let nextOffset: Offset

  /// Decodes the records of `read` into the `empty` parts, as far as `allowance` permits. Returns nil if that does not
  /// cover even the first batch.
  static func take(
    from read: LogRead, into empty: PlainRecordEncoder, _ allowance: DecompressionBudget
  ) -> Result<PartsRead?, LogFailure> {
    Result { () throws(LogFailure) in
      try read.batches.contents().withUnsafeBytes { bytes throws(LogFailure) in
        try open(bytes, of: read, empty, allowance)
      }
    }
  }

  private static func open(
    _ bytes: UnsafeRawBufferPointer, of read: LogRead, _ empty: PlainRecordEncoder, _ allowance: DecompressionBudget
  ) throws(LogFailure) -> PartsRead? {
    var parts = empty
    var batches = RecordBatchSequence(bytes)
    var expected = read.baseOffset
    while let batch = try nextIntact(of: &batches, at: expected, in: read) {
      do throws(RecordBatchError) { try parts.add(batch, allowance.open) } catch {
        // The records before the batch come first: a caller may be told to go on after it.
        let hasAddedNothing = if case .decompressionFailed = error { true } else { allowance.isUsedUp }
        if hasAddedNothing, expected > empty.from {
          return PartsRead(parts: parts.finish(at: expected), nextOffset: expected)
        }
        guard allowance.isUsedUp else { throw .decoding(expected, error) }
        return nil
      }
      if let stop = parts.stoppedAt { return PartsRead(parts: parts.finish(at: stop), nextOffset: stop) }
      expected = batch.header.nextOffset
      if parts.isFull, expected < read.nextOffset { break }
    }
    return PartsRead(parts: parts.finish(at: expected), nextOffset: expected)
  }

  /// The next batch, which must be as it was written; nil at the end.
  private static func nextIntact(
    of batches: inout RecordBatchSequence, at expected: Offset, in read: LogRead
  ) throws(LogFailure) -> RecordBatchView? {
    do throws(RecordBatchError) {
      let batch = try batches.next()
      try batch?.validateChecksum()
      // The checksum does not cover the offset, but it must continue from the previous batch.
      let offset = batch?.header.baseOffset ?? read.nextOffset
      guard offset == expected else { throw .invalidField("baseOffset", offset.rawValue) }
      return batch
    } catch { throw .damaged(file: "a segment", position: read.position, finding: "\(error)") }
  }
}
