public import Model

/// A segment, as it is reported.
public struct SegmentSummary: Hashable, Sendable {
  /// The segment.
  public let id: SegmentID
  /// From its first offset to the one after its last.
  public let offsets: Range<Offset>
  /// The size of its batches.
  public let sizeInBytes: Int
  /// The timestamp of its newest record; nil if it has none.
  public let newest: Timestamp?
  /// True for the last segment, which is still being written.
  public let isActive: Bool
}

extension SegmentedLog {
  /// The segments, oldest first.
  public var segmentSummaries: [SegmentSummary] {
    segments.enumerated().map { index, segment in
      let isActive = index == segments.count - 1
      return SegmentSummary(
        id: segment.id, offsets: segment.base..<(isActive ? end.offset : segments[index + 1].base),
        sizeInBytes: segment.sizeInBytes, newest: segment.newest?.timestamp, isActive: isActive)
    }
  }
}
