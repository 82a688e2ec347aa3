import Model

/// The few connections of a loop that may receive a large request while memory is short. If all did at once, they
/// would fill it with incomplete requests, and then be refused.
struct ConnectionTurns {
  private struct Turn {
    let connection: HTTP2Connection
    let since: Instant
    let bytes: Int
  }

  /// A single read brings this much, however small the request is.
  private static let bytesMin = 256 << 10
  /// A client that takes longer may finish its request, but no longer holds up the next one.
  private static let patience = Duration.milliseconds(250)

  private let budget: MemoryBudget
  private var turns: [Turn] = []

  init(_ budget: MemoryBudget = .admitted) { self.budget = budget }

  var isEmpty: Bool { turns.isEmpty }

  /// Gives `connection` a turn, which lasts until a large request is complete. Returns false if there is no room for
  /// that. One is always possible, whatever other loops have taken.
  mutating func give(to connection: HTTP2Connection, missingBytes: Int, at now: Instant) -> Bool {
    removeEnded(at: now)
    let bytes = max(missingBytes, Self.bytesMin)
    guard turns.isEmpty || budget.hasRoom(for: bytes) else { return false }
    budget.add(bytes)
    connection.session.beginTurn()
    turns.append(Turn(connection: connection, since: now, bytes: bytes))
    return true
  }

  mutating func removeEnded(at now: Instant) {
    turns.removeAll { [budget] turn in
      let isReceiving = turn.connection.session.hasTurn && turn.connection.isReady && !turn.connection.isPaused
      if isReceiving, now - turn.since < Self.patience { return false }
      budget.add(-turn.bytes)
      return true
    }
  }
}
