internal import Model
internal import Runtime

/// Processes numbered records when they are due, on a dedicated thread.
struct PacedThread: Sendable {
  let thread: EventLoop
  let pace: Pace
  /// The time after which no more records are processed.
  let end: Instant
  /// The time between checks for cancellation.
  private static let step = Duration.milliseconds(200)
  /// A rate may be far beyond what the thread can do, and the time must not run out unnoticed.
  private static let perStepMax: Int64 = 10_000

  /// Runs `body` for each record. If it returns false because it would have to wait, runs `otherwise`, which may wait.
  /// Returns how many records it has got to.
  @discardableResult
  func run(
    _ records: Int64, body: @escaping @Sendable (Int64) throws -> Bool,
    otherwise: @escaping @Sendable (Int64) async throws -> Void
  ) async throws -> Int64 {
    let perStep = min(max(1, pace.count(dueBefore: pace.began + Self.step)), Self.perStepMax)
    var next: Int64 = 0
    while next < records, monotonicNow() < end {
      try Task.checkCancellation()
      let end = min(records, next + perStep)
      let start = next
      next = try await LoopBound((), on: thread).run { [pace] _ in
        Pace.reduceTimerSlack()
        for number in start..<end {
          pace.wait(for: number)
          if try !body(number) { return number }
        }
        return end
      }
      if next < end {
        try await otherwise(next)
        next += 1
      }
    }
    return next
  }
}
