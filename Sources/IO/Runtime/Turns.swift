internal import Model

/// Starts jobs in the order in which they were added, only a few at a time. Belongs to one loop.
public final class Turns {
  /// A job. It calls `done` once, at once or later.
  public typealias Job = (_ done: @escaping () -> Void) -> Void

  private struct Entry {
    let job: Job
    var condition: (isWanted: () -> Bool, otherwise: () -> Void)?
  }

  private static let sweepCountMin = 64

  private var waiting = Queue<Entry>()
  /// With this many waiting, those that are no longer wanted are dropped. Twice what was left the last time.
  private var sweepCount = Turns.sweepCountMin
  private var freeCount: Int
  private var isStarting = false

  /// Creates turns for `count` jobs at a time.
  public init(atOnce count: Int) { freeCount = count }

  /// Starts `job` in its turn, which may be now.
  public func add(_ job: @escaping Job) {
    waiting.append(Entry(job: job))
    startNext()
  }

  /// Starts `job` in its turn if it `isWanted` then, and calls `otherwise` if not. That can happen before its turn, while
  /// another job is added, so that jobs whose callers have left cannot pile up behind a slow one.
  public func add(if isWanted: @escaping () -> Bool, _ job: @escaping Job, otherwise: @escaping () -> Void = {}) {
    waiting.append(Entry(job: job, condition: (isWanted, otherwise)))
    if waiting.count >= sweepCount { sweep() }
    startNext()
  }

  private func sweep() {
    var notices: [() -> Void] = []
    waiting.removeAll { entry in
      guard let (isWanted, otherwise) = entry.condition, !isWanted() else { return false }
      notices.append(otherwise)
      return true
    }
    sweepCount = max(Self.sweepCountMin, 2 * waiting.count)
    for notice in notices { notice() }
  }

  /// A job that runs `body`, and whose turn lasts until `loop` has run what is waiting after that.
  public static func givingWay(on loop: EventLoop, _ body: @escaping () -> Void) -> Job {
    { done in
      body()
      LoopBound(done, on: loop).enqueue { $0() }
    }
  }

  private func startNext() {
    // Thousands of jobs in a row may end at once, or add another one. That must not recurse.
    guard !isStarting else { return }
    isStarting = true
    defer { isStarting = false }
    while freeCount > 0, let entry = waiting.popFirst() {
      // Gives back the room that a burst has taken.
      if waiting.isEmpty { (waiting, sweepCount) = (Queue(), Self.sweepCountMin) }
      if let (isWanted, otherwise) = entry.condition, !isWanted() {
        otherwise()
        continue
      }
      freeCount -= 1
      entry.job { [self] in
        freeCount += 1
        startNext()
      }
    }
  }
}
