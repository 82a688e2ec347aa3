import Model

/// The schedule and observations for balancing replicas. Known only to the active coordinator.
struct Balance: Sendable {
  /// When the next step is due.
  private(set) var nextStep: Instant
  /// Brokers that could not take replicas at the last step.
  private var unusable: Set<BrokerID> = []
  private(set) var disks = DiskUse()

  /// Schedules the first step after a pause.
  init(at now: Instant, _ policy: MetadataPolicy) { nextStep = now + policy.balancePause }

  /// Returns true if a step is due, and schedules the next one.
  mutating func takeStep(at now: Instant, _ policy: MetadataPolicy) -> Bool {
    guard nextStep <= now else { return false }
    nextStep = now + policy.balancePause
    return true
  }

  /// Records what a broker reports about its disks, ignoring partitions that it does not lead.
  mutating func note(_ heartbeat: BrokerHeartbeat, _ image: MetadataImage) {
    disks.rooms[heartbeat.id] = heartbeat.roomBytes.map { max(0, $0) }
    for (place, size) in heartbeat.sizes where image.partition(place)?.leader == heartbeat.id {
      disks.sizes[place] = max(0, size)
    }
  }

  /// Forgets deleted partitions, and returns the brokers that can take no replicas now and could not at the previous
  /// step.
  mutating func look(at image: MetadataImage) -> [BrokerID] {
    disks.sizes = disks.sizes.filter { image.partition($0.key) != nil }
    let now = image.brokers.filter { !$0.isUsable }.map(\.id)
    defer { unusable = Set(now) }
    return now.filter(unusable.contains)
  }
}

/// What brokers have last reported about their disks, in bytes.
struct DiskUse: Sendable {
  /// Small partitions are not reported.
  var sizes: [TopicPartition: Int] = [:]
  /// How much each broker can take.
  var rooms: [BrokerID: Int] = [:]

  func size(of place: TopicPartition) -> Int { sizes[place] ?? 0 }

  func hasRoom(for place: TopicPartition, on broker: BrokerID) -> Bool {
    size(of: place) <= rooms[broker] ?? .max
  }
}

extension Draft {
  /// Takes a small step towards an even distribution. Moves some leaderships back to preferred leaders; once all are
  /// there, moves some replicas from the most to the least loaded broker, by size first and then by number. When
  /// that is done, evens out the preferred leaders.
  ///
  /// Nothing moves while a broker is unavailable: it may come back, and copying its replicas would have been wasted
  /// work. Nor while one cannot be reached.
  mutating func balance(_ disks: DiskUse) {
    guard !electSomePreferredLeaders(), !hasViableMoves, areAllBrokersAvailable else { return }
    // Where racks keep replicas from moving between the extremes of the cluster, they can still move within a rack.
    let usable = usableBrokers
    let racks = Set(usable.compactMap(\.registration.rack)).sorted()
    let groups = [usable] + racks.map { rack in usable.filter { $0.registration.rack == rack } }.filter { $0.count > 1 }
    var disks = disks
    for _ in 0..<policy.movesPerBalance {
      guard
        groups.contains(where: { moveByBytes(among: $0, &disks) })
          || groups.contains(where: { moveByNumber(among: $0, &disks) })
      else { break }
    }
    if !hasViableMoves { spreadPreferredLeaders() }
  }

