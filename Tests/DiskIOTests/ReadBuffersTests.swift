import Bytes
import Model
import Testing

@testable import DiskIO

@Suite("The memory from which batches are sent")
struct ReadBuffersTests {
  @Test("small reads share a buffer, without what they have not used")
  func sharing() throws {
    let buffers = ReadBuffers(countMax: 2)
    let first = try #require(buffers.take(1000...Int.max))
    #expect(first.count == ReadBuffers.bufferBytes)
    buffers.shrink(first, to: 300)
    let second = try #require(buffers.take(1000...1000))
    #expect(second.storage === first.storage && second.offset == 300)
  }

  @Test("a read of unknown size gets the end of a buffer only if no other has room for a full batch")
  func unknownSize() throws {
    let buffers = ReadBuffers(countMax: 2)
    let most = ReadBuffers.bufferBytes - 200_000
    let first = try #require(buffers.take(most...most))
    let second = try #require(buffers.take(65_536...Int.max))
    #expect(second.count == ReadBuffers.bufferBytes)
    #expect(buffers.take(65_536...Int.max)?.count == 200_000)
    withExtendedLifetime((first, second)) {}
  }

  @Test("a buffer counts for as long as a reader holds any of it")
  func holding() {
    let buffers = ReadBuffers(countMax: 1)
    let whole = ReadBuffers.bufferBytes
    withExtendedLifetime(buffers.take(1...1)) {
      buffers.rest()
      #expect(buffers.take(whole...whole) == nil)
    }
    #expect(buffers.take(whole + 1...whole + 1) == nil)
    #expect(buffers.take(whole...whole)?.count == whole)
  }

  @Test("no byte is given to two readers at once")
  func disjoint() {
    let buffers = ReadBuffers(countMax: 3)
    var random = Seeded(1)
    var held: [ByteSlice] = []
    var takenCount = 0
    for _ in 0..<10_000 {
      let bytes = 1 << Int.random(in: 10...21, using: &random)
      if let room = buffers.take(bytes...2 * bytes) {
        let neighbours = held.filter { $0.storage === room.storage }.map { $0.offset..<$0.offset + $0.count }
        #expect(room.count >= bytes && !neighbours.contains { $0.overlaps(room.offset..<room.offset + room.count) })
        held.append(room)
        takenCount += 1
      }
      guard let index = held.indices.randomElement(using: &random) else { continue }
      buffers.shrink(held[index], to: held[index].count / 2)
      held[index] = held[index][0..<held[index].count / 2]
      if held.count > 5 { held.remove(at: index) }
    }
    #expect(takenCount > 5000)
  }

  @Test(
    "more than two loops divide the memory for readers, down to a minimum",
    arguments: [(1, [16, 4, 6]), (2, [16, 4, 6]), (4, [8, 2, 3]), (8, [4, 2, 2]), (64, [4, 2, 2])])
  func shares(loopCount: Int, expected: [Int]) {
    let share = ReadersShare(loopCount: loopCount)
    #expect([share.tailBytes >> 20, share.newBuffers, share.oldBuffers] == expected)
  }
}
