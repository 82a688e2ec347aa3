/// A random 128-bit ID that permanently identifies a topic, a cluster or a disk folder.
///
/// The random bits are passed in (`init(random:)`); a core never generates its own.
public struct UUID128: Hashable, Comparable, Sendable, CustomStringConvertible {
  /// The first eight bytes, big-endian.
  public let high: UInt64
  /// The last eight bytes, big-endian.
  public let low: UInt64

  /// Creates a UUID from its bits.
  @inlinable
  public init(high: UInt64, low: UInt64) {
    self.high = high
    self.low = low
  }

  /// Creates a version 4 UUID from random bits supplied by the caller.
  public init(random generator: inout some RandomNumberGenerator) {
    high = (generator.next() & ~0xf000) | 0x4000
    low = (generator.next() & ~(0b11 << 62)) | (0b10 << 62)
  }

  /// Decodes the 16 bytes used on the wire and on disk; nil if there are not exactly 16.
  ///
  /// Every message between brokers contains UUIDs; without inlining, decoding them costs 3% of replication throughput.
  @inlinable
  public init?(bytes: some Collection<UInt8>) {
    guard bytes.count == 16 else { return nil }
    var (high, low) = (UInt64(0), UInt64(0))
    for byte in bytes {
      high = high << 8 | low >> 56
      low = low << 8 | UInt64(byte)
    }
    self.init(high: high, low: low)
  }

  /// Parses the standard 36-character form, in either case; nil for anything else.
  public init?(_ text: String) {
    guard text.utf8.count == 36 else { return nil }
    var (high, low) = (UInt64(0), UInt64(0))
    for (index, byte) in text.utf8.enumerated() {
      if index == 8 || index == 13 || index == 18 || index == 23 {
        guard byte == UInt8(ascii: "-") else { return nil }
        continue
      }
      guard let digit = byte.hexDigitValue else { return nil }
      high = high << 4 | low >> 60
      low = low << 4 | UInt64(digit)
    }
    self.init(high: high, low: low)
  }

  /// The 16 bytes, big-endian.
  public var bytes: [UInt8] {
    (0..<16).map { UInt8(truncatingIfNeeded: ($0 < 8 ? high : low) >> (56 - 8 * ($0 % 8))) }
  }

  /// The standard lowercase form, `8-4-4-4-12`.
  public var description: String {
    String(unsafeUninitializedCapacity: 36) { text in
      var count = 0
      for index in 0..<32 {
        if index == 8 || index == 12 || index == 16 || index == 20 {
          text[count] = UInt8(ascii: "-")
          count += 1
        }
        let digit = UInt8((index < 16 ? high : low) >> (60 - 4 * (index % 16)) & 0xf)
        text[count] = digit < 10 ? UInt8(ascii: "0") + digit : UInt8(ascii: "a") + digit - 10
        count += 1
      }
      return count
    }
  }

  /// Orders by bytes.
  public static func < (lhs: UUID128, rhs: UUID128) -> Bool {
    (lhs.high, lhs.low) < (rhs.high, rhs.low)
  }
}

/// Permanently identifies a topic. A topic recreated under the same name gets a new ID.
public typealias TopicID = UUID128

/// Identifies a partition by its topic's ID, independent of the topic's name.
public struct TopicPartition: Hashable, Comparable, Sendable, CustomStringConvertible {
  /// The topic.
  public let topic: TopicID
  /// The partition's index within the topic.
  public let partition: PartitionIndex

  /// Identifies partition `partition` of `topic`.
  public init(topic: TopicID, partition: PartitionIndex) {
    self.topic = topic
    self.partition = partition
  }

  /// `<uuid>-<partition>`, which is also the name of the replica's folder.
  public var description: String { "\(topic)-\(partition)" }

  /// A hash that is the same in every process. A single word is enough, because topic ids are random.
  public var stableHash: UInt64 { (topic.high ^ topic.low) &+ UInt64(UInt32(bitPattern: partition.rawValue)) }

  /// Hashes `stableHash` alone, as every request looks up its partition.
  public func hash(into hasher: inout Hasher) { hasher.combine(stableHash) }

  /// Orders by topic, then by partition.
  public static func < (lhs: TopicPartition, rhs: TopicPartition) -> Bool {
    (lhs.topic, lhs.partition) < (rhs.topic, rhs.partition)
  }
}
