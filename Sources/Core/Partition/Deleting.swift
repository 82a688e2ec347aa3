internal import Model
internal import SegmentedLog

/// A request to delete records, waiting until all in-sync replicas have deleted them.
struct WaitingDeletion: Hashable, Sendable {
  let request: RequestID
  let before: Offset
  let since: Instant
}

/// Deletion of records. It is complete once enough replicas are in sync and each has persisted its new log start, so
/// that no future leader can start earlier.
extension Partition {
  /// How long to wait for the in-sync replicas.
  static let deletionTimeout = Duration.seconds(20)

  mutating func delete(
    _ request: RequestID, before offset: Offset?, _ moment: Moment, into effects: inout [PartitionEffect]
  ) {
    deleteWhatIsKnown(before: offset, into: &effects)
    let before: Offset
    do { before = try deletion(before: offset) } catch { return effects.append(.refuse(request, error)) }
    guard var leadership = takeLeadership() else { return }
    let waits = leadership.wait(WaitingDeletion(request: request, before: before, since: moment.instant))
    role = .leader(leadership)
    guard waits else {
      return effects.append(.refuse(request, Refusal(.resourceExhausted, "too many deletions wait in \(name)")))
    }
    if before > log.settledStartOffset { effects.append(.moveLogStart(to: before)) }
    answerDeletions(into: &effects)
  }

  /// A new leader refuses to delete beyond its high watermark until it knows its end, and its caller asks again. That may
  /// take until followers with full disks have got room, so it begins with the records that it is sure of.
  private func deleteWhatIsKnown(before offset: Offset?, into effects: inout [PartitionEffect]) {
    guard !knowsEnd, let known = highWatermark, known > log.settledStartOffset,
      let end = try? provisionalOffsets().limit, offset.map({ $0 > known && $0 <= end }) ?? true
    else { return }
    effects.append(.moveLogStart(to: known))
  }

  /// Persists the log start again if a full disk prevented it earlier.
  mutating func settleLogStart(into effects: inout [PartitionEffect]) {
    guard hasUnsettledStart, !isTruncating else { return }
    switch role {
    case .leader, .follower: effects.append(.moveLogStart(to: wantedLogStart))
    case .leaderless, .failed: break
    }
  }

  mutating func answerDeletions(into effects: inout [PartitionEffect]) {
    guard var leadership = takeLeadership() else { return }
    leadership.answerDeletions(log, configuration, into: &effects)
    role = .leader(leadership)
  }

  mutating func giveUpLateDeletions(at now: Instant, into effects: inout [PartitionEffect]) {
    guard case .leader(let leadership) = role, leadership.hasDeletions else { return }
    let settled = log.settledStartOffset
    func isLate(_ deletion: WaitingDeletion) -> Bool { now - deletion.since > Self.deletionTimeout }
    let unrecorded = Refusal(
      .deadlineExceeded, "the disk of broker \(broker) has not recorded the deletion in \(name): it is full, or hangs")
    refuseDeletions(unrecorded, into: &effects) { isLate($0) && $0.before > settled }
    let shortage = tooFewReplicas(leadership)
    let cause =
      shortage == nil ? "not all in-sync replicas have confirmed that" : "too few replicas are in sync to confirm that"
    let unconfirmed = Refusal(
      .deadlineExceeded, "the records of \(name) are deleted here, but \(cause)", metadata: shortage?.metadata ?? [:])
    refuseDeletions(unconfirmed, into: &effects, where: isLate)
  }

  mutating func refuseDeletions(
    _ refusal: Refusal, into effects: inout [PartitionEffect], where isLost: (WaitingDeletion) -> Bool = { _ in true }
  ) {
    guard var leadership = takeLeadership() else { return }
    leadership.refuseDeletions(refusal, into: &effects, where: isLost)
    role = .leader(leadership)
  }

  /// Validates a deletion of the records before `offset`; nil means everything acknowledged.
  private func deletion(before offset: Offset?) throws(Refusal) -> Offset {
    // Records beyond the known high watermark may have been acknowledged too.
    let known = try offsets().limit
    let bounds = try offsets(isComplete: offset.map { $0 > known } ?? true)
    let wanted = offset ?? bounds.limit
    guard wanted <= bounds.limit, wanted >= .zero else {
      throw Refusal(
        .offsetOutOfRange,
        "the records of \(name) before \(wanted) cannot be deleted: only those before \(bounds.limit) can"
          + (wanted < .zero ? "; set everything to delete them all" : ""),
        metadata: ["log_start_offset": "\(log.logStartOffset)", "log_end_offset": "\(bounds.limit)"])
    }
    return wanted
  }
}
