internal import CISAL

/// CRC-32C (Castagnoli), the checksum of record batches and of all of Newswire's own files.
public struct CRC32C: Sendable {
  private var state: UInt32 = ~0

  /// Creates the checksum of an empty input.
  public init() {}

  /// The checksum of `bytes`.
  @inline(__always)
  public static func checksum(of bytes: UnsafeRawBufferPointer) -> UInt32 {
    var checksum = CRC32C()
    checksum.update(bytes)
    return checksum.value
  }

  /// Extends the checksum `before` by `bytes`.
  public static func checksum(of bytes: UnsafeRawBufferPointer, continuing before: UInt32) -> UInt32 {
    var checksum = CRC32C()
    checksum.state = ~before
    checksum.update(bytes)
    return checksum.value
  }

  /// Adds `bytes` to the checksum.
  public mutating func update(_ bytes: UnsafeRawBufferPointer) {
    // The library takes a 32-bit length and only reads, although its parameter is not const.
    var rest = bytes
    while let base = rest.baseAddress, !rest.isEmpty {
      let count = min(rest.count, 1 << 30)
      let start = UnsafeMutablePointer(mutating: base.assumingMemoryBound(to: UInt8.self))
      state = crc32_iscsi(start, Int32(count), state)
      rest = UnsafeRawBufferPointer(rebasing: rest[count...])
    }
  }

  /// The checksum of all bytes added so far.
  public var value: UInt32 { ~state }
}

// A checksum is a polynomial over GF(2), modulo Castagnoli's. Its highest bit is the coefficient of x^0.
extension CRC32C {
  private static let polynomial: UInt32 = 0x82f6_3b78
  /// What 1, 2, 4, ... further bytes multiply a checksum by: x^8, x^16, x^32, ...
  private static let shifts = Array(sequence(first: UInt32(1) << 23) { product($0, $0) }.prefix(Int.bitWidth))

  /// The checksum of two consecutive pieces, from the checksum of each and the size of the second in bytes.
  public static func combine(_ first: UInt32, _ second: UInt32, secondCount: Int) -> UInt32 {
    var (shifted, rest) = (first, secondCount)
    while rest > 0 {
      shifted = product(shifted, shifts[rest.trailingZeroBitCount])
      rest &= rest - 1
    }
    return shifted ^ second
  }

  /// Which of `count` bytes has a flipped bit, given the XOR of their checksum and the expected one; nil if no single bit
  /// explains it. Other damage passes for such a bit with a chance of `8 * count` in 2^32.
  public static func flippedByte(among count: Int, difference: UInt32) -> Int? {
    // What the last bit changes. Each earlier one has gone through the register once more.
    var change = polynomial
    for bit in 0..<8 * count {
      if change == difference { return count - 1 - bit / 8 }
      change = timesX(change)
    }
    return nil
  }

  private static func timesX(_ value: UInt32) -> UInt32 { value >> 1 ^ (value & 1) * polynomial }

  private static func product(_ a: UInt32, _ b: UInt32) -> UInt32 {
    (0..<UInt32(32)).reduce(0) { sum, bit in timesX(sum) ^ (a >> bit & 1) * b }
  }
}
