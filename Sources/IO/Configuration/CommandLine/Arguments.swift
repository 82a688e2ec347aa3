/// The parsed arguments of a command. Every value has been validated.
public struct Arguments: Sendable {
  /// The names that select the command, such as `["newswire", "topics", "create"]`.
  public let commandPath: [String]
  var optionTexts: [String: [String]] = [:]
  var environmentTexts: [String: String] = [:]
  var argumentTexts: [String: [String]] = [:]

  init(commandPath: [String]) {
    self.commandPath = commandPath
  }

  /// The value of an option, from the command line, the environment or its default, in that order; nil if there is
  /// none.
  public subscript<Value>(option: CommandOption<Value>) -> Value? {
    texts(of: option.declaration).last.map { option.kind.value(ofChecked: $0) }
  }

  /// The value of an option that has a default.
  public func value<Value>(_ option: CommandOption<Value>) -> Value {
    guard let value = self[option] else { preconditionFailure("--\(option.declaration.name) may be absent") }
    return value
  }

  /// All values of a repeatable option, in the order given.
  public func all<Value>(_ option: CommandOption<Value>) -> [Value] {
    texts(of: option.declaration).map { option.kind.value(ofChecked: $0) }
  }

  /// True if the flag is given.
  public func contains(_ flag: CommandFlag) -> Bool { optionTexts[flag.declaration.name] != nil }

  /// True if the option is given on the command line.
  public func contains<Value>(_ option: CommandOption<Value>) -> Bool { optionTexts[option.declaration.name] != nil }

  /// The value of an argument that takes exactly one.
  public func value<Value>(_ argument: CommandArgument<Value>) -> Value {
    guard let value = all(argument).first else { preconditionFailure("\(argument.position.name) may be absent") }
    return value
  }

  /// All values of an argument that accepts several.
  public func all<Value>(_ argument: CommandArgument<Value>) -> [Value] {
    (argumentTexts[argument.position.name] ?? []).map { argument.kind.value(ofChecked: $0) }
  }

  private func texts(of option: OptionDeclaration) -> [String] {
    if let given = optionTexts[option.name] { return given }
    if let text = environmentTexts[option.name] ?? option.defaultText { return [text] }
    return []
  }
}
