import Model

/// Which brokers cannot reach which others, according to their heartbeats. Known only to the active coordinator.
///
/// A broker behind a firewall, or with a wrong address, keeps its lease and can follow. But nobody could follow it.
struct Reachability: Sendable {
  /// For each broker, the processes that it cannot reach.
  private typealias Reports = [BrokerID: [BrokerID: BrokerEpoch]]

  /// How long reports must stay the same before they depose leaders. The two ends of a cable notice at different times
  /// that it is cut or mended, and the first must not be believed alone.
  private static let quietTime = Duration.seconds(4)

  private var latest = Reports()
  private var steady = Reports()
  /// For brokers that have become active: when the others will have had the time to tell their side.
  private var believedFrom: [BrokerID: Instant] = [:]
  /// When the latest reports become the steady ones.
  private(set) var nextDeadline: Instant?

  /// Replaces the report of the heartbeat's sender.
  mutating func note(_ heartbeat: BrokerHeartbeat, at now: Instant) {
    let report = heartbeat.unreachable.isEmpty ? nil : heartbeat.unreachable
    guard exchange(&latest[heartbeat.id], with: report) != report else { return }
    wait(until: now + Self.quietTime)
    if report != nil, let time = believedFrom[heartbeat.id] { wait(until: time) }
  }

  /// Sets aside what a broker that is about to become active has said, or will say soon. The others have not watched
  /// it, and take more than a `lease` to tell their side.
  mutating func noteReturn(of id: BrokerID, lease: Duration, at now: Instant) {
    let time = now + lease + Self.quietTime * 2
    (steady[id], believedFrom[id]) = (nil, time)
    if latest[id] != nil { wait(until: time) }
  }

  private mutating func wait(until time: Instant) { nextDeadline = max(nextDeadline ?? time, time) }

  /// Returns true if the reports have become steady, so that partitions must be updated.
  mutating func settle(at now: Instant) -> Bool {
    guard let nextDeadline, nextDeadline <= now else { return false }
    (steady, self.nextDeadline) = (latest, nil)
    return true
  }

  /// Has the partitions updated once more, because earlier changes may have been taken back.
  mutating func settleAgain(at now: Instant) {
    if !steady.isEmpty { wait(until: now + Self.quietTime) }
  }

  /// True if a partition has other active `replicas`, and none of them can reach broker `id`.
  func isCutOff(_ id: BrokerID, from replicas: [ReplicaPlace], _ brokers: [BrokerID: Broker]) -> Bool {
    guard !steady.isEmpty, let epoch = brokers[id]?.epoch else { return false }
    let witnesses = Self.witnesses(of: id, among: replicas, brokers)
    return !witnesses.isEmpty && witnesses.allSatisfy { steady[$0]?[id] == epoch }
  }

  /// True if none of the other active `replicas` has trouble reaching broker `id`, or had a moment ago.
  func isReached(_ id: BrokerID, from replicas: [ReplicaPlace], _ brokers: [BrokerID: Broker]) -> Bool {
    guard !latest.isEmpty || !steady.isEmpty, let epoch = brokers[id]?.epoch else { return true }
    return !Self.witnesses(of: id, among: replicas, brokers).contains {
      latest[$0]?[id] == epoch || steady[$0]?[id] == epoch
    }
  }

  private static func witnesses(
    of id: BrokerID, among replicas: [ReplicaPlace], _ brokers: [BrokerID: Broker]
  ) -> [BrokerID] {
    replicas.filter { $0.broker != id && brokers[$0.broker]?.availability(of: $0.folder) == .active }.map(\.broker)
  }
}

extension Draft {
  /// True if all other active `replicas` can reach broker `id`.
  func isReached(_ id: BrokerID, from replicas: [ReplicaPlace]) -> Bool {
    reachability.isReached(id, from: replicas, image.brokersByID)
  }

  /// True if all brokers are active and can reach each other.
  var areAllBrokersAvailable: Bool {
    let everywhere = everywhere
    return image.brokers.allSatisfy { $0.availability == .active && isReached($0.id, from: everywhere) }
  }

  /// The `brokers` without those that no other one can reach, unless that leaves none.
  func preferringReached(_ brokers: [Broker]) -> [Broker] {
    let everywhere = everywhere
    let reached = brokers.filter { !reachability.isCutOff($0.id, from: everywhere, image.brokersByID) }
    return reached.isEmpty ? brokers : reached
  }

  private var everywhere: [ReplicaPlace] { image.brokers.map { ReplicaPlace(broker: $0.id, folder: nil) } }
}
