/// The reason a call was refused, sent as the `reason` of the status's `google.rpc.ErrorInfo`.
///
/// All services share this catalogue. Published names never change.
public enum ErrorReason: String, CaseIterable, Sendable {
  case brokerInUse = "BROKER_IN_USE"
  case brokerNotAvailable = "BROKER_NOT_AVAILABLE"
  case clusterMismatch = "CLUSTER_MISMATCH"
  case corruptRecordBatch = "CORRUPT_RECORD_BATCH"
  case coordinatorNotAvailable = "COORDINATOR_NOT_AVAILABLE"
  case dataCorrupt = "DATA_CORRUPT"
  case deadlineExceeded = "DEADLINE_EXCEEDED"
  case diskFailed = "DISK_FAILED"
  case diskFull = "DISK_FULL"
  case duplicateSequence = "DUPLICATE_SEQUENCE"
  case fencedBrokerEpoch = "FENCED_BROKER_EPOCH"
  case fencedInstanceID = "FENCED_INSTANCE_ID"
  case fencedLeaderEpoch = "FENCED_LEADER_EPOCH"
  case fencedMemberEpoch = "FENCED_MEMBER_EPOCH"
  case fencedPartitionEpoch = "FENCED_PARTITION_EPOCH"
  case fencedProducerEpoch = "FENCED_PRODUCER_EPOCH"
  case groupFull = "GROUP_FULL"
  case groupNotEmpty = "GROUP_NOT_EMPTY"
  case heartbeatSuperseded = "HEARTBEAT_SUPERSEDED"
  case idInUse = "ID_IN_USE"
  case ineligibleReplica = "INELIGIBLE_REPLICA"
  case `internal` = "INTERNAL"
  case invalidConfiguration = "INVALID_CONFIGURATION"
  case invalidPartitionCount = "INVALID_PARTITION_COUNT"
  case invalidReplicationFactor = "INVALID_REPLICATION_FACTOR"
  case invalidRequest = "INVALID_REQUEST"
  case invalidTopicName = "INVALID_TOPIC_NAME"
  case leaderNotAvailable = "LEADER_NOT_AVAILABLE"
  case messageTooLarge = "MESSAGE_TOO_LARGE"
  case notEnoughReplicas = "NOT_ENOUGH_REPLICAS"
  case notGroupCoordinator = "NOT_GROUP_COORDINATOR"
  case notLeader = "NOT_LEADER"
  case offsetOutOfRange = "OFFSET_OUT_OF_RANGE"
  case outOfOrderSequence = "OUT_OF_ORDER_SEQUENCE"
  case outcomeUnknown = "OUTCOME_UNKNOWN"
  case partitionNotAssigned = "PARTITION_NOT_ASSIGNED"
  case partitionOutOfRange = "PARTITION_OUT_OF_RANGE"
  case permissionDenied = "PERMISSION_DENIED"
  case resourceExhausted = "RESOURCE_EXHAUSTED"
  case shuttingDown = "SHUTTING_DOWN"
  case staleMemberEpoch = "STALE_MEMBER_EPOCH"
  case topicAlreadyExists = "TOPIC_ALREADY_EXISTS"
  case unauthenticated = "UNAUTHENTICATED"
  case unknownBroker = "UNKNOWN_BROKER"
  case unknownGroup = "UNKNOWN_GROUP"
  case unknownLeaderEpoch = "UNKNOWN_LEADER_EPOCH"
  case unknownMemberID = "UNKNOWN_MEMBER_ID"
  case unknownProducerID = "UNKNOWN_PRODUCER_ID"
  case unknownTopic = "UNKNOWN_TOPIC"
  case unreleasedInstanceID = "UNRELEASED_INSTANCE_ID"
  case unsupported = "UNSUPPORTED"
  case unsupportedCompression = "UNSUPPORTED_COMPRESSION"
  case unsupportedVersion = "UNSUPPORTED_VERSION"
}

