internal import Messages
internal import Model
internal import RecordBatch
internal import Runtime
internal import Transport

/// The end of a partition's acknowledged records, with their leader epoch. The topic ID detects a new topic with the
/// same name.
struct AcknowledgedEnd: Hashable {
  let topicID: [UInt8]
  var offset: Int64
  var leaderEpoch: Int32
  /// The number after that of the producer's latest acknowledged record. Answers can come in another order.
  var endNumber: Int64
  /// The first offset that is known to have been written in that epoch.
  var epochStart: Int64?
  /// True once the sequence numbers have started over. A leader then accepts new records even if it lacks these.
  var isUnchained = false
  /// False if later records were acknowledged without an offset.
  var isLast = true
}

/// A suspicion that acknowledged records were lost, which is checked before the partition is renumbered.
struct LossDoubt {
  /// The leader's refusal.
  let error: NewswireError
  var isAsking = false
}

/// Finds out whether a leader that does not know a producer's last sequence number has lost acknowledged records.
///
/// - `OUT_OF_ORDER_SEQUENCE` for a request with no earlier one in flight: acknowledged records are missing, or the
///   leader has copied a log from which compaction had removed the last ones of a forgotten producer.
/// - `UNKNOWN_PRODUCER_ID`: the leader has forgotten the producer because it was silent for long, which is harmless, or
///   it never had any of its records, which means that some are lost.
///
/// The log itself has the answer: either it contains the end of the acknowledged records in the right leader epoch, or
/// not.
extension ProduceSender {
  private static let timeout = Duration.seconds(5)
  private static let pause = Duration.milliseconds(200)

  /// What the log says about the acknowledged records.
  enum LossFinding: Sendable {
    /// They are all there. `isFollowed` is true if others have been written after them.
    case kept(isFollowed: Bool)
    /// The log diverges from this offset on.
    case lost(from: Int64)
    /// The log could not be read.
    case unknown
  }

  func noteAcknowledged(
    _ request: Request, _ number: ProduceWindow.Number, _ topicID: [UInt8], _ offset: Int64?,
    _ answer: NewswireV1.ProducedPartition?
  ) {
    let (slot, endNumber) = (request.run.slot, request.run.endNumber)
    // If an earlier request has been written after a later one, that one is lost, and must still be asked for.
    guard acknowledged[slot]?.endNumber ?? .min < endNumber else { return }
    guard let offset, let answer else {
      acknowledged[slot]?.isLast = false
      acknowledged[slot]?.endNumber = endNumber
      return
    }
    var end = AcknowledgedEnd(
      topicID: topicID, offset: offset + Int64(request.run.recordsCount), leaderEpoch: answer.leaderEpoch,
      endNumber: endNumber)
    // For duplicates of deleted records, the answer's epoch is a guess.
    let epochStart = end.offset - Int64(recordsInLastEpoch(of: request, number))
    if epochStart >= answer.logStartOffset { end.epochStart = epochStart }
    if let known = acknowledged[slot], known.topicID == topicID {
      guard known.offset < end.offset else { return }
      if known.leaderEpoch == end.leaderEpoch { end.epochStart = known.epochStart ?? end.epochStart }
    }
    acknowledged[slot] = end
  }

  /// How many of a request's last records are known to have been written in the epoch that its answer names. That is
  /// the epoch of the last batch, and an earlier leader may have written the others.
  private func recordsInLastEpoch(of request: Request, _ number: ProduceWindow.Number) -> Int {
    let batches = request.run.batches
    guard batches.count > 1, request.detour != nil || scheduler.mayBeWritten(request.run.slot, number) else {
      return Int(request.run.recordsCount)
    }
    return Int(batches[batches.count - 1].writer.recordsCount)
  }

  /// Removes the end acknowledged before renumbering. Returns it if `response` is from a new leader, which may lack it.
  func takeUnconfirmed(of slot: Slot, before response: NewswireV1.ProduceResponse) -> AcknowledgedEnd? {
    guard acknowledged[slot]?.isUnchained == true, let end = acknowledged[slot].take() else { return nil }
    return end.topicID == response.topicID && end.leaderEpoch != response.partitions.first?.leaderEpoch ? end : nil
  }

  /// Checks that the leader has the records up to `end`. Calls `then` after the first attempt.
  func confirm(_ end: AcknowledgedEnd, of slot: Slot, then: (@Sendable (ProduceSender) -> Void)? = nil) {
    ask(slot, end) { sender, finding in
      let partition = sender.partition(of: slot)
      switch finding {
      case .kept: break
      case .lost(let first):
        sender.lost(
          LostRecords(topic: partition.topic, partition: partition.partition, firstOffset: first, endOffset: end.offset)
        )
      case .unknown: sender.loop.schedule(after: Self.pause) { [weak sender] in sender?.confirm(end, of: slot) }
      }
      then?(sender)
    }
  }

  /// Notes that a leader has refused a partition's sequence numbers, unless records given up earlier already explain
  /// it.
  func doubt(_ slot: Slot, _ error: NewswireError, wasBroken: Bool) {
    guard error.reason == .unknownProducerID || !wasBroken, doubts[slot] == nil else { return }
    doubts[slot] = LossDoubt(error: error)
  }

