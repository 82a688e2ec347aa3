internal import Model
internal import NewswireClient
internal import Runtime
internal import Synchronization

/// How producers send their records.
enum LoadKind: Hashable, Sendable {
  /// As fast as the producer accepts them.
  case unpaced
  /// At this total rate per second, regardless of acknowledgements.
  case paced(Double)
  /// Each producer waits for a record's acknowledgement before it sends the next one.
  case oneAtATime
}

/// Several producers writing to one topic. They stay connected between the warm-up and the measurement.
final class Load: Sendable {
  private let clients: [NewswireClient]
  private let workers: [ProducerAtWork]
  private let kind: LoadKind
  private let recorder: Recorder
  /// True if callers that wait for each record run on their client's thread.
  private let areOnClients: Bool
  /// The thread that sends records when they are due.
  private let thread: EventLoop?

  /// Creates the producers for a topic; `recorder` receives their results.
  init(
    _ configuration: ClientConfiguration, _ options: BenchOptions, _ topic: BenchTopic, _ recorder: Recorder
  ) throws {
    kind = options.load
    self.recorder = recorder
    areOnClients = !options.callersAreElsewhere
    if case .paced = options.load { thread = try EventLoop(name: "pace") } else { thread = nil }
    let retries = RetryWatch()
    let clients = try (0..<options.clients).map { _ in try NewswireClient(configuration) { retries.note($0) } }
    self.clients = clients
    let values = Values(for: options)
    workers = (0..<options.producers).map { number in
      ProducerAtWork(clients[number % clients.count], options, topic, values, number: number, recorder)
    }
    thread?.start()
  }

  /// A description of what the recorded latencies measure.
  var latencyOf: String {
    switch kind {
    case .unpaced: "a request, from its first record on"
    case .paced: "a record, from when it was due until it is acknowledged"
    case .oneAtATime: "a record, until it is acknowledged"
    }
  }

  /// How the latencies account for calls that were not made because earlier ones were late.
  func correction(of latency: LatencyHistogram) -> LatencyCorrection {
    switch kind {
    case .unpaced: .none
    case .paced: .dueTime
    case .oneAtATime: .closedLoop(latency)
    }
  }

  /// Writes up to `records` records before `end`, and waits until all are acknowledged.
  func run(_ records: Int64, until end: Instant) async throws {
    if case .paced(let rate) = kind { try await handOver(records, rate: rate, until: end) }
    try await withThrowingTaskGroup(of: Void.self) { [kind] group in
      let count = Int64(workers.count)
      for (place, worker) in workers.enumerated() {
        let share = records / count + (Int64(place) < records % count ? 1 : 0)
        switch kind {
        case .unpaced: group.addTask { try await worker.run(share, until: end) }
        case .paced: group.addTask { try await worker.flush() }
        case .oneAtATime:
          let executor = areOnClients ? clients[place % clients.count].executor : nil
          group.addTask(executorPreference: executor) { try await worker.runOneAtATime(share, until: end) }
        }
      }
      try await group.waitForAll()
    }
  }

  /// Sends records when they are due, to the producers in turn.
  private func handOver(_ records: Int64, rate: Double, until end: Instant) async throws {
    guard let thread else { return }
    let count = Int64(workers.count)
    let pace = Pace(rate: rate)
    for (place, worker) in workers.enumerated() {
      worker.begin(Pace(rate: rate / Double(count), began: pace.due(Int64(place))))
    }
    let steps = PacedThread(thread: thread, pace: pace, end: end)
    let sent = try await steps.run(records) { [workers] number in
      try workers[Int(number % count)].handOver(number / count)
    } otherwise: { [workers] number in
      try await workers[Int(number % count)].waitAndHandOver(number / count)
    }
    recorder.addUnsent(sent..<records, of: pace, dueBefore: end)
  }

  func close() async {
    for worker in workers { await worker.close() }
    for client in clients { await client.close() }
    thread?.stop()
  }
}

/// One producer of a load.
private final class ProducerAtWork: Sendable {
  private let producer: Producer
  private let topic: BenchTopic
  private let values: Values
  private let isKeyed: Bool
  private let number: Int
  private let recorder: Recorder
  private let paced: PacedRecords

