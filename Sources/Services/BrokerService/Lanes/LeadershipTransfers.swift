internal import DiskIO
internal import Model
internal import Runtime

/// Lets the writes in flight finish before replicas take the new roles of a planned change. Belongs to a lane's loop.
///
/// Otherwise their outcome would be unknown, and a producer without sequence numbers could not retry them. The old leader
/// takes no new writes meanwhile, and its followers go on copying. This is as safe as metadata that arrives late.
final class LeadershipTransfers {
  private struct Transfer {
    let partition: LocalPartition
    let deadline: Instant
    /// The log's end at the last check.
    var end: Offset
    var change: () -> Void
  }

  /// A follower cannot know that the leader has finished. It assumes so if nothing has come for this long.
  private static let quiet = Duration.milliseconds(20)
  private static let patience = Duration.milliseconds(250)

  private var transfers: [TopicPartition: Transfer] = [:]

  /// True while the replica's role change is deferred.
  func contains(_ place: TopicPartition) -> Bool { !transfers.isEmpty && transfers[place] != nil }

  /// Calls `change` once the replica is quiescent. Replaces any earlier change that is still waiting.
  func begin(_ partition: LocalPartition, _ change: @escaping () -> Void) {
    let place = partition.place
    if transfers[place] != nil {
      transfers[place]?.change = change
      return
    }
    transfers[place] = Transfer(
      partition: partition, deadline: partition.loop.now + Self.patience, end: partition.log.logEndOffset,
      change: change)
    checkSoon(partition)
  }

  /// Makes the replica's change now, if one is waiting.
  func finish(_ place: TopicPartition) { transfers.removeValue(forKey: place)?.change() }

  /// Makes all changes now.
  func finishAll() { for place in transfers.keys.sorted() { finish(place) } }

  private func checkSoon(_ partition: LocalPartition) {
    _ = partition.loop.schedule(after: Self.quiet) { [self] in check(partition.place) }
  }

  private func check(_ place: TopicPartition) {
    guard let transfer = transfers[place] else { return }
    let partition = transfer.partition
    let isQuiescent = partition.log.logEndOffset == transfer.end && !partition.hasUnfinishedWrites && partition.holdsAll
    guard !isQuiescent, partition.loop.now < transfer.deadline else { return finish(place) }
    transfers[place]?.end = partition.log.logEndOffset
    checkSoon(partition)
  }
}
