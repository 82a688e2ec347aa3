internal import ClusterMetadata
internal import Model
internal import Synchronization

/// The sizes of the partitions that this broker leads. Lanes report changes, and heartbeats pass them on to the
/// coordinator, which balances bytes across brokers.
final class LeaderPartitionSizes: Sendable {
  private struct State {
    /// Partitions that are large enough to report, or once were: their size, and what the coordinator was last told.
    var sizes = PartitionMap<(now: Int, told: Int)>()
    var mayHaveNews = false
    var callsLeft = 0
    var coordinators: [CoordinatorRegistration] = []
  }

  /// How often each lane reports its partitions' sizes.
  static let interval = Duration.seconds(5)
  /// All sizes are sent again after this many heartbeats, because some may have been lost.
  private static let callsMax = 60
  private static let toldMax = 2_000
  /// Smaller differences are not worth reporting.
  private static let differenceMin = 1 << 20
  private let state = Mutex(State())

  /// Notes new sizes; nil for partitions not led here.
  func note(_ sizes: [TopicPartition: Int?]) {
    guard !sizes.isEmpty else { return }
    state.withLock { state in
      state.mayHaveNews = true
      for (place, size) in sizes {
        let told = state.sizes[place]?.told ?? 0
        state.sizes[place] = size.flatMap { max($0, told) >= Self.differenceMin ? ($0, told) : nil }
      }
    }
  }

  /// Resends all sizes after a coordinator restart, so that it does not mistake large partitions for small ones.
  func note(coordinators: [CoordinatorRegistration]) {
    state.withLock { if $0.coordinators != coordinators { ($0.coordinators, $0.callsLeft) = (coordinators, 0) } }
  }

  /// The changes to send with the next heartbeat.
  func takeChanges() -> [TopicPartition: Int] {
    state.withLock { state in
      state.callsLeft -= 1
      if state.callsLeft < 0 {
        state.callsLeft = Self.callsMax
        state.mayHaveNews = true
        for (place, size) in state.sizes { state.sizes[place] = (size.now, 0) }
      }
      guard state.mayHaveNews else { return [:] }
      let changed = state.sizes.filter { _, size in abs(size.now - size.told) >= max(Self.differenceMin, size.told / 16)
      }
      state.mayHaveNews = changed.count > Self.toldMax
      var news: [TopicPartition: Int] = [:]
      for (place, size) in changed.prefix(Self.toldMax) {
        news[place] = size.now
        state.sizes[place] = (size.now, size.now)
      }
      return news
    }
  }
}
