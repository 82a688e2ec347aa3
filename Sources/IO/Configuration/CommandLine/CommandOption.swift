/// An option of a command.
public protocol CommandLineOption: Sendable {
  /// The option's declaration, independent of its value type.
  var declaration: OptionDeclaration { get }
}

/// The declaration of an option.
public struct OptionDeclaration: Sendable {
  /// The name after `--`.
  public let name: String
  let short: Character?
  /// The placeholder for the value in help texts; nil for an option without a value.
  let placeholder: String?
  let defaultText: String?
  let isRepeatable: Bool
  let environment: String?
  let help: String
  let complaint: @Sendable (String) -> String?
}

/// An option with a value: `--partitions 6`, `--partitions=6` or `-p6`.
public struct CommandOption<Value: Sendable>: CommandLineOption {
  /// The option's declaration.
  public let declaration: OptionDeclaration
  let kind: ValueKind<Value>

  /// Declares `--name`. The default is given as a user would type it. If the option is given several times, the last
  /// value counts, unless it is repeatable.
  public init(
    _ name: String, short: Character? = nil, _ kind: ValueKind<Value>, default defaultText: String? = nil,
    repeatable: Bool = false, environment: String? = nil, help: String
  ) {
    precondition(defaultText.map { kind.parse($0) != nil } ?? true, "the default of --\(name) is wrong")
    self.kind = kind
    declaration = OptionDeclaration(
      name: name, short: short, placeholder: kind.placeholder, defaultText: defaultText,
      isRepeatable: repeatable, environment: environment, help: help, complaint: kind.complaint(about:))
  }
}

/// An option without a value.
public struct CommandFlag: CommandLineOption {
  /// The option's declaration.
  public let declaration: OptionDeclaration

  /// Declares `--name`.
  public init(_ name: String, short: Character? = nil, help: String) {
    declaration = OptionDeclaration(
      name: name, short: short, placeholder: nil, defaultText: nil, isRepeatable: false,
      environment: nil, help: help, complaint: { _ in nil })
  }
}

/// A positional argument of a command.
public protocol CommandLineArgument: Sendable {
  /// The argument's declaration, independent of its value type.
  var position: ArgumentDeclaration { get }
}

/// The number of values that an argument accepts.
public enum ArgumentCount: Sendable {
  /// Exactly one.
  case one
  /// One or more; only for the last argument.
  case oneOrMore
  /// Any number; only for the last argument.
  case any
}

/// The declaration of a positional argument.
public struct ArgumentDeclaration: Sendable {
  /// The argument's name in help texts, in capitals.
  public let name: String
  let count: ArgumentCount
  let help: String
  let complaint: @Sendable (String) -> String?
}

/// A positional argument, such as NAME in `topics create NAME`.
public struct CommandArgument<Value: Sendable>: CommandLineArgument {
  /// The argument's declaration.
  public let position: ArgumentDeclaration
  let kind: ValueKind<Value>

  /// Declares an argument. `name` is in capitals, as in help texts.
  public init(_ name: String, _ kind: ValueKind<Value>, count: ArgumentCount = .one, help: String) {
    self.kind = kind
    position = ArgumentDeclaration(name: name, count: count, help: help, complaint: kind.complaint(about:))
  }
}
