import ClusterMetadata
import Model
import Partition
import ReplicaRoster
import SegmentedLog

/// The replicas of a broker's process: performs the decisions of `ReplicaRoster` in simulated disk folders.
final class SimulatedDirectory: DiskInventory {
  typealias Roster = ReplicaRoster<SimulatedLog>

  /// The disk folders that the process has started with.
  let folders: [SimulatedFolder]
  private(set) var replicas: [TopicPartition: BrokerReplica] = [:]
  /// Replicas that hold less than they once did.
  private(set) var damages: [TopicPartition: ReplicaDamage] = [:]
  /// The logs that the last process has left open. Reported until this one has registered.
  private(set) var unsynced: [TopicPartition: OffsetAndEpoch]
  /// The folders whose disks failed while their logs were opened.
  private var unreadFolders: Set<UUID128> = []
  private var failedFolders: Set<UUID128> = []
  private unowned let broker: BrokerProcess
  private let world: World
  private var roster: Roster
  private static let logConfiguration = LogConfiguration(
    segmentBytesMax: 16_384, indexIntervalBytes: 256, checkpointBytes: 8_192)

  /// Opens the folders that are mounted, and the logs in them.
  init(of broker: BrokerProcess) {
    self.broker = broker
    world = broker.world
    folders = broker.machine.folders.filter(\.isMounted)
    let found = folders.flatMap { folder in
      folder.open()
      return folder.sortedDisks.map { place, disk in
        FoundReplica(place: place, folder: folder.id, outcome: Self.open(place, disk, for: broker))
      }
    }
    roster = Roster(broker: broker.id, folders: folders.map(\.id), found: found)
    unsynced = broker.machine.isLeftOpen ? FoundReplica.reaches(among: found) : [:]
    for replica in found { if case .failure(.disk) = replica.outcome { unreadFolders.insert(replica.folder) } }
    for (place, damage) in FoundReplica.damages(among: found) { _ = note(damage, of: place) }
  }

  private static func open(
    _ place: TopicPartition, _ disk: SimulatedDisk, for broker: BrokerProcess
  ) -> Result<SimulatedLog, LogFailure> {
    let world = broker.world
    do throws(LogFailure) {
      let log = try SimulatedLog(place, logConfiguration, on: disk, of: broker, in: world, now: broker.timestamp)
      let epochs = log.log.epochs.entries.map { "\($0.epoch)@\($0.startOffset)" }.joined(separator: " ")
      world.trace(place, "broker \(broker.id) opens its log: \(log.log.ends), epochs \(epochs)")
      return .success(log)
    } catch {
      switch error {
      case .damaged where disk.isSpoiled, .disk: break
      default: world.violate("LogsOpen", place, "broker \(broker.id) cannot open its log: \(error)")
      }
      return .failure(error)
    }
  }

  var folderUses: [UUID128: FolderHistory] {
    Dictionary(uniqueKeysWithValues: folders.map { ($0.id, FolderHistory(epoch: $0.epoch, processes: [])) })
  }

  func registered(_ epoch: BrokerEpoch) {
    unsynced = [:]
    for folder in folders where !unreadFolders.union(failedFolders).contains(folder.id) { folder.epoch = epoch }
    handle(.registered(epoch))
  }

  func damage(of place: TopicPartition) -> ReplicaDamage? { damages[place] }

  func hasHeld(_ place: TopicPartition, in folder: UUID128) -> Bool {
    world.wiring.listsReplicas && self[folder]?.held.contains(place) == true
  }

  private subscript(id: UUID128) -> SimulatedFolder? { folders.first { $0.id == id } }

  // MARK: Effects

  func handle(_ event: Roster.Event) {
    for effect in roster.handle(event, self) { perform(effect) }
  }

