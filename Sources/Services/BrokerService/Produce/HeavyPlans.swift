internal import Model
internal import Runtime

/// Plans a lane's costly produce requests beside its loop, a few at a time. Belongs to the loop.
///
/// A few kilobytes can take a tenth of a second to decompress, and stay 64 MiB if the topic stores them uncompressed. So
/// a request that nobody waits for any more is skipped, and what requests have grown by is limited.
final class HeavyPlans {
  typealias Plan = Result<[PartitionWrite], Refusal>

  private struct Job {
    let mayGrow: Bool
    let isWanted: () -> Bool
    let work: @Sendable () -> Plan
    let completion: (Plan) -> Void
  }

  private static let runningMax = 4
  private static let grownBytesMax = 128 << 20

  private let loop: EventLoop
  private var waiting: ArraySlice<Job> = []
  private var runningCount = 0
  private var isStarting = false
  /// By how much unanswered requests are larger than they were when they were received.
  var grownBytes = 0

  init(on loop: EventLoop) { self.loop = loop }

  /// Runs `work` in its turn. `completion` gets a refusal instead if it is no longer wanted, or if it `mayGrow` and
  /// there is no room.
  func add(
    mayGrow: Bool, isWanted: @escaping () -> Bool, _ work: @escaping @Sendable () -> Plan,
    completion: @escaping (Plan) -> Void
  ) {
    waiting.append(Job(mayGrow: mayGrow, isWanted: isWanted, work: work, completion: completion))
    runNext()
  }

  private func runNext() {
    // A refusal lets its stream add the next request. With thousands of streams, that must not recurse.
    guard !isStarting else { return }
    isStarting = true
    defer { isStarting = false }
    while runningCount < Self.runningMax, let job = waiting.popFirst() {
      // A slice keeps what it has been cut from.
      if waiting.startIndex > waiting.count { waiting = ArraySlice(Array(waiting)) }
      if let refusal = objection(to: job) {
        job.completion(.failure(refusal))
        continue
      }
      runningCount += 1
      besideLoop(loop, job.work) { [self] plan in
        job.completion(plan)
        runningCount -= 1
        runNext()
      }
    }
  }

  private func objection(to job: Job) -> Refusal? {
    guard job.isWanted() else { return Refusal(.deadlineExceeded, "the request was given up before it was checked") }
    guard job.mayGrow, grownBytes > Self.grownBytesMax else { return nil }
    return Refusal(.resourceExhausted, "\(grownBytes) bytes of decompressed records are waiting to be written")
  }
}
