import ClusterMetadata
import Model
import Testing

@Suite("Replicas that came back with less, and disks that fail")
struct DamageTests {
  private func threeReplicas() throws -> Cluster {
    var cluster = try Cluster(brokers: 3)
    try cluster.create("orders", assignments: [[1, 2, 3]])
    return cluster
  }

  private func state(_ cluster: Cluster) throws -> PartitionState {
    try #require(try cluster.partitions("orders").first)
  }

  private func ids(_ numbers: Int32...) -> [BrokerID] { numbers.map { BrokerID($0) } }

  private func restart(
    _ cluster: inout Cluster, _ id: Int32, left: OffsetAndEpoch? = nil, folders: [UUID128]? = nil
  ) throws {
    let registration = Cluster.registration(broker: id, incarnation: 2, folders: folders)
    let damaged = try left.map { [try cluster.place("orders", 0): $0] } ?? [:]
    try cluster.ask(
      .registerBroker(RegisterBroker(registration: registration, clusterID: nil, damaged: damaged)))
    try cluster.heartbeat(id)
  }

  /// Restarts a broker that has not closed these logs.
  private func restart(
    _ cluster: inout Cluster, _ id: Int32, incarnation: UInt64 = 2, unsynced: [TopicPartition: OffsetAndEpoch]
  ) throws {
    let registration = Cluster.registration(broker: id, incarnation: incarnation)
    try cluster.ask(.registerBroker(RegisterBroker(registration: registration, clusterID: nil, unsynced: unsynced)))
    try cluster.heartbeat(id)
  }

  private func position(_ epoch: Int32, _ offset: Int64) -> OffsetAndEpoch {
    OffsetAndEpoch(lastEpoch: LeaderEpoch(epoch), endOffset: Offset(offset))
  }

  @Test("who lost something leaves the in-sync and eligible replicas while another can lead")
  func leaves() throws {
    var cluster = try threeReplicas()
    try restart(&cluster, 2, left: position(0, 10))
    #expect(try state(cluster).isr == ids(1, 3))
    #expect(try state(cluster).damaged.isEmpty)
    try cluster.pass(.seconds(5), alive: [1])
    // Broker 3 is eligible. It loses that when it comes back with less data.
    #expect(try state(cluster).isr == ids(1) && state(cluster).eligibleLeaders == ids(3))
    try restart(&cluster, 3, left: .nothing)
    #expect(try state(cluster).isr == ids(1))
    #expect(try state(cluster).eligibleLeaders.isEmpty)
  }

  @Test("damage that is reported again changes nothing")
  func reportedAgain() throws {
    var cluster = try threeReplicas()
    let damaged = [try cluster.place("orders", 0): FoundDamage(end: .nothing, leaderEpoch: .zero)]
    let heartbeats = cluster.image.brokers.map {
      BrokerHeartbeat(id: $0.id, epoch: $0.epoch, appliedEndOffset: cluster.image.endOffset, damaged: damaged)
    }
    try cluster.pass(.seconds(5))
    for heartbeat in heartbeats { try cluster.ask(.brokerHeartbeat(heartbeat)) }
    #expect(try state(cluster).damaged.count == 3)
    let before = cluster.log.count
    for heartbeat in heartbeats { try cluster.ask(.brokerHeartbeat(heartbeat)) }
    #expect(cluster.log.count == before)
  }

  @Test("a disk that has not seen the last registration is an older copy: nothing on it counts")
  func olderCopy() throws {
    var cluster = try threeReplicas()
    let folder = UUID128(high: 0xf0, low: 1)
    func restart(_ incarnation: UInt64, epoch: BrokerEpoch, _ processes: [UInt64]) throws {
      let memory = FolderHistory(epoch: epoch, processes: processes.map { UUID128(high: 1, low: $0) })
      let registration = Cluster.registration(broker: 1, incarnation: incarnation)
      try cluster.ask(
        .registerBroker(RegisterBroker(registration: registration, clusterID: nil, folderUses: [folder: memory])))
      try cluster.heartbeat(1)
    }
    let first = try #require(cluster.image.broker(BrokerID(1))).epoch
    try cluster.pass(.seconds(5), alive: [1])
    #expect(try state(cluster).isr == ids(1))
    // A broker that was killed before it could store its new epoch has still listed itself.
    try restart(2, epoch: BrokerEpoch(-1), [1, 2])
    #expect(try state(cluster).leader == BrokerID(1))
    // The original may still be running.
    #expect(throws: Refusal.self) { try restart(3, epoch: first, [1, 3]) }
    try cluster.pass(.seconds(5))
    try restart(3, epoch: first, [1, 3])
    #expect(try state(cluster).leader == nil)
    try cluster.start(broker: 2, incarnation: 2)
    #expect(try state(cluster).leader == BrokerID(2) && state(cluster).isr == ids(2))
    // The folder has seen newer metadata than this coordinator.
    try restart(4, epoch: BrokerEpoch(1 << 40), [9])
    #expect(try state(cluster).leader == BrokerID(2) && state(cluster).damaged.isEmpty)
  }

