internal import Bytes
internal import ClusterMetadata
internal import DiskIO
internal import Model
internal import Observability
internal import Partition
internal import ReplicaRoster
internal import Runtime
internal import SegmentedLog
internal import Transport

/// The part of the broker that one event loop owns: its replicas, their disk threads, and its copy of the metadata.
final class BrokerLane {
  let loop: EventLoop
  let disk: DiskThreads
  let metrics: BrokerMetrics
  let logger: Logger
  private let broker: BrokerID
  /// The metadata used by calls on this loop.
  var image = MetadataImage() {
    didSet {
      latestTopic = nil
      keylessPartitioner.keepTopics(of: image)
      leaders.changed(to: image)
      replication.metadataChanged()
    }
  }
  /// Calls to other brokers' partitions, which have to know when the leader changes.
  let leaders = LeaderWatches()
  let transfers = LeadershipTransfers()
  /// The topic of the latest request. Most calls name the same one as the call before.
  private var latestTopic: ResolvedTopic?
  /// True once leadership is being handed over: partitions that another broker can lead take no new writes here.
  private(set) var isHandingOver = false
  /// True once the broker is shutting down: no new requests are taken.
  var isStopping: Bool { stopping.isSet }
  /// `isStopping`, for tasks.
  let stopping = Latch()
  /// How many cursors wait to open their partitions again.
  var retryingCursorsCount = 0
  var keylessPartitioner = KeylessPartitioner()
  /// The replicas on this loop.
  private(set) var partitions = PartitionMap<LocalPartition>()
  /// How many logs have shed their index entries in this turn of visits.
  private var shedCount = 0
  /// When the last turn of visits was; nil if it was skipped.
  private var visitedAt: Instant?
  /// Schedules visits of the replicas for which the passing of time matters.
  private var visits = TimerWheel<LocalPartition>()
  /// Replicas whose size or leader may have changed since sizes were last reported.
  private var resized: Set<TopicPartition> = []
  /// Replicas of compacted topics.
  private(set) var compacted: Set<TopicPartition> = []
  /// Replicas of uncompacted topics that limit their size, or keep records for less than an hour.
  private(set) var shortLived: Set<TopicPartition> = []
  /// Replicas whose logs could not be opened, with the reason.
  private(set) var failures: [TopicPartition: Refusal] = [:]
  /// Callbacks for when the broker begins to stop.
  private var ending: [Int: () -> Void] = [:]
  private var nextEnding = 0
  /// The total size of all batches written on this lane.
  var writtenBytes = 0
  var replayThrottle = ReplayThrottle()
  let readAhead = ReadAhead()
  /// `Consume` calls for many partitions that wait to begin.
  let largeOpenings = Turns(atOnce: 1)
  /// Empty lists for the replicas' effects. Shared, so that their memory is in the processor's cache.
  var spareEffects: [[PartitionEffect]] = []
  let produceSpares = ProduceSpares()
  var replicationSpares = ReplicationSpares()
  let limits: ProduceLimits
  private(set) lazy var heavyPlans = HeavyPlans(on: loop, countingIn: limits.unplanned)
  private(set) lazy var forwarder = Forwarder(self)
  let recordDeletions = RecordDeletions()
  private var awaited = Slots<any AwaitedProduce>()
  /// The small writes of this tick.
  let sharedBatches = SharedBatches()
  private var drained: (() -> Void)?
  private var deadlineTimer: LoopTimer?
  private static let deadlineCheck = Duration.milliseconds(250)
  /// Replication between the replicas on this lane and those on other brokers.
  private(set) lazy var replication = LaneReplication(self, replicationSettings)
  private let replicationSettings: ReplicationSettings
  private(set) lazy var scrubber = Scrubber(self, scrubSettings)
  private let scrubSettings: ScrubSettings
  /// In-sync set changes that leaders on this lane propose to the coordinator.
  let proposals: InSyncProposals
  /// The length of one turn of visits.
  static let visitInterval = Duration.milliseconds(500)
  private static let turnsToRest = 10
  /// How often memory is freed that a burst has left behind.
  static let restInterval = visitInterval * turnsToRest
  private static let checkpointPause = Duration.milliseconds(25)
  /// The replica count from which idle logs shed memory, and how many may write their index entries in one turn.
  private static let shedding = (replicasMin: 64, logsPerTurn: 256)
  private var checkpointScheduler: CheckpointScheduler
  /// The state of the disks.
  let health: DiskHealth
  /// How long this broker may consider itself the leader of its partitions.
  let lease: BrokerLease
  /// Requests an early heartbeat, to confirm the lease and the metadata.
  var wantsHeartbeat: () -> Void = {}
  private static let confirmationPause = Duration.milliseconds(10)
  private static let confirmationMax = Duration.seconds(1)

