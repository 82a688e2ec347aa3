import Model

/// Moving of partitions. A move first sets the partition's target. When its turn comes, the missing replicas are added.
/// Once they have joined the in-sync set, replicas outside the target are removed.
extension Draft {
  /// Starts or cancels moves. Each succeeds or fails separately.
  mutating func reassignPartitions(_ request: ReassignPartitions) -> [Result<PartitionState, Refusal>] {
    var named: Set<TopicPartition> = []
    return request.moves.map { move in
      do throws(Refusal) {
        let (place, state) = try resolve(move.target)
        try checkTarget(move.replicas, of: place, state)
        let moved = try moving(place, state, to: move.replicas)
        guard named.insert(place).inserted else {
          throw Refusal(.invalidRequest, "the request moves \(name(place)) twice", field: "partition")
        }
        if !request.validateOnly { settle(place, moved) }
        return .success(request.validateOnly ? moved : image.partition(place) ?? moved)
      } catch {
        return .failure(error)
      }
    }
  }

  /// The partition's state with a new target. Refused if that removes replicas at once while the leader is damaged: they
  /// may have the only good copies of its bad batches. A move that ends later has been able to copy everything.
  private func moving(
    _ place: TopicPartition, _ state: PartitionState, to target: [BrokerID]
  ) throws(Refusal) -> PartitionState {
    let moved = try state.moving(to: target, in: circumstances(place.topic, state), name(place))
    guard let leader = state.leader, hasDamagedLeader(place, state),
      moved.settled(in: circumstances(place.topic, moved)).replicas.count < moved.replicas.count
    else { return moved }
    throw Refusal(
      .notEnoughReplicas,
      "\(name(place)) cannot do with fewer replicas while its leader, broker \(leader), is damaged: wait until another "
        + "one is in sync, or see `newswire partitions verify`", field: "replicas")
  }

  private func checkTarget(_ target: [BrokerID], of place: TopicPartition, _ state: PartitionState) throws(Refusal) {
    guard target.count <= policy.replicationFactorMax else {
      throw Refusal(
        .invalidReplicationFactor,
        "\(name(place)) cannot have \(target.count) replicas; this cluster allows 1 to \(policy.replicationFactorMax)",
        metadata: ["replication_factor_max": "\(policy.replicationFactorMax)"], field: "replicas")
    }
    guard Set(target).count == target.count else {
      throw Refusal(.invalidRequest, "the replicas of \(name(place)) name a broker twice", field: "replicas")
    }
    for id in target where !state.hasReplica(on: id) {
      guard let broker = image.broker(id) else {
        throw Refusal(.unknownBroker, "there is no broker \(id)", field: "replicas")
      }
      guard broker.isUsable else {
        throw Refusal(
          .brokerNotAvailable, "broker \(id) is down or being drained, and takes no new replicas",
          field: "replicas")
      }
    }
  }

  /// Adds replicas for waiting moves, as long as fewer than `concurrentMovesMax` are running. A move that got a new
  /// target while copying does not count again, and one that waits for a source or an unavailable broker does not count
  /// at all. It begins even without a leader: if all replicas are lost, an unclean election needs the new one.
  mutating func beginMoves() {
    guard !counts.waitingMoves.isEmpty || !counts.redirectedMoves.isEmpty else { return }
    var room = policy.concurrentMovesMax - counts.runningMoves.count(where: isCopying)
    let candidates = counts.redirectedMoves + (room > 0 ? counts.waitingMoves : [])
    guard !candidates.isEmpty else { return }
    let usable = usableBrokers
    var placement: Placement?
    for place in candidates {
      guard let state = image.partition(place) else { continue }
      // Only waiting moves are left.
      if room <= 0, state.adding.isEmpty { break }
      guard !state.hasCopiedAll || room > 0 else { continue }
      let missing = state.target.filter { !state.hasReplica(on: $0) }
      guard missing.allSatisfy({ id in usable.contains { $0.id == id } }) else { continue }
      var places = placement ?? Placement(brokers: usable.map(counts.load))
      let begun = state.after { next in
        next.replicas += missing.map { places.place(on: $0) }
        next.adding += missing
      }
      placement = places
      if state.hasCopiedAll { room -= 1 }
      put(begun, at: place)
    }
  }

