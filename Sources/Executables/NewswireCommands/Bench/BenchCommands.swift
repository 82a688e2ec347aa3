internal import Configuration
internal import Model
internal import NewswireClient
internal import Runtime

/// `newswire bench`: measures a cluster's performance from the client side.
enum BenchCommands {
  static let command = Command(
    "bench", summary: "measure throughput, latency and CPU time",
    details: """
      Also measures the CPU cost of servers on this machine, found through the folder of `newswire dev` or --broker-pid.
      A GB is 10^9 bytes of record values.

      Latencies are corrected for coordinated omission. At a steady rate (--rate), each latency counts from when its
      record was due, so a record that could not be sent in time counts as late. Where callers wait for answers, the
      calls they missed meanwhile are filled in. Writing as fast as possible has no due times, so nothing is corrected.
      """,
    options: ConnectionOptions.all,
    examples: [
      .init("measure writing in batches", "newswire bench produce --records 2000000"),
      .init("draw latency over time", "newswire bench latency --rate 5000 --picture latency.svg"),
      .init("save a report", "newswire bench produce --output json > before.json"),
      .init("compare with a saved report", "newswire bench produce --compare before.json"),
      .init("measure what the machine itself can do", "newswire bench limit"),
    ],
    subcommands: [produce, consume, latency, endToEnd, CallsCommand.command, LimitCommand.command])

  private static func action(
    _ table: BenchOptions.Table,
    _ body: @escaping @Sendable (NewswireClient, ClientConfiguration, BenchOptions) async throws -> [BenchResult]
  ) -> Command.Action {
    inCluster { client, arguments in
      var options = try BenchOptions(arguments, table)
      let earlier = try BenchReport.earlier(arguments)
      try await options.learnTopic(from: client)
      let configuration = try ConnectionOptions.configuration(arguments)
      let machine = Machine.current()
      let results = try await body(client, configuration, options)
      try BenchReport(results, options.settings, on: machine, arguments).show(arguments, beside: earlier)
    }
  }

  // MARK: produce, latency

  private static let produceTable = BenchOptions.Table(records: "1000000")
  private static let produce = Command(
    "produce", summary: "measure writing",
    details: """
      Writes as fast as possible, at a steady rate with the latency of each record, or with producers that wait for each
      record's acknowledgement.
      """,
    options: produceTable.all,
    examples: [
      .init("write batches of 1 MiB", "newswire bench produce --batch-bytes 1MiB"),
      .init("at a steady rate", "newswire bench produce --rate 100000"),
      .init(
        "write records one at a time", "newswire bench produce --one-at-a-time --producers 64 --linger 0ms -n 200000"),
    ],
    action: action(produceTable) { client, configuration, options in
      try await options.withTopic(client) { topic in
        [try await measureProduce("produce", configuration, options, topic)]
      }
    })

  private static let latencyTable = BenchOptions.Table(records: "10000", rate: "1000", linger: "0ms")
  private static let latency = Command(
    "latency", summary: "measure how long a record takes to be acknowledged",
    details: "Records are sent at a steady rate; each latency counts from when its record was due.",
    options: latencyTable.all,
    examples: [.init("at 1,000 records a second", "newswire bench latency --record-bytes 100")],
    action: action(latencyTable) { client, configuration, options in
      guard options.load != .unpaced else { throw UsageError("a latency needs a rate: give --rate R above 0") }
      return try await options.withTopic(client) { topic in
        [try await measureProduce("latency", configuration, options, topic)]
      }
    })

  private static func measureProduce(
    _ name: String, _ configuration: ClientConfiguration, _ options: BenchOptions, _ topic: BenchTopic
  ) async throws -> BenchResult {
    let recorder = Recorder()
    let load = try Load(configuration, options, topic, recorder)
    do {
      if options.warmUp > 0 { try await load.run(options.warmUp, until: options.warmUpEnd) }
      try MemoryWarmer.warm(options.warmMemory)
      recorder.begin()
      let before = options.costs.read()
      let began = monotonicNow()
      try await load.run(options.records, until: options.end)
      let cost = options.costs.since(before)
      let timeline = recorder.timeline
      let records = timeline.records
      let seconds = options.seconds(since: began, records: records)
      await load.close()
      return BenchResult(
        name: name, records: records, bytes: records * Int64(options.recordBytes), seconds: seconds, cost: cost,
        latencyOf: load.latencyOf, timeline: timeline, correction: load.correction(of: timeline.latency))
    } catch {
      await load.close()
      throw error
    }
  }

