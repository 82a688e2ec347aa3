internal import ClusterMetadata
internal import DiskIO
internal import Messages
internal import Model
internal import Node
internal import Observability
internal import Runtime
internal import Transport

/// Registers a broker with the coordinator and renews its lease.
struct BrokerMembership: MembershipCalls {
  private static let clockToleranceMs: Int64 = 10_000
  let coordinators: Channel
  let name: NodeName
  let incarnation: UUID128
  let listeners: [ListenerAddress]
  let rack: String?
  let folders: BrokerFolders
  let health: DiskHealth
  let progress: LaneProgress
  let lease: BrokerLease
  let sizes: LeaderPartitionSizes
  let peers: PeerWatch
  let logger: Logger

  func register() async throws -> MembershipGrant {
    folders.note(incarnation, health)
    // A failed folder that could not note this process would pass for an older copy at the next start.
    let present = folders.all.filter { health.failure(of: $0.id) == nil || $0.use.processes.contains(incarnation) }
    if present.isEmpty, let failure = folders.all.first.flatMap({ health.failure(of: $0.id) }) { throw failure }
    let request = NewswireInternalV1.RegisterBrokerRequest(
      brokerID: name.number ?? 0, incarnation: incarnation.bytes, clusterID: try folders.knownCluster()?.bytes ?? [],
      listeners: MetadataCodec.wire(listeners), rack: rack ?? "", folderIDs: present.map(\.id.bytes),
      softwareVersion: newswireVersion, featureLevelMax: Int32(FeatureLevel.first.rawValue),
      damagedLogs: health.damagedLogs,
      folderUses: present.map(\.use).map {
        NewswireInternalV1.FolderUse(brokerEpoch: $0.epoch, incarnations: $0.processes.map(\.bytes))
      }, unsyncedLogs: health.unsyncedLogs)
    let response = try await answer {
      try await coordinators.unary(
        NewswireInternalV1.BrokerLifecycle.registerBroker, request,
        options: CallOptions(timeout: Membership.registrationTimeout, waitForReady: true))
    }
    folders.note(incarnation, epoch: response.brokerEpoch, health)
    health.registered()
    for id in response.olderFolderIDs {
      logger.error(
        "disk folder is new or an older copy: its replicas catch up from the others before they count",
        ["folder": "\(UUID128(bytes: id).flatMap { folders[$0]?.path } ?? "")"])
    }
    for id in response.absentFolderIDs {
      logger.error(
        "disk folder absent: its replicas count again when it is back, or begin anew once others lead; is a disk not "
          + "mounted?", ["folder": "\(UUID128(bytes: id)?.description ?? "")"])
    }
    return try MembershipGrant(
      epoch: response.brokerEpoch, cluster: response.clusterID, heartbeatIntervalMs: response.heartbeatIntervalMs,
      leaseMs: response.leaseMs)
  }

  func heartbeat(_ grant: MembershipGrant, metadataEnd: MetadataOffset, wantsShutdown: Bool) async throws
    -> MembershipReply
  {
    let request = NewswireInternalV1.BrokerHeartbeatRequest(
      brokerID: name.number ?? 0, brokerEpoch: grant.epoch, metadataOffset: min(metadataEnd, progress.end).rawValue,
      wantShutdown: wantsShutdown, failedFolderIDs: health.failedFolders.map(\.bytes),
      fullFolderIDs: health.fullFolders.map(\.bytes), damagedLogs: health.damagedLogs,
      partitionSizes: sizes.takeChanges().sorted { $0.key < $1.key }.map { place, size in
        NewswireInternalV1.PartitionSize(
          topicID: place.topic.bytes, partition: place.partition.rawValue, sizeBytes: Int64(size))
      }, roomBytes: health.roomBytes.map { Int64($0) },
      unreachableBrokers: peers.unreachable(for: grant.lease).map {
        NewswireInternalV1.UnreachableBroker(brokerID: $0.id.rawValue, brokerEpoch: $0.epoch.rawValue)
      })
    let sent = monotonicNow()
    let response = try await answer {
      try await coordinators.unary(
        NewswireInternalV1.BrokerLifecycle.brokerHeartbeat, request,
        options: CallOptions(timeout: grant.heartbeatTimeout))
    }
    compareClocks(response.timeMs, sentAt: sent)
    if response.fenced {
      lease.giveUp()
    } else {
      lease.renew(
        sentAt: sent, for: .milliseconds(response.leaseMs), metadataEnd: MetadataOffset(response.metadataEndOffset))
    }
    return MembershipReply(
      isActive: !response.fenced, mayShutDown: response.mayShutDown, lease: .milliseconds(response.leaseMs))
  }

  /// Warns if the broker's clock differs from the coordinator's. The broker's clock decides when records are old enough
  /// to be deleted.
  private func compareClocks(_ coordinatorMs: Int64, sentAt sent: Instant) {
    guard coordinatorMs > 0 else { return }
    let under = (monotonicNow() - sent).milliseconds
    let ahead = wallClock().rawValue - coordinatorMs
    guard ahead > Self.clockToleranceMs + under || ahead < -Self.clockToleranceMs else { return }
    logger.once(
      key: "clock", .warning,
      "this clock and the coordinator's differ: records may be deleted too early or too late; set both by NTP",
      ["seconds_ahead": .init(ahead / 1000)])
  }
}
