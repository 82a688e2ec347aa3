internal import ClusterMetadata
internal import DiskIO
internal import Model
internal import Observability
internal import Runtime
internal import SegmentedLog

/// Creates, opens and deletes this broker's replicas to match the metadata. Belongs to the first loop.
///
/// Metadata is applied only if it contains the current registration of this process. Older metadata may name this
/// broker as leader in an epoch that an earlier process has used.
final class ReplicaDirectory {
  private enum Stage {
    /// Being created or opened. Metadata that arrives in the meantime is applied afterwards.
    case opening
    /// Handed to its lane.
    case placed
    /// Could not be opened.
    case failed
    /// Being deleted, because the metadata no longer places it here.
    case deleting
    /// Damaged, and being put aside to begin anew.
    case mending
  }

  private struct Entry {
    var stage: Stage
    let folder: UUID128
  }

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
  private static let retryAfter = Duration.seconds(5)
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
  private var registration: BrokerEpoch?
  /// The metadata that the replicas follow; nil until there is some for the current registration.
  private var applied: MetadataImage?
  /// The metadata last applied. Kept across registrations until there is newer metadata to apply.
  private var told: (image: MetadataImage, registration: BrokerEpoch)?
  private var latest = MetadataImage()
  private var entries: [TopicPartition: Entry] = [:]
  /// Replicas found on disk that the metadata has not placed yet.
  private var found: [TopicPartition: FoundReplica]
  /// Further copies of the same replicas in other folders.
  private var copies: [FoundReplica] = []
  private var unopened: ArraySlice<Unopened> = []
  private var openingCount = 0
  private var isClosed = false
  /// True if damaged replicas are going to be looked at.
  private var willMend = false
  /// Called when the metadata up to this offset has been applied under the current registration.
  var onApplied: (MetadataOffset) -> Void = { _ in }

  init(
    id: BrokerID, folders: BrokerFolders, found: [FoundReplica], lanes: BrokerLanes, health: DiskHealth,
    metrics: BrokerMetrics, logger: Logger, loop: EventLoop
  ) {
    self.id = id
    self.folders = folders
    self.found = Dictionary(minimumCapacity: found.count)
    self.lanes = lanes
    self.health = health
    self.metrics = metrics
    self.logger = logger
    self.loop = loop
    for replica in found {
      if self.found[replica.place] == nil { self.found[replica.place] = replica } else { copies.append(replica) }
    }
  }

