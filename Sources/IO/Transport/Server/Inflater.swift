import Bytes
import Model
import Runtime

/// Decompresses the messages that would hold up a loop. Belongs to that loop.
///
/// Four kilobytes can expand to 4 MiB. Messages are opened one at a time, so that those that wait stay small, and
/// connections take turns.
final class Inflater {
  /// A message that is to be decompressed.
  final class Job {
    fileprivate var message: ByteSlice?
    fileprivate var completion: ((Result<ByteSlice, Status>) -> Void)?

    fileprivate init(_ message: ByteSlice, _ completion: @escaping (Result<ByteSlice, Status>) -> Void) {
      self.message = message
      self.completion = completion
    }

    fileprivate var isWaiting: Bool { message != nil }
  }

  /// Larger messages can take milliseconds, even if they hold nothing.
  private static let quickBytesMax = 4 << 10
  private static let busyBytes = 4 << 20

  private let loop: EventLoop
  private let turns = Turns(atOnce: 1)
  private var waitingBytes = 0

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

  /// Decompresses a message on another thread, after the earlier ones in its connection's `line`.
  func add(
    _ message: ByteSlice, bytesMax: Int, to line: Turns, completion: @escaping (Result<ByteSlice, Status>) -> Void
  ) -> Job {
    let job = Job(message, completion)
    waitingBytes += message.count
    line.add(if: { job.isWaiting }) { [self] leaveLine in
      turns.add { [self] endTurn in
        run(job, bytesMax: bytesMax) {
          endTurn()
          leaveLine()
        }
      }
    }
    return job
  }

  /// Frees the job's message at once. Its completion is not called any more.
  func cancel(_ job: Job) {
    _ = takeMessage(of: job)
    job.completion = nil
  }

  /// Lets the job's caller wait before it sends more, if there is enough to do. Messages arrive far faster than they
  /// are decompressed.
  func slowDown(_ context: CallContext, for job: Job) {
    context.pauseWhileMemoryIsShort { job.isWaiting }
    if isBusy { context.pauseConnection { [self] in isBusy && job.isWaiting } }
  }

  private var isBusy: Bool { waitingBytes >= Self.busyBytes }

  private func run(_ job: Job, bytesMax: Int, then done: @escaping () -> Void) {
    guard let message = takeMessage(of: job) else { return done() }
    runOffLoop(loop) {
      Result { () throws(Status) in try GzipCodec.decompress(message, bytesMax: bytesMax) }
    } completion: { result in
      done()
      job.completion.take()?(result)
    }
  }

  private func takeMessage(of job: Job) -> ByteSlice? {
    waitingBytes -= job.message?.count ?? 0
    return job.message.take()
  }
}
