public import Model

/// A broken invariant.
public struct Violation: Hashable, Sendable {
  /// Its name in the design, or `Progress` if clients did not finish after healing.
  public let invariant: String
  /// The partition concerned; nil if there is none.
  public let partition: TopicPartition?
  /// A description of what was found.
  public let words: String
}

/// A fault that was injected.
public struct InjectedFault: Hashable, Sendable {
  /// Its number in the plan.
  public let number: Int
  /// The kind of fault.
  public let kind: FaultKind
  /// The simulated time of the fault.
  public let at: Instant
  /// A description of the fault and its target.
  public let words: String

  /// The fault in one line.
  public var line: String { "\(secondsText(at)) s  fault \(number): \(words)" }
}

/// The result of one simulated run.
public struct HistoryReport: Sendable {
  /// The seed that reproduces this run.
  public let seed: UInt64
  /// The first violation; nil if there was none.
  public let violation: Violation?
  /// The counted events.
  public let counts: [CountedEvent: Int]
  /// The faults that were injected.
  public let faults: [InjectedFault]
  /// How many steps were executed.
  public let steps: UInt64
  /// A hash of the run. It is the same for every run with this seed and plan.
  public let hash: UInt64
}

/// The combined results of many runs.
public struct HistoryTotals: Sendable {
  /// How many runs there were.
  public private(set) var histories = 0
  /// The total number of steps.
  public private(set) var steps: UInt64 = 0
  /// The total counts of events.
  public private(set) var counts: [CountedEvent: Int] = [:]
  /// The number of faults by kind.
  public private(set) var faults: [FaultKind: Int] = [:]
  /// The number of runs that violated an invariant.
  public private(set) var violations = 0
  /// The combined hash of all runs, independent of their order.
  public private(set) var hash: UInt64 = 0

  /// Creates empty totals.
  public init() {}

  /// Adds the result of one run.
  public mutating func add(_ report: HistoryReport) {
    histories += 1
    steps += report.steps
    counts.merge(report.counts) { $0 + $1 }
    for fault in report.faults { faults[fault.kind, default: 0] += 1 }
    if report.violation != nil { violations += 1 }
    hash ^= report.hash
  }
}
