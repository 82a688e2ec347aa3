public import Model

/// The boundaries of a replica's log.
///
/// `settledStartOffset <= logStartOffset`, `keptStartOffset <= logStartOffset`, and
/// `logStartOffset <= syncedEndOffset <= writtenEndOffset <= logEndOffset`.
///
/// Exception: after a restart of the log at a new offset, the settled, written and synced offsets are zero for as long
/// as a power failure could bring back the old log.
public struct LogEnds: Hashable, Sendable {
  /// The first readable offset.
  public var logStartOffset: Offset
  /// The log starts at or after this offset even after a power failure.
  public var settledStartOffset: Offset
  /// The first offset still on disk. Records before the log start are removed only with their whole segment.
  public var keptStartOffset: Offset
  /// The offset of the next record to be appended.
  public var logEndOffset: Offset
  /// Everything before this offset has been written to the operating system.
  public var writtenEndOffset: Offset
  /// Everything before this offset is durable.
  public var syncedEndOffset: Offset

  /// Creates the boundaries of a log.
  public init(
    logStartOffset: Offset, settledStartOffset: Offset? = nil, keptStartOffset: Offset? = nil, logEndOffset: Offset,
    writtenEndOffset: Offset, syncedEndOffset: Offset
  ) {
    self.logStartOffset = logStartOffset
    self.settledStartOffset = settledStartOffset ?? logStartOffset
    self.keptStartOffset = keptStartOffset ?? logStartOffset
    self.logEndOffset = logEndOffset
    self.writtenEndOffset = writtenEndOffset
    self.syncedEndOffset = syncedEndOffset
  }
}

/// How soon an appended batch must be synced to disk.
public enum SyncDemand: Hashable, Sendable {
  /// As soon as possible, because a producer is waiting for it.
  case immediately
  /// Within a few milliseconds. No producer is waiting, but consumers see only synced records.
  case soon
  /// Not for their own sake (`flush=os`): only with a checkpoint, or so that the log can close its file.
  case never
}

extension SegmentedLog {
  /// The log's current boundaries.
  public var ends: LogEnds {
    let isThere = pendingTruncation?.isRestart != true
    return LogEnds(
      logStartOffset: logStartOffset,
      settledStartOffset: isThere ? min(checkpoint.logStartOffset, logStartOffset) : .zero,
      keptStartOffset: segments[0].base, logEndOffset: end.offset,
      writtenEndOffset: isThere ? writtenEnd.offset : .zero,
      syncedEndOffset: isThere ? syncedEnd.offset : .zero)
  }
}
