internal import CPrefetch
public import Model

/// A record in a batch, as ranges within the uncompressed records block. Nothing is copied.
public struct RecordView: Sendable {
  /// The record's offset relative to the batch's base offset.
  public let offsetDelta: Int32
  /// The record's timestamp relative to the batch's base timestamp.
  public let timestampDelta: Int64
  /// The range of the key; nil if there is none.
  public let key: Range<Int>?
  /// The range of the value; nil for a tombstone.
  public let value: Range<Int>?
  /// The number of headers.
  public let headersCount: Int
  /// The range of the encoded headers.
  public let headers: Range<Int>
}

/// A header of a record, as ranges within the uncompressed records block.
public struct RecordHeaderView: Sendable {
  /// The range of the name. It should be UTF-8, but this is not checked.
  public let key: Range<Int>
  /// The range of the value; nil for null.
  public let value: Range<Int>?
}

/// Iterates over the records in an uncompressed records block.
///
/// Validates lengths, counts and offsets as it goes and allocates nothing, so it is safe on untrusted input.
public struct RecordReader {
  /// How many records ahead memory is prefetched.
  private static let prefetchDistance = 12

  private var parser: RecordParser
  private let recordsCount: Int32
  private let isCompacted: Bool
  private var index: Int32 = 0
  private var offsetDeltaMin: Int32 = 0

  /// Creates a reader for `records`, the uncompressed block that follows `header`.
  public init(records: UnsafeRawBufferPointer, header: RecordBatchHeader) {
    parser = RecordParser(bytes: records, position: 0, end: records.count)
    recordsCount = header.recordsCount
    isCompacted = Int64(header.recordsCount) != Int64(header.lastOffsetDelta) + 1
  }

  /// The position of the next record.
  public var position: Int { parser.position }

  /// Returns the next record; nil at the end. Throws if there are extra bytes after the last record.
  @inline(__always)
  public mutating func next() throws(RecordBatchError) -> RecordView? {
    guard index < recordsCount else {
      guard parser.left == 0 else { throw .invalidRecord(index: Int(index), .trailingBytes(parser.left)) }
      return nil
    }
    do {
      let record = try parse()
      index += 1
      return record
    } catch {
      throw .invalidRecord(index: Int(index), error)
    }
  }

  @inline(__always)
  private mutating func parse() throws(RecordFault) -> RecordView {
    let start = parser.position
    let whole = try parser.skip(try parser.varint())
    var body = RecordParser(bytes: parser.bytes, position: whole.lowerBound, end: whole.upperBound)
    // Each record's position depends on the one before, so each would wait for memory. Often they are of the same size.
    newswire_prefetch(
      parser.bytes.baseAddress?.advanced(by: start &+ (whole.upperBound &- start) &* Self.prefetchDistance))

    _ = try body.byte()
    let timestampDelta = try body.varlong()
    let offsetDelta = try body.varint()
    guard isCompacted ? offsetDelta >= offsetDeltaMin : offsetDelta == index else {
      throw .offsetGap(expected: isCompacted ? offsetDeltaMin : index, found: offsetDelta)
    }
    guard offsetDelta < Int32.max else { throw .impossibleLength(Int64(offsetDelta)) }
    let key = try body.run()
    let value = try body.run()
    let headersCount = try body.varint()
    // Each header takes at least two bytes.
    guard headersCount >= 0, Int(headersCount) <= body.left / 2 else {
      throw .impossibleLength(Int64(headersCount))
    }
    let headersStart = body.position
    for _ in 0..<headersCount {
      guard try body.run() != nil else { throw .headerWithoutKey }
      _ = try body.run()
    }
    guard body.left == 0 else { throw .lengthMismatch(stated: whole.count, used: whole.count - body.left) }
    offsetDeltaMin = offsetDelta + 1
    return RecordView(
      offsetDelta: offsetDelta, timestampDelta: timestampDelta, key: key, value: value,
      headersCount: Int(headersCount), headers: headersStart..<body.end)
  }
}

extension RecordView {
  /// Returns the headers in order; `records` is the block that the record was read from.
  public func headers(in records: UnsafeRawBufferPointer) -> [RecordHeaderView] {
    guard headersCount > 0 else { return [] }
    var found: [RecordHeaderView] = []
    found.reserveCapacity(headersCount)
    forEachHeader(in: records) { found.append($0) }
    return found
  }

  /// Calls `body` with each header in order; `records` is the block that the record was read from.
  public func forEachHeader(in records: UnsafeRawBufferPointer, _ body: (RecordHeaderView) -> Void) {
    var parser = RecordParser(bytes: records, position: headers.lowerBound, end: headers.upperBound)
    for _ in 0..<headersCount {
      // The reader has already validated these bytes.
      guard let key = try? parser.run(), let value = try? parser.run() as Range<Int>?? else { break }
      body(RecordHeaderView(key: key, value: value))
    }
  }

  /// The most that the names of the headers grow by in a plain record, where a byte that is not text becomes U+FFFD.
  func growthAsText(in records: UnsafeRawBufferPointer) -> Int {
    headers(in: records).reduce(0) { growth, header in
      let name = records[header.key]
      let isText = String(validating: name, as: UTF8.self) != nil
      return growth + 2 * name.count { $0 == 0 || ($0 >= 0x80 && !isText) }
    }
  }

  /// The record's offset, in a batch that the leader has stamped.
  public func offset(in header: RecordBatchHeader) -> Offset { header.baseOffset + Int64(offsetDelta) }

  /// The record's timestamp, according to the batch's timestamp type.
  public func timestamp(in header: RecordBatchHeader) -> Timestamp {
    switch header.attributes.timestampType {
    case .logAppendTime: header.maxTimestamp
    case .createTime: Timestamp(header.baseTimestamp.rawValue &+ timestampDelta)
    }
  }
}
