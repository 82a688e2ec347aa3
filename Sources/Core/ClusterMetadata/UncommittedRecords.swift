public import Model

/// Records that a single coordinator has given to its log, until they are durable or discarded.
///
/// Sits next to `ClusterMetadata`, between its `append` and `recordsCommitted`. With several coordinators, Raft will
/// take its place.
public struct UncommittedRecords: Sendable {
  private var records: [MetadataRecord] = []
  private var start: MetadataOffset

  /// Creates an empty buffer; everything before `end` is committed.
  public init(from end: MetadataOffset) { start = end }

  private var end: MetadataOffset { start + Int64(records.count) }

  /// Adds records on their way to the log, starting at `offset`. Returns false if they follow records that have been
  /// discarded; the resulting `recordsDiscarded` event then rolls these back too.
  public mutating func append(_ new: [MetadataRecord], at offset: MetadataOffset) -> Bool {
    guard offset == end else { return false }
    records += new
    return true
  }

  /// Handles the log's progress and returns the resulting events in order. Everything before `syncedEnd` is durable;
  /// after a failure, `givenUp` gives the first discarded offset and the reason.
  public mutating func logProgressed(
    syncedEnd: MetadataOffset, givenUp: (from: MetadataOffset, refusal: Refusal)? = nil
  ) -> [ClusterMetadata.Event] {
    var events: [ClusterMetadata.Event] = []
    if syncedEnd > start {
      let count = Int(min(syncedEnd, end) - start)
      events.append(.recordsCommitted(Array(records[..<count]), at: start))
      records.removeFirst(count)
      start = start + Int64(count)
    }
    if let givenUp, givenUp.from < end {
      let from = max(givenUp.from, start)
      records.removeLast(Int(end - from))
      events.append(.recordsDiscarded(givenUp.refusal, from: from))
    }
    return events
  }
}
