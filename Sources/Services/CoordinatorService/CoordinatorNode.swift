public import ClusterMetadata
internal import Configuration
internal import DiskIO
internal import Messages
internal import Model
public import Node
internal import Observability
internal import Runtime
internal import Synchronization
public import Transport

/// The coordinator service: stores the cluster's metadata and decides on all changes to it.
public final class CoordinatorNode: NodeService {
  private let environment: NodeEnvironment
  private let policy: MetadataPolicy
  private let host: LoopBound<MetadataHost>
  private let progress = MetadataProgress()
  private let channels: NodeChannels
  private let tasks = Mutex<[Task<Void, Never>]>([])

  /// Describes the coordinator to the process that runs it.
  public static let kind = NodeKind(
    role: .coordinator, summary: "manage the cluster's metadata: topics, partitions, leaders, brokers",
    settings: Keys.all, port: 9190, metricsPort: 9290, needsCoordinators: false,
    services: [NewswireV1.Coordinator.serviceName, NewswireV1.Metadata.serviceName],
    internalServices: [
      NewswireInternalV1.BrokerLifecycle.serviceName: [.broker],
      NewswireInternalV1.GroupLifecycle.serviceName: [.groupCoordinator],
      NewswireInternalV1.MetadataFeed.serviceName: [.broker, .groupCoordinator, .coordinator],
    ]
  ) { configuration throws(ConfigurationError) in
    try NodeKeys.check(Keys.heartbeat, against: Keys.lease, in: configuration)
  } make: {
    try await CoordinatorNode($0)
  }

  private enum Keys {
    static let data = ConfigurationKey(
      "data.folder", .path, default: "/var/lib/newswire/coordinator",
      meaning: "The folder for the metadata log. Created if its parent exists; only one process at a time can use it.")
    static let lease = ConfigurationKey(
      "brokers.lease", .duration(.milliseconds(500) ... .seconds(60)), default: "5s",
      meaning:
        "How long a broker counts as alive after its last heartbeat. A shorter lease detects dead brokers sooner, but "
        + "may also fence slow ones.")
    static let heartbeat = ConfigurationKey(
      "brokers.heartbeat", .duration(.milliseconds(100) ... .seconds(20)), default: "1s",
      meaning: "How often brokers send heartbeats, from their next start on. Use at most a third of the lease.")
    static let partitions = ConfigurationKey(
      "topics.partitions", .integer(1...10_000), default: "1",
      meaning: "The default number of partitions of a new topic.")
    static let balance = ConfigurationKey(
      "balance.enabled", .boolean, default: "true",
      meaning:
        "Whether partitions are balanced automatically, a few at a time: leadership returns to the preferred brokers, "
        + "and replicas move to less loaded ones. If false, they move only by hand.")
    static let moves = ConfigurationKey(
      "balance.moves", .integer(1...10_000), default: "20",
      meaning: "How many partitions are moved to other brokers at a time; the others wait.")
    static let all: [any ConfigurationSetting] = [data, lease, heartbeat, partitions, balance, moves]
  }

  private init(_ environment: NodeEnvironment) async throws {
    self.environment = environment
    channels = NodeChannels(tls: environment.clientTLS)
    let configuration = environment.configuration
    var policy = MetadataPolicy()
    policy.lease = configuration.value(Keys.lease)
    policy.heartbeatInterval = configuration.value(Keys.heartbeat)
    policy.defaultPartitionCount = configuration.value(Keys.partitions)
    policy.balances = configuration.value(Keys.balance)
    policy.concurrentMovesMax = configuration.value(Keys.moves)
    self.policy = policy
    let loop = environment.loops.loops[0]
    let restored = try await MetadataLog.open(
      folder: configuration.value(Keys.data), loop: loop, logger: environment.logger)
    CoordinatorMetrics.add(to: environment.metrics, view: environment.view)
    let (view, logger, fail, tls) = (environment.view, environment.logger, environment.fail, environment.clientTLS)
    host = try await LoopBound((), on: loop).run { [policy] _ in
      LoopBound(
        MetadataHost(
          loop: loop, restored: restored.value, policy: policy, view: view, tls: tls, logger: logger, onFailure: fail),
        on: loop)
    }
  }

  private var requests: MetadataRequests { MetadataRequests(host: host, policy: policy) }
  private var logEnds: LogEndQuery { LogEndQuery(channels: channels, loop: environment.loops.loops[0]) }

  /// Registers the calls for administrators and for other nodes.
  public func register(on router: inout Router, listener: String) {
    AdminCalls(
      metadata: requests, view: environment.view, progress: progress,
      logEnds: logEnds, logger: environment.logger
    ).register(on: &router)
    LifecycleCalls(metadata: requests, view: environment.view, progress: progress).register(on: &router)
    FeedCalls(host: host, view: environment.view).register(on: &router)
  }

  /// Makes this the active coordinator.
  public func start(listeners: [ListenerAddress]) async throws {
    let registration = CoordinatorRegistration(
      id: CoordinatorID(environment.name.number ?? 0), listeners: listeners,
      rack: environment.configuration[NodeKeys.rack], version: newswireVersion,
      registeredAt: wallClock())
    let cluster = environment.name.cluster
    if let other = environment.view.image.cluster?.name, other != cluster {
      throw Refusal(
        .clusterMismatch, "the data folder belongs to the cluster \"\(other)\", but this node to \"\(cluster)\"")
    }
    let mark = try RecoveryMark(in: environment.configuration.value(Keys.data))
    host.execute { [isMarked = mark.isPresent, logger = environment.logger] host in
      host.onRecoveryBegun = { mark.remove(logger) }
      if isMarked { host.noteBackup() }
      host.activate(registration, clusterName: cluster)
    }
    environment.view.observe(on: environment.loops.loops[0]) { [progress] in progress.skipAbsent(in: $0) }
    let recovery = BackupRecovery(
      metadata: requests, logEnds: logEnds, view: environment.view, logger: environment.logger)
    tasks.withLock { $0 = [Task { try? await recovery.resolveDoubts() }] }
    _ = try await environment.view.image(after: .zero)
    environment.health.set(serving: true)
  }

  /// Leaves the cluster as it is: no other node can take over from a single coordinator.
  public func leave() async { host.execute { $0.stopTime() } }

  /// Closes the metadata log.
  public func stop() async {
    await end(tasks.withLock { $0 })
    await withCheckedContinuation { (continuation: CheckedContinuation<Void, Never>) in
      host.execute { $0.stop { continuation.resume() } }
    }
    channels.close()
  }
}
