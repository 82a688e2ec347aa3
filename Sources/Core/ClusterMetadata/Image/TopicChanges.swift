public import Model

/// How the topics of an image differ from those of an earlier one.
public struct TopicChanges: Sendable {
  /// The topics that are new, or differ in any way.
  public internal(set) var changed: [Topic] = []
  /// The topics that are gone, as they were. A new one may have taken the name.
  public internal(set) var deleted: [Topic] = []
  /// The partitions that are gone, in no order: those of deleted topics, and those that a restored backup lacks.
  public internal(set) var lostPartitions: [TopicPartition] = []
}

extension MetadataImage {
  /// The topics that differ from those of `earlier`, ordered by name. Cheap if this image was made from that one by a few
  /// records.
  public func topicChanges(since earlier: MetadataImage) -> TopicChanges {
    var changes = TopicChanges()
    // Dictionaries that share their storage are compared at once.
    for (old, new) in zip(earlier.topicsByID.buckets, topicsByID.buckets) where old != new {
      changes.changed += new.values.filter { old[$0.id] != $0 }
      for topic in old.values {
        let keptCount = new[topic.id]?.partitions.count
        if keptCount == nil { changes.deleted.append(topic) }
        changes.lostPartitions += topic.partitions.indices.dropFirst(keptCount ?? 0).map {
          TopicPartition(topic: topic.id, partition: PartitionIndex(Int32($0)))
        }
      }
    }
    changes.changed.sort { $0.name < $1.name }
    changes.deleted.sort { $0.name < $1.name }
    return changes
  }
}
