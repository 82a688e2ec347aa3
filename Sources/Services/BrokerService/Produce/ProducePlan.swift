internal import Bytes
internal import ClusterMetadata
internal import Compression
internal import Messages
internal import Model
internal import RecordBatch

/// One partition's part of a produce request: whole, validated batches.
struct PartitionWrite: Sendable {
  let partition: PartitionIndex
  let batches: SmallArray<ByteSlice>
  let headers: SmallArray<RecordBatchHeader>
  let recordCount: Int
  /// The positions of these records in the request; empty if it is all of them.
  var recordIndexes: [Int32] = []

  /// The producer that numbered all of the batches; nil unless there is exactly one.
  var producer: ProducerStamp? {
    guard isNumbered, let first = headers.first?.producer else { return nil }
    return headers.allSatisfy { $0.producer?.id == first.id && $0.producer?.epoch == first.epoch } ? first : nil
  }

  /// True if every batch has a sequence number from its producer. It can then be sent again without being written
  /// twice.
  var isNumbered: Bool { headers.allSatisfy { $0.producer.map { $0.baseSequence >= 0 } ?? false } }

  var sizeInBytes: Int { batches.reduce(0) { $0 + $1.count } }

  /// True if no batch names a producer.
  var isAnonymous: Bool { headers.allSatisfy { $0.producer == nil } }
}

/// Validates produce requests and splits them by partition.
enum ProducePlan {
  private static let recordsMax = 100_000
  private static let batchesMax = 10_000
  /// Compressed records of up to this many bytes are decompressed on the loop.
  private static let quickBytesMax = 16 << 10

  /// Validates `request` and adds its parts to `writes`, sorted by partition. `keyless` is the partition for records
  /// without a key. `allowance` bounds decompression. Batches built from plain records are allocated in `memory`.
  static func add(
    _ request: NewswireV1.ProduceRequest, to writes: inout [PartitionWrite], topic: ResolvedTopic, now: Timestamp,
    keyless: PartitionIndex, allowance: DecompressionBudget? = nil, memory: ChunkAllocator
  ) throws(Refusal) {
    if let batches = request.batches.slice, !batches.isEmpty {
      guard request.records.isEmpty else {
        throw Refusal(.invalidRequest, "both records and batches are given; choose one form", field: "records")
      }
      guard request.producer == nil else {
        throw Refusal(.invalidRequest, "batches name their producer themselves", field: "producer")
      }
      guard let partition = request.partition else {
        throw Refusal(.invalidRequest, "batches need a partition", field: "partition")
      }
      let allowance = allowance ?? .request(ofBytes: batches.count)
      writes.append(try write(batches, to: PartitionIndex(partition), topic.configuration, allowance))
    } else {
      try addRecords(of: request, to: &writes, topic, now, keyless, memory)
    }
  }

  /// The producer stamp requested for plain records.
  private static func stamp(_ state: NewswireV1.ProducerState) throws(Refusal) -> ProducerStamp {
    // Broker.AllocateProducer never returns 0, so a missing field is detected.
    guard state.producerID > 0 else {
      throw Refusal(.invalidRequest, "producer_id is \(state.producerID)", field: "producer.producer_id")
    }
    guard let epoch = Int16(exactly: state.producerEpoch), epoch >= 0 else {
      throw Refusal(.invalidRequest, "producer_epoch is \(state.producerEpoch)", field: "producer.producer_epoch")
    }
    guard state.baseSequence >= 0 else {
      throw Refusal(.invalidRequest, "base_sequence is \(state.baseSequence)", field: "producer.base_sequence")
    }
    return ProducerStamp(
      id: ProducerID(state.producerID), epoch: ProducerEpoch(epoch), baseSequence: state.baseSequence)
  }

  /// What planning a request takes.
  enum Effort {
    case little
    /// It would block an event loop for too long.
    case much
    /// Like `much`, and it may grow: compressed batches must be stored with another codec, or none.
    case repacking
  }

