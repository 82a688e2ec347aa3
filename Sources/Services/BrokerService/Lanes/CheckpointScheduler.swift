internal import Model

/// Chooses logs that should take a checkpoint, to bound how much a lane has to read after a crash.
///
/// Each log also takes checkpoints on its own, after a certain number of bytes. With thousands of logs, that could
/// still add up to more than a start has time to read. Logs report their changes, so nothing here iterates over all of
/// them.
struct CheckpointScheduler {
  /// Logs with fewer bytes to read are left alone: a checkpoint costs more than reading them.
  static let bytesWorthIt = 256 << 10
  private static let (smallGroupMax, largeGroupMin) = (5, 25)
  /// The limit for the bytes to read, over all logs.
  let bytesMax: Int
  /// Bounds on the checkpoints requested at once. The lower one applies however little is written.
  let counts: ClosedRange<Int>
  /// The bytes that would have to be read after a crash, over all logs.
  private(set) var bytes = 0
  private var grownBytes = 0
  /// The logs with enough bytes to be worth a checkpoint.
  private var large: [TopicPartition: Int] = [:]

  init(bytesMax: Int, counts: ClosedRange<Int>) {
    self.bytesMax = bytesMax
    self.counts = counts
  }

  /// Creates the scheduler for one of a broker's loops. A start reads the logs of all from the same disks.
  init(loopCount: Int) { self.init(bytesMax: max((256 << 20) / loopCount, 32 << 20), counts: 20...512) }

  /// Notes that the log of `place` has `bytes` to read after a crash; `before` is the number noted last.
  mutating func note(_ place: TopicPartition, _ bytes: Int, before: Int) {
    guard bytes != before else { return }
    self.bytes += bytes - before
    grownBytes += max(0, bytes - before)
    if bytes >= Self.bytesWorthIt {
      large[place] = bytes
    } else if before >= Self.bytesWorthIt {
      large[place] = nil
    }
  }

  /// The logs with the most bytes to read, enough of them to bring the rest down to the limit.
  ///
  /// Evenly written logs become due at the same time, and writes would wait for all their checkpoints. So the chosen
  /// logs cover only about twice the bytes added since the last call.
  mutating func choose() -> [TopicPartition] {
    defer { grownBytes = 0 }
    guard bytes > bytesMax else { return [] }
    // Nothing can be done about small logs. If they used up the limit, all others would be due again and again.
    let largeBytes = large.values.reduce(0, +)
    let excess = largeBytes + min(bytes - largeBytes, bytesMax / 4 * 3) - bytesMax
    guard excess > 0 else { return [] }
    var covered = 0
    var chosen: [TopicPartition] = []
    for (place, size) in large.sorted(by: { ($1.value, $0.key) < ($0.value, $1.key) }).prefix(counts.upperBound) {
      guard covered < excess, chosen.count < counts.lowerBound || covered < 2 * grownBytes else { break }
      chosen.append(place)
      covered += size
    }
    return chosen
  }

  /// Divides logs into at most `countMax` groups, between which writes get their turn.
  ///
  /// Where a journal covers many logs, `SyncChoice` has a small group synced file by file. Any other takes two syncs of the
  /// whole disk, so it might as well be large.
  static func groups(of logs: [TopicPartition], countMax: Int) -> [ArraySlice<TopicPartition>] {
    let even = max(1, (logs.count + countMax - 1) / countMax)
    let size = even <= smallGroupMax ? even : max(even, largeGroupMin)
    return logs.chunks(ofCount: size)
  }
}
