internal import Glibc
internal import SegmentedLog

/// A buffer of whole blocks for direct I/O. Belongs to one thread.
///
/// Data that nobody is about to read should bypass the page cache. There it costs a copy, displaces data that is read,
/// and on a virtual machine, which gets its memory from the host page by page, takes more time than everything else.
final class AlignedMemory {
  /// The size of the buffer.
  let byteCount: Int
  private static let blockBytes = 4096
  /// Direct I/O is not worth it for fewer bytes.
  private static let bytesMin = 64 << 10
  /// Allocated on first use.
  private var memory: UnsafeMutableRawBufferPointer?

  init() { byteCount = 1 << 20 }

  /// Just enough to read `count` bytes, a number of whole blocks, from any position.
  init(forReading count: Int) { byteCount = count + Self.blockBytes }

  deinit { memory?.deallocate() }

  /// The whole blocks between two positions in a file; nil if direct I/O is not worth it.
  static func blocks(from start: Int, to end: Int) -> Range<Int>? {
    let first = (start + blockBytes - 1) / blockBytes * blockBytes
    let last = end / blockBytes * blockBytes
    return last - first >= bytesMin ? first..<last : nil
  }

  /// The whole blocks that contain the bytes from `position` on, up to `bytesMax`.
  static func blocks(around position: Int, count: Int, bytesMax: Int) -> Range<Int> {
    let first = position / blockBytes * blockBytes
    let last = (position + count + blockBytes - 1) / blockBytes * blockBytes
    return first..<min(last, first + bytesMax)
  }

  /// The first `count` bytes of the buffer.
  func room(_ count: Int) -> UnsafeMutableRawBufferPointer {
    let memory = memory ?? .allocate(byteCount: byteCount, alignment: Self.blockBytes)
    self.memory = memory
    return UnsafeMutableRawBufferPointer(rebasing: memory[..<count])
  }

  /// Takes the next `count` bytes of `parts` as whole blocks. Those that are aligned in memory stay where they are; the
  /// others are put together in the buffer.
  func blocks(_ count: Int, from parts: inout WriteParts) -> WriteParts {
    var free = room(count)
    var blocks = WriteParts()
    func copy(_ bytes: Slice<UnsafeRawBufferPointer>) {
      free.copyMemory(from: UnsafeRawBufferPointer(rebasing: bytes))
      blocks.append(UnsafeRawBufferPointer(rebasing: free[..<bytes.count]))
      free = UnsafeMutableRawBufferPointer(rebasing: free[bytes.count...])
    }
    while let bytes = parts.take(count - blocks.count) {
      let start = min(-blocks.count & (Self.blockBytes - 1), bytes.count)
      let isAligned = (Int(bitPattern: bytes.baseAddress) + start).isMultiple(of: Self.blockBytes)
      let end = isAligned ? start + (bytes.count - start) / Self.blockBytes * Self.blockBytes : start
      copy(bytes[..<start])
      blocks.append(UnsafeRawBufferPointer(rebasing: bytes[start..<end]))
      copy(bytes[end...])
    }
    return blocks
  }
}

extension LogFailure {
  /// True if direct I/O has failed because the file system has none, or needs other blocks.
  var refusesDirectIO: Bool { if case .disk(_, _, EINVAL, _) = self { true } else { false } }
}