  // MARK: consume

  private static let consumeTable = BenchOptions.Table(records: "1000000", writes: false)
  private static let consume = Command(
    "consume", summary: "measure reading",
    details:
      "Reads --records records from the beginning of the topic. If it has never been written to, they are written "
      + "first, for at most --seconds.",
    options: consumeTable.ofReading, examples: [.init("read many records", "newswire bench consume --records 2000000")],
    action: action(consumeTable) { client, configuration, options in
      try await options.withTopic(client) { topic in
        [try await measureConsume(client, configuration, options, topic)]
      }
    })

  private static func measureConsume(
    _ client: NewswireClient, _ configuration: ClientConfiguration, _ options: BenchOptions, _ topic: BenchTopic
  ) async throws -> BenchResult {
    let recorder = Recorder()
    try await fill(client, configuration, options, topic)
    if options.warmUp > 0 {
      _ = try await read(client, topic, records: options.warmUp, within: options.warmUpLimit, recorder)
    }
    try MemoryWarmer.warm(options.warmMemory)
    recorder.begin()
    let before = options.costs.read()
    let began = monotonicNow()
    let (records, bytes) = try await read(client, topic, records: options.records, within: options.timeLimit, recorder)
    let seconds = (monotonicNow() - began).seconds
    guard records > 0 else {
      throw CommandError(
        options.timeLimit.map { $0.seconds <= seconds } == true
          ? "no record of \(topic.name) has arrived within --seconds; see 'newswire partitions list --unhealthy'"
          : "\(topic.name) has no records: write some, or leave out --topic")
    }
    return BenchResult(
      name: "consume", records: records, bytes: bytes, seconds: seconds, cost: options.costs.since(before),
      timeline: recorder.timeline)
  }

  /// Writes the records for a read measurement, unless the topic is in use: its readers would get them too.
  private static func fill(
    _ client: NewswireClient, _ configuration: ClientConfiguration, _ options: BenchOptions, _ topic: BenchTopic
  ) async throws {
    let ends = try await client.admin.listOffsets(topic: topic.name, .latest).values
    guard ends.allSatisfy({ $0.offset == 0 }) else { return }
    let load = try Load(configuration, options, topic, Recorder())
    do {
      try await load.run(options.records, until: options.end)
    } catch {
      await load.close()
      throw error
    }
    await load.close()
  }

  /// Reads about `wanted` records from the beginning, or as many as arrive within `limit`.
  private static func read(
    _ client: NewswireClient, _ topic: BenchTopic, records wanted: Int64, within limit: Duration?, _ recorder: Recorder
  ) async throws -> (records: Int64, bytes: Int64) {
    let reading = Task {
      var (records, bytes) = (Int64(0), Int64(0))
      do {
        for try await batch in client.consumer().batches(topic.name, from: .beginning, untilEnd: true) {
          var read = Timeline.Interval()
          try batch.forEachRecord { record in
            read.records += 1
            read.bytes += Int64(record.value?.count ?? 0)
          }
          recorder.at(monotonicNow()) { $0.add(read) }
          records += read.records
          bytes += read.bytes
          if records >= wanted || Task.isCancelled { break }
        }
      } catch {
        guard Task.isCancelled else { throw error }
      }
      return (records, bytes)
    }
    // A consumer waits for a partition's leader for as long as it takes.
    let timer = limit.map { limit in
      Task {
        try await Task.sleep(for: limit)
        reading.cancel()
      }
    }
    defer { timer?.cancel() }
    return try await reading.value
  }

  // MARK: end-to-end

  private static let endToEndTable = BenchOptions.Table(records: "10000", rate: "1000", linger: "0ms")
  private static let endToEnd = Command(
    "end-to-end", summary: "measure how long a record takes from a producer to a consumer",
    details: "A consumer in the same process reads what the producer sends at a steady rate.",
    options: endToEndTable.ofOneProducer, examples: [.init("at 1,000 records a second", "newswire bench end-to-end")],
    action: action(endToEndTable) { client, _, options in
      guard let rate = options.rate else { throw UsageError("a latency needs a rate: give --rate R above 0") }
      return try await options.withTopic(client) { topic in
        [try await EndToEnd(client, options, topic, rate: rate).measure()]
      }
    })
}
