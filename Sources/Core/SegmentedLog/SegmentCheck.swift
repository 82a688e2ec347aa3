public import Model
internal import RecordBatch

/// Verifies part of a segment on disk.
///
/// Each batch is checked against its checksum, the previous batch's offset and the epoch history; the end, against the
/// log's end. At the end of the segment, its indexes and all of its batches are checked against the manifest's
/// checksums.
public struct SegmentCheck: Hashable, Sendable {
  /// How much is read at a time. Small, because this also runs in an otherwise idle broker.
  public static let readBytes = 128 << 10

  /// The segment, up to what was durable when the check was created.
  public let segment: SegmentExtent
  /// The position to start from.
  public private(set) var start: CheckedPlace
  /// The approximate number of bytes to read.
  public let bytesMax: Int
  let epochs: LeaderEpochHistory
  let version: LogVersion
  /// The expected checksum of the batches; nil if unknown, or if the segment has more than those that are checked.
  let records: UInt32?
  /// True if the segment is no longer appended to.
  let isClosed: Bool
  /// The expected checksums of the index files, up to the sizes in `segment`; nil if unknown.
  let indexes: SegmentChecksums?

  /// The progress of a pass over a log. Valid only for the log that was read.
  public struct CheckedPlace: Hashable, Sendable {
    /// The end of the last batch read.
    public let position: LogPosition
    /// The checksum of the segment's batches before this position.
    let records: UInt32
    let version: LogVersion
  }

  /// The result of a check that found no damage in the batches.
  public struct Outcome: Hashable, Sendable {
    /// The position to continue from.
    public let reached: CheckedPlace
    /// The state of the segment's indexes.
    public let indexes: IndexState
  }

  /// What a check has found out about a segment's indexes.
  public enum IndexState: Hashable, Sendable {
    /// They are as they were written, or not to be checked yet.
    case fine
    /// Their checksums are unknown, so they must be rebuilt. This is common after a change of leader.
    case unknown
    /// They are damaged and must be rebuilt.
    case damaged
  }

  /// Performs the check. Throws `damaged` at the first corrupt batch.
  public func perform(on storage: some LogStorage) throws(LogFailure) -> Outcome {
    var scanner = SegmentScanner(
      storage: storage, segment: segment.id, end: segment.end.position, windowBytes: Self.readBytes)
    var place = start.position
    var sum = start.records
    while true {
      switch try scanner.batch(at: place.position, expected: place.offset) {
      case .end:
        guard place.offset == segment.end.offset else {
          throw .damaged(at: place, "its record batches lead to offset \(place.offset), not to \(segment.end.offset)")
        }
        guard records.map({ $0 == sum }) ?? true else {
          throw .damaged(at: place, "its record batches are not those that the manifest knows by their checksum")
        }
        if isClosed, let size = try storage.size(of: .records(segment.id)), size > place.position {
          throw .damaged(at: place, "\(size - place.position) bytes follow the end of a closed segment")
        }
        return outcome(place, sum, try indexState(on: storage))
      case .invalid(let finding): throw .damaged(at: place, finding)
      case .batch(let header):
        if let epoch = epochs.epoch(at: place.offset), epoch != header.leaderEpoch {
          throw .damaged(
            at: place, "the batch at offset \(place.offset) names another leader epoch than the log's history")
        }
        guard try scanner.isChecksumValid(header, at: place.position) else {
          throw .wrongChecksum(at: place)
        }
        SegmentChecksums.add(
          header, at: place.offset.rawValue, leaderEpoch: header.leaderEpoch?.rawValue ?? -1, to: &sum)
        place.pass(header)
        // The last part includes the end of the segment, whatever its size.
        let isEnough = place.position - start.position.position >= bytesMax
        if isEnough, place.position < segment.end.position { return outcome(place, sum, .fine) }
      }
    }
  }

  /// This check, as if all batches had been found intact.
  fileprivate var withoutRecords: SegmentCheck {
    var check = self
    check.start = CheckedPlace(position: segment.end, records: records ?? 0, version: version)
    return check
  }

  private func outcome(_ place: LogPosition, _ sum: UInt32, _ indexes: IndexState) -> Outcome {
    Outcome(reached: CheckedPlace(position: place, records: sum, version: version), indexes: indexes)
  }

  private func indexState(on storage: some LogStorage) throws(LogFailure) -> IndexState {
    guard let indexes else { return isClosed ? .unknown : .fine }
    let offsets = try sum(.offsetIndex(segment.id), segment.offsetIndexBytes, on: storage)
    let times = try sum(.timeIndex(segment.id), segment.timeIndexBytes, on: storage)
    return offsets == indexes.offsetIndex && times == indexes.timeIndex ? .fine : .damaged
  }

  /// The checksum of the first `count` bytes of a file; nil if it is shorter.
  private func sum(_ file: LogFile, _ count: Int, on storage: some LogStorage) throws(LogFailure) -> UInt32? {
    guard let size = try storage.size(of: file), size >= count else { return nil }
    var sum: UInt32 = 0
    var position = 0
    while position < count {
      let bytes = try storage.bytes(file, at: position, count: min(Self.readBytes, count - position))
      guard !bytes.isEmpty else { return nil }
      sum = bytes.withUnsafeBytes { CRC32C.checksum(of: $0, continuing: sum) }
      position += bytes.count
    }
    return sum
  }
}

