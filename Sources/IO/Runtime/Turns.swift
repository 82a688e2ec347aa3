internal import Model

/// Starts jobs in the order in which they were added, only a few at a time. Belongs to one loop.
public final class Turns {
  /// A job. It calls `done` once, at once or later.
  public typealias Job = (_ done: @escaping () -> Void) -> Void

  private var waiting = Queue<Job>()
  private var freeCount: Int
  private var isStarting = false

  /// Creates turns for `count` jobs at a time.
  public init(atOnce count: Int) { freeCount = count }

  /// The number of jobs that have not started.
  public var waitingCount: Int { waiting.count }

  /// Starts `job` in its turn, which may be now.
  public func add(_ job: @escaping Job) {
    waiting.append(job)
    startNext()
  }

  /// Runs `body` in its turn, which lasts until `loop` has run the jobs that are waiting after `body`.
  public func add(givingWayOn loop: EventLoop, _ body: @escaping () -> Void) {
    add { done in
      body()
      LoopBound(done, on: loop).enqueue { $0() }
    }
  }

  private func startNext() {
    // Thousands of jobs in a row may end at once, or add another one. That must not recurse.
    guard !isStarting else { return }
    isStarting = true
    defer { isStarting = false }
    while freeCount > 0, let job = waiting.popFirst() {
      // Gives back the room that a burst has taken.
      if waiting.isEmpty { waiting = Queue() }
      freeCount -= 1
      job { [self] in
        freeCount += 1
        startNext()
      }
    }
  }
}