  init(
    disk: DiskThreads, broker: BrokerID, coordinators: Channel, replication: ReplicationSettings, scrub: ScrubSettings,
    limits: ProduceLimits, health: DiskHealth, lease: BrokerLease, metrics: BrokerMetrics, logger: Logger
  ) {
    self.broker = broker
    self.lease = lease
    self.limits = limits
    replicationSettings = replication
    scrubSettings = scrub
    loop = disk.loop
    self.disk = disk
    checkpointScheduler = CheckpointScheduler(loopCount: disk.loopCount)
    self.health = health
    self.metrics = metrics
    self.logger = logger
    proposals = InSyncProposals(coordinators: coordinators, loop: disk.loop, logger: logger)
    proposals.onAnswer = { [unowned self] place, answer in partitions[place]?.inSyncSetAnswered(answer) }
  }

  /// Starts the periodic visits of replicas, and scrubbing.
  func start(scrubbingAt bookmark: ScrubBookmark?) {
    // Strong on purpose: a weak reference would slow down all reference counting of the lane, which happens on every
    // call.
    _ = loop.schedule(every: Self.visitInterval) { [self] in visitReplicas() }
    scrubber.start(at: bookmark)
  }

  // MARK: Visits

  /// The latest turn of visits.
  var visitTurn: Int { visits.turn }

  /// Schedules a visit of the replica this many turns ahead. Returns the turn in which it is due.
  func visit(_ partition: LocalPartition, in turns: Int) -> Int { visits.add(partition, in: turns) }

  /// Visits the replicas that are due.
  private func visitReplicas() {
    // After a pause of this process, followers would seem to lag until their reports have been read.
    let isAfterPause = exchange(&visitedAt, with: loop.now).map { loop.now - $0 > Self.visitInterval * 4 } ?? false
    if isAfterPause { return visitedAt = nil }
    shedCount = 0
    for partition in visits.takeTurn() where partition.visitTurn == visits.turn {
      guard partitions[partition.place] === partition else { continue }
      metrics.replicaVisits.add()
      partition.visit()
      resized.insert(partition.place)
    }
    takeCheckpoints()
    forgetRemovedDamage()
    if visits.turn.isMultiple(of: Self.turnsToRest) { rest() }
  }

  /// A partition's only replica has no other to be copied from. Its damage is gone with the segments that had it.
  private func forgetRemovedDamage() {
    for (place, offset) in health.damagedOffsets {
      guard let log = partitions[place]?.log, log.state.isUsable, log.ends.keptStartOffset > offset,
        image.partition(place)?.replicas.count == 1
      else { continue }
      health.forget(place)
      scrubber.repeatPass(of: place)
      logger.info("damaged segments deleted: the replica is checked again", ["partition": "\(place)"])
    }
  }

  /// Makes an idle log drop its batch positions and write its index entries; both can take kilobytes. Thousands become
  /// idle together, so they take turns writing. Returns true if the log needs another visit for that.
  func shedMemory(of log: PartitionLog, in folder: UUID128) -> Bool {
    guard partitions.count >= Self.shedding.replicasMin else { return log.isSheddingEntries }
    log.shedPositions()
    guard log.hasIndexEntriesToShed, health.problem(of: folder) == nil else { return log.isSheddingEntries }
    if shedCount < Self.shedding.logsPerTurn {
      shedCount += 1
      log.shedIndexEntries()
    }
    return true
  }

  /// Frees what a burst has left behind. It does so under load too, where that costs next to nothing: otherwise a
  /// trickle of requests would keep all of it.
  private func rest() {
    disk.rest()
    produceSpares.removeAll()
    replicationSpares = ReplicationSpares()
    readAhead.rest(at: loop.now)
    flushThreadCache()
  }

  /// Notes how many bytes of a replica would have to be read after a crash; `before` is the number noted last.
  func noteBytesSinceCheckpoint(_ place: TopicPartition, _ bytes: Int, before: Int) {
    checkpointScheduler.note(place, bytes, before: before)
  }

  /// Takes the checkpoints that are due in groups, so that writes in between do not wait for all of them.
  private func takeCheckpoints() {
    let groups = CheckpointScheduler.groups(
      of: checkpointScheduler.choose(), countMax: Int(Self.visitInterval / Self.checkpointPause))
    for (index, group) in groups.enumerated() {
      _ = loop.schedule(after: Self.checkpointPause * index) { [self] in
        for place in group { partitions[place]?.takeCheckpoint() }
      }
    }
  }

