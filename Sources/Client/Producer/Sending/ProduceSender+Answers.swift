internal import Bytes
internal import Messages
internal import Model
internal import RecordBatch
internal import Runtime

// MARK: - What becomes of requests

extension ProduceSender {
  /// Handles the answer to a request's `attempt`-th sending.
  func answered(
    _ turn: ProduceScheduler.Turn, _ attempt: Int, _ result: Result<NewswireV1.ProduceResponse, NewswireError>
  ) {
    // The request has been given up or sent elsewhere in the meantime.
    guard scheduler.awaits(turn.slot, turn.number, attempt: attempt) else { return }
    switch result {
    case .success(let response):
      if let detail = response.partitions.first?.error ?? response.error {
        failed(turn, NewswireError(detail))
      } else if let end = takeUnconfirmed(of: turn.slot, before: response) {
        // A flush must not end before a loss is known.
        return confirm(end, of: turn.slot) { $0.answered(turn, attempt, result) }
      } else {
        scheduler.settled(turn.slot, turn.number)
        written(turn, response.partitions.first, topicID: response.topicID)
      }
    case .failure(let error):
      if error.reason == .unavailable {
        link.noteUnreachable(turn.broker, through: requests[turn.number]?.detour?.relay)
      }
      failed(turn, error)
    }
    tellInOrder(turn.slot)
    pump()
  }

  /// Fails a request whose broker has lost its leadership and has not answered.
  func lost(_ turn: ProduceScheduler.Turn, _ attempt: Int) {
    guard scheduler.awaits(turn.slot, turn.number, attempt: attempt) else { return }
    failed(
      turn,
      NewswireError(
        .outcomeUnknown,
        "broker \(turn.broker) has not answered, and another one leads \(partition(of: turn.slot)) now"))
    tellInOrder(turn.slot)
    pump()
  }

  private func written(
    _ turn: ProduceScheduler.Turn, _ answer: NewswireV1.ProducedPartition?, topicID: [UInt8] = []
  ) {
    guard let request = requests[turn.number] else { return }
    let possible = 0...Int64.max - Int64(request.run.recordsCount)
    let offset = answer.map(\.baseOffset).flatMap { possible.contains($0) && options.acks != .none ? $0 : nil }
    request.result = .success(
      RecordMetadata(
        topic: request.partition.topic, partition: request.partition.partition,
        offset: offset, leaderEpoch: answer?.leaderEpoch ?? 0,
        replicas: answer?.replicas ?? 0, replicasSynced: answer?.replicasSynced ?? 0))
    noteAcknowledged(request, turn.number, topicID, offset, answer)
  }

  private func failed(_ turn: ProduceScheduler.Turn, _ error: NewswireError) {
    let slot = turn.slot
    guard let request = requests[turn.number], !divide(turn, error) else { return }
    let wasBroken = scheduler.isBroken(slot)
    let verdict = scheduler.failed(
      slot, turn.number, error: error, openedAt: request.run.openedAt, now: loop.now, mayRetry: failure == nil,
      using: &random)
    switch verdict {
    case .written: written(turn, nil)
    case .retry(let delay, let refreshesMetadata):
      link.willRetry(after: error)
      if refreshesMetadata { link.refresh(request.partition.topic) }
      guard let delay else { break }
      loop.schedule(after: delay) { [weak self] in
        guard let self, !self.isStopped else { return }
        self.scheduler.rested(slot, leader: self.leader(of: slot))
        self.pump()
      }
    case .misplaced: doubt(slot, error, wasBroken: wasBroken)
    case .fail:
      request.result = .failure(outcome(slot, turn.number, error))
      if error.reason == .fencedProducerEpoch, let id = numbers[slot].take()?.next.id {
        identity?.discard(id)
      }
    }
    link.learn(request.partition, from: error)
  }

  /// Reports all finished requests that have no unfinished ones before them.
  private func tellInOrder(_ slot: Slot) {
    while let number = scheduler.popFinished(slot) {
      guard let request = requests.removeValue(forKey: number), let result = request.result.take() else { continue }
      finish(request.run, request.partition, bytes: request.sizeInBytes, result)
    }
    if let failure { return failAllQueued(slot, failure) }
    // Asking first saves a call, and its retains, for every answer.
    if scheduler.isBroken(slot) { renumber(slot) }
    goOn(slot)
  }

