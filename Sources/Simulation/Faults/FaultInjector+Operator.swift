import ClusterMetadata
import Model

/// What an operator does at the wrong moment.
extension FaultInjector {
  func drain(_ machine: BrokerProcess.Machine, _ chance: inout Seeded) -> String? {
    guard let coordinator = cluster.coordinator, coordinator.image.broker(machine.id) != nil else { return nil }
    // The groups' records would shrink to a single replica, which no fault of a disk could then be allowed to hit.
    guard coordinator.image.brokers.count(where: { !$0.isDraining && $0.id != machine.id }) >= 2 else { return nil }
    coordinator.request(.drainBroker(machine.id, isDraining: true, validateOnly: false)) { _ in }
    let duration = chance.milliseconds(500...10_000)
    world.after(duration, nil) { [unowned self] in endDrain(of: machine) }
    return "broker \(machine.id) is drained for \(duration)"
  }

  /// Moves a partition to other brokers, or cancels its move.
  func reassign(_ chance: inout Seeded) -> String? {
    guard let coordinator = cluster.coordinator,
      let (place, _) = coordinator.image.partitions(where: { _ in true }).randomElement(using: &chance)
    else { return nil }
    let isEnding = chance.chance(0.2)
    let brokers = cluster.machines.map(\.id).shuffled(using: &chance).prefix(replicationFactor(&chance))
    move(place, to: isEnding ? [] : Array(brokers))
    return isEnding ? "the move of \(place) is ended" : "\(place) is moved to \(Array(brokers))"
  }

  func changeFactor(_ chance: inout Seeded) -> String? {
    guard let coordinator = cluster.coordinator,
      let topic = coordinator.image.topics(limit: .max).randomElement(using: &chance), !topic.name.isInternal
    else { return nil }
    let factor = replicationFactor(&chance)
    alter(.init(topic: .id(topic.id), replicationFactor: factor))
    return "\(topic.name) is to have \(factor) replicas"
  }

  /// Each new topic has the name of the last one, and another ID.
  func createOrDeleteTopic(_ chance: inout Seeded) -> String? {
    guard let coordinator = cluster.coordinator else { return nil }
    let name = "passing"
    if let topic = coordinator.image.topic(named: name) {
      coordinator.request(.deleteTopics(DeleteTopics(topics: [.id(topic.id)]))) { _ in }
      return "topic \(topic.id) is deleted"
    }
    let topic = CreateTopics.NewTopic(
      id: TopicID(high: 10, low: chance.next()), name: name, partitionCount: 1,
      replicationFactor: replicationFactor(&chance))
    coordinator.request(.createTopics(CreateTopics(topics: [topic]))) { _ in }
    return "topic \(topic.id) is created"
  }

  /// At least three if there are so many brokers. With them, a partition outlasts the loss of a broker at the end of the run.
  private func replicationFactor(_ chance: inout Seeded) -> Int {
    min(chance.chance(0.6) ? 3 : Int.random(in: 4...5, using: &chance), cluster.machines.count)
  }

  /// Has a broker learn of two moves at once, so that its replica seems to stay.
  func bounce(_ machine: BrokerProcess.Machine, _ chance: inout Seeded) -> String? {
    guard let (place, state) = cluster.coordinator?.image.partitions(on: machine.id).randomElement(using: &chance),
      let other = cluster.machines.filter({ !state.hasReplica(on: $0.id) }).randomElement(using: &chance)
    else { return nil }
    let brokers = state.replicas.map(\.broker).filter { !state.adding.contains($0) }
    let duration = chance.milliseconds(300...3000)
    world.network.cut(from: .coordinator, to: .broker(machine.id))
    move(place, to: brokers.map { $0 == machine.id ? other.id : $0 })
    world.after(duration, nil) { [unowned self] in
      guard !isOver else { return }
      move(place, to: brokers)
      world.network.mend(from: .coordinator, to: .broker(machine.id))
    }
    return "\(place) leaves broker \(machine.id) for \(duration), which does not hear of it"
  }

  private func move(_ place: TopicPartition, to brokers: [BrokerID]) {
    let target = ElectLeaders.Target(topic: .id(place.topic), partition: place.partition)
    cluster.coordinator?.request(.reassignPartitions(ReassignPartitions(moves: [.init(target, to: brokers)]))) { _ in }
  }

  /// Lets one replica fall behind, and then leaves it as the only one alive.
  func electUncleanly(_ chance: inout Seeded) -> String? {
    guard cluster.flush == .disk, let image = cluster.coordinator?.image,
      let topic = image.topics(limit: .max).filter({ !$0.name.isInternal && $0.configuration.isCleanedInHistories })
        .randomElement(using: &chance),
      let (place, state) = image.partitions(of: topic).first
    else { return nil }
    let holders = cluster.machines.filter { state.hasReplica(on: $0.id) }
    guard let straggler = holders.randomElement(using: &chance) else { return nil }
    let lag = chance.milliseconds(200...6000)
    let absences = holders.filter { $0 !== straggler }.map { ($0, chance.milliseconds(1000...3000)) }
    cluster.crash(straggler, withPower: false, noticedAfter: .milliseconds(10), startAfter: lag)
    world.after(lag - .milliseconds(100), nil) { [unowned self] in
      guard !isOver else { return }
      for (machine, absence) in absences {
        cluster.crash(machine, withPower: false, noticedAfter: .milliseconds(10), startAfter: absence)
      }
      UncleanOperator(cluster: cluster, place: place).watch(for: .seconds(3))
    }
    return "broker \(straggler.id) is killed for \(lag), and then the other replicas of \(place), to elect it"
  }

  func changeMinimum(_ chance: inout Seeded) -> String? {
    guard let coordinator = cluster.coordinator,
      let topic = coordinator.image.topics(limit: .max).randomElement(using: &chance), !topic.name.isInternal
    else { return nil }
    guard cluster.flush == .disk else { return toggleFlush(of: topic) }
    let minimum = chance.chance(0.5) && cluster.mayRelyOnOne(topic) ? 1 : 2
    let change = AlterTopics.Change(topic: .id(topic.id), set: ["min.insync.replicas": "\(minimum)"])
    coordinator.pendingMinimumsCount += 1
    coordinator.request(.alterTopics(AlterTopics(changes: [change]))) { [weak coordinator] _ in
      coordinator?.pendingMinimumsCount -= 1
    }
    return "\(topic.name) needs \(minimum) replicas in sync"
  }

  private func toggleFlush(of topic: Topic) -> String {
    let flush = topic.configuration.flush == .os ? "disk" : "os"
    alter(.init(topic: .id(topic.id), set: ["flush": flush]))
    return "\(topic.name) has flush=\(flush)"
  }

  /// Its retention is longer than any run, so the checker's rules for compaction hold under both policies.
  func togglePolicy() -> String? {
    guard let topic = cluster.coordinator?.image.topic(named: History.compactedTopic) else { return nil }
    let policy = topic.configuration.cleanupPolicy.compacts ? "delete" : "compact"
    alter(.init(topic: .id(topic.id), set: ["cleanup.policy": policy]))
    return "\(topic.name) has cleanup.policy=\(policy)"
  }

  private func alter(_ change: AlterTopics.Change) {
    cluster.coordinator?.request(.alterTopics(AlterTopics(changes: [change]))) { _ in }
  }

  private func endDrain(of machine: BrokerProcess.Machine) {
    cluster.coordinator?.request(.drainBroker(machine.id, isDraining: false, validateOnly: false)) { _ in }
  }
}
