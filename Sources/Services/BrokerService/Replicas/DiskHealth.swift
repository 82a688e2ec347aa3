internal import ClusterMetadata
internal import DiskIO
internal import Messages
internal import Model
internal import Observability
internal import ReplicaRoster
internal import SegmentedLog
internal import Synchronization

/// The state of this broker's disks: failed folders, full folders and damaged replicas.
///
/// Each registration and heartbeat reports it to the coordinator, which moves leadership to other brokers where
/// possible.
final class DiskHealth: Sendable {
  private struct State {
    var failed: [UUID128: Refusal] = [:]
    var full: [UUID128: Refusal] = [:]
    var damaged: [TopicPartition: ReplicaDamage] = [:]
    var unsynced: [NewswireInternalV1.DamagedLog] = []
  }

  /// The coordinator accepts no more at once.
  private static let toldMax = 50_000
  private let state = Mutex(State())
  private let changed = Mutex<(@Sendable () -> Void)?>(nil)
  private let logger: Logger

  init(logger: Logger) { self.logger = logger }

  /// Calls `body` after each change, on any thread.
  func onChange(_ body: @escaping @Sendable () -> Void) { changed.withLock { $0 = body } }

  /// Notes what was found when the replicas were opened. `hasLostCache` tells the folders whose machine has restarted.
  func take(_ found: [FoundReplica<OpenedLog>], hasLostCache: (UUID128) -> Bool) {
    let unsynced = found.compactMap { replica -> NewswireInternalV1.DamagedLog? in
      guard case .success(let log) = replica.outcome, hasLostCache(replica.folder) else { return nil }
      return Self.wire(replica.place, log.lastEpoch, log.logEndOffset, .zero)
    }
    state.withLock { $0.unsynced = Array(unsynced.prefix(Self.toldMax)) }
    for replica in found {
      if case .failure(let failure) = replica.outcome, case .disk = failure { failed(replica.folder, failure) }
    }
    for (place, damage) in FoundReplica.damages(among: found) { damaged(place, damage) }
  }

  // MARK: Folders

  /// Marks a folder as failed. It cannot be used until the broker restarts, because the state of its disk is unknown.
  func failed(_ folder: UUID128, _ failure: LogFailure) {
    let isNew = state.withLock { state in
      state.full[folder] = nil
      defer { state.failed[folder] = state.failed[folder] ?? failure.refusal("this disk folder is no longer used") }
      return state.failed[folder] == nil
    }
    guard isNew else { return }
    logger.error("disk folder failed", ["folder": "\(folder)", "cause": "\(failure)"])
    tellChanged()
  }

  /// Marks a folder as full. Leadership moves to other brokers where possible until there is space again.
  func full(_ folder: UUID128, _ failure: LogFailure) {
    let isNew = state.withLock { state in
      guard state.failed[folder] == nil, state.full[folder] == nil else { return false }
      state.full[folder] = failure.refusal("this disk folder is full")
      return true
    }
    guard isNew else { return }
    logger.error("disk folder full", ["folder": "\(folder)", "cause": "\(failure)"])
    tellChanged()
  }

  /// Notes that the folder has space again.
  func hasRoom(_ folder: UUID128) {
    guard state.withLock({ $0.full.removeValue(forKey: folder) }) != nil else { return }
    logger.info("disk folder has room again", ["folder": "\(folder)"])
    tellChanged()
  }

  /// The folders that are full.
  var fullFolders: [UUID128] { state.withLock { $0.full.keys.sorted() } }

  /// The folders that have failed.
  var failedFolders: [UUID128] { state.withLock { $0.failed.keys.sorted() } }

  /// The reason why the folder has failed or is full; nil if neither is the case.
  func problem(of folder: UUID128) -> Refusal? { state.withLock { $0.failed[folder] ?? $0.full[folder] } }

  /// The reason why nothing in the folder can be used; nil if it can.
  func failure(of folder: UUID128) -> Refusal? { state.withLock { $0.failed[folder] } }

  // MARK: Replicas

  /// Marks a replica as damaged. Once it is neither in sync nor eligible to lead, it is replaced by a copy of the
  /// leader's.
  func damaged(_ place: TopicPartition, _ damage: ReplicaDamage) {
    let isNew = state.withLock { state in
      defer { state.damaged[place] = state.damaged[place] ?? damage }
      return state.damaged[place] == nil
    }
    guard isNew else { return }
    logger.error("replica damaged", ["partition": "\(place)", "cause": "\(damage.refusal.message)"])
    tellChanged()
  }

  /// Clears the damage, because the replica begins anew or has been removed.
  func forget(_ place: TopicPartition) { _ = state.withLock { $0.damaged.removeValue(forKey: place) } }

  /// The damage of a replica; nil if there is none.
  func damage(of place: TopicPartition) -> ReplicaDamage? { state.withLock { $0.damaged[place] } }

  /// The damaged replicas.
  var damagedPlaces: [TopicPartition] { state.withLock { $0.damaged.keys.sorted() } }

  /// The damaged replicas to report to the coordinator.
  var damagedLogs: [NewswireInternalV1.DamagedLog] {
    state.withLock { $0.damaged }.sorted { $0.key < $1.key }.prefix(Self.toldMax).map { place, damage in
      Self.wire(place, damage.found.end.lastEpoch, damage.found.end.endOffset, damage.found.leaderEpoch)
    }
  }

  /// The logs that were open when the machine restarted. Reported until the process has registered.
  var unsyncedLogs: [NewswireInternalV1.DamagedLog] { state.withLock { $0.unsynced } }

  /// Called when the process has registered.
  func registered() { state.withLock { $0.unsynced = [] } }

  private static func wire(
    _ place: TopicPartition, _ lastEpoch: LeaderEpoch?, _ end: Offset, _ leaderEpoch: LeaderEpoch
  ) -> NewswireInternalV1.DamagedLog {
    NewswireInternalV1.DamagedLog(
      topicID: place.topic.bytes, partition: place.partition.rawValue, lastEpoch: lastEpoch?.rawValue ?? -1,
      endOffset: end.rawValue, leaderEpoch: leaderEpoch.rawValue)
  }

  private func tellChanged() { changed.withLock { $0 }?() }
}