  private func finish(
    _ run: ProduceRun, _ partition: TopicPartition, bytes: Int, _ result: Result<RecordMetadata, NewswireError>
  ) {
    // A listener may send more, and must know every outcome by the time a flush returns.
    if case .failure(let error) = result { stopAfter(error) }
    tell(Acknowledged(run, partition, bytes: bytes, latency: loop.now - run.openedAt, result))
    shared.settle(run, result)
  }

  // MARK: Numbers

  /// Restarts a partition's sequence numbers, once no request with old ones is in flight.
  ///
  /// This is necessary when numbered records have been given up, or when the leader no longer knows the numbers:
  /// because the producer was silent for long, or because acknowledged records were lost. A loss is detected and
  /// reported first. The new epoch fences everything sent before.
  func renumber(_ slot: Slot) {
    guard scheduler.renumberable(slot) != nil else { return }
    if doubts[slot] != nil { return clearDoubt(slot) }
    if options.afterFailure == .stop { endAtGap(slot) }
    acknowledged[slot]?.isUnchained = true
    if numbers[slot]?.startOver() != true {
      // All epochs of this ID are used up; a new ID starts at epoch 0.
      if let worn = numbers[slot].take() { identity?.discard(worn.next.id) }
      guard let id = identity?.id else {
        wantsID.insert(slot)
        return
      }
      numbers[slot] = ProducerSequence(id)
    }
    for number in scheduler.renumberable(slot) ?? [] {
      guard let request = requests[number], let stamp = numbers[slot]?.number(request.run.recordsCount) else {
        continue
      }
      request.batches = request.batches.renumbered(from: stamp)
    }
    scheduler.renumbered(slot, leader: leader(of: slot))
  }

  /// Gives up what follows a failure that has not been reported yet. Under new numbers, the leader would accept it.
  private func endAtGap(_ slot: Slot) {
    var gap: NewswireError?
    for request in scheduler.requests(of: slot) {
      if case .failure(let error)? = requests[request.number]?.result {
        gap = gap ?? error
        scheduler.end(slot)
      } else if let gap, request.stage == .misplaced {
        requests[request.number]?.result = .failure(outcome(slot, request.number, gap))
        scheduler.gaveUp(slot, request.number)
      }
    }
  }

  /// Handles a new producer ID, or the refusal of one.
  func identified() {
    if identity?.id != nil {
      let slots = wantsID.sorted()
      wantsID = []
      for slot in slots { renumber(slot) }
    }
    pump()
  }

  // MARK: Giving up

  /// Gives up records that have been waiting for a topic which does not exist or has been deleted.
  func giveUp(topic: String) {
    let error = NewswireError(.unknownTopic, "topic \(topic) no longer exists")
    shared.forgetPartitions(of: topic)
    for slot in scheduler.leaderless where partition(of: slot).topic == topic { giveUpUnknown(slot, error) }
  }

  /// Spares the latest records, because the node that was asked may not know a new topic or partition yet.
  private func giveUpUnknown(_ slot: Slot, _ error: NewswireError) {
    giveUp(slot, error, openedBefore: Instant(loop.now.rawValue - link.configuration.unknownTopicPatience.nanoseconds))
  }

  /// Gives up records that have waited for a leader or a producer ID longer than the delivery timeout.
  func sweep() {
    let latest = Instant(loop.now.rawValue - options.deliveryTimeout.nanoseconds)
    shared.sealOldBatches(now: loop.now)
    reportStuck()
    for slot in scheduler.leaderless {
      let name = partition(of: slot)
      if let count = link.cache.topics[name.topic]?.partitions.count, name.partition >= count {
        let message = "partition \(name) no longer exists: its topic has been created again, with \(count) partitions"
        giveUpUnknown(slot, NewswireError(.partitionOutOfRange, message))
      }
      let error = NewswireError(
        .leaderNotAvailable,
        "partition \(name) has had no leader for \(options.deliveryTimeout); restart its brokers, or see `newswire "
          + "partitions list`", isRetriable: true)
      giveUp(slot, error, openedBefore: latest)
    }
    if let identity, identity.id == nil {
      let cause = identity.lastError.map { ": \($0.message)" } ?? ""
      let error = NewswireError(
        .coordinatorNotAvailable, "no producer id was assigned within \(options.deliveryTimeout)\(cause)",
        isRetriable: true)
      for slot in partitions.slots { giveUp(slot, error, openedBefore: latest) }
    }
    pump()
  }

