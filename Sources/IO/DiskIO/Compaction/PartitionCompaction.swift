public import Model
internal import Runtime
public import SegmentedLog

/// The progress or result of a compaction run.
public struct CompactionRun: Hashable, Sendable {
  /// When it started.
  public let startedAt: Timestamp
  /// When it ended; nil while it is running.
  public var endedAt: Timestamp?
  /// The number of completed passes over the log.
  public var passes = 0
  /// The offset up to which the log will be clean.
  public var targetEnd = Offset.zero
  /// The size of the segments in the current pass.
  public var passBytes = 0
  /// How many of them were dirty when the pass began.
  public var passDirtyBytes = 0
  /// The number of bytes read so far. The dirty part is read twice.
  public var readBytes = 0
  /// The size of the new segments.
  public var writtenBytes = 0
  /// The size of the segments that were replaced.
  public var replacedBytes = 0
  /// The number of records checked.
  public var recordsCount = 0
  /// The number of records removed.
  public var removedCount = 0
  /// The error that ended the run, if any.
  public var failure: LogFailure?

  init(startedAt: Timestamp) { self.startedAt = startedAt }

  /// True while no other run should follow. A failure, such as a lack of room, is likely to happen again, so failing runs
  /// get a tenth of the time, but at least one an hour.
  func holdsBackNext(at now: Timestamp) -> Bool {
    guard failure != nil, let ended = endedAt?.rawValue else { return false }
    return (0..<min(max(0, 9 * (ended - startedAt.rawValue)), 3_600_000)).contains(now.rawValue - ended)
  }

  /// This run, with the progress of one more pass added.
  func with(_ pass: CleanedPass) -> CompactionRun {
    var run = self
    run.readBytes += pass.readBytes
    run.writtenBytes += pass.writtenBytes
    run.replacedBytes += pass.replacedBytes
    run.recordsCount += pass.recordsCount
    run.removedCount += pass.removedCount
    return run
  }
}

/// One pass, as handed to the compactor's thread.
struct CompactionWork: Sendable {
  let plan: CompactionPlan
  let files: PartitionFiles
  let breakOff: Latch
}

/// A log's compaction state.
struct CompactionTrack {
  /// True from the request until the run has ended.
  var isAskedFor = false
  /// True if retention was due during a run.
  var hasDeferredRetention = false
  /// Cancels the current run; nil if there is none.
  var breakOff: Latch?
  /// The log's layout as the run last saw it. If it has changed otherwise, the segments that the run reads may be gone.
  var layout: UInt32 = 0
  /// The current or latest run.
  var run: CompactionRun? {
    get { kept?.run }
    set { kept = newValue.map { Kept($0) } }
  }
  /// Allocated separately, because a run is large and most logs are never compacted.
  private var kept: Kept?

  private final class Kept {
    let run: CompactionRun
    init(_ run: CompactionRun) { self.run = run }
  }

  /// Called when the current run has ended.
  var onEnd: (() -> Void)?
}

extension PartitionLog {
  /// The current compaction run, or the latest one since the process started, if any.
  public var compactionRun: CompactionRun? { compaction.run }

  /// True if a compaction deferred `applyRetention`. Call it again before the next one.
  public var hasDeferredRetention: Bool { compaction.hasDeferredRetention }

  /// How far the log has been compacted.
  public var cleaned: CleanedState { log.cleaned }

  /// How much is waiting to be compacted; nil if the log is not compacted.
  public func compactionDebt(now: Timestamp, highWatermark: Offset) -> CompactionDebt? {
    log.compactionDebt(now: now, highWatermark: highWatermark, tombstonesEnd: owner?.tombstonesEnd)
  }

  /// Queues the log for compaction if it is due. Call it periodically.
  public func compactIfDue(by compactor: Compactor, now: Timestamp, highWatermark: Offset) {
    guard case .open = log.state, log.configuration.compaction != nil else { return }
    decide { $0.rollForCompaction(now: now, into: &$1) }
    guard !compaction.isAskedFor, compaction.run?.holdsBackNext(at: now) != true,
      compactionDebt(now: now, highWatermark: highWatermark)?.isDue == true
    else { return }
    compaction.isAskedFor = compactor.submit(
      Compactor.Request(log: LoopBound(self, on: thread.loop), highWatermark: highWatermark, generation: log.generation)
    )
  }

  /// The next pass of a run; nil if there is nothing left to do.
  func beginPass(of run: CompactionRun, for request: Compactor.Request, upTo target: Offset?) -> CompactionWork? {
    // The request may have waited for minutes behind other logs.
    guard request.generation == log.generation, target != nil || owner?.mayRemoveRecords != false,
      let plan = log.compactionPlan(
        now: wallClock(), highWatermark: request.highWatermark, upTo: target, tombstonesEnd: owner?.tombstonesEnd)
    else { return nil }
    var run = run
    run.targetEnd = target ?? plan.dirtyEnd
    (run.passBytes, run.passDirtyBytes) = (plan.sizeInBytes, plan.dirtyBytes)
    compaction.run = run
    let breakOff = compaction.breakOff ?? Latch()
    compaction.breakOff = breakOff
    compaction.layout = log.layout
    return CompactionWork(plan: plan, files: files, breakOff: breakOff)
  }

  /// Installs a compacted segment. Returns false if the log has changed and cannot use it.
  func takeIn(_ segment: CleanedSegment, _ run: CompactionRun) -> Bool {
    let tombstonesEnd = owner?.tombstonesEnd
    guard compaction.layout == log.layout, compaction.breakOff?.isSet != true,
      decide({ $0.swap(in: segment, tombstonesEnd: tombstonesEnd, into: &$1) })
    else { return false }
    compaction.layout = log.layout
    compactionProgressed(run)
    return true
  }

  func finish(_ pass: CleanedPass, _ run: CompactionRun) -> Bool {
    guard decide({ $0.finish(pass, into: &$1) }) else { return false }
    compactionProgressed(run)
    return true
  }

  func compactionProgressed(_ run: CompactionRun) {
    guard let known = compaction.run, known.startedAt == run.startedAt, known.endedAt == nil else { return }
    // The compactor's copy lacks what `beginPass` has added.
    var run = run
    (run.targetEnd, run.passBytes, run.passDirtyBytes) = (known.targetEnd, known.passBytes, known.passDirtyBytes)
    compaction.run = run
  }

  func compactionEnded(_ run: CompactionRun, _ failure: LogFailure?) {
    compactionProgressed(run)
    compaction.isAskedFor = false
    let wasInFlight = compaction.breakOff.take() != nil
    if wasInFlight, compaction.layout == log.layout, case .open = log.state {
      compaction.run?.failure = failure
      if let failure { owner?.compactionFailed(files.attributed(failure)) }
    }
    compaction.onEnd.take()?()
  }

  /// Cancels the current compaction, and calls back when it no longer uses the log's folder.
  func afterCompaction(_ completion: @escaping () -> Void) {
    guard let breakOff = compaction.breakOff else { return completion() }
    breakOff.set()
    compaction.onEnd = completion
  }
}
