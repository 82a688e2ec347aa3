internal import Configuration
internal import Model
internal import NewswireClient
internal import Runtime
internal import Synchronization

/// Measures the latency of records from a producer to a consumer in the same process. Each record contains its due
/// time.
struct EndToEnd: Sendable {
  private let client: NewswireClient
  private let options: BenchOptions
  private let topic: BenchTopic
  private let rate: Double
  private let recorder = Recorder()
  /// How far the producer may be behind at the end, and how long the consumer may take after that.
  private static let patience = Duration.seconds(30)

  init(_ client: NewswireClient, _ options: BenchOptions, _ topic: BenchTopic, rate: Double) {
    self.client = client
    self.options = options
    self.topic = topic
    self.rate = rate
  }

  private var total: Int64 { options.warmUp + options.records }

  func measure() async throws -> BenchResult {
    try MemoryWarmer.warm(options.warmMemory)
    // The starting positions are determined before the first record is written.
    let ends = try await client.admin.listOffsets(topic: topic.name, .latest)
    let starts = ends.mapValues { StartPosition.offset($0.offset ?? 0) }
    let values = Values(for: options)
    let pace = Pace(rate: rate, began: monotonicNow() + .milliseconds(10))
    let (began, before) = try await withThrowingTaskGroup(of: Void.self) { group in
      // On the client's thread, the consumer saves a wake-up for each record.
      group.addTask(executorPreference: client.executor) { try await receive(at: pace, starts) }
      let start = try await send(values, at: pace)
      group.addTask {
        try await Task.sleep(for: Self.patience)
        throw CommandError("some records have not arrived within \(Self.patience); with --acks all, none get lost")
      }
      try await group.next()
      group.cancelAll()
      return start
    }
    return BenchResult(
      name: "end-to-end", records: options.records, bytes: options.records * Int64(options.recordBytes),
      seconds: options.seconds(since: began, records: options.records), cost: options.costs.since(before),
      latencyOf: "a record, from when it was due until it is read",
      timeline: recorder.timeline, correction: .dueTime)
  }

  /// Returns the time and the costs at the end of the warm-up.
  private func send(_ values: Values, at pace: Pace) async throws -> (Instant, ProcessCosts.Reading) {
    let start = Mutex((monotonicNow(), options.costs.read()))
    let producer = client.producer(options.producing)
    let thread = try EventLoop(name: "pace")
    thread.start()
    defer { thread.stop() }
    let record = { @Sendable [topic, isKeyed = options.isKeyed] (number: Int64) in
      var value = Array(values[number])
      withUnsafeBytes(of: pace.due(number).rawValue) { value.replaceSubrange(0..<8, with: $0) }
      let key = isKeyed ? withUnsafeBytes(of: number.bigEndian) { Array($0) } : nil
      return ProducerRecord(topic: topic.name, key: key, value: value)
    }
    let sending = PacedThread(
      thread: thread, pace: pace, end: pace.due(total) + Self.patience)
    let sent = try await sending.run(total) { number in
      if number == options.warmUp {
        recorder.begin()
        start.withLock { $0 = (monotonicNow(), options.costs.read()) }
      }
      return try producer.tryEnqueue(record(number))
    } otherwise: { number in
      try await producer.enqueue(record(number))
    }
    try await producer.close()
    guard sent == total else {
      throw CommandError(
        "only \(sent) of \(total) records were sent \(Self.patience) after the last one was due; lower --rate")
    }
    return start.withLock { $0 }
  }

  private func receive(at pace: Pace, _ starts: StartPositions) async throws {
    var count: Int64 = 0
    for try await batch in client.consumer().batches(starts) {
      let now = monotonicNow()
      var latencies: [Int64] = []
      try batch.forEachRecord { record in
        guard let value = record.value, value.count >= 8 else { return }
        // Records of other writers do not begin with a time of this measurement.
        let due = Instant(value.loadUnaligned(as: Int64.self))
        guard pace.began <= due, due <= now else { return }
        count += 1
        if due >= pace.due(options.warmUp) { latencies.append((now - due).nanoseconds) }
      }
      recorder.at(now) { $0.addAcknowledged(Int64(latencies.count), Int64(options.recordBytes), latencies) }
      if count >= total { break }
    }
  }
}
