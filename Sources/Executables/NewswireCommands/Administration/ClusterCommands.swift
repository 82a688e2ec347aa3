internal import Configuration
internal import Model
internal import NewswireClient

/// `newswire cluster` and `newswire brokers`.
enum ClusterCommands {
  static let cluster = Command(
    "cluster", summary: "show the cluster", options: ConnectionOptions.all,
    examples: [.init("show all nodes", "newswire cluster describe")], subcommands: [describe])

  private static let describe = Command(
    "describe", summary: "show the cluster's id and its nodes", options: [CommonOptions.output],
    examples: [.init("as JSON, for scripts", "newswire cluster describe --output json")],
    action: inCluster { client, arguments in
      let cluster = try await client.admin.describeCluster()
      let active = cluster.activeCoordinatorID
      try arguments.show(
        text: "cluster             \(cluster.id)\nactive coordinator  \(shown(active))\n\n\(table(cluster.nodes).text)",
        json: [
          "cluster_id": .string(cluster.id), "active_coordinator": JSON(active),
          "out_of_touch": .bool(cluster.isOutOfTouch), "nodes": .array(cluster.nodes.map { .object(members($0)) }),
        ])
      cluster.warnIfOutdated()
    })

  private static let disks = CommandFlag("disks", help: "ask each broker for its disk folders and logs")

  static let brokers = Command(
    "brokers", summary: "list, drain and remove brokers",
    options: ConnectionOptions.all + [disks, CommonOptions.output],
    examples: [
      .init("list all brokers", "newswire brokers"), .init("show their disks", "newswire brokers --disks"),
      .init("empty broker 3 before removing it", "newswire brokers drain 3 --wait"),
    ],
    subcommands: [list, BrokerCommands.drain, BrokerCommands.remove], action: listBrokers)

  private static let list = Command(
    "list", summary: "list brokers, as without a command",
    examples: [.init("with their disks", "newswire brokers list --disks")], action: listBrokers)

  private static let listBrokers = inCluster { client, arguments in
    let cluster = try await client.admin.describeCluster()
    defer { cluster.warnIfOutdated() }
    let nodes = cluster.nodes.filter { $0.role == .broker }
    // Without the coordinator, brokers that are down still count as active.
    let timeout = cluster.isOutOfTouch ? ReplicaSurvey.patience : nil
    if arguments.contains(disks) { return try await showDisks(of: nodes, within: timeout, client, arguments) }
    try arguments.show(table: table(nodes), json: .array(nodes.map { .object(members($0)) }))
  }

  /// Shows what the brokers that answer hold, and only then fails if a live one has not.
  private static func showDisks(
    of nodes: [NodeDescription], within timeout: Duration?, _ client: NewswireClient, _ arguments: Arguments
  ) async throws {
    var folders = Table([
      ("BROKER", .right), ("FOLDER", .left), ("DISK", .right), ("FREE", .right), ("LOGS", .right), ("SIZE", .right),
      ("STATE", .left),
    ])
    var (values, failures): ([JSON], [String]) = ([], [])
    for node in nodes {
      guard node.state != .fenced else {
        folders.add("\(node.id)", absent, absent, absent, absent, absent, "fenced")
        values.append(json(node, nil))
        continue
      }
      do {
        let held = try await client.admin.describeLogs(broker: node.id, timeout: timeout)
        for folder in held.folders {
          let logs = held.logs.filter { $0.folder?.path == folder.path }
          folders.add(
            "\(node.id)", folder.path, bytesText(folder.totalBytes), bytesText(folder.freeBytes), "\(logs.count)",
            bytesText(logs.reduce(0) { $0 &+ $1.sizeBytes }), folder.error.map { "\($0)" } ?? "ok")
        }
        values.append(json(node, held))
      } catch let error as NewswireError {
        let state = error.reason == .coordinatorNotAvailable ? "waits for the coordinator" : "does not answer"
        folders.add("\(node.id)", absent, absent, absent, absent, absent, state)
        values.append(json(node, nil))
        failures.append("broker \(node.id): \(error)")
      }
    }
    try arguments.show(table: folders, json: .array(values))
    if !failures.isEmpty { throw CommandError(failures.joined(separator: "\n")) }
  }

  private static func table(_ nodes: [NodeDescription]) -> Table {
    var table = Table([
      ("ROLE", .left), ("ID", .right), ("ADDRESS", .left), ("STATE", .left), ("RACK", .left), ("VERSION", .left),
      ("SINCE", .left),
    ])
    for node in nodes {
      table.add(
        node.role.rawValue, "\(node.id)", node.address, node.state.rawValue, shown(node.rack), shown(node.version),
        shown(node.registeredTimestamp.map { Timestamp($0).text }))
    }
    return table
  }

  private static func members(_ node: NodeDescription) -> [JSON.Member] {
    [
      .init(name: "role", value: .string(node.role.rawValue)), .init(name: "id", value: JSON(node.id)),
      .init(name: "address", value: .string(node.address)), .init(name: "state", value: .string(node.state.rawValue)),
      .init(name: "rack", value: .string(node.rack)), .init(name: "version", value: .string(node.version)),
      .init(name: "registered_timestamp_ms", value: JSON(node.registeredTimestamp)),
    ]
  }

  private static func json(_ node: NodeDescription, _ held: BrokerLogs?) -> JSON {
    let folders = held?.folders.map { folder -> JSON in
      [
        "path": .string(folder.path), "total_bytes": JSON(folder.totalBytes), "free_bytes": JSON(folder.freeBytes),
        "error": JSON(folder.error?.description),
      ]
    }
    let logs = held?.logs.map { log -> JSON in
      [
        "topic": .string(log.partition.topic), "partition": JSON(log.partition.partition),
        "leader": .bool(log.isLeader), "leader_epoch": JSON(log.leaderEpoch), "size_bytes": JSON(log.sizeBytes),
        "log_start_offset": JSON(log.logStartOffset), "log_end_offset": JSON(log.logEndOffset),
        "high_watermark": JSON(log.highWatermark), "synced_offset": JSON(log.syncedOffset),
        "segment_count": JSON(log.segmentCount),
      ]
    }
    return .object(
      members(node)
        + [("folders", folders), ("logs", logs)].map { .init(name: $0, value: $1.map(JSON.array) ?? .null) })
  }
}

extension ClusterDescription {
  /// Why a description of nodes or partitions cannot be trusted; nil if it can.
  var doubt: String? {
    guard isOutOfTouch else { return nil }
    return
      "This may be outdated: the node that has answered cannot reach the coordinator, and has heard of no failures "
      + "since. Start the coordinator, or ask another node with --bootstrap."
  }

  func warnIfOutdated() { if let doubt { StandardStreams.warn(doubt) } }
}