  /// The replicas on this loop, sorted by partition.
  var replicas: [LocalPartition] { partitions.values.sorted { $0.place < $1.place } }

  /// The sizes of the partitions that may have changed since the last call; nil for those not led here.
  func takeLeaderSizes() -> [TopicPartition: Int?] {
    var sizes: [TopicPartition: Int?] = [:]
    for place in resized {
      let led = partitions[place].flatMap { $0.state.leaderEpoch == nil ? nil : $0 }
      sizes.updateValue(led?.log.sizeInBytes, forKey: place)
    }
    resized = []
    return sizes
  }

  /// The topic with this name or id. Throws if it does not exist.
  func topic(called name: String, id: [UInt8]) throws(Refusal) -> ResolvedTopic {
    if let latestTopic, id.isEmpty ? latestTopic.name == name : name.isEmpty && latestTopic.id == id {
      return latestTopic
    }
    let topic = ResolvedTopic(try image.topic(called: name, id: id))
    latestTopic = topic
    return topic
  }

  /// The replica of `place`. Throws if it is not on this broker or not ready yet.
  func partition(_ place: TopicPartition) throws(Refusal) -> LocalPartition {
    if isStopping { throw Refusal.stopping }
    if let partition = partitions[place] { return partition }
    if let failure = failures[place] { throw failure }
    throw Refusal(.leaderNotAvailable, "partition \(place.partition) is not ready on this broker")
  }

  /// The replica of `place`, even while the broker is stopping: its followers keep copying until others lead.
  func replica(of place: TopicPartition) -> LocalPartition? { partitions[place] }

  /// Calls back with true once this lane has all metadata that exists now, or with false if that takes too long.
  func whenUpToDate(_ completion: @escaping (Bool) -> Void) {
    // Taken first: the heartbeat may be sent before `wantsHeartbeat` returns, and must count.
    let asked = monotonicNow()
    wantsHeartbeat()
    awaitMetadata(of: asked, until: loop.now + Self.confirmationMax, completion)
  }

  private func awaitMetadata(of moment: Instant, until end: Instant, _ completion: @escaping (Bool) -> Void) {
    if lease.isKnown(at: moment, by: image.endOffset) { return completion(true) }
    guard loop.now < end else { return completion(false) }
    _ = loop.schedule(after: Self.confirmationPause) { [self] in
      awaitMetadata(of: moment, until: end, completion)
    }
  }

  /// Appends to the replica of `place`. Refuses if it is not here.
  func append(_ write: BatchesToAppend, to place: TopicPartition, for caller: any AppendCaller, part: Int = 0) {
    do throws(Refusal) {
      let partition = try partition(place)
      if let pace = WriteThrottle(for: write, to: partition), pace.mustWait { caller.slowDown(to: pace) }
      partition.append(write, at: wallClock(), for: caller, part: part)
    } catch {
      caller.appended(part, .failure(error))
    }
  }

  // MARK: Produces that are not answered yet

  /// Watches the operation's deadline. Pass the result to `stopAwaiting` once it has been answered.
  func await(_ operation: any AwaitedProduce) -> Int {
    let number = awaited.insert(operation)
    if deadlineTimer == nil {
      deadlineTimer = loop.schedule(every: Self.deadlineCheck) { [self] in expire() }
    }
    return number
  }

  func stopAwaiting(_ number: Int) {
    awaited.remove(number)
    if drained != nil { tellDrained() }
  }

  private func expire() {
    let now = loop.now
    for operation in awaited.all where operation.deadline <= now { operation.expire() }
    forwarder.expire(at: now)
    guard awaited.isEmpty else { return }
    awaited = Slots()
    deadlineTimer?.cancel()
    deadlineTimer = nil
  }

  // MARK: Replicas come and go

  func add(_ opened: OpenedLog, in folder: UUID128, _ assignment: ReplicaAssignment) {
    failures[assignment.place] = nil
    let partition = LocalPartition(opened, in: folder, on: self, of: broker, assignment)
    partitions[assignment.place] = partition
    leaveIfFailed(partition)
    noteCleanup(of: assignment.place)
  }

  private func noteCleanup(of place: TopicPartition) {
    if let state = partitions[place]?.state, let objection = state.configuration.objection {
      logger.once(
        key: "settings \(state.topic)", .warning,
        "retention and compaction are put off: upgrade this broker, or unset the topic's setting",
        ["topic": "\(state.topic)", "cause": "\(objection)"])
    }
    let rules = partitions[place]?.log.configuration
    let isShortLived = rules?.retentionBytes != nil || rules?.retentionAge.map { $0 < .seconds(3600) } == true
    if rules?.compaction != nil { compacted.insert(place) } else { compacted.remove(place) }
    // A follower's compaction begins again whenever a segment is deleted.
    if isShortLived, rules?.compaction == nil { shortLived.insert(place) } else { shortLived.remove(place) }
  }

