public import Model

/// A broker that can take replicas, with its current load.
public struct PlacementBroker: Hashable, Sendable {
  /// The broker.
  public var id: BrokerID
  /// Its rack.
  public var rack: String?
  /// The disk folders that can take replicas.
  public var folders: [UUID128]
  /// The number of partitions for which it is the preferred leader.
  public var leaderCount: Int
  /// The number of replicas it holds.
  public var replicaCount: Int
  /// The number of replicas in each of its folders.
  public var replicasPerFolder: [UUID128: Int]

  /// Creates a broker; by default, without any load.
  public init(
    id: BrokerID, rack: String? = nil, folders: [UUID128] = [], leaderCount: Int = 0, replicaCount: Int = 0,
    replicasPerFolder: [UUID128: Int] = [:]
  ) {
    self.id = id
    self.rack = rack
    self.folders = folders
    self.leaderCount = leaderCount
    self.replicaCount = replicaCount
    self.replicasPerFolder = replicasPerFolder
  }
}

/// Chooses brokers and folders for the replicas of a topic's new partitions.
///
/// Balances leaders within the topic first, and then across the cluster; then replicas, across racks before brokers.
/// The same input always gives the same placement.
public struct Placement: Sendable {
  private var brokers: [PlacementBroker]
  /// The number of the topic's partitions that each broker leads and holds, by index in `brokers`.
  private var topicLeaders: [Int]
  private var topicReplicas: [Int]
  /// The racks of all brokers that may hold replicas, even if they take no new ones.
  private let racks: [BrokerID: String]

  /// Creates a placement for a topic that already has the partitions `present`, on brokers in `racks`.
  public init(brokers: [PlacementBroker], present: [PartitionState] = [], racks: [BrokerID: String] = [:]) {
    self.racks = racks
    self.brokers = brokers.sorted { $0.id < $1.id }
    topicLeaders = self.brokers.map { broker in present.count { $0.targetOrReplicas.first == broker.id } }
    topicReplicas = self.brokers.map { broker in present.count { $0.concerns(broker.id) } }
  }

  /// Places the next partition and returns its replicas, the preferred leader first. Needs at least `replicationFactor`
  /// brokers.
  public mutating func place(replicationFactor: Int) -> [ReplicaPlace] {
    precondition(replicationFactor >= 1 && replicationFactor <= brokers.count, "too few brokers for a placement")
    let seats = seats()
    let leader = best {
      [topicLeaders[$0], brokers[$0].leaderCount, topicReplicas[$0], brokers[$0].replicaCount, seats[$0]]
    }
    guard let leader else { return [] }
    var chosen = [leader]
    while chosen.count < replicationFactor {
      let racks = chosen.map { brokers[$0].rack }
      let next = best { candidate in
        guard !chosen.contains(candidate) else { return nil }
        let rackUses = brokers[candidate].rack.map { rack in racks.count { $0 == rack } } ?? 0
        let turn = (seats[candidate] - seats[leader] + brokers.count) % brokers.count
        return [rackUses, topicReplicas[candidate], brokers[candidate].replicaCount, turn]
      }
      guard let next else { break }
      chosen.append(next)
    }
    topicLeaders[leader] += 1
    brokers[leader].leaderCount += 1
    return chosen.map { take($0) }
  }

  /// Each broker's position in the circle that breaks ties. It changes with every round of leaders, or one neighbor would
  /// inherit all partitions of a broker that fails. Each circle is used in both directions.
  private func seats() -> [Int] {
    let round = brokers.reduce(0) { $0 + $1.leaderCount } / brokers.count
    var random = Seeded(UInt64(round / 2))
    let seats = round < 2 ? Array(brokers.indices) : brokers.indices.shuffled(using: &random)
    return round.isMultiple(of: 2) ? seats : seats.map { (brokers.count - $0) % brokers.count }
  }

  /// Places a replica on a broker chosen by the caller.
  public mutating func place(on id: BrokerID) -> ReplicaPlace {
    guard let index = brokers.firstIndex(where: { $0.id == id }) else { return ReplicaPlace(broker: id, folder: nil) }
    return take(index)
  }

