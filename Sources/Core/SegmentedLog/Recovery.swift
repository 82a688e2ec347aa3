public import Model
internal import RecordBatch

/// The result of opening a log's folder.
public struct RecoveredLog: Sendable {
  /// The log. All of it is durable once `repairs` have been performed.
  public let log: SegmentedLog
  /// The effects to perform, in order, before the log may be used.
  public let repairs: [LogEffect]
  /// Information for the operator.
  public let report: RecoveryReport
}

extension RecoveredLog {
  /// Performs the repairs with `perform`, which performs a single effect, and returns the resulting log.
  ///
  /// A full disk does not prevent the log from being read: what cannot be written now is left to a later checkpoint.
  public func repaired(
    by perform: (LogEffect, _ generation: UInt32) throws(LogFailure) -> LogEvent?
  ) throws(LogFailure) -> SegmentedLog {
    var log = log
    var more: [LogEffect] = []
    for effect in repairs {
      do throws(LogFailure) {
        if let event = try perform(effect, log.generation) {
          log.handle(event, generation: log.generation, into: &more)
        }
      } catch {
        guard error.isTransient, !isNew else { throw error }
        // The batches themselves were made durable by the first repair, which needs no disk space.
        log.handle(.failed(error), generation: log.generation, into: &more)
        break
      }
    }
    for effect in more { _ = try perform(effect, log.generation) }
    return log
  }

  private var isNew: Bool {
    repairs.contains { if case .createSegment = $0 { true } else { false } }
  }
}

/// The state in which a log was found.
public struct RecoveryReport: Hashable, Sendable {
  /// True if the log was as its last checkpoint says, so that nothing had to be scanned.
  public var wasClean: Bool
  /// The number of bytes scanned beyond the checkpoint.
  public var scannedBytes: Int
  /// The size of a torn tail that was cut off. It was never acknowledged as synced.
  public var cutBytes: Int
  /// Why the tail was cut off, if it was.
  public var finding: String?

  /// The report for a new log.
  public static let new = RecoveryReport(wasClean: true, scannedBytes: 0, cutBytes: 0, finding: nil)
}

/// Opens a log's folder. Trusts everything up to the last checkpoint, and verifies the rest as it is on disk.
public struct Recovery: Sendable {
  /// The replica expected in the folder.
  public let partition: TopicPartition
  /// The log's configuration.
  public let configuration: LogConfiguration
  /// The current time, for the first segment of a new log.
  public let time: Timestamp

  /// Creates a recovery of `partition`'s log.
  public init(partition: TopicPartition, configuration: LogConfiguration, now: Timestamp) {
    self.partition = partition
    self.configuration = configuration
    time = now
  }

  /// Reads the folder. An empty one becomes a new log; a damaged one is refused.
  public func perform(on storage: some RecoveryStorage) throws(LogFailure) -> RecoveredLog {
    let files = try storage.fileNames().compactMap { LogFile(name: $0) }
    guard files.contains(.manifest) else { return try create(files, on: storage) }
    guard let size = try storage.size(of: .manifest) else { throw missing(.manifest) }
    guard size <= Manifest.bytesMax else {
      throw .damaged(file: LogFile.manifest.name, position: size, finding: "it has \(size) bytes")
    }
    let manifest = try Manifest(decoding: try storage.bytes(.manifest, at: 0, count: size))
    guard manifest.partition == partition else {
      throw .wrongFolder("the folder of \(partition) holds the log of \(manifest.partition)")
    }
    let recordsSize = try checkSegments(manifest, on: storage)
    var repairs: [LogEffect] = []
    let listed = Set(manifest.segments.map(\.id))
    let leftOver = Set(files.compactMap(\.segment)).subtracting(listed)
    if !leftOver.isEmpty { repairs.append(.removeSegments(leftOver.sorted())) }
    return try scan(manifest, files, recordsSize: recordsSize, on: storage, repairs: repairs)
  }

  /// A folder without a manifest is new, or left over from an interrupted creation. It must never have had batches.
  private func create(_ files: [LogFile], on storage: some LogStorage) throws(LogFailure) -> RecoveredLog {
    for file in files {
      guard try storage.size(of: file) ?? 0 == 0, file.segment?.base ?? .zero == .zero else {
        throw .damaged(file: LogFile.manifest.name, position: nil, finding: "it is missing although \(file) is there")
      }
    }
    var repairs: [LogEffect] = []
    let log = SegmentedLog.create(partition, configuration: configuration, now: time, into: &repairs)
    return RecoveredLog(log: log, repairs: repairs, report: .new)
  }

