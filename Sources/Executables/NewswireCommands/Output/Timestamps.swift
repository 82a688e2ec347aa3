internal import Glibc

/// Parses timestamps.
enum TimestampText {
  /// Parses a timestamp such as `2026-07-01T12:00:00Z`, `2026-07-01T14:00+02:00`, `2026-07-01 12:00` or `2026-07-01` to
  /// milliseconds since 1970. Without a time zone it is in UTC.
  static func milliseconds(_ text: String) -> Int64? {
    var rest = text[...]
    var parts = tm()
    guard let year = number(&rest, 4), skip("-", &rest), let month = number(&rest, 2), (1...12).contains(month),
      skip("-", &rest), let day = number(&rest, 2), (1...31).contains(day)
    else { return nil }
    parts.tm_year = year - 1900
    parts.tm_mon = month - 1
    parts.tm_mday = day
    let midnight = Int64(timegm(&parts))
    // `timegm` turns a day that the month does not have into one of the next month.
    guard parts.tm_mday == day else { return nil }
    guard !rest.isEmpty else { return midnight * 1000 }
    guard skip("T", &rest) || skip(" ", &rest), let hour = number(&rest, 2), hour < 24, skip(":", &rest),
      let minute = number(&rest, 2), minute < 60
    else { return nil }
    parts.tm_hour = hour
    parts.tm_min = minute
    var fraction: Int64 = 0
    if skip(":", &rest) {
      guard let second = number(&rest, 2), second < 60 else { return nil }
      parts.tm_sec = second
      if skip(".", &rest) {
        let digits = rest.prefix { $0.isASCII && $0.isWholeNumber }
        guard (1...9).contains(digits.count), let value = Int64((digits + "00").prefix(3)) else { return nil }
        fraction = value
        rest = rest.dropFirst(digits.count)
      }
    }
    guard let ahead = secondsAhead(&rest), rest.isEmpty else { return nil }
    return (Int64(timegm(&parts)) - ahead) * 1000 + fraction
  }

  /// Parses the offset from UTC, such as `+02:00`, `-0330` or `Z`, in seconds.
  private static func secondsAhead(_ text: inout Substring) -> Int64? {
    guard !text.isEmpty, !skip("Z", &text) else { return 0 }
    let isAhead = skip("+", &text)
    guard isAhead || skip("-", &text), let hours = number(&text, 2), hours <= 14 else { return nil }
    _ = skip(":", &text)
    guard let minutes = number(&text, 2), minutes < 60 else { return nil }
    return Int64(hours * 3600 + minutes * 60) * (isAhead ? 1 : -1)
  }

  private static func number(_ text: inout Substring, _ digits: Int) -> Int32? {
    let head = text.prefix(digits)
    guard head.count == digits, head.allSatisfy({ $0.isASCII && $0.isWholeNumber }) else { return nil }
    text = text.dropFirst(digits)
    return Int32(head)
  }

  private static func skip(_ character: Character, _ text: inout Substring) -> Bool {
    guard text.first == character else { return false }
    text = text.dropFirst()
    return true
  }
}
