import Model
import RecordBatch
import SegmentedLog

extension SimulatedLog {
  /// Changes how segments are rolled and kept from now on.
  func configure(_ configuration: LogConfiguration) { log.configuration = configuration }

  /// Closes the active segment when it is old enough to be cleaned.
  func rollForCompaction(now: Timestamp) {
    log.rollForCompaction(now: now, into: &effects)
    ask()
  }

  /// Deletes what the configuration no longer keeps, and returns the deleted batches.
  func applyRetention(now: Timestamp, highWatermark: Offset) -> [Stored] {
    let start = log.logStartOffset
    log.applyRetention(now: now, highWatermark: min(highWatermark, log.syncedEnd.offset), into: &effects)
    let gone = batches.prefix { $0.header.nextOffset <= log.logStartOffset }.filter { $0.header.nextOffset > start }
    forgetDeleted()
    ask()
    return log.logStartOffset > start ? gone : []
  }

  /// Replaces segments with their cleaned version. Returns the batches before and after; nil if the log rejects the
  /// segment.
  func swap(in segment: CleanedSegment, tombstonesEnd: Offset?) -> (old: [Stored], new: [Stored])? {
    guard log.swap(in: segment, tombstonesEnd: tombstonesEnd, into: &effects),
      let fact = log.segmentSummaries.first(where: { $0.id == segment.id })
    else { return nil }
    let start = batches.firstIndex { $0.header.baseOffset >= fact.offsets.lowerBound } ?? batches.count
    let end = batches.firstIndex { $0.header.baseOffset >= fact.offsets.upperBound } ?? batches.count
    let old = Array(batches[start..<end])
    let new = read(segment.id, sizeInBytes: fact.sizeInBytes)
    batches.replaceSubrange(start..<end, with: new)
    ask()
    return (old, new)
  }

  /// Rebuilds the indexes of a closed segment.
  func rebuildIndexes(of segment: SegmentID) throws(LogFailure) {
    guard let rebuild = log.indexRebuild(ofSegment: segment) else { return }
    log.installIndexes(try rebuild.perform(on: disk), into: &effects)
    ask()
  }

  /// Records that a cleaning pass is complete; false if the log has changed meanwhile.
  func finish(_ pass: CleanedPass) -> Bool {
    guard log.finish(pass, into: &effects) else { return false }
    ask()
    return true
  }
}

/// The disk as a cleaning sees it.
struct CleaningDisk: CompactionStorage {
  let disk: SimulatedDisk
  /// False in tests that break the rule that cleaned files must be synced.
  let syncs: Bool

  func size(of file: LogFile) -> Int? { disk.size(of: file) }

  func read(_ file: LogFile, at position: Int, into buffer: UnsafeMutableRawBufferPointer) throws(LogFailure) -> Int {
    try disk.read(file, at: position, into: buffer)
  }

  func create(_ file: LogFile) throws(LogFailure) { try disk.create(file) }

  func write(_ bytes: UnsafeRawBufferPointer, to file: LogFile, at position: Int) throws(LogFailure) {
    try disk.write(bytes, to: file, at: position)
  }

  func sync(_ files: [LogFile]) throws(LogFailure) {
    if syncs { try disk.sync(files) } else { disk.syncFolder() }
  }
}
