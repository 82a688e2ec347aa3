internal import DiskIO
internal import Model
internal import Partition
internal import RecordBatch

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
}

extension LocalPartition {
  /// Asks the leader whether the logs agree. If the last batch has to be read first, the question is made anew then.
  func ask(_ leader: BrokerID, _ position: ReplicaPosition) {
    guard log.isEndInDoubt else { return lane.replication.ask(leader, position, lastChecksum: nil, for: self) }
    switch lastBatch {
    case .read(let checksum): lane.replication.ask(leader, position, lastChecksum: checksum, for: self)
    case .isBeingRead: break
    case .unread:
      lastBatch = .isBeingRead
      log.comparableBatch(containing: position.logEndOffset - 1) { [weak self] batch in
        guard let self, log.isEndInDoubt, lastBatch == .isBeingRead else { return }
        lastBatch = .read(checksum: batch?.checksum)
        leaderConnected(leader)
      }
    }
  }
}
