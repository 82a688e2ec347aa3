/// A topic's validated configuration, in the types a broker works with: the defaults, overridden by the topic's own
/// settings.
public struct TopicConfiguration: Hashable, Sendable {
  /// What happens to old records.
  public enum CleanupPolicy: Hashable, Sendable {
    /// Segments are deleted by age and size.
    case delete
    /// Only the latest record of each key is kept.
    case compact
    /// Both of the above.
    case compactAndDelete

    /// True if segments are deleted by age and size.
    public var deletes: Bool { self != .compact }
    /// True if older records of a key are removed.
    public var compacts: Bool { self != .delete }
  }

  /// How the broker compresses batches that it builds itself.
  public enum Compression: String, Hashable, Sendable {
    case producer, uncompressed, gzip, snappy, lz4, zstd
  }

  /// Which clock provides the records' timestamps.
  public enum TimestampType: String, Hashable, Sendable {
    /// The producer's.
    case createTime = "CreateTime"
    /// The broker's, at the time of the append.
    case logAppendTime = "LogAppendTime"
  }

  /// When a record counts as durable.
  public enum Flush: String, Hashable, Sendable {
    /// After fdatasync.
    case disk
    /// Once it has been passed to the operating system.
    case os
  }

  /// All settings. Shared in memory by all partitions of the topic.
  private struct Values: Hashable, Sendable {
    let cleanupPolicy: CleanupPolicy
    let compression: Compression
    let deleteRetention: Duration
    let flush: Flush
    let indexIntervalBytes: Int
    let compactionLagMax: Duration?
    let compactionLagMin: Duration
    let messageBytesMax: Int
    let timestampType: TimestampType
    let cleanableDirtyRatioMin: Double
    let insyncReplicasMin: Int?
    let retentionBytes: Int64?
    let retention: Duration?
    let segmentBytesMax: Int
    let segmentAgeMax: Duration
    let objection: String?

    init(checked: [TopicConfigurationKey: String], objection: String?) {
      func text(_ key: TopicConfigurationKey) -> String { checked[key] ?? key.entry.defaultValue }
      func number(_ key: TopicConfigurationKey) -> Int64? { Int64(text(key)).flatMap { $0 < 0 ? nil : $0 } }
      func bytes(_ key: TopicConfigurationKey) -> Int { Int(number(key) ?? .max) }
      // Kafka's users write the largest number for "never". 292 years are as good, and fit into nanoseconds.
      func duration(_ key: TopicConfigurationKey) -> Duration? {
        number(key).map { .milliseconds(min($0, .max / 1_000_000)) }
      }

      cleanupPolicy =
        switch Set(words(text(.cleanupPolicy))) {
        case ["compact"]: .compact
        case ["delete"]: .delete
        default: .compactAndDelete
        }
      compression = Compression(rawValue: text(.compressionType)) ?? .producer
      deleteRetention = duration(.deleteRetention) ?? .zero
      flush = Flush(rawValue: text(.flush)) ?? .disk
      indexIntervalBytes = bytes(.indexIntervalBytes)
      compactionLagMax = duration(.maxCompactionLag)
      compactionLagMin = duration(.minCompactionLag) ?? .zero
      messageBytesMax = min(bytes(.maxMessageBytes), TopicConfiguration.messageBytesLimit)
      timestampType = TimestampType(rawValue: text(.messageTimestampType)) ?? .createTime
      cleanableDirtyRatioMin = Double(text(.minCleanableDirtyRatio)) ?? 0.5
      insyncReplicasMin = number(.minInsyncReplicas).map { Int($0) }
      retentionBytes = number(.retentionBytes)
      retention = duration(.retention)
      segmentBytesMax = bytes(.segmentBytes)
      segmentAgeMax = duration(.segmentAge) ?? .zero
      self.objection = objection
    }
  }

  private final class Settings: Sendable {
    let values: Values
    init(_ values: Values) { self.values = values }
  }

  private let settings: Settings

  /// What happens to old records.
  public var cleanupPolicy: CleanupPolicy { settings.values.cleanupPolicy }
  /// How the broker compresses batches that it builds itself.
  public var compression: Compression { settings.values.compression }
  /// How long a compacted topic keeps tombstones.
  public var deleteRetention: Duration { settings.values.deleteRetention }
  /// When a record counts as durable.
  public var flush: Flush { settings.values.flush }
  /// The number of log bytes between two entries of the offset index.
  public var indexIntervalBytes: Int { settings.values.indexIntervalBytes }
  /// The maximum time before a record is compacted; nil for no limit.
  public var compactionLagMax: Duration? { settings.values.compactionLagMax }
  /// The minimum time before a record may be compacted.
  public var compactionLagMin: Duration { settings.values.compactionLagMin }
  /// The maximum size of a record or record batch. Leaves room for the other fields in a 4 MiB message, for both
  /// producers and consumers.
  public static let messageBytesLimit = (4 << 20) - (64 << 10)
  /// The maximum number of headers in a record. Each takes a few more bytes in a message than in a batch.
  public static let headersMax = 10_000
  /// The largest record batch that the topic accepts.
  public var messageBytesMax: Int { settings.values.messageBytesMax }
  /// Which clock provides the records' timestamps.
  public var timestampType: TimestampType { settings.values.timestampType }
  /// The fraction of the log that must be dirty before compaction starts.
  public var cleanableDirtyRatioMin: Double { settings.values.cleanableDirtyRatioMin }
  /// The number of replicas that must hold a record before acks=all is answered; nil for a majority.
  public var insyncReplicasMin: Int? { settings.values.insyncReplicasMin }
  /// The maximum size of a partition; nil for no limit.
  public var retentionBytes: Int64? { settings.values.retentionBytes }
  /// How long records are kept; nil for no limit.
  public var retention: Duration? { settings.values.retention }
  /// The size at which a segment is rolled.
  public var segmentBytesMax: Int { settings.values.segmentBytesMax }
  /// The age at which a segment is rolled.
  public var segmentAgeMax: Duration { settings.values.segmentAgeMax }
  /// Why this version would have refused the settings, and so puts off retention and compaction; nil if it would not.
  public var objection: String? { settings.values.objection }

