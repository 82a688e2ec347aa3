internal import Model

/// The positions of the batches that this process appended most recently, so that tail reads need no lookup on disk.
///
/// The last few hundred are complete; older ones are thinned out to about one per 64 KiB. At most a few thousand in
/// total.
struct RecentBatches: Hashable, Sendable {
  private struct Entry: Hashable {
    let offset: Int64
    /// The position within the segment. The top bit is set if entries after this one have been dropped.
    var bits: UInt32
    var position: Int { Int(bits & 0x7fff_ffff) }
    var isFollowedAtOnce: Bool { bits & 0x8000_0000 == 0 }
  }

  private var entries: [Entry] = []
  /// The number of entries at the front that have been thinned out.
  private var thinned = 0

  private static let exactMax = 512
  private static let thinnedMax = 2048
  private static let spacing = 64 << 10

  /// Adds a batch; batches must be added in offset order.
  mutating func append(offset: Offset, position: Int) {
    entries.append(Entry(offset: offset.rawValue, bits: UInt32(position)))
    if entries.count - thinned >= Self.exactMax { thin(upTo: thinned + Self.exactMax / 2, spacing: Self.spacing) }
  }

  /// Keeps only what readers of large pieces need, and the last batch, and frees the memory of the rest.
  mutating func rest() {
    guard entries.count > 2 else { return }
    thinned = 0
    thin(upTo: entries.count - 1, spacing: 4 * Self.spacing)
    entries = entries.map(\.self)
  }

  /// Removes all but the last batch, and frees their memory.
  mutating func keepLast() { (entries, thinned) = (entries.suffix(1).map(\.self), 0) }

  private mutating func thin(upTo thinEnd: Int, spacing: Int) {
    var kept = thinned
    for index in thinned..<thinEnd {
      if kept > 0 {
        let before = entries[kept - 1]
        let next = entries[index + 1]
        // Dropping this entry must leave only a short gap between its neighbors, within one segment.
        let isFirstOfSegment = entries[index].position == 0
        if !isFirstOfSegment, next.position > before.position, next.position - before.position <= spacing {
          entries[kept - 1].bits |= 0x8000_0000
          continue
        }
      }
      entries[kept] = entries[index]
      kept += 1
    }
    entries.removeSubrange(kept..<thinEnd)
    thinned = kept
    if thinned > Self.thinnedMax {
      entries.removeFirst(Self.thinnedMax / 2)
      thinned -= Self.thinnedMax / 2
    }
  }

  /// Removes the batches from `endOffset` on.
  mutating func truncate(to endOffset: Offset) {
    let count = entries.partitioningIndex { $0.offset >= endOffset.rawValue }
    entries.removeSubrange(count...)
    thinned = min(thinned, entries.count)
  }

  /// Removes the batches before `offset`.
  mutating func removeBefore(_ offset: Offset) {
    let count = entries.partitioningIndex { $0.offset >= offset.rawValue }
    entries.removeFirst(count)
    thinned = max(0, thinned - count)
  }

  /// The start of the batch that contains `offset`, if known.
  func position(containing offset: Offset, logEndOffset: Offset) -> (offset: Offset, position: Int)? {
    let next = entries.partitioningIndex { $0.offset > offset.rawValue }
    guard next > 0, offset < logEndOffset else { return nil }
    let entry = entries[next - 1]
    guard entry.isFollowedAtOnce || entry.offset == offset.rawValue else { return nil }
    return (Offset(entry.offset), entry.position)
  }

  /// The last known batch start from `offset` on that is at most `offsetMax` and `positionMax`.
  func lastStart(from offset: Offset, offsetMax: Offset, positionMax: Int) -> (offset: Offset, position: Int)? {
    let first = entries.partitioningIndex { $0.offset >= offset.rawValue }
    let end = entries.partitioningIndex { entry in
      entry.offset > offsetMax.rawValue || entry.offset >= offset.rawValue && entry.position > positionMax
    }
    guard end > first else { return nil }
    return (Offset(entries[end - 1].offset), entries[end - 1].position)
  }

  /// True if the last batch starts at `offset`.
  func isLast(_ offset: Offset) -> Bool { entries.last?.offset == offset.rawValue }

  /// The start of the batch after the one at `offset`, if both are known.
  func start(after offset: Offset) -> (offset: Offset, position: Int)? {
    let index = entries.partitioningIndex { $0.offset >= offset.rawValue }
    guard index + 1 < entries.count, entries[index].offset == offset.rawValue, entries[index].isFollowedAtOnce
    else { return nil }
    return (Offset(entries[index + 1].offset), entries[index + 1].position)
  }
}
