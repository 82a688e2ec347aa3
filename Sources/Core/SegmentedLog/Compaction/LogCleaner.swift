internal import Model
internal import RecordBatch

/// A compaction pass, performed step by step: it maps the last offset of each key, and then rewrites the segments
/// without older records.
///
/// Runs outside the log's event loop and follows the log's plan. The caller may pause between steps to leave the disk
/// to others. Memory use is limited to one batch, one chunk of a segment and the key map.
public struct LogCleaner<Storage: CompactionStorage> {
  /// The result of a step.
  public enum Step: Sendable {
    /// There is more to do.
    case working
    /// A segment is ready. The log must swap it in before the next step; otherwise the pass is over.
    case swap(CleanedSegment)
    /// The pass is complete.
    case finished(CleanedPass)
  }

  private enum Phase {
    case mapping(SegmentScanner<Storage>?, part: Int, LogPosition)
    case cleaning(GroupCleaning<Storage>?, group: Int)
    case finished
  }

  private let plan: CompactionPlan
  private let storage: Storage
  private let codecs: RecordCodecs
  private let keys: KeyMap
  private var lasts = LastBatches()
  /// The exclusive end of the mapped keys.
  private var comparedEnd: Offset
  /// The end of the last batch that may be rewritten.
  private var touchedEnd: Offset
  private var phase: Phase
  private var groups: [ArraySlice<CompactionPlan.Part>] = []
  private var cleaning: BatchCleaning?
  private var pass: CleanedPass
  /// How much has been decompressed in this step of the mapping.
  private var openedBytes = 0

  /// The number of bytes to process per step, as they are read and as they are decompressed.
  private static var stepBytes: Int { 1 << 20 }

  /// Creates a pass for `plan` over the log in `storage`. The key map takes at most `keyBytesMax`.
  public init(
    _ plan: CompactionPlan, on storage: Storage, keyBytesMax: Int, secret: KeySecret, codecs: RecordCodecs
  ) {
    self.plan = plan
    self.storage = storage
    self.codecs = codecs
    keys = KeyMap(start: plan.dirtyStart, keysMax: plan.keysMax, bytesMax: keyBytesMax, secret: secret)
    comparedEnd = plan.dirtyEnd
    touchedEnd = plan.dirtyEnd
    let first = plan.parts.firstIndex { $0.extent.end.offset > plan.dirtyStart } ?? plan.parts.count
    phase = .mapping(nil, part: first, LogPosition(offset: .zero, segment: SegmentID(.zero), position: 0))
    pass = CleanedPass(end: plan.dirtyEnd, version: plan.version)
  }

  /// The totals so far.
  public var progress: CleanedPass { pass }

  /// Performs the next step. Throws `damaged` if a segment is corrupt.
  public mutating func step() throws(LogFailure) -> Step {
    // Move the phase's contents instead of copying them, as they include large buffers.
    var current = Phase.finished
    swap(&current, &phase)
    switch consume current {
    case .mapping(let scanner, let part, let place): return try map(consume scanner, part, place)
    case .cleaning(let work, let group): return try clean(consume work, group)
    case .finished: return .finished(pass)
    }
  }

  // MARK: Mapping each key's last offset

  private mutating func map(
    _ scanner: consuming SegmentScanner<Storage>?, _ part: Int, _ place: LogPosition
  ) throws(LogFailure) -> Step {
    guard part < plan.parts.count, plan.parts[part].extent.base < plan.dirtyEnd else { return beginCleaning() }
    let extent = plan.parts[part].extent
    var place = place
    var scanner =
      (consume scanner)
      ?? SegmentScanner(storage: storage, segment: extent.id, end: extent.end.position, windowBytes: 1 << 20)
    if place.segment != extent.id || place.position == 0 {
      var search = IndexSearch(storage: storage, segment: extent)
      place = try search.start(for: max(plan.dirtyStart, extent.base), scanner: &scanner)
    }
    let stepEnd = place.position + Self.stepBytes
    openedBytes = 0
    while place.position + openedBytes < stepEnd {
      guard let header = try scanner.checked(place, extent, plan.epochs), header.baseOffset < plan.dirtyEnd else {
        phase = .mapping(
          nil, part: part + 1, LogPosition(offset: .zero, segment: SegmentID(.zero), position: 0))
        return .working
      }
      pass.readBytes += header.sizeInBytes
      if header.nextOffset > plan.dirtyStart {
        if let full = try note(header, at: place, &scanner) {
          comparedEnd = full
          touchedEnd = header.nextOffset
          return beginCleaning()
        }
        lasts.note(header, rememberedBy: plan.producers)
      }
      place.pass(header)
    }
    phase = .mapping(scanner, part: part, place)
    return .working
  }