  /// The configuration of a topic without settings of its own.
  public static let `default` = TopicConfiguration(checked: [:])

  /// Validates the topic's own settings. Refuses the first one, in key order, that is unknown or out of range.
  public init(overrides: [String: String]) throws(Refusal) {
    var checked: [TopicConfigurationKey: String] = [:]
    for (name, value) in overrides.sorted(by: { $0.key < $1.key }) {
      let key = try TopicConfigurationKey(named: name, field: name)
      try key.check(value)
      checked[key] = value
    }
    self.init(checked: checked)
    if let longest = compactionLagMax, longest < compactionLagMin {
      throw Refusal(
        .invalidConfiguration,
        """
        \(TopicConfigurationKey.minCompactionLag) = \(compactionLagMin.milliseconds) is more than \
        \(TopicConfigurationKey.maxCompactionLag) = \(longest.milliseconds)
        """, field: TopicConfigurationKey.minCompactionLag.rawValue)
    }
  }

  /// Takes settings that a coordinator has accepted, which may be of a later version.
  ///
  /// If this version would refuse some, it goes by the others, but puts off retention and compaction: the
  /// refused ones may be what keeps the records.
  public init(accepted overrides: [String: String]) {
    do {
      self = try TopicConfiguration(overrides: overrides)
    } catch {
      var checked: [TopicConfigurationKey: String] = [:]
      for (name, value) in overrides {
        if let key = TopicConfigurationKey(rawValue: name), key.entry.kind.takes(value) { checked[key] = value }
      }
      for key in [TopicConfigurationKey.retention, .retentionBytes] { checked[key] = "-1" }
      for key in [TopicConfigurationKey.minCompactionLag, .maxCompactionLag] { checked[key] = "\(Int64.max)" }
      self = TopicConfiguration(checked: checked, objection: error.message)
    }
  }

  private init(checked: [TopicConfigurationKey: String], objection: String? = nil) {
    settings = Settings(Values(checked: checked, objection: objection))
  }

  /// Compares the settings, with a fast path for shared storage.
  public static func == (left: TopicConfiguration, right: TopicConfiguration) -> Bool {
    left.settings === right.settings || left.settings.values == right.settings.values
  }

  /// Hashes the settings.
  public func hash(into hasher: inout Hasher) { settings.values.hash(into: &hasher) }

  /// The number of in-sync replicas required for a write with acks=all, given the partition's replication factor.
  ///
  /// Never more than the number of replicas, so the topic stays writable while all of them are alive.
  public func insyncReplicasMin(replicationFactor: Int) -> Int {
    min(insyncReplicasMin ?? replicationFactor / 2 + 1, max(replicationFactor, 1))
  }
}

extension TopicConfigurationKey {
  /// Throws a refusal if this key does not accept `value`, naming the key, the value and what is allowed.
  public func check(_ value: String) throws(Refusal) {
    guard entry.kind.takes(value) else {
      throw Refusal(
        .invalidConfiguration,
        "\(self) = \"\(value.cut(toBytes: 100))\" is not allowed; it takes \(entry.kind.description)",
        metadata: ["key": rawValue, "allowed": entry.kind.description], field: rawValue)
    }
  }
}

extension TopicConfigurationKey.Kind {
  fileprivate func takes(_ value: String) -> Bool {
    switch self {
    case .integer(let range, let unlimited):
      guard let number = Int64(value) else { return false }
      return range.contains(number) || unlimited && number == -1
    case .decimal(let range):
      guard let number = Double(value) else { return false }
      return range.contains(number)
    case .choice(let allowed): return allowed.contains(value)
    case .choices(let allowed):
      let chosen = words(value)
      return chosen.allSatisfy(allowed.contains) && Set(chosen).count == chosen.count
    case .integerOrWord(let range, let word):
      return value == word || Int64(value).map(range.contains) == true
    }
  }
}

private func words(_ list: String) -> [String] {
  list.split(separator: ",", omittingEmptySubsequences: false).map { part in
    String(part.drop { $0 == " " }.reversed().drop { $0 == " " }.reversed())
  }
}
