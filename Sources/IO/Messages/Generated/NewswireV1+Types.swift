// swift-format-ignore-file
// Generated from newswire/v1/types.proto by Protos/generate.sh. Change that, not this.

public import Bytes
package import CMessages

extension NewswireV1 {
  /// The form in which records are transferred.
  public struct RecordsForm: RawRepresentable, Hashable, Sendable {
    /// The number on the wire; one that is not listed here comes from a newer program.
    public var rawValue: Int32
    /// The value with this number.
    public init(rawValue: Int32) { self.rawValue = rawValue }
    /// The same as RECORDS_FORM_STRUCTURED.
    public static let unspecified = Self(rawValue: 0)
    /// As `Record` messages, which are easy to use in every language. The broker converts them from and to batches.
    public static let structured = Self(rawValue: 1)
    /// As record batches in Kafka's format (magic 2), exactly as stored in the log. Faster, but the client must decode
    /// them.
    public static let batches = Self(rawValue: 2)
  }

  /// Which transactional records a consumer sees. Transactions are not supported yet; until then, both levels are the
  /// same.
  public struct IsolationLevel: RawRepresentable, Hashable, Sendable {
    /// The number on the wire; one that is not listed here comes from a newer program.
    public var rawValue: Int32
    /// The value with this number.
    public init(rawValue: Int32) { self.rawValue = rawValue }
    /// The same as ISOLATION_LEVEL_READ_UNCOMMITTED.
    public static let unspecified = Self(rawValue: 0)
    /// Everything below the high watermark.
    public static let readUncommitted = Self(rawValue: 1)
    /// Everything below the last stable offset, without the records of aborted transactions.
    public static let readCommitted = Self(rawValue: 2)
  }

