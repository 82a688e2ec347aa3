import Compression
import Model

@testable import RecordBatch
@testable import SegmentedLog

/// Options for the folder, taken from the first byte of the input.
private struct Shape: OptionSet {
  let rawValue: Int
  /// Keeps the manifest's checksum as given by the input.
  static let bareManifest = Shape(rawValue: 1)
  /// Keeps the batches' checksums as given by the input.
  static let bareBatches = Shape(rawValue: 2)
  /// Leaves out the manifest.
  static let noManifest = Shape(rawValue: 4)
  /// Leaves out the index files.
  static let noIndexes = Shape(rawValue: 8)
  /// Leaves out the file of epochs.
  static let noEpochs = Shape(rawValue: 16)
}

private let configuration = LogConfiguration(segmentBytesMax: 4096, indexIntervalBytes: 200, checkpointBytes: 2048)

/// Interprets bytes as a log's folder: the manifest's body, then records, offset index and time index of each segment,
/// then the body of the file of epochs.
///
/// A folder that opens must open again unchanged, accept a batch, find all its records, and be truncatable anywhere.
func fuzzLogFolder(_ bytes: UnsafeRawBufferPointer) {
  guard let (number, rest) = choice(bytes) else { return }
  let (folder, partition) = folder(Shape(rawValue: number), Parts(rest))
  let recovery = Recovery(partition: partition, configuration: configuration, now: Timestamp(0))
  guard let opened = try? recovery.perform(on: folder) else { return }
  var log = OpenLog(log: opened.log, folder: folder)
  log.folder.perform(opened.repairs, of: &log.log)
  log.reopen(recovery)
  log.read()
  log.append()
  log.reopen(recovery)
  log.read()
  log.rebuildIndexes()
  log.cut(to: log.log.logStartOffset + (log.log.logEndOffset - log.log.logStartOffset) / 2)
  log.reopen(recovery)
  log.read()
}

private func folder(_ shape: Shape, _ input: Parts) -> (MemoryFolder, TopicPartition) {
  var parts = input
  let first = parts.next()
  let manifestBytes =
    shape.contains(.bareManifest) ? first : SealedFile.seal(kind: Manifest.kind, version: Manifest.version, body: first)
  let manifest = try? Manifest(decoding: manifestBytes)
  var folder = MemoryFolder()
  if !shape.contains(.noManifest) { folder.files[.manifest] = manifestBytes }
  for base in (manifest?.segments.map(\.id) ?? [SegmentID(.zero)]).prefix(8) {
    var records = parts.next()
    if !shape.contains(.bareBatches) { mendBatches(&records) }
    folder.files[.records(base)] = records
    let indexes = [parts.next(), parts.next()]
    guard !shape.contains(.noIndexes) else { continue }
    folder.files[.offsetIndex(base)] = indexes[0]
    folder.files[.timeIndex(base)] = indexes[1]
  }
  if !shape.contains(.noEpochs) {
    folder.files[.epochs] = SealedFile.seal(kind: EpochFile.kind, version: EpochFile.version, body: parts.next())
  }
  let nowhere = TopicPartition(topic: UUID128(high: 0, low: 0), partition: PartitionIndex(0))
  return (folder, manifest?.partition ?? nowhere)
}

/// Corrects the checksum of each batch.
func mendBatches(_ records: inout [UInt8]) {
  records.withUnsafeMutableBytes { bytes in
    var position = 0
    while let header = try? RecordBatchHeader(decoding: UnsafeRawBufferPointer(rebasing: bytes[position...])),
      position + header.sizeInBytes <= bytes.count
    {
      let end = position + header.sizeInBytes
      let checked = UnsafeRawBufferPointer(rebasing: bytes[position + RecordBatchHeader.checkedFrom..<end])
      bytes.storeBigEndian(CRC32C.checksum(of: checked), at: position + 17)
      position = end
    }
  }
}

/// An open log and its folder.
private struct OpenLog {
  var log: SegmentedLog
  var folder: MemoryFolder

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
      check(found)
      offset = found.nextOffset
      reads += 1
    }
    for time in [Int64.min, 0, 1_700_000_000_003, .max] {
      _ = try? log.timeLookup(Timestamp(time), below: limit)?.perform(on: folder, decompressor: decompressRecords)
    }
  }

  private func find(_ offset: Offset, _ limit: Offset) -> FoundBatches? {
    switch log.read(from: offset, bytesMax: 300, below: limit) {
    case .found(let found): return found
    case .lookUp(let search):
      let found = (try? search.perform(on: folder))?.batches
      if let located = try? search.located(on: folder), (try? located.perform(on: folder))?.batches != found {
        fatalError("\(offset) is located elsewhere than it is found")
      }
      return found
    case .nothing: return nil
    case .outOfRange(let range): fatalError("\(offset) is in the log, but not in \(range)")
    }
  }

  /// Checks that a read returns whole batches with the right offsets.
  private func check(_ found: FoundBatches) {
    var records = folder.files[.records(found.start.segment)] ?? []
    let end = found.start.position + found.sizeInBytes
    guard end <= records.count else { fatalError("\(found) is not in \(records.count) bytes") }
    records = Array(records[found.start.position..<end])
    let next = records.withUnsafeBytes { bytes in
      (try? RecordBatchSequence.split(bytes, countMax: .max))?.reduce(found.start.offset as Offset?) { next, range in
        let batch = try? RecordBatchView(bytes.part(range))
        guard let batch, batch.header.baseOffset == next, (try? batch.validateChecksum()) != nil else { return nil }
        return batch.header.nextOffset
      }
    }
    guard next == found.nextOffset else { fatalError("\(found) is no run of batches") }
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
}

/// Folders of various logs: new, with several segments and epochs, closed, killed, without indexes, with a torn tail.
func logFolderSeeds() throws -> [[UInt8]] {
  let partition = TopicPartition(topic: UUID128(high: 1, low: 2), partition: PartitionIndex(3))
  var seeds: [[UInt8]] = []
  for (count, isClosed) in [(0, true), (4, false), (4, true), (60, false), (60, true)] {
    let recovery = Recovery(partition: partition, configuration: configuration, now: Timestamp(0))
    let created = try recovery.perform(on: MemoryFolder())
    var (log, folder) = (created.log, MemoryFolder())
    folder.perform(created.repairs, of: &log)
    for index in 0..<count {
      var batch = try sampleBatch(3 + index % 3)
      let header = try batch.withUnsafeBytes { try RecordBatchHeader(decoding: $0) }
      let epoch = LeaderEpoch(Int32(index / 20))
      var effects: [LogEffect] = []
      let place = log.append(header, leaderEpoch: epoch, now: Timestamp(0), sync: true, into: &effects)
      batch.withUnsafeMutableBytes { RecordBatchStamp.stamp($0, baseOffset: place.offset, leaderEpoch: epoch) }
      folder.perform(effects, of: &log, batch: batch)
    }
    if isClosed {
      var effects: [LogEffect] = []
      log.close(into: &effects)
      folder.perform(effects, of: &log)
    }
    let files = log.segments.flatMap { LogFile.segment($0.id).map { folder.files[$0] ?? [] } }
    let manifest = folder.files[.manifest] ?? []
    let body = Array(manifest.prefix(manifest.count / 2).dropFirst(SealedFile.headBytes))
    var epochs: [UInt8] = []
    log.epochs.append(to: &epochs)
    let parts = Parts.joined([body] + files + [epochs])
    seeds += [0, Shape.bareBatches.rawValue, Shape.noIndexes.rawValue].map { [UInt8($0)] + parts }
    seeds.append([0] + parts.dropLast(100))
  }
  return seeds
}
