import Model
import Testing

@testable import CoordinatorService

@Suite("The records that the coordinator keeps for nodes that are behind")
struct CommittedTailTests {
  /// The offsets that are kept after `batches` of `count` records of `bytes` each.
  private func kept(batches: Int, of count: Int, bytes: Int) -> Range<Int> {
    var tail = CommittedTail()
    let batch = Array(repeating: [UInt8](repeating: 0, count: bytes), count: count)
    for number in 0..<batches { tail.append(batch, at: MetadataOffset(Int64(number * count))) }
    let end = batches * count
    return end - (0..<end).count { tail.records(from: MetadataOffset(Int64($0)), limit: 1) != nil }..<end
  }

  @Test("small records are limited by their number")
  func many() {
    #expect(kept(batches: 39, of: 1000, bytes: 10) == 0..<39_000)
    #expect(kept(batches: 40, of: 1000, bytes: 10) == 20_000..<40_000)
  }

  @Test("large records are limited by their size")
  func large() {
    #expect(kept(batches: 127, of: 1, bytes: 256 << 10) == 0..<127)
    #expect(kept(batches: 128, of: 1, bytes: 256 << 10) == 64..<128)
  }

  @Test("the latest commit is kept whole, whatever its size")
  func whole() {
    #expect(kept(batches: 2, of: 50_000, bytes: 10) == 50_000..<100_000)
    #expect(kept(batches: 2, of: 200, bytes: 256 << 10) == 200..<400)
  }
}
