internal import Model
public import RecordBatch

/// The compression functions. Passed in because the codecs are external libraries, which a core does not import.
public struct RecordCodecs: Sendable {
  /// Decompresses a records block.
  public let decompress: @Sendable (CompressionCodec, UnsafeRawBufferPointer, Int) throws(RecordBatchError) -> [UInt8]
  /// Compresses a records block.
  public let compress: @Sendable (CompressionCodec, UnsafeRawBufferPointer) throws(RecordBatchError) -> [UInt8]

  /// Wraps the two functions.
  public init(
    decompress:
      @escaping @Sendable (CompressionCodec, UnsafeRawBufferPointer, Int) throws(RecordBatchError) -> [UInt8],
    compress: @escaping @Sendable (CompressionCodec, UnsafeRawBufferPointer) throws(RecordBatchError) -> [UInt8]
  ) {
    self.decompress = decompress
    self.compress = compress
  }

  /// The records of a compressed batch; nil if they can never be decompressed. A lack of memory passes, and is thrown: a
  /// tombstone whose key one pass has not seen could be removed by another, and its value would be back.
  func records(of batch: RecordBatchView) throws(RecordBatchError) -> [UInt8]? {
    do { return try batch.decompressed(with: decompress) } catch {
      if case .outOfMemory = error { throw error }
      return nil
    }
  }
}

/// The result of compacting a batch.
enum CleanedBatch {
  /// The batch stays unchanged.
  case same
  /// The batch is replaced by these bytes.
  case changed([UInt8])
  /// The batch is removed.
  case gone
}

/// Decides which records to keep in each batch of a compaction pass.
struct BatchCleaning {
  let plan: CompactionPlan
  let keys: KeyMap
  /// The end of the range whose keys have been mapped. Records from here on are kept.
  let comparedEnd: Offset
  /// The end of the last batch that may be rewritten, of which only some keys may have been mapped.
  let touchedEnd: Offset
  /// The last batches of producers and internal writers in the newly mapped range.
  let lasts: LastBatches
  let codecs: RecordCodecs
  /// The totals so far.
  var counts = Counts()
  /// How much has been decompressed so far.
  private(set) var openedBytes = 0
  private(set) var deleteHorizon: Timestamp?
  /// The offset after the last tombstone, if all that are left have expired but are needed by another replica.
  var heldTombstonesEnd: Offset? { hasOtherMarks ? nil : lateMarksEnd }
  private var lateMarksEnd: Offset?
  private var hasOtherMarks = false
  /// The offset after the last expired tombstone that was removed.
  private(set) var tombstonesRemovedEnd: Offset?

  /// The number of records examined, and how many of them were removed.
  struct Counts {
    var records = 0
    var removed = 0
  }
  /// True once a record has been removed that is not the newest of its key.
  private var hasRemovedOlder = false

  init(
    _ plan: CompactionPlan, keys: KeyMap, comparedEnd: Offset, touchedEnd: Offset, lasts: LastBatches,
    codecs: RecordCodecs
  ) {
    self.plan = plan
    self.keys = keys
    self.comparedEnd = comparedEnd
    self.touchedEnd = touchedEnd
    self.lasts = lasts
    self.codecs = codecs
  }

  /// True for control and transactional batches. They are kept as they are, and their keys do not count.
  static func isLeftAlone(_ header: RecordBatchHeader) -> Bool {
    header.attributes.isControl || header.attributes.isTransactional
  }

  /// Compacts `batch`, whose checksum has been verified.
  mutating func clean(_ batch: RecordBatchView) throws(RecordBatchError) -> CleanedBatch {
    let header = batch.header
    guard header.baseOffset < comparedEnd, !Self.isLeftAlone(header) else { return .same }
    if header.recordsCount == 0 { return mustStay(header) ? .same : .gone }
    guard header.attributes.codec != CompressionCodec.none else { return try clean(batch, batch.storedRecords) }
    // A batch that cannot be decompressed is kept; its keys were not mapped either.
    guard let opened = try codecs.records(of: batch) else { return .same }
    openedBytes += opened.count
    return try opened.withUnsafeBytes { records in
      Result { () throws(RecordBatchError) in try clean(batch, records) }
    }.get()
  }

  private mutating func clean(
    _ batch: RecordBatchView, _ records: UnsafeRawBufferPointer
  ) throws(RecordBatchError) -> CleanedBatch {
    let header = batch.header
    var kept = KeptRecords()
    var marksEnd: Offset?
    let known = validHorizon(of: header)
    let tombstonesMayGo = known.map { $0 < plan.plannedAt } ?? false
    var reader = RecordReader(records: records, header: header)
    while true {
      let start = reader.position
      guard let record = try? reader.next() else { break }
      let offset = record.offset(in: header)
      if offset < comparedEnd {
        guard isNewest(record, at: offset, in: records) else {
          hasRemovedOlder = true
          continue
        }
        if record.value == nil {
          if tombstonesMayGo, plan.tombstonesEnd.map({ offset < $0 }) ?? true {
            tombstonesRemovedEnd = max(tombstonesRemovedEnd ?? .zero, offset + 1)
            continue
          }
          marksEnd = offset + 1
        }
      }
      kept.add(start..<reader.position, timestamp: Timestamp(header.baseTimestamp.rawValue &+ record.timestampDelta))
    }
    // Keep a batch whose records are malformed, even if its checksum is valid.
    guard reader.position == records.count else { return .same }
    counts.records += Int(header.recordsCount)
    counts.removed += Int(header.recordsCount - kept.count)
    // A horizon lengthens every record's timestamp. Keep the tombstones rather than exceed the decompression limit.
    let sizeMax = kept.ranges.reduce(Int(kept.count) * Self.horizonBytesMax) { $0 + $1.count }
    let canExpire = known != nil || sizeMax <= RecordBatchView.decompressedBytesMax
    var horizon: Timestamp?
    if let marksEnd, canExpire, header.nextOffset <= comparedEnd {
      horizon = noteMarks(before: marksEnd, known, areLate: tombstonesMayGo)
    }
    if kept.count == 0 { return mustStay(header) ? .changed(try batch.emptied()) : .gone }
    guard kept.count < header.recordsCount || horizon != nil else { return .same }
    return .changed(
      try fitted(try batch.keeping(kept, of: records, deleteHorizon: horizon, compressor: codecs.compress)))
  }

