internal import NewswireClient

/// Record values: slices of one block of letters that compresses about as well as text.
struct Values: @unchecked Sendable {
  private let block: UnsafeMutableRawBufferPointer
  private let count: Int
  /// The number of places at which a value can begin; a power of two.
  private let startsCount: Int

  /// Creates the values for the producers of a measurement.
  init(for options: BenchOptions) {
    self.init(count: options.recordBytes, areCompressed: options.producing.compression != .none)
  }

  /// Creates values of `count` bytes. The block is never freed.
  ///
  /// It is small enough for the processor's cache, so that reading a value costs no more than if it had just been
  /// created. If the values `areCompressed`, it is larger than a batch instead, so that a codec finds no repetition.
  init(count: Int, areCompressed: Bool = false) {
    self.count = count
    startsCount = areCompressed ? 16 << 20 : 256 << 10
    block = .allocate(byteCount: count + startsCount, alignment: 16)
    var state: UInt64 = 0x9e37_79b9_7f4a_7c15
    for index in block.indices {
      state ^= state << 13
      state ^= state >> 7
      state ^= state << 17
      block[index] = UInt8(ascii: "a") + UInt8((state >> 20) & 15)
    }
  }

  /// The value of the record with this number.
  subscript(_ number: Int64) -> UnsafeRawBufferPointer {
    let start = Int(truncatingIfNeeded: number &* Int64(count | 1)) & (startsCount - 1)
    return UnsafeRawBufferPointer(rebasing: block[start..<start + count])
  }
}