  /// A record of a partition, as written by producers and read by consumers.
  public struct Record: Message {
    /// Its position in the partition. Set in responses; ignored in a produce.
    public var offset: Int64 = 0
    /// The time of the event, set by the producer. In a produce, 0 means the time at which the broker receives it. If the
    /// topic has `message.timestamp.type=LogAppendTime`, the broker's time replaces it. Otherwise, it may be at most an hour
    /// ahead of the broker's clock.
    public var timestampMs: Int64 = 0
    /// Records with the same key go to the same partition and keep their order. Compaction keeps the latest record of
    /// each key.
    ///
    /// Nil if it is not there.
    public var key: [UInt8]? = nil
    /// The record's content.
    ///
    /// Nil if it is not there.
    public var value: [UInt8]? = nil
    /// Additional metadata, in order. Keys can repeat.
    public var headers: [NewswireV1.Header] = []

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      offset: Int64 = 0,
      timestampMs: Int64 = 0,
      key: [UInt8]? = nil,
      value: [UInt8]? = nil,
      headers: [NewswireV1.Header] = []
    ) {
      self.offset = offset
      self.timestampMs = timestampMs
      self.key = key
      self.value = value
      self.headers = headers
    }
  }

  /// Metadata of a record, such as a trace id or a content type.
  public struct Header: Message {
    /// Its name; not necessarily unique within the record.
    public var key: String = ""
    /// Its value.
    ///
    /// Nil if it is not there.
    public var value: [UInt8]? = nil

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      key: String = "",
      value: [UInt8]? = nil
    ) {
      self.key = key
      self.value = value
    }
  }

  /// Identifies a topic.
  public struct TopicReference: Message {
    /// The topic's name.
    public var topic: String = ""
    /// The topic's id, 16 bytes; can be given instead of the name.
    public var topicID: [UInt8] = []

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      topic: String = "",
      topicID: [UInt8] = []
    ) {
      self.topic = topic
      self.topicID = topicID
    }
  }

  /// Identifies a partition.
  public struct PartitionReference: Message {
    /// The topic's name.
    public var topic: String = ""
    /// The topic's id, 16 bytes; can be given instead of the name.
    public var topicID: [UInt8] = []
    /// The partition's number, from 0.
    public var partition: Int32 = 0

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      topic: String = "",
      topicID: [UInt8] = [],
      partition: Int32 = 0
    ) {
      self.topic = topic
      self.topicID = topicID
      self.partition = partition
    }
  }

  /// Where the records of one leader epoch begin. A list of them, oldest first, tells in which epochs the records before a
  /// position were written: each goes on until the next one begins. A reader keeps the list that it was given last, and
  /// names it when it reads on or commits an offset. If an unclean election has replaced any of those records, the partition
  /// fails for good with FENCED_LEADER_EPOCH. The metadata `end_offset` then tells from where on they are lost. The list
  /// belongs to one topic, not to a later one with the same name: name the `topic_id` with it. And it holds only up to the
  /// `next_offset` that was received last: after skipping forward, leave it out, and `leader_epoch` too.
  ///
  /// A producer checks its acknowledged records likewise: it calls Consume with `until_end` from the offset after the last
  /// of them. The only entry of `epochs` has the `leader_epoch` of that record's acknowledgement, and the first offset that
  /// was acknowledged with it. Of a request that was retried or forwarded, only the last record counts. If `end_offset` is
  /// that entry's offset, earlier records may be lost too.
  public struct EpochStart: Message {
    /// The leader epoch.
    public var leaderEpoch: Int32 = 0
    /// The offset of the first record that is known to have been written in it.
    public var startOffset: Int64 = 0

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      leaderEpoch: Int32 = 0,
      startOffset: Int64 = 0
    ) {
      self.leaderEpoch = leaderEpoch
      self.startOffset = startOffset
    }
  }

  /// Identifies some partitions of one topic.
  public struct TopicPartitions: Message {
    /// The topic's name.
    public var topic: String = ""
    /// The topic's id, 16 bytes; can be given instead of the name.
    public var topicID: [UInt8] = []
    /// The partitions' numbers; in ascending order in responses.
    public var partitions: [Int32] = []

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      topic: String = "",
      topicID: [UInt8] = [],
      partitions: [Int32] = []
    ) {
      self.topic = topic
      self.topicID = topicID
      self.partitions = partitions
    }
  }

  /// Why one item of a call was refused.
  ///
  /// A call that is refused as a whole ends with a gRPC status whose details contain a `google.rpc.ErrorInfo` of the
  /// domain "newswire". A call that can name several items succeeds, and each refused item has this message instead, with
  /// the same information. An item without it succeeded. A Produce or Consume of one partition fails as a whole instead;
  /// in a ProduceStream, the response's `error` is set.
  public struct ErrorDetail: Message {
    /// The gRPC status code that the item would have had as a separate call, such as 5 for NOT_FOUND. Never 0.
    public var code: Int32 = 0
    /// The reason, a name from a catalogue of names that never change, such as NOT_LEADER or OFFSET_OUT_OF_RANGE.
    public var reason: String = ""
    /// What happened, where, and what to do, for people. Programs should use `reason` and `metadata`.
    public var message: String = ""
    /// True if the same call can succeed later without any intervention.
    public var retriable: Bool = false
    /// Details for programs, such as `leader_address`, `leader_epoch`, `log_start_offset`, `log_end_offset`, or `field`: the
    /// wrong field of the request.
    public var metadata: [String: String] = [:]

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      code: Int32 = 0,
      reason: String = "",
      message: String = "",
      retriable: Bool = false,
      metadata: [String: String] = [:]
    ) {
      self.code = code
      self.reason = reason
      self.message = message
      self.retriable = retriable
      self.metadata = metadata
    }
  }

  /// The state of a log's compaction by key. Each replica is compacted independently.
  public struct LogCompaction: Message {
    /// Everything before this offset has been cleaned: each key occurs there at most once.
    public var cleanedEndOffset: Int64 = 0
    /// Records before this offset may have been removed because of newer ones that are also before it. From the greatest
    /// `compared_end_offset` of a partition's replicas, their logs hold the same bytes; before it, they hold the same last
    /// value of each key.
    public var comparedEndOffset: Int64 = 0
    /// The number of bytes that can be cleaned but have not been yet.
    public var dirtyBytes: Int64 = 0
    /// `dirty_bytes` as a fraction of all bytes that can be cleaned, 0 to 1.
    public var dirtyRatio: Double = 0
    /// The current compaction, or the latest one since the broker started; absent if there was none.
    public var run: NewswireV1.CompactionRun? = nil

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      cleanedEndOffset: Int64 = 0,
      comparedEndOffset: Int64 = 0,
      dirtyBytes: Int64 = 0,
      dirtyRatio: Double = 0,
      run: NewswireV1.CompactionRun? = nil
    ) {
      self.cleanedEndOffset = cleanedEndOffset
      self.comparedEndOffset = comparedEndOffset
      self.dirtyBytes = dirtyBytes
      self.dirtyRatio = dirtyRatio
      self.run = run
    }
  }

  /// The state of a log's scrub, which reads the whole log to detect damage on disk.
  public struct LogScrub: Message {
    /// When the current or latest pass started.
    public var startedMs: Int64 = 0
    /// When the latest complete pass ended; 0 if there was none since the broker started.
    public var endedMs: Int64 = 0
    /// The number of bytes read by the current pass; 0 if there is none.
    public var readBytes: Int64 = 0
    /// How often a damaged index or manifest was found and rebuilt since the broker started.
    public var mendedCount: Int64 = 0

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      startedMs: Int64 = 0,
      endedMs: Int64 = 0,
      readBytes: Int64 = 0,
      mendedCount: Int64 = 0
    ) {
      self.startedMs = startedMs
      self.endedMs = endedMs
      self.readBytes = readBytes
      self.mendedCount = mendedCount
    }
  }

  /// One compaction of a log.
  public struct CompactionRun: Message {
    /// When it started.
    public var startedMs: Int64 = 0
    /// When it ended; 0 while it is running.
    public var endedMs: Int64 = 0
    /// The number of passes over the log that it has completed. It needs several if the keys do not fit into memory.
    public var passes: Int32 = 0
    /// The end of the range to clean, exclusive.
    public var targetEndOffset: Int64 = 0
    /// The size of the segments read by one pass.
    public var passBytes: Int64 = 0
    /// The number of bytes read so far. Data that was not clean is read twice.
    public var readBytes: Int64 = 0
    /// The size of the new segments.
    public var writtenBytes: Int64 = 0
    /// The size of the segments that they replaced.
    public var replacedBytes: Int64 = 0
    /// The number of records examined; again in each pass.
    public var recordCount: Int64 = 0
    /// The number of records removed.
    public var removedCount: Int64 = 0
    /// Why it failed; absent if it did not. It will be retried.
    public var error: NewswireV1.ErrorDetail? = nil
    /// How many of `pass_bytes` were not clean when the pass began.
    public var passDirtyBytes: Int64 = 0

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      startedMs: Int64 = 0,
      endedMs: Int64 = 0,
      passes: Int32 = 0,
      targetEndOffset: Int64 = 0,
      passBytes: Int64 = 0,
      readBytes: Int64 = 0,
      writtenBytes: Int64 = 0,
      replacedBytes: Int64 = 0,
      recordCount: Int64 = 0,
      removedCount: Int64 = 0,
      error: NewswireV1.ErrorDetail? = nil,
      passDirtyBytes: Int64 = 0
    ) {
      self.startedMs = startedMs
      self.endedMs = endedMs
      self.passes = passes
      self.targetEndOffset = targetEndOffset
      self.passBytes = passBytes
      self.readBytes = readBytes
      self.writtenBytes = writtenBytes
      self.replacedBytes = replacedBytes
      self.recordCount = recordCount
      self.removedCount = removedCount
      self.error = error
      self.passDirtyBytes = passDirtyBytes
    }
  }
}

