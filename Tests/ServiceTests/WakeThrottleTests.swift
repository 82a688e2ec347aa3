import Model
import Testing

@testable import BrokerService

@Suite("Waking the readers of a partition")
struct WakeThrottleTests {
  private func at(_ milliseconds: Int) -> Instant { Instant(0) + .milliseconds(milliseconds) }

  @Test("a few are woken at once, however often")
  func few() {
    var pace = WakeThrottle()
    for _ in 0..<3 { #expect(pace.delay(waking: 19, at: at(0)) == nil) }
  }

  @Test("many wait only if they have just been woken, and longer the more they are, up to a limit")
  func many() {
    var pace = WakeThrottle()
    let steps = [
      (100, at: 0, 0), (100, at: 1, 9), (300, at: 15, 5), (50_000, at: 21, 29), (100, at: 50, 100), (100, at: 900, 0),
    ]
    for (count, now, delay) in steps { #expect(pace.delay(waking: count, at: at(now)) == .milliseconds(delay)) }
  }
}
