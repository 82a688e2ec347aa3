public import Model

/// A boundary between two batches: the offset of the next batch and its position in a segment.
public struct LogPosition: Hashable, Sendable {
  /// The offset of the next batch.
  public var offset: Offset
  /// The segment.
  public var segment: SegmentID
  /// The byte position within the segment.
  public var position: Int {
    get { Int(bytes) }
    set { bytes = UInt32(clamping: newValue) }
  }
  /// A segment has less than 2 GiB. Only the size of a damaged file can be cut short here.
  private var bytes: UInt32

  /// Creates a position.
  public init(offset: Offset, segment: SegmentID, position: Int) {
    self.offset = offset
    self.segment = segment
    bytes = UInt32(clamping: position)
  }
}

/// An I/O operation that a log requests.
///
/// Effects of a log must be performed in order. If one fails, all later ones are skipped until the log has handled the
/// failure and incremented its `generation`; after a permanent failure, they are skipped for good. A `sync` may be
/// delayed as long as only `write` and `writeIndex` follow it, so that one sync can serve many appends.
public enum LogEffect: Hashable, Sendable {
  /// Write the batch whose append returned `at`; `end` is the position after it. Completes as `written`.
  case write(at: LogPosition, end: LogPosition)
  /// Write `bytes` to an index file.
  case writeIndex(LogFile, position: Int, bytes: [UInt8])
  /// Sync all earlier writes to the segment's batches. Only writes may overtake it; with `indexes`, which syncs
  /// those too, nothing may. Completes as `synced`.
  case sync(through: LogPosition, indexes: Bool)
  /// Create the segment's three files, empty. A manifest that names them follows before anything is written to them.
  case createSegment(SegmentID)
  /// Replace the manifest atomically: write a new file, sync it, rename it, sync the folder. Completes as
  /// `checkpointed`.
  case replaceManifest(Checkpoint, bytes: [UInt8])
  /// Replace a whole index file in the same way.
  case replaceIndex(LogFile, bytes: [UInt8])
  /// Overwrite the start of the file of epochs, or create it, and sync it and the folder. What follows `bytes` is ignored.
  case writeEpochs(bytes: [UInt8])
  /// Truncate a file to this size and sync it.
  case truncate(LogFile, sizeInBytes: Int)
  /// Remove the files of segments that the manifest no longer names. Readers that have them open can continue.
  /// Completes as `removed`.
  case removeSegments([SegmentID])
  /// Release the disk space reserved for emergencies, until the manifest and the removal that follow are done.
  case releaseReserve
}

/// A manifest being written, and what is guaranteed once it is on disk.
public struct Checkpoint: Hashable, Sendable {
  /// The checkpoint's sequence number within this process.
  let number: UInt32
  /// Everything before this position is durable.
  public let end: LogPosition
  /// True if the log was closed cleanly with this checkpoint.
  public let isClean: Bool
  /// The log start recorded in the manifest.
  public let logStartOffset: Offset
  /// The size of the last segment's offset index, as recorded in the manifest.
  public let offsetIndexBytes: Int
  /// The size of the last segment's time index, as recorded in the manifest.
  public let timeIndexBytes: Int
  /// The checksums of the last segment's files, if known.
  let checksums: SegmentChecksums?
}

/// The outcome of a log's effects. Passed to the log with the `generation` in which the effect was requested.
public enum LogEvent: Hashable, Sendable {
  /// All batches before this position have been written to the operating system.
  case written(LogPosition)
  /// All batches before this position are durable.
  case synced(LogPosition)
  /// The manifest is in place.
  case checkpointed(Checkpoint)
  /// The files of these segments are gone.
  case removed([SegmentID])
  /// An effect failed, and all later ones were skipped.
  case failed(LogFailure)
}
