internal import Glibc
public import Model

private func read(_ clock: clockid_t) -> Int64 {
  var time = timespec()
  clock_gettime(clock, &time)
  return Int64(time.tv_sec) &* 1_000_000_000 &+ Int64(time.tv_nsec)
}

/// The current time on the clock that keeps running while the machine sleeps (CLOCK_BOOTTIME).
public func monotonicNow() -> Instant { Instant(read(CLOCK_BOOTTIME)) }

/// The timeout for a request to another node that has until `deadline`. It is never zero, which could mean the default.
public func timeLeft(until deadline: Instant) -> Duration { max(deadline - monotonicNow(), .milliseconds(1)) }

/// The CPU time of the thread or process to which `clock` belongs; zero if it has ended.
func processorTime(_ clock: clockid_t) -> Duration {
  var time = timespec()
  guard clock_gettime(clock, &time) == 0 else { return .zero }
  return .seconds(time.tv_sec) + .nanoseconds(time.tv_nsec)
}

/// How long the calling thread has waited for a CPU while ready to run; nil if unknown.
public func processorWait() -> Duration? {
  // Time running and time waiting to run, both in nanoseconds, and the number of time slices.
  let numbers = kernelText("/proc/thread-self/schedstat")?.split(separator: " ") ?? []
  guard numbers.count > 1, let waited = Int64(numbers[1]) else { return nil }
  return .nanoseconds(waited)
}

/// The current time in milliseconds since 1970.
public func wallClock() -> Timestamp { Timestamp(read(CLOCK_REALTIME) / 1_000_000) }

/// Random numbers from the operating system, for identifiers and jitter.
public struct SystemRandom: RandomNumberGenerator, Sendable {
  private var generator = SystemRandomNumberGenerator()
  /// Creates a generator. All generators share the same source.
  public init() {}
  /// The next 64 random bits.
  public mutating func next() -> UInt64 { generator.next() }
}
