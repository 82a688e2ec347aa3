internal import Model

/// The client's view of the cluster: nodes, topics and partition leaders.
///
/// The view can be out of date but never moves backwards. A partition's leader is replaced only by one with the same or
/// a higher epoch, and the node list only by one that is at least as new.
struct MetadataCache {
  /// The service that a node provides.
  enum Role: Int32, Hashable, Sendable { case coordinator = 1, broker, groupCoordinator }

  /// A node of the cluster.
  struct Node: Hashable, Sendable {
    var role: Role
    var id: Int32
    var address: NodeAddress
    var rack = ""
    var isActive = true
  }

  /// A partition's leader and in-sync replicas.
  struct Partition: Hashable, Sendable {
    var leader: Int32?
    var leaderEpoch: Int32
    /// The brokers that have every acknowledged record.
    var inSync: [Int32] = []
  }

  /// A topic with its partitions, ordered by number.
  struct Topic: Hashable, Sendable {
    var name: String
    var id: TopicID
    var partitions: [Partition]
  }

  /// How far a node has followed the cluster's metadata. A recovery from a backup takes the offset back.
  struct Progress: Comparable, Sendable {
    var recoveryEpoch: Int32 = 0
    var offset: Int64

    /// For a node that has not said how far it is.
    static let unknown = Progress(offset: -1)

    static func < (one: Self, other: Self) -> Bool {
      (one.recoveryEpoch, one.offset) < (other.recoveryEpoch, other.offset)
    }
  }

  /// Metadata received from a node.
  struct Update: Sendable {
    var topics: [Topic] = []
    var deleted: [TopicID] = []
    /// All nodes; empty if the update does not include them.
    var nodes: [Node] = []
    /// What the update is based on; nil if unknown.
    var progress: Progress?
    /// Empty if unknown.
    var clusterID = ""
  }

  /// A change to the cached metadata.
  enum Change: Hashable, Sendable {
    case topic(String)
    case deleted(String)
    case nodes
  }

  private(set) var topics: [String: Topic] = [:]
  private(set) var nodes: [Node] = []
  /// Incremented with each change.
  private(set) var version = 0
  private var clusterID = ""
  private var nodesProgress = Progress.unknown
  /// The IDs of deleted topics, which lagging nodes may still report, with the progress of the node that saw the
  /// deletion. A node ahead of it wins: a backup may have brought the topic back.
  private var gone: [TopicID: Progress] = [:]
  /// The progress of the node that supplied each topic's ID.
  private var learnedAt: [String: Progress] = [:]
  /// The last IDs of topics that a node did not know.
  private var dropped: [String: TopicID] = [:]
  private static let goneMax = 10_000

  /// Applies an update and returns the resulting changes.
  mutating func apply(_ update: Update) -> [Change] {
    var changes: [Change] = []
    if !update.clusterID.isEmpty, update.clusterID != clusterID {
      // A cluster that has been created anew counts from the beginning.
      if !clusterID.isEmpty { (learnedAt, gone) = ([:], [:]) }
      clusterID = update.clusterID
    }
    if !update.nodes.isEmpty, update.progress ?? nodesProgress >= nodesProgress {
      nodesProgress = update.progress ?? nodesProgress
      let sorted = update.nodes.sorted { ($0.role.rawValue, $0.id) < ($1.role.rawValue, $1.id) }
      if sorted != nodes {
        nodes = sorted
        changes.append(.nodes)
      }
    }
    let progress = update.progress ?? .unknown
    for id in update.deleted {
      forget(id, at: progress)
      guard let name = topics.values.first(where: { $0.id == id })?.name else { continue }
      (topics[name], learnedAt[name]) = (nil, nil)
      changes.append(.deleted(name))
    }
    for topic in update.topics where merge(topic, at: progress) { changes.append(.topic(topic.name)) }
    if !changes.isEmpty { version += 1 }
    return changes
  }

  /// True if the update is newer and its active nodes differ. Addresses do not count: they vary with the listener.
  func isBehind(_ update: Update) -> Bool {
    func active(_ nodes: [Node]) -> Set<[Int32]> { Set(nodes.filter(\.isActive).map { [$0.role.rawValue, $0.id] }) }
    return update.progress ?? nodesProgress > nodesProgress && active(update.nodes) != active(nodes)
  }

  /// True if the topic is known from a node that was further than `progress`.
  func isNewer(_ topic: String, than progress: Progress) -> Bool { learnedAt[topic].map { $0 > progress } ?? false }

  /// Removes a topic that a node does not know. That node may be behind, so the topic may return.
  mutating func drop(_ topic: String) {
    guard let known = topics.removeValue(forKey: topic) else { return }
    if dropped.count >= Self.goneMax { dropped = [:] }
    (dropped[topic], learnedAt[topic]) = (known.id, nil)
    version += 1
  }

