public import Model
internal import RecordBatch

/// The description of a log at its last checkpoint. Everything in it was durable before the manifest was written.
///
/// It combines the recovery checkpoint, leader epoch history, log start and clean shutdown marker in one file that is
/// replaced atomically. Recovery only needs to read the last segment beyond its recorded size.
public struct Manifest: Hashable, Sendable {
  /// A run of batches in a file of its own.
  public struct Segment: Hashable, Sendable {
    /// The segment's ID.
    public var id: SegmentID
    /// The total size of its batches.
    public var sizeInBytes: Int
    /// The size of its offset index.
    public var offsetIndexBytes: Int
    /// The size of its time index.
    public var timeIndexBytes: Int
    /// When it was created.
    public var createdAt: Timestamp
    /// Its newest record.
    public var newest: TimestampedOffset?
    /// The checksums of its files; nil if unknown, as after a truncation. Since version 4.
    var checksums: SegmentChecksums?
    /// True while `checksums`, unknown before, are those of rebuilt indexes that may not be written yet. Not stored.
    var awaitsIndexes = false

    /// Its first offset.
    public var base: Offset { id.base }
  }

  /// The replica the log belongs to.
  public var partition: TopicPartition
  /// The first readable offset.
  public var logStartOffset: Offset
  /// The offset after the last segment's recorded batches.
  public var checkpointOffset: Offset
  /// True if the log was closed cleanly at this checkpoint.
  public var isClean: Bool
  /// All segments, oldest first; at least one.
  public var segments: [Segment]
  /// The leader epochs up to the checkpoint.
  public var epochs: LeaderEpochHistory
  /// The producers up to the checkpoint. Since version 2.
  public var producers: ProducerStates
  /// How far the log has been compacted. Since version 3, like the compaction numbers in segment IDs.
  public var cleaned: CleanedState
  /// True if no epoch begins after the checkpoint without an `EpochFile`. Since version 7.
  var keepsEpochFile: Bool
  /// The high watermark was at least this. Since version 8, and left out while it is the log's start.
  var highWatermark: Offset

  static let kind: UInt32 = 0x4e57_4c4d
  static let version: UInt16 = 8
  /// The bits of one byte. Version 6 has used the one with the value 2.
  private static let (cleanFlag, unkeptFlag, watermarkFlag): (UInt8, UInt8, UInt8) = (1, 4, 8)
  /// Larger files are rejected. With the maximum number of producers and batches, a manifest takes 150 MB.
  static let bytesMax = 256 << 20

  /// Encodes the manifest file.
  public func encoded() -> [UInt8] {
    var body: [UInt8] = []
    partition.append(to: &body)
    body.appendBigEndian(logStartOffset.rawValue)
    body.appendBigEndian(checkpointOffset.rawValue)
    let hasWatermark = highWatermark > logStartOffset
    body.append(
      (isClean ? Self.cleanFlag : 0) | (keepsEpochFile ? 0 : Self.unkeptFlag) | (hasWatermark ? Self.watermarkFlag : 0))
    body.appendBigEndian(UInt32(segments.count))
    for segment in segments {
      body.appendBigEndian(segment.base.rawValue)
      body.appendBigEndian(UInt32(segment.sizeInBytes))
      body.appendBigEndian(UInt32(segment.offsetIndexBytes))
      body.appendBigEndian(UInt32(segment.timeIndexBytes))
      body.appendBigEndian(segment.createdAt.rawValue)
      body.append(segment.newest == nil ? 0 : 1)
      body.appendBigEndian(segment.newest?.timestamp.rawValue ?? 0)
      body.appendBigEndian(segment.newest?.offset.rawValue ?? 0)
      body.appendBigEndian(segment.id.cleaning)
      body.append(segment.checksums == nil ? 0 : 1)
      body.appendBigEndian(segment.checksums?.records ?? 0)
      body.appendBigEndian(segment.checksums?.offsetIndex ?? 0)
      body.appendBigEndian(segment.checksums?.timeIndex ?? 0)
    }
    epochs.append(to: &body)
    producers.append(to: &body)
    cleaned.append(to: &body)
    if hasWatermark { body.appendBigEndian(highWatermark.rawValue) }
    return SealedFile.sealTwice(kind: Self.kind, version: Self.version, body: body)
  }

