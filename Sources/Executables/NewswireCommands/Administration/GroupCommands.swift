internal import Configuration
internal import NewswireClient

/// `newswire groups`.
enum GroupCommands {
  private static let group = CommandArgument("GROUP", .text, help: "the group's name")
  private static let groups = CommandArgument("GROUP", .text, count: .oneOrMore, help: "the groups' names")

  static let command = Command(
    "groups", summary: "list, describe, reset and delete consumer groups", options: ConnectionOptions.all,
    examples: [
      .init("show a group's members and lag", "newswire groups describe readers"),
      .init("make it read everything again", "newswire groups reset-offsets readers --topic news --to earliest"),
    ],
    subcommands: [list, describe, resetOffsets, delete])

  // MARK: list

  private static let list = Command(
    "list", summary: "list groups", options: [CommonOptions.output],
    examples: [.init("list all groups", "newswire groups list")],
    action: inCluster { client, arguments in
      let groups = try await client.admin.listGroups()
      var table = Table([("GROUP", .left), ("STATE", .left), ("MEMBERS", .right)])
      for group in groups { table.add(group.name, group.state.rawValue, "\(group.memberCount)") }
      let values = groups.map { group -> JSON in
        ["group": .string(group.name), "state": .string(group.state.rawValue), "members": JSON(group.memberCount)]
      }
      try arguments.show(table: table, json: .array(values))
    })

  // MARK: describe

  private static let describe = Command(
    "describe", summary: "show a group's members, offsets and lag", arguments: [group],
    options: [CommonOptions.output],
    examples: [.init("show members and lag", "newswire groups describe readers")],
    action: inCluster { client, arguments in
      let group = try await client.admin.describeGroup(arguments.value(group))
      try arguments.show(text: text(group), json: json(group))
    })

  private static func text(_ group: GroupDescription) -> String {
    var text = """
      group              \(group.name)
      state              \(group.state.rawValue)
      epoch              \(group.epoch)
      assignor           \(shown(group.assignor))
      lag                \(lagText(group))
      group coordinator  \(group.coordinatorID) (shard \(group.shard))

      """
    if !group.members.isEmpty {
      var members = Table([
        ("MEMBER", .left), ("EPOCH", .right), ("CLIENT", .left), ("ADDRESS", .left), ("PARTITIONS", .left),
      ])
      for member in group.members {
        members.add(
          member.instanceID ?? member.id, "\(member.epoch)", shown(member.clientID), shown(member.clientAddress),
          shown(partitionsText(member.assignment)))
      }
      text += "\n" + members.text
    }
    if !group.progress.isEmpty {
      var progress = Table([
        ("TOPIC", .left), ("PARTITION", .right), ("COMMITTED", .right), ("END", .right), ("LAG", .right),
        ("LAG (S)", .right), ("MEMBER", .left),
      ])
      for entry in group.progress {
        progress.add(
          entry.partition.topic, "\(entry.partition.partition)", shown(entry.committedOffset),
          shown(entry.logEndOffset), shown(entry.lagRecords), entry.lagTime.map { fixed($0.seconds, 1) } ?? absent,
          shown(entry.memberID))
      }
      text += "\n" + progress.text
    }
    return text
  }

  private static func lagText(_ group: GroupDescription) -> String {
    let (known, count) = (group.progress.compactMap(\.lagRecords), group.progress.count)
    guard known.count < count else { return shown(group.lag) }
    return "at least \(known.reduce(0, &+)); unknown in \(count - known.count) of \(count) partitions"
  }

  private static func json(_ group: GroupDescription) -> JSON {
    [
      "group": .string(group.name), "state": .string(group.state.rawValue), "epoch": JSON(group.epoch),
      "assignor": .string(group.assignor), "lag": JSON(group.lag), "shard": JSON(group.shard),
      "group_coordinator": JSON(group.coordinatorID), "members": .array(group.members.map(json)),
      "offsets": .array(group.progress.map(json)),
    ]
  }

  private static func json(_ member: MemberDescription) -> JSON {
    [
      "id": .string(member.id), "instance_id": JSON(member.instanceID), "epoch": JSON(member.epoch),
      "client_id": .string(member.clientID), "client_address": .string(member.clientAddress),
      "rack": .string(member.rack), "topics": .array(member.topics.map { .string($0) }),
      "assignment": json(member.assignment), "target_assignment": json(member.targetAssignment),
    ]
  }

  private static func json(_ entry: GroupProgress) -> JSON {
    [
      "topic": .string(entry.partition.topic), "partition": JSON(entry.partition.partition),
      "member_id": JSON(entry.memberID), "committed_offset": JSON(entry.committedOffset),
      "log_end_offset": JSON(entry.logEndOffset), "lag_records": JSON(entry.lagRecords),
      "lag_seconds": JSON(entry.lagTime?.seconds), "commit_timestamp_ms": JSON(entry.commitTimestamp),
    ]
  }

