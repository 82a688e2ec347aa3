internal import Bytes
internal import ClusterMetadata
internal import DiskIO
internal import Model
internal import Node
internal import Observability
internal import RecordBatch
internal import Runtime
internal import SegmentedLog

/// The metadata log on the coordinator's disk. Each append is a single record batch, which makes it atomic.
///
/// Belongs to one loop. Metadata offsets equal the log's offsets. With a single coordinator, everything synced is
/// committed.
final class MetadataLog {
  /// An opened log and its contents.
  struct Restored {
    let log: MetadataLog
    let image: MetadataImage
    let tail: CommittedTail
  }

  /// The metadata log does not belong to any topic.
  private static let place = TopicPartition(
    topic: TopicID(high: 0, low: 1), partition: PartitionIndex(0))
  private static let readBytes = 4 << 20
  /// After a crash, damage after the last checkpoint can pass for an unfinished write, and would silently undo
  /// decisions. So checkpoints follow closely.
  private static let checkpointBytes = 16 << 10
  private static let checkpointPause = Duration.seconds(1)
  /// The free space at which a reserve that was used is kept again.
  private static let reservingFreeMin = 4 << 20

  private let folder: LogFolder
  private let thread: DiskThreads
  private let log: PartitionLog
  private var isReserving = false
  /// Called when more has been synced, and with a failure when everything from `end` on has been given up.
  var onProgress: ((LogFailure?) -> Void)?

  private init(folder: LogFolder, thread: DiskThreads, log: PartitionLog) {
    self.folder = folder
    self.thread = thread
    self.log = log
    log.owner = self
    _ = thread.loop.schedule(every: Self.checkpointPause) { [weak self] in self?.tidy() }
    log.takeCheckpoint()
  }

  private func tidy() {
    log.takeCheckpoint()
    thread.rest()
    guard !folder.hasReserve, !isReserving else { return }
    isReserving = true
    runOffLoop(thread.loop) { [folder] in
      if (try? folder.space()?.free ?? .max) ?? 0 >= Self.reservingFreeMin { folder.restoreReserve() }
    } completion: { [self] in
      isReserving = false
    }
  }

  /// Frees the space that is kept for a full disk, if it still is.
  func releaseReserve(completion: @escaping () -> Void) {
    runOffLoop(thread.loop, { [folder] in folder.releaseReserve() }, completion: completion)
  }

  /// The offset of the next record.
  var end: MetadataOffset { MetadataOffset(log.logEndOffset.rawValue) }
  /// The end of what survives a power failure.
  var syncedEnd: MetadataOffset { MetadataOffset(log.syncedEndOffset.rawValue) }

  /// Opens or creates the log in `folder` and reads all of it.
  static func open(folder path: String, loop: EventLoop, logger: Logger) async throws -> LoopBound<Restored> {
    var random = SystemRandom()
    let folder = try LogFolder(path: path, random: &random)
    if let drawback = folder.fileSystemDrawback {
      logger.warning("unsuitable file system", ["folder": "\(path)", "cause": "\(drawback)"])
    }
    if folder.hasLostWrites {
      logger.error(
        "journal damaged: the metadata may lack its last changes, and counts as a backup", ["folder": "\(path)"])
    }
    var configuration = LogConfiguration()
    configuration.retentionAge = nil
    configuration.checkpointBytes = checkpointBytes
    let opened = try folder.open(place, configuration: configuration, now: wallClock())
    let log = try await LoopBound((), on: loop).run { _ in
      let thread = DiskThreads(loop: loop)
      return LoopBound(MetadataLog(folder: folder, thread: thread, log: PartitionLog(opened, on: thread)), on: loop)
    }
    var image = MetadataImage()
    var tail = CommittedTail()
    while let bytes = try await log.next(after: image.endOffset) {
      let from = image.endOffset
      tail.append(try image.apply(batches: bytes), at: from)
    }
    if image.cluster == nil, let cluster = folder.clusterID {
      throw Refusal(.dataCorrupt, "\(path) has lost the metadata log of cluster \(cluster): restore it from a backup")
    }
    do throws(LogFailure) {
      if let cluster = image.cluster { try folder.bind(to: cluster.id) }
    } catch {
      // The log itself names its cluster. Binding the folder can wait for a start with free space.
      guard error.isTransient else { throw error }
      logger.warning("folder not marked as the cluster's", ["cause": "\(error)"])
    }
    logger.info(
      "metadata restored", ["records": .init(image.endOffset.rawValue), "cut": .init(opened.report.cutBytes)])
    return try await log.run { [image, tail] in LoopBound(Restored(log: $0, image: image, tail: tail), on: loop) }
  }

