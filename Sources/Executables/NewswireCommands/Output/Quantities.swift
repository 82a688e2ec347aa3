/// A readable size such as `1.5 MB`.
func bytesText(_ bytes: Int64) -> String {
  let units: [(String, Double)] = [("TB", 1e12), ("GB", 1e9), ("MB", 1e6), ("kB", 1e3)]
  guard let unit = units.first(where: { Double(bytes.magnitude) >= $0.1 }) else { return "\(bytes) B" }
  return "\(fixed(Double(bytes) / unit.1, 1)) \(unit.0)"
}

/// A whole number with spaces between groups of three digits: `1 234 567`.
func grouped(_ number: Int64) -> String {
  let digits = String(number.magnitude)
  var text = ""
  for (index, digit) in digits.enumerated() {
    if index > 0, (digits.count - index) % 3 == 0 { text.append(" ") }
    text.append(digit)
  }
  return number < 0 ? "-\(text)" : text
}

/// The placeholder for a missing value in a table.
let absent = "-"

/// A value in a table.
func shown(_ value: (some CustomStringConvertible)?) -> String {
  guard let text = value?.description, !text.isEmpty else { return absent }
  return text
}

/// A list of numbers in a table: `1,2,3`.
func numbersText(_ numbers: [Int32]) -> String {
  numbers.isEmpty ? absent : numbers.map { "\($0)" }.joined(separator: ",")
}

/// An age in whole units, of which it has at least two, unless they are seconds.
func ageText(_ milliseconds: Int64) -> String {
  let seconds = max(0, milliseconds / 1000)
  let units: [(Int64, String)] = [(86_400, "d"), (3600, "h"), (60, "min")]
  for (length, unit) in units where seconds >= 2 * length { return "\(seconds / length) \(unit)" }
  return "\(seconds) s"
}
