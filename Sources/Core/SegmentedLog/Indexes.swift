public import Model
internal import RecordBatch

/// The layout of Kafka's index files.
///
/// - `.index`: the relative offset i32 of a batch's *last* record, and the batch's position i32 in the segment.
/// - `.timeindex`: a timestamp i64, and the relative offset i32 of the last record in the first batch that reached it.
enum IndexLayout {
  static let offsetEntryBytes = 8
  static let timeEntryBytes = 12
}

/// Builds a segment's index entries as batches are appended, by the same rules as Kafka.
///
/// Entries stay in memory until they are drained to the files. They are only hints; everything can be found without
/// them.
struct IndexBuilder: Hashable, Sendable {
  let base: Offset
  var intervalBytes: Int
  /// Entries that have not been drained yet.
  private(set) var offsetPending: [UInt8] = []
  private(set) var timePending: [UInt8] = []
  /// The sizes of the index files, including pending entries.
  private(set) var offsetBytes: Int
  private(set) var timeBytes: Int
  /// The newest timestamp in the segment, with the last offset of the first batch that reached it.
  private(set) var newest: TimestampedOffset?
  private var lastTimeEntry: Timestamp?
  private var bytesSinceEntry = 0

  /// Continues existing index files of these sizes, whose last time entry is `newest`.
  init(base: Offset, intervalBytes: Int, offsetBytes: Int = 0, timeBytes: Int = 0, newest: TimestampedOffset? = nil) {
    self.base = base
    self.intervalBytes = intervalBytes
    self.offsetBytes = offsetBytes
    self.timeBytes = timeBytes
    self.newest = newest
    lastTimeEntry = newest?.timestamp
  }

  var pendingBytes: Int { offsetPending.count + timePending.count }

  /// Adds the batch at `position` that ends with `lastOffset`.
  mutating func add(lastOffset: Offset, maxTimestamp: Timestamp, position: Int, sizeInBytes: Int) {
    if newest.map({ maxTimestamp > $0.timestamp }) ?? true {
      newest = TimestampedOffset(timestamp: maxTimestamp, offset: lastOffset)
    }
    if bytesSinceEntry > intervalBytes, let relative = Int32(exactly: lastOffset - base) {
      offsetPending.appendBigEndian(relative)
      offsetPending.appendBigEndian(Int32(position))
      offsetBytes += IndexLayout.offsetEntryBytes
      addTimeEntry()
      bytesSinceEntry = 0
    }
    bytesSinceEntry += sizeInBytes
  }

  /// Adds a time entry for the newest record, if it has none. Called at checkpoints and when the segment is closed.
  mutating func addTimeEntry() {
    guard let newest, lastTimeEntry.map({ newest.timestamp > $0 }) ?? true,
      let relative = Int32(exactly: newest.offset - base)
    else { return }
    timePending.appendBigEndian(newest.timestamp.rawValue)
    timePending.appendBigEndian(relative)
    timeBytes += IndexLayout.timeEntryBytes
    lastTimeEntry = newest.timestamp
  }

  /// The pending entries of the batches before `end`.
  func pending(below end: Offset) -> (offsets: [UInt8], times: [UInt8]) {
    func entries(_ all: [UInt8], each size: Int, offsetAt field: Int) -> [UInt8] {
      let count = all.withUnsafeBytes { bytes in
        stride(from: field, to: all.count, by: size).count { bytes.bigEndian(Int32.self, at: $0) < end - base }
      }
      return Array(all.prefix(count * size))
    }
    return (
      entries(offsetPending, each: IndexLayout.offsetEntryBytes, offsetAt: 0),
      entries(timePending, each: IndexLayout.timeEntryBytes, offsetAt: 8)
    )
  }

  /// Removes and returns the pending entries, with their positions in the files.
  mutating func drain() -> (offsets: (position: Int, bytes: [UInt8]), times: (position: Int, bytes: [UInt8])) {
    defer {
      offsetPending = []
      timePending = []
    }
    return (
      (offsetBytes - offsetPending.count, offsetPending), (timeBytes - timePending.count, timePending)
    )
  }
}

/// A timestamp and the offset of its record.
public struct TimestampedOffset: Hashable, Sendable {
  /// The timestamp.
  public let timestamp: Timestamp
  /// The offset.
  public let offset: Offset

  /// Creates a pair of timestamp and offset.
  public init(timestamp: Timestamp, offset: Offset) {
    self.timestamp = timestamp
    self.offset = offset
  }
}