  private func reportStuck() {
    for (number, request) in requests {
      guard let (since, broker, _) = request.detour, loop.now - since >= ClusterLink.detourPatience,
        scheduler.awaits(request.run.slot, number, attempt: scheduler.attempts(request.run.slot, number))
      else { continue }
      return link.noteStuck(request.partition, around: broker)
    }
  }

  /// Gives up a partition's unsent records that were added up to `latest`.
  func giveUp(_ slot: Slot, _ error: NewswireError, openedBefore latest: Instant) {
    for request in scheduler.requests(of: slot) where request.stage == .due || request.stage == .misplaced {
      if let opened = requests[request.number]?.run.openedAt, opened <= latest { giveUp(slot, request.number, error) }
    }
    if scheduler.requests(of: slot).isEmpty { failQueued(slot, error, openedBefore: latest) }
    if !shared.isReady(slot) { scheduler.hasNothingMore(slot) }
  }

  /// Gives up one request.
  func giveUp(_ slot: Slot, _ number: ProduceWindow.Number, _ error: NewswireError) {
    if requests[number]?.result == nil { requests[number]?.result = .failure(outcome(slot, number, error)) }
    scheduler.gaveUp(slot, number)
    tellInOrder(slot)
  }

  /// The error to report for a request. A definite error could make the caller write the records twice.
  private func outcome(_ slot: Slot, _ number: ProduceWindow.Number, _ error: NewswireError) -> NewswireError {
    // A producer that stops passes on the error of other records, whose topic may be another one.
    let isDeleted =
      error.reason == .unknownTopic && (failure == nil || link.cache.topics[partition(of: slot).topic] == nil)
    let isUnderWay = scheduler.awaits(slot, number, attempt: scheduler.attempts(slot, number))
    guard !error.leavesOutcomeUnknown, !isDeleted, isUnderWay || scheduler.mayBeWritten(slot, number) else {
      return error
    }
    return unknownOutcome(slot, error)
  }

  /// The error for records whose answer was lost, and whose retry has failed with `cause`.
  func unknownOutcome(_ slot: Slot, _ cause: NewswireError) -> NewswireError {
    NewswireError(
      .outcomeUnknown,
      "records for partition \(partition(of: slot)) may have been written or not: an answer was lost, and then: "
        + cause.message, metadata: cause.metadata)
  }

  /// Gives up the records for a new request, whose time has run out while they waited for others.
  func expire(_ run: ProduceRun, _ turn: ProduceScheduler.Turn) {
    let request = Request(run: run, partition: partition(of: turn.slot), batches: .none)
    let error = NewswireError(
      .deadlineExceeded,
      "records for partition \(request.partition) were not sent within \(options.deliveryTimeout): they have "
        + "waited that long for earlier ones", isRetriable: true)
    request.result = .failure(error)
    requests[turn.number] = request
    // They have no sequence numbers, so none are missing.
    scheduler.settled(turn.slot, turn.number)
    stopAfter(error)
    // Not at once: a listener that is being told of earlier records may have caused this.
    loop.schedule(after: .zero) { [self] in
      tellInOrder(turn.slot)
      pump()
    }
  }

  /// Gives up all records that have not been taken yet, unless earlier requests are still unfinished.
  func failAllQueued(_ slot: Slot, _ error: NewswireError) {
    guard scheduler.requests(of: slot).isEmpty else { return }
    failQueued(slot, error, openedBefore: Instant(.max))
    scheduler.hasNothingMore(slot)
  }

  /// Gives up records that have not been taken yet and were added up to `latest`.
  func failQueued(_ slot: Slot, _ error: NewswireError, openedBefore latest: Instant) {
    while let oldest = shared.oldest(slot), oldest <= latest, let run = shared.take(slot) {
      finish(run, partition(of: slot), bytes: 0, .failure(error))
    }
  }
}

extension Acknowledged {
  /// The outcome for the records of `run`.
  fileprivate init(
    _ run: ProduceRun, _ partition: TopicPartition, bytes: Int, latency: Duration,
    _ result: Result<RecordMetadata, NewswireError>
  ) {
    self.init(
      first: RecordMetadata(
        topic: partition.topic, partition: partition.partition, offset: nil, leaderEpoch: 0, replicas: 0,
        replicasSynced: 0),
      recordCount: run.recordsCount, ordinal: run.ordinal, byteCount: bytes, latency: latency, error: nil)
    switch result {
    case .success(let metadata): first = metadata
    case .failure(let failure): error = failure
    }
  }
}
