internal import ClusterMetadata
internal import DiskIO
internal import Model
internal import Observability
internal import ReplicaRoster
internal import Runtime
internal import SegmentedLog

/// Creates, opens and deletes this broker's replicas as `ReplicaRoster` decides. Belongs to the first loop.
final class ReplicaDirectory: DiskKnowledge {
  typealias Roster = ReplicaRoster<OpenedLog>

  /// A replica whose log is waiting to be opened.
  private struct Unopened {
    let place: TopicPartition
    let folder: LogFolder
    let configuration: LogConfiguration
  }

  /// Logs are opened in up to `openingMax` jobs at once, each with up to `openedTogetherMax` logs.
  private static let openingMax = 4
  private static let workersCount = 4
  private static let openedTogetherMax = 64
  private static let spaceCheck = Duration.seconds(2)
  private static let asideCheck = Duration.seconds(3600)
  /// A full folder counts as having space again when this much is free, or a twentieth of a small disk.
  private static let roomMin = 64 << 20

  private let id: BrokerID
  private let folders: BrokerFolders
  private let lanes: BrokerLanes
  private let health: DiskHealth
  private let metrics: BrokerMetrics
  private let logger: Logger
  private let loop: EventLoop
  private let workers = FolderWorkers(count: workersCount)
  private var roster: Roster
  private var unopened: ArraySlice<Unopened> = []
  private var openingCount = 0
  private var isClosed = false
  /// True if damaged replicas are going to be looked at.
  private var willMend = false
  /// Called when the metadata up to this offset has been applied under the current registration.
  var onApplied: (MetadataOffset) -> Void = { _ in }

  init(
    id: BrokerID, folders: BrokerFolders, found: [FoundReplica<OpenedLog>], lanes: BrokerLanes, health: DiskHealth,
    metrics: BrokerMetrics, logger: Logger, loop: EventLoop
  ) {
    self.id = id
    self.folders = folders
    roster = Roster(broker: id, folders: folders.all.map(\.id), found: found)
    self.lanes = lanes
    self.health = health
    self.metrics = metrics
    self.logger = logger
    self.loop = loop
  }

  /// Starts the periodic checks for space in full folders, and for replicas that were put aside long ago.
  func start() {
    _ = loop.schedule(every: Self.asideCheck) { [workers, loop, folders, logger] in
      workers.run(loop) {
        folders.all.compactMap { folder in
          do throws(LogFailure) { try folder.removeOldAside() } catch { return error }
          return nil
        }
      } completion: { (failures: [LogFailure]) in
        for failure in failures { logger.error("replicas not removed", ["cause": "\(failure)"]) }
      }
    }
    _ = loop.schedule(every: Self.spaceCheck) { [weak self] in
      guard let self else { return }
      for folder in folders.all where !folder.hasReserve || health.fullFolders.contains(folder.id) {
        lookForRoom(in: folder)
      }
      for folder in folders.all where folder.hasUnnotedRemovals && health.problem(of: folder.id) == nil && !isClosed {
        // After a failure, the next turn tries again.
        workers.run(loop, { try? folder.noteRemoved() }, completion: { _ in })
      }
    }
  }

  private func lookForRoom(in folder: LogFolder) {
    workers.run(loop) {
      guard let space = try? folder.space(), space.free >= min(Self.roomMin, space.total / 20) else { return false }
      folder.keepReserve()
      return true
    } completion: { [health] hasRoom in
      if hasRoom { health.hasRoom(folder.id) }
    }
  }

  /// Stops opening and deleting replicas.
  func close() { isClosed = true }

  // MARK: Events

  func handle(_ event: Roster.Event) {
    guard !isClosed else { return }
    for effect in roster.handle(event, self) { perform(effect) }
    metrics.replicas.set(roster.count)
  }

  /// Looks for damaged replicas that can begin anew. The metadata may have said so before the damage was reported.
  ///
  /// Many may be reported at the same time, so it waits a moment for more.
  func mendDamagedSoon() {
    guard !willMend else { return }
    willMend = true
    _ = loop.schedule(after: .milliseconds(100)) { [weak self] in
      guard let self else { return }
      willMend = false
      for place in health.damagedPlaces { handle(.damageNoted(place)) }
    }
  }

  func damage(of place: TopicPartition) -> ReplicaDamage? { health.damage(of: place) }

  func hasHeld(_ place: TopicPartition, in folder: UUID128) -> Bool { folders[folder]?.hasHeld(place) ?? false }

  // MARK: Effects

