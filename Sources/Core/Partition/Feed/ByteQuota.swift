public import Model

/// A rate limit in bytes per second, allowing bursts of up to a tenth of a second's worth.
///
/// A single take may overdraw the quota; it then stays closed until the debt is paid off.
public struct ByteQuota: Hashable, Sendable {
  private static let burst = Duration.milliseconds(100)

  private let bytesPerSecond: Double
  /// Until when the bytes taken so far use up the rate. This is all that changes, so that loops can share a quota by
  /// adding up their changes.
  public private(set) var usedUntil: Instant

  /// Creates a quota of which nothing has been used after `usedUntil`; by default, a full one.
  public init(bytesPerSecond: Int, usedUntil: Instant = Instant(.min), at now: Instant) {
    self.bytesPerSecond = Double(max(bytesPerSecond, 1))
    self.usedUntil = max(usedUntil, now + (.zero - Self.burst))
  }

  /// True if bytes may be taken at `now`.
  mutating func isOpen(at now: Instant) -> Bool {
    usedUntil = max(usedUntil, now + (.zero - Self.burst))
    return usedUntil < now
  }

  /// Takes `bytes`, even if that overdraws the quota.
  public mutating func take(_ bytes: Int) {
    usedUntil = usedUntil + .nanoseconds(Int64(Double(bytes) / bytesPerSecond * 1e9))
  }

  mutating func giveBack(_ bytes: Int) { take(-bytes) }

  /// When bytes may be taken again.
  public var opensAt: Instant { usedUntil + .nanoseconds(1) }
}
