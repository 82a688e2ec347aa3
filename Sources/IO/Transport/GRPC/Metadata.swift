import Model

/// The metadata of a call: an ordered list of names and values, in which names may repeat.
///
/// Names are in lower case. Names ending in `-bin` have binary values, which are sent as base64; all others have
/// printable ASCII. Names reserved by HTTP/2 and gRPC are not included.
public struct Metadata: Hashable, Sendable {
  /// A value, whose type depends on its name.
  public enum Value: Hashable, Sendable {
    /// The value of a name without the suffix `-bin`.
    case text(String)
    /// The value of a name ending in `-bin`.
    case binary([UInt8])
  }

  /// A name with its value.
  public struct Entry: Hashable, Sendable {
    /// The name, in lower case.
    public let key: String
    /// The value.
    public let value: Value
  }

  /// All entries, in order.
  public private(set) var all: [Entry] = []

  /// Creates empty metadata.
  public init() {}

  /// True if there are no entries.
  public var isEmpty: Bool { all.isEmpty }

  /// The first text value for `key`.
  public func first(_ key: String) -> String? {
    for entry in all where entry.key == key {
      if case .text(let text) = entry.value { return text }
    }
    return nil
  }

  /// The first binary value for `key`, which must end in `-bin`.
  public func firstBinary(_ key: String) -> [UInt8]? {
    for entry in all where entry.key == key {
      if case .binary(let bytes) = entry.value { return bytes }
    }
    return nil
  }

  /// Adds a text value. `key` must be valid and not end in `-bin`. Characters other than printable ASCII become `?`.
  public mutating func add(_ key: String, _ text: String) {
    precondition(Self.isValidKey(key) && !Self.isBinary(key), "not a metadata name for text: \(key)")
    all.append(Entry(key: key, value: .text(Self.printable(text))))
  }

  /// Adds a binary value. `key` must be valid and end in `-bin`.
  public mutating func add(_ key: String, binary bytes: [UInt8]) {
    precondition(Self.isValidKey(key) && Self.isBinary(key), "not a metadata name for bytes: \(key)")
    all.append(Entry(key: key, value: .binary(bytes)))
  }

  /// Appends all entries of `other`.
  public mutating func add(_ other: Metadata) {
    all.append(contentsOf: other.all)
  }

  /// True for valid names: non-empty, made of `a-z 0-9 - _ .`, and not reserved by HTTP/2 or gRPC.
  public static func isValidKey(_ key: String) -> Bool {
    !key.isEmpty && key.utf8.allSatisfy(isKeyByte) && !isReserved(key)
  }

  /// True if values for `key` are binary.
  public static func isBinary(_ key: String) -> Bool { key.utf8.suffix(4).elementsEqual("-bin".utf8) }

  /// True for names reserved by the protocol, which are never passed to handlers.
  static func isReserved(_ key: String) -> Bool {
    switch key {
    case "connection", "content-length", "content-type", "host", "keep-alive", "proxy-connection", "te", "trailer",
      "transfer-encoding", "upgrade":
      true
    default: key.utf8.first == UInt8(ascii: ":") || key.utf8.starts(with: "grpc-".utf8)
    }
  }

  private static let protocolPrefix = Array("grpc-".utf8)

  private static func isKeyByte(_ byte: UInt8) -> Bool {
    switch byte {
    case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "0")...UInt8(ascii: "9"), UInt8(ascii: "-"),
      UInt8(ascii: "_"), UInt8(ascii: "."):
      true
    default: false
    }
  }

  private static func printable(_ text: String) -> String {
    if text.utf8.allSatisfy({ (0x20...0x7e).contains($0) }) { return text }
    return String(text.unicodeScalars.map { (0x20...0x7e).contains($0.value) ? Character($0) : "?" })
  }
}

extension Metadata {
  /// Adds a received header. Ignores reserved names. Splits `-bin` values at commas, because proxies may have joined
  /// them.
  mutating func receive(wireName: UnsafeRawBufferPointer, wireValue: UnsafeRawBufferPointer) throws(Status) {
    guard wireName.first != UInt8(ascii: ":"), !wireName.starts(with: Self.protocolPrefix) else { return }
    let name = String(decoding: wireName, as: UTF8.self)
    guard !Self.isReserved(name) else { return }
    guard Self.isBinary(name) else {
      all.append(Entry(key: name, value: .text(Self.printable(String(decoding: wireValue, as: UTF8.self)))))
      return
    }
    for part in wireValue.split(separator: UInt8(ascii: ","), omittingEmptySubsequences: false) {
      guard let bytes = Base64.decode(UnsafeRawBufferPointer(rebasing: part)) else {
        throw Status(.internal, "the metadata value of \(name) is not base64")
      }
      all.append(Entry(key: name, value: .binary(bytes)))
    }
  }
}

extension Metadata.Entry {
  /// The value as sent in a header.
  var wireValue: String {
    switch value {
    case .text(let text): text
    case .binary(let bytes): Base64.encode(bytes)
    }
  }
}
