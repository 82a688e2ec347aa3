internal import Configuration
internal import NewswireClient

/// `newswire partitions`.
enum PartitionCommands {
  private static let topics = CommandArgument(
    "TOPIC", .text, count: .any, help: "the topics' names; default: all topics")
  private static let unhealthy = CommandFlag(
    "unhealthy", help: "only partitions without a leader or with replicas out of sync")

  static let command = Command(
    "partitions", summary: "show, verify and move partitions, delete old records, elect leaders",
    options: ConnectionOptions.all,
    examples: [.init("list partitions that need attention", "newswire partitions list --unhealthy")],
    subcommands: [
      list, describe, VerifyCommand.command, DeleteRecordsCommand.command, MoveCommands.reassign, MoveCommands.elect,
    ])

  private static let list = Command(
    "list", summary: "list partitions", arguments: [topics], options: [unhealthy, CommonOptions.output],
    examples: [
      .init("list one topic's partitions", "newswire partitions list news"),
      .init("list partitions that need attention", "newswire partitions list --unhealthy"),
    ],
    action: inCluster { client, arguments in
      let names = arguments.all(topics)
      let found =
        try await names.isEmpty
        ? client.admin.listTopics(includeInternal: true) : client.admin.describeTopics(names)
      let partitions = found.flatMap { topic in topic.partitions.map { (topic.name, $0) } }
        .filter { !arguments.contains(unhealthy) || !isHealthy($0.1) }
      try arguments.show(
        table: table(partitions),
        json: .array(
          partitions.map { .object([.init(name: "topic", value: .string($0.0))] + members($0.1)) }))
    })

  private static let describe = Command(
    "describe", summary: "show the offsets and state of a topic's partitions", arguments: [CommonOptions.topic],
    options: [CommonOptions.output],
    examples: [.init("show offsets and record counts", "newswire partitions describe news")],
    action: inCluster { client, arguments in
      let name = arguments.value(CommonOptions.topic)
      let topics = try await client.admin.describeTopics([name])
      let (logs, silent) = await Self.logs(of: name, on: Set(topics.flatMap(\.partitions).flatMap(\.replicas)), client)
      let isCompacted = logs.values.contains { $0.values.contains { $0.compaction != nil } }
      var columns: [(title: String, alignment: Table.Alignment)] = [
        ("PARTITION", .right), ("LEADER", .right), ("EPOCH", .right), ("FIRST OFFSET", .right), ("END OFFSET", .right),
        (isCompacted ? "OFFSETS" : "RECORDS", .right), ("REPLICAS", .left), ("IN SYNC", .left), ("STATE", .left),
        ("SCRUBBED", .left),
      ]
      if isCompacted { columns.append(("COMPACTION", .left)) }
      var table = Table(columns)
      var values: [JSON] = []
      for partition in topics.flatMap(\.partitions) {
        let replicas = logs[partition.partition] ?? [:]
        let leading = partition.leader.flatMap { replicas[$0] }.flatMap { $0.error == nil ? $0 : nil }
        let first = leading?.logStartOffset
        let end = leading?.highWatermark
        let count = leading.map { $0.highWatermark - $0.logStartOffset }
        var problems = replicas.compactMapValues(\.problem)
        for broker in silent where !partition.offlineReplicas.contains(broker) { problems[broker] = "does not answer" }
        let row = [
          "\(partition.partition)", shown(partition.leader), "\(partition.leaderEpoch)", shown(first), shown(end),
          shown(count), numbersText(partition.replicas), numbersText(partition.inSyncReplicas),
          state(partition, problems), ScrubText.text(replicas),
        ]
        table.add(isCompacted ? row + [CompactionText.text(replicas)] : row)
        values.append(
          .object(
            members(partition) + [
              .init(name: "first_offset", value: JSON(first)), .init(name: "end_offset", value: JSON(end)),
              .init(name: "state", value: .string(state(partition, problems))),
              .init(name: "compaction", value: CompactionText.json(replicas)),
              .init(name: "scrub", value: ScrubText.json(replicas)),
            ]))
      }
      try arguments.show(table: table, json: ["topic": .string(name), "partitions": .array(values)])
    })