  /// Decodes the manifest file and checks that it is consistent.
  public init(decoding bytes: [UInt8]) throws(LogFailure) {
    let name = LogFile.manifest.name
    let (version, body) = try SealedFile.openEither(bytes, kind: Self.kind, versionMax: Self.version, name: name)
    var reader = BodyReader(body, name: name)
    partition = try TopicPartition(from: &reader)
    logStartOffset = Offset(try reader.number(Int64.self))
    checkpointOffset = Offset(try reader.number(Int64.self))
    let flags = try reader.number(UInt8.self)
    isClean = flags & Self.cleanFlag != 0
    keepsEpochFile = version >= 7 && flags & Self.unkeptFlag == 0
    let segmentsCount = try reader.count(bytesEach: 45)
    segments = []
    for _ in 0..<segmentsCount { segments.append(try Segment(from: &reader, version: version)) }
    epochs = try LeaderEpochHistory(from: &reader)
    producers =
      version >= 2
      ? try ProducerStates(from: &reader, version: version, endOffset: checkpointOffset) : ProducerStates()
    cleaned = version >= 3 ? try CleanedState(from: &reader, version: version) : CleanedState(start: logStartOffset)
    highWatermark = flags & Self.watermarkFlag != 0 ? Offset(try reader.number(Int64.self)) : logStartOffset
    try reader.finish()
    guard isPlausible else { throw reader.fault("its offsets do not fit together") }
  }

  init(
    partition: TopicPartition, logStartOffset: Offset, checkpointOffset: Offset, isClean: Bool,
    segments: [Segment], epochs: LeaderEpochHistory, producers: ProducerStates, cleaned: CleanedState,
    keepsEpochFile: Bool, highWatermark: Offset
  ) {
    self.partition = partition
    self.logStartOffset = logStartOffset
    self.checkpointOffset = checkpointOffset
    self.isClean = isClean
    self.segments = segments
    self.epochs = epochs
    self.producers = producers
    self.cleaned = cleaned
    self.keepsEpochFile = keepsEpochFile
    self.highWatermark = min(max(highWatermark, logStartOffset), checkpointOffset)
  }

  private var isPlausible: Bool {
    guard let first = segments.first, let last = segments.last, first.base >= .zero,
      checkpointOffset.rawValue < Int64.max - Int64(Int32.max)
    else { return false }
    return zip(segments, segments.dropFirst()).allSatisfy { $0.base < $1.base }
      && first.base <= logStartOffset && logStartOffset <= highWatermark && highWatermark <= checkpointOffset
      && last.base <= checkpointOffset && checkpointOffset - last.base <= Int64(Int32.max)
      && (last.sizeInBytes == 0 || last.base < checkpointOffset)
      && segments.allSatisfy { $0.sizeInBytes <= Int(Int32.max) }
      && cleaned.cleanedEnd >= .zero && cleaned.cleanedEnd <= cleaned.comparedEnd
      && cleaned.tombstonesRemovedEnd >= .zero && cleaned.tombstonesRemovedEnd <= cleaned.comparedEnd
      && cleaned.comparedEnd <= checkpointOffset && segments.allSatisfy { $0.id.cleaning <= cleaned.lastCleaning }
      && epochs.entries.allSatisfy {
        $0.startOffset >= .zero && $0.startOffset <= checkpointOffset && $0.epoch >= .zero
      }
  }
}

extension Manifest.Segment {
  fileprivate init(from reader: inout BodyReader, version: UInt16) throws(LogFailure) {
    let base = Offset(try reader.number(Int64.self))
    sizeInBytes = Int(try reader.number(UInt32.self))
    offsetIndexBytes = Int(try reader.number(UInt32.self))
    timeIndexBytes = Int(try reader.number(UInt32.self))
    createdAt = Timestamp(try reader.number(Int64.self))
    let hasNewest = try reader.number(UInt8.self) == 1
    let timestamp = Timestamp(try reader.number(Int64.self))
    let offset = Offset(try reader.number(Int64.self))
    newest = hasNewest ? TimestampedOffset(timestamp: timestamp, offset: offset) : nil
    id = SegmentID(base, cleaning: version >= 3 ? try reader.number(UInt32.self) : 0)
    guard version >= 4 else { return }
    let hasChecksums = try reader.number(UInt8.self) == 1
    let known = SegmentChecksums(
      records: try reader.number(UInt32.self), offsetIndex: try reader.number(UInt32.self),
      timeIndex: try reader.number(UInt32.self))
    checksums = hasChecksums ? known : nil
  }
}
