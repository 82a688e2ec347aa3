public import Model
internal import RecordBatch

/// The offset at which each leader epoch started in a log. Followers use it to find where to truncate.
///
/// Both epochs and offsets are strictly increasing. A batch belongs to the last entry at or before its offset.
public struct LeaderEpochHistory: Hashable, Sendable {
  /// All entries, oldest first.
  public private(set) var entries: [EpochStart]

  /// Creates the history of an empty log.
  public init() { entries = [] }

  /// Creates a history from these entries; nil if they are not strictly increasing.
  public init?(entries: [EpochStart]) {
    for (earlier, later) in zip(entries, entries.dropFirst()) {
      guard earlier.epoch < later.epoch, earlier.startOffset < later.startOffset else { return nil }
    }
    self.entries = entries
  }

  /// The newest epoch; nil if there are no records.
  public var latest: LeaderEpoch? { entries.last?.epoch }

  /// Records that `offset` was written in `epoch`, which must not be older than the newest epoch.
  public mutating func append(_ epoch: LeaderEpoch, at offset: Offset) {
    guard let last = entries.last else {
      entries.append(EpochStart(epoch: epoch, startOffset: offset))
      return
    }
    precondition(epoch >= last.epoch, "a batch of leader epoch \(epoch) after one of \(last.epoch)")
    if epoch > last.epoch { entries.append(EpochStart(epoch: epoch, startOffset: offset)) }
  }

  /// Makes room for the first entry. Allocated amid a write's short-lived objects, it would keep their slab from being freed.
  mutating func reserveFirst() { if entries.isEmpty { entries.reserveCapacity(1) } }

  /// Removes the epochs that start at or after `endOffset`.
  public mutating func truncate(to endOffset: Offset) {
    while let last = entries.last, last.startOffset >= endOffset { entries.removeLast() }
  }

  /// Removes the epochs that end at or before `startOffset`.
  public mutating func removeBefore(_ startOffset: Offset) {
    let kept = entries.lastIndex { $0.startOffset <= startOffset } ?? 0
    guard kept > 0 else { return }
    entries.removeFirst(kept)
  }

  /// Returns the newest epoch up to `epoch`, and its end offset in a log that ends at `logEndOffset`.
  ///
  /// Nil if `epoch` is newer than the log's latest epoch or older than its first known one.
  public func end(of epoch: LeaderEpoch, logEndOffset: Offset) -> (epoch: LeaderEpoch, endOffset: Offset)? {
    guard let latest, epoch <= latest, let index = entries.lastIndex(where: { $0.epoch <= epoch }) else { return nil }
    let next = entries.index(after: index)
    return (entries[index].epoch, next < entries.endIndex ? entries[next].startOffset : logEndOffset)
  }

  /// The epoch in which `offset` was written; nil if it is before the first known epoch.
  public func epoch(at offset: Offset) -> LeaderEpoch? {
    entries.last { $0.startOffset <= offset }?.epoch
  }

  /// The history of the records before `offset`, with no more than its `newest` entries.
  public func before(_ offset: Offset, newest count: Int) -> Self {
    var history = Self()
    history.entries = Array(entries.prefix { $0.startOffset < offset }.suffix(count))
    return history
  }

  /// The first offset that was written in different epochs in the two histories, of those that both know.
  public func firstDifference(from other: Self) -> Offset? {
    func first(in one: Self, against other: Self) -> Offset? {
      one.entries.first { (other.epoch(at: $0.startOffset) ?? $0.epoch) != $0.epoch }?.startOffset
    }
    return [first(in: self, against: other), first(in: other, against: self)].compactMap(\.self).min()
  }
}

extension LeaderEpochHistory {
  /// Encodes all entries, or the `newest` ones.
  func append(newest count: Int = .max, to body: inout [UInt8]) {
    body.appendBigEndian(UInt32(min(count, entries.count)))
    for entry in entries.suffix(count) {
      body.appendBigEndian(entry.epoch.rawValue)
      body.appendBigEndian(entry.startOffset.rawValue)
    }
  }

  init(from reader: inout BodyReader) throws(LogFailure) {
    var entries: [EpochStart] = []
    for _ in 0..<(try reader.count(bytesEach: 12)) {
      let epoch = LeaderEpoch(try reader.number(Int32.self))
      entries.append(EpochStart(epoch: epoch, startOffset: Offset(try reader.number(Int64.self))))
    }
    guard let history = Self(entries: entries) else { throw reader.fault("its epochs do not grow") }
    self = history
  }
}

/// The parts of a log's history that affect replication: leader epochs, producers and removed tombstones.
public struct LogHistory: Hashable, Sendable {
  /// The start offset of each leader epoch.
  public var epochs: LeaderEpochHistory
  /// The idempotent producers.
  public var producers: ProducerStates
  /// Tombstones before this offset may have been removed.
  public var tombstonesRemovedEnd: Offset

  /// Creates a history.
  public init(
    epochs: LeaderEpochHistory = LeaderEpochHistory(), producers: ProducerStates = ProducerStates(),
    tombstonesRemovedEnd: Offset = .zero
  ) {
    self.epochs = epochs
    self.producers = producers
    self.tombstonesRemovedEnd = tombstonesRemovedEnd
  }
}

extension SegmentedLog {
  /// The log's history.
  public var history: LogHistory {
    LogHistory(epochs: epochs, producers: producers, tombstonesRemovedEnd: cleaned.tombstonesRemovedEnd)
  }
}
