/// Blocks of memory that wait to be used again, by size class. Reuse avoids a page fault for every 4 KiB of fresh memory.
///
/// The block that was kept last is taken first, because it is the most likely to be in the processor's cache.
public struct IdleMemory: ~Copyable, Sendable {
  /// Allocated memory to which nothing else refers, so that any thread may have it.
  public struct Block: @unchecked Sendable {
    /// The first byte.
    public let base: UnsafeMutableRawPointer

    /// Takes over the memory at `base`.
    public init(_ base: UnsafeMutableRawPointer) { self.base = base }
  }

  private struct List {
    var blocks: [Block] = []
    var blockBytes = 0
    /// How many at the bottom have not been needed since the last `trim`.
    var unneededCount = 0
  }

  /// Indexed by the binary logarithm of the size.
  private var lists: [List] = []
  /// The size of all blocks.
  public private(set) var byteCount = 0

  /// Creates an empty pool.
  public init() {}

  deinit { for list in lists { for block in list.blocks { block.base.deallocate() } } }

  /// Takes a block that was kept with this size; nil if there is none.
  public mutating func take(_ bytes: Int) -> Block? {
    let index = Self.index(bytes)
    guard index < lists.count, let block = lists[index].blocks.popLast() else { return nil }
    lists[index].unneededCount = min(lists[index].unneededCount, lists[index].blocks.count)
    byteCount -= bytes
    return block
  }

  /// Takes over a block. Between two powers of two, only one size may be used.
  public mutating func keep(_ block: Block, _ bytes: Int) {
    let index = Self.index(bytes)
    while lists.count <= index { lists.append(List()) }
    lists[index].blocks.append(block)
    lists[index].blockBytes = bytes
    byteCount += bytes
  }

  /// Frees the blocks that have not been needed since the last call.
  public mutating func trim() {
    for index in lists.indices {
      let count = lists[index].unneededCount
      for block in lists[index].blocks[..<count] { block.base.deallocate() }
      lists[index].blocks.removeFirst(count)
      lists[index].unneededCount = lists[index].blocks.count
      byteCount -= count * lists[index].blockBytes
    }
  }

  private static func index(_ bytes: Int) -> Int { Int.bitWidth - 1 - bytes.leadingZeroBitCount }
}
