internal import Synchronization

/// The result of an operation for which one task waits. Cancelling the task ends the wait immediately.
///
/// Only the first result counts, even if it arrives before the task waits. Later ones are ignored.
final class PendingAnswer<Value: Sendable>: Sendable {
  private enum State {
    /// No result yet, and no task waiting.
    case open
    /// The task is waiting.
    case awaited(UnsafeContinuation<Value, any Error>)
    /// There is a result that the task has not picked up yet.
    case given(Result<Value, any Error>)
    /// The task has its result. Final.
    case taken
  }

  private let state = Mutex(State.open)

  /// Forgets the result, for another operation. Nobody else may refer to this object.
  func reopened() -> PendingAnswer {
    state.withLock { $0 = .open }
    return self
  }

  /// Sets the result. Returns false if there already was one.
  @discardableResult
  func give(_ answer: Result<Value, any Error>) -> Bool {
    let (isFirst, waiting): (Bool, UnsafeContinuation<Value, any Error>?) = state.withLock { state in
      switch state {
      case .open:
        state = .given(answer)
        return (true, nil)
      case .awaited(let continuation):
        state = .taken
        return (true, continuation)
      case .given, .taken: return (false, nil)
      }
    }
    waiting?.resume(with: answer)
    return isFirst
  }

  /// Waits for the result. Throws `CancellationError` if the task is cancelled first. Must be called only once.
  nonisolated(nonsending) func wait() async throws -> Value {
    try await withTaskCancellationHandler {
      // Resumed exactly once, by whichever call leaves the `awaited` state.
      try await withUnsafeThrowingContinuation { continuation in
        let known: Result<Value, any Error>? = state.withLock { state in
          switch state {
          case .open:
            state = .awaited(continuation)
            return nil
          case .given(let answer):
            state = .taken
            return answer
          case .awaited, .taken: preconditionFailure("two tasks wait for one answer")
          }
        }
        if let known { continuation.resume(with: known) }
      }
    } onCancel: {
      give(.failure(CancellationError()))
    }
  }
}