extension NewswireV1.Record: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.v1.Record"
  package typealias Wire = Newswire__V1__Record
  package static let schema = MessageSchema(of: Newswire__V1__Record.self, newswire__v1__record__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__V1__Record>) {
    self.offset = wire.pointee.offset
    self.timestampMs = wire.pointee.timestamp_ms
    CValue.assign(&self.key, wire.pointee.key_presence_case.rawValue == 3 ? wire.pointee.key : nil)
    CValue.assign(&self.value, wire.pointee.value_presence_case.rawValue == 4 ? wire.pointee.value : nil)
    CValue.assign(&self.headers, wire.pointee.headers, wire.pointee.n_headers)
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__V1__Record>, in arena: Arena) {
    newswire__v1__record__init(wire)
    wire.pointee.offset = self.offset
    wire.pointee.timestamp_ms = self.timestampMs
    if let value = self.key {
      wire.pointee.key_presence_case = .init(3)
      wire.pointee.key = arena.bytes(value)
    }
    if let value = self.value {
      wire.pointee.value_presence_case = .init(4)
      wire.pointee.value = arena.bytes(value)
    }
    (wire.pointee.n_headers, wire.pointee.headers) = arena.messages(self.headers)
  }
}

extension NewswireV1.Header: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.v1.Header"
  package typealias Wire = Newswire__V1__Header
  package static let schema = MessageSchema(of: Newswire__V1__Header.self, newswire__v1__header__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__V1__Header>) {
    CValue.assign(&self.key, wire.pointee.key)
    CValue.assign(&self.value, wire.pointee.value_presence_case.rawValue == 2 ? wire.pointee.value : nil)
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__V1__Header>, in arena: Arena) {
    newswire__v1__header__init(wire)
    wire.pointee.key = arena.string(self.key)
    if let value = self.value {
      wire.pointee.value_presence_case = .init(2)
      wire.pointee.value = arena.bytes(value)
    }
  }
}

