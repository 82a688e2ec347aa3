import Model

/// The size of a simulated run and its faults.
public struct HistoryPlan: Hashable, Sendable {
  /// How many brokers there are at the start.
  public var brokers = 5
  /// How many partitions are written and read.
  public var partitions = 4
  /// How many of them are cleaned: the first is compacted, the second has retention limits.
  public var cleanedPartitions = 2
  /// How many batches are produced in total, over four partitions or more.
  public var batches = 1000
  /// How many members the consumer group has; 0 disables groups.
  public var groupMembers = 3
  /// How many faults are planned. Some are not possible when their time has come.
  public var faultCount = 75
  /// The kinds of faults that may occur.
  public var faults = Set(FaultKind.allCases)
  /// The fraction of messages that are delayed, if `faults` contains delays.
  public var lateness = 0.005
  /// The numbers of the planned faults to inject; nil for all. Leaving out some does not change the others.
  public var faultNumbers: Set<Int>?

  /// Creates a run of the default size with every kind of fault.
  public init() {}

  /// The plan of the run for `seed`. If all kinds of faults are allowed, half of the runs get about a third of them, and fewer
  /// faults ("swarm testing"). Under all of them, leaders change too often for slow things to happen.
  func varied(by seed: UInt64) -> HistoryPlan {
    var chance = Seeded(seed ^ 0x73_7761_726d)
    guard faults.count == FaultKind.allCases.count, chance.chance(0.5) else { return self }
    var plan = self
    plan.faults = Set(FaultKind.allCases.filter { _ in chance.chance(1.0 / 3) })
    plan.faultCount = Int.random(in: faultCount / 10...faultCount / 2, using: &chance)
    return plan
  }
}
