import Testing

@testable import NewswireClient

@Suite("The partition of records without a key")
struct StickyPartitionerTests {
  /// A deterministic generator.
  private struct Numbers: RandomNumberGenerator {
    var state: UInt64 = 1
    mutating func next() -> UInt64 {
      state = state &* 6_364_136_223_846_793_005 &+ 1_442_695_040_888_963_407
      return state
    }
  }

  @Test("a partition gets a batch's worth of records, then another one does")
  func sticky() throws {
    var partitioner = StickyPartitioner()
    var numbers = Numbers()
    partitioner.update(available: [2, 5, 7])
    var before: Int32?
    for _ in 0..<100 {
      let chosen = try #require(partitioner.partition(forBytes: 30, batchBytes: 100, turnBytes: 0, using: &numbers))
      #expect(chosen != before)
      for _ in 0..<2 {
        #expect(partitioner.partition(forBytes: 30, batchBytes: 100, turnBytes: 0, using: &numbers) == chosen)
      }
      before = chosen
    }
  }

  @Test("all partitions get about as much")
  func even() throws {
    var partitioner = StickyPartitioner()
    var numbers = Numbers()
    partitioner.update(available: Array(0..<10))
    var counts = [Int](repeating: 0, count: 10)
    for _ in 0..<10_000 {
      counts[Int(try #require(partitioner.partition(forBytes: 1, batchBytes: 1, turnBytes: 0, using: &numbers)))] += 1
    }
    #expect(counts.allSatisfy { (850...1150).contains($0) }, "\(counts)")
  }

  @Test("partitions take turns, also when the list of available ones changes")
  func inTurn() {
    var partitioner = StickyPartitioner()
    var numbers = Numbers()
    partitioner.update(available: [5])
    #expect(partitioner.partition(forBytes: 1, batchBytes: 2, turnBytes: 0, using: &numbers) == 5)
    partitioner.update(available: [2, 3, 5, 7])
    #expect(
      (0..<5).map { _ in partitioner.partition(forBytes: 1, batchBytes: 1, turnBytes: 0, using: &numbers) } == [
        5, 7, 2, 3, 5,
      ])
  }

  /// The number of records in each turn, for four partitions, batches of 100 bytes and turns of up to 400.
  private func turns(ofRecords count: Int, bytes: Int) -> [Int] {
    var (partitioner, numbers) = (StickyPartitioner(), Numbers())
    partitioner.update(available: [0, 1, 2, 3])
    var (turns, before) = ([Int](), Int32?.none)
    for _ in 0..<count {
      let chosen = partitioner.partition(forBytes: bytes, batchBytes: 100, turnBytes: 400, using: &numbers)
      if exchange(&before, with: chosen) == chosen { turns[turns.count - 1] += 1 } else { turns.append(1) }
    }
    return turns
  }

  @Test("turns grow by whole batches up to their limit, once every partition has had one")
  func growing() {
    #expect(turns(ofRecords: 78, bytes: 30) == [3, 3, 3, 3, 6, 6, 9, 9, 12, 12, 12])
  }

  @Test("records that are larger than a batch count with their own size")
  func large() {
    #expect(turns(ofRecords: 12, bytes: 150) == [1, 1, 1, 1, 2, 2, 2, 2])
  }

  @Test("a long turn ends when its partition loses its leader")
  func leaderLost() {
    var (partitioner, numbers) = (StickyPartitioner(), Numbers())
    for partition in 0..<10 as Range<Int32> {
      partitioner.update(available: [partition])
      #expect(partitioner.partition(forBytes: 1, batchBytes: 1, turnBytes: 100, using: &numbers) == partition)
    }
  }

  @Test("the only partition gets everything, and none is chosen where there is none")
  func few() {
    var partitioner = StickyPartitioner()
    var numbers = Numbers()
    #expect(partitioner.partition(forBytes: 1, batchBytes: 1, turnBytes: 0, using: &numbers) == nil)
    partitioner.update(available: [3])
    for _ in 0..<3 { #expect(partitioner.partition(forBytes: 1, batchBytes: 1, turnBytes: 0, using: &numbers) == 3) }
    partitioner.update(available: [4])
    #expect(partitioner.partition(forBytes: 1, batchBytes: 1, turnBytes: 0, using: &numbers) == 4)
  }
}
