internal import ClusterMetadata
internal import Model
internal import Synchronization

/// The sizes of the partitions that this broker leads. Lanes report changes, and heartbeats pass them on to the
/// coordinator, which balances bytes across brokers.
final class LedSizes: Sendable {
  private struct State {
    /// Partitions that are large enough to report, or were when last reported.
    var sizes: [TopicPartition: Int] = [:]
    /// Partitions whose size was updated since the last heartbeat looked at them.
    var changed: Set<TopicPartition> = []
    /// The sizes last reported to the coordinator.
    var told: [TopicPartition: Int] = [:]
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
      for (place, size) in sizes {
        if let size, size >= Self.differenceMin || state.told[place] != nil {
          state.sizes[place] = size
          state.changed.insert(place)
        } else {
          state.sizes[place] = nil
        }
      }
    }
  }

  /// Has all sizes sent again if a coordinator has started anew, before it takes large partitions for small ones.
  func note(coordinators: [CoordinatorRegistration]) {
    state.withLock { if $0.coordinators != coordinators { ($0.coordinators, $0.callsLeft) = (coordinators, 0) } }
  }

  /// The changes to send with the next heartbeat.
  func takeNews() -> [TopicPartition: Int] {
    state.withLock { state in
      state.callsLeft -= 1
      if state.callsLeft < 0 {
        state.callsLeft = Self.callsMax
        state.told = [:]
        state.changed = Set(state.sizes.keys)
      }
      guard !state.changed.isEmpty else { return [:] }
      var news: [TopicPartition: Int] = [:]
      var left: Set<TopicPartition> = []
      for place in state.changed {
        guard news.count < Self.toldMax else {
          left.insert(place)
          continue
        }
        guard let size = state.sizes[place] else { continue }
        let told = state.told[place] ?? 0
        guard abs(size - told) >= max(Self.differenceMin, told / 16) else { continue }
        news[place] = size
        state.told[place] = size
      }
      state.changed = left
      return news
    }
  }
}
