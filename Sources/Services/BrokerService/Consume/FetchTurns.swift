/// Decides which partition of a `Fetch` reads next. Partitions are named by their index in the request.
///
/// Their first answers are taken in a fixed order, not as they become ready. Otherwise the nearest ones would fill every
/// response, and those on other loops and brokers would starve, wherever the caller puts them.
struct FetchTurns {
  /// The partitions without a first answer: they are being opened, or another broker is being asked.
  private(set) var silent: Set<Int> = []
  private var order: ArraySlice<Int> = []
  /// Silent partitions that are ready before their turn.
  private var early: Set<Int> = []
  private var ready: ArraySlice<Int> = []
  /// Those that had no leader when the call began. They hold up no others.
  private let leaderless: Set<Int>

  init(_ partitions: [Int] = [], leaderless: Set<Int> = []) {
    self.leaderless = leaderless
    silent = Set(partitions)
    order = partitions.filter { !leaderless.contains($0) }[...]
  }

  /// True if some partitions are silent, and none of them had a leader.
  var awaitsOnlyLeaders: Bool { !silent.isEmpty && silent.isSubset(of: leaderless) }

  /// Moves partitions up after the first one of their group, because they are read together.
  mutating func gather<Group: Hashable>(by group: (Int) -> Group?) {
    let firsts = Dictionary(order.compactMap { index in group(index).map { ($0, index) } }) { first, _ in first }
    guard !firsts.isEmpty else { return }
    order = order.map { (group($0).flatMap { firsts[$0] } ?? $0, $0) }.sorted(by: <).map(\.1)[...]
  }

  /// Notes that the partition may have something to read.
  mutating func isReady(_ partition: Int) {
    if !order.isEmpty, silent.contains(partition), !leaderless.contains(partition) {
      early.insert(partition)
    } else {
      ready.append(partition)
    }
  }

  /// Notes that the partition has answered.
  mutating func settle(_ partition: Int) { silent.remove(partition) }

  /// The partition to read now; nil if none is ready, or not the one whose turn it is.
  mutating func next() -> Int? {
    while let first = order.first {
      if silent.contains(first) { return early.remove(first) }
      order.removeFirst()
    }
    return ready.popFirst()
  }

  /// Lets partitions read as they become ready, so that a slow one holds up no others.
  mutating func giveUpOrder() {
    ready = order.filter { early.contains($0) && silent.contains($0) }[...] + ready
    order = []
  }
}
