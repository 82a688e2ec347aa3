internal import Bytes
internal import Messages
internal import Model
internal import Partition
internal import RecordBatch
internal import Runtime

/// A produce request whose records may share a batch with those of others, and where they go.
///
/// Many plain clients send one record a request. With a batch each, such a record would bring a header of 61 bytes, and
/// cost a decision, a disk operation and a checksum on every replica and in every reader.
///
/// A request takes part only if its records are certain to be valid, so it cannot make the others fail. All other
/// requests are left to `ProduceOperation`, which knows what to tell them.
struct SmallRequest {
  private static let bytesMax = 4 << 10
  /// How far a timestamp may be ahead of the clock, in milliseconds; far less than a partition accepts.
  private static let timestampAheadMax: Int64 = 60_000

  let topic: ResolvedTopic
  let place: TopicPartition
  let leader: BrokerID
  let acks: Acks
  /// How long the caller wants to wait for the replicas.
  let patience: Duration
  /// An upper bound for the size of the records.
  let bytes: Int
  private let turn: KeylessPartitioner.Turn?

  /// Nil if the request is not fit to share a batch.
  init?(_ request: borrowing NewswireV1.ProduceRequest, on lane: borrowing BrokerLane, at now: Timestamp) {
    guard request.isPlain, !lane.isStopping, let acks = Acks(request.acks), let patience = request.patience,
      let topic = try? lane.topic(called: request.topic, id: request.topicID), !topic.isInternal,
      let bytes = Self.size(of: request.records, in: topic, at: now)
    else { return nil }
    turn = request.hasKeyless ? lane.keylessPartitioner.turn(for: bytes, in: topic, at: lane.loop.now) : nil
    guard let partition = Self.partition(of: request, topic, keyless: turn?.partition),
      let leader = topic.leader(of: partition)
    else { return nil }
    (self.topic, self.leader, self.acks, self.patience, self.bytes) = (topic, leader, acks, patience, bytes)
    place = topic.place(partition)
  }

  /// True if both have equal acks and timeout.
  func goes(with other: SmallRequest) -> Bool { acks == other.acks && patience == other.patience }

  /// Call it once the records have joined a batch. If some have no key, they count towards their partition's turn.
  func takeTurn(on lane: BrokerLane) { if let turn { lane.keylessPartitioner.take(turn, in: topic) } }

  /// An upper bound for the size of the records; nil if they are too large or might be refused.
  private static func size(of records: RecordList, in topic: ResolvedTopic, at now: Timestamp) -> Int? {
    guard records.sizeMax <= min(bytesMax, topic.sharedBytesMax) else { return nil }
    let areValid = records.withEntries { entries in
      entries.allSatisfy {
        0...now.rawValue + timestampAheadMax ~= $0.timestampMs
          && ($0.key != nil || !topic.configuration.cleanupPolicy.compacts)
      }
    }
    return areValid ? records.sizeMax : nil
  }

  /// The partition of all the records; nil if it does not exist, or they go to several.
  private static func partition(
    of request: NewswireV1.ProduceRequest, _ topic: ResolvedTopic, keyless: PartitionIndex?
  ) -> PartitionIndex? {
    if let partition = request.partition {
      return (0..<topic.partitionCount).contains(Int(partition)) ? PartitionIndex(partition) : nil
    }
    return topic.partition(ofAll: request.records, keyless: keyless ?? PartitionIndex(0))
  }
}

extension NewswireV1.ProduceRequest {
  /// How long to wait for the replicas; nil if `timeout` is negative.
  var patience: Duration? {
    guard let timeout = timeout?.duration, timeout != .zero else { return ProduceOperation.timeoutMax }
    return timeout > .zero ? min(timeout, ProduceOperation.timeoutMax) : nil
  }

  /// True if it has plain records, and sets nothing that a batch or its append would have to carry.
  fileprivate var isPlain: Bool {
    !records.isEmpty && batches.count == 0 && producer == nil && leaderEpoch == nil && writerEpoch == nil
      && transactionalID.isEmpty
  }
}

extension ResolvedTopic {
  /// The maximum size of the records in a shared batch. It is small enough to be kept in memory for readers.
  var sharedBytesMax: Int { min(16 << 10, configuration.plainBatchBytesMax) - RecordBatchHeader.byteCount }
}