  /// Removes and returns what was found of a replica.
  private func takeFound(_ place: TopicPartition) -> [FoundReplica] {
    guard let first = found.removeValue(forKey: place) else { return [] }
    // Free the dictionary's storage once it is empty.
    if found.isEmpty { found = [:] }
    let others = copies.filter { $0.place == place }
    if !others.isEmpty { copies.removeAll { $0.place == place } }
    return [first] + others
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

  /// Called when the process has registered under `epoch`. Gives up all leadership from earlier registrations.
  func registered(_ epoch: BrokerEpoch) {
    guard registration != epoch else { return }
    registration = epoch
    applied = nil
    for lane in lanes.all { lane.execute { $0.resignAll() } }
    follow(latest)
  }

  /// Stops opening and deleting replicas.
  func close() { isClosed = true }

  /// Applies new metadata.
  func follow(_ image: MetadataImage) {
    latest = image
    guard !isClosed, let registration, image.broker(id)?.epoch == registration else { return }
    let before = applied
    applied = image
    told = (image, registration)
    for name in image.topicNames {
      guard let topic = image.topic(named: name), before?.topic(topic.id) != topic else { continue }
      for index in topic.partitions.indices {
        follow(TopicPartition(topic: topic.id, partition: PartitionIndex(Int32(index))), of: topic)
      }
    }
    deleteOrphans(image)
    count()
    onApplied(image.endOffset)
  }

  private func follow(_ place: TopicPartition, of topic: Topic) {
    guard let state = topic[place.partition] else { return }
    guard state.hasReplica(on: id) else { return discard(place) }
    if let assignment = assignment(of: place) { assign(assignment) }
  }

  /// The assignment of a replica in the metadata last applied.
  private func assignment(of place: TopicPartition) -> ReplicaAssignment? {
    guard let told, let topic = told.image.topic(place.topic), let state = topic[place.partition] else { return nil }
    return ReplicaAssignment(
      place: place, topic: topic.name, configuration: topic.configuration, state: state,
      registration: told.registration)
  }

  // MARK: Replicas come

  private func assign(_ assignment: ReplicaAssignment) {
    let place = assignment.place
    guard let entry = entries[place] else { return open(assignment) }
    if entry.stage == .failed, let folder = assignment.state.folder(on: id), folder != entry.folder {
      // The replica's folder is absent, and it begins anew in another one.
      health.forget(place)
      entries[place] = nil
      return open(assignment)
    }
    if canBeginAnew(assignment) { return mend(place) }
    guard entry.stage == .placed else { return }
    reportIfMisplaced(assignment, in: entry.folder)
    lanes.owner(of: place).execute { $0.update(assignment) }
  }

  /// Has a replica begin anew if it is not in the folder that the metadata names, whose failure or loss alone would
  /// count. It has left this broker and returned between two images.
  private func reportIfMisplaced(_ assignment: ReplicaAssignment, in folder: UUID128) {
    guard let wanted = assignment.state.folder(on: id), wanted != folder else { return }
    let refusal = Refusal(
      .dataCorrupt, "partition \(assignment.place) belongs in the disk folder \(wanted), not in \(folder)")
    lanes.owner(of: assignment.place).execute {
      $0.replica(of: assignment.place)?.misplaced(refusal, in: assignment.state)
    }
  }

  private func open(_ assignment: ReplicaAssignment) {
    let place = assignment.place
    let wanted = assignment.state.folder(on: id)
    let onDisk = takeFound(place)
    let used =
      onDisk.firstIndex { wanted == nil || $0.folder == wanted }
      ?? (mayBeMisplaced(assignment) ? onDisk.indices.first : nil)
    // A copy in another folder was replaced while that folder was missing.
    for (index, replica) in onDisk.enumerated() where index != used { putAside(place, replica.folder, isOnly: false) }
    if let replica = used.map({ onDisk[$0] }) {
      entries[place] = Entry(stage: .opening, folder: replica.folder)
      return opened(place, replica.outcome)
    }
    guard let folder = wanted.map({ folders[$0] }) ?? folders.all.first else {
      entries[place] = Entry(stage: .failed, folder: wanted ?? place.topic)
      return fail(place, Refusal(.diskFailed, "the disk folder of partition \(place) is no longer on this broker"))
    }
    entries[place] = Entry(stage: .opening, folder: folder.id)
    if isMissing(assignment, from: folder) {
      return opened(
        place, .failure(.damaged(file: "\(folder.path)/\(place)", position: 0, finding: "the replica is missing")))
    }
    if folder.hasHeld(place) { logger.error("replica is missing, and begins empty", ["partition": "\(place)"]) }
    open(place, in: folder, LogConfiguration(assignment.configuration))
  }

  /// True if a log is missing that the folder has held, and others count on it.
  private func isMissing(_ assignment: ReplicaAssignment, from folder: LogFolder) -> Bool {
    folder.hasHeld(assignment.place) && assignment.state.members.contains(id) && assignment.state.replicas.count > 1
  }

  /// True if a copy in another folder is the one that holds the acknowledged records.
  private func mayBeMisplaced(_ assignment: ReplicaAssignment) -> Bool {
    guard let folder = assignment.state.folder(on: id).flatMap({ folders[$0] }) else { return false }
    return assignment.state.members.contains(id) && !isMissing(assignment, from: folder)
  }

  /// Opens the log on a worker thread, only a few at once: there may be thousands.
  private func open(_ place: TopicPartition, in folder: LogFolder, _ configuration: LogConfiguration) {
    unopened.append(Unopened(place: place, folder: folder, configuration: configuration))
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
      for (log, outcome) in zip(next, outcomes) { opened(log.place, outcome) }
      openNext()
    }
  }

