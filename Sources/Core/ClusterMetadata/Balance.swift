import Model

/// The schedule and observations for balancing replicas. Known only to the active coordinator.
struct Balance: Sendable {
  /// When the next step is due.
  private(set) var nextStep: Instant
  /// Brokers that could not take replicas at the last step.
  private var unusable: Set<BrokerID> = []
  /// The sizes of partitions in bytes, as last reported by their leaders.
  private(set) var sizes: [TopicPartition: Int] = [:]

  /// Schedules the first step after a pause.
  init(at now: Instant, _ policy: MetadataPolicy) { nextStep = now + policy.balancePause }

  /// Returns true if a step is due, and schedules the next one.
  mutating func takeStep(at now: Instant, _ policy: MetadataPolicy) -> Bool {
    guard nextStep <= now else { return false }
    nextStep = now + policy.balancePause
    return true
  }

  /// Records partition sizes reported by `broker`, ignoring those it does not lead.
  mutating func note(_ said: [TopicPartition: Int], by broker: BrokerID, _ image: MetadataImage) {
    for (place, size) in said where image.partition(place)?.leader == broker { sizes[place] = max(0, size) }
  }

  /// Forgets deleted partitions, and returns the brokers that can take no replicas now and could not at the previous
  /// step.
  mutating func look(at image: MetadataImage) -> [BrokerID] {
    sizes = sizes.filter { image.partition($0.key) != nil }
    let now = image.brokers.filter { !$0.isUsable }.map(\.id)
    defer { unusable = Set(now) }
    return now.filter(unusable.contains)
  }
}

extension Draft {
  /// Takes a small step towards an even distribution. Moves some leaderships back to preferred leaders; once all are
  /// there, moves some replicas from the most to the least loaded broker, by number first and then by size.
  ///
  /// Nothing moves while a broker is unavailable: it may come back, and copying its replicas would have been wasted
  /// work.
  mutating func balance(_ sizes: [TopicPartition: Int]) {
    guard !electSomePreferredLeaders(), counts.runningMoves.isEmpty, counts.waitingMoves.isEmpty,
      image.brokers.allSatisfy({ $0.availability == .active })
    else { return }
    // Where racks keep replicas from moving between the extremes of the cluster, they can still move within a rack.
    let usable = usableBrokers
    let racks = Set(usable.compactMap(\.registration.rack)).sorted()
    let groups = [usable] + racks.map { rack in usable.filter { $0.registration.rack == rack } }.filter { $0.count > 1 }
    for _ in 0..<policy.movesPerBalance {
      guard
        groups.contains(where: { moveByNumber(among: $0, sizes) })
          || groups.contains(where: { moveByBytes(among: $0, sizes) })
      else { return }
    }
  }

  /// Returns true if there was anything to do.
  private mutating func electSomePreferredLeaders() -> Bool {
    let led = image.partitions { state in
      guard let preferred = state.replicas.first?.broker, state.leader != preferred, state.target.isEmpty else {
        return false
      }
      return canLead(preferred, state)
    }
    for (place, state) in led.prefix(policy.leadersPerBalance) {
      put(state.after { $0.leader = state.replicas.first?.broker }, at: place)
    }
    return !led.isEmpty
  }

  /// The tolerated difference in replica count between two brokers, of which the larger has `count`.
  private func imbalanceMax(_ count: Int) -> Int { max(policy.imbalanceMax, count / 5) }

  /// Moves a small replica from the broker with the most to the one with the fewest. Returns false if they are
  /// balanced.
  private mutating func moveByNumber(among brokers: [Broker], _ sizes: [TopicPartition: Int]) -> Bool {
    let loads = brokers.map(counts.load).sorted { ($0.replicaCount, $0.id) < ($1.replicaCount, $1.id) }
    guard let least = loads.first, let most = loads.last,
      most.replicaCount - least.replicaCount > imbalanceMax(most.replicaCount)
    else { return false }
    // Prefer followers, as moving a leader's replica changes the leader.
    let chosen = movable(from: most, to: least).min { one, other in
      (one.state.leader == most.id ? 1 : 0, sizes[one.place] ?? 0, one.place)
        < (other.state.leader == most.id ? 1 : 0, sizes[other.place] ?? 0, other.place)
    }
    return move(chosen, from: most, to: least)
  }

  /// Moves a large replica from the broker with the most bytes to the one with the fewest, unless that would unbalance
  /// the replica counts. So the two kinds of balancing never undo each other.
  private mutating func moveByBytes(among brokers: [Broker], _ sizes: [TopicPartition: Int]) -> Bool {
    guard !sizes.isEmpty else { return false }
    var bytes: [BrokerID: Int] = [:]
    for (place, size) in sizes {
      for broker in image.partition(place)?.targetOrReplicas ?? [] { bytes[broker, default: 0] += size }
    }
    func held(_ broker: PlacementBroker) -> Int { bytes[broker.id] ?? 0 }
    let loads = brokers.map(counts.load).sorted { (held($0), $0.id) < (held($1), $1.id) }
    guard let least = loads.first, let most = loads.last,
      let fewest = usableBrokers.map({ counts.load(of: $0).replicaCount }).min()
    else {
      return false
    }
    let gap = held(most) - held(least)
    guard gap > max(policy.imbalanceBytesMax, held(most) / 5),
      least.replicaCount + 1 - min(fewest, most.replicaCount - 1) <= imbalanceMax(least.replicaCount + 1)
    else { return false }
    let chosen = movable(from: most, to: least).filter { (1...gap / 2).contains(sizes[$0.place] ?? 0) }.max {
      one, other in
      (sizes[one.place] ?? 0, one.state.leader == most.id ? 0 : 1, other.place)
        < (sizes[other.place] ?? 0, other.state.leader == most.id ? 0 : 1, one.place)
    }
    return move(chosen, from: most, to: least)
  }

  /// The partitions, in order, that are not being moved and have a replica that could move between these brokers.
  private func movable(
    from most: PlacementBroker, to least: PlacementBroker
  ) -> [(place: TopicPartition, state: PartitionState)] {
    image.partitions { state in
      let brokers = state.targetOrReplicas
      return brokers.contains(most.id) && !brokers.contains(least.id) && state.target.isEmpty
        && fits(least, state, most)
    }
  }

  private mutating func move(
    _ chosen: (place: TopicPartition, state: PartitionState)?, from most: PlacementBroker, to least: PlacementBroker
  ) -> Bool {
    guard let (place, state) = chosen,
      let moved = try? state.moving(
        to: state.targetOrReplicas.map { $0 == most.id ? least.id : $0 }, in: circumstances(place.topic, state),
        name(place))
    else { return false }
    settle(place, moved)
    return true
  }

  /// True if replacing `giver` by `taker` does not reduce the number of racks.
  private func fits(_ taker: PlacementBroker, _ state: PartitionState, _ giver: PlacementBroker) -> Bool {
    let others = state.targetOrReplicas.filter { $0 != giver.id }.compactMap { image.broker($0)?.registration.rack }
    guard let rack = taker.rack, others.contains(rack) else { return true }
    return giver.rack.map(others.contains) ?? true
  }
}
