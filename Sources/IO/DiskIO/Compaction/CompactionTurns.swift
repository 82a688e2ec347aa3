internal import Model
internal import Synchronization

/// Lets the compactors of a broker's disks work one at a time, so that the limits for rate and memory hold for all.
///
/// A compactor that stands still, as on a hanging disk, loses its turn.
public final class CompactionTurns: Sendable {
  private let patience: Duration
  /// The first in line has the turn, and was last heard from at `movedAt`.
  private let state = Mutex((line: [ObjectIdentifier](), movedAt: Instant(0)))

  /// The default is far longer than a step takes on a busy machine: a compactor keeps its key table while it is stuck.
  public init(patience: Duration = .seconds(60)) { self.patience = patience }

  /// Joins the line, unless the compactor is in it. Returns true if it has the turn.
  func take(_ compactor: AnyObject, at now: Instant) -> Bool {
    let id = ObjectIdentifier(compactor)
    return state.withLock { state in
      if !state.line.contains(id) { state.line.append(id) }
      if state.line[0] != id, now - state.movedAt > patience {
        state.line.removeFirst()
        state.movedAt = now
      }
      if state.line[0] == id { state.movedAt = now }
      return state.line[0] == id
    }
  }

  /// Notes that the compactor is still at work. Returns false if it has lost its turn.
  func keep(_ compactor: AnyObject, at now: Instant) -> Bool {
    let id = ObjectIdentifier(compactor)
    return state.withLock { state in
      if state.line.first == id { state.movedAt = now }
      return state.line.first == id
    }
  }

  /// Leaves the line.
  func leave(_ compactor: AnyObject, at now: Instant) {
    let id = ObjectIdentifier(compactor)
    state.withLock { state in
      if state.line.first == id { state.movedAt = now }
      state.line.removeAll { $0 == id }
    }
  }
}
