import Model

extension Draft {
  /// The requirements for a topic's new partitions.
  struct PlacementSpec {
    let topic: TopicName
    let partitionCount: Int
    let replicationFactor: Int?
    let assignments: [[BrokerID]]?
    let present: [PartitionState]
  }

  /// Returns the initial states of the requested partitions, or refuses if they cannot be placed.
  func placed(_ wish: PlacementSpec) throws(Refusal) -> [PartitionState] {
    if let assignments = wish.assignments { return try placed(assignments, wish) }
    let usable = usableBrokers
    guard !usable.isEmpty else {
      throw Refusal(.brokerNotAvailable, "no broker is ready to take partitions of topic \(wish.topic)")
    }
    let away = image.brokers.filter { !$0.isUsable && $0.mayHavePlace }
    let count = usable.count + away.count
    let factor = wish.replicationFactor ?? min(policy.defaultReplicationFactor, policy.replicationFactorMax, count)
    guard factor >= 1, factor <= policy.replicationFactorMax else {
      throw Refusal(
        .invalidReplicationFactor,
        "topic \(wish.topic) cannot have \(factor) replicas; this cluster allows 1 to \(policy.replicationFactorMax)",
        metadata: ["replication_factor_max": "\(policy.replicationFactorMax)"], field: "replication_factor")
    }
    guard factor <= count else {
      throw Refusal(
        .invalidReplicationFactor, "topic \(wish.topic) cannot have \(factor) replicas; \(count) brokers can take them",
        metadata: ["broker_count": "\(count)"], field: "replication_factor")
    }
    // If there are too few, include unavailable brokers, which may just be restarting or have a full disk. They get
    // their replicas later.
    let later = away.map(counts.load).sorted { ($0.replicaCount, $0.id) < ($1.replicaCount, $1.id) }
    // A broker that is out of reach can follow, but an only replica has to lead.
    let ready = factor == 1 ? preferringReached(usable) : usable
    let brokers = ready.map(counts.load) + later.prefix(max(0, factor - usable.count))
    var placement = Placement(brokers: brokers, present: wish.present)
    return (0..<wish.partitionCount).map { _ in newPartition(placement.place(replicationFactor: factor)) }
  }

  private func placed(_ assignments: [[BrokerID]], _ wish: PlacementSpec) throws(Refusal) -> [PartitionState] {
    func refusal(_ reason: ErrorReason, _ problem: String) -> Refusal {
      Refusal(reason, "the assignment of topic \(wish.topic) \(problem)", field: "assignments")
    }
    guard assignments.count == wish.partitionCount else {
      throw refusal(.invalidPartitionCount, "is for \(assignments.count) partitions, not for \(wish.partitionCount)")
    }
    let factor = wish.replicationFactor ?? assignments.first?.count ?? 0
    guard factor >= 1, factor <= policy.replicationFactorMax, assignments.allSatisfy({ $0.count == factor }) else {
      throw refusal(
        .invalidReplicationFactor,
        "does not give every partition the same number of replicas, 1 to \(policy.replicationFactorMax)")
    }
    for replicas in assignments {
      guard Set(replicas).count == replicas.count else { throw refusal(.invalidRequest, "names a broker twice") }
      if let unknown = replicas.first(where: { image.broker($0) == nil }) {
        throw refusal(.unknownBroker, "names broker \(unknown), which is not registered")
      }
      if let drained = replicas.first(where: { image.broker($0)?.isDraining == true }) {
        throw refusal(.brokerNotAvailable, "names broker \(drained), which is being drained")
      }
      guard replicas.contains(where: { image.broker($0)?.availability(of: nil) == .active }) else {
        throw refusal(
          .brokerNotAvailable, "puts a partition on \(replicas) alone, and none of these is active and has disk space")
      }
    }
    var placement = Placement(brokers: image.brokers.map(counts.load), present: wish.present)
    return assignments.map { replicas in newPartition(replicas.map { placement.place(on: $0) }) }
  }

  /// Creates a partition. As it is empty, all its active replicas are in sync; the first that the others can
  /// reach leads.
  private func newPartition(_ replicas: [ReplicaPlace]) -> PartitionState {
    let isr = replicas.filter { image.broker($0.broker)?.availability(of: $0.folder) == .active }.map(\.broker)
    let leader = isr.first { isReached($0, from: replicas) } ?? isr.first
    return PartitionState(
      replicas: replicas, isr: isr, leader: leader, leaderEpoch: image.recoveryEpoch, epoch: .zero)
  }
}
