import Model
import Runtime

/// The few connections of a loop that may receive a large request while memory is short. If all did at once, they
/// would fill it with incomplete requests, and then be refused.
///
/// Each `SenderPace` has a queue and room of its own. A fast sender needs a turn for every request, and would otherwise
/// wait for all slow ones each time.
struct ConnectionTurns {
  private struct Turn {
    let connection: HTTP2Connection
    let pace: SenderPace
    let since: Instant
    let bytes: Int
  }

  /// A client that takes longer may finish its request, but no longer holds up the next one. Each such turn leaves
  /// incomplete requests behind, so the wait grows as the memory runs out.
  private static var patience: Duration {
    switch MemoryPressure.received {
    case .low, .moderate: .milliseconds(MemoryBudget.announced.pressure < .critical ? 50 : 250)
    case .high: .milliseconds(250)
    case .critical: .seconds(1)
    }
  }

  private let budget: (SenderPace) -> MemoryBudget
  private var turns: [Turn] = []
  /// The paces at which a connection has been refused in this round. Later ones must not overtake it.
  private var crowded: Set<SenderPace> = []

  init(budget: @escaping (SenderPace) -> MemoryBudget = MemoryBudget.admitted(at:)) { self.budget = budget }

  var isEmpty: Bool { turns.isEmpty }

  /// Forgets who has been refused. Those that still wait must ask again before any other, in their order.
  mutating func beginRound(at now: Instant) {
    crowded.removeAll(keepingCapacity: true)
    removeEnded(at: now)
  }

  /// Gives `connection` a turn, which lasts until `HTTP2Session.largeMessageEnded`. Returns false if there is no room for
  /// that, or another has come first. One of each pace is always possible, whatever other loops have taken.
  mutating func give(to connection: HTTP2Connection, requestBytes: Int, at now: Instant) -> Bool {
    let pace = connection.turnHistory.pace
    guard !crowded.contains(pace) else { return false }
    // All of a request goes to a disk's queue, however little is missing. And a single read can bring that much, however
    // small the request is.
    let bytes = max(requestBytes, EventLoop.readBufferBytes)
    guard hasRoom(for: bytes, at: pace) || !turns.contains(where: { $0.pace == pace }) else {
      crowded.insert(pace)
      return false
    }
    budget(pace).add(bytes)
    connection.session.beginTurn()
    turns.append(Turn(connection: connection, pace: pace, since: now, bytes: bytes))
    return true
  }

  private func hasRoom(for bytes: Int, at pace: SenderPace) -> Bool {
    // Requests that outlast their turns add up, unless fewer begin.
    budget(pace).hasRoom(for: bytes) && MemoryPressure.received < .high
      && (pace == .fast || MemoryBudget.announced.hasRoom(for: bytes))
  }

  /// Makes room for further turns, and notes how long those that have ended took.
  mutating func removeEnded(at now: Instant) {
    let patience = Self.patience
    turns.removeAll { [budget] turn in
      let isReceiving = turn.connection.session.flow.hasTurn && turn.connection.isReady && !turn.connection.isPaused
      if isReceiving, now - turn.since < patience { return false }
      turn.connection.turnHistory.add(now - turn.since)
      budget(turn.pace).add(-turn.bytes)
      return true
    }
  }
}
