import Model

/// Rate limits for frames that cost this side more than the peer.
struct AbuseLimits: Sendable {
  /// A token bucket: its size, and how many tokens are added per second.
  struct Rate: Sendable {
    var burst: Double
    var perSecond: Double
  }

  /// Streams reset by the peer ("rapid reset"), and resets caused by the peer's errors.
  var resets = Rate(burst: 1000, perSecond: 200)
  /// PING frames since the last response. Clients probe the connection's bandwidth with a PING for each.
  var pings = Rate(burst: 100, perSecond: 20)
  /// SETTINGS frames.
  var settings = Rate(burst: 50, perSecond: 5)
  /// Frames without content: empty DATA, PRIORITY and additional headers.
  var empty = Rate(burst: 1000, perSecond: 100)
}

/// Checks a peer's frames against the rate limits.
struct AbuseGuard {
  /// A call that is cancelled after this long does not count as a reset. The limit of streams bounds their rate.
  static let fairWait = Duration.milliseconds(100)
  /// For how much time without reading a peer can save up resets.
  private static let backlogMax = Duration.seconds(10)

  /// The kinds of frames that are limited.
  enum Kind: Int, CaseIterable {
    case reset, ping, settings, empty
  }

  private var tokens: [Double]
  private var last: [Instant]
  private let rates: [AbuseLimits.Rate]

  /// Starts with full buckets.
  init(_ limits: AbuseLimits) {
    rates = [limits.resets, limits.pings, limits.settings, limits.empty]
    tokens = rates.map(\.burst)
    last = rates.map { _ in Instant(0) }
  }

  /// Fills a bucket again.
  mutating func refill(_ kind: Kind) { tokens[kind.rawValue] = rates[kind.rawValue].burst }

  /// Allows the resets that a fair peer may have sent while it was not read. Its calls' waits cannot be seen afterwards,
  /// because their first and last frames are read together.
  mutating func allowResets(ofPause pause: Duration, streamsMax: Int) {
    let index = Kind.reset.rawValue
    func fairCount(in time: Duration) -> Double { Double(streamsMax) * (time / Self.fairWait) }
    tokens[index] = min(tokens[index] + fairCount(in: pause), rates[index].burst + fairCount(in: Self.backlogMax))
  }

  /// Counts a frame. Returns false if it exceeds the limit.
  mutating func allows(_ kind: Kind, at now: Instant) -> Bool {
    let index = kind.rawValue
    let seconds = Double(max(0, now.rawValue - last[index].rawValue)) / 1e9
    last[index] = now
    let refilled = min(rates[index].burst, tokens[index] + seconds * rates[index].perSecond)
    tokens[index] = max(tokens[index], refilled) - 1
    return tokens[index] >= 0
  }
}
