internal import ClusterMetadata
public import Model
public import Observability
internal import Synchronization

/// Registers one kind of node with the coordinator and renews its lease.
public protocol MembershipCalls: Sendable {
  /// Registers this process with the coordinator.
  func register() async throws -> MembershipGrant
  /// Renews the lease of the registration.
  func heartbeat(_ grant: MembershipGrant, metadataEnd: MetadataOffset, wantsShutdown: Bool) async throws
    -> MembershipReply
}

/// A registration granted by the coordinator.
public struct MembershipGrant: Hashable, Sendable {
  /// The epoch of the registration.
  public let epoch: Int64
  /// The cluster that the node belongs to.
  public let cluster: UUID128
  /// How often the node must send a heartbeat.
  public let heartbeatInterval: Duration
  /// How long the coordinator waits for the next one.
  public let lease: Duration
  /// How long to wait for the answer to one. A coordinator whose disk stalls holds it back, and the next heartbeat must
  /// still arrive within the lease.
  public var heartbeatTimeout: Duration { min(.seconds(3), lease / 2) }

  /// A registration with the given epoch.
  public init(epoch: Int64, cluster: UUID128, heartbeatInterval: Duration, lease: Duration) {
    self.epoch = epoch
    self.cluster = cluster
    self.heartbeatInterval = heartbeatInterval
    self.lease = lease
  }

  /// The same registration at a coordinator that may since have been given a shorter lease.
  fileprivate func renewed(for lease: Duration) -> MembershipGrant {
    guard lease > .zero else { return self }
    return MembershipGrant(
      epoch: epoch, cluster: cluster, heartbeatInterval: min(heartbeatInterval, lease / 3), lease: lease)
  }
}

/// The coordinator's answer to a heartbeat.
public struct MembershipReply: Hashable, Sendable {
  /// True if the node may serve.
  public let isActive: Bool
  /// True if the node may stop now.
  public let mayShutDown: Bool
  /// How long the coordinator waits for the next heartbeat.
  public let lease: Duration

  /// An answer to a heartbeat.
  public init(isActive: Bool, mayShutDown: Bool, lease: Duration) {
    self.isActive = isActive
    self.mayShutDown = mayShutDown
    self.lease = lease
  }
}

/// A node's membership in the cluster: registers it, keeps it alive with heartbeats, and registers again when it is
/// lost.
public final class Membership: Sendable {
  private struct State {
    var grant: MembershipGrant?
    var wantsShutdown = false
    var waitingToLeave: [CheckedContinuation<Void, Never>] = []
    var isOver = false
  }

  /// How long a node waits for the answer to a registration before it asks again.
  public static let registrationTimeout = Duration.seconds(3)

  private let calls: any MembershipCalls
  private let view: MetadataView
  private let logger: Logger
  /// Called with each new registration, before the first heartbeat.
  private let granted: @Sendable (MembershipGrant) throws -> Void
  private let activityChanged: @Sendable (Bool) -> Void
  private let state = Mutex(State())
  /// Rings when a heartbeat is wanted early.
  private let wake = Bell()
  private static let retryAfter = Duration.milliseconds(200)
  /// How long a leaving node waits for the coordinator's permission. If no coordinator answers, the lease simply
  /// expires.
  private static let leaveMax = Duration.seconds(2)

  /// Creates a membership. `run` starts it.
  public init(
    calls: any MembershipCalls, view: MetadataView, logger: Logger,
    granted: @escaping @Sendable (MembershipGrant) throws -> Void,
    activityChanged: @escaping @Sendable (Bool) -> Void
  ) {
    self.calls = calls
    self.view = view
    self.logger = logger
    self.granted = granted
    self.activityChanged = activityChanged
  }

  /// The current registration, if any.
  public var grant: MembershipGrant? { state.withLock { $0.grant } }