extension NewswireV1.TopicReference: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.v1.TopicReference"
  package typealias Wire = Newswire__V1__TopicReference
  package static let schema = MessageSchema(of: Newswire__V1__TopicReference.self, newswire__v1__topic_reference__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__V1__TopicReference>) {
    CValue.assign(&self.topic, wire.pointee.topic)
    CValue.assign(&self.topicID, wire.pointee.topic_id)
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__V1__TopicReference>, in arena: Arena) {
    newswire__v1__topic_reference__init(wire)
    wire.pointee.topic = arena.string(self.topic)
    wire.pointee.topic_id = arena.bytes(self.topicID)
  }
}

extension NewswireV1.PartitionReference: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.v1.PartitionReference"
  package typealias Wire = Newswire__V1__PartitionReference
  package static let schema = MessageSchema(of: Newswire__V1__PartitionReference.self, newswire__v1__partition_reference__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__V1__PartitionReference>) {
    CValue.assign(&self.topic, wire.pointee.topic)
    CValue.assign(&self.topicID, wire.pointee.topic_id)
    self.partition = wire.pointee.partition
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__V1__PartitionReference>, in arena: Arena) {
    newswire__v1__partition_reference__init(wire)
    wire.pointee.topic = arena.string(self.topic)
    wire.pointee.topic_id = arena.bytes(self.topicID)
    wire.pointee.partition = self.partition
  }
}

extension NewswireV1.EpochStart: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.v1.EpochStart"
  package typealias Wire = Newswire__V1__EpochStart
  package static let schema = MessageSchema(of: Newswire__V1__EpochStart.self, newswire__v1__epoch_start__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__V1__EpochStart>) {
    self.leaderEpoch = wire.pointee.leader_epoch
    self.startOffset = wire.pointee.start_offset
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__V1__EpochStart>, in arena: Arena) {
    newswire__v1__epoch_start__init(wire)
    wire.pointee.leader_epoch = self.leaderEpoch
    wire.pointee.start_offset = self.startOffset
  }
}

extension NewswireV1.TopicPartitions: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.v1.TopicPartitions"
  package typealias Wire = Newswire__V1__TopicPartitions
  package static let schema = MessageSchema(of: Newswire__V1__TopicPartitions.self, newswire__v1__topic_partitions__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__V1__TopicPartitions>) {
    CValue.assign(&self.topic, wire.pointee.topic)
    CValue.assign(&self.topicID, wire.pointee.topic_id)
    self.partitions = CValue.numbers(wire.pointee.partitions, wire.pointee.n_partitions)
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__V1__TopicPartitions>, in arena: Arena) {
    newswire__v1__topic_partitions__init(wire)
    wire.pointee.topic = arena.string(self.topic)
    wire.pointee.topic_id = arena.bytes(self.topicID)
    (wire.pointee.n_partitions, wire.pointee.partitions) = arena.numbers(self.partitions)
  }
}