  private func perform(_ effect: Roster.Effect) {
    switch effect {
    case .resignAll: for replica in broker.sortedReplicas { replica.resign() }
    case .applied: for replica in broker.sortedReplicas { replica.fenceWriters() }
    case .open(let assignment, let folder): open(assignment.place, in: folder)
    case .serve(let log, let assignment, let folder): serve(log, assignment, in: folder)
    case .update(let assignment):
      replicas[assignment.place]?.storage.configure(configuration(for: assignment.configuration))
      replicas[assignment.place]?.assign(assignment)
    case .refuse(let place, let refusal): world.trace(place, "broker \(broker.id) refuses: \(refusal.message)")
    case .reportFailure(_, let folder, let failure): if case .disk = failure { failed(folder) }
    case .reportLoss(let place): world.trace(place, "broker \(broker.id) misses its replica, and begins empty")
    case .noteMisplaced(let assignment, let refusal): replicas[assignment.place]?.misplaced(refusal, assignment)
    case .noteDamage(let place, let damage): report(damage, of: place)
    case .renewDamage(let place, let damage): damages[place] = damage
    case .forgetDamage(let place): damages[place] = nil
    case .retry(let place, let pause): world.after(pause, broker) { [self] in handle(.retryDue(place)) }
    case .quarantine(let place, let folder):
      world.count(.replicasMended)
      delete(place, in: folder, then: .quarantined(place, .success(())))
    case .delete(let place, let folder, _): delete(place, in: folder, then: .removed(place, folder: folder))
    case .setAside(let place, let folder):
      world.trace(place, "broker \(broker.id) puts its copy in \(folder) aside")
      afterDiskWork { [self] in
        self[folder]?.setAside(place)
        handle(.removed(place, folder: folder))
      }
    }
  }

  private func afterDiskWork(_ body: @escaping () -> Void) {
    world.after(world.milliseconds(1...20) * broker.machine.slowness, broker, body)
  }

  private func open(_ place: TopicPartition, in folder: UUID128) {
    afterDiskWork { [self] in
      guard let disk = self[folder]?.disk(of: place) else { return }
      handle(.opened(place, Self.open(place, disk, for: broker)))
    }
  }

  private func serve(_ log: SimulatedLog, _ assignment: ReplicaAssignment, in folder: UUID128) {
    log.slowness = broker.machine.slowness
    log.configure(configuration(for: assignment.configuration))
    let replica = BrokerReplica(assignment, folder: folder, on: broker, storage: log, in: world)
    replicas[assignment.place] = replica
    replica.assign(assignment)
  }

  /// The topic's configuration with small segments.
  private func configuration(for topic: TopicConfiguration) -> LogConfiguration {
    var configuration = LogConfiguration(topic)
    let isCleaned = configuration.compaction != nil || configuration.retentionBytes != nil
    configuration.checkpointBytes = Self.logConfiguration.checkpointBytes
    configuration.indexIntervalBytes = Self.logConfiguration.indexIntervalBytes
    configuration.segmentBytesMax = isCleaned ? 1024 : Self.logConfiguration.segmentBytesMax
    configuration.compaction = configuration.compaction.map(world.wiring.rules)
    return configuration
  }

  private func delete(_ place: TopicPartition, in folder: UUID128, then event: Roster.Event) {
    world.trace(place, "broker \(broker.id) gives up its replica in \(folder)")
    replicas[place]?.resign()
    replicas.removeValue(forKey: place)?.storage.abandon()
    afterDiskWork { [self] in
      self[folder]?.delete(place)
      handle(event)
    }
  }

  // MARK: Faults

  /// The folders that have failed, or have hardly any room.
  var faults: FolderFaults {
    let full = folders.filter { $0.disks.values.contains { $0.bytesMax < .max && $0.bytesMax - $0.usedBytes < 200 } }
    return FolderFaults(failed: failedFolders, full: Set(full.map(\.id)))
  }

  /// Marks a replica as damaged and tells the coordinator.
  func report(_ damage: ReplicaDamage, of place: TopicPartition) {
    guard note(damage, of: place) else { return }
    broker.sendHeartbeat()
    world.after(.milliseconds(100), broker) { [self] in handle(.damageNoted(place)) }
  }

  /// Returns false if the replica is known to be damaged.
  private func note(_ damage: ReplicaDamage, of place: TopicPartition) -> Bool {
    guard damages[place] == nil else { return false }
    world.count(.damagesFound)
    world.trace(place, "broker \(broker.id) finds its replica damaged: \(damage.refusal.message)")
    damages[place] = damage
    return true
  }

  /// Takes a folder out of use until the process restarts, and tells the coordinator.
  func failed(_ folder: UUID128) {
    guard failedFolders.insert(folder).inserted else { return }
    world.count(.logsFailed)
    world.after(.zero, broker) { [self] in
      for replica in broker.sortedReplicas where replica.folder == folder {
        replica.takeOutOfService(Refusal(.diskFailed, "the disk folder has failed"))
      }
      broker.sendHeartbeat()
      broker.onLogFailed?()
    }
  }
}

extension SimulatedLog: ReplicaLog {
  var reach: OffsetAndEpoch { OffsetAndEpoch(lastEpoch: log.epochs.latest, endOffset: log.logEndOffset) }
}
