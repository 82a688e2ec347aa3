internal import DiskIO
internal import Model
internal import Runtime

/// Lets the writes in flight finish before replicas take the new roles of a planned change. Belongs to a lane's loop.
///
/// Otherwise their outcome would be unknown, and a producer without sequence numbers could not retry them. The old leader
/// takes no new writes meanwhile, and its followers go on copying. This is as safe as metadata that arrives late.
final class Handovers {
  private struct Handover {
    let partition: LocalPartition
    let deadline: Instant
    /// The log's end at the last check.
    var end: Offset
    var change: () -> Void
  }

  /// A follower cannot know that the leader has finished. It assumes so if nothing has come for this long.
  private static let quiet = Duration.milliseconds(20)
  private static let patience = Duration.milliseconds(250)

  private var handovers: [TopicPartition: Handover] = [:]

  /// True while a change of the replica is being put off.
  func contains(_ place: TopicPartition) -> Bool { !handovers.isEmpty && handovers[place] != nil }

  /// Calls `change` once the replica has come to rest, instead of any earlier change that is still waiting.
  func putOff(_ partition: LocalPartition, _ change: @escaping () -> Void) {
    let place = partition.place
    if handovers[place] != nil {
      handovers[place]?.change = change
      return
    }
    handovers[place] = Handover(
      partition: partition, deadline: partition.loop.now + Self.patience, end: partition.log.logEndOffset,
      change: change)
    checkSoon(partition)
  }

  /// Makes the replica's change now, if one is waiting.
  func finish(_ place: TopicPartition) { handovers.removeValue(forKey: place)?.change() }

  /// Makes all changes now.
  func finishAll() { for place in handovers.keys.sorted() { finish(place) } }

  private func checkSoon(_ partition: LocalPartition) {
    _ = partition.loop.schedule(after: Self.quiet) { [self] in check(partition.place) }
  }

  private func check(_ place: TopicPartition) {
    guard let handover = handovers[place] else { return }
    let partition = handover.partition
    let isAtRest = partition.log.logEndOffset == handover.end && !partition.hasUnfinishedWrites && partition.holdsAll
    guard !isAtRest, partition.loop.now < handover.deadline else { return finish(place) }
    handovers[place]?.end = partition.log.logEndOffset
    checkSoon(partition)
  }
}
