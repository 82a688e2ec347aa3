internal import ClusterMetadata
internal import Messages
internal import Model

/// Chooses partitions for records without a key, in round-robin order.
///
/// Requests that arrive in the same tick stay with one partition until they fill a batch, as with the sticky partitioner
/// of Kafka's clients. They then share the work of writing, forwarding and replicating.
///
/// Each topic has its own turn, moved only by keyless records. Otherwise, a caller who alternates between two topics
/// would write to every other partition of each.
struct KeylessPartitioner {
  /// A partition's turn, with the tick's time and the size of its records so far.
  struct Turn {
    let partition: PartitionIndex
    fileprivate let tick: Instant
    fileprivate let bytes: Int
  }

  private var latest: [TopicID: Turn] = [:]

  /// Where `bytes` of records would go in the tick at `now`. Partitions without a leader are skipped.
  func turn(for bytes: Int, in topic: ResolvedTopic, at now: Instant) -> Turn {
    let latest = latest[topic.topic.id]
    if let latest, latest.tick == now, latest.bytes + bytes <= topic.sharedBytesMax {
      return Turn(partition: latest.partition, tick: now, bytes: latest.bytes + bytes)
    }
    let (next, count) = (latest.map { Int($0.partition.rawValue) + 1 } ?? 0, topic.partitionCount)
    let all = (0..<count).lazy.map { PartitionIndex(Int32((next + $0) % count)) }
    return Turn(partition: all.first { topic.leader(of: $0) != nil } ?? all[0], tick: now, bytes: bytes)
  }

  /// Notes that the records have gone there.
  mutating func take(_ turn: Turn, in topic: ResolvedTopic) { latest[topic.topic.id] = turn }

  /// Forgets the topics that have been deleted.
  mutating func keepTopics(of image: MetadataImage) {
    for id in latest.keys where image.topic(id) == nil { latest[id] = nil }
  }
}

extension NewswireV1.ProduceRequest {
  /// True if the broker has to choose a partition for some of the records.
  var hasKeyless: Bool { partition == nil && records.withEntries { $0.contains { $0.key == nil } } }
}
