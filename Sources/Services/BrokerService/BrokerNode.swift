public import ClusterMetadata
internal import Compression
internal import Configuration
internal import DiskIO
internal import Messages
internal import Model
public import Node
internal import Observability
internal import RecordBatch
internal import ReplicaRoster
internal import Runtime
internal import SegmentedLog
internal import Synchronization
public import Transport

/// The broker service: stores replicas of partitions, and serves producers and consumers.
public final class BrokerNode: NodeService {
  private let environment: NodeEnvironment
  private let folders: BrokerFolders
  private let channels: NodeChannels
  private let coordinators: Channel
  private let metrics: BrokerMetrics
  private let lanes: BrokerLanes
  private let health: DiskHealth
  private let progress: LaneProgress
  private let sizes: LeaderPartitionSizes
  private let directory: LoopBound<ReplicaDirectory>
  private let scrub: ScrubSettings
  /// By disk folder.
  private let compactors: [UUID128: Compactor]
  private let producerIDs: ProducerIDs
  private let id: BrokerID
  private let budget: CallBudget
  private let incarnation: UUID128
  private let running = Mutex<(membership: Membership?, tasks: [Task<Void, Never>])>((nil, []))

  /// Describes the broker to the process that runs it.
  public static let kind = NodeKind(
    role: .broker, summary: "store and serve records", settings: BrokerKeys.all, port: 9191, metricsPort: 9291,
    needsCoordinators: true, services: [NewswireV1.Broker.serviceName, NewswireV1.Metadata.serviceName],
    internalServices: [
      ProcessCalls.serviceName: [.coordinator, .broker], NewswireInternalV1.Replication.serviceName: [.broker],
      NewswireInternalV1.Forwarding.serviceName: [.broker],
    ], check: BrokerKeys.check
  ) { try BrokerNode($0) }

  private init(_ environment: NodeEnvironment) throws {
    self.environment = environment
    folders = try BrokerFolders(paths: environment.configuration[BrokerKeys.folders], logger: environment.logger)
    let found = try folders.openAll(now: wallClock(), logger: environment.logger)
    channels = NodeChannels(tls: environment.clientTLS)
    coordinators = environment.coordinatorChannel()
    metrics = BrokerMetrics(environment.metrics)
    let id = BrokerID(environment.name.number ?? 0)
    self.id = id
    health = DiskHealth(logger: environment.logger)
    health.take(found, in: folders.all)
    BrokerMetrics.observe(folders, health, in: environment.metrics)
    let replication = ReplicationSettings(
      tls: environment.clientTLS,
      catchUp: SharedQuota(bytesPerSecond: environment.configuration.value(BrokerKeys.catchUp)))
    let scrubBytes = environment.configuration.value(BrokerKeys.scrubBytes)
    scrub = ScrubSettings(
      quota: scrubBytes > 0 ? SharedQuota(bytesPerSecond: scrubBytes) : nil,
      interval: environment.configuration.value(BrokerKeys.scrubInterval))
    lanes = BrokerLanes(
      environment.loops, broker: id, coordinators: coordinators, replication: replication, scrub: scrub,
      limits: ProduceLimits(receivedBytesMax: environment.receivedBytesMax, loopCount: environment.loops.loops.count),
      health: health, metrics: metrics, logger: environment.logger)
    progress = LaneProgress(count: lanes.all.count + 1)
    sizes = LeaderPartitionSizes()
    let loop = environment.loops.loops[0]
    directory = LoopBound(
      ReplicaDirectory(
        id: id, folders: folders, found: found, lanes: lanes, health: health, metrics: metrics,
        logger: environment.logger, loop: loop),
      on: loop)
    compactors = Self.compactors(for: folders, environment.configuration)
    producerIDs = ProducerIDs(coordinators: coordinators, broker: id)
    budget = CallBudget(bytesMax: environment.configuration.value(BrokerKeys.callBytes))
    var random = SystemRandom()
    incarnation = UUID128(random: &random)
  }

