internal import Bytes
internal import Model
internal import RecordBatch
internal import Runtime

/// The records waiting to be sent and the tasks waiting for them, shared by sending tasks and the sender's loop under
/// one lock.
///
/// Adding a record costs only the lock and a copy into the batch; usually nothing is posted to the loop.
struct ProducerIntake {
  /// A task waiting for a record.
  struct Waiter {
    let number: Int64
    let answer: PendingAnswer<RecordMetadata>
  }

  /// A task waiting for a flush, and the first failure that it has to report.
  private struct Flusher {
    let answer: PendingAnswer<Void>
    var failure: NewswireError?
  }

  /// The lookup of a topic for callers that do not wait.
  enum LookUp {
    case inFlight
    case failed(NewswireError)
  }

  var accumulator: RecordAccumulator
  var lookUps: [String: LookUp] = [:]
  private var random = SystemRandom()
  /// The tasks waiting for records of each partition, ordered by record number.
  private var waiters: [Queue<Waiter>] = []
  private var answers = Spares<PendingAnswer<RecordMetadata>>(countMax: 256)
  /// The first failure of a record that no task waited for. Reported by the next flush.
  private var failure: NewswireError?
  /// What further records are refused with; nil while they are accepted.
  private(set) var refusal: NewswireError?
  /// True once there is a `refusal`, which would be copied to find that out for each record.
  private(set) var isClosed = false
  private(set) var flushes = FlushTracker()
  private var flushers: [FlushTracker.Ticket: Flusher] = [:]
  /// For each partition, the number after its last settled record.
  private var answered: [Int64] = []

  init(accumulator: RecordAccumulator) { self.accumulator = accumulator }

  var isFlushing: Bool { !flushes.isEmpty }

  mutating func append(
    topic: String, partition: Int32?, key: UnsafeRawBufferPointer?, value: UnsafeRawBufferPointer?,
    headers: [RecordHeader], timestamp: Int64?
  ) -> RecordAccumulator.Outcome {
    accumulator.append(
      topic: topic, partition: partition, key: key, value: value, headers: headers,
      timestamp: timestamp.map { Timestamp($0) } ?? wallClock(), now: monotonicNow, using: &random)
  }

  /// Returns the answer to wait for, for the record just added.
  mutating func answer(_ slot: Slot, _ number: Int64) -> PendingAnswer<RecordMetadata> {
    let answer = answers.take()?.reopened() ?? answers.keep(PendingAnswer())
    while waiters.count <= slot { waiters.append(Queue()) }
    waiters[slot].append(Waiter(number: number, answer: answer))
    return answer
  }

  /// Removes the tasks that wait for the partition's records up to the run's end.
  mutating func takeWaiters(of run: ProduceRun) -> SmallArray<Waiter> {
    let slot = run.slot
    var done = SmallArray<Waiter>.none
    while waiters.count > slot, waiters[slot].first?.number ?? .max < run.endNumber,
      let first = waiters[slot].popFirst()
    {
      done.append(first)
    }
    return done
  }

  /// Settles all records of the partition up to the run's end. Answers the flushes that are now complete.
  mutating func settle(_ run: ProduceRun) {
    while answered.count <= run.slot { answered.append(0) }
    answered[run.slot] = run.endNumber
    let done = flushes.answered(run.slot, endNumber: run.endNumber).compactMap { flushers.removeValue(forKey: $0) }
    guard !done.isEmpty else { return }
    let told = done.filter { $0.answer.give($0.failure.map { .failure($0) } ?? .success(())) }
    // If the waiting tasks were cancelled, the next flush reports the failure.
    failure = told.contains { $0.failure != nil } ? nil : done.lazy.compactMap(\.failure).first
  }

  /// Registers a flush of all records added so far. If there is nothing to wait for, returns false and any pending
  /// failure.
  mutating func flush(_ answer: PendingAnswer<Void>) -> (waits: Bool, error: NewswireError?) {
    var ends: [Slot: Int64] = [:]
    for (slot, queue) in accumulator.queues.enumerated() where queue.nextNumber > 0 {
      if queue.nextNumber > (slot < answered.count ? answered[slot] : 0) { ends[slot] = queue.nextNumber }
    }
    guard let ticket = flushes.wait(for: ends) else {
      defer { failure = nil }
      return (false, failure)
    }
    flushers[ticket] = Flusher(answer: answer, failure: failure)
    return (true, nil)
  }

  /// Records a failure that no record's answer reports, for all flushes that wait and for the next one.
  mutating func fail(_ error: NewswireError) {
    failure = failure ?? error
    flushers = flushers.mapValues { Flusher(answer: $0.answer, failure: $0.failure ?? error) }
  }

  /// Stops accepting records.
  mutating func close(with refusal: NewswireError) { if !isClosed { (self.refusal, isClosed) = (refusal, true) } }
}
