import Model
import Partition
import RecordBatch
import SegmentedLog

/// Retention and compaction of one replica's log, in simulated steps.
final class SimulatedCleaning {
  private unowned let replica: BrokerReplica
  private unowned let broker: BrokerProcess
  /// The replica exists as long as its log is not abandoned.
  private let storage: SimulatedLog
  private let world: World
  private var cleaner: LogCleaner<CleaningDisk>?
  /// The log's layout when the pass began.
  private var layout: UInt32 = 0
  /// The end of the current run, which may take several passes.
  private var target: Offset?

  private static let codecs = RecordCodecs(
    decompress: { (_, _, _) throws(RecordBatchError) in throw .invalidLength(0) },
    compress: { (_, _) throws(RecordBatchError) in throw .invalidLength(0) })

  init(of replica: BrokerReplica, on broker: BrokerProcess, in world: World) {
    self.replica = replica
    storage = replica.storage
    self.broker = broker
    self.world = world
  }

  /// Does whatever is due. Called periodically.
  func timeElapsed() {
    guard storage.log.state == .open, !storage.isAbandoned else { return }
    applyRetention()
    guard cleaner == nil, storage.log.configuration.compaction != nil else { return }
    storage.rollForCompaction(now: broker.timestamp)
    beginPass()
  }

  private func applyRetention() {
    guard let highWatermark = replica.partition.highWatermark, let epoch = replica.partition.leaderEpoch else { return }
    let (now, start) = (broker.timestamp, storage.log.logStartOffset)
    let gone = storage.applyRetention(now: now, highWatermark: highWatermark)
    if storage.log.logStartOffset > start {
      world.cleaningChecker.startMoved(replica.place, to: storage.log.logStartOffset, in: epoch)
    }
    guard !gone.isEmpty else { return }
    world.count(.startsMoved)
    world.cleaningChecker.retained(replica.place, in: epoch, storage.log, gone, at: now, below: highWatermark)
    replica.handle(.logAdvanced(storage.log.ends))
    broker.logGrew(replica)
  }

  // MARK: Compaction

  private func beginPass() {
    let highWatermark = world.wiring.cleanableEnd(replica.partition.knownWatermark, of: replica.partition)
    guard
      let plan = storage.log.compactionPlan(
        now: broker.timestamp, highWatermark: highWatermark, upTo: target, tombstonesEnd: tombstonesEnd)
    else {
      target = nil
      return
    }
    target = target ?? plan.dirtyEnd
    layout = storage.log.layout
    cleaner = LogCleaner(
      plan, on: CleaningDisk(disk: storage.disk, syncs: world.wiring.syncsCleanedSegments),
      // Occasionally the key map is too small for all keys.
      keyBytesMax: world.chance(0.3) ? 1 : 1 << 12, secret: KeySecret(low: 1, high: 2), codecs: Self.codecs)
    goOn()
  }

  private var tombstonesEnd: Offset? { world.wiring.tombstonesEnd(replica.partition.tombstonesEnd) }

  private func goOn() {
    world.after(world.microseconds(100...20_000), broker) { [self] in step() }
  }

  private func step() {
    guard !storage.isAbandoned, var current = cleaner.take() else { return }
    guard storage.log.configuration.compaction != nil else { return target = nil }
    do throws(LogFailure) {
      switch try current.step() {
      case .working:
        cleaner = current
        goOn()
      case .swap(let segment):
        guard put(segment) else { return giveUp(segment) }
        cleaner = current
        goOn()
      case .finished(let pass):
        guard storage.finish(pass) else { return target = nil }
        world.count(.logsCleaned)
        beginPass()
      }
    } catch { failed(error) }
  }

  private func put(_ segment: CleanedSegment) -> Bool {
    guard layout == storage.log.layout, let (old, new) = storage.swap(in: segment, tombstonesEnd: tombstonesEnd) else {
      return false
    }
    layout = storage.log.layout
    world.count(.segmentsCleaned)
    world.trace(
      replica.place, "broker \(broker.id) puts \(segment.id) in the place of \(old.count) batches: \(new.count)")
    world.cleaningChecker.cleaned(replica.place, storage.log, from: old, to: new, by: broker.id)
    broker.onSwap?()
    return true
  }

  private func giveUp(_ segment: CleanedSegment) {
    target = nil
    for file in LogFile.segment(segment.id) { storage.disk.remove(file.name) }
  }

  /// Handles a failed cleaning. One that failed because the disk is full is retried later.
  private func failed(_ failure: LogFailure) {
    target = nil
    // A segment that no longer belongs to the log may have any content.
    guard layout == storage.log.layout else { return }
    switch failure {
    case .damaged: replica.found(failure)
    case _ where failure.isTransient: break
    default:
      world.count(.logsFailed)
      broker.onLogFailed?()
    }
  }
}
