import Model

/// A failure reduced to the fewest faults found that still violate the same invariant.
public struct ShortenedFailure: Sendable {
  /// The result of the reduced run.
  public let report: HistoryReport
  /// How many runs the search took.
  public let runs: Int
  /// The events of the partition concerned, or of all partitions if there is none.
  public let trace: [String]
}

extension ShortenedFailure {
  /// Reduces the failure `report` of `plan` in at most `runsMax` runs.
  ///
  /// First a binary search finds the shortest prefix of the faults with which the run still fails. Then the faults in
  /// it that are not needed are removed.
  public init(_ report: HistoryReport, of plan: HistoryPlan, runsMax: Int = 80) {
    self.init(report, of: plan, runsMax: runsMax) { Wiring() }
  }

  package init(_ report: HistoryReport, of plan: HistoryPlan, runsMax: Int, wiring: @escaping () -> Wiring) {
    var search = Search(seed: report.seed, plan: plan, best: report, runsLeft: runsMax, wiring: wiring)
    search.shortenPrefix()
    search.leaveOut()
    self.report = search.best
    runs = runsMax - search.runsLeft
    let history = History(seed: report.seed, plan: search.plan, wiring: wiring(), isTracing: true)
    _ = history.run()
    let place = search.best.violation?.partition
    let traces = history.traces
    let events = place.flatMap { traces[$0] } ?? traces.values.joined().sorted { ($0.at, $0.words) < ($1.at, $1.words) }
    trace = events.map(\.line)
  }
}

/// The search for a smaller failing run with the same seed.
private struct Search {
  let seed: UInt64
  var plan: HistoryPlan
  var best: HistoryReport
  var runsLeft: Int
  let wiring: () -> Wiring

  private var numbers: [Int] { best.faults.map(\.number) }

  /// Runs with only these faults, and adopts the result if the same invariant fails.
  private mutating func fails(with numbers: some Sequence<Int>) -> Bool {
    guard runsLeft > 0 else { return false }
    runsLeft -= 1
    var candidate = plan
    candidate.faultNumbers = Set(numbers)
    let report = History(seed: seed, plan: candidate, wiring: wiring()).run()
    guard report.violation?.invariant == best.violation?.invariant else { return false }
    plan = candidate
    best = report
    return true
  }

  mutating func shortenPrefix() {
    let all = numbers
    var low = 0
    var high = all.count
    while low < high {
      let middle = (low + high) / 2
      if fails(with: all.prefix(middle)) { high = middle } else { low = middle + 1 }
    }
  }

  /// Tries to remove faults in blocks of half their number, then a quarter, down to single faults, latest first.
  mutating func leaveOut() {
    var size = max(1, numbers.count / 2)
    while runsLeft > 0 {
      var end = numbers.count
      while end > 0, runsLeft > 0 {
        let present = numbers
        let range = max(0, end - size)..<min(end, present.count)
        if !range.isEmpty { _ = fails(with: present[..<range.lowerBound] + present[range.upperBound...]) }
        end -= size
      }
      guard size > 1 else { return }
      size /= 2
    }
  }
}