  /// Checks that every segment has all of its durable bytes, and returns the last one's size.
  private func checkSegments(_ manifest: Manifest, on storage: some LogStorage) throws(LogFailure) -> Int {
    var lastSize = 0
    for (index, segment) in manifest.segments.enumerated() {
      let file = LogFile.records(segment.id)
      guard let size = try storage.size(of: file) else { throw missing(file) }
      let isLast = index == manifest.segments.count - 1
      guard size >= segment.sizeInBytes else {
        throw .damaged(
          file: file.name, position: size,
          finding: "it has \(size) bytes, but \(segment.sizeInBytes) had been made durable")
      }
      guard isLast || size == segment.sizeInBytes else {
        throw .damaged(
          file: file.name, position: segment.sizeInBytes,
          finding: "\(size - segment.sizeInBytes) bytes follow the end of a closed segment")
      }
      lastSize = size
    }
    return lastSize
  }

  private func missing(_ file: LogFile) -> LogFailure {
    .damaged(file: file.name, position: nil, finding: "it is missing")
  }

  private func scan(
    _ manifest: Manifest, _ files: [LogFile], recordsSize: Int, on storage: some RecoveryStorage, repairs: [LogEffect]
  ) throws(LogFailure) -> RecoveredLog {
    var repairs = repairs
    var manifest = manifest
    let last = manifest.segments.count - 1
    let id = manifest.segments[last].id
    let offsetSize = try storage.size(of: .offsetIndex(id)) ?? -1
    let timeSize = try storage.size(of: .timeIndex(id)) ?? -1
    let areIndexesThere =
      offsetSize >= manifest.segments[last].offsetIndexBytes && timeSize >= manifest.segments[last].timeIndexBytes
    let checkpointPosition = manifest.segments[last].sizeInBytes
    if !areIndexesThere {
      // Rebuild them from the whole segment.
      manifest.segments[last].offsetIndexBytes = 0
      manifest.segments[last].timeIndexBytes = 0
    }
    // Index entries beyond the checkpoint are ignored and overwritten.
    let isClean = areIndexesThere && recordsSize == checkpointPosition
    var log = SegmentedLog(manifest: manifest, configuration: configuration)
    // Leave truncating leftovers to the first write: many logs are opened at once, and most are not written to soon.
    log.mayHaveStaleTail = true
    if manifest.keepsEpochFile, files.contains(.epochs) { log.epochFile = .outdated }
    guard !isClean else {
      return RecoveredLog(
        log: log, repairs: repairs,
        report: RecoveryReport(wasClean: manifest.isClean, scannedBytes: 0, cutBytes: 0, finding: nil))
    }

    let start =
      areIndexesThere
      ? log.end : LogPosition(offset: id.base, segment: id, position: 0)
    if !areIndexesThere { log.restartIndex() }
    // The previous process may have had a failed sync, so only what is on the disk itself counts.
    try storage.invalidateCache(.records(id), from: start.position)
    var tail = TailScan(log: log, start: start, epochs: try EpochFile.epochs(after: manifest, on: storage), now: time)
    let finding = try tail.run(on: storage, recordsSize: recordsSize)
    log = tail.log
    let report = RecoveryReport(
      wasClean: false, scannedBytes: recordsSize - start.position, cutBytes: recordsSize - log.end.position,
      finding: finding)
    // What was scanned is durable and follows the old checkpoint, so the next one can wait until the log is in use.
    guard finding != nil || !areIndexesThere else { return RecoveredLog(log: log, repairs: repairs, report: report) }
    log.truncateStaleTail(into: &repairs)
    repairs.append(.truncate(.offsetIndex(id), sizeInBytes: manifest.segments[last].offsetIndexBytes))
    repairs.append(.truncate(.timeIndex(id), sizeInBytes: manifest.segments[last].timeIndexBytes))
    log.writeCheckpoint(into: &repairs)
    return RecoveredLog(log: log, repairs: repairs, report: report)
  }
}
