public import Model

/// Compresses a records block with the given codec.
public typealias Compressor = (CompressionCodec, UnsafeRawBufferPointer) throws(RecordBatchError) -> [UInt8]

/// A header of a record to be written.
public struct RecordHeader: Hashable, Sendable {
  /// The name, in UTF-8.
  public var key: String
  /// The value; nil for null.
  public var value: [UInt8]?

  /// Creates a header.
  public init(key: String, value: [UInt8]?) {
    self.key = key
    self.value = value
  }
}

/// Builds a record batch in memory of its own, which grows as records are added.
public struct RecordBatchBuilder {
  private var writer = RecordBatchWriter()
  /// The batch, and room to spare.
  private var bytes: [UInt8] = []

  /// The maximum number of records in a batch.
  public static let recordsMax = 1 << 24

  /// Creates an empty builder.
  public init() {}

  /// True if no record has been added.
  public var isEmpty: Bool { writer.isEmpty }

  /// The size the batch would have if it were built now, without compression.
  public var sizeInBytes: Int { writer.sizeInBytes }

  /// The maximum number of bytes that a record of this size adds to a batch.
  public static func sizeMax(keyBytes: Int, valueBytes: Int, headers: [RecordHeader] = []) -> Int {
    let bytes = headers.reduce(keyBytes + valueBytes) { $0 + $1.key.utf8.count + ($1.value?.count ?? 0) }
    return sizeMax(recordsCount: 1, headersCount: headers.count, contentBytes: bytes)
  }

  /// The same for several records, whose keys and values and those of their headers have `contentBytes` in all.
  public static func sizeMax(recordsCount: Int, headersCount: Int, contentBytes: Int) -> Int {
    // Length, attributes, timestamp delta, offset delta, key length, value length, header count; a header's two lengths.
    recordsCount * (5 + 1 + 10 + 5 + 5 + 5 + 5) + headersCount * (5 + 5) + contentBytes
  }

  /// By how much `sizeMax` is too high, unless a batch is very large or very old: a record's numbers then take at most 12
  /// of the 36 bytes that they could.
  public static let usualSlackBytes = 24

  /// Adds a record. A nil key or value is Kafka's null.
  public mutating func append(key: [UInt8]?, value: [UInt8]?, headers: [RecordHeader] = [], timestamp: Timestamp) {
    let endMax = sizeInBytes + Self.sizeMax(keyBytes: key?.count ?? 0, valueBytes: value?.count ?? 0, headers: headers)
    if endMax > bytes.count { bytes += [UInt8](repeating: 0, count: max(endMax - bytes.count, bytes.count)) }
    let fits = bytes.withUnsafeMutableBytes {
      writer.append(key: key, value: value, headers: headers, timestamp: timestamp, to: $0)
    }
    precondition(fits, "too many records for one batch")
  }

  /// Returns the finished batch, with base offset 0 and no leader epoch. Throws if there are no records.
  public func build(
    codec: CompressionCodec = .none, producer: ProducerStamp? = nil, compressor: Compressor? = nil
  ) throws(RecordBatchError) -> [UInt8] {
    guard !isEmpty else { throw .empty }
    guard sizeInBytes <= Int(Int32.max) else { throw .invalidLength(.max) }
    var batch = Array(bytes[..<sizeInBytes])
    _ = batch.withUnsafeMutableBytes { writer.finish($0, producer: producer) }
    guard codec != .none else { return batch }
    return try batch.withUnsafeBytes { plain in
      Result { () throws(RecordBatchError) in
        try RecordBatchView(plain).recompressed(by: codec, decompressor: nil, compressor: compressor)
      }
    }.get()
  }
}
