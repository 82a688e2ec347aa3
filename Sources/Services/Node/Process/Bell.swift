internal import Synchronization

/// Wakes the one task that waits for it, or the next one to wait. Unlike the iterator of an `AsyncStream`, it can be
/// awaited again after a cancelled wait.
public final class Bell: Sendable {
  private enum State {
    case silent
    /// Rung while nobody was waiting.
    case rung
    case awaited(CheckedContinuation<Void, Never>)
  }

  private let state = Mutex(State.silent)

  /// Creates a bell that has not rung.
  public init() {}

  /// Wakes the waiting task. Ringing twice before anybody waits counts once.
  public func ring() {
    let waiting = state.withLock { state -> CheckedContinuation<Void, Never>? in
      guard case .awaited(let continuation) = state else {
        state = .rung
        return nil
      }
      state = .silent
      return continuation
    }
    waiting?.resume()
  }

  /// Waits until the bell rings or the task is cancelled. Only one task may wait at a time.
  public func wait() async {
    await withTaskCancellationHandler {
      await withCheckedContinuation { continuation in
        let isOver = state.withLock { state in
          if case .rung = state {
            state = .silent
            return true
          }
          // A cancellation from here on finds the continuation.
          if Task.isCancelled { return true }
          state = .awaited(continuation)
          return false
        }
        if isOver { continuation.resume() }
      }
    } onCancel: {
      let waiting = state.withLock { state -> CheckedContinuation<Void, Never>? in
        guard case .awaited(let continuation) = state else { return nil }
        state = .silent
        return continuation
      }
      waiting?.resume()
    }
  }
}
