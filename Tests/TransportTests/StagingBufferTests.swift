import Bytes
import Testing

@testable import Transport

@Suite("The buffer for outgoing plaintext")
struct StagingBufferTests {
  private static let record = 16 << 10
  private let staging = StagingBuffer()

  private func put(_ count: Int, at position: Int) -> [UInt8] {
    let bytes = (0..<count).map { UInt8(truncatingIfNeeded: ($0 + position) / 3) }
    staging.put(ByteSlice(bytes), at: staging.memory.baseAddress! + position)
    return bytes
  }

  private func drain(_ count: Int) -> [[UInt8]] {
    var pieces: [[UInt8]] = []
    _ = staging.drain(count) {
      if !$0.isEmpty { pieces.append(Array($0)) }
      return true
    }
    return pieces
  }

  @Test(
    "borrows whole records of a payload, and copies the rest",
    arguments: [
      (9, 100, [109]), (9, record, [record + 9]), (0, record, [record]), (9, 2 * record - 9, [record, record]),
      (9, 3 * record, [record, 2 * record, 9]),
    ])
  func pieces(before: Int, count: Int, sizes: [Int]) {
    let wanted = put(before, at: 0) + put(count, at: before)
    let pieces = drain(before + count)
    #expect(pieces.map(\.count) == sizes)
    #expect(Array(pieces.joined()) == wanted)
  }

  @Test("forgets a frame that could not be finished")
  func givenBack() {
    let kept = put(Self.record + 5, at: 0)
    _ = put(3 * Self.record, at: kept.count)
    staging.giveBack(from: kept.count)
    let wanted = kept + put(20, at: kept.count)
    #expect(Array(drain(wanted.count).joined()) == wanted)
  }

  @Test("is empty after a failure")
  func failure() {
    _ = put(2 * Self.record, at: 0)
    let isSent = staging.drain(2 * Self.record) { _ in false }
    #expect(!isSent)
    let wanted = put(7, at: 0)
    #expect(drain(7) == [wanted])
  }
}
