public import ClusterMetadata
public import Model

/// Why a replica cannot be used, and what is left of it.
public struct ReplicaDamage: Sendable {
  /// What callers are told.
  public let refusal: Refusal
  /// What the coordinator is told.
  public let found: FoundDamage
  let registration: BrokerEpoch?

  /// Creates the damage of a log that is usable up to `end`. `leaderEpoch` is the latest one known when it was found, and
  /// `registration` that of the process; nil before the first one.
  public init(_ refusal: Refusal, end: OffsetAndEpoch = .nothing, leaderEpoch: LeaderEpoch, registration: BrokerEpoch?)
  {
    self.refusal = refusal
    found = FoundDamage(end: end, leaderEpoch: leaderEpoch)
    self.registration = registration
  }

  /// The damage as if it had been found in `term`.
  func dated(_ term: ReplicaTerm) -> ReplicaDamage {
    ReplicaDamage(refusal, end: found.end, leaderEpoch: term.leaderEpoch, registration: term.registration)
  }

  var term: ReplicaTerm { ReplicaTerm(registration: registration, leaderEpoch: found.leaderEpoch) }
}

/// A leader epoch under one registration of the follower. For that long, a leader counts on all that the follower has held.
struct ReplicaTerm: Equatable {
  let registration: BrokerEpoch?
  let leaderEpoch: LeaderEpoch
}
