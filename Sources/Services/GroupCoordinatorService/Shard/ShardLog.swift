internal import Bytes
internal import ClusterMetadata
internal import Group
internal import Messages
internal import Model
internal import Node
internal import RecordBatch
internal import Runtime
internal import Transport

/// A writer of a shard's partition: one loading of the shard by one owner.
///
/// A writer with a higher epoch fences it permanently, because the log remembers the highest. A writer also names the
/// leader epoch in which it began. After a change of leader it has to start again, and first reads what may have been
/// written in between.
struct ShardWriter: Hashable, Sendable {
  /// The writer epoch.
  let epoch: Int64
  /// The offset of its fence record.
  let fence: Offset
  /// The leader epoch in which it began.
  let leaderEpoch: LeaderEpoch
}

/// The log of a shard: one partition of `__consumer_offsets`, on whichever broker leads it.
struct ShardLog: Sendable {
  private typealias API = NewswireV1
  private static let callTimeout = Duration.seconds(10)
  private static let readBytes: ClosedRange<Int32> = (64 << 10)...(1 << 20)
  /// The maximum size of a batch. The topic does not accept much larger ones.
  private static let batchBytesMax = 900 << 10

  let shard: PartitionIndex
  let view: MetadataView
  let channels: NodeChannels
  let loop: EventLoop

  /// Starts writing under `epoch` with a fence record. From then on, writers with lower epochs are refused.
  func begin(_ fence: [GroupRecord], under epoch: Int64, at time: Timestamp) async throws -> ShardWriter {
    let written = try await append(fence, under: epoch, in: nil, at: time)
    return ShardWriter(
      epoch: epoch, fence: Offset(written.baseOffset), leaderEpoch: LeaderEpoch(written.leaderEpoch))
  }

  /// Appends records and waits until all in-sync replicas have them. Atomic if they fit into one batch.
  func append(_ records: [GroupRecord], by writer: ShardWriter, at time: Timestamp) async throws {
    _ = try await append(records, under: writer.epoch, in: writer.leaderEpoch, at: time)
  }

  private func append(
    _ records: [GroupRecord], under epoch: Int64, in leaderEpoch: LeaderEpoch?, at time: Timestamp
  ) async throws -> API.ProducedPartition {
    // The epoch is stored in the log, so that every later leader knows it too.
    let stamp = ProducerStamp(id: ProducerID(ofWriter: epoch), epoch: ProducerEpoch(0), baseSequence: -1)
    var builder = RecordBatchBuilder()
    for record in records {
      let (key, value) = GroupRecordCodec.encode(record)
      let size = RecordBatchBuilder.sizeMax(keyBytes: key.count, valueBytes: value?.count ?? 0)
      if !builder.isEmpty, builder.sizeInBytes + size > Self.batchBytesMax {
        _ = try await append(try builder.build(producer: stamp), under: epoch, in: leaderEpoch)
        builder = RecordBatchBuilder()
      }
      builder.append(key: key, value: value, timestamp: time)
    }
    return try await append(try builder.build(producer: stamp), under: epoch, in: leaderEpoch)
  }

  private func append(
    _ batch: [UInt8], under epoch: Int64, in leaderEpoch: LeaderEpoch?
  ) async throws -> API.ProducedPartition {
    let (topic, channel) = try route()
    let request = API.ProduceRequest(
      topicID: topic.bytes, partition: shard.rawValue, acks: .all, leaderEpoch: leaderEpoch?.rawValue,
      writerEpoch: epoch, batches: .bytes(ByteSlice(batch)))
    var metadata = Metadata()
    metadata.add(CallRouting.forwardKey, "never")
    let response = try await answer {
      try await channel.unary(
        NewswireV1.Broker.produce, request,
        options: CallOptions(timeout: Self.callTimeout, metadata: metadata, waitForReady: true))
    }
    guard let result = response.partitions.first else {
      throw Refusal(.internal, "the answer to a produce names no partition")
    }
    if let error = result.error { throw Refusal(detail: error) }
    return result
  }

  /// Reads all records before `end` in order, and passes them to `body` in chunks.
  func replay(before end: Offset, _ body: ([GroupRecord]) async throws -> Void) async throws {
    var next: Int64 = 0
    var bytesMax = Self.readBytes.upperBound
    while next < end.rawValue {
      let response = try await fetch(from: next, bytesMax: &bytesMax)
      guard let fetched = response.partitions.first else {
        throw Refusal(.internal, "the answer to a fetch names no partition")
      }
      if let error = fetched.error {
        let refusal = Refusal(detail: error)
        // Records before the log's start have been deleted, so continue there.
        if refusal.reason == .offsetOutOfRange, fetched.logStartOffset > next {
          next = fetched.logStartOffset
          continue
        }
        throw refusal
      }
      guard let batches = response.batches.slice, fetched.nextOffset > next else {
        throw Refusal(.leaderNotAvailable, "shard \(shard) cannot be read up to its fence at offset \(end)")
      }
      try await body(try records(in: batches, from: Offset(next), before: end))
      next = fetched.nextOffset
    }
  }

  /// After a call that has run out of time, reads less and waits longer: all shards load at once, and may share a slow link.
  private func fetch(from offset: Int64, bytesMax: inout Int32) async throws -> NewswireV1.FetchResponse {
    var timeout = Self.callTimeout
    while true {
      let (topic, channel) = try route()
      let partition = API.FetchPartition(
        topicID: topic.bytes, partition: shard.rawValue, offset: offset, maxBytes: bytesMax)
      do {
        return try await channel.unary(
          NewswireV1.Broker.fetch, API.FetchRequest(partitions: [partition], form: .batches),
          options: CallOptions(timeout: timeout, waitForReady: true))
      } catch {
        guard error.code == .deadlineExceeded, timeout < Self.callTimeout * 4 else { throw error }
        bytesMax = max(bytesMax / 4, Self.readBytes.lowerBound)
        timeout *= 2
      }
    }
  }

  private func records(in bytes: ByteSlice, from start: Offset, before end: Offset) throws -> [GroupRecord] {
    var result: [GroupRecord] = []
    try bytes.withUnsafeBytes { buffer in
      var batches = RecordBatchSequence(buffer)
      while let batch = try batches.next() {
        try batch.validateChecksum()
        var reader = RecordReader(records: batch.storedRecords, header: batch.header)
        while let record = try reader.next() {
          let offset = record.offset(in: batch.header)
          guard offset >= start, offset < end else { continue }
          func slice(_ range: Range<Int>?) -> ByteSlice? {
            range.map { ByteSlice(copying: UnsafeRawBufferPointer(rebasing: batch.storedRecords[$0])) }
          }
          result.append(try GroupRecordCodec.decode(key: slice(record.key), value: slice(record.value)))
        }
      }
    }
    return result
  }

  /// The broker that leads the shard's partition now.
  var leader: BrokerID? { view.image.topic(named: MetadataImage.consumerOffsetsName)?[shard]?.leader }

  private func route() throws(Refusal) -> (TopicID, Channel) {
    let image = view.image
    guard let topic = image.topic(named: MetadataImage.consumerOffsetsName), let state = topic[shard] else {
      throw Refusal(.leaderNotAvailable, "\(MetadataImage.consumerOffsetsName) does not exist yet")
    }
    guard let leader = state.leader.flatMap({ image.broker($0) }), let address = leader.registration.listeners.first
    else {
      throw Refusal(
        .leaderNotAvailable, "partition \(shard) of \(MetadataImage.consumerOffsetsName) has no leader at the moment")
    }
    return (topic.id, channels.channel(to: address, on: loop))
  }
}
