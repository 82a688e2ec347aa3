internal import Synchronization

/// How far a partition has been processed, shared between its reader and the code that commits.
final class PartitionProgress: Sendable {
  private let offset = Atomic<Int64>(-1)
  private let epoch = Atomic<Int32>(-1)
  private let revoked = Atomic<Bool>(false)
  private let announced = Atomic<Bool>(false)
  /// The topic's ID if a group assigned the partition, to detect a new topic with the same name.
  let topicID: [UInt8]

  init(topicID: [UInt8] = []) { self.topicID = topicID }

  /// The next offset to read and the last record's leader epoch; nil until something has been processed.
  var processed: (offset: Int64, leaderEpoch: Int32)? {
    let offset = offset.load(ordering: .acquiring)
    return offset < 0 ? nil : (offset, epoch.load(ordering: .relaxed))
  }

  /// Marks everything before `next` as processed.
  func advance(to next: Int64, leaderEpoch: Int32) {
    epoch.store(leaderEpoch, ordering: .relaxed)
    offset.store(next, ordering: .releasing)
  }

  /// True once the partition's records must no longer be delivered.
  var isRevoked: Bool { revoked.load(ordering: .relaxed) }

  func revoke() { revoked.store(true, ordering: .relaxed) }

  /// True for the first caller only, who is to tell the application that the partition has been revoked.
  func claimAnnouncement() -> Bool { !announced.exchange(true, ordering: .relaxed) }
}
