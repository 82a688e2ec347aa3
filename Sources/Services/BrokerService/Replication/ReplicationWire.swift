internal import Bytes
internal import Messages
internal import Model
internal import Partition
internal import RecordBatch
internal import SegmentedLog

// The encoding of positions, answers and deliveries between brokers.

/// Asks the leader whether a follower's log agrees with its own.
struct DivergenceQuery: Equatable, Sendable {
  let position: ReplicaPosition
  /// How many bytes it will take if the logs agree.
  let creditBytes: Int
}

/// A follower's message about one partition.
struct FollowerMessage: Sendable {
  /// The kind of message.
  enum Content: Sendable {
    /// Asks whether the logs agree.
    case asks(DivergenceQuery)
    /// Reports what it holds in a leader epoch, where its log starts, and how many more bytes it will take.
    case tells(LeaderEpoch, held: Offset, logStart: Offset, creditBytes: Int)
    /// Stops following the partition.
    case stops
  }

  private static let creditBytesMax: Int64 = 1 << 30

  let place: TopicPartition
  let content: Content

  /// Decodes a message from `member`. Throws if it is invalid.
  init(_ wire: NewswireInternalV1.ReplicaPosition, of member: InSyncSet.Member) throws(Refusal) {
    guard let place = TopicPartition(wire.topicID, wire.partition) else {
      throw Refusal(.invalidRequest, "a position names no partition", field: "positions")
    }
    self.place = place
    guard wire.leaderEpoch >= 0, wire.logEndOffset >= 0, wire.heldOffset >= 0, wire.logStartOffset >= 0,
      wire.lastEpoch ?? 0 >= 0, 0...Self.creditBytesMax ~= wire.creditBytes
    else {
      throw Refusal(.invalidRequest, "the position in partition \(place) is invalid", field: "positions")
    }
    let creditBytes = Int(wire.creditBytes)
    if wire.stop {
      content = .stops
    } else if wire.asks {
      content = .asks(DivergenceQuery(position: ReplicaPosition(wire, of: member), creditBytes: creditBytes))
    } else {
      content = .tells(
        LeaderEpoch(wire.leaderEpoch), held: Offset(wire.heldOffset), logStart: Offset(wire.logStartOffset),
        creditBytes: creditBytes)
    }
  }
}

extension TopicPartition {
  /// The partition named in a message; nil if it is invalid.
  init?(_ topicID: [UInt8], _ partition: Int32) {
    guard partition >= 0, let topic = UUID128(bytes: topicID) else { return nil }
    self.init(topic: topic, partition: PartitionIndex(partition))
  }
}

extension ReplicaPosition {
  fileprivate init(_ wire: NewswireInternalV1.ReplicaPosition, of member: InSyncSet.Member) {
    self.init(
      replica: member, leaderEpoch: LeaderEpoch(wire.leaderEpoch), logEndOffset: Offset(wire.logEndOffset),
      lastEpoch: wire.lastEpoch.map { LeaderEpoch($0) }, heldOffset: Offset(wire.heldOffset),
      logStartOffset: Offset(wire.logStartOffset))
  }

  /// Encodes the position as a request to compare logs.
  func wire(_ place: TopicPartition, creditBytes: Int = 0) -> NewswireInternalV1.ReplicaPosition {
    NewswireInternalV1.ReplicaPosition(
      topicID: place.topic.bytes, partition: place.partition.rawValue, leaderEpoch: leaderEpoch.rawValue,
      logEndOffset: logEndOffset.rawValue, lastEpoch: lastEpoch?.rawValue, heldOffset: heldOffset.rawValue,
      logStartOffset: logStartOffset.rawValue, creditBytes: Int64(creditBytes), asks: true)
  }
}

extension NewswireInternalV1.ReplicateResponse {
  /// Encodes a leader's answer to a follower's position.
  init(_ place: TopicPartition, _ position: ReplicaPosition, _ answer: FollowerAnswer) {
    self.init(topicID: place.topic.bytes, partition: place.partition.rawValue, asked: position.wire(place))
    leaderEpoch = position.leaderEpoch.rawValue
    switch answer {
    case .agreed(let highWatermark, let logStart):
      self.highWatermark = highWatermark.rawValue
      logStartOffset = logStart.rawValue
    case .diverged(let epoch, let endOffset, let acknowledged):
      self.highWatermark = acknowledged.rawValue
      truncateToEpoch = epoch.rawValue
      truncateToOffset = endOffset.rawValue
    case .beginAt(let offset, let producers):
      beginAtOffset = offset.rawValue
      self.producers = producers.bytes
    case .refused(let refusal):
      reason = refusal.reason.rawValue
      reasonText = refusal.message
    }
  }

