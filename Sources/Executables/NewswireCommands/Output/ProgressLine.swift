internal import Glibc
internal import Model
internal import Runtime

/// A line on standard error that shows how far long work has come, and is overwritten. It appears only on a terminal.
struct ProgressLine {
  private static let interval = Duration.milliseconds(200)

  private let began = monotonicNow()
  private let isShown: Bool
  private var next: Instant
  private var hasLine = false

  /// Creates the line. It is hidden if the data of `descriptor` goes through a terminal too, and would get mixed up with it.
  init(beside descriptor: Int32? = nil) {
    isShown = isatty(STDERR_FILENO) == 1 && descriptor.map(isatty) != 1
    next = began + Self.interval
  }

  var elapsed: Duration { monotonicNow() - began }

  /// Shows a new text if one is due.
  mutating func update(_ text: (_ elapsed: Duration) -> String) {
    guard isShown, case let now = monotonicNow(), now >= next else { return }
    next = now + Self.interval
    hasLine = true
    try? StandardStreams.write("\r\(text(now - began))\u{1b}[K", to: STDERR_FILENO)
  }

  /// Shows how many records have been handled; `verb` says how, such as "written".
  mutating func update(records: Int64, _ verb: String, bytes: Int64) {
    update { "\(grouped(records)) records \(verb), \(bytesText(bytes)), \(rateText(records, bytes, $0))" }
  }

  /// Removes the line.
  mutating func clear() {
    guard hasLine else { return }
    hasLine = false
    try? StandardStreams.write("\r\u{1b}[K", to: STDERR_FILENO)
  }
}

/// A rate such as `12 345 records/s, 12.3 MB/s`.
func rateText(_ records: Int64, _ bytes: Int64, _ duration: Duration) -> String {
  let seconds = max(duration.seconds, 1e-9)
  return "\(grouped(Int64(Double(records) / seconds))) records/s, \(fixed(Double(bytes) / seconds / 1e6, 2)) MB/s"
}