extension SegmentedLog {
  /// The next part of the log to verify, after `place`, or else from the segment that holds `first`; nil if nothing
  /// durable is left. A `suspect` in which damage was found is read again first, if it is still part of the log.
  ///
  /// A place in another log, even one with the same name, is ignored, and the pass starts over.
  public func check(
    after place: SegmentCheck.CheckedPlace?, orAt first: Offset = .zero, suspect: SegmentCheck? = nil, bytesMax: Int
  ) -> SegmentCheck? {
    if let suspect, stillHolds(suspect) { return suspect }
    // An offset beyond the end is from a log that this one has replaced.
    let start = place == nil && first <= logEndOffset ? first : .zero
    let place = place.flatMap { $0.version.isOfSameLog(as: version) ? $0 : nil }
    var index = segmentIndex(containing: place?.position.offset ?? start)
    var from: SegmentCheck.CheckedPlace?
    // A missing segment has been merged or deleted. After a truncation, the checksum so far is useless.
    if let place, place.version == version,
      let same = segments.firstIndex(where: { $0.id == place.position.segment })
    {
      let isOver = place.position.position >= segments[same].sizeInBytes && same < segments.count - 1
      index = isOver ? same + 1 : same
      from = isOver ? nil : place
    } else if let place, place.version == version, segments[index].base < place.position.offset,
      index < segments.count - 1
    {
      // Compaction has just verified this segment. If it restarted each time, the pass might never advance.
      index += 1
    }
    return check(ofSegmentAt: index, from: from, bytesMax: bytesMax)
  }

  /// Checks that read only the indexes of the segments whose first readable record is in `offsets`.
  public func indexChecks(in offsets: Range<Offset>) -> [SegmentCheck] {
    segments.indices.filter { offsets.contains(max(segments[$0].base, logStartOffset)) }.compactMap {
      check(ofSegmentAt: $0, from: nil, bytesMax: 0)?.withoutRecords
    }
  }

  private func check(ofSegmentAt index: Int, from: SegmentCheck.CheckedPlace?, bytesMax: Int) -> SegmentCheck? {
    let segment = segments[index]
    let beginning = LogPosition(offset: segment.base, segment: segment.id, position: 0)
    let start = from ?? SegmentCheck.CheckedPlace(position: beginning, records: 0, version: version)
    let stop = segment.id == syncedEnd.segment ? syncedEnd : readableEnd(ofSegmentAt: index)
    guard start.position.position < stop.position, stop.offset <= syncedEnd.offset else { return nil }
    // Only a checkpoint guarantees that the files match the log's state.
    let settled = pendingTruncation == nil ? checkpoint.end.segment : nil
    let isClosed =
      index < segments.count - 1 && segment.base < settled?.base ?? .zero && stop.position == segment.sizeInBytes
      && stop.offset == segments[index + 1].base
    let isCheckpointed = settled == segment.id
    let offsetIndexBytes = isClosed ? segment.offsetIndexBytes : isCheckpointed ? checkpoint.offsetIndexBytes : 0
    let timeIndexBytes = isClosed ? segment.timeIndexBytes : isCheckpointed ? checkpoint.timeIndexBytes : 0
    return SegmentCheck(
      segment: SegmentExtent(
        id: segment.id, end: stop, offsetIndexBytes: offsetIndexBytes, timeIndexBytes: timeIndexBytes),
      start: start, bytesMax: bytesMax, epochs: epochs, version: version,
      records: isClosed || stop == end ? segment.checksums?.records : nil, isClosed: isClosed,
      indexes: segment.awaitsIndexes ? nil : isClosed ? segment.checksums : isCheckpointed ? checkpoint.checksums : nil)
  }

  /// True if everything that `check` covers is still part of the log: not truncated, deleted or replaced.
  public func stillHolds(_ check: SegmentCheck) -> Bool {
    guard check.version == version, let index = segments.firstIndex(where: { $0.id == check.segment.id })
    else { return false }
    return segments[index].sizeInBytes >= check.segment.end.position
      && (index == segments.count - 1 || readableEnd(ofSegmentAt: index).offset >= check.segment.end.offset)
  }
}

/// Verifies the manifest and the file of epochs.
public struct ManifestCheck: Hashable, Sendable {
  let partition: TopicPartition
  let needsEpochFile: Bool
  /// The manifest must not be older than this. Nil while the log is being truncated.
  let checkpoint: Checkpoint?

  /// Returns true if the files are intact, current and this log's, and false if they must be rewritten.
  public func perform(on storage: some LogStorage) throws(LogFailure) -> Bool {
    let areEpochsIntact = try EpochFile.bytes(on: storage).map { EpochFile.decode($0) != nil && SealedFile.isWhole($0) }
    guard areEpochsIntact ?? !needsEpochFile else { return false }
    guard let size = try storage.size(of: .manifest), size <= Manifest.bytesMax else { return false }
    do {
      let bytes = try storage.bytes(.manifest, at: 0, count: size)
      let manifest = try Manifest(decoding: bytes)
      return manifest.partition == partition && !isOutdated(manifest) && SealedFile.isWhole(bytes)
    } catch {
      guard case .damaged = error else {
        if case .unsupportedVersion = error { return false }
        throw error
      }
      return false
    }
  }

  private func isOutdated(_ manifest: Manifest) -> Bool {
    guard let checkpoint else { return false }
    return manifest.checkpointOffset < checkpoint.end.offset || manifest.logStartOffset < checkpoint.logStartOffset
      || !manifest.segments.contains { $0.base >= checkpoint.end.segment.base }
  }
}

extension SegmentedLog {
  /// The job that verifies the manifest on disk.
  public var manifestCheck: ManifestCheck {
    ManifestCheck(
      partition: partition, needsEpochFile: needsEpochFile, checkpoint: pendingTruncation == nil ? checkpoint : nil)
  }

  /// Rewrites the manifest and the file of epochs from memory, which has everything in them.
  public mutating func rewriteManifest(into effects: inout [LogEffect]) {
    guard state == .open else { return }
    if epochFile != .absent || needsEpochFile { writeEpochFile(into: &effects) }
    writeCheckpoint(into: &effects)
  }
}
