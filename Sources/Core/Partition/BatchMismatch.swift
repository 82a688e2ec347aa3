public import Model
public import RecordBatch

/// Why a follower's last batch has another checksum than the leader's batch at that offset.
public enum BatchMismatch: Hashable, Sendable {
  /// The leader has another batch there, which starts at this offset.
  case replaced(from: Offset)
  /// Compaction has rewritten the leader's batch, so the two may or may not have been the same.
  case rewritten

  /// Compares the leader's `batch` with the follower's `checksum`; nil if they match.
  public init?(_ batch: RecordBatchHeader, checksum: UInt32) {
    guard batch.checksum != checksum else { return nil }
    self = batch.isCleaned ? .rewritten : .replaced(from: batch.baseOffset)
  }
}

extension Partition {
  /// True if this replica leads, and the follower is out of sync and lacks acknowledged records. No clean election can
  /// choose it then, so nothing depends on its last batch.
  public func isDispensable(_ follower: ReplicaPosition) -> Bool {
    guard case .leader(let leadership) = role else { return false }
    return follower.logEndOffset < leadership.highWatermark
      && !leadership.inSync.maximal.contains(follower.replica.broker)
  }

  /// Where a follower has to truncate although its epochs agree with this log's; nil if it keeps its last batch.
  func truncation(of follower: ReplicaPosition, for mismatch: BatchMismatch?) -> Offset? {
    switch mismatch {
    case nil: nil
    case .replaced(let start): start
    case .rewritten: isDispensable(follower) ? follower.logEndOffset - 1 : nil
    }
  }
}
