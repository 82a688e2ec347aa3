import Glibc
import Model

/// The format of log lines.
public enum LogFormat: String, CaseIterable, Sendable {
  /// Time, level, event and `key=value` pairs, for people.
  case text
  /// Like `text`, with colours for terminals.
  case colored
  /// One JSON object per line, for log collectors.
  case json
  /// A syslog `<priority>` prefix and no time, which the journal adds itself. For systemd.
  case journal

  /// The best format for the destination of `descriptor`.
  public static func suitable(for descriptor: Int32, environment: [String: String]) -> LogFormat {
    var status = stat()
    if let stream = environment["JOURNAL_STREAM"], fstat(descriptor, &status) == 0,
      stream == "\(status.st_dev):\(status.st_ino)"
    {
      return .journal
    }
    return isatty(descriptor) == 1 ? .colored : .json
  }
}

/// A log line before formatting.
struct LogLine {
  let level: LogLevel
  let event: String
  let fields: [(key: String, value: LogValue)]

  /// The maximum size of a text in bytes; the rest is cut off and marked.
  static let textBytesMax = 2048
  /// The maximum number of fields; the rest is dropped.
  static let fieldsMax = 32

  /// The formatted line, including its line feed. `milliseconds` is the time since 1970.
  func bytes(in format: LogFormat, milliseconds: Int64) -> [UInt8] {
    var output: [UInt8] = []
    switch format {
    case .json: writeJSON(to: &output, milliseconds)
    case .journal:
      output += "<\(level.rawValue)>".utf8
      writeEvent(to: &output)
    case .text, .colored:
      output += Timestamp(milliseconds).text.utf8
      output.append(space)
      let name = level.name.uppercased()
      let padding = String(repeating: " ", count: 8 - name.count)
      output += (format == .colored ? "\(color)\(name)\u{1b}[0m\(padding)" : name + padding).utf8
      output.append(space)
      writeEvent(to: &output)
    }
    output.append(UInt8(ascii: "\n"))
    return output
  }

  private var color: String {
    switch level {
    case .critical, .error: "\u{1b}[31m"
    case .warning: "\u{1b}[33m"
    case .notice: "\u{1b}[36m"
    case .info: "\u{1b}[32m"
    case .debug: "\u{1b}[2m"
    }
  }

  private func writeEvent(to output: inout [UInt8]) {
    escape(event, into: &output, quote: false)
    for (key, value) in fields.prefix(Self.fieldsMax) {
      output.append(space)
      escape(key, into: &output, quote: false)
      output.append(UInt8(ascii: "="))
      switch value {
      case .number(let number): output += "\(number)".utf8
      case .boolean(let flag): output += "\(flag)".utf8
      case .text(let text):
        let needsQuotes = text.isEmpty || text.utf8.contains { $0 <= space || $0 == quotation || $0 == equals }
        if needsQuotes { output.append(quotation) }
        escape(text, into: &output, quote: needsQuotes)
        if needsQuotes { output.append(quotation) }
      }
    }
  }

  private func writeJSON(to output: inout [UInt8], _ milliseconds: Int64) {
    func string(_ text: String) {
      output.append(quotation)
      escape(text, into: &output, quote: true)
      output.append(quotation)
    }
    output += "{\"time\":\"\(Timestamp(milliseconds).text)\",\"level\":\"\(level.name)\",\"event\":".utf8
    string(event)
    for (key, value) in fields.prefix(Self.fieldsMax) {
      output.append(UInt8(ascii: ","))
      string(["time", "level", "event"].contains(key) ? "_\(key)" : key)
      output.append(UInt8(ascii: ":"))
      switch value {
      case .number(let number): output += "\(number)".utf8
      case .boolean(let flag): output += "\(flag)".utf8
      case .text(let text): string(text)
      }
    }
    output.append(UInt8(ascii: "}"))
  }
}

private let space = UInt8(ascii: " ")
private let quotation = UInt8(ascii: "\"")
private let equals = UInt8(ascii: "=")
private let backslash = UInt8(ascii: "\\")

/// Appends `text`, truncated if too long. Escapes anything that could end a line or control a terminal.
private func escape(_ text: String, into output: inout [UInt8], quote: Bool) {
  let isLong = text.utf8.count > LogLine.textBytesMax
  let shown = isLong ? String(decoding: text.utf8.prefix(LogLine.textBytesMax), as: UTF8.self) : text
  for scalar in shown.unicodeScalars {
    switch scalar {
    case "\n": output += "\\n".utf8
    case "\r": output += "\\r".utf8
    case "\t": output += "\\t".utf8
    case "\"" where quote, "\\" where quote: output += [backslash, UInt8(scalar.value)]
    case _ where scalar.value < 0x20 || (0x7f..<0xa0).contains(scalar.value):
      output += "\\u\(scalar.value.zeroPadded(to: 4, radix: 16))".utf8
    default: output += UTF8.encode(scalar).map { Array($0) } ?? []
    }
  }
  if isLong { output += "…".utf8 }
}
