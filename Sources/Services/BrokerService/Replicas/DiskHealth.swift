internal import ClusterMetadata
internal import DiskIO
internal import Messages
internal import Model
internal import Observability
internal import ReplicaRoster
internal import SegmentedLog
internal import Synchronization

/// The state of this broker's disks: failed, full and hanging folders, and damaged replicas.
///
/// Each registration and heartbeat reports it to the coordinator, which moves leadership to other brokers where
/// possible.
final class DiskHealth: Sendable {
  private struct Damaged {
    var damage: ReplicaDamage
    /// If all damage lies in segments: an offset in the last such segment.
    var upTo: Offset?
  }

  private struct State {
    var failed: [UUID128: LogFailure] = [:]
    var full: [UUID128: Refusal] = [:]
    var rooms: [UUID128: Int] = [:]
    var hanging: Set<UUID128> = []
    var damaged: [TopicPartition: Damaged] = [:]
    var unsynced: [NewswireInternalV1.DamagedLog] = []
    var shortened: [TopicPartition: OffsetAndEpoch] = [:]
  }

  private let state = Mutex(State())
  private let changed = Mutex<(@Sendable () -> Void)?>(nil)
  private let logger: Logger

  init(logger: Logger) { self.logger = logger }

  /// Calls `body` after each change, on any thread.
  func onChange(_ body: @escaping @Sendable () -> Void) { changed.withLock { $0 = body } }

