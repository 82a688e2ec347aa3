public import ClusterMetadata
public import Model
public import SegmentedLog

/// A log that has been opened.
public protocol ReplicaLog {
  /// How far it reaches.
  var reach: OffsetAndEpoch { get }
}

/// A replica found on disk when the broker started, whether it could be opened or not.
public struct FoundReplica<Log: ReplicaLog> {
  /// The partition.
  public let place: TopicPartition
  /// The disk folder that holds it.
  public let folder: UUID128
  /// Its log, or why that could not be opened.
  public let outcome: Result<Log, LogFailure>

  /// Creates a finding.
  public init(place: TopicPartition, folder: UUID128, outcome: Result<Log, LogFailure>) {
    self.place = place
    self.folder = folder
    self.outcome = outcome
  }

  var reach: OffsetAndEpoch? { try? outcome.get().reach }

  private var corruption: LogFailure? {
    if case .failure(let failure) = outcome, failure.reason == .dataCorrupt { failure } else { nil }
  }

  /// How far the logs reach, for replicas that may have lost their last records. Of several copies, the most complete
  /// one counts. One that can only be opened later counts as empty.
  public static func reaches(among found: some Sequence<FoundReplica>) -> [TopicPartition: OffsetAndEpoch] {
    let reaches = found.compactMap { replica -> (TopicPartition, OffsetAndEpoch)? in
      if case .failure(let failure) = replica.outcome, !failure.isTransient { return nil }
      // Even an empty log may lead, if no other one has more.
      let reach = replica.reach ?? .nothing
      return (replica.place, OffsetAndEpoch(lastEpoch: reach.lastEpoch ?? .zero, endOffset: reach.endOffset))
    }
    return Dictionary(reaches, uniquingKeysWith: max)
  }

  /// The damage to report with the registration. If a copy in another folder may be sound, only the metadata can tell
  /// which one counts.
  public static func damages(among found: [FoundReplica]) -> [(place: TopicPartition, damage: ReplicaDamage)] {
    let sound = Set(found.lazy.filter { $0.corruption == nil }.map(\.place))
    return found.compactMap { replica in
      guard let failure = replica.corruption, !sound.contains(replica.place) else { return nil }
      let refusal = failure.refusal("partition \(replica.place)")
      return (replica.place, ReplicaDamage(refusal, leaderEpoch: .zero, registration: nil))
    }
  }
}

extension FoundReplica: Sendable where Log: Sendable {}

/// The replicas found at the start that the metadata has not placed yet.
struct UnplacedReplicas<Log: ReplicaLog> {
  private var firsts: [TopicPartition: FoundReplica<Log>]
  /// Further copies of the same replicas in other folders.
  private var copies: [TopicPartition: [FoundReplica<Log>]] = [:]

  init(_ found: [FoundReplica<Log>]) {
    firsts = Dictionary(minimumCapacity: found.count)
    for replica in found {
      if firsts[replica.place] == nil {
        firsts[replica.place] = replica
      } else {
        copies[replica.place, default: []].append(replica)
      }
    }
  }

  var places: some Sequence<TopicPartition> { firsts.keys }

  /// Removes and returns all copies of a replica.
  mutating func take(_ place: TopicPartition) -> [FoundReplica<Log>] {
    guard let first = firsts.removeValue(forKey: place) else { return [] }
    let others = copies.removeValue(forKey: place) ?? []
    // Free the dictionaries' storage once they are empty.
    if firsts.isEmpty { (firsts, copies) = ([:], [:]) }
    return [first] + others
  }
}
