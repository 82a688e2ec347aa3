internal import CShims
internal import Glibc
internal import Model
internal import RecordBatch
internal import Runtime
public import SegmentedLog
internal import Synchronization

/// A thread that compacts the logs of a disk, one at a time and within a rate limit.
///
/// It writes only to new files. The results are added to a log by the log's own loop and disk thread. The thread has
/// low priority, so it yields to live traffic.
public final class Compactor: Sendable {
  /// The compactor's limits.
  public struct Settings: Hashable, Sendable {
    /// The maximum number of bytes read and written per second.
    public var bytesPerSecond: Int
    /// The maximum size of the key table in bytes.
    public var keyBytesMax: Int

    /// Creates settings with these limits.
    public init(bytesPerSecond: Int, keyBytesMax: Int) {
      self.bytesPerSecond = bytesPerSecond
      self.keyBytesMax = keyBytesMax
    }
  }

  /// A log to compact below a high watermark.
  struct Request: Sendable {
    let log: LoopBound<PartitionLog>
    let highWatermark: Offset
    /// The log's generation, for which alone that watermark holds.
    let generation: UInt32
  }

  private let settings: Settings
  private let codecs: RecordCodecs
  private let turns: CompactionTurns
  private let requests = WorkQueue<Request>()
  private let isStopping = Atomic<Bool>(false)
  /// Ends the wait for a loop's answer.
  private let giveUp = Mutex<(@Sendable () -> Void)?>(nil)
  private let thread = Mutex<NamedThread?>(nil)
  private static let progressEvery = Duration.milliseconds(200)
  /// Small logs are compacted faster than the disk writes their manifests. Thousands of those would form one group, and
  /// no write would be acknowledged until it is done.
  private static let logsAheadMax = 32
  /// How long to wait for the disk. It may hang, and other disks wait for their turn.
  private static let patience = Duration.seconds(1)

  /// Creates a compactor and starts its thread. Of those that share `turns`, one works at a time.
  public init(_ settings: Settings, codecs: RecordCodecs, turns: CompactionTurns = CompactionTurns()) {
    self.settings = settings
    self.turns = turns
    self.codecs = codecs
    let started = NamedThread("compaction") { [weak self, requests] in
      newswire_yield_to_others()
      var count = 0
      while let all = requests.takeAll() {
        for request in all {
          self?.waitForTurn()
          self?.clean(request)
          count += 1
          if count.isMultiple(of: Self.logsAheadMax) { self?.waitForCheckpoint(of: request.log) }
        }
        if let self { turns.leave(self, at: monotonicNow()) }
      }
    }
    thread.withLock { $0 = started }
  }

  deinit { requests.close() }

  /// Aborts the current compaction and ends the thread. The event loops must still be running.
  public func stop() {
    isStopping.store(true, ordering: .sequentiallyConsistent)
    requests.close()
    giveUp.withLock { $0 }?()
    thread.withLock { $0.take() }?.join()
  }

  func submit(_ request: Request) -> Bool { requests.append([request]) }

  // MARK: The thread's side

  private func waitForTurn() {
    while !isStopping.load(ordering: .relaxed), !turns.take(self, at: monotonicNow()) { rest(.milliseconds(10)) }
  }

  private func clean(_ request: Request) {
    var run = CompactionRun(startedAt: wallClock())
    var failure: LogFailure?
    do throws(LogFailure) {
      var target: Offset?
      while let work = ask(
        request.log,
        { [run, target] in
          $0.beginPass(of: run, for: request, upTo: target)
        }) ?? nil
      {
        target = target ?? work.plan.dirtyEnd
        guard try pass(work, request.log, &run) else { break }
      }
    } catch { failure = error }
    run.endedAt = wallClock()
    request.log.execute { [run, failure] log in log.compactionEnded(run, failure) }
  }

  private func waitForCheckpoint(of log: LoopBound<PartitionLog>) {
    let end = monotonicNow() + Self.patience
    while monotonicNow() < end, ask(log, { $0.isCheckpointing }) == true { rest(.milliseconds(5)) }
  }

  /// Makes one pass over the log. Returns false if the log has changed in the meantime, or the compactor is stopping or
  /// has lost its turn.
  private func pass(
    _ work: CompactionWork, _ log: LoopBound<PartitionLog>, _ run: inout CompactionRun
  ) throws(LogFailure) -> Bool {
    let files = CleaningFiles(work.files)
    defer { files.removeUnfinished() }
    var random = SystemRandom()
    var cleaner = LogCleaner(
      work.plan, on: files, keyBytesMax: settings.keyBytesMax,
      secret: KeySecret(low: random.next(), high: random.next()), codecs: codecs)
    var pace = Pace(bytesPerSecond: settings.bytesPerSecond)
    let before = run
    var told = monotonicNow()
    while !isStopping.load(ordering: .relaxed), !work.breakOff.isSet, turns.keep(self, at: monotonicNow()) {
      let step = try cleaner.step()
      run = before.with(cleaner.progress)
      switch step {
      case .working: break
      case .swap(let segment):
        // Each swap takes a manifest, which can be far larger than the segment.
        waitForCheckpoint(of: log)
        guard let isTaken = ask(log, { [run] in $0.takeIn(segment, run) }) else {
          // The log may still take the segment. If it does not, the next start deletes it, because no manifest names
          // it.
          return false
        }
        guard isTaken else {
          files.remove(LogFile.segment(segment.id))
          return false
        }
      case .finished(let pass):
        run.passes += 1
        return ask(log, { [run] in $0.finish(pass, run) }) == true
      }
      if monotonicNow() - told > Self.progressEvery {
        told = monotonicNow()
        log.execute { [run] log in log.compactionProgressed(run) }
      }
      rest(pace.rest(after: cleaner.progress.readBytes + cleaner.progress.writtenBytes), unless: work.breakOff)
    }
    return false
  }

  /// Runs `question` on the log's loop and waits for the answer. Returns nil if the compactor is stopping.
  private func ask<Answer: Sendable>(
    _ log: LoopBound<PartitionLog>, _ question: @escaping @Sendable (PartitionLog) -> Answer
  ) -> Answer? {
    let answers = WorkQueue<Answer>()
    giveUp.withLock { $0 = { answers.close() } }
    defer { giveUp.withLock { $0 = nil } }
    guard !isStopping.load(ordering: .sequentiallyConsistent) else { return nil }
    log.loop.execute { answers.append([question(log.value)]) }
    return answers.takeAll()?.first
  }

  private func rest(_ duration: Duration, unless breakOff: Latch? = nil) {
    let piece = Duration.milliseconds(10)
    var left = duration
    while left > .zero, !isStopping.load(ordering: .relaxed), breakOff?.isSet != true {
      usleep(UInt32(min(left, piece).nanoseconds / 1000))
      left -= piece
      // Resting is not standing still.
      _ = turns.keep(self, at: monotonicNow())
    }
  }
}

/// Limits a byte rate by telling how long to rest.
struct Pace {
  private let bytesPerSecond: Int
  private var start = monotonicNow()
  private var counted = 0
  /// Unused time is made up for only within this limit.
  private static let lag = Duration.milliseconds(100)

  init(bytesPerSecond: Int) { self.bytesPerSecond = max(bytesPerSecond, 1) }

  /// How long to rest after `bytes` in total.
  mutating func rest(after bytes: Int) -> Duration {
    let due = start + Duration.nanoseconds(Int64(Double(bytes - counted) / Double(bytesPerSecond) * 1e9))
    let now = monotonicNow()
    if now - due > Self.lag {
      start = now
      counted = bytes
    }
    return max(due - now, .zero)
  }
}
