import Model

extension Draft {
  /// Registers a broker's process. Its broker epoch is the offset of the registration record.
  ///
  /// Refused while another process with the same ID has a lease (`isLive`), unless both have the same disk folders and
  /// addresses: a process locks its folders, so the earlier one must have exited. A cloned machine has only copies of them.
  mutating func registerBroker(
    _ request: RegisterBroker, isLive: Bool
  ) throws(Refusal) -> RegisterBroker.Reply {
    let cluster = try checkCluster(request.clusterID)
    try checkFeatureLevel(request.featureLevels)
    let asked = request.registration
    guard asked.id >= BrokerID(1) else {
      throw Refusal(.invalidRequest, "a broker's id must be 1 or more, not \(asked.id)", field: "broker_id")
    }
    try checkBounds(
      listeners: asked.listeners, rack: asked.rack, version: asked.version, folders: asked.folders)
    let older = request.olderFolders(than: image.broker(asked.id)?.registration)
    if let known = image.broker(asked.id)?.registration {
      if known.isRepeated(by: asked) { return .init(epoch: known.epoch, cluster: cluster) }
      let sameFolders = !asked.folders.isEmpty && asked.folders.sorted() == known.folders.sorted()
      let isRestart = sameFolders && older.isEmpty && asked.listeners == known.listeners
      guard known.incarnation == asked.incarnation || isRestart || !isLive else {
        throw Refusal(
          .idInUse,
          "another live process is registered as broker \(asked.id); this one can replace it once it is found dead or "
            + "its lease expires", metadata: Self.address(known.listeners),
          field: "broker_id")
      }
    }
    try checkOwnFolders(asked)
    var registration = asked
    registration.epoch = BrokerEpoch(image.endOffset.rawValue)
    registration.absentFolders = absentFolders(in: asked)
    emit(.brokerRegistered(registration))
    for (place, state) in image.partitions(on: asked.id) {
      let isOlder = state.folder(on: asked.id).map(older.contains) ?? !older.isEmpty
      let unsynced = image.topic(place.topic).flatMap { request.unsynced(place, of: $0) }
      noteReturn(place, state, of: asked.id, damage: isOlder ? .nothing : request.damage(place), unsynced: unsynced)
    }
    return .init(
      epoch: registration.epoch, cluster: cluster, olderFolders: older, absentFolders: missedFolders(of: asked.id))
  }

  /// Refuses a disk folder with another broker's replicas. This one would take them for leftovers, and delete them.
  private func checkOwnFolders(_ asked: BrokerRegistration) throws(Refusal) {
    for other in image.brokers where other.id != asked.id {
      let held = counts.load(of: other).replicasPerFolder
      guard let folder = asked.folders.first(where: { held[$0, default: 0] > 0 }) else { continue }
      throw Refusal(
        .invalidRequest,
        "the disk folder \(folder) holds replicas of broker \(other.id), not \(asked.id): run it with node.id \(other.id), or remove it from data.folders",
        field: "folder_ids")
    }
  }

  /// Updates a partition after its broker has registered again. The replica may have lost records: because the broker
  /// reports damage, because its folder is an older copy, or because they were never synced.
  private mutating func noteReturn(
    _ place: TopicPartition, _ state: PartitionState, of broker: BrokerID, damage: OffsetAndEpoch?,
    unsynced: OffsetAndEpoch?
  ) {
    let circumstances = circumstances(place.topic, state)
    let next = state.after { next in
      if hasOwnCopy(broker, state) {
        if let damage { next.lose(broker, damage) }
        if let unsynced { next.lose(broker, unsynced, isOnlyUnsynced: true) }
      }
      next.settleAll(in: circumstances)
      // A leader that has not heard of this would count on the replica for records beyond the end that is noted here.
      if unsynced != nil, next.leader != nil, next.members.contains(broker) {
        next.leaderEpoch = state.leaderEpoch.next
      }
    }
    put(next, at: place)
  }

  /// Handles damage found by a running broker. Raises the leader epoch, so that no leader relies on the lost records,
  /// not even one that has just seen the replica in sync.
  private mutating func noteDamage(_ place: TopicPartition, on broker: BrokerID, _ damage: FoundDamage) {
    guard let state = image.partition(place), hasOwnCopy(broker, state),
      state.members.contains(broker) || state.leaderEpoch <= damage.leaderEpoch
    else { return }
    let circumstances = circumstances(place.topic, state)
    put(
      state.after { next in
        next.lose(broker, damage.end)
        next.settleAll(in: circumstances)
        if next.leader != nil, !next.members.contains(broker) { next.leaderEpoch = state.leaderEpoch.next }
      }, at: place)
  }

  /// False if the broker has no replica, or has come without its folder. What it reports is then about a leftover.
  private func hasOwnCopy(_ broker: BrokerID, _ state: PartitionState) -> Bool {
    state.replicas.contains { $0.broker == broker && !isAbsent($0) }
  }

