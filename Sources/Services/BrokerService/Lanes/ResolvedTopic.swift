internal import ClusterMetadata
internal import Messages
internal import Model

/// A topic named in a request, with the fields that answers need in the form they need.
final class ResolvedTopic: Sendable {
  let topic: Topic
  let name: String
  /// The topic's id, as encoded in messages.
  let id: [UInt8]
  /// True if only the cluster's own nodes may write to it.
  let isInternal: Bool
  /// True if its partitions are written by the owners of group shards, each with its own writer epoch.
  let hasNumberedWriters: Bool

  init(_ topic: Topic) {
    self.topic = topic
    name = topic.name.description
    id = topic.id.bytes
    isInternal = topic.name.isInternal
    hasNumberedWriters = name == MetadataImage.consumerOffsetsName
  }

  /// Throws if the partition does not exist.
  func check(_ partition: Int32) throws(Refusal) {
    guard !(0..<partitionCount).contains(Int(partition)) else { return }
    _ = try topic.state(of: partition)
  }

  var configuration: TopicConfiguration { topic.configuration }
  var partitionCount: Int { topic.partitions.count }

  func place(_ partition: PartitionIndex) -> TopicPartition { TopicPartition(topic: topic.id, partition: partition) }

  /// The leader of an existing partition, or nil if it has none. Avoids copying the partition's state.
  func leader(of partition: PartitionIndex) -> BrokerID? { topic.partitions.leader(at: Int(partition.rawValue)) }

  /// The partition of a record with this key; `keyless` is that of records without one.
  func partition(forKey key: UnsafeRawBufferPointer?, keyless: PartitionIndex) -> PartitionIndex {
    key.map { Model.partition(forKey: $0, partitionCount: Int32(partitionCount)) } ?? keyless
  }

  /// The partition of all the records, of which there must be at least one; nil if they go to several.
  func partition(ofAll records: RecordList, keyless: PartitionIndex) -> PartitionIndex? {
    records.withEntries { entries in
      var rest = entries
      let first = partition(forKey: rest.next()?.key, keyless: keyless)
      return rest.allSatisfy { partition(forKey: $0.key, keyless: keyless) == first } ? first : nil
    }
  }
}
