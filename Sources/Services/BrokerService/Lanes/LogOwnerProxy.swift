internal import DiskIO
internal import Model
internal import SegmentedLog

/// Forwards a log's notifications to the replica, which owns this object.
///
/// A log may outlive its replica, so it has to refer to its owner weakly. But reference counting is slower for objects
/// with weak references, and replicas are counted often. So the log refers to this object instead.
final class LogOwnerProxy: PartitionLogOwner {
  private unowned let partition: LocalPartition

  init(_ partition: LocalPartition) { self.partition = partition }

  func logProgressed(_ failure: LogFailure?) { partition.logProgressed(failure) }
  func compactionFailed(_ failure: LogFailure) { partition.compactionFailed(failure) }
  var tombstonesEnd: Offset? { partition.tombstonesEnd }
  var mayRemoveRecords: Bool { partition.mayRemoveRecords }
}
