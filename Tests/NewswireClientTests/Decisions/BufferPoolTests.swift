import Bytes
import Testing

@testable import NewswireClient

@Suite("A producer's buffers")
struct BufferPoolTests {
  private let pool = BufferPool(bytesMax: 64 << 20)

  /// Takes `count` buffers at once, gives them back, and returns where they were.
  @discardableResult
  private func burst(_ count: Int, of bytes: Int = 1 << 20) throws -> Set<UnsafeMutableRawPointer> {
    let buffers = try (0..<count).map { _ in try #require(pool.allocate(bytes)) }
    return Set(buffers.map(\.base))
  }

  @Test("a burst that fills the pool uses the memory of the one before")
  func usedAgain() throws {
    let first = try burst(64)
    #expect(pool.idleBytes == 64 << 20 && pool.outstandingBytes == 0)
    #expect(try burst(64) == first)
  }

  @Test("an empty pool grants a buffer that rounding takes beyond its limit, as nothing could make more room")
  func roundedBeyond() throws {
    let pool = BufferPool(bytesMax: (2 << 20) - 1)
    let buffer = try #require(pool.allocate((1 << 20) + 21))
    withExtendedLifetime(buffer) { #expect(pool.allocate(1) == nil) }
  }

  @Test("what has not been needed between two trims is freed")
  func trimmed() throws {
    try burst(10)
    #expect(pool.trim() && pool.idleBytes == 10 << 20)
    try burst(3)
    #expect(pool.trim() && pool.idleBytes == 3 << 20)
    #expect(!pool.trim() && pool.idleBytes == 0)
  }

  @Test("a buffer in use asks for another trim")
  func inUse() throws {
    let buffer = try #require(pool.allocate(1 << 20))
    #expect(pool.trim() && pool.trim())
    withExtendedLifetime(buffer) {}
  }

  @Test("idle buffers give way to those of another size")
  func otherSize() throws {
    try burst(64)
    try burst(8, of: 2 << 20)
    #expect(pool.idleBytes == 80 << 20)
    try burst(32, of: 2 << 20)
    #expect(pool.idleBytes == 64 << 20)
  }
}
