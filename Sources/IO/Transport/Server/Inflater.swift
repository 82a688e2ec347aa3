import Bytes
import Model
import Runtime

/// Decompresses the messages that would hold up a loop. Belongs to that loop.
///
/// Four kilobytes can expand to 4 MiB. Messages are opened one at a time, so that those that wait stay small.
final class Inflater {
  /// A message, and who waits for it.
  struct Job {
    let message: ByteSlice
    let bytesMax: Int
    /// False once the call has ended.
    let isWanted: () -> Bool
    let completion: (Result<ByteSlice, Status>) -> Void
  }

  private let loop: EventLoop
  /// The first one is being opened.
  private var jobs: [Job] = []

  init(_ loop: EventLoop) { self.loop = loop }

  /// Decompresses a message at once. Returns nil if it holds too much for that.
  static func quickly(_ message: ByteSlice, bytesMax: Int) throws(Status) -> ByteSlice? {
    let quickBytes = min(max(16 * message.count, 1 << 10), 128 << 10)
    do { return try GzipCodec.decompress(message, bytesMax: min(quickBytes, bytesMax)) } catch {
      guard error.code == .resourceExhausted, quickBytes < bytesMax else { throw error }
      return nil
    }
  }

  /// Decompresses a message on another thread.
  func append(_ job: Job) {
    jobs.append(job)
    if jobs.count == 1 { beginNext() }
  }

  private func beginNext() {
    jobs.removeFirst(jobs.prefix { !$0.isWanted() }.count)
    guard let job = jobs.first else { return }
    besideLoop(loop) { [message = job.message, bytesMax = job.bytesMax] in
      Result { () throws(Status) in try GzipCodec.decompress(message, bytesMax: bytesMax) }
    } completion: { [self] result in
      jobs.removeFirst()
      beginNext()
      if job.isWanted() { job.completion(result) }
    }
  }
}
