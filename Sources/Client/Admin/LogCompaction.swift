internal import Messages

/// The state of log compaction on one replica. Each replica compacts its log independently.
public struct LogCompaction: Hashable, Sendable {
  /// One compaction run.
  public struct Run: Hashable, Sendable {
    /// When the run started, in milliseconds since 1970.
    public let startedMs: Int64
    /// When the run ended, in milliseconds since 1970; nil while it is in progress.
    public let endedMs: Int64?
    /// The number of completed passes over the log.
    public let passes: Int32
    /// The offset up to which the run compacts, exclusive.
    public let targetEndOffset: Int64
    /// The size in bytes of the segments read in one pass.
    public let passBytes: Int64
    /// How many of them were not compacted yet when the pass began.
    public let passDirtyBytes: Int64
    /// The number of bytes read so far. The part that was not yet compacted is read twice.
    public let readBytes: Int64
    /// The size in bytes of the segments written.
    public let writtenBytes: Int64
    /// The size in bytes of the segments that were replaced.
    public let replacedBytes: Int64
    /// The number of records examined; again in each pass.
    public let recordCount: Int64
    /// The number of records removed.
    public let removedCount: Int64
    /// The error that stopped the run, if any.
    public let error: NewswireError?
  }

  /// Everything before this offset has been compacted and contains at most one record per key.
  public let cleanedEndOffset: Int64
  /// Records before this offset may have been removed in favour of newer ones before it. Replicas hold identical bytes
  /// only from the highest of their `comparedEndOffset`s on.
  public let comparedEndOffset: Int64
  /// The number of bytes that can be compacted but have not been yet.
  public let dirtyBytes: Int64
  /// `dirtyBytes` as a fraction of everything that can be compacted, from 0 to 1.
  public let dirtyRatio: Double
  /// The current run, or the last one since the broker started.
  public let run: Run?

  init(_ message: NewswireV1.LogCompaction) {
    cleanedEndOffset = message.cleanedEndOffset
    comparedEndOffset = message.comparedEndOffset
    dirtyBytes = message.dirtyBytes
    dirtyRatio = message.dirtyRatio
    run = message.run.map { run in
      Run(
        startedMs: run.startedMs, endedMs: run.endedMs == 0 ? nil : run.endedMs, passes: run.passes,
        targetEndOffset: run.targetEndOffset, passBytes: run.passBytes, passDirtyBytes: run.passDirtyBytes,
        readBytes: run.readBytes, writtenBytes: run.writtenBytes, replacedBytes: run.replacedBytes,
        recordCount: run.recordCount, removedCount: run.removedCount, error: run.error.map { NewswireError($0) })
    }
  }
}
