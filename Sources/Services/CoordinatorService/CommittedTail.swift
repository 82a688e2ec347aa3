internal import Model

/// The latest committed records, encoded, for nodes that are only a little behind.
struct CommittedTail {
  /// What is left after trimming. Most records are small, but one that remembers a request can have 275 KB.
  private static let kept = (count: 20_000, bytes: 16 << 20)

  private var start = MetadataOffset.zero
  private var records: [[UInt8]] = []
  private var byteCount = 0

  mutating func append(_ encoded: [[UInt8]], at offset: MetadataOffset) {
    precondition(offset == start + Int64(records.count), "committed records must come in order")
    let olderCount = records.count
    records += encoded
    byteCount += encoded.reduce(0) { $0 + $1.count }
    // Trim in large steps, so that records are rarely moved. Nodes that are up to date need all of the new ones.
    guard records.count >= 2 * Self.kept.count || byteCount >= 2 * Self.kept.bytes else { return }
    var surplus = 0
    while surplus < olderCount, records.count - surplus > Self.kept.count || byteCount > Self.kept.bytes {
      byteCount -= records[surplus].count
      surplus += 1
    }
    records.removeFirst(surplus)
    start = start + Int64(surplus)
  }

  func records(from offset: MetadataOffset, limit: Int) -> [[UInt8]]? {
    let index = offset - start
    guard index >= 0, index <= Int64(records.count) else { return nil }
    return Array(records[Int(index)...].prefix(limit))
  }
}
