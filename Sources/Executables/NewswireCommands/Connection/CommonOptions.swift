internal import Configuration
internal import NewswireClient

/// The output format of a command.
enum OutputFormat: String, CaseIterable, Sendable {
  /// Readable tables and text.
  case table
  /// JSON for programs.
  case json
}

/// Options shared by many commands.
enum CommonOptions {
  static let output = CommandOption<OutputFormat>(
    "output", short: "o", .choice, default: "table", help: "output format: table for people, json for programs")
  static let dryRun = CommandFlag("dry-run", help: "only check whether this is possible; change nothing")
  static let topic = CommandArgument("TOPIC", .text, help: "the topic's name")
  static let topics = CommandArgument("TOPIC", .text, count: .oneOrMore, help: "the topics' names")
}

extension Arguments {
  /// Prints data in the requested format.
  func show(table: @autoclosure () -> Table, json: @autoclosure () -> JSON) throws {
    try show(text: table().text, json: json())
  }

  /// Prints data in the requested format. If nobody reads it, the command goes on, so that its exit status is true.
  func show(text: @autoclosure () -> String, json: @autoclosure () -> JSON) throws {
    do {
      switch value(CommonOptions.output) {
      case .table: try StandardStreams.print(text())
      case .json: try StandardStreams.print(json().pretty)
      }
    } catch is StandardStreams.ReaderGone {}
  }
}

extension Arguments {
  /// Prints which items were deleted, or could be in a dry run, and throws the failures of the others.
  func showDeleted(_ items: [ItemResult<Void>], _ what: String) throws {
    let isDryRun = contains(CommonOptions.dryRun)
    let names = items.filter { (try? $0.get()) != nil }.map(\.name)
    if !names.isEmpty {
      try show(
        text: names.map {
          "\(what.prefix(1).uppercased())\(what.dropFirst()) \($0) "
            + (isDryRun ? "can be deleted" : "deleted") + "\n"
        }.joined(),
        json: .array(
          names.map { [.init(name: what, value: .string($0)), .init(name: "deleted", value: .bool(!isDryRun))] }.map {
            .object($0)
          }))
    }
    try throwFailures(items)
  }
}

extension ValueKind where Value == Int32 {
  /// A 32-bit number, for partitions, node IDs and counts.
  static func number(_ range: ClosedRange<Int32>) -> ValueKind {
    let kind = ValueKind<Int>.integer(Int(range.lowerBound)...Int(range.upperBound))
    return ValueKind(placeholder: kind.placeholder, expectation: kind.expectation) { kind.parse($0).map { Int32($0) } }
  }
}
