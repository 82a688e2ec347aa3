import Bytes

/// Outgoing plaintext, which is encrypted in one go. Belongs to a loop.
///
/// Small pieces are put together here, so that TLS records are full. Where a payload covers whole records, their place
/// stays empty, and they are encrypted from the payload's own memory.
final class StagingBuffer {
  static let byteCount = 512 << 10
  /// The plaintext of a full TLS record.
  static let recordBytes = 16 << 10

  let memory = UnsafeMutableRawBufferPointer.allocate(byteCount: byteCount, alignment: 4096)
  /// What belongs in the empty places, in order.
  private var borrowed: [(position: Int, bytes: ByteSlice)] = []

  deinit { memory.deallocate() }

  /// Puts `bytes` at `target`, which lies in the buffer after everything put there before.
  func put(_ bytes: ByteSlice, at target: UnsafeMutableRawPointer) {
    let position = target - memory.baseAddress!
    let start = -position & (Self.recordBytes - 1)
    let end = bytes.count - (position + bytes.count) % Self.recordBytes
    guard start < end else { return bytes.copy(to: target) }
    bytes[0..<start].copy(to: target)
    borrowed.append((position + start, bytes[start..<end]))
    bytes[end..<bytes.count].copy(to: target + end)
  }

  /// Forgets what has been put from `position` on.
  func giveBack(from position: Int) { borrowed.removeAll { $0.position >= position } }

  /// Passes the first `count` bytes to `body`, piece by piece, and empties the buffer. Returns false as soon as `body`
  /// does.
  func drain(_ count: Int, _ body: (UnsafeRawBufferPointer) -> Bool) -> Bool {
    defer { giveBack(from: 0) }
    var done = 0
    for (position, bytes) in borrowed {
      guard body(UnsafeRawBufferPointer(rebasing: memory[done..<position])), bytes.withUnsafeBytes(body) else {
        return false
      }
      done = position + bytes.count
    }
    return body(UnsafeRawBufferPointer(rebasing: memory[done..<count]))
  }
}
