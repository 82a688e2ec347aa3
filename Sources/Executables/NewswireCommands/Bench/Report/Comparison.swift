/// A comparison of results with those of an earlier report.
struct Comparison: Sendable {
  /// One figure before and now.
  struct Row: Hashable, Sendable {
    let measured: String
    let figure: Figure
    let before: Double
    let now: Double

    var ratio: Double { before == 0 ? (now == 0 ? 1 : .infinity) : now / before }
    /// Whether the change is an improvement, a regression or within the noise.
    var verdict: Verdict {
      let worsening = figure.isHigherBetter ? 1 / ratio : ratio
      return worsening > 1 + Comparison.noise ? .worse : worsening < 1 / (1 + Comparison.noise) ? .better : .same
    }
  }

  enum Verdict: String, Sendable {
    case better
    case worse
    case same = ""
  }

  /// A figure that can be compared.
  struct Figure: Hashable, Sendable {
    let name: String
    /// The path to the figure in a result's JSON.
    let path: [String]
    let isHigherBetter: Bool
  }

  /// The relative variation between runs when nothing has changed.
  private static let noise = 0.1

  static let figures: [Figure] =
    [
      Figure(name: "records/s", path: ["records_per_second"], isHigherBetter: true),
      Figure(name: "MB/s", path: ["megabytes_per_second"], isHigherBetter: true),
    ]
    + ["client", "broker"].flatMap { side in
      [
        Figure(name: "\(side) CPU s/GB", path: ["\(side)_cpu_seconds_per_gb"], isHigherBetter: false),
        Figure(name: "\(side) CPU us/record", path: ["\(side)_cpu_microseconds_per_record"], isHigherBetter: false),
      ]
    }
    + (BenchResult.shares.map(\.name) + ["max"]).map {
      Figure(name: "latency \($0) (ms)", path: ["latency_ms", $0], isHigherBetter: false)
    }

  let rows: [Row]
  /// Settings that differ between the two reports, which makes the comparison less meaningful.
  let differences: [String]
  /// The same for their machines.
  let machineDifferences: [String]

  /// A saved report, and its list of results.
  typealias Earlier = (report: JSON, results: [JSON])

  /// Reads an earlier report.
  static func read(_ path: String) throws -> Earlier {
    guard let bytes = SystemText.bytes(path, max: 64 << 20) else { throw CommandError.system("cannot read \(path)") }
    let before: JSON
    do {
      before = try bytes.withUnsafeBytes { try JSON($0) }
    } catch let error as JSONError {
      throw CommandError("\(path) is not a report of newswire bench: \(error)")
    }
    guard case .array(let results)? = before["results"] else {
      throw CommandError("\(path) is not a report of newswire bench: it has no results; create one with --output json")
    }
    return (before, results)
  }

  init(_ report: BenchReport, _ before: JSON, _ results: [JSON]) {
    var rows: [Row] = []
    for now in report.results.map(\.json) {
      guard let measured = now["measured"], let then = results.first(where: { $0["measured"] == measured }),
        case .string(let name) = measured
      else { continue }
      for figure in Self.figures {
        guard let old = then.number(at: figure.path), let new = now.number(at: figure.path) else { continue }
        rows.append(Row(measured: name, figure: figure, before: old, now: new))
      }
    }
    self.rows = rows
    differences = Self.differences(of: report.settings, from: before["settings"])
    machineDifferences = Self.differences(of: report.machine.traits, from: before["machine"])
  }

  private static func differences(of members: [JSON.Member], from before: JSON?) -> [String] {
    members.compactMap { member in
      let then = before?[member.name] ?? .null
      return then.isSame(as: member.value) ? nil : "\(member.name) was \(then.text) and is \(member.value.text)"
    }
  }

  /// The figures that have become worse.
  var worse: [Row] { rows.filter { $0.verdict == .worse } }

  /// The comparison as a table.
  var text: String {
    guard !rows.isEmpty else { return "Nothing to compare: the earlier report has none of these figures.\n" }
    var table = Table([
      ("COMPARED", .left), ("FIGURE", .left), ("BEFORE", .right), ("NOW", .right), ("RATIO", .right), ("", .left),
    ])
    for row in rows {
      table.add(
        row.measured, row.figure.name, fixed(row.before, 3), fixed(row.now, 3), fixed(row.ratio, 2),
        row.verdict.rawValue)
    }
    var lines = table.text
    if !differences.isEmpty { lines += "The settings differ: \(differences.joined(separator: "; ")).\n" }
    if !machineDifferences.isEmpty { lines += "The machines differ: \(machineDifferences.joined(separator: "; ")).\n" }
    let got = worse.map { "\($0.measured), \($0.figure.name): \(fixed($0.ratio, 2)) times" }
    return lines + (got.isEmpty ? "Nothing got worse.\n" : "Worse: \(got.joined(separator: "; ")).\n")
  }

  /// The comparison as JSON.
  var json: JSON {
    .array(
      rows.map { row in
        .object([
          .init(name: "measured", value: .string(row.measured)),
          .init(name: "figure", value: .string(row.figure.name)), .init(name: "before", value: JSON(row.before)),
          .init(name: "now", value: JSON(row.now)), .init(name: "ratio", value: JSON(row.ratio)),
          .init(name: "verdict", value: .string(row.verdict.rawValue)),
        ])
      })
  }
}

extension JSON {
  /// The number at a path of member names.
  fileprivate func number(at path: [String]) -> Double? {
    var value = self
    for name in path {
      guard let member = value[name] else { return nil }
      value = member
    }
    return switch value {
    case .integer(let number): Double(number)
    case .number(let number): number
    case .null, .bool, .string, .array, .object: nil
    }
  }

  /// True if two values are equal, where 5 and 5.0 are the same number.
  fileprivate func isSame(as other: JSON) -> Bool {
    if let number = number(at: []), let same = other.number(at: []) { return number == same }
    return self == other
  }
}
