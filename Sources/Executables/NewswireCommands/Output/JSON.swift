/// A JSON value. Members keep their order.
enum JSON: Hashable, Sendable {
  case null
  case bool(Bool)
  case integer(Int64)
  case number(Double)
  case string(String)
  case array([JSON])
  case object([Member])

  /// A named value in an object.
  struct Member: Hashable, Sendable {
    let name: String
    let value: JSON
  }

  /// Compact JSON on one line.
  var text: String {
    var text = ""
    write(into: &text, indent: nil)
    return text
  }

  /// Indented JSON, ending with a newline.
  var pretty: String {
    var text = ""
    write(into: &text, indent: 0)
    return text + "\n"
  }

  private func write(into text: inout String, indent: Int?) {
    switch self {
    case .null: text += "null"
    case .bool(let value): text += value ? "true" : "false"
    case .integer(let value): text += "\(value)"
    case .number(let value): text += value.isFinite ? "\(value)" : "null"
    case .string(let value): text += jsonQuoted(value)
    case .array(let elements):
      Self.write(elements, "[", "]", into: &text, indent) { $0.write(into: &$1, indent: $2) }
    case .object(let members):
      Self.write(members, "{", "}", into: &text, indent) { member, text, indent in
        text += jsonQuoted(member.name)
        text += indent == nil ? ":" : ": "
        member.value.write(into: &text, indent: indent)
      }
    }
  }

  private static func write<Part>(
    _ parts: [Part], _ begin: String, _ end: String, into text: inout String, _ indent: Int?,
    _ writePart: (Part, inout String, Int?) -> Void
  ) {
    text += begin
    for (index, part) in parts.enumerated() {
      if index > 0 { text += "," }
      if let indent { text += "\n" + String(repeating: " ", count: indent + 2) }
      writePart(part, &text, indent.map { $0 + 2 })
    }
    if let indent, !parts.isEmpty { text += "\n" + String(repeating: " ", count: indent) }
    text += end
  }
}

extension JSON: ExpressibleByStringLiteral, ExpressibleByArrayLiteral, ExpressibleByDictionaryLiteral {
  init(stringLiteral value: String) { self = .string(value) }
  init(arrayLiteral elements: JSON...) { self = .array(elements) }
  init(dictionaryLiteral elements: (String, JSON)...) {
    self = .object(elements.map { Member(name: $0.0, value: $0.1) })
  }

  init(_ value: String?) { self = value.map { .string($0) } ?? .null }
  init(_ value: (some BinaryInteger)?) { self = value.map { .integer(Int64(clamping: $0)) } ?? .null }
  init(_ value: Double?) { self = value.map { .number($0) } ?? .null }
}

/// A JSON string literal, with quotation marks.
func jsonQuoted(_ text: String) -> String {
  var bytes: [UInt8] = []
  bytes.append(jsonQuoting: text)
  return String(decoding: bytes, as: UTF8.self)
}

extension [UInt8] {
  /// Appends a JSON string literal, with quotation marks.
  mutating func append(jsonQuoting text: String) {
    var text = text
    append(UInt8(ascii: "\""))
    text.withUTF8 { utf8 in
      var (copied, index) = (0, 0)
      while index < utf8.count {
        guard let (escaped, count) = jsonEscape(at: index, of: utf8) else {
          index += 1
          continue
        }
        self += UnsafeBufferPointer(rebasing: utf8[copied..<index])
        for byte in escaped.utf8 { append(byte) }
        index += count
        copied = index
      }
      self += UnsafeBufferPointer(rebasing: utf8[copied...])
    }
    append(UInt8(ascii: "\""))
  }
}

/// What stands in JSON for the character at `index`, and its length in `utf8`; nil if it needs no escape.
@inline(__always)
private func jsonEscape(at index: Int, of utf8: UnsafeBufferPointer<UInt8>) -> (String, count: Int)? {
  switch utf8[index] {
  case UInt8(ascii: "\""): ("\\\"", 1)
  case UInt8(ascii: "\\"): ("\\\\", 1)
  case UInt8(ascii: "\n"): ("\\n", 1)
  case UInt8(ascii: "\r"): ("\\r", 1)
  case UInt8(ascii: "\t"): ("\\t", 1)
  case ..<0x20, 0x7f: ((utf8[index] < 0x10 ? "\\u000" : "\\u00") + String(utf8[index], radix: 16), 1)
  // JavaScript takes these two for the ends of lines.
  case 0xE2 where utf8[index + 1] == 0x80 && utf8[index + 2] == 0xA8: ("\\u2028", 3)
  case 0xE2 where utf8[index + 1] == 0x80 && utf8[index + 2] == 0xA9: ("\\u2029", 3)
  default: nil
  }
}
