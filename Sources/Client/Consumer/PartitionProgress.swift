internal import Messages
internal import Synchronization

/// How far a partition has been processed, shared between its reader and the code that commits.
final class PartitionProgress: Sendable {
  /// A loss of records that had been received, by an unclean election.
  private struct Cut {
    /// Where reading goes on.
    let end: Int64
    /// The leader epoch in which it does; nil until then.
    var nextEpoch: Int32?
  }

  private let offset = Atomic<Int64>(-1)
  private let epoch = Atomic<Int32>(0)
  /// Held to change `epoch` or to read it, as it must fit `offset`. Most records change only the offset.
  private let epochChange = Mutex(())
  private let deliveredEpoch = Atomic<Int32>(-1)
  private let cuts = Mutex<[Cut]>([])
  private let writtenIn = Mutex<[NewswireV1.EpochStart]>([])
  /// The committed offset at which reading began, if it came with an epoch.
  private let start = Mutex<(offset: Int64, leaderEpoch: Int32)?>(nil)
  private let revoked = Atomic<Bool>(false)
  private let announced = Atomic<Bool>(false)
  /// The topic's ID if a group assigned the partition, to detect a new topic with the same name.
  let topicID: [UInt8]

  init(topicID: [UInt8] = []) { self.topicID = topicID }

  /// The next offset to read and the last record's leader epoch; nil until something has been processed.
  var processed: (offset: Int64, leaderEpoch: Int32)? {
    let pair = epochChange.withLock { _ in (offset.load(ordering: .acquiring), epoch.load(ordering: .relaxed)) }
    return pair.0 < 0 ? nil : pair
  }

  /// Marks everything before `next` as processed.
  func advance(to next: Int64, leaderEpoch: Int32) {
    guard epoch.load(ordering: .relaxed) != leaderEpoch else { return offset.store(next, ordering: .releasing) }
    epochChange.withLock { _ in
      offset.store(next, ordering: .releasing)
      epoch.store(leaderEpoch, ordering: .relaxed)
    }
  }

  /// Notes where reading begins.
  func noteStart(_ first: FetchPlan.Start) {
    noteWritten(in: first.epochs)
    guard case .offset(let offset) = first.position, let epoch = first.leaderEpoch else { return }
    start.withLock { $0 = (offset, epoch) }
  }

  /// Notes in which epochs the records were written that have been received.
  func noteWritten(in epochs: [NewswireV1.EpochStart]) { writtenIn.withLock { $0 = epochs } }

  /// The epoch in which the record before `offset` was written, if that is still known.
  func writtenIn(before offset: Int64) -> [NewswireV1.EpochStart] {
    writtenIn.withLock { Array($0.prefix { $0.startOffset < offset }.suffix(1)) }
  }

  /// Notes that the records received so far count only up to `end`.
  func noteCut(at end: Int64) {
    cuts.withLock { $0.append(Cut(end: end)) }
    // The committed offset has to go back too, and there may be no further record to process.
    guard processed == nil, let start = start.withLock({ $0 }), end < start.offset else { return }
    advance(to: end, leaderEpoch: start.leaderEpoch)
  }

  /// Notes the leader epoch of the first answer after a cut.
  func noteAnswer(in leaderEpoch: Int32) {
    cuts.withLock { $0 = $0.map { Cut(end: $0.end, nextEpoch: $0.nextEpoch ?? leaderEpoch) } }
  }

  /// The ends of all cuts so far, in order.
  var cutEnds: [Int64] { cuts.withLock { $0.map(\.end) } }

  /// Notes that the reader has been given a batch that was served in `leaderEpoch`.
  func noteDelivery(in leaderEpoch: Int32) { deliveredEpoch.store(leaderEpoch, ordering: .relaxed) }

  /// The ends of the cuts after which the reader has been given records.
  var passedCutEnds: [Int64] {
    let epoch = deliveredEpoch.load(ordering: .relaxed)
    return cuts.withLock { $0.prefix { $0.nextEpoch ?? .max <= epoch }.map(\.end) }
  }

  /// Where the records that were served in `leaderEpoch` have been cut off since; nil if they have not.
  func end(of leaderEpoch: Int32) -> Int64? {
    cuts.withLock { $0.filter { leaderEpoch < $0.nextEpoch ?? .max }.map(\.end).min() }
  }

  /// True once the partition's records must no longer be delivered.
  var isRevoked: Bool { revoked.load(ordering: .relaxed) }

  func revoke() { revoked.store(true, ordering: .relaxed) }

  /// True for the first caller only, who is to tell the application that the partition has been revoked.
  func claimAnnouncement() -> Bool { !announced.exchange(true, ordering: .relaxed) }
}
