public import ClusterMetadata
public import Model
public import Runtime

/// The cluster's metadata as known to this node. It may be behind, but is never wrong.
///
/// Updated from one place only: `MetadataHost` on a coordinator, `MetadataReplica` on other nodes. Can be read and
/// observed from anywhere.
public final class MetadataView: Sendable {
  private struct Waiter {
    let isSatisfied: @Sendable (State) -> Bool
    let continuation: CheckedContinuation<MetadataImage, any Error>
  }

  private struct State {
    var image = MetadataImage()
    var isOutOfTouch = false
    var observers: [(loop: EventLoop, body: @Sendable (MetadataImage) -> Void)] = []
    var waiting: [UInt64: Waiter] = [:]
    var nextWaiter: UInt64 = 0
    /// Why nobody can wait any more.
    var end: Refusal?

    mutating func takeSatisfied() -> [CheckedContinuation<MetadataImage, any Error>] {
      let satisfied = waiting.filter { $0.value.isSatisfied(self) }
      for id in satisfied.keys { waiting[id] = nil }
      return satisfied.values.map(\.continuation)
    }
  }

  private let state = ContendedMutex(State())

  /// Creates an empty view, for a cluster that is not known yet.
  public init() {}

  /// The latest metadata.
  public var image: MetadataImage { state.withLock { $0.image } }

  /// Replaces the metadata with a newer image and notifies observers and waiting tasks.
  public func publish(_ image: MetadataImage) {
    let (observers, ready) = state.withLock { state in
      state.image = image
      return (state.observers, state.takeSatisfied())
    }
    for (loop, body) in observers { loop.execute { body(image) } }
    for continuation in ready { continuation.resume(returning: image) }
  }

  /// True while no coordinator answers this node, so that the metadata may fall behind without notice.
  public var isOutOfTouch: Bool { state.withLock { $0.isOutOfTouch } }

  /// Notes whether a coordinator has failed to answer.
  public func note(isOutOfTouch: Bool) {
    let (image, ready) = state.withLock { state in
      let hasChanged = state.isOutOfTouch != isOutOfTouch
      state.isOutOfTouch = isOutOfTouch
      return (state.image, hasChanged ? state.takeSatisfied() : [])
    }
    for continuation in ready { continuation.resume(returning: image) }
  }

  /// Calls `body` on `loop` with the current image, then with each newer one in order.
  public func observe(on loop: EventLoop, _ body: @escaping @Sendable (MetadataImage) -> Void) {
    state.withLock { state in
      state.observers.append((loop, body))
      let image = state.image
      loop.execute { body(image) }
    }
  }

  /// True once the node is stopping.
  public var isOver: Bool { state.withLock { $0.end != nil } }

  /// Makes all current and future waits for newer images fail, because the node is stopping. Observers are still
  /// notified.
  public func endWaiting(_ refusal: Refusal = Refusal(.shuttingDown, "this node is stopping")) {
    let waiting = state.withLock { state in
      state.end = state.end ?? refusal
      defer { state.waiting = [:] }
      return state.waiting.values.map(\.continuation)
    }
    for continuation in waiting { continuation.resume(throwing: refusal) }
  }

  /// Waits for an image that goes beyond `offset`. Throws if the task is cancelled or the node is stopping.
  public func image(after offset: MetadataOffset) async throws -> MetadataImage {
    try await image { $0.image.endOffset > offset }
  }

  /// Waits like `image(after:)`, but also ends once `isOutOfTouch` differs from `wasOutOfTouch`.
  public func image(after offset: MetadataOffset, wasOutOfTouch: Bool) async throws -> MetadataImage {
    try await image { $0.image.endOffset > offset || $0.isOutOfTouch != wasOutOfTouch }
  }

  private func image(once isSatisfied: @escaping @Sendable (State) -> Bool) async throws -> MetadataImage {
    let id = state.withLock { state in
      state.nextWaiter += 1
      return state.nextWaiter
    }
    return try await withTaskCancellationHandler {
      try await withCheckedThrowingContinuation { continuation in
        let answer: Result<MetadataImage, any Error>? = state.withLock { state in
          if isSatisfied(state) { return .success(state.image) }
          if let end = state.end { return .failure(end) }
          state.waiting[id] = Waiter(isSatisfied: isSatisfied, continuation: continuation)
          return nil
        }
        if let answer {
          continuation.resume(with: answer)
        } else if Task.isCancelled {
          cancel(id)
        }
      }
    } onCancel: {
      cancel(id)
    }
  }

  private func cancel(_ id: UInt64) {
    let waiter = state.withLock { $0.waiting.removeValue(forKey: id) }
    waiter?.continuation.resume(throwing: CancellationError())
  }
}
