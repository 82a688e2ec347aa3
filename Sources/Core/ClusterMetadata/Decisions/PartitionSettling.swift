public import Model

extension PartitionState {
  /// The current abilities of a partition's brokers, and its required number of replicas.
  struct Circumstances {
    /// Whether a broker can lead.
    let availability: (BrokerID) -> BrokerAvailability
    /// Whether a broker can lead, is not being drained, has disk space and is not cut off.
    let isWilling: (BrokerID) -> Bool
    /// Whether there are other active replicas, and none of them can reach a broker.
    let isCutOff: (BrokerID) -> Bool
    /// The number of in-sync replicas required for a write.
    let insyncReplicasMin: Int
    /// The same number once the current move is complete.
    let insyncReplicasMinOfTarget: Int

    /// The circumstances once the current move is complete.
    var afterMove: Circumstances {
      Circumstances(
        availability: availability, isWilling: isWilling, isCutOff: isCutOff,
        insyncReplicasMin: insyncReplicasMinOfTarget,
        insyncReplicasMinOfTarget: insyncReplicasMinOfTarget)
    }
  }

  /// The state with the members and leader that follow from the brokers' availability. Equal to `self` if nothing
  /// changes.
  func settled(in circumstances: Circumstances) -> PartitionState {
    after { $0.settleAll(in: circumstances) }
  }

  /// Updates members and leader, and completes a move that is done.
  mutating func settleAll(in circumstances: Circumstances) {
    guard !isInDoubt else { return }
    settle(in: circumstances)
    if finishMove(in: circumstances) { settle(in: circumstances.afterMove) }
  }

  /// Records that the replica on `broker` has lost records and now reaches to `end`.
  mutating func lose(_ broker: BrokerID, _ end: OffsetAndEpoch, isOnlyUnsynced: Bool = false) {
    guard members.contains(broker) else { return }
    let replica = DamagedReplica(broker: broker, end: end, isOnlyUnsynced: isOnlyUnsynced)
    guard let index = damaged.firstIndex(where: { $0.broker == broker }) else { return damaged.append(replica) }
    // Damage is not undone by a later report, and every heartbeat repeats it. A sound log may have caught up since.
    let known = damaged[index]
    damaged[index] = known.isOnlyUnsynced ? replica : DamagedReplica(broker: broker, end: min(known.end, end))
  }

  /// All in-sync and eligible replicas, in replica order.
  public var members: [BrokerID] { replicas.map(\.broker).filter { isr.contains($0) || eligibleLeaders.contains($0) } }

  /// Updates members and leader according to the brokers' availability.
  ///
  /// - The in-sync set keeps its active members. If there are none, it keeps those that are shutting down; if there are
  ///   none either, it becomes the first active eligible replica. Otherwise it stays unchanged, as its members hold
  ///   what was acknowledged.
  /// - Active members that are cut off could never acknowledge anything. They make way for an eligible replica that is
  ///   not.
  /// - Replicas that leave the set while it is below its minimum remain eligible to lead.
  /// - Damaged replicas are left out as soon as another member can lead. If all members are damaged and available, the
  ///   one with the most complete log leads; if their logs are all empty, there is no leader.
  /// - Those that are only unsynced remain eligible like any other, but damaged: the member that leads may be dead
  ///   already, and return with less.
  /// - A leader stays as long as it can lead. Otherwise the first in-sync replica that can takes over.
  private mutating func settle(in circumstances: Circumstances) {
    let before = members
    isr = newISR(circumstances)
    let canLead = isr.contains { circumstances.availability($0) != .fenced && !isDamaged($0) }
    let fullest = canLead ? nil : fullestDamaged(circumstances)
    if let fullest { isr = [fullest] }
    if canLead || fullest != nil {
      eligibleLeaders = before.filter { !isr.contains($0) && !mustLeave($0) }
      damaged.removeAll { [isr] in isr.contains($0.broker) }
      if isr.count >= circumstances.insyncReplicasMin { eligibleLeaders = [] }
    } else {
      eligibleLeaders = before.filter { !isr.contains($0) }
    }
    damaged = damaged.filter { members.contains($0.broker) }
    leader = newLeader(circumstances)
  }

  /// True if the broker's replica may lack records that it has confirmed.
  public func isDamaged(_ broker: BrokerID) -> Bool { damaged.contains { $0.broker == broker } }

  /// True if the replica must stop being a member before it is repaired.
  private func mustLeave(_ broker: BrokerID) -> Bool { damaged.contains { $0.broker == broker && !$0.isOnlyUnsynced } }

  /// The damaged member with the most complete log, if all members are damaged and available.
  private func fullestDamaged(_ circumstances: Circumstances) -> BrokerID? {
    guard members.allSatisfy({ isDamaged($0) && circumstances.availability($0) != .fenced }) else { return nil }
    let left = members.compactMap { broker in damaged.first { $0.broker == broker } }
    guard let most = left.map(\.end).max(), most.lastEpoch != nil else { return nil }
    return left.first { $0.end == most }?.broker
  }

