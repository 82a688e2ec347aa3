import Model

extension Draft {
  /// Registers a group coordinator's process. Its epoch is the offset of the registration record.
  ///
  /// Refused while another process with the same ID has a lease (`isLive`), unless both have the same addresses, which
  /// only one process can use at a time.
  mutating func registerGroupCoordinator(
    _ request: RegisterGroupCoordinator, isLive: Bool
  ) throws(Refusal) -> (GroupCoordinatorEpoch, ClusterIdentity) {
    let cluster = try checkCluster(request.clusterID)
    try checkFeatureLevel(request.featureLevels)
    let asked = request.registration
    guard asked.id >= GroupCoordinatorID(1) else {
      throw Refusal(
        .invalidRequest, "a group coordinator's id must be 1 or more, not \(asked.id)", field: "group_coordinator_id")
    }
    try checkBounds(listeners: asked.listeners, rack: asked.rack, version: asked.version)
    if let known = image.groupCoordinator(asked.id) {
      if known.isLive, known.registration.isRepeated(by: asked) { return (known.epoch, cluster) }
      guard
        known.registration.incarnation == asked.incarnation || known.registration.listeners == asked.listeners
          || !isLive
      else {
        throw Refusal(
          .idInUse,
          "another live process is registered as group coordinator \(asked.id); this one can replace it once it is "
            + "found dead or its lease expires",
          metadata: Self.address(known.registration.listeners), field: "group_coordinator_id")
      }
    }
    var registration = asked
    registration.epoch = GroupCoordinatorEpoch(image.endOffset.rawValue)
    emit(.groupCoordinatorRegistered(registration))
    assignGroupShards()
    return (registration.epoch, cluster)
  }

  /// Handles a group coordinator's heartbeat, and moves its shards if it wants to shut down.
  mutating func groupCoordinatorHeartbeat(
    _ heartbeat: GroupCoordinatorHeartbeat
  ) throws(Refusal) -> GroupCoordinatorHeartbeat.Reply {
    guard let known = image.groupCoordinator(heartbeat.id), known.epoch == heartbeat.epoch else {
      throw Refusal(
        .fencedBrokerEpoch, "group coordinator \(heartbeat.id) is not registered under epoch \(heartbeat.epoch)")
    }
    changeLiveness(of: heartbeat.id, to: !heartbeat.wantsShutdown)
    return GroupCoordinatorHeartbeat.Reply(mayShutDown: heartbeat.wantsShutdown, lease: policy.lease)
  }

  /// Changes whether a group coordinator is live, and reassigns the shards.
  mutating func changeLiveness(of id: GroupCoordinatorID, to isLive: Bool) {
    guard let known = image.groupCoordinator(id), known.isLive != isLive else { return }
    emit(.groupCoordinatorLivenessChanged(id, isLive: isLive))
    assignGroupShards()
  }

  /// Assigns every group shard to a live owner. A shard's epoch changes with its owner.
  mutating func assignGroupShards() {
    let live = image.groupCoordinators.filter(\.isLive)
    let epochs = Dictionary(uniqueKeysWithValues: live.map { ($0.id, $0.epoch) })
    let owners = balancedOwners(of: image.groupShards.map(\.owner), among: live.map(\.id))
    for (index, owner) in owners.enumerated() {
      let present = image.groupShards[index]
      let ownerEpoch = owner.flatMap { epochs[$0] }
      guard present.owner != owner || present.ownerEpoch != ownerEpoch else { continue }
      emit(
        .groupShardOwnerChanged(
          shard: PartitionIndex(Int32(index)),
          GroupShardOwner(owner: owner, ownerEpoch: ownerEpoch, epoch: present.epoch.next)))
    }
  }
}

/// Assigns an owner to each shard. The numbers of shards per owner differ by at most one, and as few shards as possible
/// move.
func balancedOwners<Owner: Hashable & Comparable>(of present: [Owner?], among live: [Owner]) -> [Owner?] {
  guard !live.isEmpty else { return present.map { _ in nil } }
  var held: [Owner: Int] = [:]
  for owner in present.compactMap({ $0 }) { held[owner, default: 0] += 1 }
  // Owners with the most shards keep the remainder of the division.
  let ranked = live.sorted { (held[$1] ?? 0, $0) < (held[$0] ?? 0, $1) }
  let (share, rest) = present.count.quotientAndRemainder(dividingBy: live.count)
  var room: [Owner: Int] = [:]
  for (rank, owner) in ranked.enumerated() { room[owner] = share + (rank < rest ? 1 : 0) }

  var owners = present.map { owner -> Owner? in
    guard let owner, let left = room[owner], left > 0 else { return nil }
    room[owner] = left - 1
    return owner
  }
  var takers = ranked.flatMap { owner in repeatElement(owner, count: room[owner] ?? 0) }[...]
  for index in owners.indices where owners[index] == nil { owners[index] = takers.popFirst() }
  return owners
}

extension GroupCoordinatorRegistration {
  /// True if `other` is from the same process and has the same contents.
  func isRepeated(by other: GroupCoordinatorRegistration) -> Bool {
    incarnation == other.incarnation && listeners == other.listeners && rack == other.rack && version == other.version
  }
}