  /// Handles a broker's heartbeat: unfences the broker once it has caught up with the metadata, and starts an orderly
  /// shutdown when it asks for one.
  mutating func brokerHeartbeat(_ heartbeat: BrokerHeartbeat, at now: Instant) throws(Refusal) -> BrokerHeartbeat.Reply
  {
    let broker = try checkBroker(heartbeat.id, epoch: heartbeat.epoch)
    reachability.note(heartbeat, at: now)
    if broker.folderFaults != heartbeat.folderFaults {
      emit(.brokerFoldersChanged(broker.id, heartbeat.folderFaults))
      settlePartitions(on: [broker.id])
      growConsumerOffsets()
    }
    reportedDamage[broker.id] = heartbeat.damaged.isEmpty ? nil : Set(heartbeat.damaged.keys)
    for (place, damage) in heartbeat.damaged.sorted(by: { $0.key < $1.key }) {
      noteDamage(place, on: broker.id, damage)
    }
    switch (broker.availability, heartbeat.wantsShutdown) {
    case (.fenced, false):
      if heartbeat.appliedEndOffset.rawValue > broker.epoch.rawValue {
        reachability.noteReturn(of: broker.id, lease: policy.lease, at: now)
        changeAvailability(of: broker.id, to: .active)
      }
    case (.active, true): changeAvailability(of: broker.id, to: .shuttingDown)
    case (.fenced, true), (.active, false), (.shuttingDown, _): break
    }
    let availability = image.broker(broker.id)?.availability ?? .fenced
    return BrokerHeartbeat.Reply(
      availability: availability, mayShutDown: heartbeat.wantsShutdown, lease: policy.lease)
  }

  /// Starts or stops draining a broker. Leaderships move to other in-sync replicas where possible.
  mutating func drainBroker(_ id: BrokerID, isDraining: Bool, validateOnly: Bool) throws(Refusal) -> BrokerLoad {
    let broker = try checkKnown(id)
    guard !validateOnly else {
      var trial = self
      trial.drain(broker, isDraining)
      var load = load(of: id)
      load.stuckCount = trial.load(of: id).stuckCount
      return load
    }
    drain(broker, isDraining)
    return load(of: id)
  }

  private mutating func drain(_ broker: Broker, _ isDraining: Bool) {
    if broker.isDraining != isDraining { emit(.brokerDrainChanged(broker.id, isDraining: isDraining)) }
    settlePartitions(on: [broker.id])
    if isDraining {
      planDrain(of: broker.id)
    } else if broker.isDraining {
      endDrain(of: broker.id)
      growConsumerOffsets()
    }
  }

  /// Removes a broker that is down and has no replicas.
  mutating func removeBroker(
    _ id: BrokerID, _ requestID: String?, isLive: Bool, validateOnly: Bool
  ) throws(Refusal) {
    try checkSize(requestID, 0)
    let requestID = requestID.map { "\(id)/\($0)" }
    guard !hasSucceeded(.removeBroker, requestID) else { return }
    _ = try checkKnown(id)
    guard !isLive else {
      throw Refusal(.brokerInUse, "broker \(id) is alive and would register again", field: "broker_id")
    }
    let load = load(of: id)
    guard load.replicaCount == 0 else {
      throw Refusal(
        .brokerInUse, "broker \(id) holds replicas of \(load.replicaCount) partitions",
        metadata: ["replica_count": "\(load.replicaCount)"], field: "broker_id")
    }
    guard !validateOnly else { return }
    emit(.brokerRemoved(id))
    remember(.removeBroker, requestID, [])
  }

  /// Allocates a block of producer IDs to a broker.
  mutating func allocateProducerIDs(_ id: BrokerID, _ epoch: BrokerEpoch) throws(Refusal) -> Range<Int64> {
    try checkBroker(id, epoch: epoch)
    // Batches that are copied from another cluster keep their IDs. A producer that got the same one would have its first
    // records taken for duplicates.
    let first = 1 << 32 + Int64((image.cluster?.id.low ?? 0) % (1 << 36))
    let start = image.nextProducerID.rawValue > 0 ? image.nextProducerID.rawValue : first
    let (end, overflow) = start.addingReportingOverflow(policy.producerIDBlock)
    guard !overflow else { throw Refusal(.resourceExhausted, "all producer ids have been given out") }
    emit(.producerIDsAllocated(end: ProducerID(end)))
    return start..<end
  }

  /// Returns the broker `id`, if `epoch` is that of its current registration.
  @discardableResult
  func checkBroker(_ id: BrokerID, epoch: BrokerEpoch) throws(Refusal) -> Broker {
    guard let broker = image.broker(id), broker.epoch == epoch else {
      throw Refusal(.fencedBrokerEpoch, "broker \(id) is not registered under epoch \(epoch)")
    }
    return broker
  }

  private func checkKnown(_ id: BrokerID) throws(Refusal) -> Broker {
    guard let broker = image.broker(id) else {
      throw Refusal(.unknownBroker, "there is no broker \(id)", field: "broker_id")
    }
    return broker
  }

  /// The broker's replicas and leaderships. Stuck are those without another place, or whose move cannot end.
  private func load(of id: BrokerID) -> BrokerLoad {
    let held = image.partitions { $0.concerns(id) }
    return BrokerLoad(
      replicaCount: held.count, leaderCount: held.count { $0.state.leader == id },
      stuckCount: held.count { $0.state.targetOrReplicas.contains(id) || isMoveStuck($0.place, $0.state) })
  }

  static func address(_ listeners: [ListenerAddress]) -> [String: String] {
    listeners.first.map { ["address": $0.endpoint] } ?? [:]
  }
}

extension BrokerRegistration {
  /// True if `other` is from the same process and has the same contents.
  func isRepeated(by other: BrokerRegistration) -> Bool {
    incarnation == other.incarnation && listeners == other.listeners && rack == other.rack && folders == other.folders
      && version == other.version
  }
}
