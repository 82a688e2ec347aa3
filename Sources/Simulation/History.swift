import ClusterMetadata
import Group
import Model
import Partition
import SegmentedLog

/// A simulated run in three phases: clients work while faults are injected; all faults are healed and every client must
/// finish; then one broker is lost for good and the rest must keep working.
public final class History {
  private let world: World
  private let seed: UInt64
  private let plan: HistoryPlan
  private let cluster: SimulatedCluster
  private var producers: [ProducerClient] = []
  private var consumers: [ConsumerClient] = []
  private var cleanedConsumers: [CleanedConsumerClient] = []
  private var trimmers: [TrimmingClient] = []
  private var members: [GroupMemberClient] = []
  private let topic = TopicID(high: 7, low: 7)
  private let offsetsTopic = TopicID(high: 8, low: 8)
  static let compactedTopic = "state"
  private static let group = "readers"

  /// How long faults are injected.
  private static let faultsDuration = Duration.seconds(40)
  /// How long clients may take to finish after all faults are healed.
  private static let progressTime = Duration.seconds(60)
  /// How long clients may take to finish after one broker is lost.
  private static let progressTimeWithoutOne = Duration.seconds(20)

  /// Creates the run for `seed`.
  public convenience init(seed: UInt64, plan: HistoryPlan = HistoryPlan(), isTracing: Bool = false) {
    self.init(seed: seed, plan: plan, wiring: Wiring(), isTracing: isTracing)
  }

  /// Creates the run for `seed` with a custom wiring between nodes and their decisions.
  package init(seed: UInt64, plan: HistoryPlan, wiring: Wiring, isTracing: Bool = false) {
    self.seed = seed
    self.plan = plan
    world = World(seed: seed, wiring: wiring, isTracing: isTracing)
    cluster = SimulatedCluster(
      brokers: plan.brokers, groupCoordinators: plan.groupMembers > 0 ? 2 : 0,
      flush: seed % 7 == 6 && plan.brokers >= 3 ? .os : .disk, in: world)
  }

  /// The events of each partition; empty unless the run is traced.
  var traces: [TopicPartition: [TracedEvent]] { world.traces }

  /// Runs to the end or to the first violation.
  public func run() -> HistoryReport {
    cluster.start()
    world.run(until: world.now + .seconds(2))
    createTopics()
    world.run(until: world.now + .seconds(1))
    startClients()
    let injector = FaultInjector(cluster, members: members)
    injector.begin(plan.varied(by: seed), seed: seed, during: Self.faultsDuration)
    world.run(until: world.now + Self.faultsDuration)
    injector.end()
    cluster.heal()
    endDrains()
    awaitProgress()
    if plan.faults.contains(.kill), world.violations.isEmpty { goOnWithoutOne() }
    defer { world.dissolve() }
    return HistoryReport(
      seed: seed, violation: world.violations.first, counts: world.counts, faults: injector.happened,
      steps: world.steps, hash: world.hash)
  }

  /// The partitions that are neither compacted nor subject to retention.
  private var keptPlaces: [TopicPartition] {
    (0..<plan.partitions - cleanedTopics.count).map {
      TopicPartition(topic: topic, partition: PartitionIndex(Int32($0)))
    }
  }

  private var cleanedPlaces: [TopicPartition] {
    cleanedTopics.map { TopicPartition(topic: $0.id, partition: PartitionIndex(0)) }
  }

  private var places: [TopicPartition] { keptPlaces + cleanedPlaces }
  private var placesWithGroup: [TopicPartition] { places + (groupPlace.map { [$0] } ?? []) }

  /// The partition that holds the group's records.
  private var groupPlace: TopicPartition? {
    cluster.coordinator?.image.groupShard(of: Self.group).map {
      TopicPartition(topic: offsetsTopic, partition: $0.shard)
    }
  }

