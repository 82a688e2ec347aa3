public import Model
public import RecordBatch

/// What a log knows about its idempotent producers, which is enough to recognize retries.
///
/// It is derived only from the log's batches, in order, and so is the same on every replica. The last five batches of
/// each producer are remembered, because that many requests may be in flight, and more until one of them is
/// acknowledged. So a producer stays known when the log's end is truncated, unless an unclean election discards
/// acknowledged records.
public struct ProducerStates: Hashable, Sendable {
  /// A batch written by a producer, or several that follow each other in the log.
  struct Batch: Hashable, Sendable {
    let epoch: ProducerEpoch
    let firstSequence: Int32
    var lastSequence: Int32
    var lastOffsetDelta: Int32
    let baseOffset: Offset
    let maxTimestamp: Timestamp

    var lastOffset: Offset { baseOffset + Int64(lastOffsetDelta) }
  }

  /// The state of a producer.
  struct Producer: Hashable, Sendable {
    /// Its latest batches, oldest first; at least one.
    var batches: [Batch] = []
    /// When this replica last received a batch from it.
    var lastSeen: Timestamp

    /// Adds the producer's next batch. Records before `acknowledgedEnd` can no longer be truncated.
    mutating func wrote(_ batch: Batch, acknowledgedEnd: Offset, now: Timestamp) {
      batches.append(batch)
      lastSeen = now
      trim(acknowledgedEnd: acknowledgedEnd)
      if batches.count > ProducerStates.batchesMax { makeRoom() }
    }

    mutating func trim(acknowledgedEnd: Offset) {
      while batches.count > ProducerStates.batchesMin, batches[1].lastOffset < acknowledgedEnd { batches.removeFirst() }
    }

    /// Merges the oldest two contiguous batches, because a request can have any number of batches. If none are
    /// contiguous, the oldest is forgotten.
    private mutating func makeRoom() {
      for index in 1..<batches.count - ProducerStates.batchesMin {
        guard let both = batches[index - 1].joined(with: batches[index]) else { continue }
        batches[index - 1] = both
        batches.remove(at: index)
        return
      }
      batches.removeFirst()
    }
  }

  /// What to do with a batch.
  public enum Verdict: Hashable, Sendable {
    /// Append it: it is the producer's next batch, or has no producer.
    case next
    /// Acknowledge it as a duplicate of the batch at this position.
    case duplicate(baseOffset: Offset, nextOffset: Offset, maxTimestamp: Timestamp)
    /// Acknowledge it as a duplicate of a batch that is no longer remembered, somewhere before this offset.
    case old(before: Offset)
    /// Refuse it, for this reason.
    case refused(ErrorReason, String)
  }

  /// The number of batches remembered per producer.
  static let batchesMin = 5
  /// The maximum number remembered while none is acknowledged.
  static let batchesMax = 64
  /// The maximum number of producers. Beyond it, those that have not written for the longest time are forgotten.
  static let producersMax = 65_536
  /// A state with more batches is not packed, because each verdict on a packed state unpacks all of it.
  private static let packedBatchesMax = 256
  private static let sequenceCount: Int64 = 1 << 31

  /// The producers are in one of these two: in `packed` from `rest` until they change.
  private var table: [ProducerID: Producer] = [:]
  private var packed = PackedNumbers()
  /// Negative for none. An optional would make every log larger.
  private var rawWriterEpoch: Int64 = -1

  var producers: [ProducerID: Producer] {
    get { packed.isEmpty ? table : packed.unpackedProducers() }
    set { (table, packed) = (newValue, PackedNumbers()) }
  }

  /// The highest epoch of an internal writer, which fences lower ones. Kept even if the writer's batches are truncated:
  /// once an epoch has been issued, all lower ones are over.
  public internal(set) var writerEpoch: Int64? {
    get { rawWriterEpoch < 0 ? nil : rawWriterEpoch }
    set { rawWriterEpoch = newValue ?? -1 }
  }

  /// Creates a state without producers.
  public init() {}

  /// The number of known producers.
  public var count: Int { producers.count }

  /// True if both know the same, packed or not.
  public static func == (lhs: Self, rhs: Self) -> Bool {
    lhs.producers == rhs.producers && lhs.writerEpoch == rhs.writerEpoch
  }

  /// Feeds the producers to the hasher.
  public func hash(into hasher: inout Hasher) { hasher.combine(producers) }

  // MARK: Deciding

