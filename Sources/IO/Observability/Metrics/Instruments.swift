import Model
import Synchronization

/// One series of a metric that only increases. Thread-safe; costs one atomic addition.
public final class Counter: Sendable {
  private let count = Atomic<Int>(0)

  init() {}

  /// Adds `amount`, which must not be negative.
  public func add(_ amount: Int = 1) {
    count.wrappingAdd(amount, ordering: .relaxed)
  }

  /// The current total.
  public var value: Int { count.load(ordering: .relaxed) }
}

/// One series of a metric that can go up and down. Thread-safe.
public final class Gauge: Sendable {
  private let level = Atomic<Int>(0)

  init() {}

  /// Sets the value.
  public func set(_ value: Int) { level.store(value, ordering: .relaxed) }
  /// Adds to the value, or subtracts if negative.
  public func add(_ amount: Int) { level.wrappingAdd(amount, ordering: .relaxed) }
  /// The current value.
  public var value: Int { level.load(ordering: .relaxed) }
}

/// One series of a histogram. Thread-safe; costs two atomic additions per value.
public final class Histogram: @unchecked Sendable {
  /// In nanoseconds.
  let bounds: [Int64]
  /// The non-cumulative count for each bucket, including one above the last bound.
  private let counts: UnsafeMutablePointer<Atomic<Int>>
  /// Unsigned, so that it begins again at zero, which collectors take for a reset.
  private let total = Atomic<UInt>(0)

  init(bounds: [Int64]) {
    self.bounds = bounds
    counts = .allocate(capacity: bounds.count + 1)
    for index in 0...bounds.count { (counts + index).initialize(to: Atomic(0)) }
  }

  deinit {
    counts.deinitialize(count: bounds.count + 1)
    counts.deallocate()
  }

  /// Adds a duration.
  public func observe(_ duration: Duration) {
    let value = duration.nanoseconds
    counts[bounds.partitioningIndex { value <= $0 }].wrappingAdd(1, ordering: .relaxed)
    total.wrappingAdd(UInt(clamping: value), ordering: .relaxed)
  }

  /// The cumulative count for each bucket, and the sum of all durations in nanoseconds.
  var snapshot: (cumulative: [Int], sum: UInt) {
    var running = 0
    let cumulative = (0...bounds.count).map { index in
      running += counts[index].load(ordering: .relaxed)
      return running
    }
    return (cumulative, total.load(ordering: .relaxed))
  }
}