  @Test("while no other lives it waits for those that may hold everything")
  func waitsForSound() throws {
    var cluster = try threeReplicas()
    try cluster.pass(.seconds(5))
    #expect(try state(cluster).isr == ids(1, 2, 3))
    try restart(&cluster, 1, left: position(3, 100))
    #expect(try state(cluster).leader == nil)
    try restart(&cluster, 2)
    #expect(try state(cluster).leader == BrokerID(2))
    #expect(try state(cluster).isr == ids(2))
    #expect(try state(cluster).damaged.isEmpty)
    #expect(!(try state(cluster).eligibleLeaders.contains(BrokerID(1))))
  }

  @Test(
    "when all have come back with less, the greatest last epoch and end leads",
    arguments: [
      ([(3, 100), (4, 50), (3, 900)], Int32(2)), ([(3, 100), (3, 99), (3, 101)], 3), ([(1, 5), (1, 5), (1, 5)], 1),
    ] as [([(Int32, Int64)], Int32)])
  func allDamaged(_ left: [(Int32, Int64)], _ winner: Int32) throws {
    var cluster = try threeReplicas()
    try cluster.pass(.seconds(5))
    for (id, end) in zip(Int32(1)..., left) {
      #expect(try state(cluster).leader == nil)
      try restart(&cluster, id, left: position(end.0, end.1))
    }
    #expect(try state(cluster).leader == BrokerID(winner))
    #expect(try state(cluster).isr == ids(winner))
    #expect(try state(cluster).eligibleLeaders.isEmpty && state(cluster).damaged.isEmpty)
  }

  @Test("a list of losses that may have been cut counts for the replicas that it does not name", arguments: [0, 1])
  func cutList(missing: Int) throws {
    var cluster = try Cluster(brokers: 2)
    try cluster.create("orders", assignments: [[1, 2]])
    try cluster.pass(.seconds(5), alive: [1])
    try cluster.pass(.seconds(5))
    let others = (0..<RegisterBroker.logsMax - missing).map {
      (TopicPartition(topic: TopicID(high: 7, low: 7), partition: PartitionIndex(Int32($0))), OffsetAndEpoch.nothing)
    }
    let registration = Cluster.registration(broker: 1, incarnation: 2)
    try cluster.ask(
      .registerBroker(
        RegisterBroker(registration: registration, clusterID: nil, damaged: Dictionary(uniqueKeysWithValues: others))))
    try cluster.heartbeat(1)
    #expect(try state(cluster).leader == (missing == 0 ? nil : BrokerID(1)))
  }

  @Test("what is never synced does not count after a power failure, until all have had one", arguments: ["os", "disk"])
  func powerFailure(flushMeanwhile: String) throws {
    var cluster = try Cluster(brokers: 2)
    try cluster.create("orders", assignments: [[1, 2]], overrides: ["flush": "os"])
    try cluster.create("synced", assignments: [[1, 2]])
    func restart(_ id: Int32, _ left: OffsetAndEpoch) throws {
      let unsynced = [try cluster.place("orders", 0): left, try cluster.place("synced", 0): left]
      try self.restart(&cluster, id, unsynced: unsynced)
    }
    try cluster.pass(.seconds(5), alive: [1])
    #expect(try state(cluster).isr == ids(1) && state(cluster).eligibleLeaders == ids(2))
    try cluster.pass(.seconds(5))
    let topic = try cluster.place("orders", 0).topic
    try cluster.ask(.alterTopics(AlterTopics(changes: [.init(topic: .id(topic), set: ["flush": flushMeanwhile])])))
    // A process that could not open the logs says nothing about them.
    _ = try cluster.register(Cluster.registration(broker: 2, incarnation: 3))
    // Broker 1 may still have everything.
    try restart(2, .nothing)
    #expect(try state(cluster).leader == nil)
    #expect(try cluster.partitions("synced").first?.leader == BrokerID(2))
    try restart(1, position(0, 40))
    #expect(try state(cluster).leader == BrokerID(1))
  }