  /// Registers the calls for producers, consumers and other brokers.
  public func register(on router: inout Router, listener: String) {
    ProcessCalls(incarnation: incarnation).register(on: &router)
    BrokerCalls(
      name: environment.name, listener: listener, view: environment.view, lanes: lanes, channels: channels,
      folders: folders, health: health, producerIDs: producerIDs, budget: budget, metrics: metrics
    ).register(on: &router)
    let (lanes, node) = (lanes, environment.name.short)
    router.stream(NewswireInternalV1.Replication.replicate) { call in ReplicateStream(call, lanes, nodeName: node) }
  }

  /// Joins the cluster.
  public func start(listeners: [ListenerAddress]) async throws {
    let environment = self.environment
    let peers = PeerWatch(of: id, environment)
    BrokerMetrics.observe(peers, in: environment.metrics)
    let calls = BrokerMembership(
      coordinators: coordinators, name: environment.name, incarnation: incarnation, listeners: listeners,
      rack: environment.configuration[NodeKeys.rack], folders: folders, health: health,
      progress: progress, lease: lanes.lease, sizes: sizes, peers: peers, logger: environment.logger)
    let membership = Membership(
      calls: calls, view: environment.view, logger: environment.logger,
      granted: { [folders, directory, producerIDs] grant in
        try folders.bind(to: grant.cluster)
        producerIDs.registered(grant.epoch)
        directory.execute { $0.handle(.registered(BrokerEpoch(grant.epoch))) }
      },
      activityChanged: { environment.health.set(serving: $0) })
    let replica = MetadataReplica(view: environment.view, coordinators: coordinators, logger: environment.logger)
    let tasks = [
      environment.runUntilFailure { try await membership.run() },
      environment.runUntilFailure { try await replica.run() },
      environment.runUntilFailure { try await peers.run() },
      environment.runUntilFailure { [self] in try await keepScrubBookmarks() },
    ]
    running.withLock { $0 = (membership, tasks) }
    follow(membership)
    startClocks()
  }

  /// Passes each new metadata image to the lanes and to the replica directory.
  private func follow(_ membership: Membership) {
    for (index, lane) in lanes.all.enumerated() {
      lane.execute { $0.wantsHeartbeat = { membership.sendHeartbeatSoon() } }
      environment.view.observe(on: lane.loop) { [progress] image in
        lane.value.image = image
        if progress.note(index, image.endOffset) { membership.sendHeartbeatSoon() }
      }
    }
    // The broker is not ready to lead until it has looked for all of its replicas: some may be missing.
    directory.execute { [progress, index = lanes.all.count] directory in
      directory.onApplied = { if progress.note(index, $0) { membership.sendHeartbeatSoon() } }
    }
    environment.view.observe(on: directory.loop) { [directory, sizes] image in
      directory.value.handle(.metadataChanged(image))
      sizes.note(coordinators: image.coordinators)
    }
    health.onChange { [lanes, directory] in
      for lane in lanes.all { lane.execute { $0.leaveFailedFolders() } }
      directory.enqueue { $0.scheduleRepair() }
      membership.sendHeartbeatSoon()
    }
  }

  private static func compactors(for folders: BrokerFolders, _ configuration: Configuration) -> [UUID128: Compactor] {
    let settings = Compactor.Settings(
      bytesPerSecond: configuration.value(BrokerKeys.compactionRate),
      keyBytesMax: configuration.value(BrokerKeys.compactionMemory))
    let (codecs, turns) = (RecordCodecs(decompress: decompressRecords, compress: compressRecords), CompactionTurns())
    return folders.all.reduce(into: [:]) { $0[$1.id] = Compactor(settings, codecs: codecs, turns: turns) }
  }