  /// Registers and sends heartbeats until the task is cancelled or the node has left.
  ///
  /// Throws errors that no retry can fix, such as a disk that belongs to another cluster.
  public func run() async throws {
    defer { finish() }
    // True once the coordinator has come back with an empty folder, as a new cluster. That is as if it were away.
    var isStranded = false
    while !Task.isCancelled, !state.withLock({ $0.isOver }) {
      do {
        let grant = try await calls.register()
        if exchange(&isStranded, with: false) { activityChanged(false) }
        try granted(grant)
        state.withLock { $0.grant = grant }
        logger.info("registered", ["epoch": .init(grant.epoch)])
        try await keepAlive(grant)
      } catch is CancellationError {
        return
      } catch {
        if let refusal = error as? Refusal, !refusal.reason.canPass {
          guard refusal.reason == .clusterMismatch, grant != nil, view.image.isInUse else { throw refusal }
          isStranded = true
        }
        logger.once(key: "membership \(error)", .warning, "not registered", ["cause": "\(error)"])
        view.note(isOutOfTouch: true)
      }
      activityChanged(isStranded)
      try? await Task.sleep(for: Self.retryAfter)
    }
  }

  /// Sends a heartbeat as soon as possible, for instance because new metadata has been applied.
  public func sendHeartbeatSoon() { wake.ring() }

  /// Tells the coordinator that the node wants to stop, and waits for permission, or a short while if nobody answers.
  public func leave() async {
    let limit = Task {
      try await Task.sleep(for: Self.leaveMax)
      logger.warning("left without a coordinator's leave", ["after": "\(Self.leaveMax)"])
      finish()
      sendHeartbeatSoon()
    }
    defer { limit.cancel() }
    await withCheckedContinuation { continuation in
      let isRegistered = state.withLock { state in
        state.wantsShutdown = true
        // A node that has not joined yet no longer tries to.
        if state.grant == nil { state.isOver = true }
        guard !state.isOver else { return false }
        state.waitingToLeave.append(continuation)
        return true
      }
      if isRegistered { wake.ring() } else { continuation.resume() }
    }
  }

  /// Sends heartbeats until the registration is lost or the node has left.
  private func keepAlive(_ registered: MembershipGrant) async throws {
    var grant = registered
    var wasActive = false
    while !Task.isCancelled, !state.withLock({ $0.isOver }) {
      let wantsShutdown = state.withLock { $0.wantsShutdown }
      do {
        let reply = try await calls.heartbeat(grant, metadataEnd: view.image.endOffset, wantsShutdown: wantsShutdown)
        grant = registered.renewed(for: reply.lease)
        view.note(isOutOfTouch: false)
        if reply.isActive != wasActive {
          wasActive = reply.isActive
          activityChanged(reply.isActive)
        }
        if wantsShutdown, reply.mayShutDown { return finish() }
      } catch let refusal as Refusal where refusal.reason == .fencedBrokerEpoch {
        logger.warning("the registration is lost", ["cause": "\(refusal.message)"])
        return
      } catch {
        logger.once(key: "heartbeat \(error)", .warning, "heartbeat failed", ["cause": "\(error)"])
        view.note(isOutOfTouch: true)
        try await Task.sleep(for: Self.retryAfter)
        continue
      }
      await pause(grant.heartbeatInterval)
    }
  }

  private func finish() {
    let waiting = state.withLock { state in
      state.isOver = true
      defer { state.waitingToLeave = [] }
      return state.waitingToLeave
    }
    for continuation in waiting { continuation.resume() }
  }

  /// Waits until the next heartbeat is due or one is requested early.
  private func pause(_ interval: Duration) async {
    await withTaskGroup(of: Void.self) { group in
      group.addTask { try? await Task.sleep(for: interval) }
      group.addTask { [wake] in await wake.wait() }
      await group.next()
      group.cancelAll()
    }
  }
}

extension ErrorReason {
  /// False for a refusal that lasts until an operator intervenes.
  fileprivate var canPass: Bool {
    switch self {
    case .clusterMismatch, .unsupportedVersion, .permissionDenied, .invalidRequest: false
    default: true
    }
  }
}
