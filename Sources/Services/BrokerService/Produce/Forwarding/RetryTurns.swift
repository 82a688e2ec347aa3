internal import Model
internal import Runtime

/// Limits the tasks that wait for partitions' leaders and retry writes. Belongs to a loop.
///
/// Such a task takes 9 KB, and every request for a thousand partitions that have no leader yet would start a thousand.
/// Beyond the limit, a partition has one at a time, so that writes wait only for others that are in the same plight.
final class RetryTurns {
  private struct Line {
    var runningCount = 0
    var waiting = Queue<Turns.Job>()
  }

  private let runningMax: Int
  private var runningCount = 0
  private var lines: [TopicPartition: Line] = [:]

  init(runningMax: Int = 2048) { self.runningMax = runningMax }

  /// Starts `job` in its turn, which may be now. It must not call `done` before it has returned.
  func add(for place: TopicPartition, _ job: @escaping Turns.Job) {
    lines[place, default: Line()].waiting.append(job)
    startNext(for: place)
  }

  private func startNext(for place: TopicPartition) {
    while runningCount < runningMax || lines[place]?.runningCount == 0, let job = lines[place]?.waiting.popFirst() {
      count(1, for: place)
      job { [self] in
        count(-1, for: place)
        startNext(for: place)
      }
    }
    if lines[place]?.runningCount == 0 { lines[place] = nil }
    // Gives back the room that a burst has taken.
    if lines.isEmpty { lines = [:] }
  }

  private func count(_ jobs: Int, for place: TopicPartition) {
    runningCount += jobs
    lines[place]?.runningCount += jobs
  }
}
