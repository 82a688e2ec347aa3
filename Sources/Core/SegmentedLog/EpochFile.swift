internal import Model
internal import RecordBatch

/// The file with a log's newest leader epochs. Every batch on disk agrees with it, because it is durable before the first
/// batch of an epoch is written.
///
/// Replicas are compared by their epochs, which a batch's checksum does not cover. Without this file, a flipped bit
/// after the checkpoint could make a batch that was never replicated pass for the one that has replaced it.
///
/// Only its first sector counts. That is overwritten in place, which is much cheaper than a checkpoint when thousands of
/// logs change leaders. The body, stored twice: count u32, for each entry epoch i32 and start offset i64, then zeros.
enum EpochFile {
  /// What a log knows of its file.
  enum State: Sendable {
    /// The log was last appended to by a program that did not keep one.
    case unkept
    /// A log needs none while it is in epoch 0.
    case absent
    case current
    /// It may name epochs that the log has lost, or may not be durable.
    case outdated
  }

  static let kind: UInt32 = 0x4e57_4c45
  static let version: UInt16 = 1
  static let byteCount = 512
  static let entriesMax = 19

  /// Encodes the newest entries of `history`.
  static func encode(_ history: LeaderEpochHistory) -> [UInt8] {
    var body: [UInt8] = []
    history.append(newest: entriesMax, to: &body)
    body += repeatElement(0, count: byteCount / 2 - SealedFile.headBytes - body.count)
    return SealedFile.sealTwice(kind: kind, version: version, body: body)
  }

  /// Nil if neither copy is intact, as after a power failure while the file was being created.
  static func decode(_ bytes: [UInt8]) -> LeaderEpochHistory? {
    let name = LogFile.epochs.name
    guard let file = try? SealedFile.openEither(bytes, kind: kind, versionMax: version, name: name) else { return nil }
    var reader = BodyReader(file.body, name: name)
    return try? LeaderEpochHistory(from: &reader)
  }

  /// The file's sector; nil if it has never been written.
  static func bytes(on storage: some LogStorage) throws(LogFailure) -> [UInt8]? {
    guard let size = try storage.size(of: .epochs), size > 0 else { return nil }
    return try storage.bytes(.epochs, at: 0, count: min(size, byteCount))
  }

  /// The epochs of the batches after the checkpoint of `manifest`, as far as they are known.
  static func epochs(after manifest: Manifest, on storage: some LogStorage) throws(LogFailure) -> LeaderEpochHistory {
    var epochs = LeaderEpochHistory()
    guard manifest.keepsEpochFile else { return epochs }
    if let bytes = try bytes(on: storage) { return decode(bytes) ?? epochs }
    if manifest.epochs.latest ?? .zero == .zero { epochs.append(.zero, at: .zero) }
    return epochs
  }
}

extension SegmentedLog {
  /// Notes that the next batch belongs to `epoch`, and has that made durable first unless it is already.
  mutating func enter(_ epoch: LeaderEpoch, into effects: inout [LogEffect]) {
    let recorded: LeaderEpoch? =
      switch epochFile {
      case .absent: .zero
      case .current: epochs.latest
      case .unkept, .outdated: nil
      }
    guard epoch != recorded else { return epochs.append(epoch, at: end.offset) }
    // What no longer fits into the file has to be in the manifest.
    let kept = epochs.entries.suffix(EpochFile.entriesMax - 1)
    if kept.startIndex > 0, kept[kept.startIndex].startOffset > checkpointRequested.offset {
      writeCheckpoint(into: &effects)
    }
    epochs.append(epoch, at: end.offset)
    writeEpochFile(into: &effects)
  }

  /// True if a batch has been written that needed the file.
  var needsEpochFile: Bool { epochFile != .unkept && epochs.epoch(at: writtenEnd.offset - 1) ?? .zero > .zero }

  mutating func writeEpochFile(into effects: inout [LogEffect]) {
    truncateStaleTail(into: &effects)
    epochFile = .current
    effects.append(.writeEpochs(bytes: EpochFile.encode(epochs)))
  }
}