  /// The answer in this message, or nil if it is a delivery. `member` is the process that asked. Throws if it is
  /// malformed.
  func answer(to member: InSyncSet.Member) throws(MalformedDelivery) -> (ReplicaPosition, FollowerAnswer)? {
    guard let asked else { return nil }
    guard asked.leaderEpoch >= 0, asked.logEndOffset >= 0, asked.heldOffset >= 0, asked.logStartOffset >= 0,
      asked.lastEpoch ?? 0 >= 0, highWatermark >= 0, logStartOffset >= 0, truncateToOffset ?? 0 >= 0,
      truncateToEpoch >= 0,
      beginAtOffset ?? 0 >= 0
    else { throw MalformedDelivery("an answer has a negative number") }
    let position = ReplicaPosition(asked, of: member)
    if !reason.isEmpty {
      return (position, .refused(Refusal(ErrorReason(rawValue: reason) ?? .internal, reasonText)))
    }
    if let beginAtOffset {
      // No log gets that far, and one that began there would run out of offsets.
      guard beginAtOffset < 1 << 62 else { throw MalformedDelivery("a log cannot begin at offset \(beginAtOffset)") }
      let start = Offset(beginAtOffset)
      return (position, .beginAt(start, producers: try earlierProducers(start)))
    }
    if let truncateToOffset {
      return (
        position,
        .diverged(
          epoch: LeaderEpoch(truncateToEpoch), endOffset: Offset(truncateToOffset),
          acknowledged: Offset(highWatermark))
      )
    }
    return (position, .agreed(highWatermark: Offset(highWatermark), logStartOffset: Offset(logStartOffset)))
  }

  /// The producers that wrote before `start`, where the log starts over.
  private func earlierProducers(_ start: Offset) throws(MalformedDelivery) -> ProducerStates {
    guard !producers.isEmpty else { return ProducerStates() }
    do throws(LogFailure) {
      return try ProducerStates(decoding: producers, before: start)
    } catch {
      throw MalformedDelivery("\(error)")
    }
  }
}

/// Describes what is wrong with a leader's message.
struct MalformedDelivery: Error, CustomStringConvertible {
  let description: String

  init(_ description: String) { self.description = description }
}

/// Batches received from a leader, with their checksums verified.
struct Delivery {
  private static let batchesMax = 100_000

  let leaderEpoch: LeaderEpoch
  let baseOffset: Offset
  let nextOffset: Offset
  private(set) var batches = SmallArray<ByteSlice>.none
  private(set) var headers = SmallArray<RecordBatchHeader>.none
  let highWatermark: Offset
  let logStartOffset: Offset

  /// Checks lengths and checksums, and that the batches are consecutive from the named offset on.
  init(_ wire: NewswireInternalV1.ReplicateResponse) throws(MalformedDelivery) {
    guard wire.leaderEpoch >= 0, wire.baseOffset >= 0, wire.highWatermark >= 0, wire.logStartOffset >= 0 else {
      throw MalformedDelivery("a number is negative")
    }
    leaderEpoch = LeaderEpoch(wire.leaderEpoch)
    baseOffset = Offset(wire.baseOffset)
    highWatermark = Offset(wire.highWatermark)
    logStartOffset = Offset(wire.logStartOffset)
    do throws(RecordBatchError) { (batches, headers) = try Self.split(wire.batches.slice ?? .empty) } catch {
      throw MalformedDelivery("\(error)")
    }
    var end = baseOffset
    for header in headers {
      guard header.baseOffset == end, header.leaderEpoch != nil else {
        throw MalformedDelivery("a batch has the offset \(header.baseOffset) instead of \(end)")
      }
      end = header.nextOffset
    }
    if let stated = wire.lastBatchEpoch, headers.last?.leaderEpoch != LeaderEpoch(stated) {
      throw MalformedDelivery("the last batch was not written in leader epoch \(stated)")
    }
    nextOffset = end
  }

  private init(_ delivery: Delivery, beginningWith gap: [UInt8], _ header: RecordBatchHeader) {
    leaderEpoch = delivery.leaderEpoch
    highWatermark = delivery.highWatermark
    logStartOffset = delivery.logStartOffset
    nextOffset = delivery.nextOffset
    baseOffset = header.baseOffset
    batches = SmallArray([ByteSlice(gap)] + delivery.batches.dropFirst())
    headers = SmallArray([header] + delivery.headers.dropFirst())
  }

  /// Adapts the delivery to a log that ends at `end`, possibly inside the first batch. In a leader's compacted log, one
  /// batch without records may cover several that this log still has, and more.
  func following(on end: Offset) -> Delivery {
    guard let first = headers.first, first.isGap, first.baseOffset < end, end < first.nextOffset,
      let epoch = first.leaderEpoch
    else { return self }
    let gap = RecordBatchHeader.gap(end..<first.nextOffset, leaderEpoch: epoch)
    guard let header = try? gap.withUnsafeBytes({ try RecordBatchHeader(decoding: $0) }) else { return self }
    return Delivery(self, beginningWith: gap, header)
  }

  /// The batches in `bytes` and their headers. Verifies their checksums.
  private static func split(
    _ bytes: ByteSlice
  ) throws(RecordBatchError) -> (SmallArray<ByteSlice>, SmallArray<RecordBatchHeader>) {
    var (batches, headers) = (SmallArray<ByteSlice>.none, SmallArray<RecordBatchHeader>.none)
    try bytes.withUnsafeBytes { (raw) throws(RecordBatchError) in
      var sequence = RecordBatchSequence(raw)
      while let batch = try sequence.next() {
        guard batches.count < batchesMax else { throw .tooManyBatches(batchesMax) }
        try batch.validateChecksum()
        batches.append(bytes[sequence.position - batch.bytes.count..<sequence.position])
        headers.append(batch.header)
      }
    }
    return (batches, headers)
  }
}