  private func perform(_ effect: Roster.Effect) {
    switch effect {
    case .resignAll: for lane in lanes.all { lane.execute { $0.resignAll() } }
    case .applied(let image):
      metrics.partitionsLed.set(image.topics(limit: .max).reduce(0) { $0 + $1.partitions.count { $0.leader == id } })
      onApplied(image.endOffset)
    case .open(let assignment, let folder): open(assignment, in: folder)
    case .serve(let log, let assignment, let folder):
      lanes.owner(of: assignment.place).execute { $0.add(log, in: folder, assignment) }
    case .update(let assignment): lanes.owner(of: assignment.place).execute { $0.update(assignment) }
    case .refuse(let place, let refusal): lanes.owner(of: place).execute { $0.add(refusal, for: place) }
    case .reportFailure(let place, let folder, let failure):
      logger.error("replica cannot be opened", ["partition": "\(place)", "cause": "\(failure)"])
      if case .diskFull = failure { health.full(folder, failure) }
      if case .disk = failure { health.failed(folder, failure) }
    case .reportLoss(let place): logger.error("replica is missing, and begins empty", ["partition": "\(place)"])
    case .noteMisplaced(let assignment, let refusal):
      lanes.owner(of: assignment.place).execute {
        $0.replica(of: assignment.place)?.misplaced(refusal, in: assignment.state)
      }
    case .noteDamage(let place, let damage): health.damaged(place, damage)
    case .forgetDamage(let place): health.forget(place)
    case .retry(let place, let pause): _ = loop.schedule(after: pause) { [weak self] in self?.handle(.retryDue(place)) }
    case .quarantine(let place, let folder): closeLog(of: place, next: nil) { $0.quarantine(place, in: folder) }
    case .putAside(let place, let folder): putAside(place, in: folder)
    case .delete(let place, let folder, let next): closeLog(of: place, next: next) { $0.delete(place, in: folder) }
    }
  }

  /// Opens the log on a worker thread, only a few at once: there may be thousands.
  private func open(_ assignment: ReplicaAssignment, in folder: UUID128) {
    guard let folder = folders[folder] else { return }
    unopened.append(
      Unopened(place: assignment.place, folder: folder, configuration: LogConfiguration(assignment.configuration)))
    openNext()
  }

  private func openNext() {
    guard !isClosed, openingCount < Self.openingMax, let folder = unopened.first?.folder else { return }
    let next = Array(unopened.prefix(Self.openedTogetherMax).prefix { $0.folder === folder })
    unopened = unopened.dropFirst(next.count)
    if unopened.isEmpty { unopened = [] }
    openingCount += 1
    workers.run(loop) {
      folder.open(mostlyNew: next.map { ($0.place, $0.configuration) }, now: wallClock())
    } completion: { [weak self] outcomes in
      guard let self else { return }
      openingCount -= 1
      for (log, outcome) in zip(next, outcomes) { handle(.opened(log.place, outcome)) }
      openNext()
    }
  }

  /// Takes a replica from its lane. A leader first finishes its writes, if `next` names its successor.
  private func closeLog(
    of place: TopicPartition, next: PartitionState?, completion: @escaping @Sendable (ReplicaDirectory) -> Void
  ) {
    let me = LoopBound(self, on: loop)
    lanes.owner(of: place).execute { lane in
      lane.change(place, to: next) { lane.remove(place) { me.enqueue(completion) } }
    }
  }

  private func quarantine(_ place: TopicPartition, in id: UUID128) {
    guard let folder = folders[id] else { return }
    workers.run(loop) {
      Result { () throws(LogFailure) in try folder.quarantine(place) }
    } completion: { [weak self, logger] outcome in
      if case .success = outcome {
        logger.info("damaged replica put aside", ["partition": "\(place)", "folder": "\(folder.path)"])
      }
      self?.handle(.quarantined(place, outcome))
    }
  }

  private func putAside(_ place: TopicPartition, in id: UUID128) {
    guard let folder = folders[id] else { return }
    workers.run(loop) {
      Result { () throws(LogFailure) in try folder.putAsideUnknown(place) }
    } completion: { [weak self, logger] outcome in
      self?.handle(.removed(place, folder: id))
      switch outcome {
      case .success:
        logger.warning(
          "replica put aside for a week: the cluster has none of it here",
          ["partition": "\(place)", "folder": "\(folder.path)"])
      case .failure(let failure):
        logger.error("replica not put aside", ["partition": "\(place)", "cause": "\(failure)"])
      }
    }
  }

  private func delete(_ place: TopicPartition, in id: UUID128) {
    guard let folder = folders[id] else { return handle(.removed(place, folder: id)) }
    workers.run(loop) {
      Result { () throws(LogFailure) in try folder.delete(place) }
    } completion: { [weak self, logger] outcome in
      self?.handle(.removed(place, folder: id))
      switch outcome {
      case .success: logger.info("replica deleted", ["partition": "\(place)"])
      case .failure(let failure):
        logger.error("replica not deleted", ["partition": "\(place)", "cause": "\(failure)"])
      }
    }
  }
}
