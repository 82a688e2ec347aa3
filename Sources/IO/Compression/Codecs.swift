public import RecordBatch

extension CompressionCodec {
  /// Frees the memory that the codecs keep between calls: up to megabytes for each thread that has used one.
  public static func rest() {
    Deflater.pool.rest()
    Inflater.pool.rest()
    LZ4Frame.pool.rest()
    ZstdCompressor.pool.rest()
    ZstdDecompressor.pool.rest()
  }

  /// Compresses in the formats that Kafka's clients use: a gzip stream, xerial's snappy framing, or an LZ4 or Zstandard
  /// frame.
  ///
  /// A level outside `levels` is clamped; nil selects the codec's default.
  public func compress(_ bytes: UnsafeRawBufferPointer, level: Int? = nil) throws(CompressionError) -> [UInt8] {
    let level = level.flatMap { level in levels.map { min(max(level, $0.lowerBound), $0.upperBound) } }
    return switch self {
    case .none: Array(bytes)
    case .gzip: try Deflater.compress(bytes, level: level)
    case .snappy: try XerialSnappy.compress(bytes)
    case .lz4: try LZ4Frame.compress(bytes, level: level)
    case .zstd: try ZstdCompressor.compress(bytes, level: level)
    }
  }

  /// Decompresses the output of any Kafka client. Throws if the result would exceed `limit` bytes.
  ///
  /// If the data states its size, that is checked before allocating memory; otherwise, memory grows with the output.
  public func decompress(_ bytes: UnsafeRawBufferPointer, limit: Int) throws(CompressionError) -> [UInt8] {
    let limit = min(max(limit, 0), 1 << 40)
    if self != .none, bytes.isEmpty { throw corrupt("there is not one byte") }
    switch self {
    case .none:
      guard bytes.count <= limit else { throw exceeded(limit) }
      return Array(bytes)
    case .gzip: return try Inflater.decompress(bytes, limit: limit)
    case .snappy: return try XerialSnappy.decompress(bytes, limit: limit)
    case .lz4: return try LZ4Frame.decompress(bytes, limit: limit)
    case .zstd: return try ZstdDecompressor.decompress(bytes, limit: limit)
    }
  }

  /// The supported compression levels, fastest first; nil if the codec has none.
  private var levels: ClosedRange<Int>? {
    switch self {
    case .none, .snappy: nil
    case .gzip: 1...9
    case .lz4: 1...12
    case .zstd: -7...22
    }
  }

  func corrupt(_ detail: String) -> CompressionError { CompressionError(codec: self, reason: .corrupt(detail)) }
  func exceeded(_ limit: Int) -> CompressionError { CompressionError(codec: self, reason: .exceedsLimit(limit)) }
  var outOfMemory: CompressionError { CompressionError(codec: self, reason: .outOfMemory) }
}

/// Decompresses the records of a batch. Passed to `RecordBatch`, which does not depend on the codecs.
public func decompressRecords(
  _ codec: CompressionCodec, _ bytes: UnsafeRawBufferPointer, _ limit: Int
) throws(RecordBatchError) -> [UInt8] {
  do throws(CompressionError) {
    return try codec.decompress(bytes, limit: limit)
  } catch {
    throw RecordBatchError(error)
  }
}

/// Compresses the records of a batch at the codec's default level. Passed to `RecordBatch`, which does not depend on
/// the codecs.
public func compressRecords(
  _ codec: CompressionCodec, _ bytes: UnsafeRawBufferPointer
) throws(RecordBatchError) -> [UInt8] {
  try compressRecords(codec, bytes, level: nil)
}

/// Compresses the records of a batch at a level; nil selects the codec's default. Only a lack of memory makes that fail.
public func compressRecords(
  _ codec: CompressionCodec, _ bytes: UnsafeRawBufferPointer, level: Int?
) throws(RecordBatchError) -> [UInt8] {
  do throws(CompressionError) {
    return try codec.compress(bytes, level: level)
  } catch {
    throw .outOfMemory(codec)
  }
}
