// swift-format-ignore-file
// Generated from newswire/internal/v1/forwarding.proto by Protos/generate.sh. Change that, not this.

public import Bytes
package import CMessages

extension NewswireInternalV1 {
  /// Writes to partitions of one topic, on behalf of one client.
  public struct ForwardRequest: Message {
    /// The topic's id, 16 bytes.
    public var topicID: [UInt8] = []
    /// As in `ProduceRequest`.
    public var acks: NewswireV1.Acks = .init(rawValue: 0)
    /// As in `ProduceRequest`.
    public var timeout: GoogleProtobuf.Duration? = nil
    /// As in `ProduceRequest`.
    ///
    /// Nil if it is not there.
    public var leaderEpoch: Int32? = nil
    /// The partition of each write; at least one, at most 1,024. The writes are begun in this order.
    public var partitions: [Int32] = []
    /// How many bytes of `batches` each write has.
    public var batchesBytes: [Int32] = []
    /// The batches of all writes, one after another.
    public var batches: Bytes.Payload = .none

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      topicID: [UInt8] = [],
      acks: NewswireV1.Acks = .init(rawValue: 0),
      timeout: GoogleProtobuf.Duration? = nil,
      leaderEpoch: Int32? = nil,
      partitions: [Int32] = [],
      batchesBytes: [Int32] = [],
      batches: Bytes.Payload = .none
    ) {
      self.topicID = topicID
      self.acks = acks
      self.timeout = timeout
      self.leaderEpoch = leaderEpoch
      self.partitions = partitions
      self.batchesBytes = batchesBytes
      self.batches = batches
    }
  }

  /// The outcomes of some writes.
  public struct ForwardResponse: Message {
    /// The writes' positions in the request, from 0.
    public var indexes: [Int32] = []
    /// Where each of them was written, or why not.
    public var outcomes: [NewswireV1.ProducedPartition] = []

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      indexes: [Int32] = [],
      outcomes: [NewswireV1.ProducedPartition] = []
    ) {
      self.indexes = indexes
      self.outcomes = outcomes
    }
  }

  /// Served by brokers to other brokers.
  public enum Forwarding {
    /// The service's full name.
    public static let serviceName = "newswire.internal.v1.Forwarding"
    /// Does the work of one `Broker.Produce` for each write, and reports outcomes as they become known. The call ends when
    /// all have been reported. If it is refused as a whole, nothing has been appended.
    ///
    /// Errors: INVALID_REQUEST, RESOURCE_EXHAUSTED.
    public static let forward = Method<NewswireInternalV1.ForwardRequest, NewswireInternalV1.ForwardResponse>(
      path: "/newswire.internal.v1.Forwarding/Forward", kind: .serverStreaming)
    /// All of its methods.
    public static let methods: [(path: String, kind: CallKind)] = [
      ("/newswire.internal.v1.Forwarding/Forward", .serverStreaming),
    ]
  }
}

extension NewswireInternalV1.ForwardRequest: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.internal.v1.ForwardRequest"
  package typealias Wire = Newswire__Internal__V1__ForwardRequest
  package static let schema = MessageSchema(of: Newswire__Internal__V1__ForwardRequest.self, newswire__internal__v1__forward_request__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__Internal__V1__ForwardRequest>) {
    CValue.assign(&self.topicID, wire.pointee.topic_id)
    self.acks = .init(rawValue: Int32(bitPattern: wire.pointee.acks.rawValue))
    self.timeout = wire.pointee.timeout.map { .init(wire: $0) }
    self.leaderEpoch = wire.pointee.leader_epoch_presence_case.rawValue == 4 ? .some(wire.pointee.leader_epoch) : nil
    self.partitions = CValue.numbers(wire.pointee.partitions, wire.pointee.n_partitions)
    self.batchesBytes = CValue.numbers(wire.pointee.batches_bytes, wire.pointee.n_batches_bytes)
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__Internal__V1__ForwardRequest>, in arena: Arena) {
    newswire__internal__v1__forward_request__init(wire)
    wire.pointee.topic_id = arena.bytes(self.topicID)
    wire.pointee.acks = .init(UInt32(bitPattern: self.acks.rawValue))
    if let message = self.timeout { wire.pointee.timeout = arena.message(message) }
    if let value = self.leaderEpoch {
      wire.pointee.leader_epoch_presence_case = .init(4)
      wire.pointee.leader_epoch = value
    }
    (wire.pointee.n_partitions, wire.pointee.partitions) = arena.numbers(self.partitions)
    (wire.pointee.n_batches_bytes, wire.pointee.batches_bytes) = arena.numbers(self.batchesBytes)
  }

  /// The same as `batches`.
  public var wirePayload: Bytes.Payload {
    get { batches }
    set { batches = newValue }
  }
}

extension NewswireInternalV1.ForwardResponse: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.internal.v1.ForwardResponse"
  package typealias Wire = Newswire__Internal__V1__ForwardResponse
  package static let schema = MessageSchema(of: Newswire__Internal__V1__ForwardResponse.self, newswire__internal__v1__forward_response__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__Internal__V1__ForwardResponse>) {
    self.indexes = CValue.numbers(wire.pointee.indexes, wire.pointee.n_indexes)
    CValue.assign(&self.outcomes, wire.pointee.outcomes, wire.pointee.n_outcomes)
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__Internal__V1__ForwardResponse>, in arena: Arena) {
    newswire__internal__v1__forward_response__init(wire)
    (wire.pointee.n_indexes, wire.pointee.indexes) = arena.numbers(self.indexes)
    (wire.pointee.n_outcomes, wire.pointee.outcomes) = arena.messages(self.outcomes)
  }
}
