import Bytes
import Synchronization
import Testing

@testable import NewswireClient

@Suite("What waits to be read")
struct RecordQueueTests {
  private let a = TopicPartition("t", 0)
  private let b = TopicPartition("t", 1)

  private func batch(
    _ partition: TopicPartition, _ range: Range<Int64>, bytes: Int = 100, progress: PartitionProgress? = nil,
    leaderEpoch: Int32 = 0
  ) -> ConsumedBatch {
    ConsumedBatch(
      partition: partition, firstOffset: range.lowerBound, nextOffset: range.upperBound, highWatermark: 0,
      leaderEpoch: leaderEpoch, timestampMin: nil, bytes: ByteSlice(Array(repeating: 0, count: bytes)),
      progress: progress)
  }

  @Test("records that took the offsets of lost ones do not count as processed")
  func rewound() async throws {
    let (queue, progress) = (RecordQueue(bytesMax: 1000) {}, PartitionProgress())
    _ = queue.append(batch(a, 90..<100, progress: progress))
    _ = queue.append(batch(a, 50..<60, progress: progress, leaderEpoch: 1))
    queue.finish()
    queue.skip(a, before: 96, leaderEpoch: 0)
    #expect(try await queue.next()?.firstOffset == 96)
    progress.advance(to: 100, leaderEpoch: 0)
    #expect(try await queue.next()?.firstOffset == 50)
    queue.readerLeft()
    #expect(try await queue.next()?.firstOffset == 50)
  }

  @Test("what was put in comes out, then the end")
  func order() async throws {
    let queue = RecordQueue(bytesMax: 2000) {}
    #expect(queue.append(batch(a, 0..<2)) == false)
    #expect(queue.append(batch(b, 5..<9)) == false)
    queue.finish()
    #expect(queue.append(batch(b, 9..<10)), "nobody would read more")
    #expect(try await queue.next()?.nextOffset == 2)
    #expect(try await queue.next()?.nextOffset == 9)
    #expect(try await queue.next() == nil)
  }

  @Test(
    "a full queue says so, and says once when half of it is gone; tiny batches count for more than their size",
    arguments: [(1000, 4000), (100, 2048)])
  func fullness(bytes: Int, bytesMax: Int) async throws {
    let rooms = Atomic(0)
    let queue = RecordQueue(bytesMax: bytesMax) { rooms.add(1, ordering: .relaxed) }
    for offset in Int64(0)..<3 { #expect(queue.append(batch(a, offset..<offset + 1, bytes: bytes)) == false) }
    #expect(queue.append(batch(a, 3..<4, bytes: bytes)) == true)
    _ = try await queue.next()
    #expect(rooms.load(ordering: .relaxed) == 0)
    _ = try await queue.next()
    _ = try await queue.next()
    #expect(rooms.load(ordering: .relaxed) == 1)
  }

  @Test("a withdrawn partition is let go when the reader comes back for more")
  func withdrawal() async throws {
    let done = Atomic(0)
    let queue = RecordQueue(bytesMax: 1000) {}
    _ = queue.append(batch(a, 0..<1))
    _ = queue.append(batch(a, 1..<2))
    _ = queue.append(batch(b, 0..<7))
    #expect(try await queue.next()?.partition == a)
    queue.withdraw([a]) { done.add(1, ordering: .relaxed) }
    queue.withdraw([b]) { done.add(10, ordering: .relaxed) }
    #expect(done.load(ordering: .relaxed) == 10)
    _ = queue.append(batch(b, 7..<8))
    #expect(try await queue.next()?.nextOffset == 8)
    #expect(done.load(ordering: .relaxed) == 11)
  }

  @Test("a withdrawal that makes room lets the brokers send again")
  func withdrawalMakesRoom() {
    let rooms = Atomic(0)
    let queue = RecordQueue(bytesMax: 100) { rooms.add(1, ordering: .relaxed) }
    #expect(queue.append(batch(a, 0..<1)) == true)
    queue.withdraw([a]) {}
    #expect(rooms.load(ordering: .relaxed) == 1)
  }

  private final class Reader {}

  @Test("what a reader has not dealt with comes first when it has gone")
  func readerLeft() async throws {
    let queue = RecordQueue(bytesMax: 1000) {}
    let progress = PartitionProgress()
    _ = queue.append(batch(a, 0..<5, progress: progress))
    _ = queue.append(batch(b, 0..<1))
    let (first, second) = (Reader(), Reader())
    #expect(try await queue.next(for: ObjectIdentifier(first))?.firstOffset == 0)
    progress.advance(to: 3, leaderEpoch: 0)
    queue.readerLeft(ObjectIdentifier(second))
    queue.readerLeft(ObjectIdentifier(first))
    #expect(try await queue.next(for: ObjectIdentifier(second))?.firstOffset == 3)
    #expect(try await queue.next(for: ObjectIdentifier(second))?.partition == b)
  }

  @Test("another reader gets it while the one before is still there, and nobody gets it twice")
  func readersMeet() async throws {
    let queue = RecordQueue(bytesMax: 1000) {}
    _ = queue.append(batch(a, 0..<5, progress: PartitionProgress()))
    let (first, second) = (Reader(), Reader())
    #expect(try await queue.next(for: ObjectIdentifier(first))?.partition == a)
    #expect(try await queue.next(for: ObjectIdentifier(second))?.partition == a)
    queue.readerLeft(ObjectIdentifier(first))
    queue.finish()
    #expect(try await queue.next(for: ObjectIdentifier(second)) == nil)
    withExtendedLifetime((first, second)) {}
  }

  @Test("nothing comes again of a partition that was taken away")
  func revoked() async throws {
    let queue = RecordQueue(bytesMax: 1000) {}
    let progress = PartitionProgress()
    _ = queue.append(batch(a, 0..<5, progress: progress))
    #expect(try await queue.next()?.partition == a)
    progress.revoke()
    queue.readerLeft()
    queue.finish()
    #expect(try await queue.next() == nil)
  }

  @Test("an error comes after what was there before")
  func failure() async throws {
    let queue = RecordQueue(bytesMax: 1000) {}
    _ = queue.append(batch(a, 0..<5))
    queue.finish(error(.dataCorrupt))
    #expect(try await queue.next() != nil)
    let thrown = await #expect(throws: NewswireError.self) { try await queue.next() }
    #expect(thrown?.reason == .dataCorrupt)
  }
}
