internal import DiskIO
internal import Model
internal import Runtime

/// Lets a lane's partitions take turns at deleting records on request. Belongs to the lane's loop.
///
/// Each deletion writes a manifest, and perhaps a new segment. One call can name 10,000 partitions, and no write would be
/// acknowledged until the disk has done all of that.
final class RecordDeletions {
  /// A deletion also waits for followers, which may be missing. It keeps its turn only while its own disk is at work, which
  /// is checked this often, and no longer than `patience`: the disk may hang.
  private static let check = Duration.milliseconds(100)
  private static let patience = Duration.seconds(1)

  private let turns = Turns(atOnce: 64)

  /// Calls `LocalPartition.deleteRecords` in its turn, unless the call has been `givenUp` by then.
  func add(
    of partition: LocalPartition, before offset: Offset?, unless givenUp: Latch,
    completion: @escaping (Result<Offset, Refusal>) -> Void
  ) {
    turns.add(if: { !givenUp.isSet }) { done in
      var endTurn = Optional(done)
      let loop = partition.lane.loop
      let end = loop.now + Self.patience
      func watch() {
        loop.schedule(after: Self.check) {
          if endTurn != nil, partition.log.isCheckpointing, loop.now < end { watch() } else { endTurn.take()?() }
        }
      }
      watch()
      partition.deleteRecords(before: offset) { result in
        endTurn.take()?()
        completion(result)
      }
    } otherwise: {
      completion(.failure(Refusal(.deadlineExceeded, "the call was given up before its turn")))
    }
  }
}
