internal import Bytes
internal import Compression
internal import Messages
internal import Model
internal import Observability
internal import Partition
internal import RecordBatch
internal import Runtime
internal import Transport

/// A batch with the records of several `Produce` calls, each of which is told where its own are. Belongs to the calls'
/// loop, and is reused once they are answered.
final class SharedBatch {
  typealias Call = UnaryCall<NewswireV1.ProduceResponse>

  /// What calls must have in common to share a batch.
  struct Terms {
    let calls: BrokerCalls
    let topic: CalledTopic
    let place: TopicPartition
    let acks: Acks
    /// Nil if this broker leads.
    var origin: SharedOrigin?
  }

  /// A call's part of the batch.
  private struct Share {
    let call: Call
    let correlationID: Int64
    /// The positions of its records in the batch.
    let records: Range<Int>
    let maxTimestamp: Timestamp
  }

  private let lane: BrokerLane
  private var terms: Terms
  private var shares: [Share] = []
  private var writer = RecordBatchWriter()
  /// The batch, and room to spare.
  private var bytes: [UInt8] = []
  private var spareResponse = NewswireV1.ProduceResponse(partitions: [NewswireV1.ProducedPartition()])
  private var arrived = Instant(0)
  /// Its number among the lane's awaited writes; nil once its calls have been answered.
  private var waitingNumber: Int?

  init(_ terms: Terms, on lane: BrokerLane) {
    self.terms = terms
    self.lane = lane
  }

  var place: TopicPartition { terms.place }

  // MARK: Gathering

  func begin(_ terms: Terms) {
    self.terms = terms
    writer = RecordBatchWriter()
    arrived = lane.loop.now
    waitingNumber = lane.await(self)
  }

  /// Returns true if this many bytes of records for the same partition are to be added next.
  func admit(_ count: Int, on other: Terms) -> Bool {
    guard other.acks == terms.acks, other.calls === terms.calls,
      writer.sizeInBytes - RecordBatchHeader.byteCount + count <= terms.topic.sharedBytesMax
    else { return false }
    guard let origin = other.origin else { return terms.origin == nil }
    return terms.origin?.add(origin, at: lane.loop.now) == true
  }

  /// Adds the request's records, which take at most `count` bytes.
  func add(_ request: NewswireV1.ProduceRequest, bytes count: Int, for call: Call, at now: Timestamp) {
    let missing = writer.sizeInBytes + count - bytes.count
    if missing > 0 { bytes.append(contentsOf: repeatElement(0, count: missing)) }
    let first = Int(writer.recordsCount)
    var newest = Timestamp(.min)
    bytes.withUnsafeMutableBytes { memory in
      for record in request.records {
        let fits = writer.append(record, at: now, to: memory)
        precondition(fits, "a record is larger than its upper bound")
        newest = max(newest, record.timestamp(arrivingAt: now))
      }
    }
    shares.append(
      Share(
        call: call, correlationID: request.correlationID, records: first..<Int(writer.recordsCount),
        maxTimestamp: newest))
  }

  /// Hands the batch to its partition, here or at another broker.
  func append() {
    var header = bytes.withUnsafeMutableBytes { writer.finish($0) }
    var batch = bytes
    if terms.topic.configuration.codec != .none {
      do { (batch, header) = try compressed() } catch {
        return appended(0, .failure(Refusal(.internal, "cannot build a batch from the records: \(error)")))
      }
    }
    let count = header.sizeInBytes
    let memory = terms.origin == nil ? lane.produceSpares.sharedBatchMemory : lane.produceSpares.batchMemory
    let (storage, offset) = memory.room(for: count)
    (storage.base + offset).copyMemory(from: batch, byteCount: count)
    let slice = ByteSlice(storage, offset: offset, count: count)
    if let origin = terms.origin.take() { return forward(slice, header, from: origin) }
    let write = BatchesToAppend(batches: .one(slice), headers: .one(header), acks: terms.acks, leaderEpoch: nil)
    terms.calls.lanes.append(write, to: place, from: lane, for: self)
  }

  private func forward(_ batch: ByteSlice, _ header: RecordBatchHeader, from origin: SharedOrigin) {
    let write = PartitionWrite(
      partition: place.partition, batches: .one(batch), headers: .one(header), recordCount: Int(writer.recordsCount))
    let forwarding = ProduceForwarding(
      calls: terms.calls, context: origin.context, topic: terms.topic, writes: [write], acks: terms.acks,
      leaderEpoch: nil, writerEpoch: nil, deadline: origin.deadline, doubt: Latch(), stopping: lane.stopping)
    FirstAttempt.begin(forwarding, on: lane) { self.forwarded($0[0]) }
  }

