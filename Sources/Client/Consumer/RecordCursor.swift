internal import Bytes
internal import Compression
internal import Model
internal import RecordBatch

/// Iterates over the records of a consumed batch. Opens each of its record batches only when it gets there.
struct RecordCursor {
  /// The record batch being read, with the memory that contains its records. A class, so that it is not
  /// copied for each of them.
  private final class Opened {
    private let block: ByteSlice
    private let records: UnsafeRawBufferPointer
    let header: RecordBatchHeader
    private var reader: RecordReader

    init(_ block: ByteSlice, _ header: RecordBatchHeader) {
      self.block = block
      self.header = header
      records = block.withUnsafeBytes { $0 }
      reader = RecordReader(records: records, header: header)
    }

    @inline(__always)
    func next() throws(RecordBatchError) -> RecordView? { try reader.next() }

    @inline(__always)
    func lend(_ record: RecordView) -> LentRecord {
      LentRecord(
        offset: record.offset(in: header).rawValue, timestamp: record.timestamp(in: header).rawValue, view: record,
        block: records)
    }
  }

  let batch: ConsumedBatch
  private var position = 0
  private var opened: Opened?
  /// Non-nil until the first wanted record has been found.
  private var timestampMin: Int64?

  init(_ batch: ConsumedBatch) {
    self.batch = batch
    timestampMin = batch.timestampMin
  }

  /// The next record; nil at the end. It is valid until the cursor is advanced or released.
  @inline(__always)
  mutating func next() throws(NewswireError) -> LentRecord? {
    do throws(RecordBatchError) {
      while true {
        guard let opened, let record = try opened.next() else {
          guard position < batch.bytes.count else { return nil }
          try open()
          continue
        }
        let lent = opened.lend(record)
        guard lent.offset >= batch.firstOffset, !opened.header.attributes.isControl else { continue }
        if let timestampMin {
          guard lent.timestamp >= timestampMin else { continue }
          self.timestampMin = nil
        }
        return lent
      }
    } catch {
      if case .outOfMemory = error { throw NewswireError(Refusal(error.reason, "\(error)")) }
      throw NewswireError(
        .corruptRecordBatch,
        "partition \(batch.partition) sent an unreadable batch at offset \(batch.firstOffset): \(error)")
    }
  }

  private mutating func open() throws(RecordBatchError) {
    let rest = batch.bytes[position..<batch.bytes.count]
    let opened = try rest.withUnsafeBytes { (bytes) throws(RecordBatchError) -> Opened in
      let view = try RecordBatchView(startOf: bytes)
      let block: ByteSlice
      if view.header.attributes.codec == CompressionCodec.none {
        block = rest[RecordBatchHeader.byteCount..<view.header.sizeInBytes]
      } else {
        block = ByteSlice(try view.decompressed(with: decompressRecords))
      }
      return Opened(block, view.header)
    }
    self.opened = opened
    position += opened.header.sizeInBytes
  }
}
