// swift-format-ignore-file
// Generated from newswire/internal/v1/replication.proto by Protos/generate.sh. Change that, not this.

public import Bytes
package import CMessages

extension NewswireInternalV1 {
  /// A follower's positions in some of its partitions.
  public struct ReplicateRequest: Message {
    /// The follower's broker id. Required in the first message; can be omitted later, but not changed.
    public var brokerID: Int32 = 0
    /// The follower's broker epoch. Required in the first message; can be omitted later, but not changed.
    public var brokerEpoch: Int64 = 0
    /// Partitions that are new to the stream or whose position has changed.
    public var positions: [NewswireInternalV1.ReplicaPosition] = []

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      brokerID: Int32 = 0,
      brokerEpoch: Int64 = 0,
      positions: [NewswireInternalV1.ReplicaPosition] = []
    ) {
      self.brokerID = brokerID
      self.brokerEpoch = brokerEpoch
      self.positions = positions
    }
  }

  /// A follower's position in one partition.
  public struct ReplicaPosition: Message {
    /// The topic's id, 16 bytes.
    public var topicID: [UInt8] = []
    /// The partition.
    public var partition: Int32 = 0
    /// The leader epoch known to the follower.
    public var leaderEpoch: Int32 = 0
    /// The end of its log, exclusive: the next offset that it needs.
    public var logEndOffset: Int64 = 0
    /// The leader epoch of its last batch. Together with `log_end_offset`, it shows whether the logs agree.
    ///
    /// Nil if it is not there.
    public var lastEpoch: Int32? = nil
    /// The follower holds everything before this offset, on disk or, with `flush=os`, in its page cache.
    public var heldOffset: Int64 = 0
    /// A lower bound for the start of its log, even after a power failure.
    public var logStartOffset: Int64 = 0
    /// How many more bytes it accepts for this partition. With `asks`, counted from the end of its log; otherwise in
    /// addition to the credit granted before.
    public var creditBytes: Int64 = 0
    /// True to stop receiving the partition.
    public var stop: Bool = false
    /// True if it asks whether the logs agree, and waits for the answer. If they do, batches follow from the end of its
    /// log. False if it only reports what it holds and grants more credit.
    public var asks: Bool = false

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      topicID: [UInt8] = [],
      partition: Int32 = 0,
      leaderEpoch: Int32 = 0,
      logEndOffset: Int64 = 0,
      lastEpoch: Int32? = nil,
      heldOffset: Int64 = 0,
      logStartOffset: Int64 = 0,
      creditBytes: Int64 = 0,
      stop: Bool = false,
      asks: Bool = false
    ) {
      self.topicID = topicID
      self.partition = partition
      self.leaderEpoch = leaderEpoch
      self.logEndOffset = logEndOffset
      self.lastEpoch = lastEpoch
      self.heldOffset = heldOffset
      self.logStartOffset = logStartOffset
      self.creditBytes = creditBytes
      self.stop = stop
      self.asks = asks
    }
  }

  /// Batches or other updates for one partition.
  public struct ReplicateResponse: Message {
    /// The topic's id, 16 bytes.
    public var topicID: [UInt8] = []
    /// The partition.
    public var partition: Int32 = 0
    /// The partition's leader epoch.
    public var leaderEpoch: Int32 = 0
    /// The high watermark, exclusive. If the logs diverge: 0 if the follower is not in sync.
    public var highWatermark: Int64 = 0
    /// The start of the leader's log.
    public var logStartOffset: Int64 = 0
    /// The end of the leader's log, exclusive; 0 in an answer to a position. Followers do not need it.
    public var logEndOffset: Int64 = 0
    /// The end of the diverging epoch in the leader's log. The follower truncates its log to this offset or below, then
    /// reports its new position.
    ///
    /// Nil if it is not there.
    public var truncateToOffset: Int64? = nil
    /// If the logs diverge: the last epoch in which they may still agree.
    public var truncateToEpoch: Int32 = 0
    /// Why the partition is not served, from the error catalogue (such as NOT_LEADER); empty if it is.
    public var reason: String = ""
    /// The offset of the first batch, or of the next one to be sent. Meaningless in an answer.
    public var baseOffset: Int64 = 0
    /// In an answer: the position that the follower asked about. Not set in other messages.
    public var asked: NewswireInternalV1.ReplicaPosition? = nil
    /// The follower empties its log, restarts it at this offset, and reports its new position.
    ///
    /// Nil if it is not there.
    public var beginAtOffset: Int64? = nil
    /// The error message for `reason`.
    public var reasonText: String = ""
    /// With `begin_at_offset`: the producers that wrote before it, as the batches no longer show them. A version (u16,
    /// big-endian, currently 1), followed by the producers in the format of a log's manifest.
    public var producers: [UInt8] = []
    /// The leader epoch in which it was written. The follower may take it from a log that it has put aside.
    ///
    /// Nil if it is not there.
    public var damagedBatchEpoch: Int32? = nil
    /// That epoch. Batches are read only when they are sent, and the log may have got others in their place by then.
    ///
    /// Nil if it is not there.
    public var lastBatchEpoch: Int32? = nil
    /// Batches as stored in the leader's log.
    public var batches: Bytes.Payload = .none

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      topicID: [UInt8] = [],
      partition: Int32 = 0,
      leaderEpoch: Int32 = 0,
      highWatermark: Int64 = 0,
      logStartOffset: Int64 = 0,
      logEndOffset: Int64 = 0,
      truncateToOffset: Int64? = nil,
      truncateToEpoch: Int32 = 0,
      reason: String = "",
      baseOffset: Int64 = 0,
      asked: NewswireInternalV1.ReplicaPosition? = nil,
      beginAtOffset: Int64? = nil,
      reasonText: String = "",
      producers: [UInt8] = [],
      damagedBatchEpoch: Int32? = nil,
      lastBatchEpoch: Int32? = nil,
      batches: Bytes.Payload = .none
    ) {
      self.topicID = topicID
      self.partition = partition
      self.leaderEpoch = leaderEpoch
      self.highWatermark = highWatermark
      self.logStartOffset = logStartOffset
      self.logEndOffset = logEndOffset
      self.truncateToOffset = truncateToOffset
      self.truncateToEpoch = truncateToEpoch
      self.reason = reason
      self.baseOffset = baseOffset
      self.asked = asked
      self.beginAtOffset = beginAtOffset
      self.reasonText = reasonText
      self.producers = producers
      self.damagedBatchEpoch = damagedBatchEpoch
      self.lastBatchEpoch = lastBatchEpoch
      self.batches = batches
    }
  }

  /// Served by brokers to other brokers.
  public enum Replication {
    /// The service's full name.
    public static let serviceName = "newswire.internal.v1.Replication"
    /// One stream for each pair of brokers and lane. The follower reports its positions, and the leader pushes new
    /// batches.
    ///
    /// Errors: FENCED_BROKER_EPOCH.
    public static let replicate = Method<NewswireInternalV1.ReplicateRequest, NewswireInternalV1.ReplicateResponse>(
      path: "/newswire.internal.v1.Replication/Replicate", kind: .bidirectional)
    /// All of its methods.
    public static let methods: [(path: String, kind: CallKind)] = [
      ("/newswire.internal.v1.Replication/Replicate", .bidirectional),
    ]
  }
}

