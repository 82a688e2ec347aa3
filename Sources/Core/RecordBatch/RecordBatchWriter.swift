public import Model

/// Writes a record batch into memory provided by the caller, so that batches can be built without copying.
///
/// The memory starts with space for the header, which `finish` fills in. The writer only keeps track of what has been
/// written, so the caller must pass the same memory to every call.
public struct RecordBatchWriter: Hashable, Sendable {
  /// A header's key and value, in memory of the caller.
  public typealias LentHeader = (key: UnsafeRawBufferPointer, value: UnsafeRawBufferPointer?)

  /// Large enough for the checksum's full speed, and small enough for the processor's first cache.
  private static let checksumStepBytes = 8 << 10

  /// The number of bytes used so far: the size of the batch if it were finished now.
  public private(set) var sizeInBytes = RecordBatchHeader.byteCount
  /// The number of records written.
  public private(set) var recordsCount: Int32 = 0
  /// The checksum of the records' first `checksummedBytes`.
  private var recordsChecksum: UInt32 = 0
  private var checksummedBytes = 0
  private var baseTimestamp = Timestamp(0)
  private var maxTimestamp = Timestamp(.min)

  /// Creates a writer for an empty batch.
  public init() {}

  /// True if no record has been written.
  public var isEmpty: Bool { recordsCount == 0 }

  /// Appends a record; a nil key or value is Kafka's null. Returns false and changes nothing if it does not fit.
  public mutating func append(
    key: UnsafeRawBufferPointer?, value: UnsafeRawBufferPointer?, headers: [RecordHeader] = [], timestamp: Timestamp,
    to memory: UnsafeMutableRawBufferPointer
  ) -> Bool {
    let bytes = headers.reduce(0) { $0 + Self.encodedSize($1.key.utf8.count) + Self.encodedSize($1.value?.count) }
    return append(key, value, timestamp, headers: (headers.count, bytes), to: memory) { cursor in
      for header in headers { cursor.write(header) }
    }
  }

  /// Like `append(key:value:headers:timestamp:to:)`, with headers whose bytes lie elsewhere. Their keys must be UTF-8.
  public mutating func append(
    key: UnsafeRawBufferPointer?, value: UnsafeRawBufferPointer?, lentHeaders headers: UnsafeBufferPointer<LentHeader>,
    timestamp: Timestamp, to memory: UnsafeMutableRawBufferPointer
  ) -> Bool {
    let bytes = headers.reduce(0) { $0 + Self.encodedSize($1.key.count) + Self.encodedSize($1.value?.count) }
    return append(key, value, timestamp, headers: (headers.count, bytes), to: memory) { cursor in
      for header in headers {
        cursor.write(run: header.key)
        cursor.write(run: header.value)
      }
    }
  }

  @inline(__always)
  private mutating func append(
    _ key: UnsafeRawBufferPointer?, _ value: UnsafeRawBufferPointer?, _ timestamp: Timestamp,
    headers: (count: Int, bytes: Int), to memory: UnsafeMutableRawBufferPointer,
    writeHeaders: (inout RecordCursor) -> Void
  ) -> Bool {
    let base = isEmpty ? timestamp : baseTimestamp
    let timestampDelta = timestamp.rawValue &- base.rawValue
    let length =
      1 + Varint.byteCount(timestampDelta) + Varint.byteCount(Int64(recordsCount)) + Self.encodedSize(key?.count)
      + Self.encodedSize(value?.count) + Varint.byteCount(Int64(headers.count)) + headers.bytes
    let end = sizeInBytes + Varint.byteCount(Int64(length)) + length
    guard end <= memory.count, Int(recordsCount) < RecordBatchBuilder.recordsMax, let start = memory.baseAddress
    else { return false }

    var cursor = RecordCursor(position: start + sizeInBytes)
    cursor.write(Int64(length))
    cursor.write(0 as UInt8)
    cursor.write(timestampDelta)
    cursor.write(Int64(recordsCount))
    cursor.write(run: key)
    cursor.write(run: value)
    cursor.write(Int64(headers.count))
    writeHeaders(&cursor)

    baseTimestamp = base
    maxTimestamp = max(maxTimestamp, timestamp)
    recordsCount += 1
    sizeInBytes = end
    return true
  }

