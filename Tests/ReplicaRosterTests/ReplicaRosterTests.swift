import ClusterMetadata
import Model
import ReplicaRoster
import SegmentedLog
import Testing

private let (first, second, absent) = (UUID128(high: 0, low: 1), UUID128(high: 0, low: 2), UUID128(high: 0, low: 3))
private let place = TopicPartition(topic: UUID128(high: 7, low: 7), partition: PartitionIndex(0))
private let rot = LogFailure.damaged(file: "manifest", position: 0, finding: "rot")

private struct Log: ReplicaLog {
  var reach = OffsetAndEpoch.nothing
}

/// Broker 1 with two disk folders. It tells its effects in words, with folders by number.
private struct Host: DiskInventory {
  var held: Set<UUID128> = []
  var damage: ReplicaDamage?
  private(set) var roster: ReplicaRoster<Log>

  /// Each copy reaches further than the one before.
  init(copiesIn folders: UUID128...) {
    let found = folders.enumerated().map { end, folder in
      let log = Log(reach: OffsetAndEpoch(lastEpoch: .zero, endOffset: Offset(Int64(end))))
      return FoundReplica(place: place, folder: folder, outcome: .success(log))
    }
    roster = ReplicaRoster(broker: BrokerID(1), folders: [first, second], found: found)
    handle(.registered(BrokerEpoch(5)))
  }

  func damage(of place: TopicPartition) -> ReplicaDamage? { damage }
  func hasHeld(_ place: TopicPartition, in folder: UUID128) -> Bool { held.contains(folder) }

  /// Tells of metadata in which this broker, number 1, has its replica in `folder`, or none.
  @discardableResult
  mutating func assign(
    _ folder: UUID128?, inSync: Bool = true, epoch: Int32 = 0, registration: Int64 = 5, isInDoubt: Bool = false,
    namesFolder: Bool = true, others: [Int32] = [2], leader: Int32 = 2
  ) throws
    -> [String]
  {
    let own = folder.map { [ReplicaPlace(broker: BrokerID(1), folder: namesFolder ? $0 : nil)] } ?? []
    let state = PartitionState(
      replicas: own + others.map { ReplicaPlace(broker: BrokerID($0), folder: nil) },
      isr: (inSync ? own.map(\.broker) : []) + others.map { BrokerID($0) }, leader: BrokerID(leader),
      leaderEpoch: LeaderEpoch(epoch),
      epoch: .zero, isInDoubt: isInDoubt)
    let broker = BrokerRegistration(
      id: BrokerID(1), epoch: BrokerEpoch(registration), incarnation: first, listeners: [], rack: nil, folders: [],
      version: "")
    let records: [MetadataRecord] = [
      .brokerRegistered(broker), .topicCreated(place.topic, try TopicName("news"), overrides: [:]),
      .partitionCreated(place, state),
    ]
    return handle(.metadataChanged(MetadataImage(snapshot: records, endOffset: .zero)))
  }

  var canSpareCopies: Bool { roster.canSpareDamagedCopies(of: place, self) }

  @discardableResult
  mutating func handle(_ event: ReplicaRoster<Log>.Event) -> [String] {
    let disks = self
    return roster.handle(event, disks).compactMap { perform($0) }
  }

  private mutating func perform(_ effect: ReplicaRoster<Log>.Effect) -> String? {
    switch effect {
    case .resignAll: return "resign"
    case .open(_, let folder): return "open \(folder.low)"
    case .serve(_, _, let folder): return "serve \(folder.low)"
    case .update: return "update"
    case .refuse: return "refuse"
    case .reportLoss: return "lost"
    case .noteMisplaced: return "misplaced"
    case .retry: return "retry"
    case .quarantine(_, let folder): return "quarantine \(folder.low)"
    case .setAside(_, let folder): return "put aside \(folder.low)"
    case .delete(_, let folder, _): return "delete \(folder.low)"
    case .noteDamage(_, let found): damage = damage ?? found
    case .renewDamage(_, let renewed): damage = renewed
    case .forgetDamage: damage = nil
    case .applied, .reportFailure: break
    }
    return nil
  }
}

@Suite("The replicas of a broker")
struct ReplicaRosterTests {
  @Test("a replica is created, told of changes only, and deleted")
  func life() throws {
    var host = Host()
    #expect(try host.assign(second) == ["open 2"])
    #expect(host.handle(.opened(place, .success(Log()))) == ["serve 2"])
    #expect(try host.assign(second) == [])
    #expect(try host.assign(second, epoch: 1) == ["update"])
    #expect(try host.assign(nil) == ["delete 2"])
  }

