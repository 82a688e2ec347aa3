internal import Synchronization

/// Suspends tasks that found no memory for their record.
///
/// Read `generation` before trying, and pass it to `wait(after:)` if that fails, so that no wake-up in between is
/// missed.
final class RoomGate: Sendable {
  private struct State {
    var nextTicket = 0
    var waiting: [Int: CheckedContinuation<Void, any Error>] = [:]
    var isClosed = false
  }

  private let state = Mutex(State())
  /// Changed under the lock, but read without it for every record.
  private let openings = Atomic(0)

  var generation: Int { openings.load(ordering: .acquiring) }

  /// Wakes all waiting tasks to try again.
  func open() {
    let waiting = state.withLock { state in
      openings.add(1, ordering: .releasing)
      defer { state.waiting = [:] }
      return state.waiting
    }
    for continuation in waiting.values { continuation.resume() }
  }

  /// Wakes all waiting tasks and never suspends one again.
  func close() {
    state.withLock { $0.isClosed = true }
    open()
  }

  /// Waits until there may be room. Throws if the task is cancelled.
  func wait(after generation: Int) async throws {
    let ticket = state.withLock { state in
      state.nextTicket += 1
      return state.nextTicket
    }
    try await withTaskCancellationHandler {
      try await withCheckedThrowingContinuation { continuation in
        let isOver = state.withLock { state in
          if self.generation != generation || state.isClosed || Task.isCancelled { return true }
          state.waiting[ticket] = continuation
          return false
        }
        if isOver { continuation.resume() }
      }
      try Task.checkCancellation()
    } onCancel: {
      let continuation = state.withLock { $0.waiting.removeValue(forKey: ticket) }
      continuation?.resume(throwing: CancellationError())
    }
  }
}
