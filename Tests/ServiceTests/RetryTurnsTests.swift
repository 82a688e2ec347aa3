import Model
import Testing

@testable import BrokerService

@Suite("Turns for writes that wait for a leader")
final class RetryTurnsTests {
  private let turns = RetryTurns(runningMax: 2)
  private var started: [String] = []
  private var ends: [String: () -> Void] = [:]

  private func add(
    _ names: String..., to partition: Int32, of topic: UInt64 = 1, ledBy leader: BrokerID? = nil,
    until deadline: Instant = Instant(.max)
  ) {
    let place = TopicPartition(topic: UUID128(high: 1, low: topic), partition: PartitionIndex(partition))
    for name in names {
      turns.add(for: place, ledBy: leader, until: deadline) { [self] done in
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

  @Test("a write whose deadline has passed leaves its line, and takes nobody's turn")
  func expiry() {
    add("a", "b", "c", to: 0)
    add("late", to: 0, until: Instant(5))
    turns.startExpired(at: Instant(4))
    #expect(started == ["a", "b"])
    turns.startExpired(at: Instant(5))
    end("late")
    #expect(started == ["a", "b", "late"])
    for name in ["a", "b", "c"] { end(name) }
    #expect(started == ["a", "b", "late", "c"])
  }

  @Test("a partition that stays without a leader does not hold up its neighbour")
  func others() {
    add("a", "b", "c", to: 0)
    add("x", "y", "z", to: 1)
    #expect(started == ["a", "b", "x"])
    end("x")
    #expect(started == ["a", "b", "x", "y"])
  }

  @Test("thousands of partitions that wait for the same leader start only a few tasks, and all get their turn")
  func manyPartitions() {
    for partition in 0..<Int32(5000) { add("\(partition)", to: partition, ledBy: BrokerID(1)) }
    #expect(started.count == RetryTurns.linesPerLeader)
    while let name = ends.keys.first { end(name) }
    #expect(Set(started).count == 5000)
  }

  @Test("writes for another leader or topic do not wait for them")
  func otherPlights() {
    add("a", "b", "c", to: 0, ledBy: BrokerID(1))
    add("x", to: RetryTurns.linesPerLeader, ledBy: BrokerID(2))
    add("y", to: 0, of: 2, ledBy: BrokerID(1))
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
