internal import Model
internal import Runtime

/// Lets a lane's partitions take turns at deleting records on request. Belongs to the lane's loop.
///
/// Each deletion writes a manifest, and perhaps a new segment. One call can name 10,000 partitions, and no write would be
/// acknowledged until the disk has done all of that.
final class RecordDeletions {
  /// How long a deletion keeps its turn. It also waits for followers, and those may hang.
  private static let patience = Duration.seconds(1)

  private let turns = Turns(atOnce: 64)

  /// Calls `LocalPartition.deleteRecords` in its turn, unless the call has been `givenUp` by then.
  func add(
    of partition: LocalPartition, before offset: Offset?, unless givenUp: Latch,
    completion: @escaping (Result<Offset, Refusal>) -> Void
  ) {
    turns.add { done in
      guard !givenUp.isSet else {
        done()
        return completion(.failure(Refusal(.deadlineExceeded, "the call was given up before its turn")))
      }
      var endTurn = Optional(done)
      let timer = partition.lane.loop.schedule(after: Self.patience) { endTurn.take()?() }
      partition.deleteRecords(before: offset) { result in
        timer.cancel()
        endTurn.take()?()
        completion(result)
      }
    }
  }
}
