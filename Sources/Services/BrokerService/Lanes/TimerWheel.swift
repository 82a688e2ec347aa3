/// A timer wheel: schedules visits by turn, so that a turn costs only as much as the visits due in it.
///
/// It has no clock of its own. Whatever needs another visit has to be added again. To bring a visit forward, add it a
/// second time: the visited object must then remember which turn counts.
struct TimerWheel<Visited> {
  /// The furthest turn ahead that can be scheduled. Later visits have to be scheduled again from there.
  static var turnsMax: Int { 64 }

  /// The latest turn.
  private(set) var turn = 0
  private var ring = [[Visited]](repeating: [], count: turnsMax)

  /// Schedules a visit this many turns ahead, within `1...turnsMax`. Returns the turn in which it is due.
  mutating func add(_ visited: Visited, in turns: Int) -> Int {
    let due = turn + min(max(turns, 1), Self.turnsMax)
    ring[due % Self.turnsMax].append(visited)
    return due
  }

  /// Advances by one turn and returns the visits due in it, possibly including outdated ones.
  mutating func takeTurn() -> [Visited] {
    turn += 1
    var due: [Visited] = []
    swap(&due, &ring[turn % Self.turnsMax])
    return due
  }
}
