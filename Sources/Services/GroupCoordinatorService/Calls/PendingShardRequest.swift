internal import ClusterMetadata
internal import Group
internal import Model
internal import Synchronization

/// A request on its way to a shard. The caller may cancel it before, while or after it arrives.
final class PendingShardRequest: Sendable {
  private enum State {
    case onItsWay
    case asked(RequestToken)
    case cancelled
  }

  private let state = Mutex(State.onItsWay)

  /// True if the caller has gone before the shard had the request.
  var isCancelled: Bool {
    state.withLock { state in
      if case .cancelled = state { true } else { false }
    }
  }

  /// Notes that the shard has the request under `token`. Returns true if it has already been cancelled.
  func asked(_ token: RequestToken) -> Bool {
    state.withLock { state in
      if case .cancelled = state { return true }
      state = .asked(token)
      return false
    }
  }

  /// Notes that the request has been cancelled. Returns its token if the shard already has it.
  func cancelled() -> RequestToken? {
    state.withLock { state in
      defer { state = .cancelled }
      if case .asked(let token) = state { return token }
      return nil
    }
  }
}
