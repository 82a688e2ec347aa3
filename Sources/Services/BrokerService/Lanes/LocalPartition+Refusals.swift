internal import Bytes
internal import ClusterMetadata
internal import DiskIO
internal import Model
internal import Partition
internal import ReplicaRoster
internal import SegmentedLog

/// Why a replica does not do what it is asked.
extension LocalPartition {
  var isDiskHanging: Bool { lane.health.isHanging(folder) }

  /// True if the replica is out of sync, and its disk takes no writes.
  var cannotCatchUp: Bool {
    lane.health.problem(of: folder) != nil && lane.image.partition(place)?.isr.contains(state.broker) == false
  }

  /// Refuses a write if too much is waiting for the disk. Trying again soon is of no use if it hangs.
  func lackOfRoom(for write: BatchesToAppend) -> Refusal? {
    let bytes = write.batches.reduce(0) { $0 + PartitionLog.waitingBytes(of: $1) }
    let waiting = log.waitingBytes
    guard waiting > 0, waiting + bytes > log.waitingBytesMax else { return nil }
    if isDiskHanging, let refusal = lane.health.problem(of: folder) { return refusal }
    return Refusal(.resourceExhausted, "the disk is behind: \(waiting) bytes are waiting to be written")
  }

  /// Refuses a read of deleted records. The log's start shows the caller that it lags, and where to resume.
  func outOfRange(_ offset: Offset) -> Refusal {
    let end = max(log.logStartOffset, state.visible?.end ?? .zero)
    return Refusal(
      .offsetOutOfRange, "offset \(offset) is no longer in \(state.name)",
      metadata: ["offset": "\(offset)", "log_start_offset": "\(log.logStartOffset)", "log_end_offset": "\(end)"])
  }

  func anotherMayLead(_ offset: Offset) -> Refusal {
    Refusal(
      .leaderNotAvailable,
      "offset \(offset) is beyond the end of \(state.name) here, but another broker may lead by now")
  }

  /// The key that deduplicates log messages. A disk's failure is logged once for all its logs.
  func logKey(of failure: LogFailure) -> String {
    switch failure {
    case .diskFull, .outOfDescriptors, .outOfMemory: "\(folder) \(failure.reason)"
    default: failure.reason == .diskFailed ? "\(failure)" : "\(place) \(failure)"
    }
  }

  /// The reason why the replica cannot be used; nil if it can.
  var problem: Refusal? {
    if let damage = lane.health.damage(of: place) { return damage.refusal }
    if lane.health.failure(of: folder) != nil { return lane.health.problem(of: folder) }
    guard case .failed(let failure) = log.state else { return nil }
    return failure.refusal(state.name)
  }

  /// True if the replica is damaged, but could lead with its other records.
  var isPartlyReadable: Bool {
    lane.health.damage(of: place) != nil && lane.health.failure(of: folder) == nil && log.state.isUsable
      && state.knownEpoch != nil
  }
}
