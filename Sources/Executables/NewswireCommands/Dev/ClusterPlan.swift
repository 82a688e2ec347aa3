internal import Certificates
internal import Model
internal import Runtime

/// A local cluster: its nodes, their addresses and their configuration.
struct ClusterPlan: Hashable, Sendable {
  /// The maximum number of nodes per role. Metrics ports start 100 above the others.
  static let nodesMax = 33
  /// The name of every development cluster.
  static let cluster = "dev"

  /// All nodes in starting order. They stop in reverse order.
  let nodes: [PlannedNode]

  /// Assigns ports: N to the first coordinator, N+1 to the first broker, N+2 to the first group coordinator, and 3 more
  /// for each further node of a role. Metrics ports are 100 higher.
  init(coordinators: Int, brokers: Int, groupCoordinators: Int, portBase: Int) {
    let counts: [(NodeRole, Int)] = [
      (.coordinator, coordinators), (.broker, brokers), (.groupCoordinator, groupCoordinators),
    ]
    nodes = counts.enumerated().flatMap { place, entry in
      (0..<entry.1).map { PlannedNode(role: entry.0, number: Int32($0 + 1), port: portBase + place + 3 * $0) }
    }
  }

  /// The addresses of the coordinators.
  var coordinators: [String] { nodes.filter { $0.role == .coordinator }.map(\.address) }

  /// The bootstrap addresses for clients.
  var bootstrap: String { nodes.map(\.address).joined(separator: ",") }

  /// The number of event loops of each broker, on a machine with this many cores. They share the cores: more threads
  /// only cost switches between them.
  func brokerLoopCount(cores: Int) -> Int {
    EventLoopGroup.usualCount(cores: cores / nodes.count { $0.role == .broker })
  }

  /// The settings of a node with its own folder `folder` and certificates in `tls`.
  func settings(of node: PlannedNode, folder: String, tls: String) -> [NodeSetting] {
    var settings: [NodeSetting] = [
      NodeSetting("node.id", .text("\(node.number)")), NodeSetting("cluster.name", .text(Self.cluster)),
      NodeSetting(
        "listeners", .records([[("name", "main"), ("bind", "127.0.0.1:\(node.port)"), ("advertised", node.address)]])),
    ]
    if node.role != .coordinator { settings.append(NodeSetting("coordinators", .list(coordinators))) }
    switch node.role {
    case .coordinator: settings.append(NodeSetting("data.folder", .text("\(folder)/data")))
    case .broker: settings.append(NodeSetting("data.folders", .list(["\(folder)/data"])))
    case .groupCoordinator, .client: break
    }
    let certificates = CertificateFolder(tls)
    settings += [
      NodeSetting("tls.certificate", .text(certificates.files(named: node.name).certificate)),
      NodeSetting("tls.key", .text(certificates.files(named: node.name).key)),
      NodeSetting("tls.node-authority", .text(certificates.files(of: .node).certificate)),
      NodeSetting("tls.client-authority", .text(certificates.files(of: .client).certificate)),
      NodeSetting("metrics.address", .text("127.0.0.1:\(node.metricsPort)")),
      NodeSetting("shutdown.grace", .text("2s")),
    ]
    return settings
  }
}

/// One process of a cluster.
struct PlannedNode: Hashable, Sendable {
  let role: NodeRole
  let number: Int32
  let port: Int

  /// The node's name, such as `broker-1`, used for its folder, certificate, process ID file and log.
  var name: String { "\(role)-\(number)" }
  /// The name of its executable.
  var program: String { "newswire-\(role)" }
  /// Its address for clients.
  var address: String { "localhost:\(port)" }
  var metricsPort: Int { port + 100 }
}

/// One setting in a node's configuration file.
struct NodeSetting: Hashable, Sendable {
  enum Value: Hashable, Sendable {
    case text(String)
    case list([String])
    case records([[Field]])
  }

  struct Field: Hashable, Sendable {
    let name: String
    let value: String
  }

  /// The full key, such as `tls.key`.
  let key: String
  let value: Value

  init(_ key: String, _ value: Value) {
    self.key = key
    self.value = value
  }

  /// The environment variable that would override the file, and must not be inherited by the node.
  var environmentVariable: String {
    "NEWSWIRE_" + String(key.map { $0 == "." || $0 == "-" ? "_" : $0 }).uppercased()
  }

  /// The settings as a YAML file.
  static func file(_ settings: [NodeSetting]) -> String {
    var text = ""
    var group: Substring?
    for setting in settings {
      let parts = setting.key.split(separator: ".", maxSplits: 1)
      let indent = parts.count == 2 ? "  " : ""
      if parts.count == 2, group != parts[0] { text += "\(parts[0]):\n" }
      group = parts.count == 2 ? parts[0] : nil
      text += "\(indent)\(parts[parts.count - 1]):\(setting.value.yaml(indent: indent))\n"
    }
    return text
  }
}

extension NodeSetting.Value {
  static func records(_ records: [[(String, String)]]) -> Self {
    .records(records.map { $0.map { NodeSetting.Field(name: $0.0, value: $0.1) } })
  }

  fileprivate func yaml(indent: String) -> String {
    switch self {
    case .text(let text): " \(quoted(text))"
    case .list(let elements): elements.map { "\n\(indent)  - \(quoted($0))" }.joined()
    case .records(let records):
      records.map { fields in
        "\n\(indent)  - " + fields.map { "\($0.name): \(quoted($0.value))" }.joined(separator: "\n\(indent)    ")
      }.joined()
    }
  }

  /// Quotes a text for YAML with single quotation marks, inside which only those need escaping.
  private func quoted(_ text: String) -> String {
    "'" + text.split(separator: "'", omittingEmptySubsequences: false).joined(separator: "''") + "'"
  }
}