  /// Puts another in-sync replica first where its broker is preferred much less often. That copies nothing.
  private mutating func spreadPreferredLeaders() {
    let resting = image.partitions { $0.target.isEmpty && $0.leader != nil }
    var preferred: [BrokerID: Int] = [:]
    for (_, state) in resting { preferred[state.replicas[0].broker, default: 0] += 1 }
    func count(_ replica: ReplicaPlace) -> Int { preferred[replica.broker] ?? 0 }
    var left = policy.leadersPerBalance
    for (place, state) in resting where left > 0 {
      let giver = state.replicas[0]
      let takers = state.replicas.filter {
        count(giver) - count($0) > imbalanceMax(count(giver)) && canLead($0.broker, state)
      }
      guard let taker = takers.min(by: { count($0) < count($1) }) else { continue }
      let reordered = state.after { next in
        next.replicas = [taker] + state.replicas.filter { $0 != taker }
        next.isr = next.replicas.map(\.broker).filter(state.isr.contains)
      }
      put(reordered, at: place)
      preferred[giver.broker, default: 0] -= 1
      preferred[taker.broker, default: 0] += 1
      left -= 1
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
    // In a rolling restart, thousands must be back before the next broker stops.
    let count = min(max(policy.leadersPerBalance, led.count / 4), 10 * policy.leadersPerBalance)
    for (place, state) in led.prefix(count) {
      put(state.after { $0.leader = state.replicas.first?.broker }, at: place)
    }
    return !led.isEmpty
  }

  /// The tolerated difference in the number of replicas or leaders between two brokers, of which the larger has `count`.
  private func imbalanceMax(_ count: Int) -> Int { max(policy.imbalanceMax, count / 5) }

  /// Moves a small replica from the broker with the most to the one with the fewest that can take it. Returns false if
  /// there is none.
  private mutating func moveByNumber(among brokers: [Broker], _ disks: inout DiskUse) -> Bool {
    let loads = brokers.map(counts.load).sorted { ($0.replicaCount, $0.id) < ($1.replicaCount, $1.id) }
    guard let most = loads.last else { return false }
    for least in loads where most.replicaCount - least.replicaCount > imbalanceMax(most.replicaCount) {
      // Prefer followers, as moving a leader's replica changes the leader.
      let chosen = movable(from: most, to: least, disks).min { one, other in
        (disks.size(of: one.place), one.state.leader == most.id ? 1 : 0, one.place)
          < (disks.size(of: other.place), other.state.leader == most.id ? 1 : 0, other.place)
      }
      if move(chosen, from: most, to: least, &disks) { return true }
    }
    return false
  }

  /// Moves a large replica from the broker with the most bytes to the one with the fewest that can take it, unless that
  /// would unbalance the replica counts. So the two kinds of balancing never undo each other.
  private mutating func moveByBytes(among brokers: [Broker], _ disks: inout DiskUse) -> Bool {
    var bytes: [BrokerID: Int] = [:]
    for (place, size) in disks.sizes {
      for broker in image.partition(place)?.targetOrReplicas ?? [] { bytes[broker, default: 0] += size }
    }
    func held(_ broker: PlacementBroker) -> Int { bytes[broker.id] ?? 0 }
    let loads = brokers.map(counts.load).sorted { (held($0), $0.id) < (held($1), $1.id) }
    guard let most = loads.last, let fewest = usableBrokers.map({ counts.load(of: $0).replicaCount }).min() else {
      return false
    }
    for least in loads {
      let gap = held(most) - held(least)
      guard gap > max(policy.imbalanceBytesMax, held(most) / 5),
        least.replicaCount + 1 - min(fewest, most.replicaCount - 1) <= imbalanceMax(least.replicaCount + 1)
      else { continue }
      let helpful = movable(from: most, to: least, disks).filter { (1...gap / 2).contains(disks.size(of: $0.place)) }
      let chosen = helpful.max { one, other in
        (disks.size(of: one.place), one.state.leader == most.id ? 0 : 1, other.place)
          < (disks.size(of: other.place), other.state.leader == most.id ? 0 : 1, one.place)
      }
      if move(chosen, from: most, to: least, &disks) { return true }
    }
    return false
  }

  /// The partitions, in order, that are not being moved and have a replica that could move between these brokers
  /// without getting stuck.
  private func movable(
    from most: PlacementBroker, to least: PlacementBroker, _ disks: DiskUse
  ) -> [(place: TopicPartition, state: PartitionState)] {
    image.partitions { state in
      state.target.isEmpty && state.hasReplica(on: most.id) && !state.hasReplica(on: least.id)
        && fits(least, state, most) && !state.replicas.contains { $0.broker != most.id && isLost($0.broker, state) }
    }.filter { disks.hasRoom(for: $0.place, on: least.id) && hasSource($0.place, $0.state) }
  }

  private mutating func move(
    _ chosen: (place: TopicPartition, state: PartitionState)?, from most: PlacementBroker, to least: PlacementBroker,
    _ disks: inout DiskUse
  ) -> Bool {
    guard let (place, state) = chosen,
      let moved = try? state.moving(
        to: state.targetOrReplicas.map { $0 == most.id ? least.id : $0 }, in: circumstances(place.topic, state),
        name(place))
    else { return false }
    settle(place, moved)
    let size = disks.size(of: place)
    disks.rooms[least.id]? -= size
    return true
  }

  /// True if replacing `giver` by `taker` does not reduce the number of racks.
  private func fits(_ taker: PlacementBroker, _ state: PartitionState, _ giver: PlacementBroker) -> Bool {
    let others = state.targetOrReplicas.filter { $0 != giver.id }.compactMap { image.broker($0)?.registration.rack }
    guard let rack = taker.rack, others.contains(rack) else { return true }
    return giver.rack.map(others.contains) ?? true
  }
}