  private func isCopying(_ place: TopicPartition) -> Bool {
    guard let state = image.partition(place), !state.hasCopiedAll else { return false }
    return hasSource(place, state) && !state.adding.contains { isLost($0, state) }
  }

  /// True if the partition has a leader from which a new replica can copy everything.
  func hasSource(_ place: TopicPartition, _ state: PartitionState) -> Bool {
    guard let leader = state.leader else { return false }
    return !(state.replicationFactor == 1 && hasDamagedLeader(place, state))
      && !reachability.isCutOff(leader, from: state.replicas, image.brokersByID)
  }

  private func hasDamagedLeader(_ place: TopicPartition, _ state: PartitionState) -> Bool {
    state.leader.flatMap { reportedDamage[$0] }?.contains(place) == true
  }

  /// True if a move cannot end as things are: it lacks a source, a new place, or enough live replicas.
  func isMoveStuck(_ place: TopicPartition, _ state: PartitionState) -> Bool {
    let lost = state.target.filter { isLost($0, state) }
    return !hasSource(place, state) || lost.contains(where: state.isNewPlace)
      || state.target.contains { !state.hasReplica(on: $0) && image.broker($0)?.isUsable != true }
      || state.target.count - lost.count < circumstances(place.topic, state).insyncReplicasMinOfTarget
  }

  /// True if any move, running or waiting, can end as things are.
  var hasViableMoves: Bool {
    (counts.runningMoves + counts.waitingMoves).contains { place in
      image.partition(place).map { !isMoveStuck(place, $0) } ?? false
    }
  }

  /// The brokers that can take new replicas.
  var usableBrokers: [Broker] { image.brokers.filter(\.isUsable) }

  /// A placement of further replicas for these partitions of one topic.
  private func placement(beside present: [PartitionState]) -> Placement {
    Placement(brokers: usableBrokers.map(counts.load), present: present, racks: image.racks)
  }

  // MARK: Draining

  /// Plans what is left of all drains. There may be new places, or their moves may have been cancelled.
  mutating func planDrains() {
    for broker in image.brokers where broker.isDraining { planDrain(of: broker.id) }
  }

  /// Plans another place for every replica on the broker, as far as other brokers can take them.
  mutating func planDrain(of id: BrokerID) {
    let others = usableBrokers.filter { $0.id != id }
    guard !others.isEmpty else { return }
    plan(image.partitions { $0.targetOrReplicas.contains(id) }) { _, state, placement in
      placement.replacement(for: id, in: state.targetOrReplicas, besides: state.replicas.map(\.broker))
    }
    shrinkConsumerOffsets(without: id)
  }

  /// Lets `__consumer_offsets` shrink instead if there is no replacement; its replicas are limited by the number of
  /// brokers. While other topics keep the broker anyway, that would make the offsets less safe for nothing, unless its
  /// loss has stopped their writes.
  private mutating func shrinkConsumerOffsets(without id: BrokerID) {
    guard let topic = image.topic(named: MetadataImage.consumerOffsetsName) else { return }
    let staying = image.partitions { $0.targetOrReplicas.contains(id) }
    let isKept = staying.contains { $0.place.topic != topic.id }
    func hasStopped(_ state: PartitionState) -> Bool {
      let liveCount = state.replicas.count { !isLost($0.broker, state) }
      return isLost(id, state) && liveCount < circumstances(topic.id, state).insyncReplicasMin
    }
    plan(staying.filter { $0.place.topic == topic.id && (!isKept || hasStopped($0.state)) }) { _, state, _ in
      let others = state.targetOrReplicas.filter { $0 != id }
      return others.isEmpty ? nil : others
    }
  }

