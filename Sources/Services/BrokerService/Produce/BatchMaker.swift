internal import Bytes
internal import Compression
internal import Messages
internal import Model
internal import RecordBatch

/// Builds batches from a request's plain records, directly in the memory that will be written to disk.
struct BatchMaker {
  private let configuration: TopicConfiguration
  private let now: Timestamp
  private let memory: ChunkAllocator
  private var producer: ProducerStamp?
  /// An upper bound for the size of the records still to come.
  private var bytesLeft = 0
  private var writer = RecordBatchWriter()
  /// True if the batch's first record has a timestamp of its own.
  private var beginsWithOwnTime = false
  /// How much larger the batch might be with another arrival time. A retry must split at the same records.
  private var slackBytes = 0
  private var room: (storage: ByteStorage, offset: Int, count: Int)?
  /// The room for batches that are going to be compressed. In `memory`, they would stay for as long as the results.
  private var scratch: ByteStorage?
  private var batches = SmallArray<ByteSlice>.none
  private var headers = SmallArray<RecordBatchHeader>.none

  init(_ configuration: TopicConfiguration, _ producer: ProducerStamp?, at now: Timestamp, memory: ChunkAllocator) {
    self.configuration = configuration
    self.producer = producer
    self.now = now
    self.memory = memory
  }

  /// Builds the batches of one partition. `bytesMax` is the sum of `sizeMax` over the records.
  mutating func write(
    _ records: some Sequence<RecordList.Entry>, bytesMax: Int, to partition: PartitionIndex
  ) throws(Refusal) -> PartitionWrite {
    bytesLeft = bytesMax
    for record in records { try add(record) }
    try finish()
    let count = headers.reduce(0) { $0 + Int($1.recordsCount) }
    return PartitionWrite(
      partition: partition, batches: exchange(&batches, with: .none), headers: exchange(&headers, with: .none),
      recordCount: count)
  }

  private mutating func add(_ record: RecordList.Entry) throws(Refusal) {
    let index = record.index
    guard record.timestampMs >= 0 else {
      throw Refusal(
        .invalidRequest, "record \(index) has the negative timestamp \(record.timestampMs)", field: "records")
    }
    guard record.key != nil || !configuration.cleanupPolicy.compacts else {
      throw Refusal(
        .invalidRequest, "record \(index) has no key, but the topic is compacted by key",
        field: "records")
    }
    guard record.headers.count <= TopicConfiguration.headersMax else {
      throw Refusal(
        .messageTooLarge,
        "record \(index) has \(record.headers.count) headers; at most \(TopicConfiguration.headersMax) are allowed",
        field: "records")
    }
    let size = record.sizeMax
    if !writer.isEmpty, writer.sizeInBytes + slackBytes + size > configuration.plainBatchBytesMax { try finish() }
    let hasOwnTime = record.timestampMs != 0
    if writer.isEmpty { (beginsWithOwnTime, slackBytes) = (hasOwnTime, 0) }
    let endMax = writer.sizeInBytes + size
    let target = target(size)
    bytesLeft -= size
    guard writer.append(record, at: now, to: target) else {
      throw Refusal(.internal, "record \(index) of the request does not fit into a batch")
    }
    if hasOwnTime != beginsWithOwnTime { slackBytes += endMax - writer.sizeInBytes }
    guard writer.sizeInBytes <= configuration.messageBytesMax else {
      throw ProducePlan.tooLarge(
        "record \(index) of the request takes \(writer.sizeInBytes) bytes as a batch", configuration)
    }
  }

  /// The memory of the current batch. Begins a new batch if there is none.
  private mutating func target(_ size: Int) -> UnsafeMutableRawBufferPointer {
    if let room { return UnsafeMutableRawBufferPointer(start: room.storage.base + room.offset, count: room.count) }
    let count = RecordBatchHeader.byteCount + max(size, min(bytesLeft, configuration.messageBytesMax))
    let (storage, offset) = configuration.codec == .none ? memory.room(for: count) : (scratch(for: count), 0)
    room = (storage, offset, count)
    return UnsafeMutableRawBufferPointer(start: storage.base + offset, count: count)
  }