/// gRPC status codes, with their wire values.
public enum StatusCode: Int, CaseIterable, Sendable {
  case ok = 0
  case cancelled, unknown, invalidArgument, deadlineExceeded, notFound, alreadyExists, permissionDenied
  case resourceExhausted, failedPrecondition, aborted, outOfRange, unimplemented, `internal`, unavailable
  case dataLoss, unauthenticated
}

extension ErrorReason {
  /// What a caller needs to know about an error reason.
  public struct Entry: Sendable {
    /// The gRPC status code sent with this reason.
    public let code: StatusCode
    /// True if the same call can succeed later without any intervention.
    public let isRetriable: Bool
    /// What the user should do about it.
    public let advice: String
  }

  /// The catalogue entry for this reason.
  public var entry: Entry {
    func retry(_ code: StatusCode, _ advice: String) -> Entry { Entry(code: code, isRetriable: true, advice: advice) }
    func final(_ code: StatusCode, _ advice: String) -> Entry { Entry(code: code, isRetriable: false, advice: advice) }
    switch self {
    case .brokerInUse: return final(.failedPrecondition, "drain and stop the broker first")
    case .brokerNotAvailable: return retry(.unavailable, "try again; if this persists, check the broker's log")
    case .clusterMismatch: return final(.failedPrecondition, "check which cluster this node was configured for")
    case .corruptRecordBatch: return final(.invalidArgument, "rebuild the batch; its bytes are not valid")
    case .coordinatorNotAvailable:
      return retry(.unavailable, "try again; if this persists, check that all of the cluster's nodes are running")
    case .dataCorrupt: return final(.dataLoss, "check the broker's log; it repairs the replica if there is another")
    case .deadlineExceeded: return retry(.deadlineExceeded, "allow more time, or find the cause of the delay")
    case .diskFailed: return retry(.unavailable, "replace the disk; the broker's log names it")
    case .diskFull: return retry(.resourceExhausted, "free space on the node's disk, or shorten retention.ms")
    case .duplicateSequence: return final(.alreadyExists, "nothing to do: the records are already in the log")
    case .fencedBrokerEpoch: return final(.aborted, "register the broker again")
    case .fencedInstanceID: return final(.aborted, "stop the other member with the same instance id")
    case .fencedLeaderEpoch: return retry(.aborted, "refresh the metadata and try again")
    case .fencedMemberEpoch: return final(.aborted, "join the group again with epoch 0")
    case .fencedPartitionEpoch: return retry(.aborted, "refresh the metadata and try again")
    case .fencedProducerEpoch: return final(.aborted, "stop this producer: a newer one has taken over its id")
    case .groupFull: return final(.resourceExhausted, "use fewer members, or raise the group coordinator's limit")
    case .groupNotEmpty: return final(.failedPrecondition, "stop the group's members first")
    case .heartbeatSuperseded: return final(.aborted, "nothing to do: a newer heartbeat of this member replaced it")
    case .idInUse: return retry(.alreadyExists, "stop the other node with this id, or give this one another id")
    case .ineligibleReplica: return retry(.failedPrecondition, "try again when the replica's broker is alive")
    case .internal: return final(.internal, "report it with the node's log")
    case .invalidConfiguration: return final(.invalidArgument, "correct the named key")
    case .invalidPartitionCount: return final(.invalidArgument, "choose another number of partitions")
    case .invalidReplicationFactor: return final(.invalidArgument, "choose a factor that the brokers can hold")
    case .invalidRequest: return final(.invalidArgument, "correct the named field")
    case .invalidTopicName: return final(.invalidArgument, "choose another name")
    case .leaderNotAvailable: return retry(.unavailable, "try again; if this persists, check the partition's brokers")
    case .messageTooLarge: return final(.invalidArgument, "send less data at once")
    case .notEnoughReplicas:
      return retry(.unavailable, "try again; if this persists, check the other replicas' brokers and disks")
    case .notGroupCoordinator: return retry(.unavailable, "refresh the metadata and call the right node")
    case .notLeader: return retry(.unavailable, "call the named leader, or omit newswire-forward: never")
    case .offsetOutOfRange: return final(.outOfRange, "choose an offset within the range in the response")
    case .outOfOrderSequence:
      return final(
        .failedPrecondition,
        "send the missing records first; if they were acknowledged, they are lost: continue in the producer's next "
          + "epoch")
    case .outcomeUnknown: return final(.unknown, "check for the record; with a producer id, it is safe to retry")
    case .partitionNotAssigned:
      return final(.failedPrecondition, "stop reading the partition: the group has revoked it from this member")
    case .partitionOutOfRange: return final(.notFound, "choose one of the topic's partitions")
    case .permissionDenied: return final(.permissionDenied, "use a certificate whose role allows this call")
    case .resourceExhausted: return retry(.resourceExhausted, "slow down and try again")
    case .shuttingDown: return retry(.unavailable, "try again at another node")
    case .staleMemberEpoch:
      return retry(
        .aborted, "follow the latest heartbeat response; fetch the offsets of returned partitions first")
    case .topicAlreadyExists: return final(.alreadyExists, "choose another name, or use the existing topic")
    case .unauthenticated: return final(.unauthenticated, "use a certificate issued by the cluster's authority")
    case .unknownBroker: return final(.notFound, "check the broker's id")
    case .unknownGroup: return final(.notFound, "check the group's name")
    case .unknownLeaderEpoch: return retry(.unavailable, "try again; this node does not know that epoch yet")
    case .unknownMemberID: return final(.notFound, "join the group again with epoch 0")
    case .unknownProducerID:
      return final(
        .failedPrecondition,
        "send the producer's first records first; if they were acknowledged, continue in its next epoch, from 0")
    case .unknownTopic: return final(.notFound, "create the topic, or check its name")
    case .unreleasedInstanceID: return retry(.failedPrecondition, "stop the other member with the same instance id")
    case .unsupported: return final(.unimplemented, "call a node or use a version that supports it")
    case .unsupportedCompression: return final(.invalidArgument, "use none, gzip, snappy, lz4 or zstd")
    case .unsupportedVersion: return final(.failedPrecondition, "use a version that both sides support")
    }
  }
}

