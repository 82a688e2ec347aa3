import CSystemd

/// Notifies systemd, if it supervises this process. Otherwise, all functions do nothing.
public enum ServiceManager {
  /// Reports that the service has started.
  public static func ready() { notify("READY=1") }

  /// Reports that the service is stopping.
  public static func stopping() { notify("STOPPING=1") }

  /// Requests more time to start or stop, counted from now.
  public static func extendTimeout(by duration: Duration) {
    notify("EXTEND_TIMEOUT_USEC=\(duration.components.seconds * 1_000_000)")
  }

  /// Reports that the service is alive. Call this from a loop that would indicate a failure if it stopped.
  public static func keepAlive() {
    notify("WATCHDOG=1")
  }

  /// How often to call `keepAlive`: half the unit's watchdog timeout; nil if there is no watchdog.
  public static var keepAliveInterval: Duration? {
    var microseconds: UInt64 = 0
    guard sd_watchdog_enabled(0, &microseconds) > 0 else { return nil }
    return .microseconds(Int64(clamping: microseconds / 2))
  }

  private static func notify(_ state: String) {
    _ = sd_notify(0, state)
  }
}
