internal import DiskIO
internal import Model
internal import Observability
internal import Partition
internal import Runtime
internal import SegmentedLog

/// Settings for scrubbing: reading logs to find corrupt data.
struct ScrubSettings: Sendable {
  /// The rate of all lanes together; nil disables scrubbing.
  let quota: SharedQuota?
  /// The time between two passes over a replica.
  let interval: Duration

  /// The pause before checking again whether a replica is due, and between two bookmarks.
  var idlePause: Duration { min(max(interval / 10, .milliseconds(200)), .seconds(60)) }
}

/// The progress of scrubbing one replica.
struct ScrubRun: Sendable {
  /// When the current or latest pass began.
  var startedAt: Timestamp
  /// When the latest complete pass ended.
  var endedAt: Timestamp?
  /// The number of bytes read in the current pass.
  var readBytes = 0
  /// How often indexes or the manifest had to be rebuilt.
  var mendedCount: Int64 = 0
}

/// Scrubs the replicas of a lane, slowly and repeatedly, so that corruption in data that is rarely read is found while
/// other brokers still have a good copy. Belongs to the lane's loop.
final class Scrubber {
  private unowned let lane: BrokerLane
  private let settings: ScrubSettings
  private var schedule: ScrubSchedule
  /// A part found to be damaged, until a second read confirms it.
  private var suspect: SegmentCheck?
  /// The disk folders that have yet to answer a read which was given up.
  private var silentFolders: Set<UUID128> = []
  private var isStopped = false
  /// The broker's total of written bytes when the last part was read.
  private var writtenBytes = 0
  /// The progress for each replica.
  private var runs = PartitionMap<ScrubRun>()

  private static let pieceBytes = 1 << 20
  /// The maximum number of replicas without anything to read that are skipped in one go.
  private static let passedMax = 256
  /// The maximum number of segments whose indexes are checked for one request.
  private static let outOfTurnMax = 1000
  /// The factor by which scrubbing slows down while the broker is being written to.
  private static let patience = 8
  /// How long a disk may keep the replicas on other disks waiting.
  private static let readTimeout = Duration.seconds(10)
  /// The pause between two replicas: longer if there are thousands, which should not keep an idle broker busy.
  private var replicaPause: Duration {
    let count = max(lane.partitions.count, 1)
    return min(settings.interval / (10 * count), .milliseconds(min(max(count / 2, 100), 1000)))
  }
  /// Where a later process should continue; nil if there is nothing to finish.
  var bookmark: ScrubBookmark? { schedule.bookmark }

  init(_ lane: BrokerLane, _ settings: ScrubSettings) {
    self.lane = lane
    self.settings = settings
    schedule = ScrubSchedule(interval: settings.interval, firstShare: .random(in: 0..<1))
  }

  /// Starts scrubbing where an earlier process left off, unless it is disabled.
  func start(at bookmark: ScrubBookmark?) {
    schedule.resume(at: bookmark)
    guard settings.quota != nil else { return }
    goOn(after: settings.idlePause)
  }

  /// Stops scrubbing.
  func stop() { isStopped = true }

  /// Has a replica read again soon, because its last pass ended at damage that is gone.
  func repeatPass(of place: TopicPartition) { schedule.repeatPass(of: place) }

  private func goOn(after pause: Duration) {
    guard !isStopped else { return }
    _ = lane.loop.schedule(after: pause) { [weak self] in self?.readPiece() }
  }

  private func readPiece() {
    guard !isStopped else { return }
    for _ in 0..<Self.passedMax {
      let place = schedule.next(among: lane.partitions, at: lane.loop.now) { !silentFolders.contains($0.folder) }
      guard let place else { return goOn(after: settings.idlePause) }
      if let partition = lane.replica(of: place), partition.problem == nil, partition.log.state.isUsable,
        !schedule.hasReadEnough,
        let check = partition.log.check(
          after: schedule.current?.reached, orAt: schedule.firstOffset, suspect: suspect, bytesMax: Self.pieceBytes)
      {
        return perform(check, of: partition)
      }
      suspect = nil
      if let partition = lane.replica(of: place), partition.problem == nil { return finish(partition) }
      passed()
    }
    goOn(after: .milliseconds(1))
  }

  /// Goes on with other disks if a read from `folder` takes too long.
  private func startTimeout(for folder: UUID128) -> LoopTimer {
    lane.loop.schedule(after: Self.readTimeout) { [weak self] in
      guard let self else { return }
      lane.logger.once(
        key: "scrub of \(folder)", .warning, "scrub put off",
        ["folder": "\(folder)", "cause": "a read takes more than \(Self.readTimeout)"])
      silentFolders.insert(folder)
      suspect = nil
      schedule.putOff()
      readPiece()
    }
  }

  /// Notes the end of a read. Returns false if scrubbing has stopped, or gone on without it.
  private func isAwaited(from folder: UUID128, _ timeout: LoopTimer) -> Bool {
    timeout.cancel()
    return silentFolders.remove(folder) == nil && !isStopped
  }

  /// Ends the pass over a replica by checking its manifest and epochs.
  private func finish(_ partition: LocalPartition) {
    partition.log.releaseFiles()
    let timeout = startTimeout(for: partition.folder)
    checkManifest(of: partition) { [weak self] refusal in
      guard let self, isAwaited(from: partition.folder, timeout) else { return }
      if refusal == nil { note(partition.place) { $0.endedAt = wallClock() } }
      passed()
      goOn(after: replicaPause)
    }
  }