  @Test("a leadership counts once, through changes and registrations, until it ends")
  func leaderships() throws {
    var host = Host()
    for (leader, epoch, count): (Int32, Int32, Int) in [(1, 0, 1), (1, 0, 1), (1, 1, 1), (2, 2, 0), (1, 3, 1)] {
      try host.assign(first, epoch: epoch, leader: leader)
      #expect(host.roster.ledCount == count)
    }
    host.handle(.registered(BrokerEpoch(6)))
    try host.assign(first, epoch: 4, registration: 6, leader: 1)
    #expect(host.roster.ledCount == 1)
    try host.assign(nil, epoch: 5, registration: 6)
    #expect(host.roster.ledCount == 0)
  }

  @Test("damaged copies can be spared once the replica is whole again, or while two others are")
  func spareCopies() throws {
    var host = Host(copiesIn: first)
    #expect(!host.canSpareCopies)
    try host.assign(first, inSync: false)
    #expect(!host.canSpareCopies)
    try host.assign(first)
    #expect(host.canSpareCopies)
    host.damage = ReplicaDamage(rot.refusal("it"), leaderEpoch: .zero, registration: BrokerEpoch(5))
    #expect(!host.canSpareCopies)
    try host.assign(first, others: [2, 3])
    #expect(host.canSpareCopies)
  }

  @Test("only metadata with the current registration counts")
  func registrations() throws {
    var host = Host(copiesIn: first)
    #expect(try host.assign(first, registration: 4) == [])
    #expect(try host.assign(first) == ["serve 1"])
    #expect(try host.assign(first, registration: 6) == ["resign"])
    #expect(try host.assign(first, registration: 6) == [])
    #expect(host.handle(.registered(BrokerEpoch(6))) == ["resign", "update"])
  }

  @Test("what was found at the start is never deleted")
  func found() throws {
    var (unknown, twice) = (Host(copiesIn: first), Host(copiesIn: first, second))
    #expect(try unknown.assign(nil) == ["put aside 1"])
    #expect(try twice.assign(second) == ["put aside 1", "serve 2"])
  }

  @Test("a replica that returns waits until all its old copies are aside")
  func returningToCopies() throws {
    var host = Host(copiesIn: first, second)
    #expect(try host.assign(nil) + host.assign(first, inSync: false) == ["put aside 1", "put aside 2"])
    #expect(host.handle(.removed(place, folder: second)) == [])
    #expect(host.handle(.removed(place, folder: first)) == ["open 1"])
  }

  @Test("with metadata from a backup, the most complete copy counts wherever it is", arguments: [second, absent])
  func inDoubt(named: UUID128) throws {
    var host = Host(copiesIn: second, first)
    #expect(try host.assign(named, isInDoubt: true) == ["put aside 2", "serve 1"])
  }

  @Test("if the metadata names no folder, the most complete copy counts")
  func unnamed() throws {
    var host = Host(copiesIn: first, second)
    #expect(try host.assign(first, namesFolder: false) == ["put aside 1", "serve 2"])
  }