  static func effort(for request: NewswireV1.ProduceRequest, _ configuration: TopicConfiguration) -> Effort {
    guard let batches = request.batches.slice, !batches.isEmpty else {
      let isMuch =
        request.records.count > 1000
        || configuration.codec != .none && request.records.sizeMax > quickBytesMax
      return isMuch ? .much : .little
    }
    let isLarge = batches.count > quickBytesMax
    guard isLarge || configuration.compression != .producer else { return .little }
    return batches.withUnsafeBytes { bytes in
      var (sequence, effort) = (RecordBatchSequence(bytes), Effort.little)
      while let batch = try? sequence.next() {
        let codec = batch.header.attributes.codec
        let (isOpened, isPacked) = (codec != CompressionCodec.none, configuration.recompresses(codec))
        // Even a small batch can hold much to be compressed again.
        if isOpened, isPacked { return .repacking }
        if isLarge, isOpened || isPacked { effort = .much }
      }
      return effort
    }
  }

  // MARK: Batches

  private static func write(
    _ bytes: ByteSlice, to partition: PartitionIndex, _ configuration: TopicConfiguration,
    _ allowance: DecompressionBudget
  ) throws(Refusal) -> PartitionWrite {
    var headers = SmallArray<RecordBatchHeader>.none
    var batches = SmallArray<ByteSlice>.none
    var position = 0
    while let range = try nextBatch(of: bytes, at: position) {
      let index = headers.count
      guard index < batchesMax else {
        let error = RecordBatchError.tooManyBatches(batchesMax)
        throw Refusal(error.reason, "\(error)", field: "batches")
      }
      guard range.count <= configuration.messageBytesMax else {
        throw tooLarge("batch \(index) of the request has \(range.count) bytes", configuration)
      }
      position = range.upperBound
      var batch: (bytes: ByteSlice, header: RecordBatchHeader)
      do throws(RecordBatchError) {
        batch = try validated(bytes[range], configuration, allowance)
      } catch {
        guard !allowance.isUsedUp else {
          throw Refusal(
            .messageTooLarge, "the request's \(bytes.count) bytes decompress to far more: send fewer records at once",
            field: "batches")
        }
        throw Refusal(error.reason, "batch \(index) of the request: \(error)", field: "batches")
      }
      try check(batch.header, index)
      if configuration.recompresses(batch.header.attributes.codec) {
        batch = try recompressed(batch.bytes, index, configuration)
      }
      headers.append(batch.header)
      batches.append(batch.bytes)
    }
    return PartitionWrite(
      partition: partition, batches: batches, headers: headers,
      recordCount: headers.reduce(0) { $0 + Int($1.recordsCount) })
  }

  /// Validates a batch. Some of Kafka's clients rely on the broker to correct its greatest timestamp, which takes a copy.
  private static func validated(
    _ bytes: ByteSlice, _ configuration: TopicConfiguration, _ allowance: DecompressionBudget
  ) throws(RecordBatchError) -> (bytes: ByteSlice, header: RecordBatchHeader) {
    try bytes.withUnsafeBytes { raw throws(RecordBatchError) in
      let batch = try RecordBatchView(raw)
      do throws(RecordBatchError) {
        try batch.validate(
          decompressor: batch.header.attributes.codec == CompressionCodec.none ? nil : allowance.open,
          requiresKeys: configuration.cleanupPolicy.compacts)
        return (bytes, batch.header)
      } catch {
        // This is checked last, so all else is right.
        guard case .maxTimestampMismatch(_, let found) = error else { throw error }
        let copy = ByteSlice(try batch.stating(maxTimestamp: found))
        return (copy, try copy.withUnsafeBytes(RecordBatchHeader.init(decoding:)))
      }
    }
  }

  /// The range of the batch at `position`; nil at the end.
  private static func nextBatch(of bytes: ByteSlice, at position: Int) throws(Refusal) -> Range<Int>? {
    guard position < bytes.count else { return nil }
    do throws(RecordBatchError) {
      let count = try bytes.withUnsafeBytes { bytes throws(RecordBatchError) in
        try RecordBatchView(startOf: UnsafeRawBufferPointer(rebasing: bytes[position...])).bytes.count
      }
      return position..<position + count
    } catch {
      throw Refusal(error.reason, "\(error)", field: "batches")
    }
  }

