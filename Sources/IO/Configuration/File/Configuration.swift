/// A service's configuration, merged from file, environment and defaults. Every value has been validated.
public struct Configuration: Sendable {
  var settings: [String: (value: SettingValue, origin: Origin)] = [:]

  /// Where a value was set.
  enum Origin: Sendable {
    case file(path: String, line: Int)
    case environment(String)
  }

  /// The value of a key, from the environment, the file or its default, in that order; nil if there is none.
  public subscript<Value>(key: ConfigurationKey<Value>) -> Value? {
    guard case .scalar(let text) = value(of: key.declaration) else { return nil }
    return key.kind.value(ofChecked: text)
  }

  /// The value of a key that has a default or is required.
  public func value<Value>(_ key: ConfigurationKey<Value>) -> Value {
    guard let value = self[key] else { preconditionFailure("\(key.declaration.name) may be absent") }
    return value
  }

  /// The values of a list; empty if it is not set.
  public subscript<Value>(key: ConfigurationList<Value>) -> [Value] {
    guard case .list(let texts) = value(of: key.declaration) else { return [] }
    return texts.map { key.kind.value(ofChecked: $0) }
  }

  /// The records of a list of records; empty if it is not set.
  public subscript(key: ConfigurationRecords) -> [ConfigurationRecord] {
    guard case .records(let records) = value(of: key.declaration) else { return [] }
    return records.map { ConfigurationRecord(texts: $0) }
  }

  /// Creates an error about a value that only the service can recognize as wrong. The message includes where the value
  /// was set.
  public func complaint(about key: any ConfigurationSetting, _ message: String) -> ConfigurationError {
    let name = key.declaration.name
    return switch settings[name]?.origin {
    case .file(let path, let line): ConfigurationError(source: path, line: line, "\(name): \(message)")
    case .environment(let variable): ConfigurationError("the environment variable \(variable): \(message)")
    case nil: ConfigurationError("\(name): \(message)")
    }
  }

  private func value(of declaration: SettingDeclaration) -> SettingValue? {
    settings[declaration.name]?.value ?? declaration.defaultValue
  }
}

/// One record of a list of records.
public struct ConfigurationRecord: Sendable {
  let texts: [String: String]

  /// The value of one of the record's keys, or its default; nil if there is none.
  public subscript<Value>(key: ConfigurationKey<Value>) -> Value? {
    if let text = texts[key.declaration.name] { return key.kind.value(ofChecked: text) }
    guard case .scalar(let text) = key.declaration.defaultValue else { return nil }
    return key.kind.value(ofChecked: text)
  }

  /// The value of a key that has a default or is required.
  public func value<Value>(_ key: ConfigurationKey<Value>) -> Value {
    guard let value = self[key] else { preconditionFailure("\(key.declaration.name) may be absent") }
    return value
  }
}

/// All problems found in a configuration.
public struct ConfigurationError: Error, Hashable, Sendable, CustomStringConvertible {
  /// One problem.
  public struct Problem: Hashable, Sendable, CustomStringConvertible {
    /// The file that contains the problem, if any.
    public let source: String?
    /// The line in the file, starting at 1.
    public let line: Int?
    /// What is wrong, for the operator.
    public let message: String

    /// `file:line: message`.
    public var description: String {
      [source, line.map(String.init)].compactMap(\.self).map { "\($0):" }.joined() + (source == nil ? "" : " ")
        + message
    }
  }

  /// The problems, in file order; at least one.
  public internal(set) var problems: [Problem]

  init(source: String? = nil, line: Int? = nil, _ message: String) {
    problems = [Problem(source: source, line: line, message: message)]
  }

  init(problems: [Problem]) {
    self.problems = problems
  }

  /// The first problems, one per line.
  public var description: String {
    let shown = problems.prefix(20).map(\.description)
    let more = problems.count > shown.count ? ["and \(problems.count - shown.count) more"] : []
    return (shown + more).joined(separator: "\n")
  }
}
