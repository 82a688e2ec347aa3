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
  /// Where the passes that were put off continue.
  private var unfinished = PartitionMap<Offset>()
  /// The replicas due for a pass, the next one last. Sorted once per round instead of for each of thousands.
  private var waiting: [TopicPartition] = []
  /// The replica being scrubbed, how far the pass has got, and how much it may still read (nil before its first read).
  private(set) var current: (place: TopicPartition, reached: SegmentCheck.CheckedPlace?, bytesLeft: Int?)?

  /// True if the pass has read more than the log held when it began. It might never catch up with a log that grows.
  var hasReadEnough: Bool { (current?.bytesLeft ?? 0) < 0 }

  /// The offset at which the current pass begins.
  var firstOffset: Offset {
    guard let place = current?.place else { return .zero }
    return unfinished[place] ?? recalled.flatMap { $0.place == place ? $0.offset : nil } ?? .zero
  }

  /// Where a later process should continue; nil between two rounds.
  var bookmark: ScrubBookmark? {
    if let current { return ScrubBookmark(current.place, at: current.reached?.position.offset ?? firstOffset) }
    return recalled ?? waiting.last.map { ScrubBookmark($0, at: .zero) }
  }

  /// A process may end before it has left a bookmark, so each should have another `firstShare`, from 0 to below 1.
  init(interval: Duration, firstShare: Double = 0) { (self.interval, self.firstShare) = (interval, firstShare) }

  /// Has the first round begin at `bookmark`, or at the replica after it if that one is gone.
  mutating func resume(at bookmark: ScrubBookmark?) { recalled = bookmark }

  /// Returns the replica being scrubbed, or starts with the one that has waited longest. Those that are not ready stay
  /// due for the next round.
  mutating func next<Replica>(
    among replicas: PartitionMap<Replica>, at now: Instant, isReady: (Replica) -> Bool = { _ in true }
  ) -> TopicPartition? {
    if let current { return current.place }
    var chosen = takeWaiting { replicas[$0].map(isReady) == true }
    if chosen == nil {
      putInOrder(replicas, now)
      chosen = takeWaiting { replicas[$0].map(isReady) == true }
    }
    guard let chosen else { return nil }
    current = (chosen, nil, nil)
    return chosen
  }

  private mutating func takeWaiting(where isReady: (TopicPartition) -> Bool) -> TopicPartition? {
    while let place = waiting.popLast() {
      if isReady(place) { return place }
    }
    return nil
  }

  private mutating func putInOrder(_ replicas: PartitionMap<some Any>, _ now: Instant) {
    passes = replicas.keys.reduce(into: PartitionMap()) { kept, place in kept[place] = passes[place] }
    unfinished.removeAll { replicas[$0.key] == nil }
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

  /// Leaves the rest of the current pass for the next round.
  mutating func putOff() {
    guard current != nil, let bookmark else { return }
    unfinished[bookmark.place] = bookmark.offset
    (current, recalled) = (nil, nil)
  }

  /// Ends the current pass, because the replica has been read completely or cannot be read any further.
  mutating func passed(at now: Instant) {
    guard let current else { return }
    passes[current.place] = now
    unfinished[current.place] = nil
    (self.current, recalled) = (nil, nil)
  }
}