extension NewswireV1.ErrorDetail: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.v1.ErrorDetail"
  package typealias Wire = Newswire__V1__ErrorDetail
  package static let schema = MessageSchema(of: Newswire__V1__ErrorDetail.self, newswire__v1__error_detail__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__V1__ErrorDetail>) {
    self.code = wire.pointee.code
    CValue.assign(&self.reason, wire.pointee.reason)
    CValue.assign(&self.message, wire.pointee.message)
    self.retriable = wire.pointee.retriable != 0
    self.metadata = CValue.dictionary(wire.pointee.metadata, wire.pointee.n_metadata) {
      (CValue.string($0.pointee.key), CValue.string($0.pointee.value))
    }
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__V1__ErrorDetail>, in arena: Arena) {
    newswire__v1__error_detail__init(wire)
    wire.pointee.code = self.code
    wire.pointee.reason = arena.string(self.reason)
    wire.pointee.message = arena.string(self.message)
    wire.pointee.retriable = self.retriable ? 1 : 0
    (wire.pointee.n_metadata, wire.pointee.metadata) = arena.dictionary(self.metadata, newswire__v1__error_detail__metadata_entry__init) {
      entry, key, value in
      entry.pointee.key = arena.string(key)
      entry.pointee.value = arena.string(value)
    }
  }
}

extension NewswireV1.LogCompaction: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.v1.LogCompaction"
  package typealias Wire = Newswire__V1__LogCompaction
  package static let schema = MessageSchema(of: Newswire__V1__LogCompaction.self, newswire__v1__log_compaction__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__V1__LogCompaction>) {
    self.cleanedEndOffset = wire.pointee.cleaned_end_offset
    self.comparedEndOffset = wire.pointee.compared_end_offset
    self.dirtyBytes = wire.pointee.dirty_bytes
    self.dirtyRatio = wire.pointee.dirty_ratio
    self.run = wire.pointee.run.map { .init(wire: $0) }
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__V1__LogCompaction>, in arena: Arena) {
    newswire__v1__log_compaction__init(wire)
    wire.pointee.cleaned_end_offset = self.cleanedEndOffset
    wire.pointee.compared_end_offset = self.comparedEndOffset
    wire.pointee.dirty_bytes = self.dirtyBytes
    wire.pointee.dirty_ratio = self.dirtyRatio
    if let message = self.run { wire.pointee.run = arena.message(message) }
  }
}

extension NewswireV1.LogScrub: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.v1.LogScrub"
  package typealias Wire = Newswire__V1__LogScrub
  package static let schema = MessageSchema(of: Newswire__V1__LogScrub.self, newswire__v1__log_scrub__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__V1__LogScrub>) {
    self.startedMs = wire.pointee.started_ms
    self.endedMs = wire.pointee.ended_ms
    self.readBytes = wire.pointee.read_bytes
    self.mendedCount = wire.pointee.mended_count
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__V1__LogScrub>, in arena: Arena) {
    newswire__v1__log_scrub__init(wire)
    wire.pointee.started_ms = self.startedMs
    wire.pointee.ended_ms = self.endedMs
    wire.pointee.read_bytes = self.readBytes
    wire.pointee.mended_count = self.mendedCount
  }
}

extension NewswireV1.CompactionRun: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.v1.CompactionRun"
  package typealias Wire = Newswire__V1__CompactionRun
  package static let schema = MessageSchema(of: Newswire__V1__CompactionRun.self, newswire__v1__compaction_run__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__V1__CompactionRun>) {
    self.startedMs = wire.pointee.started_ms
    self.endedMs = wire.pointee.ended_ms
    self.passes = wire.pointee.passes
    self.targetEndOffset = wire.pointee.target_end_offset
    self.passBytes = wire.pointee.pass_bytes
    self.readBytes = wire.pointee.read_bytes
    self.writtenBytes = wire.pointee.written_bytes
    self.replacedBytes = wire.pointee.replaced_bytes
    self.recordCount = wire.pointee.record_count
    self.removedCount = wire.pointee.removed_count
    self.error = wire.pointee.error.map { .init(wire: $0) }
    self.passDirtyBytes = wire.pointee.pass_dirty_bytes
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__V1__CompactionRun>, in arena: Arena) {
    newswire__v1__compaction_run__init(wire)
    wire.pointee.started_ms = self.startedMs
    wire.pointee.ended_ms = self.endedMs
    wire.pointee.passes = self.passes
    wire.pointee.target_end_offset = self.targetEndOffset
    wire.pointee.pass_bytes = self.passBytes
    wire.pointee.read_bytes = self.readBytes
    wire.pointee.written_bytes = self.writtenBytes
    wire.pointee.replaced_bytes = self.replacedBytes
    wire.pointee.record_count = self.recordCount
    wire.pointee.removed_count = self.removedCount
    if let message = self.error { wire.pointee.error = arena.message(message) }
    wire.pointee.pass_dirty_bytes = self.passDirtyBytes
  }
}
