internal import Bytes
internal import Glibc
internal import Model
internal import Runtime
internal import SegmentedLog
internal import Synchronization

/// How much of one loop's writes waits for one disk folder. Can be read on any thread.
public final class DiskBacklog: Sendable {
  private let count = Atomic<Int>(0)

  /// The size of the batches and manifests that are not on disk yet.
  public var bytes: Int { count.load(ordering: .relaxed) }

  /// Only the loop may call it, so no locked instruction is needed.
  func add(_ more: Int) { count.store(bytes + more, ordering: .relaxed) }
}

/// The threads of one event loop for one disk folder: one writes and syncs, the other reads. The first may start a
/// `SyncThread`.
final class FolderThreads: Sendable {
  /// Pending work. Belongs to the loop.
  final class Gathering {
    /// The limit for the room in spare handovers, in operations.
    private static let spareRoomMax = 16 << 10

    /// The effects of the log that is deciding. Shared, so that their memory is in the processor's cache.
    var effects: [LogEffect] = []
    /// The handovers of this tick.
    var handovers: [Handover] = []
    /// The writing thread's reports, while they are being delivered.
    var reports: [DiskReports.Report] = []
    private var spares: [Handover] = []
    private var spareRoom = 0
    private let backlog: DiskBacklog
    /// Logs with unsynced batches that nobody is waiting for, to be synced together.
    var unsynced: [PartitionLog] = []
    /// A moving average of the time that it takes to sync logs' own files. The journal is much faster.
    var syncTime = Duration.zero
    /// Tracks readers of data that is not in memory.
    var coldReads = ColdReads()
    /// Searches by time go to the reading thread one at a time: one call can ask for thousands, and reads must not wait.
    let searches = Turns(atOnce: 1)
    /// As many reads as keep that thread busy. The others wait here, where those that are given up can be dropped.
    let reads = Turns(atOnce: 256)
    /// The segments whose indexes are being rebuilt.
    var rebuilding: Set<FileCache.Key> = []

    init(_ backlog: DiskBacklog) { self.backlog = backlog }

    /// Adds an empty handover for `log` to those of this tick.
    func beginHandover(of log: PartitionLog) -> Handover {
      let handover = spares.popLast() ?? Handover()
      spareRoom -= handover.operations.capacity
      handover.log = log
      handovers.append(handover)
      return handover
    }

    /// Tells a log the outcomes of its handover, which can then be used again.
    func finish(_ handover: Handover) {
      backlog.add(-handover.sizeInBytes)
      (handover.sizeInBytes, handover.releasesReserve) = (0, false)
      handover.operations.removeAll(keepingCapacity: true)
      handover.writer = nil
      handover.log.take()?.finished(handover.outcomes)
      handover.written.removeAll(keepingCapacity: true)
      handover.outcomes.removeAll(keepingCapacity: true)
      guard spareRoom + handover.operations.capacity <= Self.spareRoomMax else { return }
      spareRoom += handover.operations.capacity
      spares.append(handover)
    }

    /// Frees the spare handovers.
    func rest() { (spares, spareRoom) = ([], 0) }
  }

  /// How long batches that nobody is waiting for may stay unsynced. Keeps such syncs to about a tenth of the disk's
  /// time.
  private static let syncDelays = Duration.milliseconds(5)...Duration.milliseconds(50)
  /// The pause after a group in which every log has failed. A log undoes a failed write at once, and on some full disks
  /// that fails too, over and over.
  private static let failurePauseMicroseconds: UInt32 = 5000

  let gathering: LoopBound<Gathering>
  let backlog = DiskBacklog()
  private let queue = WorkQueue<Handover>()
  private let lookUps = WorkQueue<@Sendable () -> Void>()
  private let threads: [NamedThread]

