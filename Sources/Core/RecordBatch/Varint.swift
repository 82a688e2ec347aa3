/// Zigzag-encoded variable-length integers, as used in records.
enum Varint {
  /// Zigzag encoding: small numbers of either sign become small positive ones.
  static func unsigned(_ value: Int64) -> UInt64 { UInt64(bitPattern: (value << 1) ^ (value >> 63)) }

  static func signed(_ value: UInt64) -> Int64 { Int64(bitPattern: value >> 1 ^ (0 &- (value & 1))) }

  static func append(_ value: Int64, to bytes: inout [UInt8]) {
    var rest = unsigned(value)
    while rest >= 0x80 {
      bytes.append(UInt8(truncatingIfNeeded: rest) | 0x80)
      rest >>= 7
    }
    bytes.append(UInt8(rest))
  }

  @inline(__always)
  static func byteCount(_ value: Int64) -> Int {
    let rest = unsigned(value)
    if rest < 1 << 7 { return 1 }
    if rest < 1 << 14 { return 2 }
    return (rest.bitWidth - rest.leadingZeroBitCount + 6) / 7
  }
}

/// Parses the fields of a record, checking the bounds at every step.
///
/// Everything that changes the position is inlined, so that it stays in a register. It never passes `end`, so adding to
/// it cannot overflow.
struct RecordParser {
  let bytes: UnsafeRawBufferPointer
  var position: Int
  /// The position at which the parser must stop.
  var end: Int

  /// The number of bytes up to `end`.
  var left: Int { end &- position }

  /// Reads an integer of at most 32 bits (up to 5 bytes).
  @inline(__always)
  mutating func varint() throws(RecordFault) -> Int32 {
    let value = try unsigned(bytesMax: 5)
    guard value <= UInt64(UInt32.max) else { throw .overlongNumber }
    return Int32(truncatingIfNeeded: Varint.signed(value))
  }

  /// Reads an integer of at most 64 bits (up to 10 bytes).
  @inline(__always)
  mutating func varlong() throws(RecordFault) -> Int64 { Varint.signed(try unsigned(bytesMax: 10)) }

  /// Every record has at least six numbers, and nearly all of them fit into one or two bytes.
  @inline(__always)
  private mutating func unsigned(bytesMax: Int) throws(RecordFault) -> UInt64 {
    let first = UInt64(try byte())
    if first < 0x80 { return first }
    let second = UInt64(try byte())
    if second < 0x80 { return first & 0x7f | second << 7 }
    let (rest, next) = try Self.rest(of: self, bytesMax: bytesMax)
    position = next
    return first & 0x7f | (second & 0x7f) << 7 | rest
  }

  /// What a number's third and later bytes add to it, and the position after them.
  @inline(never)
  private static func rest(of parser: consuming Self, bytesMax: Int) throws(RecordFault) -> (UInt64, next: Int) {
    var value: UInt64 = 0
    for index in 2..<bytesMax {
      let byte = try parser.byte()
      // The tenth byte holds only one bit.
      guard index < 9 || byte <= 1 else { throw .overlongNumber }
      value |= UInt64(byte & 0x7f) &<< UInt64(7 * index)
      if byte < 0x80 { return (value, parser.position) }
    }
    throw .overlongNumber
  }

  @inline(__always)
  mutating func byte() throws(RecordFault) -> UInt8 {
    guard position < end else { throw .cutShort }
    defer { position &+= 1 }
    return bytes[position]
  }

  /// Reads a length-prefixed byte string and returns its range; nil for null (length -1).
  @inline(__always)
  mutating func run() throws(RecordFault) -> Range<Int>? {
    let length = try varint()
    return length == -1 ? nil : try skip(length)
  }

  /// Skips as many bytes as a record states, and returns their range.
  @inline(__always)
  mutating func skip(_ length: Int32) throws(RecordFault) -> Range<Int> {
    guard length >= 0 else { throw .impossibleLength(Int64(length)) }
    guard Int(length) <= left else { throw .cutShort }
    let start = position
    position &+= Int(length)
    return Range(uncheckedBounds: (start, position))
  }
}

extension RecordFault: Error {}
