// swift-format-ignore-file
// Generated from newswire/internal/v1/metadata_feed.proto by Protos/generate.sh. Change that, not this.

public import Bytes
package import CMessages

extension NewswireInternalV1 {
  /// Where to start.
  public struct WatchMetadataRequest: Message {
    /// The cluster's id, 16 bytes; empty if not known yet.
    public var clusterID: [UInt8] = []
    /// The first offset that the caller has not applied yet; 0 for everything.
    public var nextOffset: Int64 = 0
    /// The record before `next_offset`, as received; empty if it came with a snapshot.
    public var lastRecord: [UInt8] = []
    /// That of the last RecoveryBegunRecord that the caller has applied; 0 if there is none.
    public var recoveryEpoch: Int32 = 0

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      clusterID: [UInt8] = [],
      nextOffset: Int64 = 0,
      lastRecord: [UInt8] = [],
      recoveryEpoch: Int32 = 0
    ) {
      self.clusterID = clusterID
      self.nextOffset = nextOffset
      self.lastRecord = lastRecord
      self.recoveryEpoch = recoveryEpoch
    }
  }

  /// Records, or part of a snapshot.
  public struct WatchMetadataResponse: Message {
    /// The cluster's id, 16 bytes; in the first response.
    public var clusterID: [UInt8] = []
    /// True if `records` are part of a snapshot. The caller discards its state at the first part, and has the complete
    /// state after the last.
    public var snapshot: Bool = false
    /// True in the first part of a snapshot.
    public var snapshotStart: Bool = false
    /// True in the last part of a snapshot.
    public var snapshotEnd: Bool = false
    /// The offset of the first of `records`; in a snapshot, the first offset that is not included in it.
    public var baseOffset: Int64 = 0
    /// The records, in order. Each is `type u16, version u16` (big-endian), followed by one of the messages of
    /// metadata_records.proto.
    public var records: [[UInt8]] = []
    /// The first offset that is not committed yet, as known to this coordinator.
    public var committedOffset: Int64 = 0
    /// The term of the active coordinator; 0 while a cluster has only one.
    public var term: Int64 = 0
    /// The active coordinator's id.
    ///
    /// Nil if it is not there.
    public var activeCoordinatorID: Int32? = nil

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      clusterID: [UInt8] = [],
      snapshot: Bool = false,
      snapshotStart: Bool = false,
      snapshotEnd: Bool = false,
      baseOffset: Int64 = 0,
      records: [[UInt8]] = [],
      committedOffset: Int64 = 0,
      term: Int64 = 0,
      activeCoordinatorID: Int32? = nil
    ) {
      self.clusterID = clusterID
      self.snapshot = snapshot
      self.snapshotStart = snapshotStart
      self.snapshotEnd = snapshotEnd
      self.baseOffset = baseOffset
      self.records = records
      self.committedOffset = committedOffset
      self.term = term
      self.activeCoordinatorID = activeCoordinatorID
    }
  }

  /// Served by every coordinator to brokers, group coordinators and other coordinators.
  public enum MetadataFeed {
    /// The service's full name.
    public static let serviceName = "newswire.internal.v1.MetadataFeed"
    /// Sends committed metadata records from an offset on, as they are written. Starts with a snapshot if the first ones
    /// are no longer available.
    ///
    /// Errors: CLUSTER_MISMATCH (also if the caller knows records that this coordinator does not have: the coordinator's
    /// folder has been replaced by an older one, and the caller must start over).
    public static let watchMetadata = Method<NewswireInternalV1.WatchMetadataRequest, NewswireInternalV1.WatchMetadataResponse>(
      path: "/newswire.internal.v1.MetadataFeed/WatchMetadata", kind: .serverStreaming)
    /// All of its methods.
    public static let methods: [(path: String, kind: CallKind)] = [
      ("/newswire.internal.v1.MetadataFeed/WatchMetadata", .serverStreaming),
    ]
  }
}

extension NewswireInternalV1.WatchMetadataRequest: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.internal.v1.WatchMetadataRequest"
  package typealias Wire = Newswire__Internal__V1__WatchMetadataRequest
  package static let schema = MessageSchema(of: Newswire__Internal__V1__WatchMetadataRequest.self, newswire__internal__v1__watch_metadata_request__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__Internal__V1__WatchMetadataRequest>) {
    CValue.assign(&self.clusterID, wire.pointee.cluster_id)
    self.nextOffset = wire.pointee.next_offset
    CValue.assign(&self.lastRecord, wire.pointee.last_record)
    self.recoveryEpoch = wire.pointee.recovery_epoch
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__Internal__V1__WatchMetadataRequest>, in arena: Arena) {
    newswire__internal__v1__watch_metadata_request__init(wire)
    wire.pointee.cluster_id = arena.bytes(self.clusterID)
    wire.pointee.next_offset = self.nextOffset
    wire.pointee.last_record = arena.bytes(self.lastRecord)
    wire.pointee.recovery_epoch = self.recoveryEpoch
  }
}

extension NewswireInternalV1.WatchMetadataResponse: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.internal.v1.WatchMetadataResponse"
  package typealias Wire = Newswire__Internal__V1__WatchMetadataResponse
  package static let schema = MessageSchema(of: Newswire__Internal__V1__WatchMetadataResponse.self, newswire__internal__v1__watch_metadata_response__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__Internal__V1__WatchMetadataResponse>) {
    CValue.assign(&self.clusterID, wire.pointee.cluster_id)
    self.snapshot = wire.pointee.snapshot != 0
    self.snapshotStart = wire.pointee.snapshot_start != 0
    self.snapshotEnd = wire.pointee.snapshot_end != 0
    self.baseOffset = wire.pointee.base_offset
    self.records = CValue.array(wire.pointee.records, wire.pointee.n_records) { CValue.bytes($0) }
    self.committedOffset = wire.pointee.committed_offset
    self.term = wire.pointee.term
    self.activeCoordinatorID = wire.pointee.active_coordinator_presence_case.rawValue == 9 ? .some(wire.pointee.active_coordinator_id) : nil
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__Internal__V1__WatchMetadataResponse>, in arena: Arena) {
    newswire__internal__v1__watch_metadata_response__init(wire)
    wire.pointee.cluster_id = arena.bytes(self.clusterID)
    wire.pointee.snapshot = self.snapshot ? 1 : 0
    wire.pointee.snapshot_start = self.snapshotStart ? 1 : 0
    wire.pointee.snapshot_end = self.snapshotEnd ? 1 : 0
    wire.pointee.base_offset = self.baseOffset
    (wire.pointee.n_records, wire.pointee.records) = arena.array(self.records) { arena.bytes($0) }
    wire.pointee.committed_offset = self.committedOffset
    wire.pointee.term = self.term
    if let value = self.activeCoordinatorID {
      wire.pointee.active_coordinator_presence_case = .init(9)
      wire.pointee.active_coordinator_id = value
    }
  }
}
