internal import ClusterMetadata
internal import Configuration
internal import Messages
internal import Model
internal import Node
internal import Runtime
internal import Synchronization
internal import Transport

/// Registers a group coordinator with the coordinator and renews its lease.
final class GroupMembershipCalls: MembershipCalls {
  private let environment: NodeEnvironment
  private let coordinators: Channel
  private let incarnation: UUID128
  private let listeners: [ListenerAddress]
  /// Called now and then while calls fail after the lease has expired, because another node may own the shards by then.
  private let onDoubt: @Sendable () -> Void
  private let lease = Mutex((end: Instant(.max), nextDoubt: Instant(.max)))
  private static let doubtPauseMax = Duration.seconds(10)

  init(
    _ environment: NodeEnvironment, _ coordinators: Channel, incarnation: UUID128, listeners: [ListenerAddress],
    onDoubt: @escaping @Sendable () -> Void
  ) {
    self.environment = environment
    self.coordinators = coordinators
    self.incarnation = incarnation
    self.listeners = listeners
    self.onDoubt = onDoubt
  }

  func register() async throws -> MembershipGrant {
    let request = NewswireInternalV1.RegisterGroupCoordinatorRequest(
      nodeID: environment.name.number ?? 0, incarnation: incarnation.bytes,
      clusterID: environment.view.image.cluster?.id.bytes ?? [], listeners: MetadataCodec.wire(listeners),
      rack: environment.configuration[NodeKeys.rack] ?? "", softwareVersion: newswireVersion)
    let response = try await keepingLease(\.leaseMs) { [coordinators] in
      try await coordinators.unary(
        NewswireInternalV1.GroupLifecycle.registerGroupCoordinator, request,
        options: CallOptions(timeout: Membership.registrationTimeout, waitForReady: true))
    }
    return try MembershipGrant(
      epoch: response.nodeEpoch, cluster: response.clusterID, heartbeatIntervalMs: response.heartbeatIntervalMs,
      leaseMs: response.leaseMs)
  }

  func heartbeat(_ grant: MembershipGrant, metadataEnd: MetadataOffset, wantsShutdown: Bool) async throws
    -> MembershipReply
  {
    let request = NewswireInternalV1.GroupCoordinatorHeartbeatRequest(
      nodeID: environment.name.number ?? 0, nodeEpoch: grant.epoch, metadataOffset: metadataEnd.rawValue,
      wantShutdown: wantsShutdown)
    let response = try await keepingLease(\.leaseMs) { [coordinators] in
      try await coordinators.unary(
        NewswireInternalV1.GroupLifecycle.groupCoordinatorHeartbeat, request,
        options: CallOptions(timeout: grant.heartbeatTimeout))
    }
    return MembershipReply(
      isActive: !wantsShutdown, mayShutDown: response.mayShutDown, lease: .milliseconds(response.leaseMs))
  }

  /// Makes a call and, if it is answered, renews the lease, counting from when the call was sent.
  private func keepingLease<Response: Sendable>(
    _ milliseconds: @Sendable (Response) -> Int32, _ call: @Sendable () async throws -> Response
  ) async throws -> Response {
    let sent = monotonicNow()
    do {
      let response = try await answer(call)
      let end = sent + .milliseconds(milliseconds(response))
      lease.withLock { $0 = (end, end) }
      return response
    } catch {
      if takeDoubt(at: monotonicNow()) { onDoubt() }
      throw error
    }
  }

  /// True if a doubt is due. Each costs a write to every shard, so they become rarer: a coordinator that works appoints
  /// other owners soon after the lease's end.
  private func takeDoubt(at now: Instant) -> Bool {
    lease.withLock { lease in
      guard now >= lease.nextDoubt else { return false }
      lease.nextDoubt = now + min((now - lease.end) / 2, Self.doubtPauseMax)
      return true
    }
  }
}
