internal import Model
internal import RecordBatch
internal import Runtime
internal import Synchronization

/// Writes records in batches to the leaders of their partitions.
///
/// There are three ways to write a record, from the most convenient to the fastest:
/// - `send` waits until the record is written and returns its position. Call it from many tasks at once; otherwise each
///   record waits for the one before.
/// - `enqueue` waits only while the buffer is full. Learn the outcome from `onAcknowledgement`, `acknowledgements` or
///   `flush`, which throws if a record has failed.
/// - `tryEnqueue` never waits.
///
/// Records for the same partition are written in the order in which they were submitted.
///
/// ```swift
/// let producer = client.producer()
/// for line in lines {
///   try await producer.enqueue(ProducerRecord(topic: "lines", value: line))
/// }
/// try await producer.close()
/// ```
public final class Producer: Sendable {
  let options: ProducerOptions
  private let cluster: Cluster
  private let shared: ProducerShared
  private let sender: LoopBound<ProduceSender>

  init(cluster: Cluster, options: ProducerOptions) {
    self.cluster = cluster
    self.options = options
    shared = ProducerShared(options: options, loop: cluster.loop)
    let sender = LoopBound(
      ProduceSender(link: cluster.link, loop: cluster.loop, shared: shared, options: options), on: cluster.loop)
    self.sender = sender
    sender.execute { $0.start() }
  }

  deinit {
    let cluster = cluster
    // Not at once: a listener may have dropped the last reference, and the sender would pass for idle while it tells it.
    sender.enqueue { sender in
      // Keeps the cluster connection alive until the last records have been sent.
      sender.whenIdle { _ = cluster }
    }
  }

  // MARK: Sending

  /// Writes a record and returns its position.
  ///
  /// Waits for buffer space, and then up to the delivery timeout for the acknowledgement, across leader changes and
  /// retries. Cancelling the task stops the waiting, not the writing: a record that was accepted is still written.
  @discardableResult
  public nonisolated(nonsending) func send(_ record: ProducerRecord) async throws -> RecordMetadata {
    var fullSince: Instant?
    while true {
      let generation = shared.gate.generation
      let (outcome, answer) = add(record, isAwaited: true)
      if let answer { return try await answer.wait() }
      try await makeRoom(for: record.topic, outcome, generation, &fullSince)
    }
  }

  /// Buffers a record for sending. Waits only while the buffer is full or the topic's metadata is being looked up.
  public nonisolated(nonsending) func enqueue(_ record: ProducerRecord) async throws {
    var fullSince: Instant?
    while true {
      let generation = shared.gate.generation
      let outcome = add(record).outcome
      if case .appended = outcome { return }
      try await makeRoom(for: record.topic, outcome, generation, &fullSince)
    }
  }

  /// Buffers a record if that is possible immediately; returns false if `enqueue` would have to wait.
  ///
  /// The first record for a topic starts its lookup. If that fails, a later call throws.
  public func tryEnqueue(_ record: ProducerRecord) throws -> Bool {
    try isAdded(add(record).outcome, topic: record.topic)
  }

  /// Like `tryEnqueue(_:)`, but takes bytes already in memory and copies them straight into the batch.
  public func tryEnqueue(
    topic: String, partition: Int32? = nil, key: UnsafeRawBufferPointer? = nil, value: UnsafeRawBufferPointer?,
    timestamp: Int64? = nil
  ) throws -> Bool {
    try isAdded(
      append(topic: topic, partition: partition, key: key, value: value, headers: [], timestamp: timestamp).outcome,
      topic: topic)
  }

  /// Like `tryEnqueue`, but returns the partition that the producer has chosen; nil if the record was not buffered.
  package func tryPlace(topic: String, key: UnsafeRawBufferPointer?, value: UnsafeRawBufferPointer?) throws -> Int32? {
    let outcome = append(topic: topic, partition: nil, key: key, value: value, headers: [], timestamp: nil).outcome
    guard try isAdded(outcome, topic: topic), case .appended(let slot, _, _) = outcome else { return nil }
    return shared.partition(of: slot).partition
  }

  /// The outcomes of records from now on, with one element for each request that is answered or given up.
  ///
  /// Elements are buffered without limit until they are read. The stream ends when the producer is closed.
  public func acknowledgements() -> AsyncStream<Acknowledged> {
    AsyncStream { continuation in
      sender.execute { $0.listen(continuation) }
    }
  }

  /// Sends all buffered records and waits until every record handed over so far is written.
  ///
  /// Throws if any record has failed since the last flush, except those whose failure `send` reports.
  public func flush() async throws {
    try cluster.checkOpen()
    let answer = PendingAnswer<Void>()
    if shared.flush(answer) { sender.execute { $0.pump() } }
    try await answer.wait()
  }

