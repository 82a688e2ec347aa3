/// How to reach a cluster, and which identity to use.
///
/// ```swift
/// let configuration = ClientConfiguration(
///   bootstrap: "broker-1.example:9191,broker-2.example:9191",
///   security: .tls(authority: "ca.pem", certificate: "orders.pem", key: "orders.key"),
///   clientID: "orders")
/// ```
public struct ClientConfiguration: Hashable, Sendable {
  /// How connections are secured.
  public enum Security: Hashable, Sendable {
    /// TLS 1.3. `authority` is a PEM file with the CA certificates that sign the nodes' certificates; `certificate` and
    /// `key` are the client's own and identify it.
    case tls(authority: String, certificate: String?, key: String?)
    /// Unencrypted. Nodes accept only TLS, so this is for stand-ins in tests.
    case plaintext
  }

  /// The nodes to contact first, as comma-separated `host:port` pairs. One reachable node is enough; the client
  /// discovers the others.
  public var bootstrap: String
  /// How connections are secured.
  public var security: Security
  /// A human-readable name for the program, shown in group descriptions.
  public var clientID: String
  /// The rack or zone that the program runs in; empty for none.
  public var rack: String
  /// How long a call may take, including retries, unless the call specifies a shorter timeout.
  public var requestTimeout: Duration
  /// How long to keep trying while no node of the cluster has answered yet. Limits the first calls in addition to
  /// `requestTimeout`.
  public var connectTimeout: Duration
  /// How long to keep looking for an unknown topic. A newly created topic may not have reached every node yet.
  public var unknownTopicPatience: Duration

  /// Creates a configuration with the usual timeouts.
  public init(
    bootstrap: String, security: Security, clientID: String = "newswire-swift", rack: String = "",
    requestTimeout: Duration = .seconds(30), connectTimeout: Duration = .seconds(15),
    unknownTopicPatience: Duration = .seconds(2)
  ) {
    self.bootstrap = bootstrap
    self.security = security
    self.clientID = clientID
    self.rack = rack
    self.requestTimeout = requestTimeout
    self.connectTimeout = connectTimeout
    self.unknownTopicPatience = unknownTopicPatience
  }
}

extension ClientConfiguration {
  /// Reads the configuration from the environment variables `NEWSWIRE_BOOTSTRAP`, `NEWSWIRE_CA`, `NEWSWIRE_CERT` and
  /// `NEWSWIRE_KEY`. The command line reads the same variables, and `newswire dev` writes them to `client.env`. Throws
  /// `INVALID_CLIENT_CONFIGURATION` if one is missing.
  public init(environment: [String: String], clientID: String = "newswire-swift") throws(NewswireError) {
    func value(_ name: String) throws(NewswireError) -> String {
      guard let value = environment[name], !value.isEmpty else {
        throw NewswireError(
          .invalidClientConfiguration,
          "the environment variable \(name) is not set; the file client.env in the folder of 'newswire dev' sets it")
      }
      return value
    }
    self.init(
      bootstrap: try value("NEWSWIRE_BOOTSTRAP"),
      security: .tls(
        authority: try value("NEWSWIRE_CA"), certificate: try value("NEWSWIRE_CERT"), key: try value("NEWSWIRE_KEY")),
      clientID: clientID)
  }
}
