import Model
import Testing

@testable import DiskIO

@Suite("Turns for compaction")
struct CompactionTurnsTests {
  @Test("compactors take turns in the order of their arrival, for as long as they move")
  func turns() {
    final class Worker {}
    let (turns, a, b, c) = (CompactionTurns(patience: .nanoseconds(10)), Worker(), Worker(), Worker())
    #expect([a, b, c].map { turns.take($0, at: Instant(100)) } == [true, false, false])
    #expect(turns.keep(a, at: Instant(108)) && !turns.take(b, at: Instant(116)))
    turns.leave(a, at: Instant(117))
    #expect([a, c, b].map { turns.take($0, at: Instant(120)) } == [false, false, true])
    #expect(!turns.take(a, at: Instant(131)) && turns.take(c, at: Instant(132)) && !turns.keep(b, at: Instant(133)))
  }
}