  init(
    _ client: NewswireClient, _ options: BenchOptions, _ topic: BenchTopic, _ values: Values, number: Int,
    _ recorder: Recorder
  ) {
    self.topic = topic
    self.values = values
    isKeyed = options.isKeyed
    self.number = number
    self.recorder = recorder
    let paced = PacedRecords()
    self.paced = paced
    var producing = options.producing
    let recordBytes = Int64(options.recordBytes)
    switch options.load {
    case .unpaced:
      producing.onAcknowledgement = { answer in
        let records = Int64(answer.recordCount)
        recorder.at(monotonicNow()) { $0.addAcknowledged(records, recordBytes, [answer.latency.nanoseconds]) }
      }
    case .paced:
      producing.onAcknowledgement = { answer in
        let now = monotonicNow()
        let latencies = paced.acknowledged(answer.recordCount, answer.first.partition, at: now)
        recorder.at(now) { $0.addAcknowledged(Int64(answer.recordCount), recordBytes, latencies) }
      }
    case .oneAtATime: break
    }
    producer = client.producer(producing)
  }

  /// Sends records as fast as the producer accepts them.
  func run(_ records: Int64, until end: Instant) async throws {
    let perClockReading = Int64(max(1, min(256, (256 << 10) / values[0].count)))
    for number in 0..<records {
      if number % perClockReading == 0, monotonicNow() > end { break }
      if try !tryEnqueue(number) { try await producer.enqueue(record(number)) }
    }
    try await producer.flush()
  }

  /// Sends records one at a time.
  func runOneAtATime(_ records: Int64, until end: Instant) async throws {
    for number in 0..<records {
      let record = record(number)
      let began = monotonicNow()
      if began > end { break }
      try await producer.send(record)
      let now = monotonicNow()
      recorder.at(now) { $0.addAcknowledged(1, Int64(values[number].count), [(now - began).nanoseconds]) }
    }
  }

  private func tryEnqueue(_ number: Int64) throws -> Bool {
    try withKey(number) { try producer.tryEnqueue(topic: topic.name, key: $0, value: values[number]) }
  }

  private func record(_ number: Int64, to partition: Int32? = nil) -> ProducerRecord {
    let key = withKey(number) { $0.map { Array($0) } }
    return ProducerRecord(topic: topic.name, partition: partition, key: key, value: Array(values[number]))
  }

  private func withKey<Result>(_ number: Int64, _ body: (UnsafeRawBufferPointer?) throws -> Result) rethrows -> Result {
    // Each producer has keys of its own, or they would all write to the same partition at the same time.
    try isKeyed ? withUnsafeBytes(of: (Int64(self.number) << 40 + number).bigEndian, body) : body(nil)
  }

  // MARK: Records that are due at a time

  /// Sets the pace at which records are due from now on.
  func begin(_ pace: Pace) { paced.begin(pace) }

  /// Sends a record that is due; false if the producer cannot accept it without waiting.
  func handOver(_ number: Int64) throws -> Bool {
    try paced.add(number) {
      try withKey(number) { try producer.tryPlace(topic: topic.name, key: $0, value: values[number]) }
    }
  }

  /// Sends a record that `handOver` could not. Its partition has to be known before the wait.
  func waitAndHandOver(_ number: Int64) async throws {
    let keyed = withKey(number) { $0.map { Model.partition(forKey: $0, partitionCount: topic.partitions) } }
    let partition = keyed?.rawValue ?? Int32(number % Int64(topic.partitions))
    paced.add(number) { partition }
    try await producer.enqueue(record(number, to: partition))
  }

  /// Waits until all records are acknowledged.
  func flush() async throws { try await producer.flush() }

  func close() async {
    try? await producer.close()
  }
}

/// The due times of the records in flight under a steady load.
private final class PacedRecords: Sendable {
  private let state = Mutex((pace: Pace(rate: 1), open: InFlightRecords()))

  func begin(_ pace: Pace) { state.withLock { $0 = (pace, InFlightRecords()) } }

  /// Adds a record if `place` returns its partition. Acknowledgements wait meanwhile, so that its own finds it.
  @discardableResult
  func add(_ number: Int64, place: () throws -> Int32?) rethrows -> Bool {
    try state.withLock { state in
      guard let partition = try place() else { return false }
      state.open.add(number, to: partition)
      return true
    }
  }

  /// The latencies of the partition's next `count` records, in nanoseconds.
  func acknowledged(_ count: Int, _ partition: Int32, at now: Instant) -> [Int64] {
    state.withLock { state in
      state.open.remove(count, from: partition).flatMap { $0.map { (now - state.pace.due($0)).nanoseconds } }
    }
  }
}

extension Timeline.Interval {
  /// Adds acknowledged records and their latencies.
  mutating func addAcknowledged(_ records: Int64, _ recordBytes: Int64, _ latencies: [Int64]) {
    self.records += records
    bytes += records * recordBytes
    for latency in latencies { self.latency.add(latency) }
  }
}
