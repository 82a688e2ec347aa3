import Model

/// The kinds of faults in a simulated cluster.
public enum FaultKind: String, CaseIterable, Hashable, Sendable {
  /// A broker's process is killed and restarted later.
  case kill
  /// A broker is stopped cleanly and restarted later.
  case restart
  /// A broker's machine loses power: each unsynced sector is kept, lost or torn.
  case power
  /// All machines lose power at once.
  case blackout
  /// The coordinator is killed or hangs, or its machine loses power.
  case coordinator
  /// A group coordinator is killed or hangs.
  case group
  /// A member of a group leaves or is killed.
  case member
  /// A broker's process is paused for a while.
  case pause
  /// The network is cut between a broker and other nodes.
  case cut
  /// The network is cut between a broker and other nodes, in one direction.
  case oneway
  /// The nodes are split into two sides that cannot reach each other; clients reach both.
  case split
  /// A disk becomes slow.
  case slow
  /// A disk of a broker or of the coordinator becomes full.
  case full
  /// A sync fails; the log is unusable until the process restarts.
  case sync
  /// A bit flips on a disk: in a record batch, an index or a log's manifest.
  case flip
  /// A broker's disk is replaced by an empty one while the broker is down.
  case disk
  /// A broker restarts without one of its disks, and later with it.
  case unmount
  /// A replica's files vanish while its broker is down.
  case vanish
  /// A broker dies while it replaces a segment with its cleaned version.
  case swap
  /// A broker's clock jumps.
  case skew
  /// A broker is drained, and the drain is cancelled later.
  case drain
  /// A partition is moved to other brokers, or its move is cancelled.
  case reassign
  /// A partition is moved away from a broker that is cut off, and back to it.
  case bounce
  /// A topic's replication factor is raised or lowered.
  case factor
  /// A topic's `min.insync.replicas` is raised or lowered, or its `flush` is changed if it began with `os`.
  case minimum
  /// The compacted topic's `cleanup.policy` is changed to `delete`, or back.
  case policy
  /// The replicas that hold a cleaned partition's latest records are killed, and an operator elects another one.
  case unclean
  /// An operator has the preferred leaders elected.
  case prefer
  /// A topic that nobody uses is created, or deleted if it exists.
  case topic
  /// A broker is added.
  case add
  /// Some brokers' replicas count time up to five times too fast, throughout the run. Otherwise hardly any fault would
  /// outlast the time that a follower may lag.
  case drift
  /// Messages are lost, throughout the run.
  case loss
  /// Messages are duplicated, throughout the run.
  case duplicate
  /// Messages are delayed, throughout the run.
  case delay
  /// Messages are reordered, throughout the run.
  case reorder

  /// A one-line description.
  public var summary: String {
    switch self {
    case .kill: "a broker's process is killed and restarted later"
    case .restart: "a broker is shut down and restarted later"
    case .power: "a broker's machine loses power: each unsynced sector is kept, lost or torn"
    case .blackout: "all machines lose power at once"
    case .coordinator: "the coordinator is killed, hangs, or its machine loses power"
    case .group: "a group coordinator is killed, or hangs"
    case .member: "a member of a group leaves or is killed"
    case .pause: "a broker's process is paused for a while"
    case .cut: "the network is cut between a broker and others"
    case .oneway: "the same, in one direction only"
    case .split: "the nodes are split into two sides; clients reach both"
    case .slow: "a disk is slow"
    case .full: "a disk of a broker or of the coordinator is full"
    case .sync: "a sync fails"
    case .flip: "a bit flips on a disk: in record batches, in an index, or in the manifest of a log"
    case .disk: "a broker's disk is replaced by an empty one while the broker is down"
    case .unmount: "a broker restarts without one of its disks, and later with it"
    case .vanish: "a replica's files vanish while its broker is down"
    case .swap: "a broker dies while replacing segments with a cleaned one"
    case .skew: "a broker's clock is wrong"
    case .drain: "a broker is drained, and draining is cancelled later"
    case .reassign: "a partition is moved to other brokers, or its move is cancelled"
    case .bounce: "a partition is moved away from a broker that is cut off, and back to it"
    case .factor: "a topic's replication factor is changed"
    case .minimum: "a topic's min.insync.replicas or flush is changed"
    case .policy: "a topic's compaction is turned off, or on again"
    case .unclean: "a cleaned partition's in-sync replicas are killed, and an outdated one is elected"
    case .prefer: "an operator has the preferred leaders elected"
    case .topic: "a topic is created or deleted"
    case .add: "a broker is added"
    case .drift: "some brokers' timeouts are up to five times too short throughout the run"
    case .loss: "messages are lost throughout the run"
    case .duplicate: "messages are duplicated throughout the run"
    case .delay: "messages are delayed throughout the run"
    case .reorder: "messages are reordered throughout the run"
    }
  }

  /// The relative frequency among faults that occur at a point in time; 0 for those that last throughout the run.
  var weight: Int {
    switch self {
    case .kill: 7
    case .power: 9
    case .blackout: 1
    case .cut: 5
    case .flip, .pause: 4
    case .coordinator, .full, .oneway, .slow, .unclean: 3
    case .group, .member, .sync, .swap, .skew, .disk, .unmount, .vanish, .drain, .reassign, .bounce, .minimum, .restart:
      2
    case .split, .topic: 3
    case .add, .factor, .prefer, .policy: 1
    case .drift, .loss, .duplicate, .delay, .reorder: 0
    }
  }

  /// True if the fault lasts throughout the run.
  public var isLasting: Bool { weight == 0 }
}

/// A fault planned for a point in time. It has its own random generator, so that leaving out one fault does not change
/// the others.
struct PlannedFault {
  /// Its number in the plan, starting at 1.
  let number: Int
  /// The time since the start of the run.
  let at: Duration
  let kind: FaultKind
  let seed: UInt64

  /// The faults of a run in chronological order.
  static func plan(_ plan: HistoryPlan, seed: UInt64, during length: Duration) -> [PlannedFault] {
    let kinds = plan.faults.sorted { $0.rawValue < $1.rawValue }.flatMap { Array(repeating: $0, count: $0.weight) }
    guard !kinds.isEmpty else { return [] }
    var random = Seeded(seed ^ 0x6661_756c_7473)
    var drawn: [(at: Duration, kind: FaultKind, seed: UInt64)] = []
    for _ in 0..<plan.faultCount {
      let at = random.milliseconds(0...Int(length.milliseconds))
      let kind = kinds[Int.random(in: 0..<kinds.count, using: &random)]
      drawn.append((at, kind, random.next()))
    }
    return drawn.sorted { ($0.at, $0.seed) < ($1.at, $1.seed) }.enumerated().map { index, fault in
      PlannedFault(number: index + 1, at: fault.at, kind: fault.kind, seed: fault.seed)
    }
  }
}
