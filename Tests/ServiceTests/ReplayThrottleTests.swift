import Model
import Testing

@testable import BrokerService

@Suite("How fast old records are read")
struct ReplayThrottleTests {
  private static let readBytes = 1 << 20

  /// Simulates reading for `seconds`, one megabyte at a time and at most one per millisecond, with a given rate of
  /// writes and a share of time in which the loop waits for a processor. Returns the bytes read per second.
  private func read(
    _ pace: inout ReplayThrottle, seconds: Double, from start: Instant = Instant(0), writes: Double,
    waitingShare: Double?
  ) -> Double {
    var now = start
    var count = 0
    while now - start < .seconds(seconds) {
      let time = now - Instant(0)
      let rest = pace.rest(
        afterReading: Self.readBytes, at: now, writtenBytes: Int(time / .seconds(1) * writes),
        waited: { waitingShare.map { time * $0 } })
      now = now + max(rest, .milliseconds(1))
      count += 1
    }
    return Double(count * Self.readBytes) / seconds
  }

  @Test("nobody rests while nothing is written, however busy the machine is, or while no loop waits for a processor")
  func free() {
    for (writes, waitingShare) in [(0, 0.9), (100e6, 0.05), (100e6, nil)] as [(Double, Double?)] {
      var pace = ReplayThrottle()
      #expect(read(&pace, seconds: 2, writes: writes, waitingShare: waitingShare) > 900e6)
    }
  }

  @Test("on a busy machine old records are read a little faster than new ones are written")
  func busy() {
    var pace = ReplayThrottle()
    let rate = read(&pace, seconds: 4, writes: 100e6, waitingShare: 0.6)
    #expect((110e6...180e6).contains(rate), "\(rate)")
  }

  @Test("however little is written, readers get on")
  func least() {
    var pace = ReplayThrottle()
    #expect(read(&pace, seconds: 4, writes: 2e6, waitingShare: 0.6) > 14e6)
  }

  @Test("however many read at once, none rests so long that its Fetch is given up")
  func crowd() {
    var pace = ReplayThrottle()
    _ = read(&pace, seconds: 2, writes: 2e6, waitingShare: 0.6)
    let rests = (0..<100).map { _ in
      pace.rest(afterReading: Self.readBytes, at: Instant(0) + .seconds(2), writtenBytes: 4_000_000) { nil }
    }
    #expect(rests.max() == .seconds(1))
  }

  @Test("as soon as the machine has time again, it goes to the readers")
  func recovers() {
    var pace = ReplayThrottle()
    _ = read(&pace, seconds: 2, writes: 100e6, waitingShare: 0.6)
    let slow = pace.rate
    #expect(read(&pace, seconds: 2, from: Instant(0) + .seconds(2), writes: 100e6, waitingShare: 0.01) > 500e6)
    #expect(pace.rate > slow * 4)
  }
}
