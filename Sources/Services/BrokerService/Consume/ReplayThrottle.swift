internal import Model

/// Slows down readers of old records, so that writers and readers of new records do not have to wait for them.
///
/// Readers of old records take whatever a machine has left: a handful of them would get the same share of the
/// processors as everyone else. So they rest when the loop has to wait for a processor while records are being written.
/// Together they always outpace the writers. Belongs to one loop.
struct ReplayThrottle {
  /// A reader with at least this much left before the end is reading old records.
  static let bytesBehindMin = 64 << 20
  /// How often the rate is adjusted.
  private static let interval = Duration.milliseconds(50)
  /// The share of its time that the loop may wait for a processor.
  private static let waitingShareMax = 0.2
  /// The minimum rate, relative to the rate of writes.
  private static let writesShare = 1.25
  /// The minimum rate, in bytes per second.
  private static let rateMin = 16e6
  private static let rateMax = 16e9
  /// Writes below this rate, in bytes per second, do not slow readers down.
  private static let writesMin = 1e6
  /// However many readers there are. A `Fetch` gives up a partition that stays silent for twice as long.
  private static let restMax = Duration.seconds(1)

  private struct Look {
    let moment: Instant
    /// The total time that the loop had waited for a processor.
    let waited: Duration
    /// The total size of what had been written.
    let writtenBytes: Int
  }

  /// The current limit, in bytes per second.
  private(set) var rate = rateMax
  private var last: Look?
  /// When the limit allows the next read.
  private var due = Instant(0)

  /// Notes that old records were read, and returns how long to rest now. `waited` returns the total time that the loop
  /// has waited for a processor. If the system does not tell, it is nil and nobody rests.
  mutating func rest(
    afterReading bytes: Int, at now: Instant, writtenBytes: Int, waited: () -> Duration?
  ) -> Duration {
    if last.map({ now - $0.moment >= Self.interval }) ?? true, let waited = waited() {
      adapt(to: Look(moment: now, waited: waited, writtenBytes: writtenBytes))
    }
    due = min(max(due, now) + .seconds(Double(bytes) / rate), now + Self.restMax)
    return due - now
  }

  private mutating func adapt(to look: Look) {
    defer { last = look }
    guard let last else { return }
    let time = look.moment - last.moment
    let writes = Double(look.writtenBytes - last.writtenBytes) / (time / .seconds(1))
    guard writes >= Self.writesMin else { return rate = Self.rateMax }
    let waitingShare = (look.waited - last.waited) / time
    // Going from no limit to an effective one in small steps would take too long.
    let leastNeeded = max(writes * Self.writesShare, Self.rateMin)
    if waitingShare > Self.waitingShareMax {
      rate = rate == Self.rateMax ? leastNeeded : max(rate * 0.8, leastNeeded)
    } else {
      rate = min(max(rate * 1.1, leastNeeded), Self.rateMax)
    }
  }
}
