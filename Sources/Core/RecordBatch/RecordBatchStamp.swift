public import Model

/// Updates the header fields that the leader sets when it appends a batch. All are in the first 61 bytes.
public enum RecordBatchStamp {
  /// Sets the base offset and leader epoch. The checksum does not cover these fields.
  public static func stamp(
    _ head: UnsafeMutableRawBufferPointer, baseOffset: Offset, leaderEpoch: LeaderEpoch
  ) {
    precondition(head.count >= RecordBatchHeader.byteCount, "no batch header")
    head.storeBigEndian(baseOffset.rawValue, at: 0)
    head.storeBigEndian(leaderEpoch.rawValue, at: RecordBatchHeader.leaderEpochBytes.lowerBound)
  }

  /// Replaces the producer stamp of a complete batch and updates its checksum.
  public static func stampProducer(_ batch: UnsafeMutableRawBufferPointer, _ producer: ProducerStamp) {
    precondition(batch.count >= RecordBatchHeader.byteCount, "no batch header")
    batch.storeBigEndian(producer.id.rawValue, at: 43)
    batch.storeBigEndian(producer.epoch.rawValue, at: 51)
    batch.storeBigEndian(producer.baseSequence, at: 53)
    let checksum = CRC32C.checksum(of: UnsafeRawBufferPointer(rebasing: batch[RecordBatchHeader.checkedFrom...]))
    batch.storeBigEndian(checksum, at: 17)
  }

  /// Sets the timestamp of all records to the leader's time `timestamp` and updates the checksum.
  ///
  /// `head` is the batch's first 61 bytes, `rest` everything after them.
  public static func stampLogAppendTime(
    _ head: UnsafeMutableRawBufferPointer, rest: UnsafeRawBufferPointer, timestamp: Timestamp
  ) {
    precondition(head.count == RecordBatchHeader.byteCount, "not exactly a batch header")
    var attributes = UnsafeRawBufferPointer(head).bigEndian(Int16.self, at: 21)
    attributes |= Int16(TimestampType.logAppendTime.rawValue) << 3
    head.storeBigEndian(attributes, at: 21)
    head.storeBigEndian(timestamp.rawValue, at: 35)
    var checksum = CRC32C()
    checksum.update(UnsafeRawBufferPointer(rebasing: head[RecordBatchHeader.checkedFrom...]))
    checksum.update(rest)
    head.storeBigEndian(checksum.value, at: 17)
  }
}