extension NewswireInternalV1.ReplicateRequest: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.internal.v1.ReplicateRequest"
  package typealias Wire = Newswire__Internal__V1__ReplicateRequest
  package static let schema = MessageSchema(of: Newswire__Internal__V1__ReplicateRequest.self, newswire__internal__v1__replicate_request__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__Internal__V1__ReplicateRequest>) {
    self.brokerID = wire.pointee.broker_id
    self.brokerEpoch = wire.pointee.broker_epoch
    CValue.assign(&self.positions, wire.pointee.positions, wire.pointee.n_positions)
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__Internal__V1__ReplicateRequest>, in arena: Arena) {
    newswire__internal__v1__replicate_request__init(wire)
    wire.pointee.broker_id = self.brokerID
    wire.pointee.broker_epoch = self.brokerEpoch
    (wire.pointee.n_positions, wire.pointee.positions) = arena.messages(self.positions)
  }
}

extension NewswireInternalV1.ReplicaPosition: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.internal.v1.ReplicaPosition"
  package typealias Wire = Newswire__Internal__V1__ReplicaPosition
  package static let schema = MessageSchema(of: Newswire__Internal__V1__ReplicaPosition.self, newswire__internal__v1__replica_position__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__Internal__V1__ReplicaPosition>) {
    CValue.assign(&self.topicID, wire.pointee.topic_id)
    self.partition = wire.pointee.partition
    self.leaderEpoch = wire.pointee.leader_epoch
    self.logEndOffset = wire.pointee.log_end_offset
    self.lastEpoch = wire.pointee.last_epoch_presence_case.rawValue == 5 ? .some(wire.pointee.last_epoch) : nil
    self.heldOffset = wire.pointee.held_offset
    self.logStartOffset = wire.pointee.log_start_offset
    self.creditBytes = wire.pointee.credit_bytes
    self.stop = wire.pointee.stop != 0
    self.asks = wire.pointee.asks != 0
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__Internal__V1__ReplicaPosition>, in arena: Arena) {
    newswire__internal__v1__replica_position__init(wire)
    wire.pointee.topic_id = arena.bytes(self.topicID)
    wire.pointee.partition = self.partition
    wire.pointee.leader_epoch = self.leaderEpoch
    wire.pointee.log_end_offset = self.logEndOffset
    if let value = self.lastEpoch {
      wire.pointee.last_epoch_presence_case = .init(5)
      wire.pointee.last_epoch = value
    }
    wire.pointee.held_offset = self.heldOffset
    wire.pointee.log_start_offset = self.logStartOffset
    wire.pointee.credit_bytes = self.creditBytes
    wire.pointee.stop = self.stop ? 1 : 0
    wire.pointee.asks = self.asks ? 1 : 0
  }
}

