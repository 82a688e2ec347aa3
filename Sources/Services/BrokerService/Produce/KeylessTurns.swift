internal import ClusterMetadata
internal import Messages
internal import Model

/// Chooses partitions for records without a key, in round-robin order.
///
/// Each topic has its own turn, which only such records advance. Otherwise, a caller who alternates between two topics
/// would write to every other partition of each.
struct KeylessTurns {
  private var turns: [TopicID: Int] = [:]

  /// The topic's next partition, skipping those without a leader.
  func coming(in topic: CalledTopic) -> PartitionIndex {
    let (turn, count) = (turns[topic.topic.id] ?? 0, topic.partitionCount)
    let all = (0..<count).lazy.map { PartitionIndex(Int32((turn + $0) % count)) }
    return all.first { topic.leader(of: $0) != nil } ?? all[0]
  }

  /// Notes that records without a key have gone to `partition`.
  mutating func used(_ partition: PartitionIndex, in topic: CalledTopic) {
    turns[topic.topic.id] = Int(partition.rawValue) + 1
  }

  /// Forgets the topics that have been deleted.
  mutating func keepTopics(of image: MetadataImage) {
    for id in turns.keys where image.topic(id) == nil { turns[id] = nil }
  }
}

extension NewswireV1.ProduceRequest {
  /// True if the broker has to choose a partition for some of the records.
  var hasKeyless: Bool { partition == nil && records.contains { $0.key == nil } }
}
