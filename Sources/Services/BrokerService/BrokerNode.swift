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
  private let sizes: LedSizes
  private let directory: LoopBound<ReplicaDirectory>
  private let compactor: Compactor
  private let producerIDs: ProducerIDs
  private let budget: CallBudget
  private let incarnation: UUID128
  private let running = Mutex<(membership: Membership?, tasks: [Task<Void, Never>])>((nil, []))

  /// Describes the broker to the process that runs it.
  public static let kind = NodeKind(
    role: .broker, summary: "store and serve records", settings: Keys.all, port: 9191, metricsPort: 9291,
    needsCoordinators: true, services: [NewswireV1.Broker.serviceName, NewswireV1.Metadata.serviceName],
    internalServices: [
      ProcessCalls.serviceName: [.coordinator], NewswireInternalV1.Replication.serviceName: [.broker],
    ], check: Keys.check
  ) { try BrokerNode($0) }

  private enum Keys {
    static let folders = ConfigurationList(
      "data.folders", .path, default: ["/var/lib/newswire/broker"],
      meaning: "The folders for logs, ideally one per disk. Created if their parent exists; only one process at a time "
        + "can use them. A folder keeps its identity wherever it is mounted.")
    static let retention = ConfigurationKey(
      "retention.check-interval", .duration(.seconds(1) ... .seconds(86_400)), example: "5m",
      meaning:
        "How often the broker deletes segments that exceed retention.ms or retention.bytes of their topics. Default: "
        + "5s for uncompacted topics with retention.bytes or a retention.ms under an hour, and 5m for all others.")
    static let producers = ConfigurationKey(
      "producers.expire-after", .duration(.seconds(1) ... .seconds(365 * 86_400)), default: "1d",
      meaning:
        "How long a partition remembers a producer that writes nothing to it. After that, the producer's retries may "
        + "be written twice. Checked every retention.check-interval.")
    static let compactionInterval = ConfigurationKey(
      "compaction.check-interval", .duration(.milliseconds(100) ... .seconds(86_400)), default: "5s",
      meaning:
        "How often the broker looks for logs of compacted topics that are due for cleaning, according to the topics' "
        + "min.cleanable.dirty.ratio, min.compaction.lag.ms and max.compaction.lag.ms.")
    static let compactionRate = ConfigurationKey(
      "compaction.bytes-per-second", .size((64 << 10)...(1 << 40)), default: "64MiB",
      meaning:
        "How many bytes per second compaction reads and writes in total. A lower rate leaves more disk and CPU time to "
        + "producers and consumers.")
    static let compactionMemory = ConfigurationKey(
      "compaction.memory", .size((64 << 10)...(1 << 36)), default: "128MiB",
      meaning:
        "The maximum memory for the table of keys while a log is cleaned: 27 bytes for each key written since the last "
        + "cleaning. With more keys, the log is cleaned in several passes.")
    static let catchUp = ConfigurationKey(
      "replication.catch-up-bytes", .size((1 << 20)...(1 << 40)), default: "128MiB",
      meaning:
        "How many bytes per second lagging replicas may catch up from this broker, in total. A lower rate leaves more "
        + "to producers and consumers. Newly written records and in-sync replicas do not count.")
    static let scrubBytes = ConfigurationKey(
      "scrub.bytes-per-second", .size(0...(1 << 40)), default: "16MiB",
      meaning:
        "How many bytes per second this broker reads from its disks to find corrupt logs while other brokers still "
        + "have the records. 0: never.")
    static let scrubInterval = ConfigurationKey(
      "scrub.interval", .duration(.seconds(1) ... .seconds(365 * 86_400)), default: "7d",
      meaning: "The time between two checks of the same log.")
    static let callBytes = ConfigurationKey(
      "limits.call-bytes", .size((8 << 20)...(1 << 40)), default: "256MiB",
      meaning:
        "The memory that open calls may take for the partitions that they name: 1.5 KB for each that a consumer reads. "
        + "Beyond it, new calls for more than one partition are refused. Writes are not affected.")
    static let all: [any ConfigurationSetting] = [
      folders, retention, producers, compactionInterval, compactionRate, compactionMemory, catchUp, scrubBytes,
      scrubInterval, callBytes,
    ]

    static func check(_ configuration: Configuration) throws(ConfigurationError) {
      let paths = configuration[folders]
      guard Set(paths).count < paths.count else { return }
      throw configuration.complaint(about: folders, "a folder is named twice")
    }
  }

  private init(_ environment: NodeEnvironment) throws {
    self.environment = environment
    folders = try BrokerFolders(paths: environment.configuration[Keys.folders], logger: environment.logger)
    let found = try folders.openAll(now: wallClock(), logger: environment.logger)
    channels = NodeChannels(tls: environment.clientTLS)
    coordinators = environment.coordinatorChannel()
    metrics = BrokerMetrics(environment.metrics)
    let id = BrokerID(environment.name.number ?? 0)
    health = DiskHealth(logger: environment.logger)
    health.take(found, in: folders.all)
    BrokerMetrics.observe(folders, health, in: environment.metrics)
    let replication = ReplicationSettings(
      tls: environment.clientTLS,
      catchUp: SharedQuota(bytesPerSecond: environment.configuration.value(Keys.catchUp)))
    let scrubBytes = environment.configuration.value(Keys.scrubBytes)
    lanes = BrokerLanes(
      environment.loops, broker: id, coordinators: coordinators, replication: replication,
      scrub: ScrubSettings(
        quota: scrubBytes > 0 ? SharedQuota(bytesPerSecond: scrubBytes) : nil,
        interval: environment.configuration.value(Keys.scrubInterval)),
      health: health,
      metrics: metrics,
      logger: environment.logger)
    progress = LaneProgress(count: lanes.all.count + 1)
    sizes = LedSizes()
    let loop = environment.loops.loops[0]
    directory = LoopBound(
      ReplicaDirectory(
        id: id, folders: folders, found: found, lanes: lanes, health: health, metrics: metrics,
        logger: environment.logger, loop: loop),
      on: loop)
    compactor = Compactor(
      Compactor.Settings(
        bytesPerSecond: environment.configuration.value(Keys.compactionRate),
        keyBytesMax: environment.configuration.value(Keys.compactionMemory)),
      codecs: RecordCodecs(decompress: decompressRecords, compress: compressRecords))
    producerIDs = ProducerIDs(coordinators: coordinators, broker: id)
    budget = CallBudget(bytesMax: environment.configuration.value(Keys.callBytes))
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
    let calls = BrokerMembership(
      coordinators: coordinators, name: environment.name, incarnation: incarnation, listeners: listeners,
      rack: environment.configuration[NodeKeys.rack], folders: folders, health: health,
      progress: progress, lease: lanes.lease, sizes: sizes, logger: environment.logger)
    let membership = Membership(
      calls: calls, view: environment.view, logger: environment.logger,
      granted: { [folders, directory, producerIDs] grant in
        try folders.bind(to: grant.cluster)
        producerIDs.registered(grant.epoch)
        directory.execute { $0.handle(.registered(BrokerEpoch(grant.epoch))) }
      },
      activityChanged: { environment.health.setAll(serving: $0) })
    let replica = MetadataReplica(view: environment.view, coordinators: coordinators, logger: environment.logger)
    let tasks = [
      environment.runUntilFailure { try await membership.run() },
      environment.runUntilFailure { try await replica.run() },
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
      directory.enqueue { $0.mendDamagedSoon() }
      membership.sendHeartbeatSoon()
    }
  }

  private func startClocks() {
    directory.execute { $0.start() }
    directory.loop.execute { [loop = directory.loop] in
      _ = loop.schedule(every: BrokerLane.restInterval, CompressionCodec.rest)
    }
    let interval = environment.configuration[Keys.retention]
    let expireAfter = environment.configuration.value(Keys.producers)
    let (compactor, compaction) = (compactor, environment.configuration.value(Keys.compactionInterval))
    for lane in lanes.all {
      lane.execute { [sizes] lane in
        lane.start()
        _ = lane.loop.schedule(every: LedSizes.interval) { sizes.note(lane.takeLedSizes()) }
        let tidying = Sweep(lane) { $0.tidy() }
        _ = lane.loop.schedule(every: interval ?? .seconds(300)) {
          tidying.begin(lane.partitions.keys)
          lane.forgetProducers(before: Timestamp(wallClock().rawValue - expireAfter.milliseconds))
        }
        let retaining = Sweep(lane) { $0.applyRetention() }
        if interval == nil { _ = lane.loop.schedule(every: .seconds(5)) { retaining.begin(lane.shortLived) } }
        let compacting = Sweep(lane) { $0.compactIfDue(by: compactor) }
        _ = lane.loop.schedule(every: compaction) { compacting.begin(lane.compacted.sorted()) }
      }
    }
  }

  /// Hands leadership over where another broker can lead, and serves until that has happened. Then ends open-ended
  /// calls and answers requests already begun.
  public func leave() async {
    let lanes = self.lanes
    _ = await finishes(within: Self.unfinishedMax) {
      _ = await lanes.onAll { lane, done in lane.beginHandingOver { done(()) } }
    }
    await running.withLock { $0.membership }?.leave()
    // Requests held here are forwarded as soon as this broker knows the new leader.
    _ = await finishes(within: Self.unfinishedMax) { [self] in await knowsThatItLeaves() }
    _ = await lanes.onAll { lane, done in lane.stopServing { done(()) } }
    _ = await lanes.onAll { lane, done in done(lane.replication.close()) }
  }

  /// How long to wait for answers to writes already begun before leadership moves.
  private static let unfinishedMax = Duration.milliseconds(300)

  /// Waits until every lane has applied the metadata in which this broker is leaving.
  private func knowsThatItLeaves() async {
    let id = BrokerID(environment.name.number ?? 0)
    var image = environment.view.image
    while image.broker(id)?.availability == .active {
      guard let next = try? await environment.view.image(after: image.endOffset) else { return }
      image = next
    }
    for _ in 0..<150 where progress.end < image.endOffset { try? await Task.sleep(for: .milliseconds(2)) }
  }

  /// Closing a log that has just been written to takes over a millisecond.
  public var closeMax: Duration {
    .seconds(10) + .milliseconds(5)
      * environment.view.image.partitions(on: BrokerID(environment.name.number ?? 0)).count
  }

  /// Closes the logs, then the disks and channels.
  public func stop() async {
    await end(running.withLock { $0.tasks })
    directory.execute { $0.close() }
    compactor.stop()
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
