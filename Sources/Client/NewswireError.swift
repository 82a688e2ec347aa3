internal import Model

/// The error that this library throws for every failure except cancellation, which is a `CancellationError`.
///
/// Programs should check `reason` and `isRetriable`. `message` is for people: it says what happened, where, and what to
/// do.
///
/// ```swift
/// do {
///   try await admin.createTopic("orders", partitions: 6)
/// } catch let error as NewswireError where error.reason == .topicAlreadyExists {
///   // good enough
/// }
/// ```
public struct NewswireError: Error, Hashable, Sendable {
  /// A reason from the cluster's error catalogue, or one of this library's own. Names never change.
  public struct Reason: RawRepresentable, Hashable, Sendable, CustomStringConvertible {
    /// The name as sent by the cluster, such as `NOT_LEADER`.
    public let rawValue: String
    /// Creates a reason from its name, including names unknown to this version of the library.
    public init(rawValue: String) { self.rawValue = rawValue }
    /// The name.
    public var description: String { rawValue }
  }

  /// Why the operation failed.
  public let reason: Reason
  /// What happened, where, and what to do, in plain words.
  public let message: String
  /// Whether the same call can succeed later without anyone changing anything.
  public let isRetriable: Bool
  /// Details that a program may need to react, such as `log_start_offset` and `log_end_offset` with
  /// `OFFSET_OUT_OF_RANGE`.
  public let metadata: [String: String]
  /// True if the call has certainly not reached a node.
  var isUnprocessed = false

  /// Creates an error with the given reason.
  public init(_ reason: Reason, _ message: String, isRetriable: Bool = false, metadata: [String: String] = [:]) {
    self.reason = reason
    self.message = message
    self.isRetriable = isRetriable
    self.metadata = metadata
  }
}

extension NewswireError {
  /// True if both have the same reason, message, retriability and metadata.
  public static func == (one: Self, other: Self) -> Bool {
    (one.reason, one.message, one.isRetriable, one.metadata)
      == (other.reason, other.message, other.isRetriable, other.metadata)
  }

  /// Hashes the reason and the message.
  public func hash(into hasher: inout Hasher) {
    hasher.combine(reason)
    hasher.combine(message)
  }
}

extension NewswireError: CustomStringConvertible {
  /// The message, followed by the reason.
  public var description: String { "\(message) (\(reason))" }
}

extension NewswireError.Reason {
  /// The cluster has lost records that it had acknowledged to a producer. The metadata says which, as far as that is
  /// known.
  public static let acknowledgedRecordsLost = Self(rawValue: "ACKNOWLEDGED_RECORDS_LOST")
  /// The client, producer or consumer was closed.
  public static let closed = Self(rawValue: "CLOSED")
  /// No node could be reached, or the connection broke.
  public static let unavailable = Self(rawValue: "UNAVAILABLE")
  /// The call was cancelled, by the caller or by a node.
  public static let cancelled = Self(rawValue: "CANCELLED")
  /// A certificate, key or address in the client's configuration is invalid.
  public static let invalidClientConfiguration = Self(rawValue: "INVALID_CLIENT_CONFIGURATION")

