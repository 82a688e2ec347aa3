/// Base64 with the standard alphabet (RFC 4648).
public enum Base64 {
  private static let alphabet = Array("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/".utf8)

  /// The value of each character; 0xff if it is invalid.
  private static let values: [UInt8] = {
    var values = [UInt8](repeating: 0xff, count: 256)
    for (value, character) in alphabet.enumerated() { values[Int(character)] = UInt8(value) }
    return values
  }()

  /// Encodes bytes. gRPC does without padding.
  public static func encode(_ bytes: [UInt8], isPadded: Bool = false) -> String {
    let (alphabet, paddedCount) = (alphabet, (bytes.count + 2) / 3 * 4)
    return String(unsafeUninitializedCapacity: paddedCount) { text in
      for group in 0..<paddedCount / 4 {
        var bits = 0
        for index in 3 * group..<3 * group + 3 { bits = bits << 8 | (index < bytes.count ? Int(bytes[index]) : 0) }
        for place in 0..<4 { text[4 * group + place] = alphabet[bits &>> (18 - 6 * place) & 0x3f] }
      }
      let count = (bytes.count * 4 + 2) / 3
      for index in count..<paddedCount { text[index] = UInt8(ascii: "=") }
      return isPadded ? paddedCount : count
    }
  }

  /// Decodes a text; nil if it is invalid. Padding is optional but must be correct.
  public static func decode(_ text: UnsafeRawBufferPointer) -> [UInt8]? {
    var length = text.count
    var padding = 0
    while padding < 2, length > 0, text[length - 1] == UInt8(ascii: "=") {
      length -= 1
      padding += 1
    }
    guard length % 4 != 1, padding == 0 || (length + padding) % 4 == 0 else { return nil }
    let (values, groups) = (values, (length + 3) / 4)
    var allValues: UInt8 = 0
    let bytes = [UInt8](unsafeUninitializedCapacity: 3 * groups) { bytes, count in
      for group in 0..<groups {
        var bits = 0
        for index in 4 * group..<4 * group + 4 {
          let value = index < length ? values[Int(text[index])] : 0
          allValues |= value
          bits = bits << 6 | Int(value)
        }
        for place in 0..<3 { bytes[3 * group + place] = UInt8(truncatingIfNeeded: bits &>> (16 - 8 * place)) }
      }
      count = length * 3 / 4
    }
    return allValues == 0xff ? nil : bytes
  }
}
