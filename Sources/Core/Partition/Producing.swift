internal import Model
internal import RecordBatch
internal import SegmentedLog

extension Partition {
  /// How far a record's timestamp may be ahead of the leader's clock, in milliseconds. A timestamp far in the future
  /// would keep its segment from ever expiring.
  static let timestampAheadMax: Int64 = 3_600_000

  mutating func produce(
    _ request: ProduceBatches, at moment: Moment, into effects: inout [PartitionEffect]
  ) {
    if let present = leaderEpoch, let contradiction = futureEpochRefusal(moment.history.epochs, present) {
      // Nothing can be appended to such a log.
      logContradicted(contradiction, into: &effects)
    }
    guard var leadership = takeLeadership() else {
      if let refusal = notLeader() { effects.append(.refuse(request.request, refusal)) }
      return
    }
    let (effectsBefore, end) = (effects.count, log.logEndOffset)
    let places: Places
    do throws(Refusal) {
      try check(request, leadership, at: moment.timestamp)
      places = try append(request, leadership.epoch, moment, into: &effects)
      if request.acks == .all, !places.isDuplicate, let refusal = tooFewReplicas(leadership) {
        throw places.isNew ? refusal : unknownOutcome("some of them are, and \(refusal.message)")
      }
    } catch {
      // The request is appended completely or not at all.
      log.logEndOffset = end
      role = .leader(leadership)
      effects.removeSubrange(effectsBefore...)
      effects.append(.refuse(request.request, refusalToReport(error, request, leadership)))
      return
    }
    if !places.isDuplicate { leadership.logGrows(beyond: end, at: moment.instant) }
    let epoch = (places.isDuplicate ? moment.history.epochs.epoch(at: places.nextOffset - 1) : nil) ?? leadership.epoch
    if request.acks == .none {
      let acknowledgement = ProduceAcknowledgement(
        baseOffset: places.baseOffset, nextOffset: places.nextOffset, leaderEpoch: epoch,
        maxTimestamp: places.maxTimestamp, replicas: 0, replicasSynced: 0, logStartOffset: log.logStartOffset,
        isDuplicate: places.isDuplicate)
      role = .leader(leadership)
      effects.append(.acknowledge(request.request, acknowledgement))
      return
    }
    leadership.wait(
      Leadership.Waiting(
        request: request.request, acks: request.acks, baseOffset: places.baseOffset, nextOffset: places.nextOffset,
        leaderEpoch: epoch, maxTimestamp: places.maxTimestamp, isDuplicate: places.isDuplicate,
        refusal: places.isForgotten
          ? Refusal(
            .duplicateSequence,
            "\(name) already has records with these numbers, but not in this exact batch as far as it "
              + "remembers") : nil))
    // Records that are already in the log may already be safe enough.
    if places.isDuplicate { leadership.answerWritten(log, configuration: configuration, into: &effects) }
    role = .leader(consume leadership)
    if places.isDuplicate { advanceWatermark(into: &effects) }
  }

  /// The refusal to report. Records missing before this request may themselves have been refused for lack of replicas,
  /// which is temporary, so that reason takes precedence.
  private func refusalToReport(_ refusal: Refusal, _ request: ProduceBatches, _ leadership: Leadership) -> Refusal {
    guard request.acks == .all, [.outOfOrderSequence, .unknownProducerID].contains(refusal.reason) else {
      return refusal
    }
    return tooFewReplicas(leadership) ?? refusal
  }

  /// The positions of a request's batches in the log, accumulated batch by batch.
  private struct Places {
    /// The offset of the first record; nil if the batches are not contiguous or their position is unknown.
    private(set) var baseOffset: Offset?
    private(set) var nextOffset = Offset.zero
    private(set) var maxTimestamp = Timestamp(.min)
    /// True if all batches were already in the log.
    private(set) var isDuplicate = true
    /// True if none of them was.
    private(set) var isNew = true
    /// True if no batch's position is known.
    private(set) var isForgotten = true
    private var isEmpty = true
    private var lastEnd = Offset.zero

    /// Adds a batch at `base`; nil if it is at an unknown position before `next`.
    mutating func add(_ base: Offset?, next: Offset, maxTimestamp: Timestamp, isNew: Bool) {
      if isEmpty { baseOffset = base } else if base != lastEnd { baseOffset = nil }
      isEmpty = false
      lastEnd = next
      nextOffset = max(nextOffset, next)
      self.maxTimestamp = max(self.maxTimestamp, maxTimestamp)
      if isNew { isDuplicate = false } else { self.isNew = false }
      if base != nil { isForgotten = false }
    }
  }

