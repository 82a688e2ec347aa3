/// A number with its own type, so that an offset cannot be passed where an epoch is expected.
public protocol TypedNumber: RawRepresentable, Hashable, Comparable, Sendable, CustomStringConvertible
where RawValue: FixedWidthInteger & Sendable {
  /// Wraps a value that has already been validated.
  init(_ rawValue: RawValue)
}

extension TypedNumber {
  /// Equivalent to `init(_:)`, for `RawRepresentable`.
  public init?(rawValue: RawValue) { self.init(rawValue) }
  /// Orders by number.
  public static func < (lhs: Self, rhs: Self) -> Bool { lhs.rawValue < rhs.rawValue }
  /// The number in decimal.
  public var description: String { "\(rawValue)" }
}

/// The position of a record in its partition, starting at 0. Never negative.
public struct Offset: TypedNumber {
  /// The offset.
  public let rawValue: Int64
  /// Wraps a non-negative offset.
  public init(_ rawValue: Int64) { self.rawValue = rawValue }
  /// The lowest possible offset.
  public static let zero = Offset(0)
  /// The offset `distance` records later.
  public static func + (lhs: Offset, distance: Int64) -> Offset { Offset(lhs.rawValue + distance) }
  /// The offset `distance` records earlier.
  public static func - (lhs: Offset, distance: Int64) -> Offset { Offset(lhs.rawValue - distance) }
  /// The number of records between two offsets.
  public static func - (lhs: Offset, rhs: Offset) -> Int64 { lhs.rawValue - rhs.rawValue }
}

/// The epoch of a partition's leader, higher than that of every previous leader.
public struct LeaderEpoch: TypedNumber {
  /// The number; 0 for the first leader.
  public let rawValue: Int32
  /// Wraps a non-negative number.
  public init(_ rawValue: Int32) { self.rawValue = rawValue }
  /// The epoch of the first leader.
  public static let zero = LeaderEpoch(0)
  /// The epoch of the next leader.
  public var next: LeaderEpoch { LeaderEpoch(rawValue + 1) }
}

/// The version of a partition's state (leader, replicas and in-sync set). The coordinator raises it with every change.
public struct PartitionEpoch: TypedNumber {
  /// The number; 0 for a new partition.
  public let rawValue: Int32
  /// Wraps a non-negative number.
  public init(_ rawValue: Int32) { self.rawValue = rawValue }
  /// The epoch of a new partition.
  public static let zero = PartitionEpoch(0)
  /// The epoch after the next change.
  public var next: PartitionEpoch { PartitionEpoch(rawValue + 1) }
}

/// The epoch of a broker's registration. A restarted process gets a higher one.
public struct BrokerEpoch: TypedNumber {
  /// The metadata offset of the registration.
  public let rawValue: Int64
  /// Wraps an epoch issued by the coordinator.
  public init(_ rawValue: Int64) { self.rawValue = rawValue }
}

/// Identifies a broker within its cluster. Chosen by the operator; at least 1.
public struct BrokerID: TypedNumber {
  /// The number.
  public let rawValue: Int32
  /// Wraps a positive number.
  public init(_ rawValue: Int32) { self.rawValue = rawValue }
}

/// The index of a partition within its topic, starting at 0.
public struct PartitionIndex: TypedNumber {
  /// The number.
  public let rawValue: Int32
  /// Wraps a non-negative number.
  public init(_ rawValue: Int32) { self.rawValue = rawValue }
}

/// Identifies an idempotent producer across the cluster.
public struct ProducerID: TypedNumber {
  /// The number.
  public let rawValue: Int64
  /// Wraps an ID issued by the coordinator.
  public init(_ rawValue: Int64) { self.rawValue = rawValue }

  /// The first ID reserved for the cluster's own writers. The coordinator never issues an ID from here on.
  public static let reservedMin = ProducerID(1 << 62)

  /// The producer ID in batches of an internal writer with this epoch. The highest epoch fences all lower ones.
  public init(ofWriter epoch: Int64) { self.init(Self.reservedMin.rawValue | epoch) }

  /// The epoch of the internal writer that uses this ID; nil for an ordinary producer.
  public var writerEpoch: Int64? { self >= Self.reservedMin ? rawValue & ~Self.reservedMin.rawValue : nil }
}

/// Distinguishes successive incarnations of a producer ID; a higher epoch fences lower ones.
public struct ProducerEpoch: TypedNumber {
  /// The number.
  public let rawValue: Int16
  /// Wraps a non-negative number.
  public init(_ rawValue: Int16) { self.rawValue = rawValue }
}

/// A wall-clock time in milliseconds since the Unix epoch, as stored in records.
public struct Timestamp: TypedNumber {
  /// Milliseconds since 1970-01-01T00:00:00Z.
  public let rawValue: Int64
  /// Wraps milliseconds since the Unix epoch.
  public init(_ rawValue: Int64) { self.rawValue = rawValue }
}

/// A point in time on a monotonic clock, in nanoseconds since an arbitrary origin.
///
/// Cores are given the time; they never read a clock.
public struct Instant: TypedNumber {
  /// Nanoseconds since the clock's origin.
  public let rawValue: Int64
  /// Wraps nanoseconds since the clock's origin.
  public init(_ rawValue: Int64) { self.rawValue = rawValue }
  /// The instant `duration` later, saturating at the maximum.
  public static func + (lhs: Instant, duration: Duration) -> Instant {
    let (sum, overflow) = lhs.rawValue.addingReportingOverflow(duration.nanoseconds)
    return Instant(overflow ? .max : sum)
  }
  /// The time from `rhs` to `lhs`.
  public static func - (lhs: Instant, rhs: Instant) -> Duration { .nanoseconds(lhs.rawValue - rhs.rawValue) }
}

extension Duration {
  /// The attoseconds if they fit into 64 bits (up to about nine seconds). Most durations do, and 128-bit division is
  /// slow.
  private var shortAttoseconds: Int64? {
    let short = Int64(truncatingIfNeeded: attoseconds)
    return Int128(short) == attoseconds ? short : nil
  }

  /// The duration in whole nanoseconds, saturating at the bounds of `Int64` (292 years).
  public var nanoseconds: Int64 {
    if let attoseconds = shortAttoseconds { return attoseconds / 1_000_000_000 }
    return Int64(clamping: attoseconds / 1_000_000_000)
  }
  /// The duration in whole milliseconds, saturating at the bounds of `Int64`.
  public var milliseconds: Int64 {
    if let attoseconds = shortAttoseconds { return attoseconds / 1_000_000_000_000_000 }
    return Int64(clamping: attoseconds / 1_000_000_000_000_000)
  }
}
