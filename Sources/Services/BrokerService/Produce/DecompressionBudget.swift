internal import Compression
internal import Model
internal import RecordBatch
internal import Runtime

/// Limits how many bytes one request's compressed records may expand to, so that a small request cannot take much time
/// and memory. Belongs to the code that decompresses them.
///
/// Two kilobytes can expand to 64 MiB. That is allowed for a single batch (`RecordBatchView.decompressedBytesMax`), but
/// not for many in a row, and never on an event loop.
final class DecompressionBudget {
  private let batchBytesMax: Int
  private let bytesMax: Int
  private let timeMax: Duration?
  private var bytes = 0
  private var time = Duration.zero
  private var renewedAt = Instant(0)
  /// True if a batch was not decompressed because it would have exceeded the limit.
  private(set) var isUsedUp = false

  /// The limit on an event loop: usually a millisecond of work, but gzip can take far longer for the same bytes.
  static var quick: DecompressionBudget {
    DecompressionBudget(bytesMax: 1 << 20, batchBytesMax: 1 << 20, timeMax: .milliseconds(5))
  }

  /// The limit for a request with `count` bytes of batches: the maximum for one batch, plus 32 times the request's
  /// size.
  static func request(ofBytes count: Int) -> DecompressionBudget {
    let one = RecordBatchView.decompressedBytesMax
    return DecompressionBudget(bytesMax: one + 32 * count, batchBytesMax: one)
  }

  /// The limit for reading ahead: the first batch whatever its size, then others within 4 MiB.
  static var readAhead: DecompressionBudget {
    DecompressionBudget(bytesMax: 4 << 20, batchBytesMax: RecordBatchView.decompressedBytesMax)
  }

  private init(bytesMax: Int, batchBytesMax: Int, timeMax: Duration? = nil) {
    self.bytesMax = bytesMax
    self.batchBytesMax = batchBytesMax
    self.timeMax = timeMax
  }

  /// False once codecs have had their share of the time.
  var hasTime: Bool { timeMax.map { time < $0 } ?? true }

  /// Runs `work` and counts its time, `if` it uses a codec. Calls may be nested.
  @inline(__always)
  func timed<Outcome, Failure>(if usesCodec: Bool = true, _ work: () throws(Failure) -> Outcome) throws(Failure)
    -> Outcome
  {
    let (before, began) = (time, usesCodec ? monotonicNow() : nil)
    defer { if let began { time = before + (monotonicNow() - began) } }
    return try work()
  }

  /// Prepares for another request. Requests within 10 ms share one budget, or a burst could keep a loop busy.
  func renewed(at now: Instant) -> DecompressionBudget {
    if now - renewedAt >= .milliseconds(10) { (bytes, time, renewedAt) = (0, .zero, now) }
    isUsedUp = false
    return self
  }

  /// Decompresses the records of a batch. Pass it to `RecordBatchView` as the decompressor.
  func open(
    _ codec: CompressionCodec, _ packed: UnsafeRawBufferPointer, _ limit: Int
  ) throws(RecordBatchError) -> [UInt8] {
    let left = bytes == 0 ? max(bytesMax, batchBytesMax) : bytesMax - bytes
    let allowed = min(limit, batchBytesMax, left)
    // A codec may decode a whole block before it finds that there is no room.
    if left <= 0 || !hasTime {
      isUsedUp = true
      throw .decompressionFailed("the batches before it have given \(bytes) bytes")
    }
    do throws(CompressionError) {
      let opened = try timed { () throws(CompressionError) in try codec.decompress(packed, limit: allowed) }
      bytes += opened.count
      return opened
    } catch {
      // A failure may have cost as much.
      bytes += allowed
      if case .exceedsLimit = error.reason, allowed < limit { isUsedUp = true }
      throw RecordBatchError(error)
    }
  }
}
