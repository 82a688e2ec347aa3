import Model

/// The name, help text and labels of a metric. Each one is a static value next to the code that updates it.
public struct MetricDescription: Sendable {
  let name: String
  let help: String
  let labels: [String]

  init(_ name: String, _ help: String, labels: [String]) {
    precondition(isMetricName(name), "\(name) is no name for a metric")
    precondition(labels.allSatisfy(isMetricName), "\(name) has a label that is no name")
    precondition(Set(labels).count == labels.count && !labels.contains("le"), "\(name) has a wrong label")
    self.name = name
    self.help = help
    self.labels = labels
  }
}

/// Describes a metric that only increases, such as the number of appended records. Its name ends in `_total`.
public struct CounterDescription: Sendable {
  let base: MetricDescription

  /// Creates a description. Series are distinguished by the values of `labels`.
  public init(_ name: String, _ help: String, labels: [String] = []) {
    precondition(name.hasSuffix("_total"), "a counter's name ends in _total, unlike \(name)")
    base = MetricDescription(name, help, labels: labels)
  }
}

/// Describes a metric that can go up and down, such as the number of open connections.
public struct GaugeDescription: Sendable {
  let base: MetricDescription

  /// Creates a description. Series are distinguished by the values of `labels`.
  public init(_ name: String, _ help: String, labels: [String] = []) {
    base = MetricDescription(name, help, labels: labels)
  }
}

/// Describes a metric that counts durations in buckets, and exposes them in seconds.
public struct HistogramDescription: Sendable {
  let base: MetricDescription
  /// In nanoseconds.
  let bounds: [Int64]

  /// Creates a description. The name must end in `_seconds`. `bounds` are inclusive and must be ascending.
  public init(_ name: String, _ help: String, bounds: [Duration] = Self.latencies, labels: [String] = []) {
    precondition(name.hasSuffix("_seconds"), "a histogram of durations ends in _seconds, unlike \(name)")
    precondition(zip(bounds, bounds.dropFirst()).allSatisfy { $0 < $1 }, "the bounds of \(name) do not rise")
    base = MetricDescription(name, help, labels: labels)
    self.bounds = bounds.map(\.nanoseconds)
  }

  /// Bounds from 50 microseconds to 10 seconds, suitable for latencies.
  public static let latencies: [Duration] = [
    .microseconds(50), .microseconds(100), .microseconds(250), .microseconds(500), .milliseconds(1),
    .microseconds(2500),
    .milliseconds(5), .milliseconds(10), .milliseconds(25), .milliseconds(50), .milliseconds(100), .milliseconds(250),
    .milliseconds(500), .seconds(1), .milliseconds(2500), .seconds(10),
  ]
}

private func isMetricName(_ name: String) -> Bool {
  guard let first = name.utf8.first, !(UInt8(ascii: "0")...UInt8(ascii: "9")).contains(first) else { return false }
  return name.utf8.allSatisfy { byte in
    (UInt8(ascii: "a")...UInt8(ascii: "z")).contains(byte) || (UInt8(ascii: "0")...UInt8(ascii: "9")).contains(byte)
      || byte == UInt8(ascii: "_")
  }
}
