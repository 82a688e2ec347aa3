internal import Bytes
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

  private let lane: BrokerLane
  private var calls: BrokerCalls
  /// The request with which the others must agree.
  private var first: SmallRequest
  /// Nil if this broker leads.
  private var origin: SharedOrigin?
  private var records = SharedRecords()
  private var shares: [(call: Call, share: SharedRecords.Share)] = []
  private var spareResponse = NewswireV1.ProduceResponse(partitions: [NewswireV1.ProducedPartition()])
  private var arrived = Instant(0)
  /// Its number among the lane's awaited writes; nil once its calls have been answered.
  private var waitingNumber: Int?

  init(_ first: SmallRequest, _ calls: BrokerCalls, on lane: BrokerLane) {
    self.first = first
    self.calls = calls
    self.lane = lane
  }

  var place: TopicPartition { first.place }

  // MARK: Gathering

  func begin(with first: SmallRequest, from origin: SharedOrigin?, _ calls: BrokerCalls) {
    self.first = first
    self.origin = origin
    self.calls = calls
    records.begin()
    arrived = lane.loop.now
    waitingNumber = lane.await(self)
  }

  /// Returns true if a request for the same partition is to be added next.
  func admit(_ request: SmallRequest, from other: SharedOrigin?, _ calls: BrokerCalls) -> Bool {
    guard waitingNumber != nil, request.goes(with: first), calls === self.calls, records.hasRoom(for: request) else {
      return false
    }
    guard let other else { return origin == nil }
    return origin?.add(other, at: lane.loop.now) == true
  }

  func add(_ request: NewswireV1.ProduceRequest, bytesMax: Int, for call: Call, at now: Timestamp) {
    shares.append((call, records.add(request, bytesMax: bytesMax, at: now)))
  }

  /// Hands the batch to its partition, here or at another broker.
  func append() {
    let origin = origin.take()
    let memory = origin == nil ? lane.produceSpares.sharedBatchMemory : lane.produceSpares.batchMemory
    do throws(Refusal) {
      let (batch, header) = try records.finish(by: first.topic.configuration.codec, in: memory)
      if let origin { return forward(batch, header, from: origin) }
      let write = BatchesToAppend(batches: .one(batch), headers: .one(header), acks: first.acks, leaderEpoch: nil)
      calls.lanes.append(write, to: place, from: lane, for: self)
    } catch { appended(0, .failure(error)) }
  }

  private func forward(_ batch: ByteSlice, _ header: RecordBatchHeader, from origin: SharedOrigin) {
    let write = PartitionWrite(
      partition: place.partition, batches: .one(batch), headers: .one(header), recordCount: records.count)
    // Without acknowledgements, the callers never wait.
    let abandoned = first.acks == .none ? nil : watchCallers()
    let forwarding = ProduceForwarding(
      calls: calls, context: origin.context, callsBytes: shares.reduce(0) { $0 + $1.call.context.heldBytes },
      topic: first.topic, writes: [write], acks: first.acks, leaderEpoch: nil, writerEpoch: nil,
      deadline: origin.deadline, doubt: Latch(), stopping: lane.stopping, abandoned: abandoned)
    lane.forwarder.begin(forwarding, from: origin) { self.forwarded($0[0], wasAbandoned: abandoned?.isSet == true) }
  }

  /// A latch that is set once any of the calls has been cancelled.
  private func watchCallers() -> Latch {
    let latch = Latch(isSet: shares.contains { $0.call.isCancelled })
    let onCancel: (CallEnd) -> Void = { _ in latch.set() }
    for (call, _) in shares { call.onCancel = onCancel }
    return latch
  }

  // MARK: Answering

  private func forwarded(_ outcome: ProduceForwarding.Outcome, wasAbandoned: Bool) {
    guard waitingNumber != nil else { return }
    switch outcome {
    case .success(let (whole, node)): acknowledge(whole, trailers: calls.trailers(for: node))
    case .failure(let refusal) where refusal.reason.isCausedByContent: separate(after: refusal)
    case .failure(let refusal) where wasAbandoned && refusal.reason.comesBeforeAppending: separate(after: refusal)
    case .failure(let refusal): refuse(refusal)
    }
    finish()
  }

  /// Tells each call its part of the `whole` batch.
  private func acknowledge(_ whole: NewswireV1.ProducedPartition, trailers: Metadata) {
    let (calls, topic, acks) = (calls, first.topic, first.acks)
    calls.metrics.produceRequests.add(shares.count)
    // As a property, it would be copied for each reply.
    var response = NewswireV1.ProduceResponse()
    swap(&response, &spareResponse)
    defer { swap(&response, &spareResponse) }
    (response.topic, response.topicID) = (topic.name, topic.id)
    response.partitions[0] = whole
    let waited = lane.loop.now - arrived
    for (call, share) in shares {
      response.narrow(to: share, from: whole.baseOffset, acks, topic)
      calls.metrics.produceTime.observe(waited)
      call.reply(response, trailers: trailers)
    }
  }

  private func refuse(_ refusal: Refusal) {
    calls.metrics.produceRequests.add(shares.count)
    calls.metrics.produceRefusals.add(shares.count)
    for (call, _) in shares { calls.answer(call, .failure(refusal), by: calls.nodeName) }
  }

  /// Retries each call on its own, because nothing has been written, and their outcomes may differ: some may be
  /// forwarded to a new leader, or fit under a limit that has just been lowered. Cancelled calls are left out.
  private func separate(after refusal: Refusal) {
    guard let records = records.all() else { return refuse(refusal) }
    let left = GoogleProtobuf.Duration(timeLeft(until: deadline))
    for (call, share) in shares where first.acks == .none || !call.isCancelled {
      let request = NewswireV1.ProduceRequest(
        topicID: first.topic.id, partition: place.partition.rawValue, acks: first.acks.wire, timeout: left,
        correlationID: share.correlationID, records: RecordList(Array(records[share.records])))
      ProduceOperation.begin(request, for: .call(call), calls, on: lane)
    }
  }

  private func finish() {
    shares.removeAll(keepingCapacity: true)
    if let number = waitingNumber.take() { lane.stopAwaiting(number) }
  }
}

extension SharedBatch: AppendCaller, AwaitedProduce {
  var deadline: Instant { arrived + first.patience }

  func expire() {
    refuse(.unacknowledged(within: first.patience))
    finish()
  }

  func appended(_: Int, _ outcome: Result<ProduceAcknowledgement, Refusal>) {
    guard waitingNumber != nil else { return }
    switch outcome {
    case .success(let outcome):
      calls.metrics.recordsIn.add(records.count)
      var whole = NewswireV1.ProducedPartition(partition: place.partition.rawValue)
      whole.fill(outcome, for: first.acks)
      acknowledge(whole, trailers: calls.trailers)
    case .failure(let refusal) where refusal.reason.comesBeforeAppending || refusal.reason == .messageTooLarge:
      separate(after: refusal)
    case .failure(let refusal): refuse(refusal)
    }
    finish()
  }
}
