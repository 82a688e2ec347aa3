internal import Configuration
internal import NewswireClient

/// Options for connecting to a cluster and identifying the user.
enum ConnectionOptions {
  private static let bootstrap = CommandOption(
    "bootstrap", short: "b", .text.named("HOST:PORT[,…]"), environment: "NEWSWIRE_BOOTSTRAP",
    help: "nodes to connect to first, of any role; one that answers is enough")
  private static let authority = CommandOption(
    "ca", .path.named("FILE"), environment: "NEWSWIRE_CA", help: "certificate of the node authority, PEM")
  private static let certificate = CommandOption(
    "cert", .path.named("FILE"), environment: "NEWSWIRE_CERT", help: "your certificate, PEM")
  private static let key = CommandOption(
    "key", .path.named("FILE"), environment: "NEWSWIRE_KEY", help: "private key of your certificate, PEM")
  static let timeout = CommandOption(
    "timeout", .duration(.milliseconds(1) ... .seconds(86_400)), default: "30s", environment: "NEWSWIRE_TIMEOUT",
    help:
      "time limit for one request, retries included, and at most 6s for first reaching the cluster; not for reading "
      + "records, and for writing them only as a flag"
  )

  static let all: [any CommandLineOption] = [bootstrap, authority, certificate, key, timeout]

  /// The client configuration from options and environment. Throws if a required value is missing.
  static func configuration(_ arguments: Arguments) throws -> ClientConfiguration {
    let security = ClientConfiguration.Security.tls(
      authority: try required(authority, arguments), certificate: try required(certificate, arguments),
      key: try required(key, arguments))
    return ClientConfiguration(
      bootstrap: try required(bootstrap, arguments), security: security,
      clientID: arguments.commandPath.joined(separator: " "), requestTimeout: arguments.value(timeout),
      connectTimeout: .seconds(6))
  }

  private static func required(_ option: CommandOption<String>, _ arguments: Arguments) throws -> String {
    if let value = arguments[option] { return value }
    let name = option.declaration.name
    throw UsageError(
      "--\(name) is missing: give it, or set NEWSWIRE_\(name.uppercased()). The file client.env in the folder of "
        + "'newswire dev' sets everything needed: . newswire-data/client.env")
  }
}

/// The action of a command that uses a cluster. The command ends silently when the reader of its output closes the
/// pipe.
func inCluster(
  _ body: @escaping @Sendable (NewswireClient, Arguments) async throws -> Void
) -> Command.Action {
  { arguments in
    let retries = RetryWatch()
    let client = try NewswireClient(try ConnectionOptions.configuration(arguments)) { retries.note($0) }
    do {
      try await body(client, arguments)
      await client.close()
    } catch is StandardStreams.ReaderGone {
      await client.close()
    } catch let error as NewswireError where error.reason == .unknownTopic {
      let suggestion = await nearestTopic(client, arguments)
      await client.close()
      throw suggestion.map { CommandError("\(error)\nDid you mean \($0)?") } ?? error
    } catch {
      await client.close()
      throw error
    }
    return 0
  }
}

/// The existing topic whose name is closest to an unknown one given by the user.
private func nearestTopic(_ client: NewswireClient, _ arguments: Arguments) async -> String? {
  let named = arguments.all(CommonOptions.topic) + arguments.all(CommonOptions.topics)
  guard let topics = try? await client.admin.listTopics().map(\.name) else { return nil }
  return named.first { !topics.contains($0) }.flatMap { nearestWord(to: $0, among: topics) }
}

/// Throws the failures among the results of a call.
func throwFailures<Value>(_ items: [ItemResult<Value>]) throws {
  if items.count == 1 { _ = try items[0].get() }
  let failures = items.compactMap { item -> String? in
    guard case .failure(let error) = item.result else { return nil }
    return "\(item.name): \(error)"
  }
  if !failures.isEmpty { throw CommandError(failures.joined(separator: "\n")) }
}