  /// Notes what was found when the replicas were opened.
  func take(_ found: [FoundReplica<OpenedLog>], in folders: [LogFolder]) {
    func ends(in folders: [LogFolder]) -> [TopicPartition: OffsetAndEpoch] {
      FoundReplica.reaches(among: found.lazy.filter { copy in folders.contains { $0.id == copy.folder } })
    }
    let rotten = folders.filter(\.hasLostWrites)
    for folder in rotten {
      logger.error(
        "journal damaged: logs may lack their last records, and other replicas lead if there are any",
        ["folder": "\(folder.path)"])
    }
    state.withLock { state in
      state.unsynced = ends(in: folders.filter(\.isLeftOpen)).prefix(RegisterBroker.logsMax).map {
        Self.wire($0, $1, .zero)
      }
      state.shortened = ends(in: rotten)
    }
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
      defer { state.failed[folder] = state.failed[folder] ?? failure }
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

  /// Notes whether the folder's disk has stopped answering. While it has, it counts as full.
  func note(_ folder: UUID128, isHanging: Bool) {
    guard state.withLock({ isHanging ? $0.hanging.insert(folder).inserted : $0.hanging.remove(folder) != nil }) else {
      return
    }
    if isHanging {
      logger.error("disk folder hangs", ["folder": "\(folder)"])
    } else {
      logger.info("disk folder answers again", ["folder": "\(folder)"])
    }
    tellChanged()
  }

  /// True while the folder's disk does not answer.
  func isHanging(_ folder: UUID128) -> Bool { state.withLock { $0.hanging.contains(folder) } }

  /// Notes how many bytes balancing may add to the folder.
  func note(_ folder: UUID128, roomBytes: Int) { state.withLock { $0.rooms[folder] = roomBytes } }

  /// True if the folder is nearly full.
  func lacksRoom(_ folder: UUID128) -> Bool { state.withLock { $0.full[folder] != nil || $0.rooms[folder] ?? 0 < 0 } }

  /// How many bytes fit into each of the usable folders; nil if unknown.
  var roomBytes: Int? { state.withLock { $0.rooms }.filter { problem(of: $0.key) == nil }.values.min() }

  /// The folders that take no writes for now.
  var fullFolders: [UUID128] { state.withLock { $0.hanging.union($0.full.keys).sorted() } }

  /// The folders that have failed.
  var failedFolders: [UUID128] { state.withLock { $0.failed.keys.sorted() } }

  /// The reason why the folder takes no writes; nil if it does.
  func problem(of folder: UUID128) -> Refusal? {
    state.withLock { state in
      if let failure = state.failed[folder] { return failure.refusal("this disk folder is no longer used") }
      guard state.hanging.contains(folder) else { return state.full[folder] }
      return Refusal(.diskFailed, "this disk folder hangs: it is used again when its disk answers")
    }
  }

  /// The reason why nothing in the folder can be used; nil if it can.
  func failure(of folder: UUID128) -> LogFailure? { state.withLock { $0.failed[folder] } }

  // MARK: Replicas

  /// Marks a replica as damaged. Once it is neither in sync nor eligible to lead, it is replaced by a copy of the
  /// leader's. The damage lies in the segment with `offset` or an earlier one; nil if it may lie elsewhere.
  func damaged(_ place: TopicPartition, _ damage: ReplicaDamage, upTo offset: Offset? = nil) {
    let isNew = state.withLock { state in
      var known = state.damaged[place] ?? Damaged(damage: damage, upTo: offset)
      known.upTo = offset.flatMap { offset in known.upTo.map { max($0, offset) } }
      return state.damaged.updateValue(known, forKey: place) == nil
    }
    guard isNew else { return }
    logger.error("replica damaged", ["partition": "\(place)", "cause": "\(damage.refusal.message)"])
    tellChanged()
  }

  /// Replaces the damage that has been noted, if it still is. The next heartbeat reports it.
  func renew(_ place: TopicPartition, _ damage: ReplicaDamage) {
    state.withLock { $0.damaged[place]?.damage = damage }
  }

  /// Clears the damage, because the replica starts over, or it or its damaged segments have been removed.
  func forget(_ place: TopicPartition) { state.withLock { $0.damaged[place] = nil } }

  /// The replicas that are whole again once this offset has left the disk.
  var damagedOffsets: [TopicPartition: Offset] { state.withLock { $0.damaged.compactMapValues(\.upTo) } }

  /// The damage of a replica; nil if there is none.
  func damage(of place: TopicPartition) -> ReplicaDamage? { state.withLock { $0.damaged[place]?.damage } }

  /// The damaged replicas.
  var damagedPlaces: [TopicPartition] { state.withLock { $0.damaged.keys.sorted() } }

  /// The damaged replicas to report to the coordinator. Those that may only be shorter than they were are reported until
  /// the process has registered: they catch up like any follower.
  var damagedLogs: [NewswireInternalV1.DamagedLog] {
    let (damaged, shortened) = state.withLock { ($0.damaged.mapValues(\.damage), $0.shortened) }
    let logs = damaged.sorted { $0.key < $1.key }.map { place, damage in
      Self.wire(place, damage.found.end, damage.found.leaderEpoch)
    }
    // No duplicates: the coordinator recognizes a truncated list by its number of replicas.
    let others = shortened.filter { damaged[$0.key] == nil }.map { Self.wire($0, $1, .zero) }
    return Array((logs + others).prefix(RegisterBroker.logsMax))
  }

  /// The logs that the last process has not closed. Reported until the process has registered.
  var unsyncedLogs: [NewswireInternalV1.DamagedLog] { state.withLock { $0.unsynced } }

  /// Called when the process has registered.
  func registered() { state.withLock { ($0.unsynced, $0.shortened) = ([], [:]) } }

  private static func wire(
    _ place: TopicPartition, _ end: OffsetAndEpoch, _ leaderEpoch: LeaderEpoch
  ) -> NewswireInternalV1.DamagedLog {
    NewswireInternalV1.DamagedLog(
      topicID: place.topic.bytes, partition: place.partition.rawValue, lastEpoch: end.lastEpoch?.rawValue ?? -1,
      endOffset: end.endOffset.rawValue, leaderEpoch: leaderEpoch.rawValue)
  }

  private func tellChanged() { changed.withLock { $0 }?() }
}
