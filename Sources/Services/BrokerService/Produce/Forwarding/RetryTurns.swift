internal import Model
internal import Runtime

/// Limits the tasks that wait for partitions' leaders and retry writes. Belongs to a loop.
///
/// Such a task takes 9 KB, and every request for a thousand partitions that have no leader yet would start a thousand.
/// Beyond the limit, they go one at a time in each of a few lines for each topic and leader, so that writes wait only
/// for others that are in the same plight.
final class RetryTurns {
  private struct LineID: Hashable {
    let topic: TopicID
    let leader: BrokerID?
    let number: Int32
  }

  private struct Line {
    var runningCount = 0
    var waiting = Queue<(deadline: Instant, job: Turns.Job)>()
  }

  /// Enough lines for their writes to share syncs once the leader is ready.
  static let linesPerLeader: Int32 = 64

  private let runningMax: Int
  private var runningCount = 0
  private var lines: [LineID: Line] = [:]

  init(runningMax: Int) { self.runningMax = runningMax }

  /// Starts `job` in its turn, which may be now. It must not call `done` before it has returned.
  func add(for place: TopicPartition, ledBy leader: BrokerID?, until deadline: Instant, _ job: @escaping Turns.Job) {
    let id = LineID(topic: place.topic, leader: leader, number: place.partition.rawValue % Self.linesPerLeader)
    lines[id, default: Line()].waiting.append((deadline, job))
    startNext(in: id)
  }

  /// Starts the jobs whose deadlines have passed, which end at once.
  func startExpired(at now: Instant) {
    var expired: [Turns.Job] = []
    for id in Array(lines.keys) {
      lines[id]?.waiting.removeAll { waiter in
        if waiter.deadline <= now { expired.append(waiter.job) }
        return waiter.deadline <= now
      }
    }
    for job in expired { job {} }
  }

  private func startNext(in id: LineID) {
    while runningCount < runningMax || lines[id]?.runningCount == 0, let job = lines[id]?.waiting.popFirst()?.job {
      count(1, in: id)
      job { [self] in
        count(-1, in: id)
        startNext(in: id)
      }
    }
    if lines[id]?.runningCount == 0 { lines[id] = nil }
    // Gives back the room that a burst has taken.
    if lines.isEmpty { lines = [:] }
  }

  private func count(_ jobs: Int, in id: LineID) {
    runningCount += jobs
    lines[id]?.runningCount += jobs
  }
}