  /// Appends the batches, except for duplicates from an earlier attempt. On a refusal, the caller must undo the
  /// changes.
  private mutating func append(
    _ request: ProduceBatches, _ epoch: LeaderEpoch, _ moment: Moment, into effects: inout [PartitionEffect]
  ) throws(Refusal) -> Places {
    let logAppendTime = configuration.timestampType == .logAppendTime ? moment.timestamp : nil
    let sync = sync(request.acks)
    var places = Places()
    // The last new batch of each producer, noted only when another one follows. Most requests have a single producer.
    var previous: RecordBatchHeader?
    var earlier: [ProducerID?: RecordBatchHeader] = [:]
    var producers = moment.history.producers
    if request.batches.dropFirst().contains(where: { $0.producer != nil }) { producers = producers.unpacked() }
    for (index, batch) in request.batches.enumerated() {
      var ahead = previous
      if let previous, previous.producer?.id != batch.producer?.id {
        earlier[previous.producer?.id] = previous
        ahead = earlier[batch.producer?.id]
      }
      switch producers.verdict(on: batch, ahead: ahead) {
      case .next:
        previous = batch
        let base = log.logEndOffset
        log.logEndOffset = base + Int64(batch.lastOffsetDelta) + 1
        places.add(
          base, next: log.logEndOffset, maxTimestamp: logAppendTime ?? batch.maxTimestamp, isNew: true)
        effects.append(
          .append(
            AppendBatch(
              request: request.request, index: index, baseOffset: base, leaderEpoch: epoch,
              logAppendTime: logAppendTime, sync: sync)))
      case .duplicate(let base, let next, let maxTimestamp):
        places.add(base, next: next, maxTimestamp: maxTimestamp, isNew: false)
      case .old(let end): places.add(nil, next: end, maxTimestamp: batch.maxTimestamp, isNew: false)
      case .refused(let reason, let words): throw Refusal(reason, "\(name): \(words)")
      }
    }
    return places
  }

  private func sync(_ acks: Acks) -> SyncDemand {
    if configuration.flush == .os { return .never }
    return acks == .all ? .immediately : .soon
  }

  /// Throws if the request is not acceptable, so that none of it is appended.
  private func check(_ request: ProduceBatches, _ leadership: Leadership, at now: Timestamp) throws(Refusal) {
    if let refusal = epochMismatch(request.leaderEpoch, in: leadership.epoch) { throw refusal }
    guard !request.batches.isEmpty else {
      throw Refusal(.invalidRequest, "the request for \(name) has no records", field: "records")
    }
    if let writerEpoch = request.writerEpoch, let fence = writerEpochMin, writerEpoch < fence {
      throw Refusal(
        .fencedProducerEpoch, "\(name) is written by a newer owner: \(fence), not \(writerEpoch)",
        metadata: ["writer_epoch": "\(fence)"])
    }
    for batch in request.batches {
      if let refusal = objection(to: batch) { throw refusal }
      // A group coordinator whose clock is hours ahead can still serve its groups. With days, it could expire all offsets.
      try checkTimestamp(of: batch, at: now, isInternal: request.writerEpoch != nil)
    }
  }

  func tooFewReplicas(_ leadership: Leadership) -> Refusal? {
    let needed = leadership.insyncReplicasMin(configuration)
    let count = leadership.inSync.committed.count
    guard count < needed else { return nil }
    return Refusal(
      .notEnoughReplicas, "\(name) has \(count) replicas in sync, but acks=all needs \(needed)",
      metadata: ["in_sync_replicas": "\(count)", "min_in_sync_replicas": "\(needed)"])
  }

  private func objection(to batch: RecordBatchHeader) -> Refusal? {
    guard batch.sizeInBytes <= configuration.messageBytesMax else {
      return Refusal(
        .messageTooLarge,
        "a record batch for \(name) has \(batch.sizeInBytes) bytes; the maximum is \(configuration.messageBytesMax)",
        metadata: ["max_message_bytes": "\(configuration.messageBytesMax)"])
    }
    guard !batch.attributes.isControl else {
      return Refusal(.invalidRequest, "a control batch for \(name): only the cluster itself writes those")
    }
    guard !batch.attributes.isTransactional else {
      return Refusal(.unsupported, "a transactional batch for \(name): transactions are not supported yet")
    }
    return nil
  }

  private func checkTimestamp(of batch: RecordBatchHeader, at now: Timestamp, isInternal: Bool) throws(Refusal) {
    let (aheadMax, words) = isInternal ? (24 * Self.timestampAheadMax, "a day") : (Self.timestampAheadMax, "an hour")
    let newest = batch.maxTimestamp.rawValue
    if configuration.timestampType == .createTime, newest > now.rawValue &+ aheadMax {
      throw Refusal(
        .invalidRequest,
        "a record for \(name) has the timestamp \(newest), more than \(words) ahead of the broker's clock (\(now))",
        field: "timestamp_ms")
    }
  }
}
