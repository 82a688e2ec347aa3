import Synchronization

/// A pool of compression contexts, which are expensive to create. Thread-safe.
final class ContextPool<Context: AnyObject & Sendable>: Sendable {
  private let idle = Mutex<[Context]>([])

  /// The maximum number of idle contexts.
  private static var idleMax: Int { 8 }

  /// An idle context, or a new one from `make`.
  func take(_ make: () -> Context?) -> Context? {
    idle.withLock { $0.popLast() } ?? make()
  }

  /// Frees the idle contexts.
  func rest() { idle.withLock { $0 = [] } }

  /// Returns a context to the pool, if there is room.
  func give(_ context: Context) {
    idle.withLock { contexts in
      if contexts.count < Self.idleMax { contexts.append(context) }
    }
  }
}
