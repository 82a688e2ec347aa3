internal import Bytes
internal import Compression
internal import Messages
internal import Model
internal import Partition
internal import RecordBatch

/// Builds one batch from the records of several small requests. Keeps its memory for the next batch.
struct SharedRecords {
  typealias Batch = (bytes: ByteSlice, header: RecordBatchHeader)

  /// A request's part of the batch.
  struct Share {
    let correlationID: Int64
    /// The positions of its records in the batch.
    let records: Range<Int>
    let maxTimestamp: Timestamp
  }

  private var writer = RecordBatchWriter()
  /// The batch, and room to spare.
  private var bytes: [UInt8] = []

  var count: Int { Int(writer.recordsCount) }

  mutating func begin() { writer = RecordBatchWriter() }

  func hasRoom(for request: SmallRequest) -> Bool {
    writer.sizeInBytes - RecordBatchHeader.byteCount + request.bytes <= request.topic.sharedBytesMax
  }

  /// Adds the request's records, which take at most `bytesMax`.
  mutating func add(_ request: NewswireV1.ProduceRequest, bytesMax: Int, at now: Timestamp) -> Share {
    let missing = writer.sizeInBytes + bytesMax - bytes.count
    if missing > 0 { bytes.append(contentsOf: repeatElement(0, count: missing)) }
    let first = count
    var newest = Timestamp(.min)
    bytes.withUnsafeMutableBytes { memory in
      request.records.withEntries { entries in
        for record in entries {
          let fits = writer.append(record, at: now, to: memory)
          precondition(fits, "a record is larger than its upper bound")
          newest = max(newest, record.timestamp(arrivingAt: now))
        }
      }
    }
    return Share(correlationID: request.correlationID, records: first..<count, maxTimestamp: newest)
  }

  /// Closes the batch, and returns a copy of it in `memory`.
  mutating func finish(in memory: ChunkAllocator) -> Batch {
    let header = bytes.withUnsafeMutableBytes { writer.finish($0) }
    return Self.copy(bytes, header, to: memory)
  }

  /// Like `finish(in:)`, but the copy is compressed with `codec`.
  mutating func finish(by codec: CompressionCodec, in memory: ChunkAllocator) throws(Refusal) -> Batch {
    guard codec != .none else { return finish(in: memory) }
    do {
      let batch = try bytes.withUnsafeMutableBytes { bytes in
        _ = writer.finish(bytes)
        return try RecordBatchView(startOf: UnsafeRawBufferPointer(bytes))
          .recompressed(by: codec, decompressor: nil, compressor: compressRecords)
      }
      return Self.copy(batch, try batch.withUnsafeBytes { try RecordBatchHeader(decoding: $0) }, to: memory)
    } catch {
      // The broker has built the batch itself, so nothing else that is wrong with it is the client's fault.
      let isOutOfMemory = error as? RecordBatchError == .outOfMemory(codec)
      throw Refusal(isOutOfMemory ? .resourceExhausted : .internal, "cannot build a batch from the records: \(error)")
    }
  }

  private static func copy(_ batch: [UInt8], _ header: RecordBatchHeader, to memory: ChunkAllocator) -> Batch {
    let (storage, offset) = memory.room(for: header.sizeInBytes)
    (storage.base + offset).copyMemory(from: batch, byteCount: header.sizeInBytes)
    return (ByteSlice(storage, offset: offset, count: header.sizeInBytes), header)
  }

  /// The records of the closed batch, as they were given; nil if it cannot be read.
  func all() -> [NewswireV1.Record]? {
    try? bytes.withUnsafeBytes { bytes in
      let batch = try RecordBatchView(startOf: bytes)
      var records: [NewswireV1.Record] = []
      try batch.forEachRecord(decompressor: nil) { records.append(NewswireV1.Record($0, of: batch.header, in: $1)) }
      return records
    }
  }
}

extension NewswireV1.ProduceResponse {
  /// Turns the response for a whole batch, which begins at `baseOffset`, into that for one share.
  mutating func narrow(to share: SharedRecords.Share, from baseOffset: Int64, _ acks: Acks, _ topic: ResolvedTopic) {
    correlationID = share.correlationID
    partitions[0].recordCount = Int32(share.records.count)
    guard acks != .none else { return }
    partitions[0].baseOffset = baseOffset &+ Int64(share.records.lowerBound)
    if topic.configuration.timestampType == .createTime { partitions[0].timestampMs = share.maxTimestamp.rawValue }
  }
}
