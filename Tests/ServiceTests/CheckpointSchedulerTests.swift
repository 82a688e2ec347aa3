import Model
import Testing

@testable import BrokerService

@Suite("Which logs take a checkpoint")
struct CheckpointSchedulerTests {
  private func pace(_ logs: [Int]) -> CheckpointScheduler {
    var pace = CheckpointScheduler(bytesMax: 100 << 20, counts: 2...4)
    for (index, bytes) in logs.enumerated() { pace.note(place(index), bytes, before: 0) }
    return pace
  }

  private func place(_ index: Int) -> TopicPartition {
    TopicPartition(topic: UUID128(high: 1, low: 1), partition: PartitionIndex(Int32(index)))
  }

  private func chosen(_ megabytes: [Int]) -> [Int32] {
    var pace = pace(megabytes.map { $0 << 20 })
    return pace.choose().map(\.partition.rawValue)
  }

  @Test("none as long as little is left to be read")
  func little() {
    #expect(chosen([]).isEmpty)
    #expect(chosen([60, 40, 0]).isEmpty)
  }

  @Test("those with the most, until what is allowed is left")
  func most() {
    #expect(chosen([10, 60, 0, 35]) == [1])
    #expect(chosen([30, 50, 30, 60]) == [3, 1])
    #expect(chosen([40, 40, 40]) == [0])
  }

  @Test("a backlog is worked off twice as fast as the logs grow, and also if they do not")
  func backlog() {
    var pace = pace([Int](repeating: 50 << 20, count: 10))
    _ = pace.choose()
    #expect(pace.choose().count == 2)
    pace.note(place(10), 20 << 20, before: 0)
    pace.note(place(11), 40 << 20, before: 0)
    #expect(pace.choose().count == 3)
  }

  @Test("not too many at once, and none that is not worth it")
  func bounds() {
    #expect(chosen([Int](repeating: 50, count: 10)) == [0, 1, 2, 3])
    var small = pace([Int](repeating: CheckpointScheduler.bytesWorthIt - 1, count: 1000))
    #expect(small.bytes > small.bytesMax)
    #expect(small.choose().isEmpty)
  }

  @Test("a broker's loops divide the limit, down to a minimum", arguments: [(1, 256), (4, 64), (32, 32)])
  func loops(count: Int, megabytes: Int) {
    #expect(CheckpointScheduler(loopCount: count).bytesMax == megabytes << 20)
  }

  @Test("many small logs leave a quarter of the limit to the others")
  func amongSmall() {
    let small = [Int](repeating: CheckpointScheduler.bytesWorthIt - 1, count: 1000)
    var (few, more) = (pace([15 << 20, 10 << 20] + small), pace([15 << 20, 11 << 20] + small))
    #expect(few.choose().isEmpty)
    #expect(more.choose() == [place(0)])
  }

  @Test(
    "in groups that are either small or large",
    arguments: [(0, []), (3, [1, 1, 1]), (19, [5, 5, 5, 4]), (30, [25, 5]), (120, [30, 30, 30, 30])])
  func groups(count: Int, sizes: [Int]) {
    let logs = (0..<count).map(place)
    let groups = CheckpointScheduler.groups(of: logs, countMax: 4)
    #expect(groups.map(\.count) == sizes && Array(groups.joined()) == logs)
  }

  @Test("as the logs are now, not as they were")
  func changes() {
    var pace = pace([60 << 20, 50 << 20])
    #expect(pace.choose() == [place(0)])
    pace.note(place(0), 0, before: 60 << 20)
    #expect(pace.choose().isEmpty)
    pace.note(place(1), 120 << 20, before: 50 << 20)
    #expect(pace.choose() == [place(1)])
    pace.note(place(1), 1, before: 120 << 20)
    #expect(pace.bytes == 1)
    #expect(pace.choose().isEmpty)
  }
}
