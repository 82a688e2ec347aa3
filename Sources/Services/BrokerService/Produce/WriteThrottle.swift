internal import Bytes
internal import DiskIO
internal import Model
internal import Transport

/// Decides when producers have to wait for a disk, so that their writes need not be refused.
struct WriteThrottle: Sendable {
  /// With less waiting, a disk would not always have work.
  private static let backlogBytesMin = 4 << 20
  /// Smaller writes do not cause a disk's backlog, and their callers care about every millisecond.
  static let writeBytesMin = 4 << 10
  /// A request for this many partitions adds that much to a backlog in any case (`PartitionLog.waitingBytes(of:)`).
  static let scatteredCountMin = 4

  let backlog: DiskBacklog
  private let bytesMax: Int
  private let health: DiskHealth
  private let folder: UUID128

  init(of partition: LocalPartition) {
    backlog = partition.log.backlog
    bytesMax = partition.log.waitingBytesMax
    health = partition.lane.health
    folder = partition.folder
  }

  /// Nil if the caller of `write` need not be considered.
  init?(for write: borrowing BatchesToAppend, to partition: LocalPartition) {
    guard partition.log.waitingBytes >= Self.backlogBytesMin,
      write.isScattered || write.batches.reduce(0, { $0 + $1.count }) >= Self.writeBytesMin
    else { return nil }
    self.init(of: partition)
  }

  /// True at half of the limit, which leaves room for writes in flight. Earlier if those would take that room, or if
  /// all disks together take much memory. Nobody waits for a disk that hangs.
  var mustWait: Bool {
    backlog.bytes >= (MemoryPressure.isRising ? Self.backlogBytesMin : bytesMax / 2) && !health.isHanging(folder)
  }

  /// True if so many callers wait that the next requests of yet others might find no room.
  var isNearlyFull: Bool { backlog.bytes >= bytesMax / 3 * 2 && !health.isHanging(folder) }
}
