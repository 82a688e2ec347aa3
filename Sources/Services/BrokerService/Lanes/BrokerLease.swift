internal import Model
internal import Runtime
internal import Synchronization

/// The time for which this broker may consider itself a leader. Each answered heartbeat renews it, counting from when
/// it was sent.
///
/// Epochs protect writes. The lease is for reads: it keeps a broker that was cut off or paused from telling readers
/// that records they got from a new leader do not exist.
final class BrokerLease: Sendable {
  private struct State {
    var end: Instant?
    /// When the last answered heartbeat was sent, and the end of the coordinator's metadata when it answered.
    var answered: (sentAt: Instant, metadataEnd: MetadataOffset)?
  }

  private let state = Mutex(State())

  /// Renews the lease after an answer to the heartbeat sent at `sent`. `metadataEnd` is the end of the coordinator's
  /// metadata.
  func renew(sentAt sent: Instant, for duration: Duration, metadataEnd: MetadataOffset) {
    state.withLock { $0 = State(end: sent + duration, answered: (sent, metadataEnd)) }
  }

  /// Ends the lease, because the coordinator has said that this broker leads nothing.
  func giveUp() { state.withLock { $0 = State() } }

  /// True while the coordinator guarantees that no other broker leads this broker's partitions.
  var holds: Bool {
    guard let end = state.withLock({ $0.end }) else { return false }
    return monotonicNow() < end
  }

  /// True if the lease holds, its heartbeat was sent at `moment` or later, and `end` covers that reply's metadata.
  func isKnown(at moment: Instant = Instant(0), by end: MetadataOffset) -> Bool {
    guard holds, let answered = state.withLock({ $0.answered }) else { return false }
    return answered.sentAt >= moment && answered.metadataEnd <= end
  }
}