/// A refused request: the reason, a message for people, and details for programs.
///
/// The only error type that cores return and services send. `metadata` becomes `ErrorInfo.metadata`.
public struct Refusal: Error, Hashable, Sendable, CustomStringConvertible {
  /// The reason from the catalogue.
  public let reason: ErrorReason
  /// What happened and where, in plain words. The catalogue's advice is appended when it is sent.
  public let message: String
  /// Details for programs, such as `leader_address` or `log_end_offset`.
  public let metadata: [String: String]
  /// The invalid request field, if any (`google.rpc.BadRequest`).
  public let field: String?

  /// Creates a refusal; `message` says what happened and where.
  public init(_ reason: ErrorReason, _ message: String, metadata: [String: String] = [:], field: String? = nil) {
    self.reason = reason
    self.message = message
    self.metadata = metadata
    self.field = field
  }

  /// Decodes a refusal that was sent with the catalogue's advice after its message.
  public init(received message: String, _ reason: ErrorReason, metadata: [String: String], field: String?) {
    let advice = ": \(Self.entry(of: reason, metadata).advice)"
    self.init(
      reason, message.hasSuffix(advice) ? String(message.dropLast(advice.count)) : message, metadata: metadata,
      field: field)
  }

  /// What the caller needs to know about this refusal.
  public var entry: ErrorReason.Entry { Self.entry(of: reason, metadata) }

  private static func entry(of reason: ErrorReason, _ metadata: [String: String]) -> ErrorReason.Entry {
    // A reader whose log has diverged would get the same answer for ever.
    guard reason == .fencedLeaderEpoch, metadata["end_offset"] != nil else { return reason.entry }
    return .init(
      code: reason.entry.code, isRetriable: false, advice: "the records read since then are lost; continue from there")
  }

  /// The message, reason and advice on one line.
  public var description: String { "\(message) (\(reason.rawValue)): \(entry.advice)" }
}
