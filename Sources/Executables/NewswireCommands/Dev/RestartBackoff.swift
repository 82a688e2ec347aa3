/// The pause before a dead node is restarted. It grows if the node repeatedly dies soon after its start.
struct RestartBackoff: Hashable, Sendable {
  /// A node that has run for this long counts as working.
  static let provedAfter = Duration.seconds(10)
  private static let first = Duration.milliseconds(100)
  private static let longest = Duration.seconds(5)

  /// How often the node has died early since it last counted as working.
  private(set) var earlyExitCount = 0

  /// The pause before the next start of a node that has run for `age`.
  mutating func pause(afterLiving age: Duration) -> Duration {
    earlyExitCount = age < Self.provedAfter ? earlyExitCount + 1 : 1
    return min(Self.longest, Self.first * (1 << min(earlyExitCount - 1, 10)))
  }
}