  /// Checks whether the log still contains the partition's acknowledged records.
  func clearDoubt(_ slot: Slot) {
    guard let doubt = doubts[slot], !doubt.isAsking else { return }
    doubts[slot]?.isAsking = true
    guard let end = acknowledged[slot] else { return found(slot, .kept(isFollowed: true)) }
    ask(slot, end) { $0.found(slot, $1) }
  }

  /// Asks the partition's leader. Does not call `completion` once the producer has stopped.
  private func ask(
    _ slot: Slot, _ end: AcknowledgedEnd, completion: @escaping @Sendable (ProduceSender, LossFinding) -> Void
  ) {
    let leader = leader(of: slot)
    let route = leader.map(link.route)
    let (channel, relay) = (route?.channel ?? link.channels(.broker)[0], route?.relay)
    let me = LoopBound(self, on: loop)
    Self.ask(channel, partition(of: slot), end) { finding in
      me.execute { sender in
        // The partition sends nothing meanwhile that would begin a detour.
        if let leader, !channel.isReady { sender.link.noteUnreachable(leader, through: relay) }
        if !sender.isStopped { completion(sender, finding) }
      }
    }
  }

  private static func ask(
    _ channel: Channel, _ partition: TopicPartition, _ end: AcknowledgedEnd,
    completion: @escaping @Sendable (LossFinding) -> Void
  ) {
    // The application may be blocking Swift's own threads, of which a small machine has one.
    Task(executorPreference: channel.loop) { completion(await finding(channel, partition, end)) }
  }

  private static func finding(
    _ channel: Channel, _ partition: TopicPartition, _ end: AcknowledgedEnd
  ) async -> LossFinding {
    let stream = channel.stream(NewswireV1.Broker.consume, options: CallOptions(timeout: timeout))
    defer { stream.cancel() }
    do {
      try await stream.send(
        .init(
          partitions: [
            .init(
              topic: end.topicID.isEmpty ? partition.topic : "", topicID: end.topicID,
              partition: partition.partition, start: .offset(end.offset),
              leaderEpoch: end.leaderEpoch,
              epochs: end.epochStart.map { [.init(leaderEpoch: end.leaderEpoch, startOffset: $0)] } ?? [])
          ], form: .batches, untilEnd: true, maxBytes: 1))
      stream.finishSending()
      guard let answer = try await stream.next() else { return .kept(isFollowed: true) }
      if let error = answer.error { return finding(NewswireError(error), end) }
      return .kept(isFollowed: answer.highWatermark > end.offset)
    } catch {
      return finding(NewswireError(error), end)
    }
  }

  private static func finding(_ error: NewswireError, _ end: AcknowledgedEnd) -> LossFinding {
    func offset(_ key: String) -> Int64? { error.metadata[key].flatMap { Int64($0) } }
    if error.reason == .fencedLeaderEpoch, let divergence = offset("end_offset") { return .lost(from: divergence) }
    if error.reason == .offsetOutOfRange, let logEnd = offset("log_end_offset") {
      // Records before the log's start were deleted intentionally.
      return logEnd < end.offset ? .lost(from: logEnd) : .kept(isFollowed: true)
    }
    // The records were deleted together with their topic.
    if error.reason == .unknownTopic { return .kept(isFollowed: false) }
    return .unknown
  }

  private func found(_ slot: Slot, _ finding: LossFinding) {
    guard let doubt = doubts[slot] else { return }
    let end = acknowledged[slot]
    let (topic, partition) = (partition(of: slot).topic, partition(of: slot).partition)
    switch finding {
    case .unknown: return askAgain(slot, doubt)
    case .lost(let first):
      doubts[slot] = nil
      acknowledged[slot] = nil
      lost(LostRecords(topic: topic, partition: partition, firstOffset: first, endOffset: end?.offset))
    case .kept where doubt.error.reason == .outOfOrderSequence && end?.isLast != true:
      // The missing records were acknowledged without an offset, after the last known one.
      doubts[slot] = nil
      lost(LostRecords(topic: topic, partition: partition, firstOffset: nil, endOffset: end?.offset))
    case .kept(let isFollowed):
      // While the doubt lasts, those that are still to be given up get no new numbers.
      if isFollowed { giveUpUncertain(slot, doubt.error) }
      doubts[slot] = nil
    }
    guard failure == nil else { return }
    renumber(slot)
    goOn(slot)
    pump()
  }

  /// Retries the check after a pause, and gives up records that have waited too long.
  private func askAgain(_ slot: Slot, _ doubt: LossDoubt) {
    giveUp(slot, doubt.error, openedBefore: Instant(loop.now.rawValue - options.deliveryTimeout.nanoseconds))
    link.refresh(partition(of: slot).topic)
    loop.schedule(after: Self.pause) { [weak self] in
      guard let self, !self.isStopped else { return }
      self.doubts[slot]?.isAsking = false
      self.renumber(slot)
    }
  }

  /// Gives up requests that an earlier attempt may have written. The leader can no longer tell, so sending them under
  /// new sequence numbers might duplicate them.
  private func giveUpUncertain(_ slot: Slot, _ cause: NewswireError) {
    for request in scheduler.requests(of: slot) where request.stage == .misplaced && request.mayBeWritten {
      giveUp(slot, request.number, unknownOutcome(slot, cause))
    }
  }

  private func lost(_ records: LostRecords) {
    options.onLoss?(records)
    shared.fail(records.error)
    stopAfter(records.error)
  }
}
