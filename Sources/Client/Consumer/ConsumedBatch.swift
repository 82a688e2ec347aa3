internal import Bytes

/// Consecutive records from one partition, in their encoded form. Nothing is copied or decoded until it is accessed.
///
/// ```swift
/// for try await batch in consumer.batches("lines", from: .beginning) {
///   try batch.forEachRecord { record in total += record.value?.count ?? 0 }
/// }
/// ```
public struct ConsumedBatch: Sendable {
  /// The partition.
  public let partition: TopicPartition
  /// The offset of the first requested record. Earlier records in the bytes are skipped. After a start by time,
  /// it is that of the first record batch, whose older records are skipped too.
  public internal(set) var firstOffset: Int64
  /// The offset after the last of these records.
  public let nextOffset: Int64
  /// The end of the readable part of the partition when this batch was sent.
  public let highWatermark: Int64
  /// The epoch of the leader that served the batch.
  public let leaderEpoch: Int32
  /// If set, records before the first one with this timestamp or a later one are skipped too.
  let timestampMin: Int64?
  let bytes: ByteSlice
  let progress: PartitionProgress?

  /// The encoded size in bytes.
  public var byteCount: Int { bytes.count }

  /// Calls `body` for each record, in order. The record is valid only during the call.
  ///
  /// Throws `CORRUPT_RECORD_BATCH` if the bytes are damaged.
  public func forEachRecord(_ body: (borrowing LentRecord) throws -> Void) throws {
    var cursor = RecordCursor(self)
    while let record = try cursor.next() { try body(record) }
  }

  /// A copy of one of this batch's records, to keep it or to pass it to ``GroupConsumer/commit(through:)``.
  public func copy(of record: borrowing LentRecord) -> ConsumedRecord {
    ConsumedRecord(record, partition, progress, leaderEpoch)
  }

  /// Copies of all records.
  public var records: [ConsumedRecord] {
    get throws {
      var cursor = RecordCursor(self)
      var records: [ConsumedRecord] = []
      while let record = try cursor.next() { records.append(copy(of: record)) }
      return records
    }
  }

  /// Calls `body` with the encoded bytes: consecutive record batches in Kafka's format. The first one may start before
  /// `firstOffset`.
  public func withUnsafeBytes<R>(_ body: (UnsafeRawBufferPointer) throws -> R) rethrows -> R {
    try bytes.withUnsafeBytes(body)
  }
}

extension ConsumedRecord {
  init(
    _ record: borrowing LentRecord, _ partition: TopicPartition, _ progress: PartitionProgress?, _ leaderEpoch: Int32
  ) {
    self.init(
      topic: partition.topic, partition: partition.partition, offset: record.offset, timestamp: record.timestamp,
      key: record.key.map { Array($0) }, value: record.value.map { Array($0) }, headers: record.headers,
      ownership: Ownership(progress: progress, leaderEpoch: leaderEpoch))
  }
}
