internal import DiskIO
internal import Model
internal import Partition
internal import RecordBatch
internal import SegmentedLog

/// What a replica knows of its last batch, as far as its leader has to be told.
///
/// Logs are compared by leader epochs, which no checksum covers. Behind the last checkpoint, a flipped bit there can make a
/// batch that was never replicated pass for the one that has replaced it. So a log whose end is in doubt has its
/// last batch compared by checksum too, until a leader has agreed.
enum LastBatch: Equatable {
  case unread
  case isBeingRead
  /// Nil if the batch cannot be compared.
  case read(checksum: UInt32?)
  /// The leader has the batch's epoch, but does not confirm the batch. Cutting it off ends the doubt: either the flipped
  /// bit goes with it, or its epoch was right, and so is everything before it.
  case isBeingCut
}

extension LocalPartition {
  /// Asks the leader whether the logs agree. If the last batch has to be read first, the question is made anew then.
  func ask(_ leader: BrokerID, _ position: ReplicaPosition) {
    // Compaction passes only what has been acknowledged.
    guard log.isEndInDoubt, position.logEndOffset > log.cleaned.comparedEnd else {
      return lane.replication.ask(leader, position, lastChecksum: nil, for: self)
    }
    switch lastBatch {
    case .read(let checksum): lane.replication.ask(leader, position, lastChecksum: checksum, for: self)
    case .isBeingRead: break
    case .unread, .isBeingCut:
      lastBatch = .isBeingRead
      log.batchHeader(containing: position.logEndOffset - 1) { [weak self] batch in
        guard let self, log.isEndInDoubt, lastBatch == .isBeingRead else { return }
        lastBatch = .read(checksum: batch?.checksum)
        leaderConnected(leader)
      }
    }
  }

  /// Notes what the leader's answer says about the last batch.
  func judgeLastBatch(by answer: FollowerAnswer, to position: ReplicaPosition) {
    guard log.isEndInDoubt, state.awaitsAnswer(to: position) else { return }
    switch answer {
    case .agreed: log.isEndInDoubt = false
    case .diverged(let epoch, _, _): if epoch == position.lastEpoch { lastBatch = .isBeingCut }
    case .beginAt, .refused: break
    }
  }
}