  /// Applies the leader named in a broker's refusal. Returns true if it was new. A refusal about another `topicID`
  /// is ignored: the epochs of a deleted topic would outrank those of its successor.
  mutating func learn(_ partition: TopicPartition, leader: Int32, leaderEpoch: Int32, topicID: String? = nil) -> Bool {
    let index = Int(partition.partition)
    guard let known = topics[partition.topic], known.partitions.indices.contains(index),
      leaderEpoch > known.partitions[index].leaderEpoch, topicID == nil || topicID == "\(known.id)"
    else { return false }
    topics[partition.topic]!.partitions[index] = Partition(leader: leader, leaderEpoch: leaderEpoch)
    version += 1
    return true
  }

  /// True if the partition is known to exist.
  func has(_ partition: TopicPartition) -> Bool { state(of: partition) != nil }

  /// The partition's leader; nil if there is none or it is unknown.
  func leader(of partition: TopicPartition) -> Int32? { state(of: partition)?.leader }

  /// What is known about the partition; nil if nothing is.
  func state(of partition: TopicPartition) -> Partition? {
    guard let topic = topics[partition.topic], topic.partitions.indices.contains(Int(partition.partition)) else {
      return nil
    }
    return topic.partitions[Int(partition.partition)]
  }

  /// The best broker to read from in `rack`: the leader if it is there, otherwise an in-sync replica there if possible,
  /// or else the leader.
  func reader(of partition: TopicPartition, rack: String) -> Int32? {
    guard let state = state(of: partition), let leader = state.leader else { return nil }
    func isNear(_ broker: Int32) -> Bool {
      nodes.contains { $0.role == .broker && $0.id == broker && $0.isActive && $0.rack == rack }
    }
    guard !rack.isEmpty, !isNear(leader) else { return leader }
    return state.inSync.first(where: isNear) ?? leader
  }

  /// The partitions of a topic that have a leader, in ascending order.
  func led(_ topic: String) -> [Int32] {
    guard let topic = topics[topic] else { return [] }
    return topic.partitions.indices.filter { topic.partitions[$0].leader != nil }.map { Int32($0) }
  }

  /// The first partition of a topic without a leader.
  func leaderless(_ topic: String) -> TopicPartition? {
    topics[topic]?.partitions.firstIndex { $0.leader == nil }.map { TopicPartition(topic, Int32($0)) }
  }

  /// The nodes with the given role, active ones first.
  func nodes(_ role: Role) -> [Node] {
    let all = nodes.filter { $0.role == role }
    return all.filter(\.isActive) + all.filter { !$0.isActive }
  }

  /// The address of a node.
  func address(_ role: Role, _ id: Int32) -> NodeAddress? {
    nodes.first { $0.role == role && $0.id == id }?.address
  }

  private mutating func forget(_ topic: TopicID, at progress: Progress) {
    if gone.count >= Self.goneMax { gone = [:] }
    gone[topic] = progress
  }

  private mutating func merge(_ fresh: Topic, at progress: Progress) -> Bool {
    guard gone[fresh.id].map({ progress > $0 }) ?? true else { return false }
    guard var known = topics[fresh.name], known.id == fresh.id else {
      guard progress >= learnedAt[fresh.name] ?? .unknown else { return false }
      if let replaced = topics[fresh.name]?.id ?? dropped[fresh.name], replaced != fresh.id {
        forget(replaced, at: progress)
      }
      (gone[fresh.id], learnedAt[fresh.name]) = (nil, progress)
      dropped[fresh.name] = nil
      topics[fresh.name] = fresh
      return true
    }
    let before = known
    for (index, partition) in fresh.partitions.enumerated() {
      if index == known.partitions.count {
        known.partitions.append(partition)
      } else if partition.leaderEpoch >= known.partitions[index].leaderEpoch {
        known.partitions[index] = partition
      }
    }
    topics[fresh.name] = known
    return known != before
  }
}

/// The host and port on which a node listens.
struct NodeAddress: Hashable, Sendable, CustomStringConvertible {
  var host: String
  var port: Int

  /// `host:port`, with brackets around an IPv6 address.
  var description: String { HostPort.join(host, port) }

  init(host: String, port: Int) {
    self.host = host
    self.port = port
  }

  /// Parses `host:port` or `[v6]:port`; nil for anything else.
  init?(_ text: some StringProtocol) {
    guard let (host, port) = HostPort.split(text), port > 0, host.utf8.allSatisfy({ $0 > 0x20 && $0 < 0x7f }) else {
      return nil
    }
    self.init(host: host, port: port)
  }

  /// Parses a comma-separated list of addresses.
  static func list(_ text: String) throws(NewswireError) -> [NodeAddress] {
    var addresses: [NodeAddress] = []
    for part in text.split(separator: ",", omittingEmptySubsequences: true) {
      let trimmed = part.drop { $0 == " " }.reversed().drop { $0 == " " }.reversed()
      guard let address = NodeAddress(String(trimmed)) else {
        throw NewswireError(
          .invalidClientConfiguration,
          "\"\(String(trimmed))\" is not an address; write host:port, such as localhost:9191 or [::1]:9191")
      }
      addresses.append(address)
    }
    guard !addresses.isEmpty else {
      throw NewswireError(
        .invalidClientConfiguration, "the bootstrap address is missing; name a node of the cluster as host:port")
    }
    return addresses
  }
}