  /// `completion` learns why the manifest could not be checked, if so.
  private func checkManifest(of partition: LocalPartition, completion: @escaping (Refusal?) -> Void) {
    partition.log.checkManifest { [weak self] result in
      guard let self, !isStopped else { return completion(partition.report(.closed)) }
      switch result {
      case .success(true): break
      case .success(false):
        note(partition.place) { $0.mendedCount += 1 }
        lane.logger.warning("manifest or epochs had rotted and are written anew", ["partition": "\(partition.place)"])
      case .failure(let failure):
        // The next start would not be able to read it either.
        return completion(Self.refusal(for: failure, of: partition))
      }
      completion(nil)
    }
  }

  /// Checks and repairs, out of turn, the indexes of segments that begin in `offsets`; from the log's start, also the
  /// manifest. `completion` learns of damage to a segment, and of what could not be checked.
  func checkFiles(of partition: LocalPartition, in offsets: Range<Offset>, completion: @escaping (Refusal?) -> Void) {
    let checks = partition.log.indexChecks(in: offsets).prefix(Self.outOfTurnMax)
    let hasManifest = offsets.lowerBound <= partition.log.logStartOffset
    var left = checks.count + (hasManifest ? 1 : 0)
    guard left > 0 else { return completion(nil) }
    var first: Refusal?
    func checked(_ refusal: Refusal?) {
      left -= 1
      first = first ?? refusal
      guard left == 0 else { return }
      partition.log.releaseFiles()
      completion(first)
    }
    for check in checks { checkIndexes(check, of: partition, completion: checked) }
    if hasManifest { checkManifest(of: partition, completion: checked) }
  }

  private func checkIndexes(
    _ check: SegmentCheck, of partition: LocalPartition, isSuspect: Bool = false,
    completion: @escaping (Refusal?) -> Void
  ) {
    partition.log.perform(check) { [weak self] result in
      guard let self, !isStopped else { return completion(partition.report(.closed)) }
      switch result {
      case .success(let outcome):
        noteIndexes(outcome, partition.place)
        completion(nil)
      // The segment is no longer in the log, or the log no longer in service.
      case .failure(.closed): completion(nil)
      case .failure(.damaged) where !isSuspect:
        checkIndexes(check, of: partition, isSuspect: true, completion: completion)
      case .failure(let failure): completion(Self.refusal(for: failure, of: partition))
      }
    }
  }

  /// Reports a failure, unless it will pass.
  private static func refusal(for failure: LogFailure, of partition: LocalPartition) -> Refusal {
    failure.isTransient ? failure.refusal(partition.state.name) : partition.report(failure)
  }

  /// The progress for a replica; nil if it has not been scrubbed yet.
  func run(of place: TopicPartition) -> ScrubRun? { runs[place] }

  private func note(_ place: TopicPartition, _ change: (inout ScrubRun) -> Void) {
    change(&runs[place, default: ScrubRun(startedAt: wallClock())])
  }

  private func passed() {
    if let current = schedule.current { runs[current.place]?.readBytes = 0 }
    schedule.passed(at: lane.loop.now)
    // Clean up after removed replicas once they outnumber the existing ones.
    if runs.count > 2 * lane.partitions.count { runs.removeAll { lane.replica(of: $0.key) == nil } }
  }

  private func perform(_ check: SegmentCheck, of partition: LocalPartition) {
    let (folder, timeout) = (partition.folder, startTimeout(for: partition.folder))
    partition.log.perform(check) { [weak self, weak partition] result in
      guard let self else { return }
      guard isAwaited(from: folder, timeout) else {
        // A disk may take that long to give up on a bad sector, each time.
        if case .failure = result, !isStopped, let partition {
          checkIndexes(check, of: partition, isSuspect: true) { _ in }
        }
        return
      }
      switch result {
      case .success(let outcome):
        suspect = nil
        let bytes = outcome.reached.position.position - check.start.position.position
        lane.metrics.scrubbedBytes.add(bytes)
        if let place = schedule.current?.place { took(bytes, outcome, place) }
        schedule.reached(outcome.reached, reading: bytes, of: partition?.log.sizeInBytes ?? 0)
        goOn(after: pause(afterReading: bytes))
      case .failure(let failure):
        if let partition { failed(failure, check, partition) } else { passed() }
        goOn(after: .seconds(1))
      }
    }
  }

  private func pause(afterReading bytes: Int) -> Duration {
    // The writes of all loops count, as they share the disks.
    let isQuiet = exchange(&writtenBytes, with: lane.metrics.bytesIn.value) == writtenBytes
    let now = lane.loop.now
    var pause = Duration.zero
    settings.quota?.use(at: now) { quota in
      quota.take(isQuiet ? bytes : bytes * Self.patience)
      pause = max(quota.opensAt - now, .zero)
    }
    return pause
  }

  private func took(_ bytes: Int, _ outcome: SegmentCheck.Outcome, _ place: TopicPartition) {
    note(place) { run in
      if schedule.current?.reached == nil { run.startedAt = wallClock() }
      run.readBytes += bytes
    }
    noteIndexes(outcome, place)
  }

  private func noteIndexes(_ outcome: SegmentCheck.Outcome, _ place: TopicPartition) {
    guard outcome.indexes == .damaged else { return }
    note(place) { $0.mendedCount += 1 }
    lane.logger.warning(
      "indexes had rotted and are made anew",
      ["partition": "\(place)", "segment": "\(outcome.reached.position.segment)"])
  }

  private func failed(_ failure: LogFailure, _ check: SegmentCheck, _ partition: LocalPartition) {
    // The data may have changed while it was being read, so only damage found twice counts.
    if case .damaged = failure, suspect != check {
      suspect = check
      return
    }
    suspect = nil
    // A part that is no longer in the log is passed over by the next check.
    guard !failure.isTransient, failure != .closed else { return }
    partition.report(failure)
    passed()
  }
}