  /// Appends records, the first one at `offset`, and syncs them.
  func append(_ records: [[UInt8]], at offset: MetadataOffset) throws {
    var builder = RecordBatchBuilder()
    let now = wallClock()
    for record in records { builder.append(key: nil, value: record, timestamp: now) }
    let appended = try log.append(ByteSlice(try builder.build()), leaderEpoch: .zero, sync: .immediately, now: now)
    precondition(appended.baseOffset.rawValue == offset.rawValue, "the metadata log went its own way")
  }

  /// Closes the log cleanly, so that the next start need not check for damage.
  func close(completion: @escaping @Sendable () -> Void) {
    log.close { _ in completion() }
  }

  fileprivate func read(
    after end: MetadataOffset, completion: @escaping (Result<Payload?, any Error>) -> Void
  ) {
    log.read(from: Offset(end.rawValue), bytesMax: Self.readBytes, below: log.logEndOffset, by: .passing) { result in
      completion(
        result.mapError { $0 as any Error }.flatMap { answer in
          switch answer {
          case .read(let read): .success(read.batches)
          case .nothing: .success(nil)
          case .lookUp: .failure(Refusal(.internal, "a read was answered with a search"))
          case .outOfRange(let range):
            .failure(
              Refusal(.dataCorrupt, "the metadata log starts at offset \(range.lowerBound), but \(end) is needed"))
          }
        })
    }
  }
}

extension MetadataLog: PartitionLogOwner {
  func logProgressed(_ failure: LogFailure?) { onProgress?(failure) }
  /// The metadata log is never compacted.
  func compactionFailed(_ failure: LogFailure) {}
  var tombstonesEnd: Offset? { nil }
  var mayRemoveRecords: Bool { true }
}

extension LoopBound<MetadataLog> {
  /// The next batches, or nil at the end of the log.
  fileprivate func next(after end: MetadataOffset) async throws -> ByteSlice? {
    let batches = try await withCheckedThrowingContinuation { continuation in
      execute { log in log.read(after: end) { continuation.resume(with: $0) } }
    }
    guard let batches else { return nil }
    do throws(LogFailure) { return try batches.contents() } catch { throw error.refusal("the metadata log") }
  }
}

extension MetadataImage {
  /// Applies all records in these batches of the metadata log. Returns the encoded records.
  fileprivate mutating func apply(batches bytes: ByteSlice) throws -> [[UInt8]] {
    var applied: [[UInt8]] = []
    try bytes.withUnsafeBytes { buffer in
      var batches = RecordBatchSequence(buffer)
      while let batch = try batches.next() {
        try batch.validateChecksum()
        var reader = RecordReader(records: batch.storedRecords, header: batch.header)
        while let record = try reader.next() {
          let offset = MetadataOffset(record.offset(in: batch.header).rawValue)
          guard offset >= endOffset else { continue }
          guard offset == endOffset, let value = record.value else {
            throw Refusal(.dataCorrupt, "the metadata log has offset \(offset) instead of \(endOffset)")
          }
          let bytes = ByteSlice(copying: UnsafeRawBufferPointer(rebasing: batch.storedRecords[value]))
          apply(try MetadataCodec.decode(bytes), at: offset)
          applied.append(bytes.array)
        }
      }
    }
    return applied
  }
}