  /// Decides what to do with a batch that would follow all batches in the log, and its producer's batch `ahead`.
  public func verdict(on header: RecordBatchHeader, ahead: RecordBatchHeader? = nil) -> Verdict {
    guard let stamp = header.producer else { return .next }
    if let number = stamp.id.writerEpoch { return verdict(onWriter: number) }
    guard stamp.baseSequence >= 0 else { return .next }
    let known = producers[stamp.id]?.batches ?? []
    var last = known.last
    if let before = ahead.flatMap({ Batch($0, at: $0.baseOffset) }),
      last.map({ before.isAfter($0) }) ?? true
    {
      last = before
    }
    guard let last else {
      guard stamp.baseSequence == 0 else {
        return .refused(
          .unknownProducerID,
          "producer \(stamp.id) begins with sequence number \(stamp.baseSequence), but its state is no longer known")
      }
      return .next
    }
    guard stamp.epoch >= last.epoch else {
      return .refused(
        .fencedProducerEpoch, "producer \(stamp.id) is already in epoch \(last.epoch); this is of epoch \(stamp.epoch)")
    }
    guard stamp.epoch == last.epoch else { return begins(stamp, in: stamp.epoch) }
    let lastSequence = Self.sequence(stamp.baseSequence, plus: Int64(header.lastOffsetDelta))
    if let same = known.last(where: {
      $0.epoch == stamp.epoch && $0.firstSequence == stamp.baseSequence && $0.lastSequence == lastSequence
    }) {
      return .duplicate(
        baseOffset: same.baseOffset, nextOffset: same.lastOffset + 1, maxTimestamp: same.maxTimestamp)
    }
    if let latest = known.last, latest.epoch == stamp.epoch, !Self.isAfter(lastSequence, latest.lastSequence) {
      return .old(before: latest.lastOffset + 1)
    }
    return order(of: stamp, after: last)
  }

  private func verdict(onWriter number: Int64) -> Verdict {
    guard let writerEpoch, number < writerEpoch else { return .next }
    return .refused(.fencedProducerEpoch, "there is a newer writer: number \(writerEpoch), not \(number)")
  }

  private func begins(_ stamp: ProducerStamp, in epoch: ProducerEpoch) -> Verdict {
    guard stamp.baseSequence == 0 else {
      return .refused(
        .outOfOrderSequence,
        "producer \(stamp.id) begins epoch \(epoch) with sequence number \(stamp.baseSequence), not with 0")
    }
    return .next
  }

  private func order(of stamp: ProducerStamp, after last: Batch) -> Verdict {
    let expected = Self.sequence(last.lastSequence, plus: 1)
    guard stamp.baseSequence != expected else { return .next }
    guard Self.isAfter(stamp.baseSequence, last.lastSequence) else {
      return .refused(
        .invalidRequest,
        "producer \(stamp.id) sent sequence number \(stamp.baseSequence) in another batch than before; everything "
          + "before \(expected) is in the log: retry only unanswered records, in the same batches")
    }
    return .refused(
      .outOfOrderSequence,
      "producer \(stamp.id) sent sequence number \(stamp.baseSequence); \(expected) is next")
  }

  /// The sequence number `distance` records later, wrapping to 0 after the maximum.
  static func sequence(_ sequence: Int32, plus distance: Int64) -> Int32 {
    Int32((Int64(sequence) + distance) % sequenceCount)
  }

  /// True if `sequence` comes after `other`, allowing for wrap-around.
  public static func isAfter(_ sequence: Int32, _ other: Int32) -> Bool {
    let distance = (Int64(sequence) - Int64(other) + sequenceCount) % sequenceCount
    return distance > 0 && distance < sequenceCount / 2
  }

  // MARK: Following the log

  /// Records a batch appended at `baseOffset`. Records before `acknowledgedEnd` can no longer be truncated.
  public mutating func note(
    _ header: RecordBatchHeader, at baseOffset: Offset, acknowledgedEnd: Offset = .zero, now: Timestamp
  ) {
    guard let stamp = header.producer else { return }
    if let number = stamp.id.writerEpoch {
      writerEpoch = max(writerEpoch ?? number, number)
      return
    }
    guard let batch = Batch(header, at: baseOffset) else { return }
    if !packed.isEmpty { self = unpacked() }
    table[stamp.id, default: Producer(lastSeen: now)].wrote(batch, acknowledgedEnd: acknowledgedEnd, now: now)
    if table.count > Self.producersMax { forgetOldest() }
  }