  /// A table of partitions with their topics' names.
  static func table(_ partitions: [(String, PartitionDescription)]) -> Table {
    var table = Table([
      ("TOPIC", .left), ("PARTITION", .right), ("LEADER", .right), ("EPOCH", .right), ("REPLICAS", .left),
      ("IN SYNC", .left), ("STATE", .left),
    ])
    for (topic, partition) in partitions {
      table.add(
        topic, "\(partition.partition)", shown(partition.leader), "\(partition.leaderEpoch)",
        numbersText(partition.replicas), numbersText(partition.inSyncReplicas), state(partition))
    }
    return table
  }

  /// A partition's JSON members.
  static func members(_ partition: PartitionDescription) -> [JSON.Member] {
    func numbers(_ list: [Int32]) -> JSON { .array(list.map { JSON($0) }) }
    return [
      .init(name: "partition", value: JSON(partition.partition)), .init(name: "leader", value: JSON(partition.leader)),
      .init(name: "leader_epoch", value: JSON(partition.leaderEpoch)),
      .init(name: "replicas", value: numbers(partition.replicas)),
      .init(name: "in_sync_replicas", value: numbers(partition.inSyncReplicas)),
      .init(name: "eligible_leaders", value: numbers(partition.eligibleLeaders)),
      .init(name: "offline_replicas", value: numbers(partition.offlineReplicas)),
      .init(name: "target_replicas", value: numbers(partition.targetReplicas)),
    ]
  }

  private static func isHealthy(_ partition: PartitionDescription) -> Bool {
    partition.leader != nil && partition.inSyncReplicas.count >= partition.replicas.count
  }

  /// A partition's state in words; `problems` are the errors that its brokers have reported.
  static func state(_ partition: PartitionDescription, _ problems: [Int32: String] = [:]) -> String {
    var words: [String] = []
    if partition.leader == nil {
      let present = partition.replicas.filter { !partition.offlineReplicas.contains($0) }
      words.append(
        !partition.eligibleLeaders.isEmpty
          ? "no leader until an eligible replica is back"
          : present.isEmpty
            ? "no leader"
            : "no leader; if this persists, broker \(numbersText(present)) lacks acknowledged records, and only "
              + "`newswire partitions elect --unclean` can make it lead")
    }
    if !partition.targetReplicas.isEmpty { words.append("moving to \(numbersText(partition.targetReplicas))") }
    for broker in partition.replicas {
      if let problem = problems[broker] {
        words.append("broker \(broker): \(problem)")
      } else if partition.offlineReplicas.contains(broker) {
        words.append("broker \(broker): the broker or its disk is out of service")
      } else if partition.leader != nil, !partition.inSyncReplicas.contains(broker) {
        words.append("broker \(broker): behind")
      }
    }
    return words.isEmpty ? "ok" : words.joined(separator: "; ")
  }

  /// The brokers' descriptions of a topic's replicas, by partition and broker, and the brokers that gave none.
  static func logs(
    of topic: String, on brokers: Set<Int32>, _ client: NewswireClient
  ) async -> (logs: [Int32: [Int32: LogDescription]], silent: [Int32]) {
    var (logs, silent): ([Int32: [Int32: LogDescription]], [Int32]) = ([:], [])
    for broker in brokers.sorted() {
      let held = try? await client.admin.describeLogs(broker: broker, topics: [topic], timeout: .seconds(3))
      if held == nil { silent.append(broker) }
      for log in held?.logs ?? [] { logs[log.partition.partition, default: [:]][broker] = log }
    }
    return (logs, silent)
  }
}

extension LogDescription {
  /// The replica's error as reported by its broker.
  fileprivate var problem: String? {
    error?.message ?? folder.flatMap { folder in folder.error.map { "disk folder \(folder.path): \($0.message)" } }
  }
}
