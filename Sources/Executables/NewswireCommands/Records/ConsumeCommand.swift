internal import Configuration
internal import NewswireClient

/// `newswire consume`: writes records to standard output.
enum ConsumeCommand {
  private static let group = CommandOption(
    "group", short: "g", .nonEmptyText.named("GROUP"),
    help: "read as a member of this consumer group")
  private static let from = CommandOption<StartPosition>(
    "from", short: "f", .startPosition, default: "beginning",
    help: "where to start: beginning, end, an offset, a time (2026-07-01T12:00:00Z, @MILLIS) or an age (10m)")
  private static let partition = CommandOption<Int32>(
    "partition", short: "p", .number(0...Int32.max), repeatable: true, help: "only this partition")
  private static let maxRecords = CommandOption(
    "max-records", short: "n", .integer(1...Int.max), help: "stop after N records")
  private static let untilEnd = CommandFlag(
    "until-end", help: "stop at the current end of the topic instead of waiting for more")
  private static let format = CommandOption<RecordFormat>(
    "format", .choice, default: "value", help: "value: one value per line; json: one record per line")
  private static let separator = CommandOption(
    "key-separator", short: "k", .nonEmptyText, help: "also print the key, followed by this separator")

  static let command = Command(
    "consume", summary: "read records to standard output",
    details: """
      Reads all partitions of a topic, each in order, and waits for new records until Ctrl-C or until the program
      reading its output exits; both end it with status 0. With --until-end, Ctrl-C and SIGTERM end it with status 130.

      With --group, the members of the group share the partitions. Every few seconds and at the end, the offsets of the
      records that have been written to standard output are committed; if a member is killed, another one repeats those
      since its last commit, after 45 s (the group coordinator's groups.session-timeout). --from is then `beginning` or
      `end` and applies only to partitions without a committed offset. With --until-end, a member also prints and commits
      newer records that arrive before the group has reached the end in all partitions.

      Values are written unchanged, whatever their bytes. With --format json, keys and values that are not UTF-8 appear
      as key_base64 and value_base64; `newswire produce --format json` can read this output.
      """,
    arguments: [CommonOptions.topic],
    options: ConnectionOptions.all + [group, from, partition, maxRecords, untilEnd, format, separator],
    examples: [
      .init("read everything up to the current end", "newswire consume news --from beginning --until-end"),
      .init("read the last ten minutes and what follows", "newswire consume news --from 10m"),
      .init("include keys and offsets", "newswire consume news --format json"),
      .init("print keys before a tab", "newswire consume news --key-separator $'\\t'"),
      .init("read a single record", "newswire consume news --partition 2 --from 1042 --max-records 1"),
      .init("share the partitions with other members of a group", "newswire consume news --group readers"),
    ]
  ) { arguments in
    guard arguments.value(format) == .value || arguments[separator] == nil else {
      throw UsageError("--key-separator and --format json exclude each other: JSON includes the key")
    }
    let interruption = try Interruption()
    let position = arguments.value(from)
    if arguments[group] != nil {
      guard position == .beginning || position == .end else {
        throw UsageError(
          "with --group, --from must be beginning or end; use 'newswire groups reset-offsets' to move the group")
      }
      guard arguments.all(partition).isEmpty else {
        throw UsageError("--partition and --group exclude each other: a group's members share all partitions")
      }
    }
    let status = try await inCluster { client, arguments in
      try await run(client, arguments, interruption)
    }(arguments)
    return interruption.isSignalled && arguments.contains(untilEnd) ? Interruption.status : status
  }

  private static func run(_ client: NewswireClient, _ arguments: Arguments, _ interruption: Interruption) async throws {
    let topic = arguments.value(CommonOptions.topic)
    let output = RecordOutput(
      arguments.value(format), keySeparator: arguments[separator], recordsMax: arguments[maxRecords])
    let attention = Task {
      try await StandardStreams.readerGone()
      interruption.interrupt()
    }
    defer { attention.cancel() }
    guard let name = arguments[group] else {
      let chosen = arguments.all(partition)
      let batches = client.consumer().batches(
        topic, partitions: chosen.isEmpty ? nil : chosen, from: arguments.value(from),
        untilEnd: arguments.contains(untilEnd))
      let reading = Task { try await output.drain(batches) }
      interruption.onInterruption { reading.cancel() }
      do {
        try await reading.value
      } catch  where interruption.isInterrupted && !(error is StandardStreams.ReaderGone) {}
      return output.finish()
    }
    try await readAsMember(of: name, client, arguments, into: output, interruption)
    output.finish()
  }

  private static func readAsMember(
    of name: String, _ client: NewswireClient, _ arguments: Arguments, into output: RecordOutput,
    _ interruption: Interruption
  ) async throws {
    let topic = arguments.value(CommonOptions.topic)
    var options = GroupConsumerOptions()
    options.resetPolicy = arguments.value(from) == .end ? .latest : .earliest
    options.consuming.onRewind = { partition, offset in
      StandardStreams.warn(
        "Partition \(partition) has lost records that the group had read. Going on at offset \(offset).")
    }
    options.listener.onLost = { partitions in
      StandardStreams.warn(
        "This member has lost \(partitions.count) of the group's partitions. What it has printed of them since its last "
          + "commit is not committed, and may be read again.")
    }
    let member = client.groupConsumer(group: name, topics: [topic], options)
    let watch =
      try await arguments.contains(untilEnd)
      ? GroupEndWatch(client, group: name, topic: topic, startsAtEnd: options.resetPolicy == .latest) : nil
    let reading = Task {
      // In a task of its own, which an interruption does not cancel.
      try await output.drain(member.batches) { last in try await Task { try await member.commit(through: last) }.value }
    }
    // Reading ends before the member leaves, so that all that a slow pipe has taken is committed.
    interruption.onInterruption { reading.cancel() }
    let watching = watch.map { watch in
      Task {
        defer { reading.cancel() }
        try await watch.wait { output.positions }
      }
    }
    defer { watching?.cancel() }
    do {
      do {
        try await reading.value
      } catch is CancellationError {
        if !interruption.isInterrupted { try await watching?.value }
      }
    } catch {
      try? await member.close()
      throw error
    }
    try await member.close()
  }
}
