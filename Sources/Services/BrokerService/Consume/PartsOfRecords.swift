internal import Bytes
internal import DiskIO
internal import Messages
internal import Model
internal import RecordBatch
internal import SegmentedLog

/// Splits the records of batches into parts that each fit into one answer.
struct PartsOfRecords {
  /// An upper bound for a record's overhead on the wire: offset, timestamp, tags and lengths.
  fileprivate static let recordOverhead = 40
  fileprivate static let headerOverhead = 12
  /// Decoding stops at this much memory. Small records and headers take many times their size in a batch.
  private static let heldBytesMax = 16 << 20

  let from: Offset
  /// The offset of the first record that was left out for lack of memory.
  private(set) var stoppedAt: Offset?
  /// The memory that all parts take, and the part that is open.
  private var heldBytes = (all: 0, open: 0)
  private let bytesMax: Int
  /// No further batch is begun at this much memory.
  private let room: Int
  private var parts: [StructuredRecords] = []
  private var records: [NewswireV1.Record] = []
  private var bytes = 0

  init(from: Offset, bytesMax: Int, room: Int = heldBytesMax) {
    self.from = from
    self.bytesMax = bytesMax
    self.room = room
  }

  var isFull: Bool { heldBytes.all >= room }

  /// Adds the records of a batch. If it cannot be decompressed, none is added.
  mutating func add(_ batch: RecordBatchView, _ decompressor: @escaping Decompressor) throws(RecordBatchError) {
    guard !batch.header.attributes.isControl, batch.header.nextOffset > from else { return }
    let header = batch.header
    try batch.forEachRecord(decompressor: decompressor) { record, block in
      let offset = record.offset(in: header)
      guard offset >= from, stoppedAt == nil else { return }
      if heldBytes.all < Self.heldBytesMax {
        add(record, at: offset, time: record.timestamp(in: header), in: block)
      } else {
        stoppedAt = offset
      }
    }
  }

  private mutating func add(
    _ record: RecordView, at offset: Offset, time: Timestamp, in block: UnsafeRawBufferPointer
  ) {
    func bytes(_ range: Range<Int>?) -> [UInt8]? { range.map { Array(block[$0]) } }
    let headers = record.headers(in: block).map { header in
      NewswireV1.Header(key: String(decoding: block[header.key], as: UTF8.self), value: bytes(header.value))
    }
    let size =
      Self.recordOverhead + (record.key?.count ?? 0) + (record.value?.count ?? 0) + record.headers.count
      + headers.count * Self.headerOverhead
    if !records.isEmpty, self.bytes + size > bytesMax { close(at: offset) }
    self.bytes += size
    let held = size + MemoryLayout<NewswireV1.Record>.size + headers.count * MemoryLayout<NewswireV1.Header>.size
    heldBytes = (heldBytes.all + held, heldBytes.open + held)
    records.append(
      NewswireV1.Record(
        offset: offset.rawValue, timestampMs: time.rawValue, key: bytes(record.key), value: bytes(record.value),
        headers: headers))
  }

  private mutating func close(at offset: Offset) {
    parts.append(StructuredRecords(records: records, nextOffset: offset, heldBytes: heldBytes.open))
    records = []
    (bytes, heldBytes.open) = (0, 0)
  }

  /// Returns the parts. The last one ends at `end`.
  mutating func finish(at end: Offset) -> [StructuredRecords] {
    if !records.isEmpty { close(at: end) }
    return parts
  }
}

/// Decoded records of a partition.
struct StructuredRecords: Sendable {
  let records: [NewswireV1.Record]
  /// The end offset, exclusive.
  let nextOffset: Offset
  /// About how much memory the records take.
  let heldBytes: Int
}

/// The decoded records of one read.
struct PartsRead: Sendable {
  let parts: [StructuredRecords]
  /// Where to continue: the end of the read, or of what could be decompressed and held.
  let nextOffset: Offset

  /// Decodes the records of `read` into the `empty` parts, as far as `allowance` permits. Returns nil if that does not
  /// cover even the first batch.
  static func take(
    from read: LogRead, into empty: PartsOfRecords, _ allowance: UnpackAllowance
  ) -> Result<PartsRead?, LogFailure> {
    Result { () throws(LogFailure) in
      let bytes = try read.batches.contents()
      do throws(RecordBatchError) {
        return try bytes.withUnsafeBytes { bytes throws(RecordBatchError) in
          try open(bytes, of: read, empty, allowance)
        }
      } catch {
        throw .damaged(file: "a segment", position: read.position, finding: "\(error)")
      }
    }
  }

  private static func open(
    _ bytes: UnsafeRawBufferPointer, of read: LogRead, _ empty: PartsOfRecords, _ allowance: UnpackAllowance
  ) throws(RecordBatchError) -> PartsRead? {
    var parts = empty
    var batches = RecordBatchSequence(bytes)
    var expected = read.baseOffset
    while let batch = try batches.next() {
      try batch.validateChecksum()
      // The checksum does not cover the offset, but it must continue from the previous batch.
      guard batch.header.baseOffset == expected else {
        throw .invalidField("baseOffset", batch.header.baseOffset.rawValue)
      }
      do throws(RecordBatchError) { try parts.add(batch, allowance.open) } catch {
        guard allowance.isUsedUp else { throw error }
        return expected > empty.from ? PartsRead(parts: parts.finish(at: expected), nextOffset: expected) : nil
      }
      if let stop = parts.stoppedAt { return PartsRead(parts: parts.finish(at: stop), nextOffset: stop) }
      expected = batch.header.nextOffset
      if parts.isFull, expected < read.nextOffset {
        return PartsRead(parts: parts.finish(at: expected), nextOffset: expected)
      }
    }
    guard expected == read.nextOffset else { throw .invalidField("lastOffset", expected.rawValue - 1) }
    return PartsRead(parts: parts.finish(at: expected), nextOffset: expected)
  }
}

extension NewswireV1.Record {
  /// The approximate size in bytes.
  var roughSize: Int {
    PartsOfRecords.recordOverhead + (key?.count ?? 0) + (value?.count ?? 0)
      + headers.reduce(0) { $0 + PartsOfRecords.headerOverhead + $1.key.utf8.count + ($1.value?.count ?? 0) }
  }
}