  private func startClocks() {
    directory.execute { $0.start() }
    directory.loop.execute { [loop = directory.loop] in
      _ = loop.schedule(every: BrokerLane.restInterval, CompressionCodec.rest)
    }
    let interval = environment.configuration[BrokerKeys.retention]
    let expireAfter = environment.configuration.value(BrokerKeys.producers)
    let (compactors, compaction) = (compactors, environment.configuration.value(BrokerKeys.compactionInterval))
    for lane in lanes.all {
      let bookmark = folders.scrubBookmarks.first { lanes.isOwner(lane.loop, of: $0.place) }
      lane.execute { [sizes] lane in
        lane.start(scrubbingAt: bookmark)
        _ = lane.loop.schedule(every: LeaderPartitionSizes.interval) { sizes.note(lane.takeLeaderSizes()) }
        let tidying = Sweep(lane) { $0.tidy() }
        _ = lane.loop.schedule(every: interval ?? .seconds(300)) {
          tidying.begin(lane.partitions.keys)
          lane.forgetProducers(before: Timestamp(wallClock().rawValue - expireAfter.milliseconds))
        }
        let retaining = Sweep(lane) { $0.applyRetention() }
        if interval == nil { _ = lane.loop.schedule(every: .seconds(5)) { retaining.begin(lane.shortLived) } }
        let compacting = Sweep(lane) { if let compactor = compactors[$0.folder] { $0.compactIfDue(by: compactor) } }
        _ = lane.loop.schedule(every: compaction) { compacting.begin(lane.compacted.sorted()) }
      }
    }
  }

  /// Notes now and then how far the scrub has got. Reading everything can take longer than a process lives.
  private func keepScrubBookmarks() async throws {
    while scrub.quota != nil {
      try await Task.sleep(for: max(scrub.idlePause, .seconds(1)))
      let bookmarks = await lanes.onAll { lane, done in done(lane.scrubber.bookmark) }.compactMap(\.self)
      directory.execute { $0.keep(bookmarks) }
    }
  }

  /// Hands leadership over where another broker can lead, and serves until that has happened. Then ends open-ended
  /// calls and answers requests already begun.
  public func leave() async {
    let lanes = self.lanes
    _ = await finishes(within: Self.leavingStepMax) {
      _ = await lanes.onAll { lane, done in lane.beginHandingOver { done(()) } }
    }
    await running.withLock { $0.membership }?.leave()
    // Requests held here are forwarded as soon as this broker knows the new leader.
    _ = await finishes(within: Self.leavingStepMax) { [self] in await waitForLeavingMetadata() }
    _ = await lanes.onAll { lane, done in lane.stopServing { done(()) } }
    _ = await lanes.onAll { lane, done in done(lane.replication.close()) }
  }

  /// How long `leave` waits for writes in flight, and then for the new metadata.
  private static let leavingStepMax = Duration.milliseconds(300)

  /// Waits until every lane has applied the metadata in which this broker is leaving.
  private func waitForLeavingMetadata() async {
    var image = environment.view.image
    while image.broker(id)?.availability == .active {
      guard let next = try? await environment.view.image(after: image.endOffset) else { return }
      image = next
    }
    let end = monotonicNow() + Self.leavingStepMax
    while progress.end < image.endOffset, monotonicNow() < end { try? await Task.sleep(for: .milliseconds(2)) }
  }

  /// A full or hanging disk is none, as it recovers by itself. One that has failed takes a restart.
  public var ailments: [String] {
    folders.all.allSatisfy { health.failure(of: $0.id) != nil } ? ["all disk folders have failed"] : []
  }

  /// Closing a log that has just been written to takes over a millisecond.
  public var closeMax: Duration {
    .seconds(10) + .milliseconds(5)
      * environment.view.image.partitions(on: id).count
  }

  /// Closes the logs, then the disks and channels.
  public func stop() async {
    await end(running.withLock { $0.tasks })
    directory.execute { $0.close() }
    for compactor in compactors.values { compactor.stop() }
    let unclean = Set(await lanes.onAll { lane, done in lane.closeAll { done($0) } }.joined())
    lanes.stopDisks()
    // What an earlier process has left open must be reported first. If noting fails, the next start only assumes more
    // losses than there are.
    if health.unsyncedLogs.isEmpty {
      for folder in folders.all where !unclean.contains(folder.id) && health.failure(of: folder.id) == nil {
        try? folder.closedAll()
      }
    }
    for folder in folders.all {
      if health.failure(of: folder.id) == nil, folder.hasUnnotedRemovals { try? folder.noteRemoved() }
      folder.release()
    }
    channels.close()
    coordinators.close()
  }
}