  /// One compacted topic and one with retention; their settings vary with the seed.
  private var cleanedTopics: [CreateTopics.NewTopic] {
    let rules = [
      [
        "cleanup.policy": "compact", "delete.retention.ms": "\(2000 + 3000 * (seed % 3))",
        "min.cleanable.dirty.ratio": seed % 2 == 0 ? "0.1" : "0.5",
        "min.compaction.lag.ms": seed % 5 == 0 ? "2000" : "0",
        "max.compaction.lag.ms": seed % 4 == 1 ? "3000" : "\(Int64.max)",
      ],
      [
        ["cleanup.policy": "delete", "retention.bytes": "8192"],
        ["cleanup.policy": "delete", "retention.ms": "8000", "retention.bytes": "32768"],
        ["cleanup.policy": "compact,delete", "delete.retention.ms": "2000", "retention.bytes": "4096"],
      ][Int(seed / 6 % 3)],
    ]
    return rules.prefix(max(0, min(plan.cleanedPartitions, plan.partitions - 1))).enumerated().map { index, rules in
      .init(
        id: TopicID(high: 9, low: UInt64(index)), name: index == 0 ? Self.compactedTopic : "recent", partitionCount: 1,
        replicationFactor: min(3, plan.brokers), overrides: rules)
    }
  }

  private func createTopics() {
    let kept = CreateTopics.NewTopic(
      id: topic, name: "news", partitionCount: keptPlaces.count, replicationFactor: min(3, plan.brokers))
    var topics = [kept] + cleanedTopics
    for index in topics.indices { topics[index].overrides["flush"] = cluster.flush.rawValue }
    let request = CreateTopics(topics: topics)
    cluster.coordinator?.request(.createTopics(request)) { [world] answer in
      guard case .success(.topicsCreated(let topics)) = answer,
        topics.allSatisfy({ if case .success = $0 { true } else { false } })
      else {
        return world.violate("Progress", nil, "the topic was not created: \(answer)")
      }
    }
    guard plan.groupMembers > 0 else { return }
    cluster.coordinator?.request(.ensureConsumerOffsets(offsetsTopic)) { [world] answer in
      if case .failure(let refusal) = answer { world.violate("Progress", nil, "no shards: \(refusal.message)") }
    }
  }

  private func startClients() {
    let ids = cluster.machines.map(\.id)
    // With fewer partitions, a producer's share would take longer than the run even with few faults.
    let each = max(1, plan.batches / max(plan.partitions, 4) / 2)
    let faultsEnd = world.now + Self.faultsDuration
    for (index, place) in places.enumerated() {
      let isKeyed = place.topic != topic
      for half in 0..<2 {
        producers.append(
          ProducerClient(
            2 * index + half, place: place, operations: each, isKeyed: isKeyed, pausingUntil: faultsEnd, brokers: ids,
            in: world))
      }
      // Some partitions must be idle at times.
      if world.chance(0.4) {
        _ = HastyProducerClient(4000 + index, place: place, isKeyed: isKeyed, until: faultsEnd, brokers: ids, in: world)
      }
      if place.topic == topic {
        consumers.append(ConsumerClient(1000 + index, place: place, brokers: ids, in: world))
      } else {
        cleanedConsumers.append(CleanedConsumerClient(1000 + index, place: place, brokers: ids, in: world))
        trimmers.append(TrimmingClient(3000 + index, place: place, brokers: ids, in: world))
      }
    }
    for index in 0..<plan.groupMembers {
      guard let group = try? GroupID(Self.group), let name = try? TopicName("news"),
        let member = try? GroupMemberClient(2000 + index, group: group, topic: name, in: world)
      else { continue }
      members.append(member)
    }
  }

  // MARK: The end

  /// Cancels the drains that operators have requested.
  private func endDrains() {
    guard let coordinator = cluster.coordinator else { return }
    for broker in coordinator.image.brokers where broker.isDraining {
      coordinator.request(.drainBroker(broker.id, isDraining: false, validateOnly: false)) { _ in }
    }
    world.after(.milliseconds(500), nil) { [unowned self] in endDrains() }
  }

