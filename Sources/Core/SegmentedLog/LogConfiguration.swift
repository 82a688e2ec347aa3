public import Model

/// The parts of a topic's configuration that determine how its logs are segmented and retained.
public struct LogConfiguration: Hashable, Sendable {
  /// The maximum size of a segment (`segment.bytes`).
  public var segmentBytesMax: Int
  /// The maximum age of the active segment (`segment.ms`).
  public var segmentAgeMax: Duration
  /// The approximate number of log bytes per index entry (`index.interval.bytes`).
  public var indexIntervalBytes: Int
  /// The maximum size of a segment's index; reaching it closes the segment.
  public var indexBytesMax: Int
  /// The number of bytes between checkpoints. Recovery after a crash reads about this much.
  public var checkpointBytes: Int
  /// Segments are deleted once their newest record is older than this (`retention.ms`); nil for no limit.
  public var retentionAge: Duration?
  /// The oldest segments are deleted while the remaining ones hold at least this much (`retention.bytes`); nil for no
  /// limit.
  public var retentionBytes: Int?
  /// The compaction rules (`cleanup.policy=compact`); nil if the log is not compacted.
  public var compaction: CompactionRules?

  /// Creates a configuration; defaults are Kafka's.
  public init(
    segmentBytesMax: Int = 1 << 30, segmentAgeMax: Duration = .seconds(7 * 86_400), indexIntervalBytes: Int = 4096,
    indexBytesMax: Int = 10 << 20, checkpointBytes: Int = 64 << 20, retentionAge: Duration? = .seconds(7 * 86_400),
    retentionBytes: Int? = nil, compaction: CompactionRules? = nil
  ) {
    self.segmentBytesMax = min(max(segmentBytesMax, 1), Int(Int32.max))
    self.segmentAgeMax = segmentAgeMax
    self.indexIntervalBytes = max(indexIntervalBytes, 0)
    self.indexBytesMax = max(indexBytesMax, IndexLayout.timeEntryBytes)
    self.checkpointBytes = max(checkpointBytes, 1)
    self.retentionAge = retentionAge
    self.retentionBytes = retentionBytes
    self.compaction = compaction
  }

  /// The age at which the active segment is closed. The minimum compaction lag counts from then, and should end within
  /// the maximum.
  var rollAge: Duration {
    guard let compaction, let lagMax = compaction.lagMax else { return segmentAgeMax }
    return min(max(lagMax - compaction.lagMin, lagMax / 10), segmentAgeMax)
  }
}

/// A log configuration shared in memory by all logs of a topic.
public final class LogRules: Sendable {
  /// The configuration.
  public let configuration: LogConfiguration

  /// Wraps a configuration.
  public init(_ configuration: LogConfiguration) { self.configuration = configuration }
}

extension SegmentedLog {
  /// This log's configuration. Setting it does not affect other logs.
  public var configuration: LogConfiguration {
    get { rules.configuration }
    set { rules = LogRules(newValue) }
  }
}

extension LogConfiguration {
  /// Derives the log configuration from a topic's. Logs that are only compacted have no retention limits.
  public init(_ topic: TopicConfiguration) {
    let retention = topic.cleanupPolicy.deletes ? topic.retention : nil
    // A segment expires with its newest record, so a trickle of writes would keep all others until it is closed.
    let ageMax = retention.map { min(topic.segmentAgeMax, max($0, .seconds(600))) } ?? topic.segmentAgeMax
    self.init(
      segmentBytesMax: topic.segmentBytesMax, segmentAgeMax: ageMax, indexIntervalBytes: topic.indexIntervalBytes,
      retentionAge: retention,
      retentionBytes: topic.cleanupPolicy.deletes ? topic.retentionBytes.map { Int(clamping: $0) } : nil,
      compaction: topic.cleanupPolicy.compacts ? CompactionRules(topic) : nil)
  }
}