  /// The finished batch in the topic's codec.
  private func compressed() throws -> ([UInt8], RecordBatchHeader) {
    let batch = try bytes.withUnsafeBytes {
      try RecordBatchView(startOf: $0).recompressed(
        by: terms.topic.configuration.codec, decompressor: nil, compressor: compressRecords)
    }
    return (batch, try batch.withUnsafeBytes { try RecordBatchHeader(decoding: $0) })
  }

  // MARK: Answering

  private func forwarded(_ outcome: ProduceForwarding.Outcome) {
    guard waitingNumber != nil else { return }
    switch outcome {
    case .success(let (whole, node)): acknowledge(whole, trailers: terms.calls.trailers(for: node))
    case .failure(let refusal) where refusal.reason.isOfContent: separate(after: refusal)
    case .failure(let refusal): refuse(refusal)
    }
    finish()
  }

  /// Tells each call its part of the `whole` batch.
  private func acknowledge(_ whole: NewswireV1.ProducedPartition, trailers: Metadata) {
    let (calls, topic) = (terms.calls, terms.topic)
    calls.metrics.produceRequests.add(shares.count)
    // As a property, it would be copied for each reply.
    var response = NewswireV1.ProduceResponse()
    swap(&response, &spareResponse)
    defer { swap(&response, &spareResponse) }
    (response.topic, response.topicID) = (topic.name, topic.id)
    response.partitions[0] = whole
    let (base, waited) = (whole.baseOffset, lane.loop.now - arrived)
    let tellsOwnTime = terms.acks != .none && topic.configuration.timestampType == .createTime
    for share in shares {
      response.correlationID = share.correlationID
      response.partitions[0].recordCount = Int32(share.records.count)
      if terms.acks != .none { response.partitions[0].baseOffset = base &+ Int64(share.records.lowerBound) }
      if tellsOwnTime { response.partitions[0].timestampMs = share.maxTimestamp.rawValue }
      calls.metrics.produceTime.observe(waited)
      share.call.trailers = trailers
      share.call.reply(response)
    }
  }

  private func refuse(_ refusal: Refusal) {
    let calls = terms.calls
    calls.metrics.produceRequests.add(shares.count)
    calls.metrics.produceRefusals.add(shares.count)
    for share in shares { calls.answer(share.call, .failure(refusal), by: calls.nodeName) }
  }

  /// Lets each call try on its own, because nothing has been written, and they may fare differently: some may be
  /// forwarded to a new leader, or fit under a limit that has just been lowered.
  private func separate(after refusal: Refusal) {
    var records: [NewswireV1.Record] = []
    try? bytes.withUnsafeBytes { bytes in
      let batch = try RecordBatchView(startOf: bytes)
      try batch.forEachRecord(decompressor: nil) { records.append(NewswireV1.Record($0, of: batch.header, in: $1)) }
    }
    guard records.count == writer.recordsCount else { return refuse(refusal) }
    for share in shares {
      let request = NewswireV1.ProduceRequest(
        topicID: terms.topic.id, partition: place.partition.rawValue, acks: terms.acks.wire,
        correlationID: share.correlationID, records: Array(records[share.records]))
      ProduceOperation.begin(request, for: .call(share.call), terms.calls, on: lane)
    }
  }

  private func finish() {
    shares.removeAll(keepingCapacity: true)
    if let number = waitingNumber.take() { lane.stopAwaiting(number) }
  }
}

extension SharedBatch: AppendCaller, AwaitedProduce {
  var deadline: Instant { arrived + ProduceOperation.timeoutMax }

  func expire() {
    refuse(.unacknowledged(within: ProduceOperation.timeoutMax))
    finish()
  }

  func appended(_: Int, _ outcome: Result<ProduceAcknowledgement, Refusal>) {
    guard waitingNumber != nil else { return }
    switch outcome {
    case .success(let outcome):
      var whole = NewswireV1.ProducedPartition(partition: place.partition.rawValue)
      if terms.acks != .none { whole.fill(outcome) }
      terms.calls.metrics.recordsIn.add(Int(writer.recordsCount))
      acknowledge(whole, trailers: terms.calls.trailers)
    case .failure(let refusal) where refusal.reason.comesBeforeAppending || refusal.reason == .messageTooLarge:
      separate(after: refusal)
    case .failure(let refusal): refuse(refusal)
    }
    finish()
  }
}

extension CalledTopic {
  /// The maximum size of the records in a shared batch. It is small enough to be kept in memory for readers.
  var sharedBytesMax: Int { min(16 << 10, configuration.plainBatchBytesMax) - RecordBatchHeader.byteCount }
}
