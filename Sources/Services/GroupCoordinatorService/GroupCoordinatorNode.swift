public import ClusterMetadata
internal import Configuration
internal import Group
internal import Messages
internal import Model
public import Node
internal import Observability
internal import Runtime
internal import Synchronization
public import Transport

/// The group coordinator service: owns the shards of consumer groups that the coordinator assigns to it.
public final class GroupCoordinatorNode: NodeService {
  private let environment: NodeEnvironment
  private let policy: GroupPolicy
  private let channels: NodeChannels
  private let shards: ShardDirectory
  private let coordinators: Channel
  private let incarnation: UUID128
  private let running = Mutex<(membership: Membership?, tasks: [Task<Void, Never>])>((nil, []))

  /// Describes the group coordinator to the process that runs it.
  public static let kind = NodeKind(
    role: .groupCoordinator, summary: "manage consumer groups and their offsets",
    settings: Keys.all, port: 9192, metricsPort: 9292, needsCoordinators: true,
    services: [NewswireV1.GroupCoordinator.serviceName, NewswireV1.Metadata.serviceName],
    internalServices: [ProcessCalls.serviceName: [.coordinator]]
  ) { configuration throws(ConfigurationError) in
    try NodeKeys.check(Keys.heartbeat, against: Keys.session, in: configuration)
  } make: {
    GroupCoordinatorNode($0)
  }

  private enum Keys {
    static let session = ConfigurationKey(
      "groups.session-timeout", .duration(.seconds(1) ... .seconds(1800)), default: "45s",
      meaning: "How long a member may be silent before its partitions are reassigned. A shorter timeout detects dead "
        + "members sooner, but may also remove slow ones.")
    static let heartbeat = ConfigurationKey(
      "groups.heartbeat", .duration(.milliseconds(100) ... .seconds(600)), default: "5s",
      meaning: "How often members send heartbeats. Use at most a third of the session timeout.")
    static let retention = ConfigurationKey(
      "groups.offsets-retention", .duration(.seconds(60) ... .seconds(10 * 366 * 86_400)), default: "7d",
      meaning: "How long committed offsets are kept after the last member has left the group.")
    static let members = ConfigurationKey(
      "groups.members", .integer(1...100_000), default: "1000", meaning: "The maximum number of members in a group.")
    static let groupBytes = ConfigurationKey(
      "limits.group-bytes", .size((8 << 20)...(1 << 40)), default: "1GiB",
      meaning: "The memory that groups may take: about 200 bytes for each offset, and as many for each assigned "
        + "partition. Beyond it, new members and offsets are refused. The present members can work on.")
    static let all: [any ConfigurationSetting] = [session, heartbeat, retention, members, groupBytes]
  }

  private init(_ environment: NodeEnvironment) {
    self.environment = environment
    let configuration = environment.configuration
    var policy = GroupPolicy()
    policy.sessionTimeout = configuration.value(Keys.session)
    policy.heartbeatInterval = configuration.value(Keys.heartbeat)
    policy.offsetsRetention = configuration.value(Keys.retention)
    policy.membersPerGroupMax = configuration.value(Keys.members)
    self.policy = policy
    channels = NodeChannels(tls: environment.clientTLS)
    shards = ShardDirectory(
      environment: environment, channels: channels, policy: policy, bytesMax: configuration.value(Keys.groupBytes))
    coordinators = environment.coordinatorChannel()
    var random = SystemRandom()
    incarnation = UUID128(random: &random)
  }

  /// Registers the calls for group members and administrators.
  public func register(on router: inout Router, listener: String) {
    ProcessCalls(incarnation: incarnation).register(on: &router)
    GroupCalls(
      shards: shards, view: environment.view, channels: channels, policy: policy, self: environment.name,
      listener: listener
    ).register(on: &router)
  }

  /// Joins the cluster.
  public func start(listeners: [ListenerAddress]) async throws {
    let environment = self.environment
    let calls = GroupMembershipCalls(environment, coordinators, incarnation: incarnation, listeners: listeners) {
      [shards] in shards.confirmAll()
    }
    let membership = Membership(
      calls: calls, view: environment.view, logger: environment.logger,
      granted: { [shards] grant in shards.registered(GroupCoordinatorEpoch(grant.epoch)) },
      activityChanged: { environment.health.set(serving: $0) })
    let replica = MetadataReplica(view: environment.view, coordinators: coordinators, logger: environment.logger)
    let tasks = [
      environment.runUntilFailure { try await membership.run() },
      environment.runUntilFailure { try await replica.run() },
    ]
    running.withLock { $0 = (membership, tasks) }
    shards.follow(environment.view)
    environment.view.observe(on: environment.loops.loops[0]) { _ in membership.sendHeartbeatSoon() }
  }

  /// Gives up the node's shards. Callers that wait for one of them get a refusal.
  public func leave() async {
    await running.withLock { $0.membership }?.leave()
    shards.closeAll()
  }

  /// Closes all connections to other nodes.
  public func stop() async {
    await end(running.withLock { $0.tasks })
    shards.closeAll()
    channels.close()
    coordinators.close()
  }
}