  /// The batch, compressed again with the topic's codec.
  private static func recompressed(
    _ bytes: ByteSlice, _ index: Int, _ configuration: TopicConfiguration
  ) throws(Refusal) -> (bytes: ByteSlice, header: RecordBatchHeader) {
    // What stays uncompressed is refused before a bomb has been decompressed again, and copied.
    let isPlain = configuration.codec == .none
    let bytesMax = isPlain ? configuration.messageBytesMax : RecordBatchView.decompressedBytesMax
    let batch: [UInt8]
    do throws(RecordBatchError) {
      batch = try bytes.withUnsafeBytes { bytes throws(RecordBatchError) in
        try RecordBatchView(bytes).recompressed(
          by: configuration.codec, bytesMax: bytesMax, decompressor: decompressRecords, compressor: compressRecords)
      }
    } catch .decompressionFailed where isPlain {
      throw tooLarge(
        "batch \(index) of the request has over \(bytesMax) bytes with the topic's compression.type", configuration)
    } catch {
      throw Refusal(error.reason, "batch \(index) of the request: \(error)", field: "batches")
    }
    guard batch.count <= configuration.messageBytesMax else {
      throw tooLarge(
        "batch \(index) of the request has \(batch.count) bytes with the topic's compression.type", configuration)
    }
    guard let header = batch.withUnsafeBytes({ try? RecordBatchHeader(decoding: $0) }) else {
      throw Refusal(.internal, "batch \(index) of the request cannot be recompressed")
    }
    return (ByteSlice(batch), header)
  }

  /// Refuses batches with attributes that clients may not set.
  private static func check(_ header: RecordBatchHeader, _ index: Int) throws(Refusal) {
    let attributes = header.attributes
    guard !attributes.hasDeleteHorizon, attributes.timestampType == .createTime else {
      throw Refusal(
        .corruptRecordBatch, "batch \(index) of the request has attributes that only a broker sets", field: "batches")
    }
    // Batches of group shard owners have no sequence numbers. Their writer epoch alone decides whether they count.
    guard header.producer.map({ $0.baseSequence >= 0 || $0.id.writerEpoch != nil }) ?? true else {
      throw Refusal(
        .corruptRecordBatch, "batch \(index) of the request names a producer but no sequence number", field: "batches")
    }
  }

  static func tooLarge(_ what: String, _ configuration: TopicConfiguration) -> Refusal {
    Refusal(
      .messageTooLarge, "\(what), but max.message.bytes of the topic is \(configuration.messageBytesMax)",
      metadata: ["max_message_bytes": "\(configuration.messageBytesMax)"])
  }

  // MARK: Records

  private static func addRecords(
    of request: NewswireV1.ProduceRequest, to writes: inout [PartitionWrite], _ topic: ResolvedTopic, _ now: Timestamp,
    _ keyless: PartitionIndex, _ memory: ChunkAllocator
  ) throws(Refusal) {
    let records = request.records
    guard !records.isEmpty else {
      throw Refusal(.invalidRequest, "neither records nor batches are given", field: "records")
    }
    guard records.count <= recordsMax else {
      throw Refusal(
        .messageTooLarge, "\(records.count) records are given; at most \(recordsMax) are allowed", field: "records")
    }
    let producer = try request.producer.map { (state) throws(Refusal) in try stamp(state) }
    guard producer == nil || request.partition != nil else {
      throw Refusal(.invalidRequest, "a producer's sequence numbers belong to a partition: name it", field: "partition")
    }
    var maker = BatchMaker(topic.configuration, producer, at: now, memory: memory)
    try records.withEntries { (entries) throws(Refusal) in
      let named = request.partition.map { PartitionIndex($0) }
      if let only = named ?? topic.partition(ofAll: records, keyless: keyless) {
        return writes.append(try maker.write(entries, bytesMax: records.sizeMax, to: only))
      }
      let sorted = SortedRecords(entries, of: topic, keyless: keyless)
      try sorted.forEachPartition { (partition, entries) throws(Refusal) in
        var write = try maker.write(entries, bytesMax: entries.reduce(0) { $0 + $1.sizeMax }, to: partition)
        write.recordIndexes = entries.map { Int32($0.index) }
        writes.append(write)
      }
    }
  }
}

extension TopicConfiguration {
  /// The codec for batches that the broker builds itself.
  var codec: CompressionCodec {
    switch compression {
    case .producer, .uncompressed: .none
    case .gzip: .gzip
    case .snappy: .snappy
    case .lz4: .lz4
    case .zstd: .zstd
    }
  }

  /// True if batches compressed with `codec` have to be compressed again for this topic.
  fileprivate func recompresses(_ codec: CompressionCodec?) -> Bool {
    compression != .producer && codec != self.codec
  }
}