  /// True if the broker or its folder cannot take the replica at the moment.
  func isLost(_ id: BrokerID, _ state: PartitionState) -> Bool {
    image.broker(id)?.availability(of: state.folder(on: id)) != .active
  }

  /// Chooses new places for replicas of drained brokers that were to move to a `lost` broker or to a failed or full
  /// folder, unless that broker already holds the records. A place without room would fill up, and be given up in turn.
  mutating func replanDrains(without lost: [BrokerID], _ disks: DiskUse) {
    let drained = image.brokers.filter(\.isDraining).map(\.id)
    guard !drained.isEmpty else { return }
    let ailing = image.brokers.filter { $0.folderFaults != FolderFaults() && !lost.contains($0.id) }.map(\.id)
    for id in lost + ailing {
      let waiting = image.partitions { state in
        state.target.contains(id) && !state.isr.contains(id) && state.isNewPlace(id)
          && (lost.contains(id) || isLost(id, state))
          && drained.contains { state.hasReplica(on: $0) && !state.target.contains($0) }
      }
      let brokers = image.brokers.map(\.id)
      // Any place is better than a broker that is gone.
      let isGone = image.broker(id).map { $0.availability != .active || !$0.mayHavePlace } ?? true
      plan(waiting) { place, state, placement in
        let tight = brokers.filter { !state.hasReplica(on: $0) && !disks.hasRoom(for: place, on: $0) }
        let holders = state.replicas.map(\.broker)
        return placement.replacement(for: id, in: state.target, besides: holders, avoiding: tight)
          ?? (isGone ? placement.replacement(for: id, in: state.target, besides: holders) : nil)
      }
    }
  }

  /// Lets the broker keep the replicas that are moving elsewhere. Whatever else those moves are for goes on.
  mutating func endDrain(of id: BrokerID) {
    plan(image.partitions { !$0.targetOrReplicas.contains(id) && !$0.isNewPlace(id) }) { _, state, _ in
      let newPlaces = state.target.indices.filter { state.isNewPlace(state.target[$0]) }
      let own = state.replicas.firstIndex { $0.broker == id }
      guard let successor = newPlaces.first(where: { $0 == own }) ?? newPlaces.first else { return nil }
      var target = state.target
      target[successor] = id
      return target
    }
  }

  // MARK: How many replicas

  /// Returns the states of the topic's partitions when moving to `factor` replicas. Refuses if that is impossible.
  func targets(for topic: Topic, factor: Int) throws(Refusal) -> [(TopicPartition, PartitionState)] {
    let usable = usableBrokers
    let holders = Set(topic.partitions.flatMap { $0.replicas.map(\.broker) })
    guard (1...policy.replicationFactorMax).contains(factor), factor <= holders.union(usable.map(\.id)).count else {
      throw Refusal(
        .invalidReplicationFactor,
        "topic \(topic.name) cannot have \(factor) replicas; this cluster allows 1 to "
          + "\(policy.replicationFactorMax), and \(usable.count) brokers are ready to take them",
        metadata: ["replication_factor_max": "\(policy.replicationFactorMax)", "broker_count": "\(usable.count)"],
        field: "replication_factor")
    }
    var placement = placement(beside: Array(topic.partitions))
    var moved: [(TopicPartition, PartitionState)] = []
    for (index, state) in topic.partitions.enumerated() {
      let place = TopicPartition(topic: topic.id, partition: PartitionIndex(Int32(index)))
      guard let target = placement.resized(state, to: factor) else {
        throw Refusal(
          .invalidReplicationFactor,
          "\(name(place)) cannot have \(factor) replicas; \(usable.count) brokers are ready to take them",
          metadata: ["broker_count": "\(usable.count)"], field: "replication_factor")
      }
      moved.append((place, try moving(place, state, to: target)))
    }
    return moved
  }

