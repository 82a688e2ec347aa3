import ClusterMetadata
import Model

/// A partition's leader epochs from one unclean election to the next. Nothing acknowledged may be lost within an era.
///
/// Each era after the first begins with whatever its first leader holds. The leaders of earlier ones may go on until they
/// learn of it.
struct Era: Hashable {
  let place: TopicPartition
  /// How many unclean elections came before it.
  let number: Int

  /// The eras up to this one, the latest first.
  var withEarlier: [Era] { (0...number).reversed().map { Era(place: place, number: $0) } }
}

/// The eras of all partitions.
struct Eras {
  /// The last leader epoch before each unclean election.
  private var ends: [TopicPartition: [LeaderEpoch]] = [:]

  mutating func end(_ place: TopicPartition, with epoch: LeaderEpoch) {
    if ends[place]?.last != epoch { ends[place, default: []].append(epoch) }
  }

  /// Forgets the elections that have not taken place by `image`: they were refused, or lost with their coordinator.
  mutating func forgetFailed(by image: MetadataImage) {
    for (place, epochs) in ends where !epochs.isEmpty && epochs.last == image.partition(place)?.leaderEpoch {
      ends[place]?.removeLast()
    }
  }

  subscript(place: TopicPartition, epoch: LeaderEpoch) -> Era {
    Era(place: place, number: ends[place]?.count { $0 < epoch } ?? 0)
  }

  func latest(_ place: TopicPartition) -> Era { Era(place: place, number: ends[place]?.count ?? 0) }
}
