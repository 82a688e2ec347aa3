public import Configuration
internal import Model
internal import Runtime

/// The configuration keys common to all services.
public enum NodeKeys {
  /// The node's id within its role.
  public static let id = ConfigurationKey(
    "node.id", .integer(1...Int(Int32.max)), required: true, example: "1",
    meaning: "This node's ID, unique within its role. The certificate's URI name must end in it. It must not change "
      + "while the node keeps its data.")

  /// The cluster's name, as in the certificates.
  public static let clusterName = ConfigurationKey(
    "cluster.name", .text, default: "newswire",
    meaning: "The cluster's name, as in the certificates: newswire://NAME/ROLE/ID. Nodes talk only to nodes of the "
      + "same cluster. To change it, replace all certificates too.")

  /// The rack or zone of the node.
  public static let rack = ConfigurationKey(
    "rack", .text,
    meaning: "The rack or zone of this machine. A partition's replicas are spread across racks, so that one can fail.")

  /// The coordinators' addresses.
  public static let coordinators = ConfigurationList(
    "coordinators", .endpoint(defaultPort: 9190), required: true, example: ["127.0.0.1:9190"],
    meaning: "The addresses of the coordinators, tried in turn.")

  /// The path of the node's certificate.
  public static let certificate = ConfigurationKey(
    "tls.certificate", .path, required: true, example: "/etc/newswire/tls/node.pem",
    meaning: "The node's certificate and any intermediate certificates, PEM. The node authority must have issued it, "
      + "with the node's URI name. Reloaded on SIGHUP.")

  /// The path of the certificate's private key.
  public static let privateKey = ConfigurationKey(
    "tls.key", .path, required: true, example: "/etc/newswire/tls/node.key",
    meaning: "The certificate's private key, PEM, without a passphrase.")

  /// The path of the certificate of the authority for nodes.
  public static let nodeAuthority = ConfigurationKey(
    "tls.node-authority", .path, required: true, example: "/etc/newswire/tls/node-ca.pem",
    meaning: "The certificate of the authority that signs nodes' certificates, PEM. Only its certificates are accepted "
      + "from nodes.")

  /// The path of the certificate of the authority for clients.
  public static let clientAuthority = ConfigurationKey(
    "tls.client-authority", .path, required: true, example: "/etc/newswire/tls/client-ca.pem",
    meaning: "The certificate of the authority that signs clients' certificates, PEM.")

  /// The number of event loops.
  public static let loops = ConfigurationKey(
    "loops", .integer(0...256), default: "0",
    meaning: "The number of event loops, each with its own thread. 0: one for every two cores that the process may "
      + "run on, or that its CPU quota allows.")

  /// The address that serves metrics.
  public static func metricsAddress(port: Int) -> ConfigurationKey<Endpoint> {
    ConfigurationKey(
      "metrics.address", .endpoint(), default: "127.0.0.1:\(port)",
      meaning: "The address of /metrics (Prometheus) and /healthz, in plain HTTP without authentication. Keep it on "
        + "loopback or behind a proxy.")
  }

  /// The lowest level that is logged.
  public static let logLevel = ConfigurationKey(
    "log.level", .choice(["debug", "info", "warning", "error"]), default: "info",
    meaning: "The lowest level that is logged.")

  /// The maximum number of open connections.
  public static let connectionsMax = ConfigurationKey(
    "limits.connections", .integer(1...1_000_000), default: "10000",
    meaning:
      "The maximum number of connections per listener; further ones are closed immediately. Each uses memory and a file "
      + "descriptor.")

  /// The maximum number of bytes received but not yet processed.
  public static let receivedBytesMax = ConfigurationKey(
    "limits.received-bytes", .size((16 << 20)...(1 << 40)), example: "128MiB",
    meaning: "The maximum size of all received requests in memory. Beyond it, large ones are refused for a while. "
      + "Decoded ones for administration and groups may take twice as much again, and so may those of watches, "
      + "and writes that wait for a leader. If not set, 16MiB for each event loop, and at least 128MiB.")