  init(_ loop: EventLoop, progress: WriterProgress) {
    gathering = LoopBound(Gathering(backlog), on: loop)
    let (queue, lookUps, reports) = (queue, lookUps, DiskReports(to: gathering))
    threads = [
      NamedThread("\(loop.name)-disk") { [name = loop.name] in
        let syncThread = SyncThread("\(name)-sync", progress: progress, reportingTo: reports)
        defer { syncThread.stop() }
        let commit = GroupCommit(syncThread: syncThread, reportingTo: reports)
        Self.write(queue, by: commit, progress: progress, closingOn: lookUps)
      },
      NamedThread("\(loop.name)-read") { while let jobs = lookUps.takeAll() { for job in jobs { job() } } },
    ]
  }

  /// The writing thread: commits all that has collected as one group, unless the descriptors or the reserve do not
  /// suffice for that.
  private static func write(
    _ queue: WorkQueue<Handover>, by commit: GroupCommit, progress: WriterProgress,
    closingOn lookUps: WorkQueue<@Sendable () -> Void>
  ) {
    var (waiting, group) = ([Handover](), [Handover]())
    while queue.takeAll(into: &waiting) {
      let freeCount = commit.putLentLast(&waiting)
      var rest = waiting[...]
      while let (files, isExclusive) = rest.first.map({ ($0.writer.files, $0.releasesReserve) }) {
        // Borrowers of the reserve keep to themselves: another log's write would take it back before they have used it.
        let logsMax = min(isExclusive ? FolderReserve.borrowersMax : .max, files.groupMax)
        let next = rest.startIndex < freeCount ? rest[..<freeCount] : rest
        group += next.prefix { $0.releasesReserve == isExclusive }.prefix(ofLogs: logsMax)
        rest = rest.dropFirst(group.count)
        progress.began(ObjectIdentifier(commit))
        let (removed, haveAllFailed) = files.reserve.writing.withLock(isExclusive: isExclusive) { commit.commit(group) }
        progress.ended(ObjectIdentifier(commit))
        group.empty()
        if !removed.isEmpty { lookUps.append([{ withExtendedLifetime(removed) {} }]) }
        if haveAllFailed { usleep(failurePauseMicroseconds) }
      }
      rest = []
      waiting.empty()
    }
  }

  /// Finishes the pending operations and ends the threads.
  func stop() {
    queue.close()
    lookUps.close()
    for thread in threads { thread.join() }
  }

  // MARK: The loop's side

  /// Schedules a sync of `log` soon, together with others.
  func syncSoon(_ log: PartitionLog) {
    let gathering = gathering.value
    gathering.unsynced.append(log)
    guard gathering.unsynced.count == 1 else { return }
    let delay = min(max(gathering.syncTime * 10, Self.syncDelays.lowerBound), Self.syncDelays.upperBound)
    _ = self.gathering.loop.schedule(after: delay) {
      let logs = gathering.unsynced
      gathering.unsynced = []
      for log in logs { log.syncNow() }
    }
  }

  /// Runs `work`, which may block, on the reading thread, then `completion` on the loop. Call it on the loop.
  func onReadingThread<Answer: Sendable>(
    _ work: @escaping @Sendable () throws(LogFailure) -> Answer,
    completion: @escaping (Result<Answer, LogFailure>) -> Void
  ) {
    let answer = LoopBound(completion, on: gathering.loop)
    lookUps.append([
      {
        let result = Result { () throws(LogFailure) in try work() }
        answer.loop.execute { answer.value(result) }
      }
    ])
  }

  func handOver() {
    let gathering = gathering.value
    for handover in gathering.handovers { handover.log.complete(handover) }
    queue.append(gathering.handovers)
    gathering.handovers.empty()
  }
}

extension ArraySlice<Handover> {
  /// The longest prefix that involves at most `count` logs.
  fileprivate func prefix(ofLogs count: Int) -> Self {
    guard self.count > count else { return self }
    var logs: Set<ObjectIdentifier> = []
    return prefix { handover in
      logs.insert(ObjectIdentifier(handover.writer))
      return logs.count <= count
    }
  }
}
