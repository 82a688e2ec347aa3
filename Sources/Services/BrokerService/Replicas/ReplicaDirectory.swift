internal import ClusterMetadata
internal import DiskIO
internal import Model
internal import Observability
internal import ReplicaRoster
internal import Runtime
internal import SegmentedLog

/// Creates, opens and deletes this broker's replicas as `ReplicaRoster` decides. Belongs to the first loop.
final class ReplicaDirectory: DiskInventory {
  typealias Roster = ReplicaRoster<OpenedLog>

  /// How long to wait after a deletion has failed for lack of space or descriptors.
  private static let deletionPause = Duration.seconds(5)

  private let id: BrokerID
  private let keepers: [UUID128: FolderKeeper]
  private let lanes: BrokerLanes
  private let health: DiskHealth
  private let metrics: BrokerMetrics
  private let logger: Logger
  private let loop: EventLoop
  private var roster: Roster
  private var isClosed = false
  /// True if damaged replicas are going to be looked at.
  private var isRepairScheduled = false
  /// Called when the metadata up to this offset has been applied under the current registration.
  var onApplied: (MetadataOffset) -> Void = { _ in }

  init(
    id: BrokerID, folders: BrokerFolders, found: [FoundReplica<OpenedLog>], lanes: BrokerLanes, health: DiskHealth,
    metrics: BrokerMetrics, logger: Logger, loop: EventLoop
  ) {
    self.id = id
    keepers = Dictionary(
      uniqueKeysWithValues: folders.all.map {
        ($0.id, FolderKeeper($0, bookmarks: folders.scrubBookmarks, health: health, logger: logger, loop: loop))
      })
    roster = Roster(broker: id, folders: folders.all.map(\.id), found: found)
    self.lanes = lanes
    self.health = health
    self.metrics = metrics
    self.logger = logger
    self.loop = loop
    for keeper in keepers.values {
      keeper.onOpened = { [weak self] in self?.handle(.opened($0, $1)) }
      keeper.canSpareCopies = { [weak self] place in
        self.map { $0.roster.canSpareDamagedCopies(of: place, $0) } ?? false
      }
    }
  }

  /// Starts watching the disks.
  func start() { for keeper in keepers.values { keeper.start() } }

  /// Stops opening and deleting replicas.
  func close() {
    isClosed = true
    for keeper in keepers.values { keeper.close() }
  }

  /// Stores the scrub's bookmarks in every folder.
  func keep(_ bookmarks: [ScrubBookmark]) { for keeper in keepers.values { keeper.keep(bookmarks) } }

  // MARK: Events

  func handle(_ event: Roster.Event) {
    guard !isClosed else { return }
    for effect in roster.handle(event, self) { perform(effect) }
    metrics.replicas.set(roster.count)
  }

  /// Looks for damaged replicas that can start over. The metadata may allow that before the damage was reported.
  ///
  /// Many may be reported at the same time, so it waits a moment for more.
  func scheduleRepair() {
    guard !isRepairScheduled else { return }
    isRepairScheduled = true
    _ = loop.schedule(after: .milliseconds(100)) { [weak self] in
      guard let self else { return }
      isRepairScheduled = false
      for place in health.damagedPlaces { handle(.damageNoted(place)) }
    }
  }

  func damage(of place: TopicPartition) -> ReplicaDamage? { health.damage(of: place) }

  func hasHeld(_ place: TopicPartition, in folder: UUID128) -> Bool { keepers[folder]?.folder.hasHeld(place) ?? false }

  // MARK: Effects

