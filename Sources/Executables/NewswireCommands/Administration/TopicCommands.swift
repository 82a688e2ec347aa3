internal import Configuration
internal import NewswireClient

/// `newswire topics`.
enum TopicCommands {
  private static let name = CommandArgument("NAME", .text, help: "the topic's name")
  private static let partitions = CommandOption<Int32>(
    "partitions", short: "p", .number(1...10_000), help: "number of partitions; default: the cluster's")
  private static let replicationFactor = CommandOption<Int32>(
    "replication-factor", short: "r", .number(1...100),
    help: "number of replicas of each partition; default: the cluster's")
  private static let config = CommandOption<NamedValue>(
    "config", short: "c", .namedValue, repeatable: true, help: "a topic setting")

  static let command = Command(
    "topics", summary: "create, list, describe, alter and delete topics", options: ConnectionOptions.all,
    examples: [
      .init("create a topic with 6 partitions", "newswire topics create news --partitions 6"),
      .init("list all topics", "newswire topics list"),
    ],
    subcommands: [create, list, describe, alter, delete])

  // MARK: create

  private static let unlessExists = CommandFlag("if-not-exists", help: "succeed if the topic already exists")

  private static let create = Command(
    "create", summary: "create a topic", arguments: [name],
    options: [partitions, replicationFactor, config, unlessExists, CommonOptions.dryRun, CommonOptions.output],
    examples: [
      .init("create a topic with 6 partitions", "newswire topics create news --partitions 6"),
      .init("keep the latest record of each key", "newswire topics create prices --config cleanup.policy=compact"),
    ],
    action: inCluster { client, arguments in
      let name = arguments.value(name)
      do {
        let created = try await client.admin.createTopic(
          name, partitions: arguments[partitions], replicationFactor: arguments[replicationFactor],
          configs: try settings(arguments.all(config)), validateOnly: arguments.contains(CommonOptions.dryRun))
        let done = arguments.contains(CommonOptions.dryRun) ? "can be created" : "created"
        try arguments.show(
          text: "Topic \(created.name) \(done): \(created.partitions) partitions, "
            + "replication factor \(created.replicationFactor)\n",
          json: [
            "topic": .string(created.name), "partitions": JSON(created.partitions),
            "replication_factor": JSON(created.replicationFactor),
          ])
      } catch let error as NewswireError where error.reason == .topicAlreadyExists && arguments.contains(unlessExists) {
        try arguments.show(text: "Topic \(name) already exists\n", json: ["topic": .string(name)])
      }
    })

  /// Settings by key. Throws if a key is given twice.
  private static func settings(_ values: [NamedValue]) throws -> [String: String] {
    var settings: [String: String] = [:]
    for value in values where settings.updateValue(value.value, forKey: value.name) != nil {
      throw UsageError("--config \(value.name) is given twice")
    }
    return settings
  }

  // MARK: list

  private static let internalToo = CommandFlag("internal", help: "also list internal topics")

  private static let list = Command(
    "list", summary: "list topics", options: [internalToo, CommonOptions.output],
    examples: [.init("list only the names", "newswire topics list --output json | jq -r .[].topic")],
    action: inCluster { client, arguments in
      let topics = try await client.admin.listTopics(includeInternal: arguments.contains(internalToo))
      var table = Table([("TOPIC", .left), ("PARTITIONS", .right), ("REPLICATION FACTOR", .right), ("CONFIG", .left)])
      for topic in topics {
        table.add(
          topic.name, "\(topic.partitions.count)", "\(topic.replicationFactor)", shown(configText(topic.configs)))
      }
      try arguments.show(table: table, json: .array(topics.map { json($0, withPartitions: false) }))
    })

  // MARK: describe

  private static let allConfig = CommandFlag("all-config", help: "also show settings left at their default")

  private static let describe = Command(
    "describe", summary: "show topics with their partitions and settings", arguments: [CommonOptions.topics],
    options: [allConfig, CommonOptions.output],
    examples: [.init("show everything about a topic", "newswire topics describe news --all-config")],
    action: inCluster { client, arguments in
      let topics = try await client.admin.describeTopics(arguments.all(CommonOptions.topics))
      let cluster = try await client.admin.describeCluster()
      defer { cluster.warnIfOutdated() }
      // Only the coordinator describes settings.
      let hasDetails = !cluster.isOutOfTouch || arguments.contains(allConfig)
      var texts: [String] = []
      var values: [JSON] = []
      for topic in topics {
        let configs = try await hasDetails ? client.admin.describeConfigs(topic: topic.name) : nil
        let shown = configs?.filter { arguments.contains(allConfig) || $0.source != .builtIn }
        texts.append(text(topic, shown))
        values.append(json(topic, withPartitions: true, configs: shown))
      }
      try arguments.show(text: texts.joined(separator: "\n"), json: .array(values))
    })