  private mutating func forgetOldest() {
    let ends = producers.values.compactMap(\.batches.last?.lastOffset).sorted()
    let bound = ends[ends.count / 16]
    producers = producers.filter { ($0.value.batches.last?.lastOffset ?? .zero) > bound }
  }

  /// The state when the log ended at `offset`, which must not be before anything acknowledged.
  public func before(_ offset: Offset) -> ProducerStates {
    var earlier = self
    earlier.producers = producers.compactMapValues { producer in
      var producer = producer
      producer.batches = producer.batches.compactMap { $0.part(before: offset) }
      return producer.batches.isEmpty ? nil : producer
    }
    return earlier
  }

  /// The state for a log that starts at `offset`. Nothing before that will be truncated, so no more than the latest batches
  /// are needed: all of them could be too many for a message.
  public func atStart(_ offset: Offset) -> ProducerStates {
    var earlier = before(offset)
    earlier.producers = earlier.producers.mapValues { producer in
      var producer = producer
      producer.trim(acknowledgedEnd: offset)
      return producer
    }
    return earlier
  }

  /// Resets the state for a restarted log; `earlier` describes the producers that wrote before its start.
  mutating func startOver(knowing earlier: ProducerStates) {
    producers = earlier.producers
    if let number = earlier.writerEpoch { writerEpoch = max(writerEpoch ?? number, number) }
  }

  private var unpackedBatchesCount: Int { table.values.reduce(0) { $0 + $1.batches.count } }

  /// Packs the producers of a log that has become idle. If it remembers many batches, as after a crash, it forgets those
  /// that the producers' next writes would make it forget.
  mutating func rest(acknowledgedEnd: Offset) {
    if unpackedBatchesCount > Self.batchesMax {
      for id in Array(table.keys) { table[id]?.trim(acknowledgedEnd: acknowledgedEnd) }
    }
    pack()
  }

  private mutating func pack() {
    guard !table.isEmpty, unpackedBatchesCount <= Self.packedBatchesMax else { return }
    (table, packed) = ([:], PackedNumbers(producers: table))
  }

  /// The same state, ready for many lookups.
  public func unpacked() -> Self {
    var state = self
    state.producers = producers
    return state
  }

  /// Removes producers that this replica has not received a batch from since `time`.
  public mutating func forget(before time: Timestamp) {
    guard let oldest = packed.oldestLastSeen ?? table.values.lazy.map(\.lastSeen).min(), oldest < time else { return }
    let wasPacked = !packed.isEmpty
    producers = producers.filter { $0.value.lastSeen >= time }
    if wasPacked { pack() }
  }
}

extension ProducerStates.Batch {
  /// True if the batch comes after `other`, a batch of the same producer.
  func isAfter(_ other: Self) -> Bool {
    guard epoch == other.epoch else { return epoch > other.epoch }
    return ProducerStates.isAfter(lastSequence, other.lastSequence)
  }

  /// Both as one; nil unless `next` continues the offsets and the sequence numbers.
  func joined(with next: Self) -> Self? {
    guard next.epoch == epoch, next.baseOffset == lastOffset + 1,
      next.firstSequence == ProducerStates.sequence(lastSequence, plus: 1),
      let delta = Int32(exactly: next.lastOffset - baseOffset)
    else { return nil }
    return ending(after: delta)
  }

  /// The part with offsets before `offset`; nil if there is none.
  func part(before offset: Offset) -> Self? {
    guard baseOffset < offset else { return nil }
    return lastOffset < offset ? self : ending(after: Int32(offset - baseOffset - 1))
  }

  private func ending(after delta: Int32) -> Self {
    var batch = self
    (batch.lastOffsetDelta, batch.lastSequence) = (delta, ProducerStates.sequence(firstSequence, plus: Int64(delta)))
    return batch
  }

  /// Creates the state for a batch at `baseOffset`; nil if it has no sequence number.
  init?(_ header: RecordBatchHeader, at baseOffset: Offset) {
    guard let stamp = header.producer, stamp.baseSequence >= 0 else { return nil }
    self.init(
      epoch: stamp.epoch, firstSequence: stamp.baseSequence,
      lastSequence: ProducerStates.sequence(stamp.baseSequence, plus: Int64(header.lastOffsetDelta)),
      lastOffsetDelta: header.lastOffsetDelta, baseOffset: baseOffset, maxTimestamp: header.maxTimestamp)
  }
}
