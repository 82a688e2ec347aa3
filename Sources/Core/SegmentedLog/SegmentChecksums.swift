internal import Model
internal import RecordBatch

/// The checksums of a segment's three files. Stored in the manifest and verified when the files are scrubbed.
///
/// They are updated with every append, without reading the files. After a truncation they are unknown.
public struct SegmentChecksums: Hashable, Sendable {
  /// CRC-32C over each batch's offset, size, leader epoch and own checksum, which covers the rest. So every byte of the
  /// segment is covered, and no batch can replace another unnoticed.
  var records: UInt32 = 0
  /// The CRC-32C of the offset index.
  var offsetIndex: UInt32 = 0
  /// The CRC-32C of the time index.
  var timeIndex: UInt32 = 0

  /// Adds a batch, as stored in the log.
  mutating func add(_ batch: RecordBatchHeader, at offset: Int64, leaderEpoch: Int32) {
    Self.add(batch, at: offset, leaderEpoch: leaderEpoch, to: &records)
  }

  /// Adds a batch to a checksum of records only.
  static func add(_ batch: RecordBatchHeader, at offset: Int64, leaderEpoch: Int32, to sum: inout UInt32) {
    let place = UInt64(truncatingIfNeeded: batch.sizeInBytes) << 32 | UInt64(UInt32(bitPattern: leaderEpoch))
    let words = (UInt64(bitPattern: offset).bigEndian, place.bigEndian, batch.checksum.bigEndian)
    withUnsafeBytes(of: words) { bytes in
      sum = CRC32C.checksum(of: bytes.part(0..<20), continuing: sum)
    }
  }

  /// Adds index entries.
  mutating func add(offsetEntries: [UInt8], timeEntries: [UInt8]) {
    offsetIndex = offsetEntries.withUnsafeBytes { CRC32C.checksum(of: $0, continuing: offsetIndex) }
    timeIndex = timeEntries.withUnsafeBytes { CRC32C.checksum(of: $0, continuing: timeIndex) }
  }
}
