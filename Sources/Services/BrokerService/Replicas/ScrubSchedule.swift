internal import DiskIO
internal import Model
internal import SegmentedLog

/// Chooses which replica of a lane to scrub next, and where to continue. A pure value, without clock or disk access.
struct ScrubSchedule {
  /// The time between two passes over a replica.
  let interval: Duration
  /// The share of the replicas that the first round leaves for its end, unless there is a bookmark.
  private let firstShare: Double
  /// Where an earlier process left off, until the first pass has ended.
  private var recalled: ScrubBookmark?
  /// When the last pass over each replica ended.
  private var passes = PartitionMap<Instant>()
  /// The replicas due for a pass, the next one last. Sorted once per round instead of for each of thousands.
  private var waiting: [TopicPartition] = []
  /// The replica being scrubbed, how far the pass has got, and how much it may still read (nil before its first read).
  private(set) var current: (place: TopicPartition, reached: SegmentCheck.CheckedPlace?, bytesLeft: Int?)?

  /// True if the pass has read more than the log held when it began. It might never catch up with a log that grows.
  var hasReadEnough: Bool { (current?.bytesLeft ?? 0) < 0 }

  /// The offset at which the current pass begins.
  var firstOffset: Offset { recalled.flatMap { $0.place == current?.place ? $0.offset : nil } ?? .zero }

  /// Where a later process should continue; nil between two rounds.
  var bookmark: ScrubBookmark? {
    if let current { return ScrubBookmark(current.place, at: current.reached?.position.offset ?? firstOffset) }
    return recalled ?? waiting.last.map { ScrubBookmark($0, at: .zero) }
  }

  /// A process may end before it has left a bookmark, so each should have another `firstShare`, from 0 to below 1.
  init(interval: Duration, firstShare: Double = 0) { (self.interval, self.firstShare) = (interval, firstShare) }

  /// Has the first round begin at `bookmark`, or at the replica after it if that one is gone.
  mutating func resume(at bookmark: ScrubBookmark?) { recalled = bookmark }

  /// Returns the replica being scrubbed, or starts with the one that has waited longest.
  mutating func next(among replicas: PartitionMap<some Any>, at now: Instant) -> TopicPartition? {
    if let current { return current.place }
    dropGone(replicas)
    if waiting.isEmpty { putInOrder(replicas, now) }
    guard let chosen = waiting.popLast() else { return nil }
    current = (chosen, nil, nil)
    return chosen
  }

  private mutating func dropGone(_ replicas: PartitionMap<some Any>) {
    while let next = waiting.last, replicas[next] == nil { waiting.removeLast() }
  }

  private mutating func putInOrder(_ replicas: PartitionMap<some Any>, _ now: Instant) {
    passes = replicas.keys.reduce(into: PartitionMap()) { kept, place in kept[place] = passes[place] }
    waiting = replicas.keys.filter { place in passes[place].map { now - $0 >= interval } ?? true }
    waiting.sort { first, second in
      switch (passes[first], passes[second]) {
      case (nil, nil): first > second
      case (nil, _): false
      case (_, nil): true
      case (let before?, let after?): (before, first) > (after, second)
      }
    }
    guard passes.isEmpty else { return }
    let skipped = recalled.map { mark in waiting.count { $0 < mark.place } } ?? Int(Double(waiting.count) * firstShare)
    waiting = Array(waiting.suffix(skipped)) + waiting.dropLast(skipped)
  }

  /// Notes how far the current pass has got by reading `bytes` of a log that now has `logBytes`.
  mutating func reached(_ place: SegmentCheck.CheckedPlace, reading bytes: Int, of logBytes: Int) {
    current = current.map { ($0.place, place, ($0.bytesLeft ?? logBytes) - bytes) }
  }

  /// Makes a replica due for the next round, whenever its last pass was.
  mutating func repeatPass(of place: TopicPartition) { passes[place] = nil }

  /// Ends the current pass, because the replica has been read completely or cannot be read any further.
  mutating func passed(at now: Instant) {
    guard let current else { return }
    passes[current.place] = now
    (self.current, recalled) = (nil, nil)
  }
}