  /// The broker still holds replicas.
  public static let brokerInUse = Self(rawValue: "BROKER_IN_USE")
  /// The broker does not exist or is not running.
  public static let brokerNotAvailable = Self(rawValue: "BROKER_NOT_AVAILABLE")
  /// A node failed unexpectedly; see its log for details.
  public static let `internal` = Self(rawValue: "INTERNAL")
  /// No coordinator is currently active.
  public static let coordinatorNotAvailable = Self(rawValue: "COORDINATOR_NOT_AVAILABLE")
  /// A record batch was corrupted in transit.
  public static let corruptRecordBatch = Self(rawValue: "CORRUPT_RECORD_BATCH")
  /// Records on a broker's disk are damaged.
  public static let dataCorrupt = Self(rawValue: "DATA_CORRUPT")
  /// The call's deadline has passed.
  public static let deadlineExceeded = Self(rawValue: "DEADLINE_EXCEEDED")
  /// A broker's disk has failed.
  public static let diskFailed = Self(rawValue: "DISK_FAILED")
  /// A broker's disk is full.
  public static let diskFull = Self(rawValue: "DISK_FULL")
  /// The records are already in the log.
  public static let duplicateSequence = Self(rawValue: "DUPLICATE_SEQUENCE")
  /// Another member is using the same instance ID.
  public static let fencedInstanceID = Self(rawValue: "FENCED_INSTANCE_ID")
  /// The partition has a newer leader epoch.
  public static let fencedLeaderEpoch = Self(rawValue: "FENCED_LEADER_EPOCH")
  /// Another producer is using this producer ID with a newer epoch.
  public static let fencedProducerEpoch = Self(rawValue: "FENCED_PRODUCER_EPOCH")
  /// The member's epoch is out of date: the group has removed the member or moved on without it.
  public static let fencedMemberEpoch = Self(rawValue: "FENCED_MEMBER_EPOCH")
  /// The group has reached its maximum number of members.
  public static let groupFull = Self(rawValue: "GROUP_FULL")
  /// The operation requires a group without members.
  public static let groupNotEmpty = Self(rawValue: "GROUP_NOT_EMPTY")
  /// A later heartbeat from the same member was answered instead of this one.
  static let heartbeatSuperseded = Self(rawValue: "HEARTBEAT_SUPERSEDED")
  /// A configuration key or value is invalid.
  public static let invalidConfiguration = Self(rawValue: "INVALID_CONFIGURATION")
  /// The number of partitions is invalid.
  public static let invalidPartitionCount = Self(rawValue: "INVALID_PARTITION_COUNT")
  /// The replication factor is invalid.
  public static let invalidReplicationFactor = Self(rawValue: "INVALID_REPLICATION_FACTOR")
  /// A field of the request is invalid.
  public static let invalidRequest = Self(rawValue: "INVALID_REQUEST")
  /// The topic name is invalid.
  public static let invalidTopicName = Self(rawValue: "INVALID_TOPIC_NAME")
  /// The partition currently has no leader.
  public static let leaderNotAvailable = Self(rawValue: "LEADER_NOT_AVAILABLE")
  /// A record or batch exceeds the size limit.
  public static let messageTooLarge = Self(rawValue: "MESSAGE_TOO_LARGE")
  /// Too few replicas are in sync to accept the write.
  public static let notEnoughReplicas = Self(rawValue: "NOT_ENOUGH_REPLICAS")
  /// Another group coordinator owns the group.
  public static let notGroupCoordinator = Self(rawValue: "NOT_GROUP_COORDINATOR")
  /// Another broker leads the partition.
  public static let notLeader = Self(rawValue: "NOT_LEADER")
  /// The offset is not, or no longer, in the log. The metadata gives the valid range.
  public static let offsetOutOfRange = Self(rawValue: "OFFSET_OUT_OF_RANGE")
  /// The leader is missing earlier records from this producer.
  public static let outOfOrderSequence = Self(rawValue: "OUT_OF_ORDER_SEQUENCE")
  /// The operation may or may not have taken effect.
  public static let outcomeUnknown = Self(rawValue: "OUTCOME_UNKNOWN")
  /// The partition is not, or no longer, assigned to the member.
  public static let partitionNotAssigned = Self(rawValue: "PARTITION_NOT_ASSIGNED")
  /// The topic has no such partition.
  public static let partitionOutOfRange = Self(rawValue: "PARTITION_OUT_OF_RANGE")
  /// The client's certificate does not grant permission for this operation.
  public static let permissionDenied = Self(rawValue: "PERMISSION_DENIED")
  /// A node is overloaded.
  public static let resourceExhausted = Self(rawValue: "RESOURCE_EXHAUSTED")
  /// A topic with this name already exists.
  public static let topicAlreadyExists = Self(rawValue: "TOPIC_ALREADY_EXISTS")
  /// The client did not present a certificate that the cluster trusts.
  public static let unauthenticated = Self(rawValue: "UNAUTHENTICATED")
  /// No broker has this ID.
  public static let unknownBroker = Self(rawValue: "UNKNOWN_BROKER")
  /// The group does not exist.
  public static let unknownGroup = Self(rawValue: "UNKNOWN_GROUP")
  /// The broker does not know this leader epoch yet.
  public static let unknownLeaderEpoch = Self(rawValue: "UNKNOWN_LEADER_EPOCH")
  /// The group has no member with this ID.
  public static let unknownMemberID = Self(rawValue: "UNKNOWN_MEMBER_ID")
  /// The leader does not know this producer, or has forgotten it.
  public static let unknownProducerID = Self(rawValue: "UNKNOWN_PRODUCER_ID")
  /// The topic does not exist.
  public static let unknownTopic = Self(rawValue: "UNKNOWN_TOPIC")
  /// The instance ID still belongs to another member, which has not left the group.
  public static let unreleasedInstanceID = Self(rawValue: "UNRELEASED_INSTANCE_ID")
  /// The cluster's version does not support the operation.
  public static let unsupported = Self(rawValue: "UNSUPPORTED")
  /// The compression codec is unknown or not allowed here.
  public static let unsupportedCompression = Self(rawValue: "UNSUPPORTED_COMPRESSION")
}

extension NewswireError {
  static func closed(_ what: String) -> NewswireError {
    NewswireError(.closed, "\(what) has been closed")
  }

  /// Converts a node's refusal, which carries a reason from the catalogue.
  init(_ refusal: Refusal) {
    self.init(
      Reason(rawValue: refusal.reason.rawValue), refusal.message, isRetriable: refusal.entry.isRetriable,
      metadata: refusal.metadata)
  }
}
