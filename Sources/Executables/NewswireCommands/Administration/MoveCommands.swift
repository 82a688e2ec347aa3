internal import Configuration
internal import NewswireClient

/// `newswire partitions reassign` and `newswire partitions elect`.
enum MoveCommands {
  private static let moves = CommandArgument("MOVE", .move, count: .oneOrMore, help: "TOPIC:PARTITION=BROKER,BROKER,…")
  private static let cancel = CommandFlag(
    "cancel", help: "cancel moves in progress and keep the old replicas; MOVE is then TOPIC:PARTITION")

  static let reassign = Command(
    "reassign", summary: "move partitions to other brokers",
    details: """
      New replicas are added and catch up; the old ones are removed once the new ones are in sync. The first broker is \
      the preferred leader. Only some partitions move at a time; the others wait. 'newswire partitions describe' shows the \
      progress. Unless the coordinator's balance.enabled is off, it moves replicas again that are spread very unevenly.
      """,
    arguments: [moves], options: [cancel, CommonOptions.dryRun, CommonOptions.output],
    examples: [
      .init("move partition 0 to brokers 2, 3 and 4", "newswire partitions reassign news:0=2,3,4"),
      .init("cancel the move", "newswire partitions reassign --cancel news:0"),
    ],
    action: inCluster { client, arguments in
      var wanted: [TopicPartition: [Int32]] = [:]
      for move in arguments.all(moves) {
        guard move.brokers.isEmpty == arguments.contains(cancel) else {
          throw UsageError(
            arguments.contains(cancel)
              ? "--cancel takes TOPIC:PARTITION without brokers" : "\(move.partition) needs its brokers: =1,2,3")
        }
        guard wanted.updateValue(move.brokers, forKey: move.partition) == nil else {
          throw UsageError("\(move.partition) is named twice")
        }
      }
      let items = try await client.admin.reassignPartitions(
        wanted, validateOnly: arguments.contains(CommonOptions.dryRun))
      let done = items.compactMap { try? $0.get() }
      try arguments.show(text: done.map { text($0, arguments) }.joined(), json: .array(done.map(json)))
      try throwFailures(items)
    })

  private static func text(_ partition: ReassignedPartition, _ arguments: Arguments) -> String {
    let place = numbersText(partition.replicas)
    let isDry = arguments.contains(CommonOptions.dryRun)
    guard !partition.targetReplicas.isEmpty else {
      return "\(partition.partition) \(isDry ? "would be" : "is") on \(place)\n"
    }
    return
      "\(partition.partition) \(isDry ? "would move" : "moves") from \(place) to \(numbersText(partition.targetReplicas))\n"
  }

  private static func json(_ partition: ReassignedPartition) -> JSON {
    [
      "topic": .string(partition.partition.topic), "partition": JSON(partition.partition.partition),
      "replicas": .array(partition.replicas.map { JSON($0) }),
      "target_replicas": .array(partition.targetReplicas.map { JSON($0) }),
    ]
  }

  // MARK: elect

  private static let choices = CommandArgument(
    "TOPIC[:N,…]", .topicChoice, count: .any, help: "topics, or some of their partitions; default: all")
  private static let unclean = CommandFlag(
    "unclean", help: "elect the live replica with the longest log, for partitions without a leader")
  private static let acceptLoss = CommandFlag(
    "accept-loss", help: "perform the unclean election and lose the records that only other replicas hold")