  @Test("what is never synced is not given up for a broker whose crash is not known yet")
  func crashesInTurn() throws {
    var cluster = try Cluster(brokers: 3)
    try cluster.create("orders", assignments: [[3, 1, 2]], overrides: ["flush": "os"])
    for (id, left) in [(Int32(1), position(0, 40)), (2, position(0, 40)), (3, position(0, 10))] {
      let unsynced = [try cluster.place("orders", 0): left]
      try restart(&cluster, id, unsynced: unsynced)
      // The leader has to learn that it is alone before it can feed that replica.
      if id == 2 { #expect(try state(cluster).leader == BrokerID(3) && state(cluster).leaderEpoch == LeaderEpoch(1)) }
    }
    #expect(try state(cluster).leader == BrokerID(2))
  }

  @Test("a damaged replica that then loses what it had not synced counts with what is left")
  func damagedAndUnsynced() throws {
    var cluster = try Cluster(brokers: 2)
    try cluster.create("orders", assignments: [[1, 2]], overrides: ["flush": "os"])
    try cluster.pass(.seconds(5))
    try restart(&cluster, 1, left: position(0, 100))
    for (id, left) in [(Int32(1), position(0, 50)), (2, position(0, 100))] {
      let unsynced = [try cluster.place("orders", 0): left]
      try restart(&cluster, id, incarnation: 3, unsynced: unsynced)
    }
    #expect(try state(cluster).leader == BrokerID(2))
  }

  @Test("a replica that counts for nothing does not count again because damage is found in it")
  func damagedTwice() throws {
    var cluster = try Cluster(brokers: 1)
    try cluster.create("orders", assignments: [[1]])
    try restart(&cluster, 1, left: .nothing)
    try tellDamage(&cluster, of: 1, foundIn: .zero, end: position(0, 100))
    #expect(try state(cluster).leader == nil)
  }

  @Test("nobody leads by itself when nothing is left anywhere")
  func nothingLeft() throws {
    var cluster = try threeReplicas()
    try cluster.pass(.seconds(5))
    for id in Int32(1)...3 { try restart(&cluster, id, left: .nothing) }
    #expect(try state(cluster).leader == nil)
  }

  @Test("a replica whose disk folder is absent begins anew in another one as soon as another replica leads")
  func newDisk() throws {
    var cluster = try threeReplicas()
    try cluster.pass(.seconds(5))
    let folder = UUID128(high: 0xf1, low: 7)
    try restart(&cluster, 2, folders: [folder])
    #expect(try state(cluster).leader == nil)
    #expect(try state(cluster).folder(on: BrokerID(2)) != folder)
    try restart(&cluster, 3)
    #expect(try state(cluster).isr == ids(3))
    #expect(try !state(cluster).eligibleLeaders.contains(BrokerID(2)))
    #expect(try state(cluster).folder(on: BrokerID(2)) == folder)
  }

  @Test("that other folder is named even if it has failed, so that the absent one's copy never counts again")
  func newDiskThatHasFailed() throws {
    var cluster = try threeReplicas()
    try cluster.pass(.seconds(5))
    let folder = UUID128(high: 0xf1, low: 7)
    try restart(&cluster, 2, folders: [folder])
    try cluster.heartbeat(2, failed: [folder])
    try restart(&cluster, 3)
    #expect(try state(cluster).folder(on: BrokerID(2)) == folder)
  }

  private static let present = UUID128(high: 0xf0, low: 1)
  private static let other = UUID128(high: 0xf0, low: 100)

  /// Restarts broker 1 as process `incarnation` with these folders, which remember these registrations.
  private func restart(
    _ cluster: inout Cluster, _ incarnation: UInt64, _ folders: [UUID128: (epoch: BrokerEpoch, process: UInt64)]
  ) throws -> RegisterBroker.Reply {
    try cluster.pass(.seconds(5))
    let uses = folders.mapValues {
      FolderHistory(
        epoch: $0.epoch, processes: [UUID128(high: 1, low: $0.process), UUID128(high: 1, low: incarnation)])
    }
    let registration = Cluster.registration(broker: 1, incarnation: incarnation, folders: folders.keys.sorted())
    let request = RegisterBroker(registration: registration, clusterID: nil, folderUses: uses)
    guard case .brokerRegistered(let reply) = try cluster.ask(.registerBroker(request)) else { throw UnexpectedReply() }
    try cluster.heartbeat(1)
    return reply
  }

  @Test("an only replica whose folder is absent is back with that folder, unless that is an older copy")
  func absentFolder() throws {
    var cluster = try Cluster(brokers: 1)
    try cluster.create("orders", assignments: [[1]])
    let first = try #require(cluster.image.broker(BrokerID(1))).epoch
    let without = try restart(&cluster, 2, [Self.other: (BrokerEpoch(-1), 2)])
    #expect(without.absentFolders == [Self.present])
    #expect(try state(cluster).leader == nil && state(cluster).damaged.isEmpty)
    let again = try restart(&cluster, 3, [Self.other: (without.epoch, 2)])
    #expect(again.absentFolders == [Self.present])
    // The folder has not seen the last two registrations, but it took part in neither.
    let back = try restart(&cluster, 4, [Self.present: (first, 1), Self.other: (again.epoch, 3)])
    #expect(back.olderFolders.isEmpty && back.absentFolders.isEmpty)
    #expect(try state(cluster).leader == BrokerID(1))

    let gone = try restart(&cluster, 5, [Self.other: (back.epoch, 4)])
    let older = try restart(&cluster, 6, [Self.present: (first, 1), Self.other: (gone.epoch, 5)])
    #expect(gone.absentFolders == [Self.present])
    #expect(older.olderFolders == [Self.present])
    #expect(try state(cluster).leader == nil)
  }

  @Test("a damaged copy in another folder does not count against a replica whose folder is absent")
  func damagedLeftover() throws {
    var cluster = try Cluster(brokers: 1)
    try cluster.create("orders", assignments: [[1]])
    try cluster.pass(.seconds(5))
    try restart(&cluster, 1, left: .nothing, folders: [Self.other])
    try tellDamage(&cluster, of: 1, foundIn: .zero)
    try cluster.pass(.seconds(5))
    try cluster.start(broker: 1, incarnation: 3)
    #expect(try state(cluster).leader == BrokerID(1))
  }

  @Test("an unclean election gives up what was in an absent folder, if no other broker may have it")
  func absentForGood() throws {
    var cluster = try Cluster(brokers: 2)
    try cluster.create("orders", assignments: [[1, 2]], overrides: ["min.insync.replicas": "1"])
    try cluster.pass(.seconds(5), alive: [1])
    _ = try restart(&cluster, 2, [Self.other: (BrokerEpoch(-1), 2)])
    try cluster.start(broker: 2, incarnation: 2)
    #expect(try state(cluster).isr == ids(1) && state(cluster).leader == nil)
    let target = ElectLeaders.Target(topic: .name("orders"), partition: PartitionIndex(0))
    func elect() throws -> [ElectLeaders.Outcome] {
      let request = ElectLeaders(partitions: [target], kind: .unclean([:]))
      guard case .leadersElected(let outcomes) = try cluster.ask(.electLeaders(request)) else {
        throw UnexpectedReply()
      }
      return outcomes
    }
    // Broker 2 has not said what it holds.
    #expect(try elect().first?.leader.refusal?.reason == .leaderNotAvailable)
    try cluster.pass(.seconds(5), alive: [1])
    let outcomes = try elect()
    #expect(try outcomes.map { try $0.leader.get() } == ids(1))
    #expect(outcomes.first?.end == .nothing)
    #expect(try state(cluster).leader == BrokerID(1) && state(cluster).folder(on: BrokerID(1)) == Self.other)
  }

  @Test("damage found by a process that goes on ends its membership in a higher leader epoch; told twice, once")
  func foundLater() throws {
    var cluster = try threeReplicas()
    let before = try state(cluster).leaderEpoch
    try tellDamage(&cluster, of: 3, foundIn: before)
    #expect(try state(cluster).isr == ids(1, 2))
    #expect(try state(cluster).leader == BrokerID(1))
    #expect(try state(cluster).leaderEpoch == before.next)
    let records = cluster.log.count
    try tellDamage(&cluster, of: 3, foundIn: before)
    #expect(cluster.log.count == records)
    // It is no longer a member. If it is found damaged again, it can start over only in a later leader epoch.
    try tellDamage(&cluster, of: 3, foundIn: before.next)
    #expect(try state(cluster).isr == ids(1, 2))
    #expect(try state(cluster).leaderEpoch == before.next.next)
  }

  @Test("a drain is stuck while the only replica is damaged")
  func drainOfDamaged() throws {
    var cluster = try Cluster(brokers: 2)
    try cluster.create("orders", assignments: [[1]])
    let drain = MetadataRequest.drainBroker(BrokerID(1), isDraining: true, validateOnly: false)
    for stuckCount in [0, 1] {
      guard case .brokerDrained(let load) = try cluster.ask(drain) else { throw UnexpectedReply() }
      #expect(load.stuckCount == stuckCount)
      try tellDamage(&cluster, of: 1, foundIn: try state(cluster).leaderEpoch, end: position(0, 10))
    }
  }

  @Test("a move that cannot copy past damage leaves its turn to the next one")
  func moveOfDamaged() throws {
    var policy = MetadataPolicy()
    policy.concurrentMovesMax = 1
    var cluster = try Cluster(brokers: 2, policy: policy)
    try cluster.create("orders", assignments: [[1], [1]])
    try cluster.ask(.drainBroker(BrokerID(1), isDraining: true, validateOnly: false))
    #expect(try cluster.partitions("orders").map(\.adding) == [ids(2), []])
    try tellDamage(&cluster, of: 1, foundIn: try state(cluster).leaderEpoch, end: position(0, 10))
    try cluster.pass(.seconds(1))
    #expect(try cluster.partitions("orders").map(\.adding) == [ids(2), ids(2)])
  }

  @Test("balancing passes over a damaged replica, and does not wait for its move", arguments: [false, true])
  func balanceWithDamaged(isMoving: Bool) throws {
    var policy = MetadataPolicy()
    policy.lease = .seconds(60)
    var cluster = try Cluster(brokers: 2, policy: policy)
    try cluster.create("orders", assignments: Array(repeating: [1], count: 20))
    if isMoving {
      let first = ElectLeaders.Target(topic: .name("orders"), partition: PartitionIndex(0))
      try cluster.ask(.reassignPartitions(ReassignPartitions(moves: [.init(first, to: ids(2))])))
    }
    try tellDamage(&cluster, of: 1, foundIn: try state(cluster).leaderEpoch, end: position(0, 10))
    try cluster.pass(policy.balancePause)
    let moving = try cluster.partitions("orders").enumerated().filter { !$1.target.isEmpty }.map(\.offset)
    #expect(moving == (isMoving ? [0] : []) + [1, 2, 3, 4])
  }

  private func tellDamage(
    _ cluster: inout Cluster, of id: Int32, foundIn epoch: LeaderEpoch, end: OffsetAndEpoch = .nothing
  ) throws {
    let broker = try #require(cluster.image.broker(BrokerID(id)))
    try cluster.ask(
      .brokerHeartbeat(
        BrokerHeartbeat(
          id: broker.id, epoch: broker.epoch, appliedEndOffset: cluster.image.endOffset,
          damaged: [try cluster.place("orders", 0): FoundDamage(end: end, leaderEpoch: epoch)])))
  }

  @Test("the last replica alive can be elected uncleanly although its disk is full")
  func lastOnFullDisk() throws {
    var cluster = try Cluster(brokers: 2)
    try cluster.create("orders", assignments: [[2, 1]])
    let broker = try #require(cluster.image.broker(BrokerID(1)))
    for _ in 0..<5 {
      try cluster.ask(
        .brokerHeartbeat(
          BrokerHeartbeat(
            id: broker.id, epoch: broker.epoch, appliedEndOffset: cluster.image.endOffset,
            folderFaults: FolderFaults(full: Set(broker.registration.folders)))))
      try cluster.pass(.seconds(1), alive: [])
    }
    #expect(try state(cluster).leader == nil)
    let target = ElectLeaders.Target(topic: .name("orders"), partition: PartitionIndex(0))
    try cluster.ask(
      .electLeaders(
        ElectLeaders(
          partitions: [target], kind: .unclean([cluster.place("orders", 0): [broker.id: .init(end: position(0, 7))]]))))
    #expect(try state(cluster).leader == broker.id)
  }

  @Test("a partition is not reduced to a leader that is damaged, as the others may have the only good batches")
  func reducedToDamagedLeader() throws {
    var cluster = try threeReplicas()
    let place = try cluster.place("orders", 0)
    for broker in cluster.image.brokers.reversed() {
      var heartbeat = BrokerHeartbeat(id: broker.id, epoch: broker.epoch, appliedEndOffset: cluster.image.endOffset)
      heartbeat.damaged = [place: FoundDamage(end: position(0, 10), leaderEpoch: try state(cluster).leaderEpoch)]
      try cluster.ask(.brokerHeartbeat(heartbeat))
    }
    func refusals() throws -> [ErrorReason?] {
      let move = ReassignPartitions(
        moves: [.init(.init(topic: .name("orders"), partition: place.partition), to: ids(1))], validateOnly: true)
      let change = AlterTopics(validateOnly: true, changes: [.init(topic: .name("orders"), replicationFactor: 1)])
      guard case .partitionsReassigned(let moved) = try cluster.ask(.reassignPartitions(move)),
        case .topicsAltered(let altered) = try cluster.ask(.alterTopics(change))
      else { throw UnexpectedReply() }
      return [moved[0].refusal?.reason, altered[0].refusal?.reason]
    }
    #expect(try state(cluster).leader == BrokerID(1) && state(cluster).isr == ids(1))
    #expect(try refusals() == [.notEnoughReplicas, .notEnoughReplicas])
    cluster.handle(.recordsDiscarded(Refusal(.diskFull, "full"), from: cluster.image.endOffset))
    #expect(try refusals() == [.notEnoughReplicas, .notEnoughReplicas], "a failed write makes it forget nothing")
    // The minimum of a move that is under way must not count for the one that replaces it.
    let earlier = ReassignPartitions(moves: [
      .init(.init(topic: .name("orders"), partition: place.partition), to: ids(2, 3))
    ])
    try cluster.ask(.reassignPartitions(earlier))
    #expect(try state(cluster).target == ids(2, 3))
    #expect(try refusals().first == .notEnoughReplicas)
    try cluster.heartbeat(1)
    #expect(try refusals() == [nil, nil])
  }

  @Test("a failed folder's replicas are as those of a dead broker; a full one's lead only if no other can")
  func folders() throws {
    var cluster = try threeReplicas()
    func beat(_ id: Int32, _ faults: FolderFaults) throws {
      let broker = try #require(cluster.image.broker(BrokerID(id)))
      try cluster.ask(
        .brokerHeartbeat(
          BrokerHeartbeat(
            id: broker.id, epoch: broker.epoch, appliedEndOffset: cluster.image.endOffset, folderFaults: faults)))
    }
    let folder = UUID128(high: 0xf0, low: 1)
    try beat(1, FolderFaults(full: [folder]))
    #expect(try state(cluster).leader == BrokerID(2))
    #expect(try state(cluster).isr == ids(2, 3))
    try beat(1, FolderFaults(failed: [folder]))
    #expect(try state(cluster).isr == ids(2, 3))
    #expect(cluster.image.broker(BrokerID(1))?.availability == .active)
    #expect(try cluster.create("elsewhere", partitions: 3, replicas: 2).get().partitionCount == 3)
    #expect(try cluster.partitions("elsewhere").allSatisfy { !$0.hasReplica(on: BrokerID(1)) })
    let member = AlterPartitions.Member(
      broker: BrokerID(1), epoch: try #require(cluster.image.broker(BrokerID(1))).epoch)
    let leader = try #require(cluster.image.broker(BrokerID(2)))
    let change = AlterPartitions.Change(
      partition: try cluster.place("orders", 0), leaderEpoch: try state(cluster).leaderEpoch,
      partitionEpoch: try state(cluster).epoch,
      isr: [member, .init(broker: leader.id, epoch: leader.epoch)])
    guard
      case .partitionsAltered(let results) = try cluster.ask(
        .alterPartitions(AlterPartitions(broker: leader.id, brokerEpoch: leader.epoch, changes: [change])))
    else { throw UnexpectedReply() }
    #expect(results.first?.refusal?.reason == .ineligibleReplica)
    try beat(1, FolderFaults())
    #expect(cluster.image.broker(BrokerID(1))?.folderFaults == FolderFaults())
  }
}
