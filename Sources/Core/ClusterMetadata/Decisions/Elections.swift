import Model

extension Draft {
  /// Elects preferred leaders that are active and in sync or, for an unclean election, any live replica of a partition
  /// without a leader.
  mutating func electLeaders(_ request: ElectLeaders) -> [ElectLeaders.Outcome] {
    let targets =
      request.partitions
      ?? image.partitions { $0.leader != $0.replicas.first?.broker }
      .map { .init(topic: .id($0.place.topic), partition: $0.place.partition) }
    return targets.map { target in
      do throws(Refusal) {
        let (place, state) = try resolve(target)
        switch request.kind {
        case .preferred:
          let leader = try electPreferredLeader(place, state, validateOnly: request.validateOnly)
          return ElectLeaders.Outcome(target: target, leader: .success(leader))
        case .unclean(let all), .comparing(let all):
          let candidates = all[place] ?? [:]
          let (state, ends) = (state.relocated(to: candidates), candidates.mapValues(\.end))
          // A replica that is left out may be the only one with the latest records.
          func areAllSound() -> Bool {
            living(state, ends).count { candidates[$0]?.isDamaged == false } == state.replicas.count
          }
          if case .comparing = request.kind, !state.isInDoubt || !areAllSound() {
            throw Refusal(.leaderNotAvailable, "\(name(place)) is not in doubt, or waits for some of its brokers")
          }
          return try electUncleanLeader(target, state, ends, validateOnly: request.validateOnly)
        }
      } catch {
        return ElectLeaders.Outcome(target: target, leader: .failure(error))
      }
    }
  }

  /// Returns the partition named by `target`, and its state.
  func resolve(_ target: ElectLeaders.Target) throws(Refusal) -> (TopicPartition, PartitionState) {
    let topic = try resolve(target.topic)
    guard let state = topic[target.partition] else {
      throw Refusal(
        .partitionOutOfRange, "topic \(topic.name) has \(topic.partitions.count) partitions and no \(target.partition)",
        metadata: ["partition_count": "\(topic.partitions.count)"], field: "partition")
    }
    return (TopicPartition(topic: topic.id, partition: target.partition), state)
  }

  private mutating func electPreferredLeader(
    _ place: TopicPartition, _ state: PartitionState, validateOnly: Bool
  ) throws(Refusal) -> BrokerID {
    guard let preferred = state.replicas.first?.broker, state.leader != preferred else {
      return state.leader ?? BrokerID(0)
    }
    guard canLead(preferred, state) else {
      throw Refusal(
        .leaderNotAvailable,
        "broker \(preferred), the preferred leader of \(name(place)), is not active and in sync, is being drained, "
          + "has a full disk, or is out of another replica's reach")
    }
    if !validateOnly { put(state.after { $0.leader = preferred }, at: place) }
    return preferred
  }

  /// Elects the live replica with the most complete log. Records that only others hold are lost. If there is none, a
  /// live broker without the replica's folder starts over: then all records are lost.
  private mutating func electUncleanLeader(
    _ target: ElectLeaders.Target, _ state: PartitionState, _ ends: [BrokerID: OffsetAndEpoch], validateOnly: Bool
  ) throws(Refusal) -> ElectLeaders.Outcome {
    if let leader = state.leader { return ElectLeaders.Outcome(target: target, leader: .success(leader)) }
    let (place, _) = try resolve(target)
    let living = living(state, ends)
    let fullest = living.compactMap { ends[$0] }.max()
    let best = living.filter { ends[$0] == fullest }
    let withRoom = best.first { !isLost($0, state) }
    guard let winner = withRoom ?? best.first ?? beginner(of: state) else {
      throw Refusal(
        .leaderNotAvailable,
        "no replica of \(name(place)) is alive and can be opened: see the logs of brokers "
          + "\(state.replicas.map(\.broker))")
    }
    let passedOver = state.members.filter { $0 != winner }
    if !validateOnly {
      let elected = state.after { next in
        (next.isr, next.eligibleLeaders, next.damaged, next.leader) = ([winner], [], [], winner)
        next.isInDoubt = false
        if fullest == nil { next.place(newPlace(on: winner)) }
      }
      settle(place, elected)
    }
    return ElectLeaders.Outcome(
      target: target, leader: .success(winner), end: fullest ?? .nothing, passedOver: passedOver)
  }

  /// The replicas that could lead and have said how far they reach.
  private func living(_ state: PartitionState, _ ends: [BrokerID: OffsetAndEpoch]) -> [BrokerID] {
    state.replicas.map(\.broker).filter { id in
      image.broker(id)?.serves(state.folder(on: id)) == true && ends[id] != nil
    }
  }

  /// A broker that can start over because its folder is absent. Nil if another active broker has a replica, even if
  /// that has not said how far it reaches.
  private func beginner(of state: PartitionState) -> BrokerID? {
    let present = state.replicas.filter { !isAbsent($0) }
    guard !present.contains(where: { image.broker($0.broker)?.availability == .active }) else { return nil }
    return state.replicas.first { isAbsent($0) && image.broker($0.broker)?.isUsable ?? false }?.broker
  }

  /// True if the broker is in sync, undamaged, and available to lead the partition. One replica that cannot reach it
  /// is enough to prevent this, though not to depose it: so leadership does not move back and forth.
  func canLead(_ id: BrokerID, _ state: PartitionState) -> Bool {
    !state.isInDoubt && state.isr.contains(id) && !state.isDamaged(id)
      && image.broker(id)?.isWilling(state.folder(on: id)) == true && isReached(id, from: state.replicas)
  }

  /// The partition's name for messages.
  func name(_ place: TopicPartition) -> String {
    "\(image.topic(place.topic)?.name.description ?? "\(place.topic)")-\(place.partition)"
  }
}