  private func newISR(_ circumstances: Circumstances) -> [BrokerID] {
    func sound(_ brokers: [BrokerID], _ wanted: BrokerAvailability) -> [BrokerID] {
      brokers.filter { circumstances.availability($0) == wanted && !isDamaged($0) }
    }
    let active = sound(isr, .active)
    let eligible = sound(eligibleLeaders, .active)
    let reachable = eligible.first { !circumstances.isCutOff($0) }
    if !active.isEmpty {
      guard let reachable, active.allSatisfy(circumstances.isCutOff) else { return active }
      return [reachable]
    }
    let leaving = sound(isr, .shuttingDown)
    if !leaving.isEmpty { return leaving }
    if let rescuer = reachable ?? eligible.first { return [rescuer] }
    return isr
  }

  private func newLeader(_ circumstances: Circumstances) -> BrokerID? {
    let candidates = replicas.map(\.broker).filter { isr.contains($0) && !isDamaged($0) }
    let willing = candidates.filter(circumstances.isWilling)
    let able = candidates.filter { circumstances.availability($0) != .fenced }
    if let leader, willing.contains(leader) { return leader }
    if let first = willing.first { return first }
    if let leader, able.contains(leader) { return leader }
    return able.first
  }

  /// The state with the in-sync set requested by the leader.
  func with(isr newISR: [BrokerID], in circumstances: Circumstances) -> PartitionState {
    after { state in
      let before = state.members
      state.isr = newISR
      state.eligibleLeaders =
        newISR.count >= circumstances.insyncReplicasMin ? [] : before.filter { !newISR.contains($0) }
      state.damaged = damaged.filter { state.eligibleLeaders.contains($0.broker) }
      if state.finishMove(in: circumstances) { return state.settle(in: circumstances.afterMove) }
      // A leader with a full disk, or one being drained, may only have led because no other one could.
      guard let leader, !circumstances.isWilling(leader) else { return }
      if circumstances.isCutOff(leader) || newISR.contains(where: circumstances.isWilling) {
        state.settle(in: circumstances)
      }
    }
  }

  /// Completes a move if its new replicas are in sync and there are enough of them, by removing replicas outside the
  /// target. Returns true if it did.
  private mutating func finishMove(in circumstances: Circumstances) -> Bool {
    guard !target.isEmpty, target.allSatisfy(hasReplica), hasCopiedAll else { return false }
    let staying = isr.filter { target.contains($0) && circumstances.availability($0) == .active && !isDamaged($0) }
    guard staying.count >= circumstances.insyncReplicasMinOfTarget else { return false }
    replicas = target.compactMap { broker in replicas.first { $0.broker == broker } }
    isr = target.filter(isr.contains)
    eligibleLeaders = target.filter(eligibleLeaders.contains)
    damaged = damaged.filter { target.contains($0.broker) }
    if let leader, !target.contains(leader) { self.leader = nil }
    (target, adding) = ([], [])
    return true
  }
}

extension Draft {
  /// The current circumstances of a partition of `topic`.
  func circumstances(_ topic: TopicID, _ state: PartitionState) -> PartitionState.Circumstances {
    let configuration = image.topic(topic)?.configuration ?? .default
    // A closure that held the whole draft would have it copied by every change.
    let (brokers, reachability) = (image.brokersByID, reachability)
    func isCutOff(_ id: BrokerID) -> Bool { reachability.isCutOff(id, from: state.replicas, brokers) }
    return PartitionState.Circumstances(
      availability: { brokers[$0]?.availability(of: state.folder(on: $0)) ?? .fenced },
      isWilling: { brokers[$0]?.isWilling(state.folder(on: $0)) == true && !isCutOff($0) }, isCutOff: isCutOff,
      insyncReplicasMin: configuration.insyncReplicasMin(replicationFactor: state.replicationFactor),
      insyncReplicasMinOfTarget: configuration.insyncReplicasMin(replicationFactor: max(state.target.count, 1)))
  }

  /// Updates the leader and in-sync set of every partition with a replica on one of the brokers.
  mutating func settlePartitions(on brokers: [BrokerID]) {
    let concerned = image.partitions { state in brokers.contains(where: state.hasReplica) }
    for (place, state) in concerned { settle(place, state) }
  }

  /// Sets the partition's state, after updating its leader and in-sync set.
  mutating func settle(_ place: TopicPartition, _ state: PartitionState) {
    let settled = state.settled(in: circumstances(place.topic, state))
    put(settled, at: place)
  }

  /// Sets the partition's state, if it has changed. Replicas in absent folders get new places.
  mutating func put(_ state: PartitionState, at place: TopicPartition) {
    let state = withoutAbsentFolders(state, of: place.topic)
    guard let known = image.partition(place), known != state else { return }
    emit(.partitionChanged(place, state))
  }

  /// Changes a broker's availability and updates its partitions.
  mutating func changeAvailability(of broker: BrokerID, to availability: BrokerAvailability) {
    changeAvailability(of: [broker], to: availability)
  }

  /// Changes the availability of several brokers at once, so that none of them outlasts the others in an in-sync set.
  mutating func changeAvailability(of brokers: [BrokerID], to availability: BrokerAvailability) {
    let changed = brokers.filter { image.broker($0).map { $0.availability != availability } ?? false }
    guard !changed.isEmpty else { return }
    for id in changed { emit(.brokerAvailabilityChanged(id, availability)) }
    settlePartitions(on: changed)
    guard availability == .active else { return }
    growConsumerOffsets()
    planDrains()
  }
}
