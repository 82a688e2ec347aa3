import Glibc
import Simulation

/// Checks that the simulator's checkers work: each rule that is broken on purpose must be detected.
///
/// This is a program and not a test, because it needs an optimised build to finish within seconds.
@main
enum Main {
  /// The maximum number of runs in which a broken rule must be detected: as many as `make test-simulation` makes. A rule that
  /// needs more shows a situation that the simulator reaches too seldom.
  private static let historiesMax: UInt64 = 500

  static func main() {
    let unnoticed = BrokenRule.allCases.filter { !isNoticed($0) }
    guard unnoticed.isEmpty else { exit(1) }
    print("all \(BrokenRule.allCases.count) broken rules are noticed")
  }

  private static func isNoticed(_ rule: BrokenRule) -> Bool {
    for seed in 1...historiesMax {
      let report = History(seed: seed, plan: rule.plan, wiring: rule.wiring()).run()
      guard let violation = report.violation else { continue }
      print("noticed in history \(seed): \(rule.rawValue) (\(violation.invariant))")
      fflush(nil)
      return true
    }
    print("NOT noticed in \(historiesMax) histories: \(rule.rawValue)")
    return false
  }
}
