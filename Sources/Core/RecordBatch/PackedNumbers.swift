/// Integers that are kept in little memory: those near zero take one byte.
public struct PackedNumbers: Sendable {
  private let bytes: [UInt8]

  /// Packs `numbers`.
  public init(_ numbers: [Int64] = []) {
    var bytes: [UInt8] = []
    if !numbers.isEmpty { bytes.reserveCapacity(Self.capacity(for: numbers.reduce(0) { $0 + Varint.byteCount($1) })) }
    for number in numbers { Varint.append(number, to: &bytes) }
    self.bytes = bytes
  }

  /// Rounds allocations up to a few sizes. Spread over many, thousands of them would each keep a slab mostly empty.
  private static func capacity(for count: Int) -> Int {
    let (step, arrayHeaderBytes) = (128, 32)
    return (arrayHeaderBytes + count + step - 1) / step * step - arrayHeaderBytes
  }

  /// True if there are none.
  public var isEmpty: Bool { bytes.isEmpty }

  /// The first number; nil if there is none.
  public var first: Int64? {
    guard !isEmpty else { return nil }
    return bytes.withUnsafeBytes { bytes in
      var parser = RecordParser(bytes: bytes, position: 0, end: bytes.count)
      return try? parser.varlong()
    }
  }

  /// The numbers, in their order.
  public func unpacked() -> [Int64] {
    bytes.withUnsafeBytes { bytes in
      var parser = RecordParser(bytes: bytes, position: 0, end: bytes.count)
      var numbers: [Int64] = []
      numbers.reserveCapacity(bytes.count)
      while let number = try? parser.varlong() { numbers.append(number) }
      return numbers
    }
  }
}
