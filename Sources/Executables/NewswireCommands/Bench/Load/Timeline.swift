internal import Model
internal import Runtime
internal import Synchronization

/// The results of a measurement over time, in intervals of equal length. Their number is limited so that a chart stays
/// readable.
struct Timeline: Sendable {
  /// The results within one interval.
  struct Interval: Hashable, Sendable {
    var latency = LatencyHistogram()
    var records: Int64 = 0
    var bytes: Int64 = 0

    mutating func add(_ other: Interval) {
      latency.add(other.latency)
      records += other.records
      bytes += other.bytes
    }
  }

  /// The maximum number of intervals. Beyond it, pairs of intervals are merged.
  static let intervalsMax = 240

  let began: Instant
  /// The length of an interval in nanoseconds.
  private(set) var width: Int64 = 50_000_000
  private(set) var intervals: [Interval] = []
  /// Nanoseconds from the beginning to the latest result.
  private var length: Int64 = 0

  init(began: Instant) { self.began = began }

  /// Updates the interval that contains a moment. Moments before the beginning belong to the first interval.
  mutating func at(_ moment: Instant, _ body: (inout Interval) -> Void) {
    let elapsed = max(0, (moment - began).nanoseconds)
    length = max(length, elapsed)
    while elapsed / width >= Int64(Self.intervalsMax) { halve() }
    let place = Int(elapsed / width)
    while intervals.count <= place { intervals.append(Interval()) }
    body(&intervals[place])
  }

  /// How long an interval has lasted, in seconds. The last one ends with its latest result, but counts for at least a
  /// quarter, because results come in bursts.
  func seconds(of place: Int) -> Double { Double(min(max(length - Int64(place) * width, width / 4), width)) / 1e9 }

  /// The latencies of all intervals.
  var latency: LatencyHistogram {
    intervals.reduce(into: LatencyHistogram()) { $0.add($1.latency) }
  }

  /// The number of records in all intervals.
  var records: Int64 { intervals.reduce(0) { $0 + $1.records } }

  private mutating func halve() {
    width *= 2
    intervals = stride(from: 0, to: intervals.count, by: 2).map { place in
      var pair = intervals[place]
      if place + 1 < intervals.count { pair.add(intervals[place + 1]) }
      return pair
    }
  }
}

/// A timeline shared by several threads.
final class Recorder: Sendable {
  private let seen: Mutex<Timeline>

  init() { seen = Mutex(Timeline(began: monotonicNow())) }

  /// Discards earlier results and begins the measurement.
  func begin() { seen.withLock { $0 = Timeline(began: monotonicNow()) } }

  /// Updates the interval that contains a moment.
  func at(_ moment: Instant, _ body: (inout Timeline.Interval) -> Void) { seen.withLock { $0.at(moment, body) } }

  /// Adds how late the records are that were due, but not sent when the time ran out. Otherwise a stall at the end
  /// would hardly show.
  func addUnsent(_ numbers: Range<Int64>, of pace: Pace, dueBefore end: Instant) {
    let now = monotonicNow()
    let last = min(numbers.upperBound, pace.count(dueBefore: min(now, end)))
    // There may be millions, and acknowledgements wait meanwhile.
    let step = max(1, (last - numbers.lowerBound) / 10_000)
    at(now) { interval in
      for number in stride(from: numbers.lowerBound, to: last, by: Int(step)) {
        interval.latency.add((now - pace.due(number)).nanoseconds, times: min(step, last - number))
      }
    }
  }

  /// A copy of the timeline so far.
  var timeline: Timeline { seen.withLock { $0 } }
}