  private static func text(_ topic: TopicDescription, _ configs: [ConfigEntry]?) -> String {
    var text = """
      topic               \(topic.name)
      id                  \(topic.id)
      partitions          \(topic.partitions.count)
      replication factor  \(topic.replicationFactor)\(topic.isInternal ? "\ninternal            yes" : "")


      """
    if configs == nil, !topic.configs.isEmpty { text += "\(configText(topic.configs))\n\n" }
    if let configs, !configs.isEmpty {
      var table = Table("SETTING", "VALUE", "DEFAULT", "SET BY", "MEANING")
      for entry in configs {
        table.add(entry.name, shown(entry.value), shown(entry.defaultValue), entry.source.rawValue, entry.meaning)
      }
      text += table.text + "\n"
    }
    return text + PartitionCommands.table(topic.partitions.map { (topic.name, $0, [:]) }).text
  }

  private static func configText(_ configs: [String: String]) -> String {
    configs.sorted { $0.key < $1.key }.map { "\($0.key)=\($0.value)" }.joined(separator: " ")
  }

  private static func json(_ topic: TopicDescription, withPartitions: Bool, configs: [ConfigEntry]? = nil) -> JSON {
    var members: [JSON.Member] = [
      .init(name: "topic", value: .string(topic.name)), .init(name: "id", value: .string(topic.id)),
      .init(name: "internal", value: .bool(topic.isInternal)),
      .init(name: "partition_count", value: JSON(topic.partitions.count)),
      .init(name: "replication_factor", value: JSON(topic.replicationFactor)),
    ]
    let pairs = configs?.map { ($0.name, $0.value) } ?? topic.configs.sorted { $0.key < $1.key }
    members.append(.init(name: "configs", value: .object(pairs.map { .init(name: $0.0, value: .string($0.1)) })))
    if let configs { members.append(.init(name: "config_details", value: .array(configs.map(json)))) }
    if withPartitions {
      let partitions = topic.partitions.map { JSON.object(PartitionCommands.members($0)) }
      members.append(.init(name: "partitions", value: .array(partitions)))
    }
    return .object(members)
  }

  private static func json(_ entry: ConfigEntry) -> JSON {
    [
      "name": .string(entry.name), "value": .string(entry.value), "default": .string(entry.defaultValue),
      "source": .string(entry.source.rawValue), "type": .string(entry.type), "meaning": .string(entry.meaning),
    ]
  }

  // MARK: alter and delete

  private static let reset = CommandOption(
    "reset", .text.named("KEY"), repeatable: true, help: "reset a setting to its default")

  private static let newPartitions = CommandOption<Int32>(
    "partitions", short: "p", .number(1...10_000), help: "new number of partitions, higher than the current one")

  private static let newReplicationFactor = CommandOption<Int32>(
    "replication-factor", short: "r", .number(1...100), help: "new number of replicas of each partition")

  private static let alter = Command(
    "alter", summary: "change a topic's settings or replicas, or add partitions",
    details: "Either all changes are made or none. Adding partitions maps keys to different partitions, so records of "
      + "a key are ordered only from then on. Replicas are added and removed in the background; 'newswire partitions "
      + "describe' shows the progress.",
    arguments: [name],
    options: [config, reset, newPartitions, newReplicationFactor, CommonOptions.dryRun, CommonOptions.output],
    examples: [
      .init("keep records for a day", "newswire topics alter news --config retention.ms=86400000"),
      .init("go back to the default retention", "newswire topics alter news --reset retention.ms"),
      .init("add partitions", "newswire topics alter news --partitions 12"),
      .init("keep three replicas", "newswire topics alter news --replication-factor 3"),
    ],
    action: inCluster { client, arguments in
      let name = arguments.value(name)
      let changes = try settings(arguments.all(config))
      let resets = arguments.all(reset)
      guard
        !changes.isEmpty || !resets.isEmpty || arguments[newPartitions] != nil || arguments[newReplicationFactor] != nil
      else {
        throw UsageError(
          "nothing to change: give --config K=V, --reset KEY, --partitions N or --replication-factor N")
      }
      let count = try await client.admin.alterTopic(
        name, set: changes, reset: resets, partitions: arguments[newPartitions],
        replicationFactor: arguments[newReplicationFactor],
        validateOnly: arguments.contains(CommonOptions.dryRun))
      let done = arguments.contains(CommonOptions.dryRun) ? "can be altered" : "altered"
      try arguments.show(
        text: "Topic \(name) \(done): \(count) partitions\n",
        json: ["topic": .string(name), "partitions": JSON(count)])
    })

  private static let delete = Command(
    "delete", summary: "delete topics and all their records", details: "This cannot be undone.",
    arguments: [CommonOptions.topics], options: [CommonOptions.dryRun, CommonOptions.output],
    examples: [.init("delete two topics", "newswire topics delete news old-news")],
    action: inCluster { client, arguments in
      let items = try await client.admin.deleteTopics(
        arguments.all(CommonOptions.topics), validateOnly: arguments.contains(CommonOptions.dryRun))
      try arguments.showDeleted(items, "topic")
    })
}
