import Model
import Testing

@testable import BrokerService

@Suite("Turns for writes that wait for a leader")
final class RetryTurnsTests {
  private let turns = RetryTurns(runningMax: 2)
  private var started: [String] = []
  private var ends: [String: () -> Void] = [:]

  private func add(_ names: String..., to partition: Int32) {
    let place = TopicPartition(topic: UUID128(high: 1, low: 1), partition: PartitionIndex(partition))
    for name in names {
      turns.add(for: place) { [self] done in
        started.append(name)
        ends[name] = done
      }
    }
  }

  private func end(_ name: String) { ends.removeValue(forKey: name)?() }

  @Test("beyond the limit, a partition's writes wait in their order")
  func limit() {
    add("a", "b", "c", "d", to: 0)
    #expect(started == ["a", "b"])
    end("b")
    #expect(started == ["a", "b", "c"])
  }

  @Test("a partition that stays without a leader holds up no other")
  func others() {
    add("a", "b", "c", to: 0)
    add("x", "y", "z", to: 1)
    #expect(started == ["a", "b", "x"])
    end("x")
    #expect(started == ["a", "b", "x", "y"])
  }

  @Test("once there is room again, several go together")
  func room() {
    add("a", "b", to: 0)
    add("x", "y", "z", to: 1)
    for name in ["a", "b", "x"] { end(name) }
    #expect(started == ["a", "b", "x", "y", "z"])
  }
}