  private static func json(_ partitions: [TopicPartition]) -> JSON {
    .array(
      byTopic(partitions).map { topic, numbers in
        ["topic": .string(topic), "partitions": .array(numbers.map { JSON($0) })]
      })
  }

  private static func partitionsText(_ partitions: [TopicPartition]) -> String {
    byTopic(partitions).map { "\($0.topic):\(numbersText($0.numbers))" }.joined(separator: " ")
  }

  private static func byTopic(_ partitions: [TopicPartition]) -> [(topic: String, numbers: [Int32])] {
    Dictionary(grouping: partitions, by: \.topic).sorted { $0.key < $1.key }
      .map { ($0.key, $0.value.map(\.partition).sorted()) }
  }

  // MARK: reset-offsets

  private static let topic = CommandOption<TopicChoice>(
    "topic", short: "t", .topicChoice, repeatable: true,
    help: "a topic, or some of its partitions; default: every topic in which the group has offsets")
  private static let to = CommandOption<OffsetReset>(
    "to", .offsetReset,
    help: "the new position: earliest, latest, an offset, a time (2026-07-01T12:00:00Z, @MILLIS) or an age (10m)")
  private static let shift = CommandOption<Int>(
    "shift", .integer(-1_000_000_000_000...1_000_000_000_000), help: "move forward by N records, or back if negative")

  private static let resetOffsets = Command(
    "reset-offsets", summary: "set a group's committed offsets",
    details: "Stop the group's members first. --dry-run only shows the new offsets.",
    arguments: [group], options: [topic, to, shift, CommonOptions.dryRun, CommonOptions.output],
    examples: [
      .init("read everything again", "newswire groups reset-offsets readers --topic news --to earliest"),
      .init("preview going back an hour", "newswire groups reset-offsets readers --to 1h --dry-run"),
      .init("go back ten records", "newswire groups reset-offsets readers --topic news:0,3 --shift=-10"),
    ],
    action: inCluster { client, arguments in
      var topics: TopicSelection = [:]
      for choice in arguments.all(topic) {
        // No partitions stand for all of them.
        let others = topics.updateValue(choice.partitions, forKey: choice.topic)
        if let others, !choice.partitions.isEmpty {
          topics[choice.topic] = others.isEmpty ? [] : others + choice.partitions
        }
      }
      let position: OffsetReset
      switch (arguments[to], arguments[shift]) {
      case (let to?, nil): position = to
      case (nil, let count?): position = .shift(Int64(count))
      default: throw UsageError("give either --to earliest|latest|OFFSET|TIME or --shift N")
      }
      let (name, isDry) = (arguments.value(group), arguments.contains(CommonOptions.dryRun))
      if case .shift = position, !isDry {
        // Repeating a shift that has failed in part would move the other partitions twice.
        let trial = try await client.admin.resetOffsets(group: name, topics: topics, to: position, validateOnly: true)
        do { try throwFailures(trial) } catch let error as CommandError {
          throw CommandError("\(error)\nNothing was changed.")
        }
      }
      let items = try await client.admin.resetOffsets(group: name, topics: topics, to: position, validateOnly: isDry)
      let changes = items.compactMap { try? $0.get() }
      var table = Table([("TOPIC", .left), ("PARTITION", .right), ("OLD OFFSET", .right), ("NEW OFFSET", .right)])
      for change in changes {
        table.add(
          change.partition.topic, "\(change.partition.partition)", shown(change.oldOffset), shown(change.newOffset))
      }
      let values = changes.map { change -> JSON in
        [
          "topic": .string(change.partition.topic), "partition": JSON(change.partition.partition),
          "old_offset": JSON(change.oldOffset), "new_offset": JSON(change.newOffset),
        ]
      }
      try arguments.show(table: table, json: .array(values))
      if case .offset(let wanted) = position, let moved = changes.first(where: { $0.newOffset != wanted }) {
        StandardStreams.warn(
          "There is no offset \(wanted) in \(moved.partition): such partitions start at the nearest end of the log.")
      }
      try throwFailures(items)
    })

  // MARK: delete

  private static let delete = Command(
    "delete", summary: "delete groups and their offsets", details: "Stop their members first.", arguments: [groups],
    options: [CommonOptions.dryRun, CommonOptions.output],
    examples: [.init("delete a group", "newswire groups delete readers")],
    action: inCluster { client, arguments in
      let items = try await client.admin.deleteGroups(
        arguments.all(groups), validateOnly: arguments.contains(CommonOptions.dryRun))
      try arguments.showDeleted(items, "group")
    })
}
