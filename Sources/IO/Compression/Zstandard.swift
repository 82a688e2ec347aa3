import CZstd
import RecordBatch

/// Writes Zstandard frames that state their size.
final class ZstdCompressor: @unchecked Sendable {
  private let context: OpaquePointer

  static let pool = ContextPool<ZstdCompressor>()
  /// The default level finds no repetitions that are further apart than this.
  private static let windowBytes = 2 << 20
  /// The maximum size of a context that is kept for reuse.
  private static let keptContextBytesMax = 8 << 20

  private init?() {
    guard let made = ZSTD_createCCtx() else { return nil }
    context = made
  }

  deinit { ZSTD_freeCCtx(context) }

  static func compress(_ bytes: UnsafeRawBufferPointer, level: Int?) throws(CompressionError) -> [UInt8] {
    guard let compressor = pool.take(ZstdCompressor.init) else { throw CompressionCodec.zstd.outOfMemory }
    defer { if ZSTD_sizeof_CCtx(compressor.context) <= keptContextBytesMax { pool.give(compressor) } }
    ZSTD_CCtx_reset(compressor.context, ZSTD_reset_session_and_parameters)
    ZSTD_CCtx_setParameter(compressor.context, ZSTD_c_compressionLevel, Int32(level ?? Int(ZSTD_CLEVEL_DEFAULT)))
    // A producer may have found them, and its batch must not grow many times when compaction writes it again.
    if bytes.count > windowBytes { ZSTD_CCtx_setParameter(compressor.context, ZSTD_c_enableLongDistanceMatching, 1) }
    return try .filled(capacity: ZSTD_compressBound(bytes.count)) { output throws(CompressionError) in
      let written = ZSTD_compress2(compressor.context, output.baseAddress, output.count, bytes.baseAddress, bytes.count)
      guard ZSTD_isError(written) == 0 else { throw CompressionCodec.zstd.outOfMemory }
      return written
    }
  }
}

/// Reads Zstandard frames, including concatenated ones, whether or not they state their size.
///
/// They are decompressed into a single piece of memory, which needs no window. The streaming decoder accepts matches beyond
/// a frame's window if earlier frames have left it a larger buffer, so that a batch could be valid only once.
final class ZstdDecompressor: @unchecked Sendable {
  private let context: OpaquePointer

  static let pool = ContextPool<ZstdDecompressor>()
  /// Within two blocks of its room's end, the library accepts oversized blocks that it refuses elsewhere. With this much
  /// room beyond the limit, a batch that one reader accepts is accepted by all that allow more.
  private static let slackBytes = 257 << 10

  private init?() {
    guard let made = ZSTD_createDCtx() else { return nil }
    context = made
  }

  deinit { ZSTD_freeDCtx(context) }

  static func decompress(_ bytes: UnsafeRawBufferPointer, limit: Int) throws(CompressionError) -> [UInt8] {
    let sizeMax = try sizeMax(of: bytes, limit: limit)
    guard let decompressor = pool.take(ZstdDecompressor.init) else { throw CompressionCodec.zstd.outOfMemory }
    defer { pool.give(decompressor) }
    let room = sizeMax - slackBytes > limit ? limit + slackBytes : sizeMax
    return try .filled(capacity: room) { output throws(CompressionError) in
      let written = ZSTD_decompressDCtx(decompressor.context, output.baseAddress, room, bytes.baseAddress, bytes.count)
      let isFull = room < sizeMax && ZSTD_getErrorCode(written) == ZSTD_error_dstSize_tooSmall
      guard !isFull, try checked(written) <= limit else { throw CompressionCodec.zstd.exceeded(limit) }
      return written
    }
  }

  /// An upper bound for the output, from the frames' headers and the number of their blocks. Throws if a frame is
  /// incomplete, or states a size beyond `limit`.
  private static func sizeMax(of bytes: UnsafeRawBufferPointer, limit: Int) throws(CompressionError) -> Int {
    var rest = bytes
    while !rest.isEmpty {
      try checkMagic(rest)
      let stated = ZSTD_getFrameContentSize(rest.baseAddress, rest.count)
      // -2 and -1 are ZSTD_CONTENTSIZE_ERROR and ZSTD_CONTENTSIZE_UNKNOWN, macros that Swift cannot import.
      guard stated <= limit || stated >= UInt64.max - 1 else { throw CompressionCodec.zstd.exceeded(limit) }
      let count = try checked(ZSTD_findFrameCompressedSize(rest.baseAddress, rest.count))
      rest = UnsafeRawBufferPointer(rebasing: rest[count...])
    }
    return Int(clamping: ZSTD_decompressBound(bytes.baseAddress, bytes.count))
  }

  /// Throws unless the data starts with a frame in the current format or a skippable one. The library also reads
  /// formats from before 2016, which Kafka's clients do not.
  private static func checkMagic(_ bytes: UnsafeRawBufferPointer) throws(CompressionError) {
    let magic = bytes.prefix(4).reversed().reduce(UInt32(0)) { $0 << 8 | UInt32($1) }
    guard bytes.count >= 4, magic == 0xfd2f_b528 || magic & 0xffff_fff0 == 0x184d_2a50 else {
      throw CompressionCodec.zstd.corrupt("there is no frame")
    }
  }

  /// Returns the result of the library's decoder, unless it is an error.
  private static func checked(_ result: Int) throws(CompressionError) -> Int {
    guard ZSTD_isError(result) == 0 else {
      throw CompressionCodec.zstd.corrupt(String(cString: ZSTD_getErrorName(result)))
    }
    return result
  }
}
