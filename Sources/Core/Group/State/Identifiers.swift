public import Model

/// A name chosen by a client. Compared byte by byte, without Unicode normalization.
public protocol ClientChosenName: Hashable, Comparable, Sendable, CustomStringConvertible {}

extension ClientChosenName {
  /// True if the bytes are the same.
  public static func == (lhs: Self, rhs: Self) -> Bool { lhs.description.compareBytes(with: rhs.description) == 0 }

  /// Orders by bytes.
  public static func < (lhs: Self, rhs: Self) -> Bool { lhs.description.compareBytes(with: rhs.description) < 0 }

  /// Hashes the bytes.
  public func hash(into hasher: inout Hasher) {
    var text = description
    text.withUTF8 { hasher.combine(bytes: UnsafeRawBufferPointer($0)) }
    hasher.combine(UInt8(0xff))
  }

  static func check(_ text: String, _ field: String, bytesMax: Int) throws(Refusal) {
    guard !text.isEmpty, text.utf8.count <= bytesMax, !text.utf8.contains(0) else {
      throw Refusal(
        .invalidRequest, "\(field) has \(text.utf8.count) bytes; 1 to \(bytesMax) are allowed, none of them 0",
        field: field)
    }
  }
}

/// The name of a consumer group: 1 to 255 bytes.
public struct GroupID: ClientChosenName {
  /// The name as text.
  public let description: String

  /// Validates `text`.
  public init(_ text: String) throws(Refusal) {
    try Self.check(text, "group", bytesMax: 255)
    description = text
  }
}

/// The ID of a group member, chosen by the member itself: 1 to 64 bytes.
public struct MemberID: ClientChosenName {
  /// The ID as text.
  public let description: String

  /// Validates `text`.
  public init(_ text: String) throws(Refusal) {
    try Self.check(text, "member_id", bytesMax: 64)
    description = text
  }
}

/// The name of a static member, which is stable across restarts: 1 to 255 bytes.
public struct InstanceID: ClientChosenName {
  /// The name as text.
  public let description: String

  /// Validates `text`.
  public init(_ text: String) throws(Refusal) {
    try Self.check(text, "instance_id", bytesMax: 255)
    description = text
  }
}

/// The version of a group's target assignment. Increases whenever the group is rebalanced.
public struct GroupEpoch: TypedNumber {
  /// The number; 0 before the first member joins.
  public let rawValue: Int32
  /// Wraps a non-negative number.
  public init(_ rawValue: Int32) { self.rawValue = rawValue }
  /// The epoch of a group that has never had a member.
  public static let zero = GroupEpoch(0)
  /// The epoch after the next change. A member that keeps joining can use up the numbers, which then begin again.
  public var next: GroupEpoch { GroupEpoch(rawValue == .max ? 1 : rawValue + 1) }
}

/// The latest group epoch that a member has reached, by giving up all partitions that the epoch's assignment takes from
/// it.
public struct MemberEpoch: TypedNumber {
  /// The number; 0 for a member that has not reached any epoch.
  public let rawValue: Int32
  /// Wraps a non-negative number.
  public init(_ rawValue: Int32) { self.rawValue = rawValue }
  /// The epoch of a joining member.
  public static let zero = MemberEpoch(0)
}

/// Identifies a write by a shard's owner. Increases in log order.
public struct WriteID: TypedNumber {
  /// The number; 1 for the first write.
  public let rawValue: UInt64
  /// Wraps an ID issued by the shard.
  public init(_ rawValue: UInt64) { self.rawValue = rawValue }
}