  static let elect = Command(
    "elect", summary: "elect the preferred leaders, or, accepting data loss, any live replica",
    details: """
      An unclean election is for partitions whose in-sync and eligible replicas will not come back. Acknowledged \
      records that the new leader does not hold are lost for good. Without --accept-loss, the command only shows which \
      broker would lead and where its log ends.
      """,
    arguments: [choices], options: [unclean, acceptLoss, CommonOptions.dryRun, CommonOptions.output],
    examples: [
      .init("elect the preferred leaders of all partitions", "newswire partitions elect"),
      .init("show what would be lost", "newswire partitions elect --unclean news:3"),
      .init("accept the loss", "newswire partitions elect --unclean --accept-loss news:3"),
    ],
    action: inCluster { client, arguments in
      let isUnclean = arguments.contains(unclean)
      guard isUnclean || !arguments.contains(acceptLoss) else {
        throw UsageError("--accept-loss requires --unclean")
      }
      guard !isUnclean || !arguments.all(choices).isEmpty else {
        throw UsageError("an unclean election can lose records: name the topics or partitions")
      }
      let isDry = arguments.contains(CommonOptions.dryRun) || (isUnclean && !arguments.contains(acceptLoss))
      let partitions = try await named(arguments.all(choices), onlyLeaderless: isUnclean, client)
      let items: [ItemResult<ElectedLeader>] =
        isUnclean && partitions.isEmpty
        ? [] : try await client.admin.electLeaders(partitions, unclean: isUnclean, validateOnly: isDry)
      let elected = items.compactMap { try? $0.get() }
      try arguments.show(
        text: elected.isEmpty && items.isEmpty
          ? "Nothing to elect\n" : elected.map { text($0, isUnclean, isDry) }.joined(),
        json: .array(elected.map(json)))
      try throwFailures(items)
      if isUnclean, isDry, !arguments.contains(CommonOptions.dryRun),
        elected.contains(where: { $0.logEndOffset != nil })
      {
        throw CommandError("nothing was changed; add --accept-loss to accept the loss of these records")
      }
    })

  /// The partitions selected by the choices; empty if there are no choices, which means all partitions.
  private static func named(
    _ choices: [TopicChoice], onlyLeaderless: Bool, _ client: NewswireClient
  ) async throws -> [TopicPartition] {
    var partitions: [TopicPartition] = []
    for choice in choices {
      let described = try await client.admin.describeTopics([choice.topic]).flatMap(\.partitions)
      let led = Set(described.filter { $0.leader != nil }.map(\.partition))
      let numbers = choice.partitions.isEmpty ? described.map(\.partition) : choice.partitions
      partitions += numbers.filter { !onlyLeaderless || !led.contains($0) }.map { TopicPartition(choice.topic, $0) }
    }
    return partitions
  }

  private static func text(_ elected: ElectedLeader, _ isUnclean: Bool, _ isDry: Bool) -> String {
    let broker = "\(elected.partition): broker \(elected.leader)"
    if isUnclean, elected.logEndOffset == nil { return "\(broker) leads already\n" }
    let leads = "\(broker) \(isDry ? "would lead" : "leads")"
    guard let end = elected.logEndOffset else { return leads + "\n" }
    let others = elected.passedOver.isEmpty ? "any replica" : numbersText(elected.passedOver)
    return leads + " with its log up to offset \(end); records that \(others) held beyond that "
      + "\(isDry ? "would be" : "are") lost\n"
  }

  private static func json(_ elected: ElectedLeader) -> JSON {
    [
      "topic": .string(elected.partition.topic), "partition": JSON(elected.partition.partition),
      "leader": JSON(elected.leader), "leader_epoch": JSON(elected.leaderEpoch),
      "log_end_offset": elected.logEndOffset.map { JSON($0) } ?? .null,
      "passed_over": .array(elected.passedOver.map { JSON($0) }),
    ]
  }
}

/// The target replicas of one partition, written as `news:0=2,3,4`; without brokers as `news:0`.
struct PartitionMove: Hashable, Sendable {
  let partition: TopicPartition
  let brokers: [Int32]
}

extension ValueKind where Value == PartitionMove {
  static var move: ValueKind {
    ValueKind(
      placeholder: "TOPIC:N=B,…", expectation: "a partition and its brokers, such as news:0=2,3,4"
    ) { text in
      let sides = text.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
      let name = sides[0].split(separator: ":", omittingEmptySubsequences: false)
      guard name.count == 2, !name[0].isEmpty, let number = Int32(name[1]), number >= 0 else { return nil }
      let partition = TopicPartition(String(name[0]), number)
      guard sides.count == 2 else { return PartitionMove(partition: partition, brokers: []) }
      let brokers = sides[1].split(separator: ",", omittingEmptySubsequences: false).map { Int32($0) }
      guard brokers.allSatisfy({ ($0 ?? 0) > 0 }) else { return nil }
      return PartitionMove(partition: partition, brokers: brokers.compactMap { $0 })
    }
  }
}
