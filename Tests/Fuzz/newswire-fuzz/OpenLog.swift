import Compression
import Model

@testable import RecordBatch
@testable import SegmentedLog

/// An open log and its folder.
struct OpenLog {
  var log: SegmentedLog
  var folder: MemoryFolder

  /// The offset halfway through the log.
  var middle: Offset { log.logStartOffset + (log.logEndOffset - log.logStartOffset) / 2 }

  /// Checks that the log opens again unchanged.
  mutating func reopen(_ recovery: Recovery) {
    let again: RecoveredLog
    do { again = try recovery.perform(on: folder) } catch {
      fatalError("what was opened does not open again: \(error)")
    }
    guard again.log.end == log.end, again.log.logStartOffset == log.logStartOffset, again.log.epochs == log.epochs,
      again.report.cutBytes == 0
    else { fatalError("what was opened is another log when it is opened again: \(log) \(again)") }
    log = again.log
    folder.perform(again.repairs, of: &log)
  }

  /// Reads from start to end and looks up times. The only permitted error is damage.
  func read() {
    let limit = log.writtenEnd.offset
    var offset = log.logStartOffset
    var reads = 0
    while offset < limit, reads < 100 {
      guard let found = find(offset, limit) else { break }
      guard found.start.offset <= offset, found.nextOffset > offset, found.nextOffset <= limit else {
        fatalError("asked for \(offset), found \(found)")
      }
      check(found.start, upTo: found.next.position)
      offset = found.nextOffset
      reads += 1
    }
    for time in [Int64.min, 0, 1_700_000_000_003, 1_700_000_000_025, .max] {
      _ = try? log.timeLookup(Timestamp(time), below: limit)?.perform(on: folder, decompressor: decompressRecords)
    }
    _ = try? log.newestLookup(below: limit).perform(on: folder, decompressor: decompressRecords)
  }

  /// Scrubs up to the end or the first damage. What passes must be intact.
  func scrub() {
    _ = try? log.manifestCheck.perform(on: folder)
    for part in log.indexChecks(in: log.logStartOffset..<log.logEndOffset) { _ = try? part.perform(on: folder) }
    var place: SegmentCheck.CheckedPlace?
    while let part = log.check(after: place, bytesMax: 1000), let outcome = try? part.perform(on: folder) {
      check(part.start.position, upTo: outcome.reached.position)
      place = outcome.reached
    }
  }

  private func find(_ offset: Offset, _ limit: Offset) -> FoundBatches? {
    switch log.read(from: offset, bytesMax: 300, below: limit) {
    case .found(let found): return found
    case .lookUp(let search):
      let found = (try? search.perform(on: folder))?.batches
      guard let located = try? search.located(on: folder) else { return found }
      guard (try? located.perform(on: folder))?.batches == found, readAtOnce(located) == found else {
        fatalError("\(offset) is located elsewhere than it is found")
      }
      return found
    case .nothing: return nil
    case .outOfRange(let range): fatalError("\(offset) is in the log, but not in \(range)")
    }
  }

  private func readAtOnce(_ search: BatchLookup) -> FoundBatches? {
    let memory = UnsafeMutableRawBufferPointer.allocate(byteCount: search.range?.count ?? 0, alignment: 1)
    defer { memory.deallocate() }
    return try? search.read(into: memory) { (position, buffer) throws(LogFailure) in
      try folder.read(.records(search.segment.id), at: position, into: buffer)
    }
  }

  /// Checks that there are whole batches with the right offsets between two places.
  private func check(_ start: LogPosition, upTo end: LogPosition) {
    let records = folder.files[.records(start.segment)] ?? []
    guard end.position <= records.count,
      endOfIntactBatches(records[start.position..<end.position], from: start.offset) == end.offset
    else { fatalError("there is no run of batches from \(start) to \(end)") }
  }

  mutating func append() {
    // Offsets this high do not occur in practice.
    guard log.logEndOffset < Offset(1 << 60), var batch = try? sampleBatch(3),
      let header = try? batch.withUnsafeBytes({ try RecordBatchHeader(decoding: $0) })
    else { return }
    let epoch = max(log.epochs.latest ?? .zero, .zero)
    var effects: [LogEffect] = []
    let place = log.append(header, leaderEpoch: epoch, now: Timestamp(0), sync: true, into: &effects)
    batch.withUnsafeMutableBytes { RecordBatchStamp.stamp($0, baseOffset: place.offset, leaderEpoch: epoch) }
    folder.perform(effects, of: &log, batch: batch)
  }

  mutating func rebuildIndexes() {
    for id in log.segments.map(\.id) {
      guard let rebuilt = try? log.indexRebuild(ofSegment: id)?.perform(on: folder) else { continue }
      var effects: [LogEffect] = []
      log.installIndexes(rebuilt, into: &effects)
      folder.perform(effects, of: &log)
    }
  }

  mutating func cut(to offset: Offset) {
    guard let point = try? log.truncationLookup(to: offset).perform(on: folder) else { return }
    guard point.place.offset <= offset else { fatalError("cut at \(point.place) instead of \(offset)") }
    var effects: [LogEffect] = []
    log.truncate(to: point, into: &effects)
    folder.perform(effects, of: &log)
  }

  mutating func deleteRecords(before offset: Offset) {
    var effects: [LogEffect] = []
    log.deleteRecords(before: offset, now: Timestamp(0), into: &effects)
    folder.perform(effects, of: &log)
  }
}

/// The offset after `batches`; nil unless they are intact and follow each other from `start` on.
func endOfIntactBatches(_ batches: ArraySlice<UInt8>, from start: Offset) -> Offset? {
  batches.withUnsafeBytes { bytes in
    (try? RecordBatchSequence.split(bytes, countMax: .max))?.reduce(start as Offset?) { next, range in
      let batch = try? RecordBatchView(bytes.part(range))
      guard let batch, batch.header.baseOffset == next, (try? batch.validateChecksum()) != nil else { return nil }
      return batch.header.nextOffset
    }
  }
}
