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

  /// The three highest bits name an older version of the manifest.
  var manifestVersion: UInt16 { rawValue >> 5 == 0 ? Manifest.version : UInt16(rawValue >> 5) }
}

private let configuration = LogConfiguration(segmentBytesMax: 4096, indexIntervalBytes: 200, checkpointBytes: 2048)

/// Interprets bytes as a log's folder: the manifest's body, then records, offset index and time index of each segment,
/// then the body of the file of epochs.
///
/// Only intact batches may be salvaged from it. If it opens, it must open again unchanged, accept a batch, find all its
/// records, and be truncatable at both ends.
func fuzzLogFolder(_ bytes: UnsafeRawBufferPointer) {
  guard let (number, rest) = choice(bytes) else { return }
  let (folder, partition) = folder(Shape(rawValue: number), Parts(rest))
  let recovery = Recovery(partition: partition, configuration: configuration, now: Timestamp(0))
  salvage(from: folder)
  guard let opened = try? recovery.perform(on: folder) else { return }
  var log = OpenLog(log: opened.log, folder: folder)
  log.folder.perform(opened.repairs, of: &log.log)
  log.reopen(recovery)
  log.read()
  log.scrub()
  log.log.rest()
  log.append()
  log.reopen(recovery)
  log.read()
  log.rebuildIndexes()
  log.cut(to: log.middle)
  log.deleteRecords(before: log.middle)
  log.reopen(recovery)
  log.read()
}

private func salvage(from folder: MemoryFolder) {
  for (offset, epoch) in [(Offset(7), LeaderEpoch(0)), (Offset(84), LeaderEpoch(1)), (Offset(228), LeaderEpoch(2))] {
    guard let batch = try? folder.salvage(batchAt: offset, writtenIn: epoch, among: folder.fileNames()) else {
      continue
    }
    guard endOfIntactBatches(batch[...], from: offset) != nil else { fatalError("no batch is salvaged at \(offset)") }
  }
}

private func folder(_ shape: Shape, _ input: Parts) -> (MemoryFolder, TopicPartition) {
  var parts = input
  let first = parts.next()
  let manifestBytes =
    shape.contains(.bareManifest)
    ? first : SealedFile.seal(kind: Manifest.kind, version: shape.manifestVersion, body: first)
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
      var batch = try sampleBatch(3 + index % 3, later: Int64(index))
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
