internal import Model
internal import Runtime
internal import Simulation
internal import Synchronization

/// Simulated runs with consecutive seeds, up to the first that violates an invariant.
final class SimulationSeries: Sendable {
  /// The combined result of the runs.
  struct Outcome: Sendable {
    var totals = HistoryTotals()
    /// The violating run with the lowest seed.
    var failure: HistoryReport?
    var seconds = 0.0
    fileprivate var begun = 0
    fileprivate var progress = ProgressLine()
  }

  private let first: UInt64
  private let runs: Int
  private let plan: HistoryPlan
  private let began = monotonicNow()
  private let end: Instant?
  private let outcome = Mutex(Outcome())

  /// Creates a series of at most `runs` runs, starting with the seed `first`, for at most `time`.
  init(first: UInt64, runs: Int, time: Duration?, plan: HistoryPlan) {
    self.first = first
    self.runs = runs
    self.plan = plan
    end = time.map { [began] in began + $0 }
  }

  /// Executes the runs, `jobs` at a time.
  func run(jobs: Int) async -> Outcome {
    await withTaskGroup(of: Void.self) { group in
      for _ in 0..<jobs { group.addTask { self.work() } }
    }
    var result = outcome.withLock { $0 }
    result.progress.clear()
    result.seconds = (monotonicNow() - began).seconds
    return result
  }

  private func work() {
    while let seed = nextSeed() {
      let report = TrapNotice.with("the history with seed \(seed) has trapped") {
        History(seed: seed, plan: plan).run()
      }
      outcome.withLock { outcome in
        outcome.totals.add(report)
        if report.violation != nil, outcome.failure.map({ report.seed < $0.seed }) ?? true { outcome.failure = report }
        showProgress(&outcome)
      }
    }
  }

  private func nextSeed() -> UInt64? {
    outcome.withLock { outcome in
      guard outcome.failure == nil, outcome.begun < runs, end.map({ monotonicNow() < $0 }) ?? true else { return nil }
      defer { outcome.begun += 1 }
      return first &+ UInt64(outcome.begun)
    }
  }

  private func showProgress(_ outcome: inout Outcome) {
    let count = Int64(outcome.totals.histories)
    outcome.progress.update { elapsed in
      let aim = runs < .max ? " of \(grouped(Int64(runs)))" : ""
      return "\(grouped(count))\(aim) histories, \(grouped(Int64(Double(count) * 60 / elapsed.seconds))) a minute"
    }
  }
}