  private func opened(_ place: TopicPartition, _ outcome: Result<OpenedLog, LogFailure>) {
    guard !isClosed, let entry = entries[place] else { return }
    guard entry.stage != .deleting else { return deleteFolder(place, entry.folder) }
    guard let assignment = assignment(of: place) else { return }
    switch outcome {
    case .success(let opened):
      entries[place]?.stage = .placed
      let folder = entry.folder
      lanes.owner(of: place).execute { $0.add(opened, in: folder, assignment) }
      reportIfMisplaced(assignment, in: folder)
    case .failure(let failure):
      entries[place]?.stage = .failed
      logger.error("replica cannot be opened", ["partition": "\(place)", "cause": "\(failure)"])
      let refusal = failure.refusal("partition \(place)")
      fail(place, refusal)
      if case .diskFull = failure { health.full(entry.folder, failure) }
      if failure.isPassing { return retry(place) }
      if case .disk = failure { return health.failed(entry.folder, failure) }
      guard failure.reason == .dataCorrupt else { return }
      health.damaged(
        place,
        DiskHealth.Damage(
          lastEpoch: nil, endOffset: .zero, leaderEpoch: assignment.state.leaderEpoch, registration: registration,
          refusal: refusal))
      if canBeginAnew(assignment) { mend(place) }
    }
  }

  private func fail(_ place: TopicPartition, _ refusal: Refusal) {
    lanes.owner(of: place).execute { $0.add(refusal, for: place) }
  }

  private func retry(_ place: TopicPartition) {
    _ = loop.schedule(after: Self.retryAfter) { [weak self] in
      guard let self, !isClosed, let entry = entries[place], entry.stage == .failed,
        let folder = folders[entry.folder], let assignment = assignment(of: place)
      else { return }
      if canBeginAnew(assignment) { return mend(place) }
      entries[place]?.stage = .opening
      open(place, in: folder, LogConfiguration(assignment.configuration))
    }
  }

  // MARK: Replicas are mended

  /// True if the replica is damaged and nobody counts on its old contents any more: it is neither in sync nor eligible
  /// to lead, and that was decided in a later leader epoch or under a later registration than the damage.
  private func canBeginAnew(_ assignment: ReplicaAssignment) -> Bool {
    guard let damage = health.damage(of: assignment.place), let entry = entries[assignment.place] else { return false }
    let state = assignment.state
    return [.failed, .placed].contains(entry.stage) && state.leader != nil && state.leader != id
      && !state.members.contains(id)
      && (state.leaderEpoch > damage.leaderEpoch || damage.registration != registration)
  }

  /// Looks for damaged replicas that can begin anew. The metadata may have said so before the damage was reported.
  ///
  /// Many may be reported at the same time, so it waits a moment for more.
  func mendDamagedSoon() {
    guard !willMend else { return }
    willMend = true
    _ = loop.schedule(after: .milliseconds(100)) { [weak self] in self?.mendDamaged() }
  }

  private func mendDamaged() {
    willMend = false
    guard !isClosed else { return }
    for place in health.damagedPlaces {
      if let assignment = assignment(of: place), canBeginAnew(assignment) { mend(place) }
    }
  }

  /// Puts the damaged replica aside and begins with an empty log.
  private func mend(_ place: TopicPartition) {
    guard let entry = entries[place], let folder = folders[entry.folder] else { return }
    entries[place]?.stage = .mending
    let me = LoopBound(self, on: loop)
    lanes.owner(of: place).execute { lane in
      lane.remove(place) { me.execute { $0.quarantine(place, in: folder) } }
    }
  }