  /// Runs until every client has finished, or reports a violation when time is up.
  private func awaitProgress() {
    let end = world.now + Self.progressTime
    while world.violations.isEmpty, world.now < end {
      world.run(until: min(world.now + .seconds(1), end))
      if firstDelay() == nil { break }
    }
    guard world.violations.isEmpty else { return }
    if let (place, words) = firstDelay() { return world.violate("Progress", place, "after all was healed, \(words)") }
    for place in placesWithGroup {
      guard let epoch = cluster.coordinator?.image.partition(place)?.leaderEpoch else { continue }
      for (broker, replica) in replicas(of: place) {
        world.checker.settled(place, in: epoch, at: broker, replica.storage)
      }
    }
  }

  /// Kills two brokers and restarts one of them: the remaining replicas must accept writes.
  private func goOnWithoutOne() {
    let machines = cluster.machines
    // Otherwise there are too few replicas.
    guard plan.brokers >= 3 else { return }
    let lost = world.pick(0...machines.count - 1)
    cluster.broker(machines[lost])?.kill(withPower: false)
    cluster.crash(
      machines[(lost + 1) % machines.count], withPower: false, startAfter: world.milliseconds(100...10_000))
    world.run(until: world.now + .seconds(12))
    for producer in producers { producer.goOn(operations: 2) }
    let end = world.now + Self.progressTimeWithoutOne
    while world.violations.isEmpty, world.now < end, producers.contains(where: { !$0.isDone }) {
      world.run(until: min(world.now + .seconds(1), end))
    }
    guard world.violations.isEmpty, let late = producers.first(where: { !$0.isDone }) else { return }
    world.violate(
      "Progress", late.place,
      "without broker \(machines[lost].id), producer \(late.address.number) does not get done: \(late.lastRefusal)")
  }

  /// The first client or replica that has not caught up, with a description.
  private func firstDelay() -> (TopicPartition, String)? {
    for producer in producers where !producer.isDone {
      return (producer.place, "producer \(producer.address.number) has not got done: \(producer.lastRefusal)")
    }
    let ends = consumers.map { ($0.place, $0.offset) } + cleanedConsumers.map { ($0.place, $0.end) }
    for (place, offset) in ends where offset < world.checker.committedEnd(place) {
      return (place, "the consumer of \(place) is at \(offset), not \(world.checker.committedEnd(place))")
    }
    for place in placesWithGroup {
      let end = world.checker.committedEnd(place)
      if place.topic == topic, !members.isEmpty, !members.contains(where: { $0.position(place) == end }) {
        let words = "no member of the group has read \(place) to its end \(end)"
        guard let failure = members.lazy.compactMap(\.lastFailure).first else { return (place, words) }
        return (groupPlace ?? place, "\(words): \(failure)")
      }
      guard let state = cluster.coordinator?.image.partition(place) else { return (place, "there is no coordinator") }
      if state.isr.count != state.replicas.count {
        return (place, "\(place) has only \(state.isr) of \(state.replicas.map(\.broker)) in sync")
      }
      for (broker, replica) in replicas(of: place) where replica.storage.log.logEndOffset < end {
        return (place, "\(place) on broker \(broker) ends at \(replica.storage.log.logEndOffset), not \(end)")
      }
    }
    return firstLeftover()
  }

  /// The first replica whose files are still there, although it has been moved away or its topic deleted.
  private func firstLeftover() -> (TopicPartition, String)? {
    for machine in cluster.machines {
      for (place, _) in machine.folders.flatMap(\.sortedDisks)
      where cluster.coordinator?.image.partition(place)?.hasReplica(on: machine.id) != true {
        return (place, "broker \(machine.id) still has the files of \(place)")
      }
    }
    return nil
  }

  private func replicas(of place: TopicPartition) -> [(BrokerID, BrokerReplica)] {
    guard let state = cluster.coordinator?.image.partition(place) else { return [] }
    return cluster.machines.filter { state.hasReplica(on: $0.id) }.compactMap { machine in
      cluster.broker(machine)?.replica(place).map { (machine.id, $0) }
    }
  }
}
