internal import Synchronization

/// A flag that any thread can set, and that then stays set.
public final class Latch: Sendable {
  private let flag: Atomic<Bool>

  /// Creates a latch.
  public init(isSet: Bool = false) { flag = Atomic(isSet) }

  /// True once it has been set.
  public var isSet: Bool { flag.load(ordering: .acquiring) }

  /// Sets it for good.
  public func set() { flag.store(true, ordering: .releasing) }
}

/// Runs `body` with a latch that is set when the task is cancelled, for work that waits its turn on another thread.
public func withCancellationLatch<Answer>(
  _ body: (_ givenUp: Latch) async throws -> Answer
) async rethrows -> Answer {
  let givenUp = Latch()
  return try await withTaskCancellationHandler {
    try await body(givenUp)
  } onCancel: {
    givenUp.set()
  }
}
