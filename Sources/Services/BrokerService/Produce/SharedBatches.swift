internal import Bytes
internal import Messages
internal import Model
internal import Partition
internal import RecordBatch
internal import Runtime
internal import Transport

/// Puts the records of small `Produce` calls that arrive in the same tick into one batch for each partition. Belongs to
/// a lane's loop.
///
/// Many plain clients send one record a call. With a batch each, such a record would bring a header of 61 bytes, and
/// cost a decision, a disk operation and a checksum on every replica and in every reader. No call waits for others: a
/// batch is appended when the tick ends, or forwarded if another broker leads.
///
/// A call takes part only if nothing speaks against its records, so that it cannot make the others fail. All other
/// calls are left to `ProduceOperation`, which knows what to tell them.
final class SharedBatches: DeferredWork {
  private static let requestBytesMax = 4 << 10
  /// How far a timestamp may be ahead of the clock, in milliseconds; far less than a partition accepts.
  private static let timestampAheadMax: Int64 = 60_000

  /// The batches of this tick, oldest first.
  private var gathered: [SharedBatch] = []
  /// The last of them for each partition.
  private var latest: [TopicPartition: SharedBatch] = [:]
  /// When the tick's first call arrived.
  private var now = Timestamp(0)

  /// Adds the request's records to a batch, which will answer the call. Returns false if the request is not fit for that.
  func add(
    _ request: NewswireV1.ProduceRequest, _ call: SharedBatch.Call, _ calls: BrokerCalls, on lane: BrokerLane
  ) -> Bool {
    guard request.isPlain, !lane.isStopping, let acks = Acks(request.acks),
      let topic = try? lane.topic(called: request.topic, id: request.topicID), !topic.isInternal
    else { return false }
    if gathered.isEmpty { now = wallClock() }
    guard let bytes = size(of: request.records, in: topic) else { return false }
    let turn = request.hasKeyless ? lane.keylessTurns.turn(for: bytes, in: topic, at: lane.loop.now) : nil
    guard let partition = partition(of: request, topic, keyless: turn?.partition),
      let leader = topic.leader(of: partition)
    else { return false }
    var terms = SharedBatch.Terms(calls: calls, topic: topic, place: topic.place(partition), acks: acks)
    if leader != calls.id {
      guard let origin = SharedOrigin(call.context, at: lane.loop.now) else { return false }
      terms.origin = origin
    }
    if let turn { lane.keylessTurns.take(turn, in: topic) }
    batch(for: bytes, terms, on: lane).add(request, bytes: bytes, for: call, at: now)
    return true
  }

  /// An upper bound for the size of the records; nil if they are too large or might be refused.
  private func size(of records: [NewswireV1.Record], in topic: CalledTopic) -> Int? {
    let bytesMax = min(Self.requestBytesMax, topic.sharedBytesMax)
    var bytes = 0
    for index in records.indices {
      bytes += records[index].sizeMax
      guard bytes <= bytesMax, 0...now.rawValue + Self.timestampAheadMax ~= records[index].timestampMs,
        records[index].key != nil || !topic.configuration.cleanupPolicy.compacts
      else { return nil }
    }
    return bytes
  }

  /// The partition of all the records; nil if it does not exist, or they go to several.
  private func partition(
    of request: NewswireV1.ProduceRequest, _ topic: CalledTopic, keyless: PartitionIndex?
  ) -> PartitionIndex? {
    if let partition = request.partition {
      return (0..<topic.partitionCount).contains(Int(partition)) ? PartitionIndex(partition) : nil
    }
    return topic.partition(ofAll: request.records, keyless: keyless ?? PartitionIndex(0))
  }

  private func batch(for bytes: Int, _ terms: SharedBatch.Terms, on lane: BrokerLane) -> SharedBatch {
    if let batch = latest[terms.place], batch.admit(bytes, on: terms) { return batch }
    if gathered.isEmpty { lane.loop.finishLater(self) }
    let spares = lane.produceSpares
    let batch = spares.sharedBatches.take(or: SharedBatch(terms, on: lane))
    batch.begin(terms)
    gathered.append(batch)
    latest[terms.place] = batch
    return batch
  }

  func finishDeferred() { appendAll() }

  /// Appends the batches gathered so far.
  func appendAll() {
    for batch in gathered { latest[batch.place] = nil }
    for batch in gathered { batch.append() }
    gathered.removeAll(keepingCapacity: true)
  }
}

extension NewswireV1.ProduceRequest {
  /// True if it has plain records, and asks for nothing that concerns a whole batch.
  fileprivate var isPlain: Bool {
    !records.isEmpty && batches.count == 0 && producer == nil && leaderEpoch == nil && writerEpoch == nil
      && timeout == nil && transactionalID.isEmpty
  }
}
