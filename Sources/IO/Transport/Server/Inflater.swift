import Bytes
import Model
import Runtime

/// Decompresses the messages that would hold up a loop. Belongs to that loop.
///
/// Four kilobytes can expand to 4 MiB. Messages are opened one at a time, so that those that wait stay small.
final class Inflater {
  /// Larger messages can take milliseconds, even if they hold nothing.
  private static let quickBytesMax = 4 << 10

  private let loop: EventLoop
  private let turns = Turns(atOnce: 1)

  init(_ loop: EventLoop) { self.loop = loop }

  /// Decompresses a message at once. Returns nil if that could take too long.
  static func quickly(_ message: ByteSlice, bytesMax: Int) throws(Status) -> ByteSlice? {
    guard message.count <= quickBytesMax else { return nil }
    let quickBytes = max(16 * message.count, 1 << 10)
    do { return try GzipCodec.decompress(message, bytesMax: min(quickBytes, bytesMax)) } catch {
      guard error.code == .resourceExhausted, quickBytes < bytesMax else { throw error }
      return nil
    }
  }

  /// Decompresses a message on another thread. Does not call `completion` once the result is no longer wanted.
  func inTurn(
    _ message: ByteSlice, bytesMax: Int, isWanted: @escaping () -> Bool,
    completion: @escaping (Result<ByteSlice, Status>) -> Void
  ) {
    turns.add { [loop] done in
      guard isWanted() else { return done() }
      runOffLoop(loop) {
        Result { () throws(Status) in try GzipCodec.decompress(message, bytesMax: bytesMax) }
      } completion: { result in
        done()
        if isWanted() { completion(result) }
      }
    }
  }
}
