internal import Configuration
internal import NewswireClient

/// `newswire partitions delete-records`: deletes the oldest records without waiting for retention.
enum DeleteRecordsCommand {
  private static let choice = CommandArgument("TOPIC[:N,…]", .topicChoice, help: "a topic, or some of its partitions")
  private static let before = CommandOption("before", .startPosition, help: "the first record to keep; end keeps none")
  private static let partitionsAtOnce = 1000

  static let command = Command(
    "delete-records", summary: "delete the records before an offset or a time",
    details: "This cannot be undone. Disk space is freed as soon as a whole segment has been deleted.",
    arguments: [choice], options: [before, CommonOptions.dryRun, CommonOptions.output],
    examples: [
      .init("keep partition 0 from offset 5000 on", "newswire partitions delete-records news:0 --before 5000"),
      .init("see what is older than a day", "newswire partitions delete-records news --before 24h --dry-run"),
      .init("empty a topic", "newswire partitions delete-records news --before end"),
    ],
    action: inCluster { client, arguments in
      guard let place = arguments[before] else { throw UsageError("say which records to delete, with --before") }
      let (partitions, isDry) = (
        try await chosen(arguments.value(choice), client), arguments.contains(CommonOptions.dryRun)
      )
      let starts = try await offsets(.earliest, of: partitions, client)
      var firsts = try await firstsToKeep(at: place, starts: starts, client)
      if !isDry { firsts = try await delete(before: firsts, client) }
      var table = Table([("PARTITION", .left), ("FIRST OFFSET", .right), (isDry ? "WOULD BE" : "IS NOW", .right)])
      for partition in partitions { table.add("\(partition)", shown(starts[partition]), shown(firsts[partition])) }
      try arguments.show(
        table: table,
        json: .array(
          partitions.map {
            [
              "topic": .string($0.topic), "partition": JSON($0.partition), "former_first_offset": JSON(starts[$0]),
              "first_offset": JSON(firsts[$0]), "deleted": .bool(!isDry),
            ]
          }))
    })

  private static func chosen(_ choice: TopicChoice, _ client: NewswireClient) async throws -> [TopicPartition] {
    let topics = try await client.admin.describeTopics([choice.topic])
    guard !topics.contains(where: \.isInternal) else {
      throw CommandError("topic \(choice.topic) is internal: only compaction removes its records")
    }
    let all = topics.flatMap(\.partitions).map(\.partition)
    if let missing = choice.partitions.first(where: { $0 >= all.count }) {
      throw CommandError("topic \(choice.topic) has partitions 0 to \(all.count - 1), not \(missing)")
    }
    return Set(choice.partitions.isEmpty ? all : choice.partitions).sorted().map { TopicPartition(choice.topic, $0) }
  }

  /// Throws if an offset is beyond the end of any partition, so that a mistake deletes nothing in the others.
  private static func firstsToKeep(
    at place: StartPosition, starts: [TopicPartition: Int64], _ client: NewswireClient
  ) async throws -> [TopicPartition: Int64] {
    let partitions = starts.keys.sorted()
    // The ends first: a record that is written meanwhile must not pass for an old one.
    let ends = try await offsets(.latest, of: partitions, client)
    switch place {
    case .beginning: return starts
    case .end: return ends
    case .timestamp(let time):
      return ends.merging(try await offsets(.timestamp(time), of: partitions, client), uniquingKeysWith: min)
    case .offset(let offset):
      if let short = partitions.first(where: { ends[$0] ?? 0 < offset }) {
        throw CommandError("\(short) ends at offset \(shown(ends[short])), before \(offset); nothing was deleted")
      }
      return starts.mapValues { max($0, offset) }
    }
  }

  /// Deletes in parts, each of which ends well within a call's time. Returns the new first offsets.
  private static func delete(
    before firsts: [TopicPartition: Int64], _ client: NewswireClient
  ) async throws -> [TopicPartition: Int64] {
    var (left, done) = (firsts.sorted { $0.key < $1.key }[...], [TopicPartition: Int64]())
    while case let part = left.prefix(partitionsAtOnce), !part.isEmpty {
      if !done.isEmpty { StandardStreams.warn("\(done.count) of \(firsts.count) partitions are done") }
      let bounds = Dictionary(uniqueKeysWithValues: part.map { ($0.key, DeletionBound.offset($0.value)) })
      do { done.merge(try await client.admin.deleteRecords(bounds)) { $1 } } catch {
        StandardStreams.warn("Some records may have been deleted: see `newswire partitions describe`.")
        if (error as? NewswireError)?.lacksReplicas == true {
          StandardStreams.warn(
            "If replicas' disks stay full, set min.insync.replicas to 1, delete again, and set it back.")
        }
        throw error
      }
      left = left.dropFirst(part.count)
    }
    return done
  }

  /// Leaves out the partitions in which nothing matches.
  private static func offsets(
    _ query: OffsetQuery, of partitions: [TopicPartition], _ client: NewswireClient
  ) async throws -> [TopicPartition: Int64] {
    let queries = Dictionary(uniqueKeysWithValues: partitions.map { ($0, query) })
    return try await client.admin.listOffsets(queries, mayBeProvisional: true).compactMapValues(\.offset)
  }
}
