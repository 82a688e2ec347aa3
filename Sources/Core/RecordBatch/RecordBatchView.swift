internal import Model

/// Decompresses a records block. Takes the codec, the compressed bytes and the maximum size of the result.
///
/// Passed in because the codecs are external libraries, which a core does not import.
public typealias Decompressor =
  (CompressionCodec, UnsafeRawBufferPointer, Int) throws(RecordBatchError) -> [UInt8]

/// A record batch in borrowed memory. The caller decides how thoroughly it is validated.
public struct RecordBatchView {
  /// Exactly the bytes of the batch.
  public let bytes: UnsafeRawBufferPointer
  /// The decoded header.
  public let header: RecordBatchHeader

  /// The maximum size of a batch's decompressed records.
  public static let decompressedBytesMax = 64 << 20

  /// Reads the batch at the start of `bytes`, checking only its header and length.
  public init(startOf bytes: UnsafeRawBufferPointer) throws(RecordBatchError) {
    header = try RecordBatchHeader(decoding: bytes)
    guard bytes.count >= header.sizeInBytes else { throw .truncated(have: bytes.count, need: header.sizeInBytes) }
    self.bytes = bytes.part(0..<header.sizeInBytes)
  }

  /// Reads the batch that makes up all of `bytes`.
  public init(_ bytes: UnsafeRawBufferPointer) throws(RecordBatchError) {
    try self.init(startOf: bytes)
    guard bytes.count == header.sizeInBytes else { throw .trailingBytes(bytes.count - header.sizeInBytes) }
  }

  /// The records as stored, compressed if the header says so.
  public var storedRecords: UnsafeRawBufferPointer { bytes.part(RecordBatchHeader.byteCount..<bytes.count) }

  /// Verifies the checksum.
  public func validateChecksum() throws(RecordBatchError) {
    let computed = CRC32C.checksum(of: bytes.part(RecordBatchHeader.checkedFrom..<bytes.count))
    guard computed == header.checksum else {
      throw .checksumMismatch(stated: header.checksum, computed: computed)
    }
  }

  /// Performs all checks required before a producer's batch is stored, decompressing it if necessary.
  ///
  /// This includes the records: a valid checksum alone does not make a batch valid. Pass `requiresKeys` for compacted
  /// topics.
  public func validate(
    decompressor: Decompressor?, decompressedBytesMax: Int = decompressedBytesMax, requiresKeys: Bool = false
  ) throws(RecordBatchError) {
    guard header.attributes.codec != nil else { throw .unknownCodec(Int(header.attributes.rawValue & 0b111)) }
    guard header.recordsCount > 0, header.recordsCount - 1 == header.lastOffsetDelta else {
      throw .countMismatch(recordsCount: header.recordsCount, lastOffsetDelta: header.lastOffsetDelta)
    }
    try validateChecksum()
    try withRecords(decompressor: decompressor, bytesMax: decompressedBytesMax) { (records) throws(RecordBatchError) in
      try validateRecords(records, requiresKeys)
    }
  }

  private func validateRecords(
    _ records: UnsafeRawBufferPointer, _ requiresKeys: Bool
  ) throws(RecordBatchError) {
    var reader = RecordReader(records: records, header: header)
    var newest = Int64.min
    var index = 0
    var start = 0
    while let record = try reader.next() {
      guard record.headersCount <= TopicConfiguration.headersMax else {
        throw .tooManyHeaders(index: index, count: record.headersCount)
      }
      var size = reader.position - start
      if size > TopicConfiguration.messageBytesLimit / 3 { size += record.growthAsText(in: records) }
      guard size <= TopicConfiguration.messageBytesLimit else { throw .recordTooLarge(index: index, bytes: size) }
      start = reader.position
      let (time, overflow) = header.baseTimestamp.rawValue.addingReportingOverflow(record.timestampDelta)
      guard !overflow else { throw .invalidRecord(index: index, .timestampOverflow) }
      guard record.key != nil || !requiresKeys else { throw .invalidRecord(index: index, .missingKey) }
      newest = max(newest, time)
      index += 1
    }
    guard header.attributes.timestampType == .logAppendTime || newest == header.maxTimestamp.rawValue else {
      throw .maxTimestampMismatch(stated: header.maxTimestamp, found: Timestamp(newest))
    }
  }

  /// Calls `body` with the uncompressed records block, which is copied only if the batch is compressed.
  public func withRecords<R>(
    decompressor: Decompressor?, bytesMax: Int = decompressedBytesMax,
    _ body: (UnsafeRawBufferPointer) throws(RecordBatchError) -> R
  ) throws(RecordBatchError) -> R {
    guard header.attributes.codec != CompressionCodec.none else { return try body(storedRecords) }
    let opened = try decompressed(with: decompressor, bytesMax: bytesMax)
    return try opened.withUnsafeBytes { records in
      Result { () throws(RecordBatchError) in try body(records) }
    }.get()
  }

  /// Returns the uncompressed records block.
  public func decompressed(
    with decompressor: Decompressor?, bytesMax: Int = decompressedBytesMax
  ) throws(RecordBatchError) -> [UInt8] {
    guard let codec = header.attributes.codec else { throw .unknownCodec(Int(header.attributes.rawValue & 0b111)) }
    guard codec != .none else { return Array(storedRecords) }
    guard let decompressor else { throw .codecUnavailable(codec) }
    return try decompressor(codec, storedRecords, bytesMax)
  }

  /// Calls `body` for each record; its second argument is the block that the record's ranges refer to.
  public func forEachRecord(
    decompressor: Decompressor?,
    _ body: (RecordView, UnsafeRawBufferPointer) throws(RecordBatchError) -> Void
  ) throws(RecordBatchError) {
    try withRecords(decompressor: decompressor) { (records) throws(RecordBatchError) in
      var reader = RecordReader(records: records, header: header)
      while let record = try reader.next() { try body(record, records) }
    }
  }
}

/// Splits a buffer into the record batches it contains.
public struct RecordBatchSequence {
  private let bytes: UnsafeRawBufferPointer
  /// The position of the next batch.
  public private(set) var position = 0

  /// Iterates over the batches in `bytes`.
  public init(_ bytes: UnsafeRawBufferPointer) { self.bytes = bytes }

  /// Returns the next batch, checking only its header and length; nil at the end.
  public mutating func next() throws(RecordBatchError) -> RecordBatchView? {
    guard position < bytes.count else { return nil }
    let batch = try RecordBatchView(startOf: bytes.part(position..<bytes.count))
    position += batch.bytes.count
    return batch
  }

  /// Returns the range of each batch in `bytes`, which must contain 1 to `countMax` batches and nothing else.
  public static func split(_ bytes: UnsafeRawBufferPointer, countMax: Int) throws(RecordBatchError) -> [Range<Int>] {
    var batches = RecordBatchSequence(bytes)
    var ranges: [Range<Int>] = []
    while let batch = try batches.next() {
      guard ranges.count < countMax else { throw .tooManyBatches(countMax) }
      ranges.append(batches.position - batch.bytes.count..<batches.position)
    }
    guard !ranges.isEmpty else { throw .empty }
    return ranges
  }
}
