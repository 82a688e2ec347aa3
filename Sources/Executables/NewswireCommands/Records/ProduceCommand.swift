internal import Configuration
internal import Glibc
internal import Model
internal import NewswireClient

/// `newswire produce`: writes one record per line of standard input.
enum ProduceCommand {
  private static let separator = CommandOption(
    "key-separator", short: "k", .nonEmptyText, help: "separator between key and value; without it, lines have no key")
  private static let partition = CommandOption<Int32>(
    "partition", short: "p", .number(0...Int32.max), help: "the partition; default: by key, or spread if there is none")
  private static let format = CommandOption<RecordFormat>(
    "format", .choice, default: "value", help: "value: each line is a value; json: each line is a record")
  private static let header = CommandOption<Header>(
    "header", short: "H", .header, repeatable: true, help: "a header added to every record")
  /// The upper limit; the topic's `max.message.bytes` may be lower.
  private static let recordBytesMax = TopicConfiguration.messageBytesLimit

  static let command = Command(
    "produce", summary: "write each line of standard input as a record",
    details: """
      Keys are mapped to partitions as in Kafka's Java client (murmur2); records of a partition keep their order. Memory
      is bounded: input is read only as fast as the cluster accepts it. At the end, the number of records written is
      reported. If a record is refused or cannot be written within two minutes (or --timeout, if given), the command
      stops with status 1 and reports up to which line all were written. Ctrl-C sends what has been read and ends with
      status 130; so does SIGTERM, for at most 5 s.

      With --format json, lines have the format of `newswire consume --format json`: key and value, or key_base64 and
      value_base64 for bytes that are not UTF-8, headers and timestamp_ms. All are optional; a record without a value
      deletes its key from a compacted topic. The members topic, partition and offset are ignored.
      """,
    arguments: [CommonOptions.topic],
    options: ConnectionOptions.all + [separator, partition, format, header] + ProducerChoices.all
      + [CommonOptions.output],
    examples: [
      .init("write one record", "echo hello | newswire produce news"),
      .init("read keys before a tab", "newswire produce lines --key-separator $'\\t' < keyed.tsv"),
      .init("write new lines of a log file, compressed", "tail -f app.log | newswire produce logs --compression zstd"),
      .init(
        "copy a topic, including headers and timestamps",
        "newswire consume old --format json --until-end | newswire produce new --format json"),
    ],
    exitStatuses: [
      .init(Interruption.status, "ended by a signal; if it says nothing else, all lines read until then are written")
    ]
  ) { arguments in
    guard arguments.value(format) == .value || arguments[separator] == nil else {
      throw UsageError("--key-separator and --format json exclude each other: JSON includes the key")
    }
    // The runtime has taken its number then. No descriptor that was inherited has this flag.
    guard fcntl(STDIN_FILENO, F_GETFD) & FD_CLOEXEC == 0 else {
      throw CommandError("standard input is closed: give the records through a pipe or a file")
    }
    let interruption = try Interruption()
    let status = try await inCluster { client, arguments in
      try await run(client, arguments, interruption)
    }(arguments)
    return interruption.isInterrupted ? Interruption.status : status
  }

