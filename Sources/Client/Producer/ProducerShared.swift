internal import Model
internal import RecordBatch
internal import Runtime
internal import Synchronization

/// The state shared by sending tasks and the sender's loop, with its lock.
final class ProducerShared: Sendable {
  typealias Added = (outcome: RecordAccumulator.Outcome, answer: PendingAnswer<RecordMetadata>?)

  let gate = RoomGate()
  let pool: BufferPool
  private let intake: Mutex<ProducerIntake>

  init(options: ProducerOptions, loop: EventLoop) {
    // Acknowledgements come in bursts. Waiting tasks are woken after one, not for each buffer that it frees.
    pool = BufferPool(bytesMax: max(options.bufferBytes, 1 << 20)) { [gate] in loop.execute { gate.open() } }
    intake = Mutex(ProducerIntake(accumulator: RecordAccumulator(limits: options.limits, pool: pool)))
  }

  /// Throws if no more records are accepted.
  func checkOpen() throws(NewswireError) { if let refusal = intake.withLock({ $0.refusal }) { throw refusal } }

  /// Adds a record. If it `isAwaited` and has been added, also returns the answer that its acknowledgement will complete.
  func append(
    topic: String, partition: Int32?, key: UnsafeRawBufferPointer?, value: UnsafeRawBufferPointer?,
    headers: [RecordHeader], timestamp: Int64?, isAwaited: Bool
  ) -> Added {
    intake.withLock { intake in
      if intake.isClosed { return (.unknownTopic, nil) }
      let outcome = intake.append(
        topic: topic, partition: partition, key: key, value: value, headers: headers, timestamp: timestamp)
      guard isAwaited, case .appended(let slot, let number, _) = outcome else { return (outcome, nil) }
      return (outcome, intake.answer(slot, number))
    }
  }

  /// Completes `answer` when all records added so far are settled. Returns true if the sender must run for that.
  func flush(_ answer: PendingAnswer<Void>) -> Bool {
    let (waits, error) = intake.withLock { $0.flush(answer) }
    guard !waits else { return true }
    answer.give(error.map { .failure($0) } ?? .success(()))
    return false
  }

  /// Makes the next flush throw `error`, unless an earlier failure is already pending.
  func fail(_ error: NewswireError) { intake.withLock { $0.fail(error) } }

  /// True if the topic is not being looked up yet, so that the caller has to. Throws once if that has failed.
  func beginLookUp(of topic: String) throws(NewswireError) -> Bool {
    try intake.withLock { (intake) throws(NewswireError) in
      switch intake.lookUps.updateValue(.inFlight, forKey: topic) {
      case nil: return true
      case .inFlight: return false
      case .failed(let error):
        intake.lookUps[topic] = nil
        throw error
      }
    }
  }

  func endLookUp(of topic: String, error: NewswireError?) {
    intake.withLock { $0.lookUps[topic] = error.map { .failed($0) } }
  }

  /// Refuses all further records. If that is done more than once, the first `refusal` counts.
  func close(with refusal: NewswireError = .closed("the producer")) {
    intake.withLock { $0.close(with: refusal) }
    gate.close()
  }

  // MARK: The sender's side

  func update(_ topic: MetadataCache.Topic, available: [Int32]) {
    intake.withLock {
      $0.accumulator.update(
        topic: topic.name, topic.id, partitionCount: topic.partitions.count, available: available)
    }
  }

  /// Makes the topic's future batches at most this large.
  func limitBatches(of topic: String, to bytes: Int) {
    intake.withLock { $0.accumulator.limitBatches(of: topic, to: bytes) }
  }

  func slots(of topic: String) -> [Slot] { intake.withLock { $0.accumulator.slots(of: topic) } }

  func forgetPartitions(of topic: String) { intake.withLock { $0.accumulator.forgetPartitions(of: topic) } }

  func sealOldBatches(now: Instant) { intake.withLock { $0.accumulator.sealOldBatches(now: now) } }

  func knows(_ topic: String) -> Bool { intake.withLock { $0.accumulator.partitionCount(of: topic) != nil } }

  func collect(now: Instant, isIdle: Bool) -> RecordAccumulator.Collected {
    intake.withLock { $0.accumulator.collect(now: now, isFlushing: $0.isFlushing || $0.isClosed, isIdle: isIdle) }
  }

  func take(_ slot: Slot) -> ProduceRun? { intake.withLock { $0.accumulator.take(slot) } }

  func isReady(_ slot: Slot) -> Bool { intake.withLock { $0.accumulator.isReady(slot) } }

  func partition(of slot: Slot) -> TopicPartition {
    intake.withLock { TopicPartition($0.accumulator.queues[slot].topic, $0.accumulator.queues[slot].partition) }
  }

  /// When the oldest record waiting for this partition was added.
  func oldest(_ slot: Slot) -> Instant? { intake.withLock { $0.accumulator.queues[slot].oldest } }

  /// Settles the records of a run and completes the answers that waited for them.
  func settle(_ run: ProduceRun, _ result: Result<RecordMetadata, NewswireError>) {
    switch result {
    case .success(let first):
      let waiters = intake.withLock { intake in
        intake.settle(run)
        return intake.takeWaiters(of: run)
      }
      for waiter in waiters {
        var metadata = first
        metadata.offset = first.offset.map { $0 + (waiter.number - run.firstNumber) }
        waiter.answer.give(.success(metadata))
      }
    case .failure(let error):
      // Tasks that have been cancelled are not told.
      let toldCount = intake.withLock { $0.takeWaiters(of: run) }.count { $0.answer.give(.failure(error)) }
      if toldCount < run.recordsCount { fail(error) }
      intake.withLock { $0.settle(run) }
    }
  }
}