  /// Maps the keys of a batch. Returns the offset of the first key that did not fit.
  private mutating func note(
    _ header: RecordBatchHeader, at place: LogPosition, _ scanner: inout SegmentScanner<Storage>
  ) throws(LogFailure) -> Offset? {
    guard !BatchCleaning.isLeftAlone(header), header.recordsCount > 0 else { return nil }
    let outcome = try scanner.withBytes(at: place.position, count: header.sizeInBytes) { bytes in
      Result { () throws(RecordBatchError) in try note(batch: bytes) }
    }
    do { return try outcome.get() } catch { throw .cleaning(place.segment, error) }
  }

  private mutating func note(batch bytes: UnsafeRawBufferPointer) throws(RecordBatchError) -> Offset? {
    guard let batch = try? RecordBatchView(bytes) else { return nil }
    guard batch.header.attributes.codec != CompressionCodec.none else {
      return note(batch.storedRecords, of: batch.header)
    }
    // A batch that cannot be decompressed will be kept unchanged.
    guard let opened = try codecs.records(of: batch) else { return nil }
    openedBytes += opened.count
    return opened.withUnsafeBytes { note($0, of: batch.header) }
  }

  private func note(_ records: UnsafeRawBufferPointer, of header: RecordBatchHeader) -> Offset? {
    var reader = RecordReader(records: records, header: header)
    while let record = try? reader.next() {
      let offset = record.offset(in: header)
      guard offset >= plan.dirtyStart, offset < plan.dirtyEnd, let key = record.key else { continue }
      guard keys.put(UnsafeRawBufferPointer(rebasing: records[key]), at: offset) else { return offset }
    }
    return nil
  }

  private mutating func beginCleaning() -> Step {
    let end = plan.parts.partitioningIndex { $0.extent.base >= comparedEnd }
    groups = plan.groups(of: plan.parts[..<end])
    cleaning = BatchCleaning(
      plan, keys: keys, comparedEnd: comparedEnd, touchedEnd: touchedEnd, lasts: lasts, codecs: codecs)
    pass.end = comparedEnd
    pass.keysCount = keys.count
    phase = .cleaning(nil, group: 0)
    return .working
  }

  // MARK: Rewriting segments

  private mutating func clean(_ work: consuming GroupCleaning<Storage>?, _ index: Int) throws(LogFailure) -> Step {
    guard index < groups.count, var cleaning else {
      pass.deleteHorizon = cleaning?.deleteHorizon
      pass.heldTombstonesEnd = cleaning?.heldTombstonesEnd
      return .finished(pass)
    }
    let id = SegmentID(groups[index].first?.extent.base ?? .zero, cleaning: plan.cleaning)
    var group: GroupCleaning<Storage>
    if let begun = consume work {
      group = begun
    } else {
      group = try GroupCleaning(groups[index], as: id, plan, on: storage, counts: cleaning.counts)
    }
    self.cleaning = nil
    let writtenBefore = group.writtenBytes
    let outcome = try group.step(&cleaning, bytesMax: Self.stepBytes)
    self.cleaning = cleaning
    pass.recordsCount = cleaning.counts.records
    pass.removedCount = cleaning.counts.removed
    pass.readBytes += group.takeReadBytes()
    switch outcome {
    case .working:
      pass.writtenBytes += group.writtenBytes - writtenBefore
      phase = .cleaning(group, group: index)
      return .working
    case .unchanged:
      phase = .cleaning(nil, group: index + 1)
      return .working
    case .made(let segment):
      pass.writtenBytes += segment.sizeInBytes - writtenBefore
      pass.replacedBytes += segment.replaced.reduce(0) { $0 + $1.extent.end.position }
      phase = .cleaning(nil, group: index + 1)
      return .swap(segment)
    }
  }
}

extension SegmentScanner {
  /// Returns the batch at `place` after the same checks as for a reader; nil at the segment's end.
  mutating func checked(
    _ place: LogPosition, _ extent: SegmentExtent, _ epochs: LeaderEpochHistory
  ) throws(LogFailure) -> RecordBatchHeader? {
    switch try batch(at: place.position, expected: place.offset) {
    case .end:
      guard place.offset != extent.end.offset else { return nil }
      throw .wrongEnd(of: extent, at: place)
    case .invalid(let finding): throw .damaged(at: place, finding)
    case .batch(let header):
      // With all of the batch in the window, the caller uses the very bytes that are verified. A larger size may be corrupt.
      let plausibleBytesMax = 8 << 20
      if header.sizeInBytes <= plausibleBytesMax {
        try withBytes(at: place.position, count: header.sizeInBytes) { _ in }
      }
      let isKnown = place.offset >= epochs.entries.first?.startOffset ?? .zero
      if isKnown, header.leaderEpoch != epochs.epoch(at: header.baseOffset) {
        throw .damaged(
          at: place, "the record batch with offset \(place.offset) states a leader epoch that it was not written in")
      }
      guard try isChecksumValid(header, at: place.position) else { throw .wrongChecksum(at: place) }
      return header
    }
  }
}