  private static func run(_ client: NewswireClient, _ arguments: Arguments, _ interruption: Interruption) async throws {
    var options = ProducerChoices.options(arguments)
    options.recordBytesMax = recordBytesMax
    let acknowledgements = Acknowledgements()
    options.afterFailure = .stop
    options.onLoss = { _ in acknowledgements.noteLoss() }
    options.onAcknowledgement = { answer in
      acknowledgements.add(answer)
      // Stops without waiting for the next line.
      if answer.error != nil { interruption.interrupt() }
    }
    let producer = client.producer(options)
    let isJSON = arguments.value(format) == .json
    // Base64 and escape sequences make a line longer than its record.
    let lines = LineReader(
      descriptor: STDIN_FILENO, interruption: interruption.descriptor,
      lineBytesMax: recordBytesMax * (isJSON ? 6 : 1))
    let topic = arguments.value(CommonOptions.topic)
    let records = LineRecords(
      topic: topic, partition: arguments[partition], format: arguments.value(format),
      keySeparator: arguments[separator], headers: arguments.all(header))
    if isatty(STDIN_FILENO) == 1 { StandardStreams.warn("Each line is a record; press Ctrl-D to finish.") }
    var progress = ProgressLine(beside: STDIN_FILENO)
    var bytes: Int64 = 0
    var failure: (any Error)?
    // Reading the lines can be what waits, if the producer's buffer is full.
    let notice = Task { await sayWhatIsLeft(after: interruption, acknowledgements) }
    do {
      while let line = try lines.next(), acknowledgements.error == nil {
        bytes += Int64(line.count)
        try await records.send(line, number: lines.count, to: producer)
        progress.update(records: acknowledgements.records, "written", bytes: bytes)
      }
      // Without a record, nothing has shown yet that the topic exists.
      if lines.count == 0, !interruption.isInterrupted { _ = try await client.admin.describeTopics([topic]) }
    } catch {
      failure = error
    }
    do {
      try await producer.close()
    } catch {
      failure = failure ?? error
    }
    notice.cancel()
    progress.clear()
    if lines.unfinishedBytes > 0, acknowledgements.error == nil {
      StandardStreams.warn("The last line is incomplete; its \(lines.unfinishedBytes) bytes are not written.")
    }
    if let cause = acknowledgements.error { failure = cause }
    // If nothing was written, the error alone is enough.
    if let failure, acknowledgements.records == 0, arguments.value(CommonOptions.output) == .table { throw failure }
    // After a failure, some of the bytes read may not have been written.
    let told = Result {
      try report(
        acknowledgements, topic, bytes: failure == nil ? bytes : acknowledgements.bytes, progress.elapsed, arguments)
    }
    guard let failure else { return try told.get() }
    let cause = explanation(of: failure, hasReachedCluster: acknowledgements.records > 0)
    throw CommandError("\(extent(acknowledgements, lines: lines.count)): \(cause)")
  }

  /// After Ctrl-C, tells the user why the command has not ended yet.
  private static func sayWhatIsLeft(after interruption: Interruption, _ acknowledgements: Acknowledgements) async {
    let (signals, signal) = AsyncStream<Void>.makeStream()
    interruption.onInterruption { signal.finish() }
    for await _ in signals {}
    guard (try? await Task.sleep(for: .seconds(1))) != nil, acknowledgements.error == nil else { return }
    StandardStreams.warn("Still writing the lines read so far; press Ctrl-C again to give up.")
  }

  /// Describes which lines were written.
  private static func extent(_ acknowledgements: Acknowledgements, lines: Int) -> String {
    let written = "\(grouped(acknowledgements.records)) of \(grouped(Int64(lines))) lines were written"
    if acknowledgements.hasLoss { return "\(written), but some of them have been lost since" }
    guard let before = acknowledgements.firstFailed else { return written }
    let line = grouped(before + 1)
    return "\(written), including all before line \(line); from line \(line) on, some may be missing"
  }

  private static func report(
    _ acknowledgements: Acknowledgements, _ topic: String, bytes: Int64, _ elapsed: Duration, _ arguments: Arguments
  ) throws {
    let written = acknowledgements.records
    try arguments.show(
      text: "\(grouped(written)) records (\(bytesText(bytes))) written to \(topic) in \(inSeconds(elapsed)) s: "
        + "\(rateText(written, bytes, elapsed))\n",
      json: [
        "topic": .string(topic), "records": JSON(written), "failed": JSON(acknowledgements.failed),
        "bytes": JSON(bytes), "seconds": JSON(elapsed.seconds),
      ])
  }
}

extension ValueKind where Value == Header {
  /// A header's name and value.
  static var header: ValueKind {
    ValueKind(placeholder: "NAME=TEXT", expectation: "a name and a text such as source=web") { text in
      let parts = text.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
      return parts.count == 2 && !parts[0].isEmpty ? Header(String(parts[0]), String(parts[1])) : nil
    }
  }
}

extension ValueKind where Value == String {
  /// A non-empty text.
  static var nonEmptyText: ValueKind {
    ValueKind(placeholder: "TEXT", expectation: "a text of at least one character") { $0.isEmpty ? nil : $0 }
  }
}
