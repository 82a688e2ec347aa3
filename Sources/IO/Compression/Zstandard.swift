import CZstd
import RecordBatch

/// Writes Zstandard frames that state their size.
final class ZstdCompressor: @unchecked Sendable {
  private let context: OpaquePointer

  static let pool = ContextPool<ZstdCompressor>()
  /// The default level finds no repetitions that are further apart than this.
  private static let windowBytes = 2 << 20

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

/// The maximum size of a context that is kept for reuse.
private let keptContextBytesMax = 8 << 20

/// Reads Zstandard frames, including concatenated ones, whether or not they state their size.
final class ZstdDecompressor: @unchecked Sendable {
  private let context: OpaquePointer

  static let pool = ContextPool<ZstdDecompressor>()

  /// The maximum window for reading in steps: 8 MiB, which all but the "ultra" levels respect. Without a limit, a frame
  /// of seven bytes could allocate 128 MiB.
  private static let windowLogMax: Int32 = 23

  private init?() {
    guard let made = ZSTD_createDCtx() else { return nil }
    context = made
    ZSTD_DCtx_setParameter(made, ZSTD_d_windowLogMax, Self.windowLogMax)
  }

  deinit { ZSTD_freeDCtx(context) }

  static func decompress(_ bytes: UnsafeRawBufferPointer, limit: Int) throws(CompressionError) -> [UInt8] {
    guard let decompressor = pool.take(ZstdDecompressor.init) else { throw CompressionCodec.zstd.outOfMemory }
    defer { if ZSTD_sizeof_DCtx(decompressor.context) <= keptContextBytesMax { pool.give(decompressor) } }
    try checkMagic(bytes)
    if let size = try decompressor.statedSize(bytes, limit: limit) {
      return try decompressor.decompressAtOnce(bytes, size: size)
    }
    return try decompressor.decompressInSteps(bytes, limit: limit)
  }

  /// Throws unless the data starts with a frame in the current format or a skippable one. The library also reads
  /// formats from before 2016, but does not limit their window.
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

  /// Throws unless the data consists of complete frames in formats that `checkMagic` accepts.
  private static func checkFrames(_ bytes: UnsafeRawBufferPointer) throws(CompressionError) {
    var rest = bytes
    while !rest.isEmpty {
      try checkMagic(rest)
      let size = try checked(ZSTD_findFrameCompressedSize(rest.baseAddress, rest.count))
      rest = UnsafeRawBufferPointer(rebasing: rest[size...])
    }
  }

  /// The output size, if `bytes` is a single frame that states it. Throws immediately if that exceeds the limit.
  private func statedSize(_ bytes: UnsafeRawBufferPointer, limit: Int) throws(CompressionError) -> Int? {
    // -2 and -1 are ZSTD_CONTENTSIZE_ERROR and ZSTD_CONTENTSIZE_UNKNOWN, macros that Swift cannot import.
    let size = ZSTD_getFrameContentSize(bytes.baseAddress, bytes.count)
    guard size != UInt64.max - 1 else { throw CompressionCodec.zstd.corrupt("there is no frame") }
    guard size != UInt64.max else { return nil }
    guard size <= limit else { throw CompressionCodec.zstd.exceeded(limit) }
    return ZSTD_findFrameCompressedSize(bytes.baseAddress, bytes.count) == bytes.count ? Int(size) : nil
  }

  /// Decompresses into a single piece of memory, which needs no window. `size` is the stated size or, failing that, the
  /// limit.
  private func decompressAtOnce(
    _ bytes: UnsafeRawBufferPointer, size: Int, isLimit: Bool = false
  ) throws(CompressionError) -> [UInt8] {
    try .filled(capacity: size) { output throws(CompressionError) in
      let written = ZSTD_decompressDCtx(context, output.baseAddress, size, bytes.baseAddress, bytes.count)
      if isLimit, ZSTD_getErrorCode(written) == ZSTD_error_dstSize_tooSmall {
        throw CompressionCodec.zstd.exceeded(size)
      }
      return try Self.checked(written)
    }
  }

  private func decompressInSteps(_ bytes: UnsafeRawBufferPointer, limit: Int) throws(CompressionError) -> [UInt8] {
    ZSTD_DCtx_reset(context, ZSTD_reset_session_only)
    var output = try OutputBuffer(.zstd, expected: bytes.count * 4, limit: limit)
    var input = ZSTD_inBuffer(src: bytes.baseAddress, size: bytes.count, pos: 0)
    while true {
      let room = try output.spare()
      let before = input.pos
      var step = ZSTD_outBuffer(dst: room.baseAddress, size: room.count, pos: 0)
      let result = ZSTD_decompressStream(context, &step, &input)
      if ZSTD_getErrorCode(result) == ZSTD_error_frameParameter_windowTooLarge {
        try Self.checkFrames(bytes)
        return try decompressAtOnce(bytes, size: limit, isLimit: true)
      }
      let hint = try Self.checked(result)
      try output.advance(by: step.pos)
      if hint == 0 {
        if input.pos == input.size { return output.array }
        try Self.checkMagic(UnsafeRawBufferPointer(rebasing: bytes[input.pos...]))
      }
      guard input.pos > before || step.pos > 0 else {
        throw CompressionCodec.zstd.corrupt("the frame ends too early")
      }
    }
  }
}
