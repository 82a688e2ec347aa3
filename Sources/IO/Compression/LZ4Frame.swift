import CLZ4
import RecordBatch

/// LZ4's frame format. Written with independent blocks, the only kind that Kafka's Java client reads.
final class LZ4Frame: @unchecked Sendable {
  private let context: OpaquePointer

  static let pool = ContextPool<LZ4Frame>()

  private init?() {
    var made: OpaquePointer?
    guard LZ4F_isError(LZ4F_createDecompressionContext(&made, UInt32(LZ4F_VERSION))) == 0, let made else { return nil }
    context = made
  }

  deinit { LZ4F_freeDecompressionContext(context) }

  static func compress(_ bytes: UnsafeRawBufferPointer, level: Int?) throws(CompressionError) -> [UInt8] {
    var preferences = LZ4F_preferences_t()
    // A producer's larger blocks may have found far more repetitions, and its batch must not outgrow a message when
    // compaction writes it again.
    preferences.frameInfo.blockSizeID = bytes.count > 1 << 20 ? LZ4F_max4MB : LZ4F_max64KB
    preferences.frameInfo.blockMode = LZ4F_blockIndependent
    preferences.compressionLevel = Int32(level ?? 0)
    return try .filled(capacity: LZ4F_compressFrameBound(bytes.count, &preferences)) {
      output throws(CompressionError) in
      let written = LZ4F_compressFrame(output.baseAddress, output.count, bytes.baseAddress, bytes.count, &preferences)
      guard LZ4F_isError(written) == 0 else { throw CompressionCodec.lz4.outOfMemory }
      return written
    }
  }

  static func decompress(_ bytes: UnsafeRawBufferPointer, limit: Int) throws(CompressionError) -> [UInt8] {
    guard let frame = pool.take(LZ4Frame.init) else { throw CompressionCodec.lz4.outOfMemory }
    // Discard a context after a corrupt frame, because resetting it does not clear that frame's stated size.
    let output = try frame.decompress(bytes, limit: limit)
    pool.give(frame)
    return output
  }

  private func decompress(_ bytes: UnsafeRawBufferPointer, limit: Int) throws(CompressionError) -> [UInt8] {
    LZ4F_resetDecompressionContext(context)
    let stated = try statedSize(bytes)
    guard stated <= limit else { throw CompressionCodec.lz4.exceeded(limit) }
    var output = try OutputBuffer(.lz4, expected: stated > 0 ? stated : bytes.count * 4, limit: limit)
    var read = 0
    while true {
      let input = UnsafeRawBufferPointer(rebasing: bytes[read...])
      let room = try output.spare()
      var consumed = input.count
      var produced = room.count
      let hint = LZ4F_decompress(context, room.baseAddress, &produced, input.baseAddress, &consumed, nil)
      guard LZ4F_isError(hint) == 0 else {
        // The shared library has only the names of its errors, not their codes.
        let name = String(cString: LZ4F_getErrorName(hint))
        throw name == "ERROR_allocation_failed" ? CompressionCodec.lz4.outOfMemory : CompressionCodec.lz4.corrupt(name)
      }
      read += consumed
      try output.advance(by: produced)
      if hint == 0, read == bytes.count { return output.array }
      guard consumed > 0 || produced > 0 else { throw CompressionCodec.lz4.corrupt("the frame ends too early") }
    }
  }

  /// The size stated by the first frame; 0 if it states none.
  private func statedSize(_ bytes: UnsafeRawBufferPointer) throws(CompressionError) -> Int {
    var information = LZ4F_frameInfo_t()
    var consumed = bytes.count
    let hint = LZ4F_getFrameInfo(context, &information, bytes.baseAddress, &consumed)
    guard LZ4F_isError(hint) == 0 else {
      throw CompressionCodec.lz4.corrupt(String(cString: LZ4F_getErrorName(hint)))
    }
    LZ4F_resetDecompressionContext(context)
    return Int(clamping: information.contentSize)
  }
}
