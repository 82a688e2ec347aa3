public import ClusterMetadata
public import Group
public import Model
public import Partition
public import SegmentedLog

/// The connection between simulated nodes and the decisions they run. By default it changes nothing.
///
/// Tests override it to break a rule of replication and show that the checkers notice, so that production code needs no
/// switches for that.
open class Wiring {
  /// Creates the wiring that changes nothing.
  public init() {}

  /// The events that a replica receives in place of `event`.
  open func events(_ event: PartitionEvent, to partition: Partition) -> [PartitionEvent] { [event] }

  /// The events that a replica receives immediately after it has requested `effect`.
  open func events(after effect: PartitionEffect, of partition: Partition) -> [PartitionEvent] { [] }

  /// The events that a group shard receives in place of `event`.
  open func events(_ event: GroupShard.Event) -> [GroupShard.Event] { [event] }

  /// The request that the coordinator receives in place of `request`.
  open func request(_ request: MetadataRequest, in image: MetadataImage) -> MetadataRequest { request }

  /// The offset before which a consumer may read.
  open func readLimit(_ bounds: ReadBounds, of partition: Partition) -> Offset { bounds.limit }

  /// The offset before which a replica's log may be cleaned.
  open func cleanableEnd(_ highWatermark: Offset, of partition: Partition) -> Offset { highWatermark }

  /// The compaction rules of a log.
  open func rules(_ rules: CompactionRules) -> CompactionRules { rules }

  /// The offset before which tombstones may be removed.
  open func tombstonesEnd(_ offset: Offset?) -> Offset? { offset }

  /// The log history that a replica is given.
  open func history(_ history: LogHistory) -> LogHistory { history }

  /// False if cleaned segments replace old ones without being synced first.
  open var syncsCleanedSegments: Bool { true }

  /// False if a compacted log is truncated even where that leaves it incomplete.
  open var copiesHollowLogs: Bool { true }

  /// What a replica looks at of that which a reader knows about the records it has read.
  open func readHistory(_ history: ReadHistory) -> ReadHistory { history }

  /// False if disk folders do not remember which replicas they have held.
  open var listsReplicas: Bool { true }

  /// True if metadata records count as committed before they are durable.
  open var commitsUnsyncedMetadata: Bool { false }
}