  /// The batch's delete horizon, unless this very pass may have removed older records of its keys, or the last one, which
  /// ended within the batch. In the dirty range, it may have been copied from a replica that did so long ago.
  private func validHorizon(of header: RecordBatchHeader) -> Timestamp? {
    let isValid = header.nextOffset <= plan.dirtyStart || header.baseOffset >= plan.dirtyStart && !hasRemovedOlder
    return header.attributes.hasDeleteHorizon && isValid ? header.baseTimestamp : nil
  }

  /// Recompresses with zstd if the batch exceeds the message limit: its producer may have compressed it better.
  private func fitted(_ batch: [UInt8]) throws(RecordBatchError) -> [UInt8] {
    guard batch.count > TopicConfiguration.messageBytesLimit else { return batch }
    return try batch.withUnsafeBytes { bytes in
      Result { () throws(RecordBatchError) in
        try RecordBatchView(bytes).recompressed(by: .zstd, decompressor: codecs.decompress, compressor: codecs.compress)
      }
    }.get()
  }

  private func isNewest(_ record: RecordView, at offset: Offset, in records: UnsafeRawBufferPointer) -> Bool {
    guard offset >= plan.logStartOffset, let key = record.key else { return false }
    guard let newest = keys.offset(of: UnsafeRawBufferPointer(rebasing: records[key])) else { return true }
    return newest <= offset
  }

  /// Records that tombstones remain in the batch. Returns the time from which they may be removed, if the batch does
  /// not have it yet.
  ///
  /// Expired tombstones that remain only because of another replica are reconsidered after a short time.
  private mutating func noteMarks(before end: Offset, _ known: Timestamp?, areLate: Bool) -> Timestamp? {
    if areLate { lateMarksEnd = end } else { hasOtherMarks = true }
    let rest = areLate ? Self.lateMarksRest : plan.rules.deleteRetention
    let horizon = areLate ? nil : known
    let due = horizon ?? Timestamp(plan.plannedAt.rawValue &+ rest.milliseconds)
    deleteHorizon = max(deleteHorizon ?? due, due)
    return known == nil ? due : nil
  }

  /// The most that a record grows by when its batch gets a delete horizon.
  private static var horizonBytesMax: Int { 10 }
  private static var lateMarksRest: Duration { .seconds(10) }

  /// True if this is the producer's last batch in the compacted range. Without it, a replica that copies this log would
  /// not know the producer.
  private func mustStay(_ header: RecordBatchHeader) -> Bool {
    guard let stamp = header.producer else { return false }
    if let number = stamp.id.writerEpoch { return !lasts.hasWriter(from: number, after: header.baseOffset) }
    guard stamp.baseSequence >= 0, plan.producers.remembers(stamp.id) else { return false }
    return !lasts.hasBatch(of: stamp.id, after: header.baseOffset)
      && !plan.producers.hasBatch(of: stamp.id, after: header.baseOffset, below: comparedEnd)
  }
}

/// The last batch of each producer in part of a log.
struct LastBatches {
  private var producers: [ProducerID: Offset] = [:]
  private var writer: (number: Int64, offset: Offset)?

  /// Adds a batch; batches must be added in log order.
  mutating func note(_ header: RecordBatchHeader, rememberedBy states: ProducerStates) {
    guard let stamp = header.producer else { return }
    if let number = stamp.id.writerEpoch {
      if writer.map({ number >= $0.number }) ?? true { writer = (number, header.baseOffset) }
    } else if stamp.baseSequence >= 0, states.remembers(stamp.id) {
      producers[stamp.id] = header.baseOffset
    }
  }

  func hasBatch(of producer: ProducerID, after offset: Offset) -> Bool {
    producers[producer].map { $0 > offset } ?? false
  }

  func hasWriter(from number: Int64, after offset: Offset) -> Bool {
    writer.map { $0.number >= number && $0.offset > offset } ?? false
  }
}

extension ProducerStates {
  /// False if the producer has been forgotten or never wrote.
  func remembers(_ id: ProducerID) -> Bool { producers[id] != nil }

  func hasBatch(of id: ProducerID, after offset: Offset, below end: Offset) -> Bool {
    producers[id]?.batches.contains { $0.baseOffset > offset && $0.lastOffset < end } ?? false
  }
}