  private func perform(_ effect: Roster.Effect) {
    switch effect {
    case .resignAll: for lane in lanes.all { lane.execute { $0.resignAll() } }
    case .applied(let image):
      metrics.partitionsLed.set(roster.ledCount)
      onApplied(image.endOffset)
    case .open(let assignment, let folder):
      keepers[folder]?.open(assignment.place, LogConfiguration(assignment.configuration))
    case .serve(let log, let assignment, let folder):
      lanes.owner(of: assignment.place).execute { $0.add(log, in: folder, assignment) }
    case .update(let assignment): lanes.owner(of: assignment.place).execute { $0.update(assignment) }
    case .refuse(let place, let refusal): lanes.owner(of: place).execute { $0.add(refusal, for: place) }
    case .reportFailure(let place, let folder, let failure):
      // Transient failures keep recurring, for thousands of replicas.
      let key = failure.isTransient ? "replica \(folder) \(failure.reason)" : "replica \(place) \(failure)"
      logger.once(key: key, .error, "replica cannot be used", ["partition": "\(place)", "cause": "\(failure)"])
      if case .diskFull = failure { health.full(folder, failure) }
      if case .disk = failure { health.failed(folder, failure) }
    case .reportLoss(let place): logger.error("replica is missing, and begins empty", ["partition": "\(place)"])
    case .noteMisplaced(let assignment, let refusal):
      lanes.owner(of: assignment.place).execute {
        $0.replica(of: assignment.place)?.misplaced(refusal, in: assignment.state)
      }
    case .noteDamage(let place, let damage): health.damaged(place, damage)
    case .renewDamage(let place, let damage): health.renew(place, damage)
    case .forgetDamage(let place): health.forget(place)
    case .retry(let place, let pause): _ = loop.schedule(after: pause) { [weak self] in self?.handle(.retryDue(place)) }
    case .quarantine(let place, let folder):
      closeLog(of: place, next: nil, isKept: true) { $0.quarantine(place, in: folder) }
    case .setAside(let place, let folder): setAside(place, in: folder)
    case .delete(let place, let folder, let next):
      closeLog(of: place, next: next, isKept: false) { $0.delete(place, in: folder) }
    }
  }

  /// Takes a replica from its lane. A leader first finishes its writes, if `next` names its successor.
  private func closeLog(
    of place: TopicPartition, next: PartitionState?, isKept: Bool,
    completion: @escaping @Sendable (ReplicaDirectory) -> Void
  ) {
    let me = LoopBound(self, on: loop)
    lanes.owner(of: place).execute { lane in
      lane.change(place, to: next) { lane.remove(place, isKept: isKept) { me.enqueue(completion) } }
    }
  }

  private func quarantine(_ place: TopicPartition, in id: UUID128) {
    guard let keeper = keepers[id] else { return }
    keeper.quarantine(place) { [weak self, logger] outcome in
      if case .success = outcome {
        logger.info("damaged replica put aside", ["partition": "\(place)", "folder": "\(keeper.folder.path)"])
      }
      self?.handle(.quarantined(place, outcome))
    }
  }

  private func setAside(_ place: TopicPartition, in id: UUID128) {
    guard let keeper = keepers[id] else { return }
    keeper.run { folder throws(LogFailure) in
      try folder.setAsideUnknown(place)
    } completion: { [weak self, logger] outcome in
      self?.handle(.removed(place, folder: id))
      switch outcome {
      case .success:
        logger.warning(
          "replica put aside for a week: the cluster has none of it here",
          ["partition": "\(place)", "folder": "\(keeper.folder.path)"])
      case .failure(let failure):
        logger.error("replica not put aside", ["partition": "\(place)", "cause": "\(failure)"])
      }
    }
  }

  private func delete(_ place: TopicPartition, in id: UUID128) {
    guard !isClosed, let keeper = keepers[id] else { return handle(.removed(place, folder: id)) }
    keeper.delete(place) { [weak self, logger, loop] outcome in
      switch outcome {
      case .success: logger.info("replica deleted", ["partition": "\(place)"])
      case .failure(let failure):
        logger.error("replica not deleted", ["partition": "\(place)", "cause": "\(failure)"])
        guard failure.isTransient else { break }
        loop.schedule(after: Self.deletionPause) { self?.delete(place, in: id) }
        return
      }
      self?.handle(.removed(place, folder: id))
    }
  }
}
