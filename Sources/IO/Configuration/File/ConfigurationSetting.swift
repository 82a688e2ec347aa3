/// A key of a service's configuration.
public protocol ConfigurationSetting: Sendable {
  /// The key's declaration, independent of its value type.
  var declaration: SettingDeclaration { get }
}

/// The declaration of a configuration key.
public struct SettingDeclaration: Sendable {
  /// The key's name; within a section, `section.key`.
  public let name: String
  /// The environment variable that overrides the file.
  public let environment: String
  let shape: Shape
  let isRequired: Bool
  let defaultValue: SettingValue?
  let example: SettingValue?
  let meaning: String

  /// The structure of a value.
  enum Shape: Sendable {
    case scalar(ScalarKind)
    case list(ScalarKind)
    case records([SettingDeclaration])
  }

  init(
    name: String, shape: Shape, isRequired: Bool, defaultValue: SettingValue?,
    example: SettingValue?, meaning: String
  ) {
    self.name = name
    environment = "NEWSWIRE_" + String(name.map { $0 == "." || $0 == "-" ? "_" : Character($0.uppercased()) })
    self.shape = shape
    self.isRequired = isRequired
    self.defaultValue = defaultValue
    self.example = example
    self.meaning = meaning
    precondition(!isRequired || defaultValue == nil, "\(name) is required and has a default")
    precondition(!isRequired || example != nil, "\(name) is required: the default file needs an example")
    for value in [defaultValue, example].compactMap(\.self) {
      precondition(shape.complaint(about: value) == nil, "the default or example of \(name) is wrong")
    }
  }
}

/// A `ValueKind` without its value type.
struct ScalarKind: Sendable {
  let expectation: String
  let complaint: @Sendable (String) -> String?

  init<Value>(_ kind: ValueKind<Value>) {
    expectation = kind.expectation
    complaint = kind.complaint(about:)
  }
}

/// A value in text form, from any source.
enum SettingValue: Sendable, Hashable {
  case scalar(String)
  case list([String])
  case records([[String: String]])
}

extension SettingDeclaration.Shape {
  /// Describes what is wrong with a value of the right shape; nil if it is valid.
  func complaint(about value: SettingValue) -> String? {
    switch (self, value) {
    case (.scalar(let kind), .scalar(let text)): kind.complaint(text)
    case (.list(let kind), .list(let texts)): texts.lazy.compactMap(kind.complaint).first
    case (.records(let fields), .records(let records)):
      records.lazy.compactMap { record in recordComplaint(fields, record) }.first
    default: "a value of another shape"
    }
  }

  private func recordComplaint(_ fields: [SettingDeclaration], _ record: [String: String]) -> String? {
    for name in record.keys.sorted() where !fields.contains(where: { $0.name == name }) {
      return "unknown key \(quoted(name))" + suggestion(for: name, among: fields.map(\.name))
    }
    for field in fields {
      if let text = record[field.name] {
        if let complaint = field.shape.complaint(about: .scalar(text)) { return "\(field.name): \(complaint)" }
      } else if field.isRequired {
        return "\(field.name) is missing"
      }
    }
    return nil
  }
}

/// "; did you mean …?", or an empty string.
func suggestion(for name: String, among names: [String]) -> String {
  nearestWord(to: name, among: names).map { "; did you mean \($0)?" } ?? ""
}

/// A key with a single value.
public struct ConfigurationKey<Value: Sendable>: ConfigurationSetting {
  /// The key's declaration.
  public let declaration: SettingDeclaration
  let kind: ValueKind<Value>

  /// Declares `name` or `section.name`. The default and the example are given as a user would type them.
  ///
  /// A key without a default is either optional, or required and then needs an example for the default file.
  public init(
    _ name: String, _ kind: ValueKind<Value>, default defaultText: String? = nil, required: Bool = false,
    example: String? = nil, meaning: String
  ) {
    self.kind = kind
    declaration = SettingDeclaration(
      name: name, shape: .scalar(ScalarKind(kind)), isRequired: required,
      defaultValue: defaultText.map { .scalar($0) }, example: example.map { .scalar($0) }, meaning: meaning)
  }
}

/// A key with a list of values, separated by commas in the environment.
public struct ConfigurationList<Value: Sendable>: ConfigurationSetting {
  /// The key's declaration.
  public let declaration: SettingDeclaration
  let kind: ValueKind<Value>

  /// Declares a list. If required, it must have at least one value.
  public init(
    _ name: String, _ kind: ValueKind<Value>, default defaultTexts: [String]? = nil, required: Bool = false,
    example: [String]? = nil, meaning: String
  ) {
    self.kind = kind
    declaration = SettingDeclaration(
      name: name, shape: .list(ScalarKind(kind)), isRequired: required,
      defaultValue: defaultTexts.map { .list($0) }, example: example.map { .list($0) }, meaning: meaning)
  }
}

/// A key with a list of records, each with its own keys. In the environment: `name=…,bind=…;name=…`.
public struct ConfigurationRecords: ConfigurationSetting {
  /// The key's declaration.
  public let declaration: SettingDeclaration

  /// Declares a list of records. Every field must be a `ConfigurationKey`.
  public init(
    _ name: String, fields: [any ConfigurationSetting], default defaultRecords: [[String: String]]? = nil,
    meaning: String
  ) {
    let fields = fields.map(\.declaration)
    for field in fields {
      guard case .scalar = field.shape else { preconditionFailure("\(name).\(field.name) is not a single value") }
    }
    declaration = SettingDeclaration(
      name: name, shape: .records(fields), isRequired: false, defaultValue: defaultRecords.map { .records($0) },
      example: nil, meaning: meaning)
  }
}
