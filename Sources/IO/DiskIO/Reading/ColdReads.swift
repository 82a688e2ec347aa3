/// Keeps readers of old records from filling the page cache.
///
/// Hardly anyone but close followers will read the same data again soon. So it is evicted after them, and does not
/// displace data that is read more often. Belongs to one loop and disk folder.
struct ColdReads {
  private struct Run {
    /// The end of the last read.
    var end: Int
    /// The end of the last read that had to go to the disk.
    var coldEnd: Int
    /// Everything before this position has been evicted.
    var evictedEnd: Int
  }

  /// How much a reader may skip within a run.
  private static let gapBytesMax = 1 << 20
  /// How much stays cached behind the reader, for others that follow.
  static let keptBytes = 8 << 20
  /// The minimum to evict at once.
  private static let stepBytes = 4 << 20
  /// A reader that finds this much in memory has either reached data that others read, or profits from the system's
  /// read-ahead.
  private static let warmBytes = 8 << 20
  /// Beyond the reach of the system's read-ahead.
  static let farAheadBytes = 16 << 20
  private static let runsPerFileMax = 8
  private static let filesMax = 10_000

  private var runs: [FileCache.Key: [Run]] = [:]

  /// Notes a read of `range`, and returns the range to evict, if any. `isCold` means that it was not in memory.
  /// `isInMemory` tells whether another position in the file is.
  mutating func note(
    _ file: FileCache.Key, _ range: Range<Int>, isCold: Bool, isInMemory: (Int) -> Bool
  ) -> Range<Int>? {
    guard isCold || runs[file] != nil else { return nil }
    // Most of these readers are long gone. The others begin new runs.
    if runs.count > Self.filesMax { runs = [:] }
    defer { if runs[file]?.isEmpty == true { runs[file] = nil } }
    return Self.note(range, in: &runs[file, default: []], isCold: isCold, isInMemory: isInMemory)
  }

  private static func note(
    _ range: Range<Int>, in runs: inout [Run], isCold: Bool, isInMemory: (Int) -> Bool
  ) -> Range<Int>? {
    guard let index = runs.firstIndex(where: { goesOn($0, range) }) else {
      guard isCold else { return nil }
      if runs.count == runsPerFileMax { runs.removeFirst() }
      runs.append(Run(end: range.upperBound, coldEnd: range.upperBound, evictedEnd: range.lowerBound))
      return nil
    }
    var isCold = isCold
    if !isCold, range.lowerBound > runs[index].coldEnd + Self.warmBytes {
      guard !isInMemory(range.upperBound + Self.farAheadBytes) else {
        runs.remove(at: index)
        return nil
      }
      isCold = true
    }
    runs[index].end = range.upperBound
    if isCold { runs[index].coldEnd = range.upperBound }
    let start = runs[index].evictedEnd
    let end = range.upperBound - Self.keptBytes
    guard end - start >= Self.stepBytes else { return nil }
    runs[index].evictedEnd = end
    return start..<end
  }

  private static func goesOn(_ run: Run, _ range: Range<Int>) -> Bool {
    range.upperBound > run.end && range.lowerBound <= run.end + gapBytesMax
  }
}