  func add(_ failure: Refusal, for place: TopicPartition) { failures[place] = failure }

  func update(_ assignment: ReplicaAssignment) {
    change(assignment.place, to: assignment.state) { [self] in
      partitions[assignment.place]?.update(assignment)
      noteCleanup(of: assignment.place)
    }
  }

  /// Calls `body`, which applies `state` to a replica: at once, unless a working leader has writes to finish first.
  func change(_ place: TopicPartition, to state: PartitionState?, _ body: @escaping () -> Void) {
    if !isStopping, let state, let partition = partitions[place], partition.isHandedOver(in: state) {
      return transfers.begin(partition, body)
    }
    transfers.finish(place)
    body()
  }

  /// Removes the replica. `completion` runs once its log is closed. The log is synced only if `isKept`.
  func remove(_ place: TopicPartition, isKept: Bool, completion: @escaping () -> Void) {
    transfers.finish(place)
    failures[place] = nil
    guard let partition = partitions.removeValue(forKey: place) else { return completion() }
    partition.resign()
    partition.leave()
    noteCleanup(of: place)
    resized.insert(place)
    replication.forget(place)
    if isKept { partition.log.close { _ in completion() } } else { partition.log.abandon(completion: completion) }
  }

  /// Gives up the replicas in folders that have failed.
  func leaveFailedFolders() {
    guard !health.failedFolders.isEmpty else { return }
    for partition in partitions.values { leaveIfFailed(partition) }
  }

  private func leaveIfFailed(_ partition: LocalPartition) {
    if let failure = health.failure(of: partition.folder) { partition.log.fail(failure) }
  }

  /// Gives up all leadership, because the broker's registration is no longer valid.
  func resignAll() {
    transfers.finishAll()
    for partition in replicas { partition.resign() }
  }

  /// Forgets producers that have not written since `time`.
  func forgetProducers(before time: Timestamp) {
    for partition in partitions.values { partition.log.forgetProducers(before: time) }
  }

  // MARK: The end

  /// Calls `body` once when the broker begins to stop. Pass the result to `stopWaitingForEnd` to cancel.
  func whenStopping(_ body: @escaping () -> Void) -> Int {
    nextEnding += 1
    ending[nextEnding] = body
    return nextEnding
  }

  func stopWaitingForEnd(_ waiter: Int) { ending[waiter] = nil }

  /// Stops taking writes for partitions that others can lead. `completion` runs once pending writes there are answered.
  func beginHandingOver(completion: @escaping () -> Void) {
    isHandingOver = true
    waitForWrites(completion)
  }

  private func waitForWrites(_ completion: @escaping () -> Void) {
    guard partitions.values.contains(where: \.hasUnfinishedWrites) else { return completion() }
    _ = loop.schedule(after: .milliseconds(2)) { [self] in waitForWrites(completion) }
  }

  /// Takes no new requests and ends open-ended calls. `completion` runs once pending produce requests are answered.
  func stopServing(completion: @escaping () -> Void) {
    stopping.set()
    transfers.finishAll()
    let told = ending.sorted { $0.key < $1.key }
    ending = [:]
    for (_, body) in told { body() }
    drained = completion
    tellDrained()
  }

  private func tellDrained() {
    guard awaited.isEmpty, let drained = drained.take() else { return }
    drained()
  }

  /// Closes all logs. `completion` then receives the folders in which a log was not closed cleanly.
  func closeAll(completion: @escaping (_ unclean: Set<UUID128>) -> Void) {
    stopping.set()
    scrubber.stop()
    replication.close()
    produceSpares.removeAll()
    let closing = replicas
    partitions = PartitionMap()
    var left = closing.count
    guard left > 0 else { return completion([]) }
    // A log that waits for room is closed without a sync.
    var unclean = Set(closing.filter { $0.log.state != .open }.map(\.folder))
    for partition in closing {
      partition.resign()
      partition.log.close { [self] result in
        if case .failure(let failure) = result {
          unclean.insert(partition.folder)
          logger.error("log not closed", ["partition": "\(partition.place)", "cause": "\(failure)"])
        }
        left -= 1
        guard left == 0 else { return }
        visits = TimerWheel()
        completion(unclean)
      }
    }
  }
}