  private func quarantine(_ place: TopicPartition, in folder: LogFolder) {
    workers.run(loop) {
      Result { () throws(LogFailure) in try folder.quarantine(place) }
    } completion: { [weak self] outcome in
      guard let self, !isClosed, let entry = entries[place] else { return }
      if entry.stage == .deleting { return deleteFolder(place, folder.id) }
      guard let assignment = assignment(of: place) else { return }
      switch outcome {
      case .success:
        logger.info("damaged replica put aside", ["partition": "\(place)", "folder": "\(folder.path)"])
        health.forget(place)
        let next = assignment.state.folder(on: id).flatMap { self.folders[$0] } ?? folder
        entries[place] = Entry(stage: .opening, folder: next.id)
        open(place, in: next, LogConfiguration(assignment.configuration))
      case .failure(let failure):
        entries[place]?.stage = .failed
        logger.error("damaged replica not put aside", ["partition": "\(place)", "cause": "\(failure)"])
        fail(place, failure.refusal("partition \(place)"))
        if failure.isPassing { return retry(place) }
        if case .disk = failure { health.failed(folder.id, failure) }
        if assignment.state.folder(on: id) ?? folder.id != folder.id { assign(assignment) }
      }
    }
  }

  // MARK: Replicas go

  /// Removes the replicas of topics that are not in the metadata. Those in use are deleted, because the metadata is
  /// recent enough. Those found at the start are only put aside: the metadata may have lost their topics, for instance
  /// because an older backup was restored.
  private func deleteOrphans(_ image: MetadataImage) {
    for place in entries.keys where image.topic(place.topic) == nil { discard(place) }
    for place in found.keys where image.topic(place.topic) == nil { discard(place) }
  }

  /// Deletes a replica that is no longer assigned to this broker. If it has not been used since the start, it is put
  /// aside.
  private func discard(_ place: TopicPartition) {
    if let entry = entries[place], entry.stage != .deleting {
      entries[place]?.stage = .deleting
      switch entry.stage {
      case .opening, .deleting, .mending: break
      case .failed, .placed: delete(place, entry.folder)
      }
    }
    for replica in takeFound(place) {
      if entries[place] == nil { entries[place] = Entry(stage: .deleting, folder: replica.folder) }
      putAside(place, replica.folder)
    }
  }

  /// Puts aside a replica that has not been used since the start. `isOnly` is false if the partition has another one
  /// here.
  private func putAside(_ place: TopicPartition, _ id: UUID128, isOnly: Bool = true) {
    guard let folder = folders[id] else { return }
    workers.run(loop) {
      Result { () throws(LogFailure) in try folder.putAsideUnknown(place) }
    } completion: { [weak self, logger] outcome in
      if isOnly { self?.deleted(place) }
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

  private func delete(_ place: TopicPartition, _ folder: UUID128) {
    let me = LoopBound(self, on: loop)
    let state = applied?.partition(place)
    lanes.owner(of: place).execute { lane in
      lane.change(place, to: state) { lane.remove(place) { me.execute { $0.deleteFolder(place, folder) } } }
    }
  }

  private func deleteFolder(_ place: TopicPartition, _ id: UUID128) {
    guard let folder = folders[id] else { return deleted(place) }
    workers.run(loop) {
      Result { () throws(LogFailure) in try folder.delete(place) }
    } completion: { [weak self, logger] outcome in
      self?.deleted(place)
      switch outcome {
      case .success: logger.info("replica deleted", ["partition": "\(place)"])
      case .failure(let failure):
        logger.error("replica not deleted", ["partition": "\(place)", "cause": "\(failure)"])
      }
    }
  }

  /// Called when a replica has been removed. It may have been assigned to this broker again in the meantime.
  private func deleted(_ place: TopicPartition) {
    entries[place] = nil
    metrics.replicas.set(entries.count)
    health.forget(place)
    guard !isClosed, let topic = applied?.topic(place.topic) else { return }
    follow(place, of: topic)
  }

  private func count() {
    metrics.replicas.set(entries.count)
    let topics = told?.image.topics(limit: .max) ?? []
    metrics.partitionsLed.set(topics.reduce(0) { $0 + $1.partitions.count { $0.leader == id } })
  }
}