  /// Appends a record; a nil key or value is Kafka's null. Returns false and changes nothing if it does not fit.
  public mutating func append(
    key: [UInt8]?, value: [UInt8]?, headers: [RecordHeader] = [], timestamp: Timestamp,
    to memory: UnsafeMutableRawBufferPointer
  ) -> Bool {
    func lend<R>(_ bytes: [UInt8]?, _ body: (UnsafeRawBufferPointer?) -> R) -> R {
      if let bytes { bytes.withUnsafeBytes { body($0) } } else { body(nil) }
    }
    return lend(key) { key in
      lend(value) { value in append(key: key, value: value, headers: headers, timestamp: timestamp, to: memory) }
    }
  }

  /// Checksums the latest records while they are in the processor's cache, so that `finish` need not fetch them again.
  /// Worth calling after each record of a batch that may wait, and will not be compressed.
  public mutating func checksumEarly(in memory: UnsafeMutableRawBufferPointer) {
    let start = RecordBatchHeader.byteCount + checksummedBytes
    let count = (sizeInBytes - start) / Self.checksumStepBytes * Self.checksumStepBytes
    guard count > 0 else { return }
    recordsChecksum = CRC32C.checksum(of: .init(rebasing: memory[start..<start + count]), continuing: recordsChecksum)
    checksummedBytes += count
  }

  /// Writes the header and returns it. There must be at least one record, and `memory` must hold what was written.
  ///
  /// Pass `codec` and `sizeInBytes` if the caller has compressed the records in place; `sizeInBytes` is the batch's new
  /// size.
  @discardableResult
  public func finish(
    _ memory: UnsafeMutableRawBufferPointer, codec: CompressionCodec = .none, sizeInBytes: Int? = nil,
    producer: ProducerStamp? = nil
  ) -> RecordBatchHeader {
    precondition(recordsCount > 0, "a batch needs a record")
    let size = sizeInBytes ?? self.sizeInBytes
    precondition(size >= RecordBatchHeader.byteCount && size <= memory.count, "the batch does not fit")
    let batch = UnsafeMutableRawBufferPointer(rebasing: memory[..<size])
    var header = RecordBatchHeader(
      batchLength: Int32(size - RecordBatchHeader.uncountedBytes), attributes: BatchAttributes(codec: codec),
      baseTimestamp: baseTimestamp, maxTimestamp: maxTimestamp, producer: producer, recordsCount: recordsCount)
    header.encode(into: batch)
    header.checksum = checksum(of: UnsafeRawBufferPointer(batch), isCompressed: codec != .none)
    batch.storeBigEndian(header.checksum, at: 17)
    return header
  }

  private func checksum(of batch: UnsafeRawBufferPointer, isCompressed: Bool) -> UInt32 {
    let (start, records) = (RecordBatchHeader.checkedFrom, RecordBatchHeader.byteCount)
    guard checksummedBytes > 0, !isCompressed else { return CRC32C.checksum(of: batch.part(start..<batch.count)) }
    let header = CRC32C.checksum(of: batch.part(start..<records))
    let known = CRC32C.combine(header, recordsChecksum, secondCount: checksummedBytes)
    return CRC32C.checksum(of: batch.part(records + checksummedBytes..<batch.count), continuing: known)
  }

  @inline(__always)
  private static func encodedSize(_ count: Int?) -> Int {
    if let count { Varint.byteCount(Int64(count)) + count } else { 1 }
  }
}

/// A write position in memory. The writer has already checked that there is enough space.
private struct RecordCursor {
  var position: UnsafeMutableRawPointer

  @inline(__always)
  mutating func write(_ byte: UInt8) {
    position.storeBytes(of: byte, as: UInt8.self)
    position += 1
  }

  @inline(__always)
  mutating func write(_ value: Int64) {
    var rest = Varint.unsigned(value)
    while rest >= 0x80 {
      write(UInt8(truncatingIfNeeded: rest) | 0x80)
      rest >>= 7
    }
    write(UInt8(rest))
  }

  @inline(__always)
  mutating func write(run: UnsafeRawBufferPointer?) {
    guard let run else { return write(-1 as Int64) }
    write(Int64(run.count))
    guard let source = run.baseAddress else { return }
    position.copyMemory(from: source, byteCount: run.count)
    position += run.count
  }

  mutating func write(_ header: RecordHeader) {
    var key = header.key
    key.withUTF8 { write(run: UnsafeRawBufferPointer($0)) }
    if let value = header.value { value.withUnsafeBytes { write(run: $0) } } else { write(run: nil) }
  }
}