  /// Stops accepting records and waits until all are written. Throws like `flush`.
  ///
  /// Cancelling the task stops the waiting, not the writing.
  public func close() async throws {
    shared.close()
    do {
      try await flush()
    } catch {
      sender.execute { $0.whenIdle {} }
      throw error
    }
    sender.execute { $0.stop() }
  }

  // MARK: -

  private func append(
    topic: String, partition: Int32?, key: UnsafeRawBufferPointer?, value: UnsafeRawBufferPointer?,
    headers: [RecordHeader], timestamp: Int64?, isAwaited: Bool = false
  ) -> ProducerShared.Added {
    let added = shared.append(
      topic: topic, partition: partition, key: key, value: value, headers: headers, timestamp: timestamp,
      isAwaited: isAwaited)
    switch added.outcome {
    case .appended(_, _, wakesSender: true), .full(wakesSender: true): sender.execute { $0.pump() }
    case .appended, .full, .unknownTopic, .partitionOutOfRange, .tooLarge: break
    }
    return added
  }

  private func add(_ record: ProducerRecord, isAwaited: Bool = false) -> ProducerShared.Added {
    let headers = record.headers.isEmpty ? [] : record.headers.map { RecordHeader(key: $0.key, value: $0.value) }
    func lend(_ bytes: [UInt8]?, _ body: (UnsafeRawBufferPointer?) -> ProducerShared.Added) -> ProducerShared.Added {
      if let bytes { bytes.withUnsafeBytes { body($0) } } else { body(nil) }
    }
    return lend(record.key) { key in
      lend(record.value) { value in
        append(
          topic: record.topic, partition: record.partition, key: key, value: value, headers: headers,
          timestamp: record.timestamp, isAwaited: isAwaited)
      }
    }
  }

  private func isAdded(_ outcome: RecordAccumulator.Outcome, topic: String) throws -> Bool {
    switch outcome {
    case .appended: return true
    case .full: return false
    case .unknownTopic:
      try shared.checkOpen()
      if try shared.beginLookUp(of: topic) { sender.execute { $0.lookUp(topic) } }
      return false
    case .partitionOutOfRange, .tooLarge: throw refusal(outcome, topic)
    }
  }

  /// Waits for whatever kept the record from being accepted, or throws if it can never be accepted.
  private func makeRoom(
    for topic: String, _ outcome: RecordAccumulator.Outcome, _ generation: Int, _ fullSince: inout Instant?
  ) async throws {
    switch outcome {
    case .appended: return
    case .full:
      let now = monotonicNow()
      if let fullSince, now - fullSince > options.deliveryTimeout { throw refusal(outcome, topic) }
      fullSince = fullSince ?? now
      try await shared.gate.wait(after: generation)
    case .unknownTopic:
      try shared.checkOpen()
      // This caller gets the outcome, so `tryEnqueue` need not report it later.
      defer { shared.endLookUp(of: topic, error: nil) }
      let known = try await cluster.resolve(topic)
      try await cluster.run(sender) { $0.learned(known) }
    case .partitionOutOfRange, .tooLarge: throw refusal(outcome, topic)
    }
    try cluster.checkOpen()
    try shared.checkOpen()
  }

  private func refusal(_ outcome: RecordAccumulator.Outcome, _ topic: String) -> NewswireError {
    switch outcome {
    case .partitionOutOfRange(let count):
      NewswireError(
        .partitionOutOfRange, "topic \(topic) has \(count) partitions, numbered from 0; choose one of them",
        metadata: ["partition_count": "\(count)"])
    case .tooLarge(let bytes) where bytes <= options.recordBytesMax:
      NewswireError(
        .messageTooLarge,
        "a record for topic \(topic) takes \(bytes) bytes, more than half of the producer's buffer; "
          + "split it, or raise bufferBytes")
    case .tooLarge(let bytes):
      NewswireError(
        .messageTooLarge,
        "a record for topic \(topic) takes \(bytes) bytes, more than the producer's \(options.recordBytesMax); "
          + "split it, or raise recordBytesMax and the topic's max.message.bytes")
    case .full:
      NewswireError(
        .resourceExhausted,
        "a record for topic \(topic) found no room in the producer's buffer within \(options.deliveryTimeout), and was "
          + "not sent; see `newswire partitions list --unhealthy`, or write more slowly", isRetriable: true)
    case .appended, .unknownTopic: .closed("the producer")
    }
  }
}
