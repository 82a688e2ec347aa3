import Glibc

/// An executable's command line interface.
public struct Program: Sendable {
  /// The top-level command, named like the executable.
  public let command: Command
  /// The version that `--version` prints after the name.
  public let version: String

  /// The result of parsing a command line.
  public enum Invocation: Sendable {
    /// Run this command.
    case run(Command, Arguments)
    /// Print this text, requested by `--help` or `--version`.
    case show(String)
    /// Reject the command line with this explanation.
    case refuse(String)
  }

  /// Creates a program with the given top-level command.
  public init(_ command: Command, version: String) {
    self.command = command
    self.version = version
  }

  /// Parses the words after the program's name.
  public func parse(_ words: [String], environment: [String: String]) -> Invocation {
    var parser = CommandParser(program: self, environment: environment)
    do {
      return try parser.parse(words)
    } catch {
      return .refuse(refusal(error, path: parser.path))
    }
  }

  /// Runs a command line. Returns the exit status: 0 for success, 1 if the command failed, 2 if the command line is
  /// invalid.
  ///
  /// Help goes to stdout, errors to stderr. `explain` converts an error into a message for the user.
  public func run(
    _ words: [String], environment: [String: String], explain: @Sendable (any Error) -> String = { "\($0)" }
  ) async -> Int32 {
    switch parse(words, environment: environment) {
    case .show(let text):
      write(text, to: STDOUT_FILENO)
      return 0
    case .refuse(let text):
      write(text, to: STDERR_FILENO)
      return 2
    case .run(let command, let arguments):
      do {
        return try await command.action?(arguments) ?? 0
      } catch let error as UsageError {
        write(refusal(error, path: arguments.commandPath), to: STDERR_FILENO)
        return 2
      } catch {
        write("\(arguments.commandPath.joined(separator: " ")): \(explain(error))\n", to: STDERR_FILENO)
        return 1
      }
    }
  }

  /// Runs the program with the arguments and environment of this process.
  public func runMain(explain: @Sendable (any Error) -> String = { "\($0)" }) async -> Int32 {
    // With either, popt takes options after the first argument for arguments, even `--dry-run`.
    for name in ["POSIXLY_CORRECT", "POSIX_ME_HARDER"] { unsetenv(name) }
    // Swift would replace such bytes without a word.
    let given = UnsafeBufferPointer(start: CommandLine.unsafeArgv, count: Int(CommandLine.argc)).dropFirst()
    if let index = given.firstIndex(where: { $0.flatMap { String(validatingCString: $0) } == nil }) {
      write(refusal(UsageError("argument \(index) is not UTF-8 text"), path: [command.name]), to: STDERR_FILENO)
      return 2
    }
    return await run(Array(CommandLine.arguments.dropFirst()), environment: processEnvironment(), explain: explain)
  }

  private func refusal(_ error: UsageError, path: [String]) -> String {
    let name = path.joined(separator: " ")
    return "\(name): \(error.message)\nTry '\(name) --help'.\n"
  }
}

/// The environment of this process. Must be called before other threads modify the environment.
public func processEnvironment() -> [String: String] {
  var result: [String: String] = [:]
  var next = environ
  while let entry = next.pointee {
    let text = String(cString: entry)
    if let equals = text.firstIndex(of: "=") {
      result[String(text[..<equals])] = String(text[text.index(after: equals)...])
    }
    next = next.successor()
  }
  return result
}

private func write(_ text: String, to descriptor: Int32) {
  var bytes = Array(text.utf8)[...]
  while !bytes.isEmpty {
    let written = bytes.withUnsafeBytes { Glibc.write(descriptor, $0.baseAddress, $0.count) }
    if written < 0, errno == EINTR { continue }
    guard written > 0 else { return }
    bytes = bytes.dropFirst(written)
  }
}