  private mutating func scratch(for count: Int) -> ByteStorage {
    if let scratch, scratch.capacity >= count { return scratch }
    let larger = ByteStorage(capacity: count)
    scratch = larger
    return larger
  }

  /// Closes the current batch.
  private mutating func finish() throws(Refusal) {
    guard let room else { return }
    let batch = UnsafeMutableRawBufferPointer(start: room.storage.base + room.offset, count: room.count)
    if configuration.codec == .none {
      headers.append(writer.finish(batch, producer: producer))
      batches.append(ByteSlice(room.storage, offset: room.offset, count: writer.sizeInBytes))
    } else {
      try compress(UnsafeRawBufferPointer(rebasing: batch[RecordBatchHeader.byteCount..<writer.sizeInBytes]))
    }
    producer = producer?.advanced(by: writer.recordsCount)
    writer = RecordBatchWriter()
    self.room = nil
  }

  private mutating func compress(_ records: UnsafeRawBufferPointer) throws(Refusal) {
    let block: [UInt8]
    do throws(RecordBatchError) {
      block = try compressRecords(configuration.codec, records)
    } catch {
      throw Refusal(error.reason, "cannot build a batch from the records: \(error)")
    }
    let count = RecordBatchHeader.byteCount + block.count
    guard count <= Int(Int32.max) else {
      throw Refusal(.internal, "cannot build a batch from the records: they have \(count) bytes compressed")
    }
    let (storage, offset) = memory.room(for: count)
    let batch = UnsafeMutableRawBufferPointer(start: storage.base + offset, count: count)
    UnsafeMutableRawBufferPointer(rebasing: batch[RecordBatchHeader.byteCount...]).copyBytes(from: block)
    headers.append(writer.finish(batch, codec: configuration.codec, sizeInBytes: count, producer: producer))
    batches.append(ByteSlice(storage, offset: offset, count: count))
  }
}

extension TopicConfiguration {
  /// The size at which a batch is closed. Compression makes incompressible records slightly larger.
  var plainBatchBytesMax: Int { codec == .none ? messageBytesMax : messageBytesMax - messageBytesMax / 64 - 64 }
}

extension RecordBatchWriter {
  /// Appends a record of a request that has arrived at `now`. Returns false and changes nothing if it does not fit.
  mutating func append(_ record: RecordList.Entry, at now: Timestamp, to memory: UnsafeMutableRawBufferPointer) -> Bool
  {
    let timestamp = record.timestamp(arrivingAt: now)
    func append(with headers: UnsafeBufferPointer<LentHeader>) -> Bool {
      self.append(key: record.key, value: record.value, lentHeaders: headers, timestamp: timestamp, to: memory)
    }
    guard record.headers.count > 0 else { return append(with: .init(start: nil, count: 0)) }
    return withUnsafeTemporaryAllocation(of: LentHeader.self, capacity: record.headers.count) { headers in
      let count = headers.initialize(from: record.headers).index
      return append(with: .init(rebasing: headers[..<count]))
    }
  }
}

extension NewswireV1.Record {
  /// Converts a batch's record back to the form that a producer sends.
  init(_ record: RecordView, of batch: RecordBatchHeader, in block: UnsafeRawBufferPointer) {
    func bytes(_ range: Range<Int>) -> [UInt8] { Array(block[range]) }
    self.init(
      timestampMs: record.timestamp(in: batch).rawValue, key: record.key.map(bytes), value: record.value.map(bytes),
      headers: record.headers(in: block).map {
        NewswireV1.Header(key: String(decoding: block[$0.key], as: UTF8.self), value: $0.value.map(bytes))
      })
  }
}

extension RecordList.Entry {
  /// An upper bound for the record's size in a batch.
  var sizeMax: Int {
    RecordBatchBuilder.sizeMax(recordsCount: 1, headersCount: headers.count, contentBytes: contentBytes)
  }

  /// The record's own timestamp, or `now` if it has none.
  func timestamp(arrivingAt now: Timestamp) -> Timestamp { timestampMs == 0 ? now : Timestamp(timestampMs) }
}

extension RecordList {
  /// An upper bound for the records' size in a batch.
  var sizeMax: Int {
    RecordBatchBuilder.sizeMax(recordsCount: count, headersCount: headersCount, contentBytes: contentBytes)
  }
}
