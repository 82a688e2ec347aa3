internal import Model

/// Formats a number with `digits` decimal places.
func fixed(_ value: Double, _ digits: Int) -> String {
  guard value.isFinite, abs(value) < 1e15 else { return "-" }
  var factor = 1.0
  for _ in 0..<digits { factor *= 10 }
  let scaled = (abs(value) * factor).rounded()
  let whole = Int64(scaled / factor)
  let sign = value < 0 && scaled > 0 ? "-" : ""
  guard digits > 0 else { return "\(sign)\(whole)" }
  return "\(sign)\(whole).\((Int64(scaled) - whole * Int64(factor)).zeroPadded(to: digits))"
}

/// Formats a duration in seconds with two decimal places.
func inSeconds(_ duration: Duration) -> String { fixed(duration.seconds, 2) }

extension Duration {
  /// The duration in seconds.
  var seconds: Double { Double(components.seconds) + Double(components.attoseconds) / 1e18 }
}
