internal import Configuration
internal import Model
internal import Runtime

/// The output of `newswire bench`: its results, the command and settings, and the machine.
struct BenchReport: Sendable {
  let command: String
  let moment: Int64
  let machine: Machine
  let settings: [JSON.Member]
  let results: [BenchResult]

  static let compareOption = CommandOption(
    "compare", .path.named("FILE"),
    help: "an earlier report of this command (--output json) to compare with")
  static let pictureOption = CommandOption(
    "picture", .path.named("FILE"), help: "draw latency and throughput over time to this SVG file")
  static let options: [any CommandLineOption] = [CommonOptions.output, compareOption, pictureOption]

  /// The report as JSON, with a comparison if one is given.
  func json(_ comparison: Comparison? = nil) -> JSON {
    var members: [JSON.Member] = [
      .init(name: "command", value: .string(command)),
      .init(name: "version", value: .string(newswireVersion)),
      .init(name: "time", value: .string(Timestamp(moment).text)), .init(name: "machine", value: machine.json),
      .init(name: "settings", value: .object(settings)),
      .init(name: "results", value: .array(results.map(\.json))),
    ]
    if let comparison {
      members.append(.init(name: "compared", value: comparison.json))
      members.append(.init(name: "settings_differ", value: .array(comparison.differences.map { .string($0) })))
      members.append(.init(name: "machines_differ", value: .array(comparison.machineDifferences.map { .string($0) })))
    }
    return .object(members)
  }

  /// The report to compare with, if any. Read it first, so that no measurement is wasted on a bad file.
  static func earlier(_ arguments: Arguments) throws -> Comparison.Earlier? {
    try arguments[compareOption].map(Comparison.read)
  }

  /// Prints the report in the requested format, and writes the chart if requested.
  func show(_ arguments: Arguments, beside earlier: Comparison.Earlier?) throws {
    let comparison = earlier.map { Comparison(self, $0.report, $0.results) }
    let latencies = BenchResult.latencyTable(results).map { "\n\($0.text)" } ?? ""
    try arguments.show(
      text: BenchResult.table(results).text + latencies + (comparison.map { "\n\($0.text)" } ?? ""),
      json: json(comparison))
    if let path = arguments[Self.pictureOption] { try SystemText.write(BenchChart(self).svg, to: path) }
  }
}

extension BenchReport {
  /// Creates the report of a measurement that has just ended.
  init(_ results: [BenchResult], _ settings: [JSON.Member], on machine: Machine, _ arguments: Arguments) {
    self.init(
      command: arguments.commandPath.joined(separator: " "), moment: wallClock().rawValue, machine: machine,
      settings: settings, results: results)
  }
}