  /// Returns the partition's brokers with `leaving` replaced by another one; nil if there is none. Of those in the least
  /// used racks, prefers one that already has a replica, as nothing needs to be copied to it.
  mutating func replacement(
    for leaving: BrokerID, in present: [BrokerID], besides holders: [BrokerID], avoiding: [BrokerID] = []
  ) -> [BrokerID]? {
    let staying = present.filter { $0 != leaving }
    guard let added = another(beside: staying, avoiding: avoiding + [leaving], preferring: holders) else { return nil }
    return present.map { $0 == leaving ? added : $0 }
  }

  /// Returns the partition's brokers for `factor` replicas; nil if there are too few.
  mutating func resized(_ state: PartitionState, to factor: Int) -> [BrokerID]? {
    var chosen = state.targetOrReplicas
    while chosen.count > factor, let spare = leastNeeded(of: chosen, state) { chosen.remove(at: spare) }
    while chosen.count < factor {
      guard let added = another(beside: chosen, avoiding: [], preferring: state.replicas.map(\.broker)) else {
        return nil
      }
      chosen.append(added)
    }
    return state.targetOrReplicas.filter(chosen.contains) + chosen.filter { !state.targetOrReplicas.contains($0) }
  }

  /// The index of the replica to remove first: one that is not in sync, then one on a broker that takes no replicas, then
  /// one that shares its rack, then the last.
  private func leastNeeded(of replicas: [BrokerID], _ state: PartitionState) -> Int? {
    replicas.enumerated().map { index, id in
      let rackUses = racks[id].map { rack in replicas.count { racks[$0] == rack } } ?? 1
      return (state.isr.contains(id) ? 0 : 1, brokers.contains { $0.id == id } ? 0 : 1, rackUses, index)
    }.max(by: <)?.3
  }

  /// Reorders the brokers so that the one that is least often the topic's preferred leader comes first.
  mutating func withFairLeader(_ chosen: [BrokerID]) -> [BrokerID] {
    let candidates = brokers.indices.filter { chosen.contains(brokers[$0].id) }
    guard let leader = candidates.min(by: { (topicLeaders[$0], $0) < (topicLeaders[$1], $1) }) else { return chosen }
    if let former = brokers.firstIndex(where: { $0.id == chosen.first }) { topicLeaders[former] -= 1 }
    topicLeaders[leader] += 1
    let id = brokers[leader].id
    return [id] + chosen.filter { $0 != id }
  }

  private mutating func another(
    beside present: [BrokerID], avoiding: [BrokerID], preferring holders: [BrokerID]
  ) -> BrokerID? {
    let racks = present.compactMap { self.racks[$0] }
    let found = best { candidate in
      let broker = brokers[candidate]
      guard !present.contains(broker.id), !avoiding.contains(broker.id) else { return nil }
      let rackUses = broker.rack.map { rack in racks.count { $0 == rack } } ?? 0
      return [rackUses, holders.contains(broker.id) ? 0 : 1, topicReplicas[candidate], broker.replicaCount]
    }
    return found.map { take($0).broker }
  }

  private mutating func take(_ index: Int) -> ReplicaPlace {
    topicReplicas[index] += 1
    brokers[index].replicaCount += 1
    let counts = brokers[index].replicasPerFolder
    let folder = brokers[index].folders.min { (counts[$0] ?? 0, $0) < (counts[$1] ?? 0, $1) }
    if let folder { brokers[index].replicasPerFolder[folder, default: 0] += 1 }
    return ReplicaPlace(broker: brokers[index].id, folder: folder)
  }

  /// The index of the broker with the lowest ranks, or of the first of them if there are several.
  private func best(_ ranks: (Int) -> [Int]?) -> Int? {
    brokers.indices.compactMap { index in ranks(index).map { (index, $0) } }
      .min { $0.1.lexicographicallyPrecedes($1.1) }?.0
  }
}
