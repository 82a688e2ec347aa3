internal import Configuration
internal import NewswireClient

/// `newswire partitions`.
enum PartitionCommands {
  /// A partition with its topic's name, and what its brokers have reported as wrong.
  typealias Row = (topic: String, partition: PartitionDescription, problems: [Int32: String])

  private static let topics = CommandArgument(
    "TOPIC", .text, count: .any, help: "the topics' names; default: all topics")
  private static let unhealthy = CommandFlag(
    "unhealthy",
    help:
      "only partitions without a leader, or with a replica that is out of sync, damaged or silent; fails if the "
      + "coordinator cannot be reached")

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
      let cluster = try await client.admin.describeCluster()
      let rows =
        await arguments.contains(unhealthy)
        ? unhealthyRows(of: found, named: names, in: cluster, client)
        : found.flatMap { topic in topic.partitions.map { (topic.name, $0, [:]) } }
      let values = rows.map { topic, partition, problems -> JSON in
        .object([.init(name: "topic", value: .string(topic))] + members(partition) + [stateMember(partition, problems)])
      }
      try arguments.show(table: table(rows), json: .array(values))
      // An empty list would tell a script to go on with the next restart.
      if arguments.contains(unhealthy), let doubt = cluster.doubt { throw CommandError(doubt) }
      cluster.warnIfOutdated()
    })

  /// The partitions that need attention. The brokers are asked too: the metadata does not tell that an only replica is damaged.
  private static func unhealthyRows(
    of topics: [TopicDescription], named names: [String], in cluster: ClusterDescription, _ client: NewswireClient
  ) async -> [Row] {
    let brokers = cluster.nodes.filter { $0.role == .broker && $0.state != .fenced }.map(\.id)
    let survey = await ReplicaSurvey(of: names, on: Set(brokers), client)
    survey.explainSilence()
    let rows: [Row] = topics.flatMap { topic in
      topic.partitions.map { (topic.name, $0, survey.problems(of: $0, in: topic.name)) }
    }
    return rows.filter { _, partition, problems in
      partition.leader == nil || partition.inSyncReplicas.count < partition.replicas.count || !problems.isEmpty
    }
  }

  private static let describe = Command(
    "describe", summary: "show the offsets and state of a topic's partitions", arguments: [CommonOptions.topic],
    options: [CommonOptions.output],
    examples: [.init("show offsets and record counts", "newswire partitions describe news")],
    action: inCluster { client, arguments in
      let name = arguments.value(CommonOptions.topic)
      let topics = try await client.admin.describeTopics([name])
      let cluster = try await client.admin.describeCluster()
      defer { cluster.warnIfOutdated() }
      let survey = await ReplicaSurvey(of: [name], on: Set(topics.flatMap(\.partitions).flatMap(\.replicas)), client)
      defer { survey.explainSilence() }
      let isCompacted = survey.logs.values.contains { $0.values.contains { $0.compaction != nil } }
      let goesOn = topics.contains { $0.configs["cleanup.policy"]?.contains("compact") == true }
      var columns: [(title: String, alignment: Table.Alignment)] = [
        ("PARTITION", .right), ("LEADER", .right), ("EPOCH", .right), ("FIRST OFFSET", .right), ("END OFFSET", .right),
        (isCompacted ? "OFFSETS" : "RECORDS", .right), ("REPLICAS", .left), ("IN SYNC", .left), ("STATE", .left),
        ("SCRUBBED", .left),
      ]
      if isCompacted { columns.append(("COMPACTION", .left)) }
      var table = Table(columns)
      var values: [JSON] = []
      for partition in topics.flatMap(\.partitions) {
        let replicas = survey.logs[TopicPartition(name, partition.partition)] ?? [:]
        let leading = partition.leaderLog(among: replicas)
        let first = leading?.logStartOffset
        let end = leading?.highWatermark
        let count = leading.map { $0.highWatermark &- $0.logStartOffset }
        let problems = survey.problems(of: partition, in: name)
        let row = [
          "\(partition.partition)", shown(partition.leader), "\(partition.leaderEpoch)", shown(first), shown(end),
          shown(count), numbersText(partition.replicas), numbersText(partition.inSyncReplicas),
          state(partition, problems), ScrubText.text(replicas),
        ]
        table.add(isCompacted ? row + [CompactionText.text(replicas, goesOn: goesOn)] : row)
        values.append(
          .object(
            members(partition) + [
              .init(name: "first_offset", value: JSON(first)), .init(name: "end_offset", value: JSON(end)),
              stateMember(partition, problems),
              .init(name: "compaction", value: CompactionText.json(replicas)),
              .init(name: "scrub", value: ScrubText.json(replicas)),
            ]))
      }
      try arguments.show(table: table, json: ["topic": .string(name), "partitions": .array(values)])
    })

  /// A table of partitions with their topics' names.
  static func table(_ rows: [Row]) -> Table {
    var table = Table([
      ("TOPIC", .left), ("PARTITION", .right), ("LEADER", .right), ("EPOCH", .right), ("REPLICAS", .left),
      ("IN SYNC", .left), ("STATE", .left),
    ])
    for (topic, partition, problems) in rows {
      table.add(
        topic, "\(partition.partition)", shown(partition.leader), "\(partition.leaderEpoch)",
        numbersText(partition.replicas), numbersText(partition.inSyncReplicas), state(partition, problems))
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

  private static func stateMember(_ partition: PartitionDescription, _ problems: [Int32: String]) -> JSON.Member {
    .init(name: "state", value: .string(state(partition, problems)))
  }

  /// A partition's state in words; `problems` are the errors that its brokers have reported.
  private static func state(_ partition: PartitionDescription, _ problems: [Int32: String]) -> String {
    var words = partition.leader == nil ? [whyWithoutLeader(partition)] : []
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

  private static func whyWithoutLeader(_ partition: PartitionDescription) -> String {
    guard !partition.isInDoubt else {
      return "no leader until all of its brokers are back and have been compared, as the metadata is from a backup"
    }
    let complete = partition.inSyncReplicas + partition.eligibleLeaders
    let awaited = partition.offlineReplicas.filter(complete.contains)
    if !awaited.isEmpty { return "no leader; waiting for broker \(numbersText(awaited))" }
    let present = partition.replicas.filter { !partition.offlineReplicas.contains($0) }
    guard !present.isEmpty else { return "no leader" }
    return "no leader; if this persists, broker \(numbersText(present)) lacks acknowledged records, and only "
      + "`newswire partitions elect --unclean` can make it lead"
  }
}
