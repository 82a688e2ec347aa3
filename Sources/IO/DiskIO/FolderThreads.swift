internal import Glibc
internal import Model
internal import Runtime
internal import SegmentedLog

/// The threads of one event loop for one disk folder: one writes and syncs, the other reads.
final class FolderThreads: Sendable {
  /// The operations requested by one log during one tick.
  struct Handover: Sendable {
    let log: LoopBound<PartitionLog>
    let writer: LogWriter
    let operations: [DiskOperation]
    /// The size of the batches in `operations`.
    let sizeInBytes: Int
    /// True if the log wants to know of its writes before they are synced.
    let tellsWritten: Bool
    /// True if large writes may bypass the page cache.
    let passesCache: Bool
  }

  /// Pending work. Belongs to the loop.
  final class Gathering {
    /// Logs with new operations in this tick.
    var logs: [PartitionLog] = []
    /// The size of the batches that are not on disk yet.
    var waitingBytes = 0
    /// Logs with unsynced batches that nobody is waiting for, to be synced together.
    var unsynced: [PartitionLog] = []
    /// A moving average of the time that the thread's syncs take.
    var syncTime = Duration.zero
    /// Tracks readers of data that is not in memory.
    var coldReads = ColdReads()
  }

  /// How long batches that nobody is waiting for may stay unsynced. Keeps such syncs to about a tenth of the disk's
  /// time.
  private static let syncDelays = Duration.milliseconds(5)...Duration.milliseconds(50)
  /// The pause after a group in which every log has failed. A log undoes a failed write at once, and on some full disks
  /// that fails too, over and over.
  private static let failurePauseMicroseconds: UInt32 = 5000

  let gathering: LoopBound<Gathering>
  private let queue = WorkQueue<Handover>()
  private let lookUps = WorkQueue<@Sendable () -> Void>()
  private let threads: [NamedThread]

  init(_ loop: EventLoop, progress: WriterProgress) {
    gathering = LoopBound(Gathering(), on: loop)
    let (queue, lookUps, gathering) = (queue, lookUps, gathering)
    threads = [
      NamedThread("\(loop.name)-disk") {
        let memory = AlignedMemory()
        let sync = GroupSync()
        while let group = queue.takeAll() {
          progress.began(ObjectIdentifier(sync))
          let haveAllFailed = Self.commit(group, memory, sync, gathering)
          progress.ended(ObjectIdentifier(sync))
          let removed = group.flatMap { $0.writer.takeRemoved() }
          if !removed.isEmpty { lookUps.append([{ withExtendedLifetime(removed) {} }]) }
          if haveAllFailed { usleep(Self.failurePauseMicroseconds) }
        }
      },
      NamedThread("\(loop.name)-read") { while let jobs = lookUps.takeAll() { for job in jobs { job() } } },
    ]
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
    queue.append(gathering.logs.map { $0.takeOperations() })
    gathering.logs.removeAll(keepingCapacity: true)
  }

  // MARK: The writing thread's side

  /// Returns true if the operations of every log have ended in a failure.
  private static func commit(
    _ group: [Handover], _ memory: AlignedMemory, _ sync: GroupSync, _ gathering: LoopBound<Gathering>
  ) -> Bool {
    // The operations own the memory that is being written.
    defer { withExtendedLifetime(group) {} }
    var writers: [LogWriter] = []
    writers.reserveCapacity(group.count)
    for handover in group {
      sync.watch(handover.writer.files)
      sync.keepJournal(handover.writer.files)
      if handover.writer.beginGroup() { writers.append(handover.writer) }
      handover.writer.passing = handover.passesCache ? memory : nil
      handover.writer.perform(handover.operations)
    }
    sync.passAllStops(of: writers)
    for writer in writers { writer.finishWrites() }
    tellWritten(group, gathering)
    let began = writers.contains(where: \.wantsSync) ? monotonicNow() : nil
    sync.finish(writers, by: memory)
    for writer in writers { writer.endGroup() }
    let syncTime = began.map { monotonicNow() - $0 }
    var finished: [(log: LoopBound<PartitionLog>, bytes: Int, outcomes: [DiskOutcome])] = []
    finished.reserveCapacity(group.count)
    for handover in group {
      finished.append((handover.log, handover.sizeInBytes, handover.writer.takeOutcomes()))
    }
    gathering.loop.execute { [finished] in
      if let syncTime { gathering.value.syncTime = (gathering.value.syncTime * 3 + syncTime) / 4 }
      for (log, bytes, outcomes) in finished { log.value.finished(outcomes, bytes: bytes) }
    }
    return finished.allSatisfy { if case .failed = $0.outcomes.last?.event { true } else { false } }
  }

  /// Reports writes that still wait for their sync, to the logs that want to know.
  private static func tellWritten(_ group: [Handover], _ gathering: LoopBound<Gathering>) {
    var written: [(log: LoopBound<PartitionLog>, outcomes: [DiskOutcome])] = []
    for handover in group where handover.tellsWritten && handover.writer.wantsSync {
      let outcomes = handover.writer.takeOutcomes()
      if !outcomes.isEmpty { written.append((handover.log, outcomes)) }
    }
    guard !written.isEmpty else { return }
    gathering.loop.execute { [written] in
      for (log, outcomes) in written { log.value.performed(outcomes, bytes: 0) }
    }
  }
}