  /// The grace period for calls when the node stops.
  public static let shutdownGrace = ConfigurationKey(
    "shutdown.grace", .duration(.zero ... .seconds(600)), default: "10s",
    meaning: "How long running calls may take to finish when the node stops, before they are aborted.")

  private static let name = ConfigurationKey(
    "name", .text, required: true, example: "main",
    meaning: "Callers are given the addresses that nodes advertise under the same listener name.")
  private static let bind = ConfigurationKey(
    "bind", .endpoint(), required: true, example: "0.0.0.0:9190",
    meaning: "The numeric address and port to listen on.")
  private static let advertised = ConfigurationKey(
    "advertised", .endpoint(),
    meaning: "The address given to others; by default the bound one, or the host's name if that is a wildcard.")

  /// The listeners of a service with the default port `port`.
  public static func listeners(port: Int) -> ConfigurationRecords {
    ConfigurationRecords(
      "listeners", fields: [name, bind, advertised],
      default: [["name": "main", "bind": "0.0.0.0:\(port)"]],
      meaning: "Where the service listens. A second listener can give another network its own addresses. Nodes reach "
        + "each other through the first.")
  }

  /// Throws unless a heartbeat can be missed: two of them must fit into the silence that counts as the sender's end.
  public static func check(
    _ heartbeat: ConfigurationKey<Duration>, against silence: ConfigurationKey<Duration>,
    in configuration: Configuration
  ) throws(ConfigurationError) {
    let (interval, limit) = (configuration.value(heartbeat), configuration.value(silence))
    guard interval * 2 > limit else { return }
    throw configuration.complaint(
      about: heartbeat, "\(interval) is more than half of \(silence.declaration.name) (\(limit))")
  }

  /// The node's configured name. Throws if the cluster's name is invalid.
  static func name(_ configuration: Configuration, _ role: NodeRole) throws(InvalidName) -> NodeName {
    try NodeName(
      cluster: configuration.value(clusterName), role: role, number: Int32(configuration.value(id)))
  }

  /// The address to listen on for `endpoint`, a value of `key`. Throws unless it is numeric.
  static func address(
    _ endpoint: Endpoint, of key: any ConfigurationSetting, in configuration: Configuration
  ) throws(ConfigurationError) -> SocketAddress {
    do { return try SocketAddress(host: endpoint.host, port: endpoint.port) } catch {
      throw configuration.complaint(about: key, "cannot listen on \"\(endpoint.host)\": a numeric address is needed")
    }
  }

  /// The configured listeners. Throws if two have the same name, or an address is of no use.
  static func listeners(
    _ configuration: Configuration, _ key: ConfigurationRecords
  ) throws(ConfigurationError) -> [ListenerSettings] {
    var listeners: [ListenerSettings] = []
    for record in configuration[key] {
      let listenerName = record.value(name)
      guard !listeners.contains(where: { $0.name == listenerName }) else {
        throw configuration.complaint(about: key, "two listeners are named \"\(listenerName)\"")
      }
      if let endpoint = record[advertised], endpoint.port == 0 || ListenerSettings.wildcards.contains(endpoint.host) {
        throw configuration.complaint(
          about: key, "\"\(listenerName)\" advertises \(endpoint), which nobody can connect to")
      }
      let address = try address(record.value(bind), of: key, in: configuration)
      listeners.append(ListenerSettings(name: listenerName, bind: address, advertised: record[advertised]))
    }
    return listeners
  }
}

/// A listener: the address it binds to, and the one it advertises.
struct ListenerSettings: Hashable, Sendable {
  /// The hosts that stand for all addresses of a machine.
  static let wildcards = ["0.0.0.0", "::"]

  /// The listener's name. Callers are told the addresses that nodes advertise under the name of the listener they use.
  let name: String
  /// The numeric address to listen on.
  let bind: SocketAddress
  /// The address to advertise, if it differs from the bound one.
  let advertised: Endpoint?
}
