public import Model

/// A process of the cluster, identified by its registration.
public enum RegisteredProcess: Hashable, Sendable, CustomStringConvertible {
  /// A broker's process.
  case broker(BrokerID, BrokerEpoch)
  /// A group coordinator's process.
  case groupCoordinator(GroupCoordinatorID, GroupCoordinatorEpoch)

  /// The node's name in log messages, such as `broker/3`.
  public var description: String {
    switch self {
    case .broker(let id, _): "broker/\(id)"
    case .groupCoordinator(let id, _): "group-coordinator/\(id)"
    }
  }
}

/// A node whose connection to the coordinator was lost.
public enum LostNode: Hashable, Sendable {
  /// A broker.
  case broker(BrokerID)
  /// A group coordinator.
  case groupCoordinator(GroupCoordinatorID)
}

/// The result of probing a process at its address.
public enum ProbeFinding: Hashable, Sendable {
  /// The connection was refused.
  case refused
  /// The process with this incarnation answered.
  case answered(incarnation: UUID128)
  /// Inconclusive: there was no answer in time, or the connection broke.
  case unclear
}

/// The processes being probed because their connection was lost. Known only to the active coordinator.
///
/// Only conclusive results count; a process not known to be dead keeps its lease.
struct Suspicions: Sendable {
  private struct Suspicion {
    /// The number of inconclusive probes.
    var tries = 0
    /// When to probe again; nil while a probe is running.
    var next: Instant?
  }

  private var suspected: [RegisteredProcess: Suspicion] = [:]
  /// The maximum number of probes. A process that is exiting may still accept a connection and then drop it.
  private static let triesMax = 8
  private static let pause = Duration.milliseconds(50)

  /// When the next probe is due.
  var nextDeadline: Instant? { suspected.values.compactMap(\.next).min() }

  func contains(_ process: RegisteredProcess) -> Bool { suspected[process] != nil }

  mutating func begin(_ process: RegisteredProcess) { suspected[process] = Suspicion() }

  mutating func drop(_ process: RegisteredProcess) { suspected[process] = nil }

  /// Handles an inconclusive probe: schedules another one, or gives up and leaves the decision to the lease.
  mutating func foundNothing(_ process: RegisteredProcess, at now: Instant) {
    guard var suspicion = suspected[process] else { return }
    suspicion.tries += 1
    suspicion.next = now + Self.pause
    suspected[process] = suspicion.tries < Self.triesMax ? suspicion : nil
  }

  /// Returns the processes to probe now, in order.
  mutating func due(at now: Instant) -> [RegisteredProcess] {
    let due = suspected.filter { $0.value.next.map { $0 <= now } ?? false }.keys.sorted { $0.order < $1.order }
    for process in due { suspected[process]?.next = nil }
    return due
  }
}

/// Decides between two running processes of one broker, such as a machine and its clone: the one that answers at the
/// broker's address keeps the id. Otherwise the other one would be fenced by each probe, and return with each heartbeat.
struct Rivals: Sendable {
  /// By their incarnations: the process that has last asked in vain for each id, and the one that has last lost it.
  private var asking: [BrokerID: UUID128] = [:]
  private var ousted: [BrokerID: UUID128] = [:]

  mutating func refused(_ registration: BrokerRegistration) { asking[registration.id] = registration.incarnation }

  /// Notes what a probe has found at the address of a registered broker.
  mutating func found(_ finding: ProbeFinding, at registered: BrokerRegistration) {
    guard case .answered(let incarnation) = finding else { return }
    if incarnation == ousted[registered.id] {
      // Its rival has gone before it could register.
      ousted[registered.id] = nil
    } else if incarnation != registered.incarnation, incarnation == asking[registered.id] {
      ousted[registered.id] = registered.incarnation
    }
  }

  /// Throws `reason` if this process has lost its id.
  func check(_ registration: BrokerRegistration, or reason: ErrorReason) throws(Refusal) {
    guard ousted[registration.id] == registration.incarnation else { return }
    throw Refusal(
      reason,
      "another process of broker \(registration.id) has answered at the address that this one advertises; if that was "
        + "a mistake, restart this one",
      metadata: Draft.address(registration.listeners))
  }
}

/// Probes all live nodes once when a coordinator becomes active.
///
/// Dead ones are fenced together after the last result. Otherwise, of several nodes that died at the same time, the
/// last to be fenced would be left alone in the in-sync sets.
struct RollCall: Sendable {
  private var awaited: Set<RegisteredProcess> = []
  private var dead: [RegisteredProcess] = []

  mutating func begin(_ processes: [RegisteredProcess]) { awaited = Set(processes) }

  func awaits(_ process: RegisteredProcess) -> Bool { awaited.contains(process) }

  /// Records a result. After the last one, returns the dead processes, if any.
  mutating func answered(_ process: RegisteredProcess, isDead: Bool) -> [RegisteredProcess]? {
    if !isDead { dead.removeAll { $0 == process } }
    guard awaited.remove(process) != nil else { return nil }
    if isDead { dead.append(process) }
    guard awaited.isEmpty, !dead.isEmpty else { return nil }
    defer { dead = [] }
    return dead.sorted { $0.order < $1.order }
  }
}

extension RegisteredProcess {
  fileprivate var order: (Int, Int32, Int64) {
    switch self {
    case .broker(let id, let epoch): (0, id.rawValue, epoch.rawValue)
    case .groupCoordinator(let id, let epoch): (1, id.rawValue, epoch.rawValue)
    }
  }
}