  @Test("a copy in another folder is used only if others count on it", arguments: [true, false])
  func misplaced(inSync: Bool) throws {
    var host = Host(copiesIn: first)
    #expect(
      try host.assign(second, inSync: inSync) == (inSync ? ["serve 1", "misplaced"] : ["put aside 1", "open 2"]))
  }

  @Test("the damage of a copy that is put aside does not stick to the new log")
  func damagedLeftover() throws {
    var host = Host(copiesIn: first)
    host.damage = ReplicaDamage(rot.refusal("the copy"), leaderEpoch: .zero, registration: nil)
    #expect(try host.assign(second, inSync: false) == ["put aside 1", "open 2"])
    #expect(host.handle(.opened(place, .success(Log()))) == ["serve 2"])
    #expect(try host.assign(second, inSync: false, epoch: 1) == ["update"])
  }

  @Test("a damaged copy is not reported while another one may be sound")
  func damagedBesideUnopened() {
    let damaged = FoundReplica<Log>(place: place, folder: first, outcome: .failure(rot))
    let unopened = FoundReplica<Log>(
      place: place, folder: second, outcome: .failure(.diskFull(operation: "", file: "")))
    #expect(FoundReplica.damages(among: [damaged]).map(\.place) == [place])
    #expect(FoundReplica.damages(among: [damaged, unopened]).isEmpty)
  }

  @Test("nothing stands in for a missing log that others count on", arguments: [true, false])
  func missing(inSync: Bool) throws {
    var host = Host(copiesIn: first)
    host.held = [second]
    #expect(try host.assign(second, inSync: inSync) == ["put aside 1"] + (inSync ? ["refuse"] : ["lost", "open 2"]))
    #expect((host.damage != nil) == inSync)
  }

  @Test("a replica in an absent folder waits until it is given another one")
  func absentFolder() throws {
    var host = Host()
    #expect(try host.assign(absent) == ["refuse"])
    #expect(try host.assign(first, inSync: false) == ["open 1"])
  }

  @Test("a damaged replica begins anew once it is out of sync in a later epoch")
  func mending() throws {
    var host = Host()
    try host.assign(first)
    #expect(host.handle(.opened(place, .failure(rot))) == ["refuse"])
    #expect(try host.assign(first, inSync: false) == [])
    #expect(try host.assign(first, epoch: 1) == [])
    #expect(try host.assign(first, inSync: false, epoch: 1) == ["quarantine 1"])
    #expect(host.handle(.quarantined(place, .success(()))) == ["open 1"])
    #expect(host.damage == nil)
  }

  @Test("a new registration lets it begin anew only with its own metadata")
  func mendingAfterRegistration() throws {
    var host = Host()
    try host.assign(first, inSync: false)
    host.handle(.opened(place, .failure(rot)))
    host.handle(.registered(BrokerEpoch(6)))
    #expect(host.handle(.damageNoted(place)) == [])
    #expect(try host.assign(first, inSync: false, registration: 6) == ["quarantine 1"])
  }

  @Test("a damaged log is not emptied in an epoch in which it has followed, as its leader counts on what it held")
  func mendingAfterFollowing() throws {
    var host = Host(copiesIn: first)
    try host.assign(first)
    host.damage = ReplicaDamage(rot.refusal("the log"), leaderEpoch: .zero, registration: BrokerEpoch(5))
    #expect(try host.assign(first, epoch: 1) == ["update"])
    #expect(host.damage?.found.leaderEpoch == LeaderEpoch(1), "so that the coordinator begins another")
    #expect(try host.assign(first, inSync: false, epoch: 1) == ["update"])
    #expect(try host.assign(first, inSync: false, epoch: 2) == ["quarantine 1"])
  }

  @Test("nor if its damage is noted only after it was told of that epoch, or of a new registration", arguments: [5, 6])
  func mendingOfLateDamage(registration: Int64) throws {
    var host = Host(copiesIn: first)
    try host.assign(first, inSync: false)
    host.handle(.registered(BrokerEpoch(registration)))
    try host.assign(first, inSync: false, epoch: 1, registration: registration)
    host.damage = ReplicaDamage(rot.refusal("the log"), leaderEpoch: .zero, registration: BrokerEpoch(5))
    #expect(host.handle(.damageNoted(place)) == [])
    #expect(host.damage?.found.leaderEpoch == LeaderEpoch(1))
    #expect(try host.assign(first, inSync: false, epoch: 2, registration: registration) == ["quarantine 1"])
  }

  @Test("a full disk puts creation off")
  func fullDisk() throws {
    var host = Host()
    try host.assign(first)
    #expect(host.handle(.opened(place, .failure(.diskFull(operation: "", file: "")))) == ["refuse", "retry"])
    #expect(host.handle(.retryDue(place)) == ["open 1"])
  }

  @Test("a replica that goes and returns while it is opened is deleted first")
  func returning() throws {
    var host = Host()
    try host.assign(first)
    #expect(try host.assign(nil) + host.assign(second, inSync: false) == [])
    #expect(host.handle(.opened(place, .success(Log()))) == ["delete 1"])
    #expect(host.handle(.removed(place, folder: first)) == ["open 2"])
  }

  @Test("a log that cannot be opened for now may have lost records like the others, and counts as empty")
  func unopened() {
    func reaches(_ failure: LogFailure) -> [TopicPartition: OffsetAndEpoch] {
      FoundReplica<Log>.reaches(among: [FoundReplica(place: place, folder: first, outcome: .failure(failure))])
    }
    #expect(
      reaches(.diskFull(operation: "truncating", file: "manifest")) == [
        place: OffsetAndEpoch(lastEpoch: .zero, endOffset: .zero)
      ])
    #expect(reaches(rot).isEmpty, "that is reported as damage")
  }
}
