/// Carves small buffers out of larger chunks to save allocations. Belongs to one thread.
///
/// A buffer keeps its whole chunk alive, so use this only for short-lived data.
public final class ChunkAllocator {
  private let chunkBytes: Int
  private var chunk: ByteStorage?
  private var used = 0
  private var chunks = Spares<ByteStorage>(countMax: 16)

  /// Creates an allocator with chunks of `chunkBytes`.
  public init(chunkBytes: Int = 16 << 10) {
    self.chunkBytes = chunkBytes
  }

  /// Uninitialized room for `count` bytes. Must be written before a slice of it is handed out.
  public func room(for count: Int) -> (storage: ByteStorage, offset: Int) {
    guard count <= chunkBytes / 8 else { return (ByteStorage(capacity: count), 0) }
    if let chunk, used + count <= chunkBytes {
      defer { used += count }
      return (chunk, used)
    }
    used = count
    chunk = nil
    let next = chunks.take(or: ByteStorage(capacity: chunkBytes))
    chunk = next
    return (next, 0)
  }

  /// Frees the memory that no buffer refers to.
  public func rest() {
    chunk = nil
    chunks.removeAll()
  }
}
