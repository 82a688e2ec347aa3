/// How latencies account for calls that were not made because earlier calls were late.
enum LatencyCorrection: Hashable, Sendable {
  /// No correction, because calls have no due time.
  case none
  /// Each latency is measured from the time when its record was due, even if it was sent later.
  case dueTime
  /// Callers waited for their answers; the omitted calls are filled in as if each caller had made one every `interval`
  /// nanoseconds.
  case interval(Int64)

  /// The correction for callers that wait for their answers. The interval is the median latency: the mean would grow
  /// with the very stalls that are to be filled in.
  static func closedLoop(_ latency: LatencyHistogram) -> LatencyCorrection {
    latency.percentile(0.5).map { .interval(max(1, $0)) } ?? .none
  }

  /// The latencies including omitted calls.
  func applied(to latency: LatencyHistogram) -> LatencyHistogram {
    switch self {
    case .none, .dueTime: latency
    case .interval(let interval): latency.corrected(interval: interval)
    }
  }

  /// The correction as JSON.
  var json: JSON {
    switch self {
    case .none: .null
    case .dueTime: "due time"
    case .interval(let interval): .string("expected interval of \(fixed(Double(interval) / 1e6, 3)) ms")
    }
  }
}
