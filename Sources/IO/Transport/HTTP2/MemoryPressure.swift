/// How much of a memory budget of the process is in use.
public enum MemoryPressure: Comparable, Sendable {
  /// Less than a quarter.
  case low
  /// At least a quarter.
  case moderate
  /// More than half.
  case high
  /// More than three quarters.
  case critical

  /// The pressure on the memory of received messages. Large ones are refused when it is used up.
  public static var received: Self { MemoryBudget.received.pressure }
  /// True if that is at least moderate, or the large messages that are arriving will make it so.
  public static var isRising: Bool { max(received, MemoryBudget.announced.pressure) > .low }

  init(_ bytes: Int, of limit: Int) {
    let quarter = limit / 4
    self = bytes < quarter ? .low : bytes <= 2 * quarter ? .moderate : bytes <= 3 * quarter ? .high : .critical
  }
}
