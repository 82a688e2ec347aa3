public import Model
public import RecordBatch

/// The reason why a log operation failed.
public enum LogFailure: Error, Hashable, Sendable, CustomStringConvertible {
  /// A file's contents differ from what was written and synced. `position` is nil if no particular byte is at fault.
  case damaged(file: String, position: Int?, finding: String)
  /// A batch is as it was written, but its records cannot be read. Other replicas have the same bytes.
  case undecodable(Offset, finding: String)
  /// A file of this log was written by a newer version.
  case unsupportedVersion(file: String, version: UInt16)
  /// The folder belongs to another log.
  case wrongFolder(String)
  /// The disk has no space left for the operation.
  case diskFull(operation: String, file: String)
  /// The process has too many open files.
  case outOfDescriptors(operation: String, file: String)
  /// A codec has found no memory.
  case outOfMemory
  /// The operating system reported an I/O error.
  case disk(operation: String, file: String, code: Int32, message: String)
  /// Too many bytes are already waiting to be written.
  case overloaded(waitingBytes: Int)
  /// The requested records have been deleted in the meantime.
  case deleted(Offset)
  /// The log has been closed.
  case closed

  /// Describes the failure.
  public var description: String {
    switch self {
    case .damaged(let file, let position, let finding):
      "\(file) is damaged\(position.map { " at byte \($0)" } ?? ""): \(finding)"
    case .undecodable(let offset, let finding):
      "the batch at offset \(offset) cannot be decoded (\(finding)): ask for batches, or go on after it"
    case .unsupportedVersion(let file, let version):
      "\(file) has format version \(version), which this program does not know: a newer one wrote it"
    case .wrongFolder(let finding): finding
    case .diskFull(let operation, let file): "\(operation) \(file) failed: no space is left on the disk"
    case .outOfDescriptors(let operation, let file): "\(operation) \(file) failed: too many files are open"
    case .outOfMemory: "no memory is left to compress or decompress a batch"
    case .disk(let operation, let file, let code, let message): "\(operation) \(file) failed: \(message) (\(code))"
    case .overloaded(let bytes): "the disk is behind: \(bytes) bytes are waiting to be written"
    case .deleted(let offset): "offset \(offset) has just been deleted"
    case .closed: "the log is closed"
    }
  }

  /// The error reason reported to callers.
  public var reason: ErrorReason {
    switch self {
    case .damaged, .wrongFolder: .dataCorrupt
    case .undecodable: .corruptRecordBatch
    case .unsupportedVersion: .unsupportedVersion
    case .diskFull: .diskFull
    case .disk: .diskFailed
    case .outOfDescriptors, .outOfMemory, .overloaded: .resourceExhausted
    case .deleted: .offsetOutOfRange
    case .closed: .shuttingDown
    }
  }

  /// True if the failure is temporary: the data on disk is intact, and the log remains usable.
  public var isTransient: Bool {
    switch self {
    case .diskFull, .outOfDescriptors, .outOfMemory, .overloaded, .deleted, .undecodable: true
    case .damaged, .unsupportedVersion, .wrongFolder, .disk, .closed: false
    }
  }

  /// The last generation whose effects must be skipped after an effect of `generation` failed like this. Later effects
  /// of that generation depend on the failed one; after a permanent failure, every generation is skipped.
  public func refusedGeneration(of generation: UInt32) -> UInt32 { isTransient ? generation : .max }

  /// The refusal to send to a caller; `place` names the partition and broker.
  public func refusal(_ place: String) -> Refusal { Refusal(reason, "\(place): \(self)") }
}

extension LogFailure {
  /// The records of the batch at `offset` could not be read. Only if that lasts may a reader be told to skip it.
  public static func decoding(_ offset: Offset, _ error: RecordBatchError) -> LogFailure {
    if case .outOfMemory = error { .outOfMemory } else { .undecodable(offset, finding: "\(error)") }
  }

  /// Damage in a segment's records.
  static func damaged(at place: LogPosition, _ finding: String) -> LogFailure {
    .damaged(file: LogFile.records(place.segment).name, position: place.position, finding: finding)
  }

  static func wrongChecksum(at place: LogPosition) -> LogFailure {
    damaged(at: place, "the checksum of the record batch with offset \(place.offset) is wrong")
  }

  static func wrongEnd(of segment: SegmentExtent, at place: LogPosition) -> LogFailure {
    damaged(at: place, "it ends with offset \(place.offset) instead of \(segment.end.offset)")
  }
}
