internal import Model

/// Limits how often the readers at a partition's end are woken, so that a hundred of them cost what ten do.
///
/// An answer costs nearly the same for one record as for many. So the more readers wait, the more records each gets at
/// a time. After an idle period, nobody waits.
struct WakeThrottle {
  /// Fewer readers are always woken at once.
  private static let readersMin = 20
  /// 10,000 answers a second: 10 ms for a hundred readers.
  private static let pausePerReader = Duration.microseconds(100)
  private static let pauseMax = Duration.milliseconds(100)

  private var due = Instant(.min)

  /// The time until `count` readers are to be woken; nil for at once.
  mutating func delay(waking count: Int, at now: Instant) -> Duration? {
    guard count >= Self.readersMin else { return nil }
    let wake = max(due, now)
    due = wake + min(Self.pausePerReader * count, Self.pauseMax)
    return wake - now
  }
}
