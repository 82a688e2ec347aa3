/// A validated topic name: 1 to 249 characters from `a-z A-Z 0-9 . _ -`, except `.` and `..`.
///
/// Names that start with `__` are reserved for the cluster.
public struct TopicName: Hashable, Comparable, Sendable, CustomStringConvertible {
  /// The name as text.
  public let description: String

  /// The maximum length, as in Kafka.
  public static let lengthMax = 249

  /// Validates `text`. The error explains the problem to the user.
  public init(_ text: String) throws(InvalidName) {
    guard !text.isEmpty else { throw InvalidName(reason: "the topic name is empty") }
    guard text.utf8.count <= Self.lengthMax else {
      throw InvalidName(reason: "the topic name has \(text.utf8.count) bytes; at most \(Self.lengthMax) are allowed")
    }
    guard text != ".", text != ".." else { throw InvalidName(reason: "a topic cannot be called \"\(text)\"") }
    guard text.utf8.allSatisfy(isNameByte) else {
      throw InvalidName(
        reason: "the topic name contains a character other than a-z, A-Z, 0-9, '.', '_' and '-'")
    }
    description = text
  }

  /// True for the cluster's internal topics, such as `__consumer_offsets`.
  public var isInternal: Bool { description.utf8.starts(with: "__".utf8) }

  /// Orders by UTF-8 bytes.
  public static func < (lhs: TopicName, rhs: TopicName) -> Bool {
    lhs.description.compareBytes(with: rhs.description) < 0
  }
}

/// The error for an invalid name.
public struct InvalidName: Error, Hashable, Sendable {
  /// What is wrong, described for users.
  public let reason: String
  /// Creates an error with this reason.
  public init(reason: String) { self.reason = reason }
}

func isNameByte(_ byte: UInt8) -> Bool {
  switch byte {
  case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "A")...UInt8(ascii: "Z"),
    UInt8(ascii: "0")...UInt8(ascii: "9"), UInt8(ascii: "."), UInt8(ascii: "_"), UInt8(ascii: "-"):
    return true
  default: return false
  }
}
