import CNghttp2
import Glibc

/// The memory allocator of an nghttp2 session. Keeps small blocks for reuse, in lists by size.
///
/// A call allocates seven blocks and frees all of them. With hundreds of calls in flight, that exceeds the C library's
/// per-thread cache. Belongs to the session's loop.
final class SessionMemory {
  /// The header before each block. Its size preserves the block's alignment.
  private struct Head {
    /// The list to which the block returns; 0 for none.
    var list: Int
    var next: UnsafeMutablePointer<Head>?
  }

  private struct Lists {
    /// The free lists: blocks of up to 32 bytes, 64 bytes, and so on.
    var first = InlineArray<9, UnsafeMutablePointer<Head>?>(repeating: nil)
    var bytes = 0
  }

  private static let step = 32
  private static let listsCount = 9
  /// The maximum amount of unused memory to keep.
  private static let bytesMax = 256 << 10
  /// Only the room for frames is this large.
  private static let frameBytesMin = 128 << 10

  private let lists: UnsafeMutablePointer<Lists>
  /// The allocator's functions. nghttp2 copies this struct.
  let functions: nghttp2_mem

  init() {
    lists = .allocate(capacity: 1)
    lists.initialize(to: Lists())
    functions = nghttp2_mem(
      mem_user_data: lists,
      malloc: { count, lists in SessionMemory.take(count, lists) },
      free: { piece, lists in SessionMemory.giveBack(piece, lists) },
      calloc: { count, size, lists in
        let (bytes, isTooLarge) = count.multipliedReportingOverflow(by: size)
        guard !isTooLarge, let piece = SessionMemory.take(bytes, lists) else { return nil }
        memset(piece, 0, bytes)
        return piece
      },
      realloc: { piece, count, lists in SessionMemory.resize(piece, count, lists) })
  }

  deinit {
    rest()
    lists.deinitialize(count: 1)
    lists.deallocate()
  }

  /// Frees the blocks that are kept for reuse.
  func rest() {
    for list in lists.pointee.first.indices {
      var next = lists.pointee.first[list]
      while let piece = next {
        next = piece.pointee.next
        free(piece)
      }
    }
    lists.pointee = Lists()
  }

  private static func take(_ count: Int, _ opaque: UnsafeMutableRawPointer?) -> UnsafeMutableRawPointer? {
    let list = max(1, (min(count, bytesMax) + step - 1) / step)
    guard list < listsCount else { return allocate(count, 0) }
    let lists = opaque.unsafelyUnwrapped.assumingMemoryBound(to: Lists.self)
    guard let kept = lists.pointee.first[list] else { return allocate(list * step, list) }
    lists.pointee.first[list] = kept.pointee.next
    lists.pointee.bytes -= list * step
    return UnsafeMutableRawPointer(kept + 1)
  }

  private static func allocate(_ count: Int, _ list: Int) -> UnsafeMutableRawPointer? {
    guard count <= .max - MemoryLayout<Head>.size, let memory = malloc(MemoryLayout<Head>.size + count) else {
      return nil
    }
    let head = memory.bindMemory(to: Head.self, capacity: 1)
    head.initialize(to: Head(list: list))
    // nghttp2 makes room for the largest DATA frame, but their contents never pass through it. Pages that an earlier
    // user of the block has touched would stay for as long as the connection does.
    if count >= frameBytesMin { MessageMemory.releasePages(at: head + 1, count: count) }
    return UnsafeMutableRawPointer(head + 1)
  }

  private static func giveBack(_ piece: UnsafeMutableRawPointer?, _ opaque: UnsafeMutableRawPointer?) {
    guard let piece else { return }
    let head = head(of: piece)
    let lists = opaque.unsafelyUnwrapped.assumingMemoryBound(to: Lists.self)
    let list = head.pointee.list
    guard list > 0, lists.pointee.bytes < bytesMax else { return free(head) }
    head.pointee.next = lists.pointee.first[list]
    lists.pointee.first[list] = head
    lists.pointee.bytes += list * step
  }

  private static func resize(
    _ piece: UnsafeMutableRawPointer?, _ count: Int, _ opaque: UnsafeMutableRawPointer?
  ) -> UnsafeMutableRawPointer? {
    guard let piece else { return take(count, opaque) }
    let old = head(of: piece)
    let list = old.pointee.list
    if list == 0, count > (listsCount - 1) * step, count <= .max - MemoryLayout<Head>.size {
      return realloc(old, MemoryLayout<Head>.size + count).map { $0 + MemoryLayout<Head>.size }
    }
    guard list == 0 || count > list * step else { return piece }
    guard let larger = take(count, opaque) else { return nil }
    larger.copyMemory(from: piece, byteCount: list == 0 ? count : list * step)
    giveBack(piece, opaque)
    return larger
  }

  private static func head(of piece: UnsafeMutableRawPointer) -> UnsafeMutablePointer<Head> {
    (piece - MemoryLayout<Head>.size).assumingMemoryBound(to: Head.self)
  }
}