extension NewswireInternalV1.ReplicateResponse: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.internal.v1.ReplicateResponse"
  package typealias Wire = Newswire__Internal__V1__ReplicateResponse
  package static let schema = MessageSchema(of: Newswire__Internal__V1__ReplicateResponse.self, newswire__internal__v1__replicate_response__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__Internal__V1__ReplicateResponse>) {
    CValue.assign(&self.topicID, wire.pointee.topic_id)
    self.partition = wire.pointee.partition
    self.leaderEpoch = wire.pointee.leader_epoch
    self.highWatermark = wire.pointee.high_watermark
    self.logStartOffset = wire.pointee.log_start_offset
    self.logEndOffset = wire.pointee.log_end_offset
    self.truncateToOffset = wire.pointee.truncation_presence_case.rawValue == 7 ? .some(wire.pointee.truncate_to_offset) : nil
    self.truncateToEpoch = wire.pointee.truncate_to_epoch
    CValue.assign(&self.reason, wire.pointee.reason)
    self.baseOffset = wire.pointee.base_offset
    self.asked = wire.pointee.asked.map { .init(wire: $0) }
    self.beginAtOffset = wire.pointee.beginning_presence_case.rawValue == 12 ? .some(wire.pointee.begin_at_offset) : nil
    CValue.assign(&self.reasonText, wire.pointee.reason_text)
    CValue.assign(&self.producers, wire.pointee.producers)
    self.damagedBatchEpoch = wire.pointee.damage_presence_case.rawValue == 15 ? .some(wire.pointee.damaged_batch_epoch) : nil
    self.lastBatchEpoch = wire.pointee.last_batch_epoch_presence_case.rawValue == 16 ? .some(wire.pointee.last_batch_epoch) : nil
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__Internal__V1__ReplicateResponse>, in arena: Arena) {
    newswire__internal__v1__replicate_response__init(wire)
    wire.pointee.topic_id = arena.bytes(self.topicID)
    wire.pointee.partition = self.partition
    wire.pointee.leader_epoch = self.leaderEpoch
    wire.pointee.high_watermark = self.highWatermark
    wire.pointee.log_start_offset = self.logStartOffset
    wire.pointee.log_end_offset = self.logEndOffset
    if let value = self.truncateToOffset {
      wire.pointee.truncation_presence_case = .init(7)
      wire.pointee.truncate_to_offset = value
    }
    wire.pointee.truncate_to_epoch = self.truncateToEpoch
    wire.pointee.reason = arena.string(self.reason)
    wire.pointee.base_offset = self.baseOffset
    if let message = self.asked { wire.pointee.asked = arena.message(message) }
    if let value = self.beginAtOffset {
      wire.pointee.beginning_presence_case = .init(12)
      wire.pointee.begin_at_offset = value
    }
    wire.pointee.reason_text = arena.string(self.reasonText)
    wire.pointee.producers = arena.bytes(self.producers)
    if let value = self.damagedBatchEpoch {
      wire.pointee.damage_presence_case = .init(15)
      wire.pointee.damaged_batch_epoch = value
    }
    if let value = self.lastBatchEpoch {
      wire.pointee.last_batch_epoch_presence_case = .init(16)
      wire.pointee.last_batch_epoch = value
    }
  }

  /// The same as `batches`.
  public var wirePayload: Bytes.Payload {
    get { batches }
    set { batches = newValue }
  }
}
