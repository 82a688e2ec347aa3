public import Model

/// The topics of an image, by id.
///
/// They are spread over buckets, which a copy shares until it changes them. So neither a change nor finding it again
/// takes a pass over all topics.
struct TopicTable: Hashable, Sendable {
  private static let bucketCount = 64

  private var buckets: [[TopicID: Topic]] = Array(repeating: [:], count: bucketCount)

  subscript(id: TopicID) -> Topic? {
    get { buckets[Self.bucket(of: id)][id] }
    // In place, or each change would copy all partitions of its topic.
    _modify { yield &buckets[Self.bucket(of: id)][id] }
  }

  private static func bucket(of id: TopicID) -> Int { Int((id.high ^ id.low) % UInt64(bucketCount)) }

  /// The differences from an `earlier` table, in any order.
  func changes(since earlier: TopicTable) -> TopicChanges {
    var changes = TopicChanges()
    // Dictionaries that share their storage are compared at once.
    for (old, new) in zip(earlier.buckets, buckets) where old != new {
      changes.changed += new.values.filter { old[$0.id] != $0 }
      for topic in old.values {
        let keptCount = new[topic.id]?.partitions.count
        if keptCount == nil { changes.deleted.append(topic) }
        changes.lostPartitions += topic.partitions.indices.dropFirst(keptCount ?? 0).map {
          TopicPartition(topic: topic.id, partition: PartitionIndex(Int32($0)))
        }
      }
    }
    return changes
  }
}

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
    var changes = topicsByID.changes(since: earlier.topicsByID)
    changes.changed.sort { $0.name < $1.name }
    changes.deleted.sort { $0.name < $1.name }
    return changes
  }
}
