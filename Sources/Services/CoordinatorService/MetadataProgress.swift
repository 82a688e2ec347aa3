internal import ClusterMetadata
internal import Model
internal import Synchronization

/// Tracks how far each node has applied the metadata, as reported by heartbeats.
///
/// A change is only answered once the nodes know of it, so that, for instance, a new topic can be written to right
/// away. The wait is bounded, so that slow or lost nodes cannot block anything.
final class MetadataProgress: Sendable {
  /// A node that follows the metadata.
  enum Follower: Hashable, Sendable {
    case broker(BrokerID)
    case groupCoordinator(GroupCoordinatorID)
  }

  private struct Waiter {
    var missing: Set<Follower>
    let end: MetadataOffset
    let continuation: CheckedContinuation<Void, Never>
  }

  private struct State {
    var applied: [Follower: MetadataOffset] = [:]
    var waiting: [UInt64: Waiter] = [:]
    var nextWaiter: UInt64 = 0
  }

  private static let waitMax = Duration.seconds(5)
  private let state = Mutex(State())

  /// Notes that `follower` has applied everything before `end`.
  func note(_ follower: Follower, appliedEnd end: MetadataOffset) {
    state.withLock { $0.applied[follower] = end }
    updateWaiters(upTo: end) { $0.remove(follower) }
  }

  /// Waits no longer for nodes that have left or been fenced.
  func skipAbsent(in image: MetadataImage) {
    updateWaiters(upTo: image.endOffset) { $0.formIntersection(Self.followers(in: image)) }
  }

  private func updateWaiters(upTo end: MetadataOffset, _ change: (_ missing: inout Set<Follower>) -> Void) {
    let done = state.withLock { state in
      var done: [CheckedContinuation<Void, Never>] = []
      for (id, var waiter) in state.waiting where waiter.end <= end {
        change(&waiter.missing)
        state.waiting[id] = waiter.missing.isEmpty ? nil : waiter
        if waiter.missing.isEmpty { done.append(waiter.continuation) }
      }
      return done
    }
    for continuation in done { continuation.resume() }
  }

  private static func followers(in image: MetadataImage) -> Set<Follower> {
    let brokers = image.brokers.filter { $0.availability == .active }.map { Follower.broker($0.id) }
    let others = image.groupCoordinators.filter(\.isLive).map { Follower.groupCoordinator($0.id) }
    return Set(brokers + others)
  }

  /// Waits until every active node has applied `image`, for at most `waitMax`.
  func settle(_ image: MetadataImage) async {
    let followers = Self.followers(in: image)
    await withTaskGroup(of: Void.self) { group in
      group.addTask { try? await Task.sleep(for: Self.waitMax) }
      group.addTask { await self.wait(for: followers, until: image.endOffset) }
      await group.next()
      group.cancelAll()
    }
  }

  private func wait(for followers: Set<Follower>, until end: MetadataOffset) async {
    let id = state.withLock { state in
      state.nextWaiter += 1
      return state.nextWaiter
    }
    await withTaskCancellationHandler {
      await withCheckedContinuation { continuation in
        let isDone = state.withLock { state in
          let missing = followers.filter { (state.applied[$0] ?? .zero) < end }
          // A cancellation from here on finds the waiter.
          if missing.isEmpty || Task.isCancelled { return true }
          state.waiting[id] = Waiter(missing: missing, end: end, continuation: continuation)
          return false
        }
        if isDone { continuation.resume() }
      }
    } onCancel: {
      let waiter = state.withLock { $0.waiting.removeValue(forKey: id) }
      waiter?.continuation.resume()
    }
  }
}
