import Model
import Testing

@testable import DiskIO

@Suite("Whole blocks for direct I/O")
struct AlignedMemoryTests {
  private static let block = 4096

  /// Makes blocks of these ranges of an aligned buffer, and checks them. Returns how many bytes were copied.
  private func copied(_ ranges: [Range<Int>]) -> Int {
    let source = UnsafeMutableRawBufferPointer.allocate(byteCount: 32 * Self.block, alignment: Self.block)
    defer { source.deallocate() }
    for index in source.indices { source[index] = UInt8(index % 251) }
    var parts = WriteParts()
    for range in ranges { parts.append(UnsafeRawBufferPointer(rebasing: source[range])) }
    let (total, memory) = (parts.count, AlignedMemory())
    defer { withExtendedLifetime(memory) {} }
    var blocks = memory.blocks(total / Self.block * Self.block, from: &parts)
    var (all, copied) = ([UInt8](), 0)
    while let bytes = blocks.take(.max) {
      #expect(Int(bitPattern: bytes.baseAddress).isMultiple(of: Self.block) && bytes.count.isMultiple(of: Self.block))
      all += bytes
      if !(0..<source.count).contains(bytes.baseAddress! - UnsafeRawPointer(source.baseAddress!)) {
        copied += bytes.count
      }
    }
    #expect(parts.count == total % Self.block)
    #expect(all == ranges.flatMap { source[$0] }.dropLast(parts.count))
    return copied
  }

  @Test("what lies in memory as it will in the file is not copied, except for a block in which two parts meet")
  func aligned() {
    #expect(copied([0..<3 * Self.block]) == 0)
    #expect(copied([0..<2 * Self.block + 100, 8 * Self.block + 100..<12 * Self.block + 7]) == Self.block)
  }

  @Test("everything else is copied")
  func misaligned() {
    #expect(copied([1..<3 * Self.block + 1]) == 3 * Self.block)
  }

  @Test("any parts give the same bytes, in whole and aligned blocks", arguments: 1...40 as ClosedRange<UInt64>)
  func anyParts(seed: UInt64) {
    var random = Seeded(seed)
    var position = 0
    let ranges = (0..<8).map { _ in
      let offset = Bool.random(using: &random) ? position % Self.block : .random(in: 0..<Self.block, using: &random)
      let start = Int.random(in: 0..<20, using: &random) * Self.block + offset
      let count = Int.random(in: 0...(Bool.random(using: &random) ? 100 : 3 * Self.block), using: &random)
      position += count
      return start..<start + count
    }
    #expect(copied(ranges) <= position)
  }
}
