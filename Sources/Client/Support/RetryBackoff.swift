/// Exponential backoff between retries, with an upper bound and 20% jitter.
struct RetryBackoff: Hashable, Sendable {
  var initial: Duration = .milliseconds(50)
  var longest: Duration = .seconds(1)

  /// A factor for delays, which keeps clients from retrying at the same moment.
  static func jitter(using generator: inout some RandomNumberGenerator) -> Double {
    .random(in: 0.8...1.2, using: &generator)
  }

  /// The delay before retry number `attempt`, starting at 1.
  func delay(attempt: Int, using generator: inout some RandomNumberGenerator) -> Duration {
    delay(attempt: attempt, jitter: Self.jitter(using: &generator))
  }

  /// The same with a given `jitter`.
  func delay(attempt: Int, jitter: Double) -> Duration {
    precondition(attempt >= 1, "the first repetition is number 1")
    let doubled = attempt > 20 ? longest : min(longest, initial * (1 << (attempt - 1)))
    return doubled * jitter
  }
}