  /// Adds replicas to `__consumer_offsets` as brokers join. It is created with the first broker.
  mutating func growConsumerOffsets() {
    guard let topic = image.topic(named: MetadataImage.consumerOffsetsName) else { return }
    let factor = min(policy.defaultReplicationFactor, policy.replicationFactorMax, usableBrokers.count)
    plan(image.partitions(of: topic).filter { $0.state.targetOrReplicas.count < factor }) { _, state, placement in
      placement.resized(state, to: factor).map { placement.withFairLeader($0) }
    }
  }

  /// Sets a new target for each partition for which `choose` returns one. Partitions must be grouped by topic.
  private mutating func plan(
    _ partitions: [(place: TopicPartition, state: PartitionState)],
    _ choose: (TopicPartition, PartitionState, inout Placement) -> [BrokerID]?
  ) {
    var placement: (topic: TopicID, Placement)?
    for (place, state) in partitions {
      var current =
        if let placement, placement.topic == place.topic { placement.1 } else {
          self.placement(beside: image.topic(place.topic).map { Array($0.partitions) } ?? [])
        }
      let target = choose(place, state, &current)
      placement = (place.topic, current)
      guard let target, let moved = try? moving(place, state, to: target) else { continue }
      settle(place, moved)
    }
  }
}

extension PartitionState {
  /// The brokers that will hold the partition once any move is complete.
  var targetOrReplicas: [BrokerID] { target.isEmpty ? replicas.map(\.broker) : target }

  /// True if the broker has no replica, or only one that a move is adding.
  fileprivate func isNewPlace(_ id: BrokerID) -> Bool { !hasReplica(on: id) || adding.contains(id) }

  /// True while a move is waiting to add replicas.
  var awaitsMove: Bool { target.contains { !hasReplica(on: $0) } }

  /// Returns the state after deciding to move the partition to `wanted`, or to cancel its move if that is empty.
  ///
  /// Replicas added by a previous move are removed unless they are wanted. Refused if too few complete replicas would
  /// remain, as one of them may be lost without the coordinator knowing it yet.
  func moving(
    to wanted: [BrokerID], in circumstances: Circumstances, _ name: String
  ) throws(Refusal) -> PartitionState {
    let dropped = adding.filter { !wanted.contains($0) }
    guard !isInDoubt || dropped.isEmpty else {
      throw Refusal(
        .notEnoughReplicas,
        "the move of \(name) cannot be cancelled before a leader is elected: it may have ended since the backup",
        field: "replicas")
    }
    let kept = replicas.filter { !dropped.contains($0.broker) }
    let isNew = !wanted.isEmpty && wanted != kept.map(\.broker)
    let next = after { state in
      state.replicas = kept
      state.isr.removeAll(where: dropped.contains)
      state.eligibleLeaders.removeAll(where: dropped.contains)
      state.damaged.removeAll { dropped.contains($0.broker) }
      state.adding = adding.filter { wanted.contains($0) }
      state.target = isNew || !state.adding.isEmpty ? wanted : []
      if let leader, dropped.contains(leader) { state.leader = nil }
    }
    func isEnough(_ left: [BrokerID], of before: [BrokerID]) -> Bool {
      left == before || left.count >= max(1, min(before.count, circumstances.insyncReplicasMin))
    }
    let complete = next.members.filter { circumstances.availability($0) != .fenced && !isDamaged($0) }
    guard isEnough(next.isr, of: isr), isEnough(next.members, of: members), next.members == members || !complete.isEmpty
    else {
      throw Refusal(
        .notEnoughReplicas,
        "the move of \(name) cannot be cancelled: without \(dropped) too few live brokers hold all its records: "
          + "\(complete)",
        field: "replicas")
    }
    return next
  }

  /// True if no replica that is being added is out of sync.
  var hasCopiedAll: Bool { adding.allSatisfy(isr.contains) }
}
