internal import Glibc
internal import Model
internal import Runtime

/// The due times of events at a steady rate.
struct Pace: Sendable {
  /// The due time of the first event.
  let began: Instant
  private let interval: Double
  /// In nanoseconds.
  private static let shortestPause: Int64 = 100_000

  /// Creates a pace of `rate` events per second, starting at `began`.
  init(rate: Double, began: Instant = monotonicNow()) {
    self.began = began
    interval = 1e9 / rate
  }

  /// The due time of the event with this number.
  func due(_ number: Int64) -> Instant { began + .nanoseconds(Int64(min(Double(number) * interval, 9e18))) }

  /// How many records are due before `moment`.
  func count(dueBefore moment: Instant) -> Int64 {
    Int64((Double((moment - began).nanoseconds) / interval).rounded(.up))
  }

  /// Blocks the thread until the event with this number is due.
  func wait(for number: Int64) {
    let due = due(number)
    while true {
      let left = (due - monotonicNow()).nanoseconds
      if left <= 0 { return }
      // Events due within this time are sent together: a shorter sleep costs more than it gains.
      let pause = max(left, Self.shortestPause)
      var time = timespec(tv_sec: Int(pause / 1_000_000_000), tv_nsec: Int(pause % 1_000_000_000))
      nanosleep(&time, nil)
    }
  }

  /// Reduces this thread's timer slack, which by default lets Linux wake it up to 50 us late.
  static func reduceTimerSlack() {
    var link = [CChar](repeating: 0, count: 64)
    let count = readlink("/proc/thread-self", &link, link.count)
    let words = String(decoding: link.prefix(max(0, count)).map { UInt8(bitPattern: $0) }, as: UTF8.self)
    guard let thread = words.split(separator: "/").last else {
      return
    }
    let file = open("/proc/\(thread)/timerslack_ns", O_WRONLY | O_CLOEXEC)
    guard file >= 0 else { return }
    try? StandardStreams.write("1", to: file)
    close(file)
  }
}

/// The records in flight under a steady load, so that latencies can be measured from the due time.
///
/// Records of one partition are acknowledged in the order in which they were sent, so their numbers are sufficient.
struct InFlightRecords {
  private var open: [Int32: ArraySlice<Range<Int64>>] = [:]

  /// Adds a record sent to a partition. Numbers must increase.
  mutating func add(_ number: Int64, to partition: Int32) {
    var ranges = open.removeValue(forKey: partition) ?? []
    if let last = ranges.indices.last, ranges[last].upperBound == number {
      ranges[last] = ranges[last].lowerBound..<number + 1
    } else {
      ranges.append(number..<number + 1)
    }
    open[partition] = ranges
  }

  /// Removes the partition's next `count` records, which have been acknowledged, and returns their numbers.
  mutating func remove(_ count: Int, from partition: Int32) -> [Range<Int64>] {
    var ranges = open.removeValue(forKey: partition) ?? []
    var left = Int64(count)
    var removed: [Range<Int64>] = []
    while left > 0, let first = ranges.first {
      let end = min(first.upperBound, first.lowerBound + left)
      removed.append(first.lowerBound..<end)
      left -= end - first.lowerBound
      if end == first.upperBound { ranges.removeFirst() } else { ranges[ranges.startIndex] = end..<first.upperBound }
    }
    // With keys, each record has a range of its own. Moving a long backlog up each time would count as the client's cost.
    if ranges.startIndex > ranges.count { ranges = ArraySlice(Array(ranges)) }
    if !ranges.isEmpty { open[partition] = ranges }
    return removed
  }
}

extension BenchOptions {
  /// The latest end of a measurement that starts now.
  var end: Instant { timeLimit.map { monotonicNow() + $0 } ?? Instant(.max) }

  /// The length in seconds of a measurement that ends now. At a steady rate, the last record has its interval too.
  func seconds(since began: Instant, records: Int64) -> Double {
    max((monotonicNow() - began).seconds, rate.map { Double(records) / $0 } ?? 0)
  }

  /// The latest end of a warm-up that starts now.
  var warmUpEnd: Instant { warmUpLimit.map { monotonicNow() + $0 } ?? Instant(.max) }
}
