internal import Messages
internal import Model
internal import Partition

extension NewswireV1.ProducedPartition {
  /// Says where the records are, unless the caller has not asked for that.
  mutating func fill(_ outcome: ProduceAcknowledgement, for acks: Acks) {
    guard acks != .none else { return }
    baseOffset = outcome.baseOffset?.rawValue ?? -1
    leaderEpoch = outcome.leaderEpoch.rawValue
    timestampMs = outcome.maxTimestamp.rawValue
    replicas = Int32(outcome.replicas)
    replicasSynced = Int32(outcome.replicasSynced)
    logStartOffset = outcome.logStartOffset.rawValue
    duplicate = outcome.isDuplicate
  }
}

extension ErrorReason {
  /// True if nothing was appended, so that the write can safely be sent to another leader.
  var comesBeforeAppending: Bool { self == .notLeader || self == .leaderNotAvailable }
}

extension Acks {
  /// Nil for a number that the protocol does not have.
  init?(_ wire: NewswireV1.Acks) {
    switch wire {
    case .unspecified, .all: self = .all
    case .leader: self = .leader
    case .none: self = .none
    default: return nil
    }
  }

  var wire: NewswireV1.Acks {
    switch self {
    case .all: .all
    case .leader: .leader
    case .none: .none
    }
  }
}

extension Refusal {
  /// The answer to a produce request whose time has run out.
  static func unacknowledged(within patience: Duration) -> Refusal {
    let rounded = Duration.milliseconds(patience.milliseconds)
    return Refusal(.outcomeUnknown, "the records were not acknowledged within \(rounded)")
  }
}
