/// A topic setting that users can change. `entry` describes each one.
public enum TopicConfigurationKey: String, CaseIterable, Sendable, CustomStringConvertible {
  case cleanupPolicy = "cleanup.policy"
  case compressionType = "compression.type"
  case deleteRetention = "delete.retention.ms"
  case flush = "flush"
  case indexIntervalBytes = "index.interval.bytes"
  case maxCompactionLag = "max.compaction.lag.ms"
  case maxMessageBytes = "max.message.bytes"
  case messageTimestampType = "message.timestamp.type"
  case minCleanableDirtyRatio = "min.cleanable.dirty.ratio"
  case minCompactionLag = "min.compaction.lag.ms"
  case minInsyncReplicas = "min.insync.replicas"
  case retentionBytes = "retention.bytes"
  case retention = "retention.ms"
  case segmentBytes = "segment.bytes"
  case segmentAge = "segment.ms"

  /// The name as users write it.
  public var description: String { rawValue }

  /// The setting called `name`. Refuses an unknown one with `INVALID_CONFIGURATION` for `field`, and lists the known ones.
  public init(named name: String, field: String) throws(Refusal) {
    guard let key = Self(rawValue: name) else {
      let known = Self.allCases.map(\.rawValue).joined(separator: ", ")
      throw Refusal(
        .invalidConfiguration, "there is no topic configuration \"\(name.cut(toBytes: 100))\", only \(known)",
        field: field)
    }
    self = key
  }
}

extension TopicConfigurationKey {
  /// The values that a key accepts.
  public enum Kind: Hashable, Sendable {
    /// An integer; with `unlimited`, `-1` means no limit.
    case integer(ClosedRange<Int64>, unlimited: Bool = false)
    /// A decimal number.
    case decimal(ClosedRange<Double>)
    /// One of these words.
    case choice([String])
    /// One or more of these words, separated by commas.
    case choices([String])
    /// An integer, or this word.
    case integerOrWord(ClosedRange<Int64>, String)

    /// The allowed values in words, for error messages and documentation.
    public var description: String {
      switch self {
      case .integer(let range, unlimited: false): "\(range.lowerBound) to \(range.upperBound)"
      case .integer(let range, unlimited: true): "\(range.lowerBound) to \(range.upperBound), or -1 for no limit"
      case .decimal(let range): "\(range.lowerBound) to \(range.upperBound)"
      case .choice(let words): "one of \(words.joined(separator: ", "))"
      case .choices(let words): "one or more of \(words.joined(separator: ", ")), separated by commas"
      case .integerOrWord(let range, let word): "\(range.lowerBound) to \(range.upperBound), or \(word)"
      }
    }
  }

  /// The description of one setting.
  public struct Entry: Hashable, Sendable {
    /// The values it accepts.
    public let kind: Kind
    /// The unit ("bytes", "milliseconds"); nil if it has none.
    public let unit: String?
    /// The value for a topic that does not set it.
    public let defaultValue: String
    /// What it does, described for users.
    public let meaning: String
  }

  /// The table entry for this key.
  public var entry: Entry {
    switch self {
    case .cleanupPolicy:
      Entry(
        kind: .choices(["delete", "compact"]), unit: nil, defaultValue: "delete",
        meaning: "how old records are removed: delete by age and size, or compact to the latest record of each key")
    case .compressionType:
      Entry(
        kind: .choice(["producer", "uncompressed", "gzip", "snappy", "lz4", "zstd"]), unit: nil,
        defaultValue: "producer",
        meaning: "the compression of stored record batches; producer: as the producer sent them")
    case .deleteRetention:
      Entry(
        kind: .integer(0...Int64.max), unit: "milliseconds", defaultValue: "86400000",
        meaning: "how long a compacted topic keeps tombstones, so that slow consumers see the deletions")
    case .flush:
      Entry(
        kind: .choice(["disk", "os"]), unit: nil, defaultValue: "disk",
        meaning: "disk: records are synced to disk before acks=all is answered; os: later, in the background")
    case .indexIntervalBytes:
      Entry(
        kind: .integer(128...Int64(Int32.max)), unit: "bytes", defaultValue: "4096",
        meaning: "how many bytes of the log one entry of the offset index covers")
    case .maxCompactionLag:
      Entry(
        kind: .integer(1...Int64.max, unlimited: true), unit: "milliseconds", defaultValue: "-1",
        meaning: "the longest time that a record may remain uncompacted")
    case .maxMessageBytes:
      Entry(
        kind: .integer(1024...104_857_600), unit: "bytes", defaultValue: "1048588",
        meaning: "the size of the largest record batch that the topic accepts; 4128768 at most, whatever is set")
    case .messageTimestampType:
      Entry(
        kind: .choice(["CreateTime", "LogAppendTime"]), unit: nil, defaultValue: "CreateTime",
        meaning: "the clock that stamps records: the producer's, or the broker's on append")
    case .minCleanableDirtyRatio:
      Entry(
        kind: .decimal(0...1), unit: nil, defaultValue: "0.5",
        meaning: "the uncompacted share of the log at which compaction starts")
    case .minCompactionLag:
      Entry(
        kind: .integer(0...Int64.max), unit: "milliseconds", defaultValue: "0",
        meaning: "the shortest time before a record may be compacted")
    case .minInsyncReplicas:
      Entry(
        kind: .integerOrWord(1...Int64(Int16.max), "majority"), unit: "replicas", defaultValue: "majority",
        meaning: "how many replicas must hold a record before acks=all is answered; all, if there are fewer")
    case .retentionBytes:
      Entry(
        kind: .integer(0...Int64.max, unlimited: true), unit: "bytes", defaultValue: "-1",
        meaning: "the size at which a partition's oldest segments are deleted")
    case .retention:
      Entry(
        kind: .integer(0...Int64.max, unlimited: true), unit: "milliseconds", defaultValue: "604800000",
        meaning: "how long records are kept before their segment is deleted")
    case .segmentBytes:
      Entry(
        kind: .integer(1024...Int64(Int32.max)), unit: "bytes", defaultValue: "1073741824",
        meaning: "the size at which the log starts a new segment file; a larger batch gets one of its own")
    case .segmentAge:
      Entry(
        kind: .integer(1...Int64.max), unit: "milliseconds", defaultValue: "604800000",
        meaning:
          "the age at which the log starts a new segment file; retention.ms can shorten it, to no less than 10 min"
      )
    }
  }
}
