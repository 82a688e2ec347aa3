internal import ClusterMetadata
public import Model
internal import Partition
internal import SegmentedLog

/// Decides which logs a broker opens, creates, replaces and deletes, so that its replicas match the metadata.
///
/// An empty or outdated log must never stand in for one that others count on.
///
/// Metadata is applied only if it contains the current registration of this process. Older metadata may name this
/// broker as leader in an epoch that an earlier process has used.
public struct ReplicaRoster<Log: ReplicaLog> {
  private let id: BrokerID
  private let folders: [UUID128]
  private var registration: BrokerEpoch?
  private var latest = MetadataImage()
  /// The metadata last applied. Kept across registrations until there is newer metadata to apply.
  private var told: (image: MetadataImage, registration: BrokerEpoch)?
  private var entries = PartitionMap<Entry>()
  private var unplaced: UnplacedReplicas<Log>
  /// The folders that have yet to set aside their copy of a discarded replica.
  private var clearing: [TopicPartition: Set<UUID128>] = [:]
  /// The effects of the current event.
  private var effects: [Effect] = []
  /// How many partitions this broker leads in the metadata last applied.
  public private(set) var ledCount = 0

  /// Creates the roster of a process that has started with these disk folders, and found these replicas in them.
  public init(broker: BrokerID, folders: [UUID128], found: [FoundReplica<Log>]) {
    id = broker
    self.folders = folders
    unplaced = UnplacedReplicas(found)
  }

  /// The number of replicas, including those that are coming or going.
  public var count: Int { entries.count }

  /// Handles an event, and returns what to do.
  public mutating func handle(_ event: Event, _ disks: any DiskInventory) -> [Effect] {
    switch event {
    case .registered(let epoch): registered(epoch, disks)
    case .metadataChanged(let image): follow(image, disks)
    case .damageNoted(let place): if canRecreate(place, disks) { mend(place) } else { renewDamage(of: place, disks) }
    case .opened(let place, let outcome): opened(place, outcome, disks)
    case .quarantined(let place, let outcome): quarantined(place, outcome, disks)
    case .removed(let place, let folder): removed(place, from: folder, disks)
    case .retryDue(let place): retry(place, disks)
    }
    defer { effects = [] }
    return effects
  }

  // MARK: Metadata

  /// The metadata that the replicas follow; nil until there is some for the current registration.
  private var applied: MetadataImage? { told?.registration == registration ? told?.image : nil }

  private mutating func registered(_ epoch: BrokerEpoch, _ disks: any DiskInventory) {
    guard registration != epoch else { return }
    registration = epoch
    effects.append(.resignAll)
    follow(latest, disks)
  }

  private mutating func follow(_ image: MetadataImage, _ disks: any DiskInventory) {
    // Another process may have taken this broker's ID. Then no new registration succeeds.
    if isSuperseded(in: image), !isSuperseded(in: latest) { effects.append(.resignAll) }
    latest = image
    guard let registration, image.broker(id)?.epoch == registration else { return }
    let before = applied
    told = (image, registration)
    if before == nil { ledCount = 0 }
    let hasSameBrokers = before?.brokers == image.brokers
    let changes = before.map(image.topicChanges)
    let affected = hasSameBrokers ? changes?.changed : nil
    for topic in affected ?? image.topics(limit: .max) {
      let old = before?.topic(topic.id)
      let hasSameSettings = old?.configuration == topic.configuration
      let changed = hasSameSettings && hasSameBrokers ? old.map(topic.changedPartitions) : nil
      for (place, state) in changed ?? image.partitions(of: topic) {
        let hasSameCandidates =
          hasSameBrokers || before?.candidates(in: state, for: id) == image.candidates(in: state, for: id)
        guard !hasSameSettings || !hasSameCandidates || old?[place.partition] != state else { continue }
        if state.leader == id { ledCount += 1 }
        if old?[place.partition]?.leader == id { ledCount -= 1 }
        if state.hasReplica(on: id) { assign(place, disks) } else { discard(place) }
      }
    }
    let isOrphan = { (place: TopicPartition) in image.partition(place) == nil }
    let orphans = changes?.lostPartitions ?? (entries.keys.filter(isOrphan) + unplaced.places.filter(isOrphan))
    ledCount -= orphans.count { before?.partition($0)?.leader == id }
    for place in orphans.sorted() { discard(place) }
    effects.append(.applied(image))
  }

  private func isSuperseded(in image: MetadataImage) -> Bool {
    guard let registration, let epoch = image.broker(id)?.epoch else { return false }
    return epoch > registration
  }

  /// The assignment of a replica in the metadata last applied.
  private func assignment(of place: TopicPartition) -> ReplicaAssignment? {
    guard let told, let topic = told.image.topic(place.topic), let state = topic[place.partition] else { return nil }
    return ReplicaAssignment(
      place: place, topic: topic.name, configuration: topic.configuration, state: state,
      registration: told.registration, folder: state.folder(on: id),
      candidates: told.image.candidates(in: state, for: id))
  }

  // MARK: Replicas come

  private mutating func assign(_ place: TopicPartition, _ disks: any DiskInventory) {
    guard let assignment = assignment(of: place) else { return }
    guard let entry = entries[place] else { return add(assignment, disks) }
    if entry.stage == .failed, !assignment.belongs(in: entry.folder), !assignment.state.isInDoubt {
      // The replica's folder is absent, so it starts over in another one.
      return add(assignment, disks)
    }
    if canRecreate(place, disks) { return mend(place) }
    guard entry.stage == .serving else { return }
    noteIfMisplaced(assignment, in: entry.folder)
    effects.append(.update(assignment))
    noteService(assignment, disks)
  }

  private mutating func noteService(_ assignment: ReplicaAssignment, _ disks: any DiskInventory) {
    entries[assignment.place]?.served = ReplicaTerm(
      registration: assignment.registration, leaderEpoch: assignment.state.leaderEpoch)
    renewDamage(of: assignment.place, disks)
  }

  /// Makes a replica start over if it is not in the folder that the metadata names, whose failure or loss alone would
  /// count. It has left this broker and returned between two images.
  private mutating func noteIfMisplaced(_ assignment: ReplicaAssignment, in folder: UUID128) {
    guard let wanted = assignment.folder, wanted != folder, !assignment.state.isInDoubt else { return }
    let finding = "partition \(assignment.place) belongs in the disk folder \(wanted), not in \(folder)"
    effects.append(.noteMisplaced(assignment, Refusal(.dataCorrupt, finding)))
  }

  private mutating func add(_ assignment: ReplicaAssignment, _ disks: any DiskInventory) {
    let place = assignment.place
    let copies = unplaced.take(place)
    let used = choose(among: copies, assignment, disks)
    // A copy in another folder was replaced while that folder was missing.
    for copy in copies where copy.folder != used?.folder { effects.append(.setAside(place, folder: copy.folder)) }
    guard let used else {
      // It was that of another copy, and would have the new log emptied while its leader counts on it.
      effects.append(.forgetDamage(place))
      return create(assignment, disks)
    }
    entries[place] = Entry(stage: .opening, folder: used.folder)
    opened(place, used.outcome, disks)
  }

  private mutating func create(_ assignment: ReplicaAssignment, _ disks: any DiskInventory) {
    let place = assignment.place
    guard let folder = assignment.folder ?? folders.first else { return }
    entries[place] = Entry(stage: .failed, folder: folder)
    guard folders.contains(folder) else {
      let refusal = Refusal(.diskFailed, "the disk folder of partition \(place) is no longer on this broker")
      return effects.append(.refuse(place, refusal))
    }
    if isMissing(assignment, from: folder, disks) {
      let finding = "the replica is missing from the disk folder \(folder)"
      return opened(place, .failure(.damaged(file: "\(place)", position: nil, finding: finding)), disks)
    }
    if disks.hasHeld(place, in: folder) { effects.append(.reportLoss(place)) }
    open(assignment, in: folder)
  }

  /// True if a log is missing that the folder has held, and others count on it.
  private func isMissing(_ assignment: ReplicaAssignment, from folder: UUID128, _ disks: any DiskInventory) -> Bool {
    disks.hasHeld(assignment.place, in: folder) && assignment.state.members.contains(id)
      && assignment.state.replicas.count > 1
  }

  /// The copy that holds the acknowledged records, if any does.
  private func choose(
    among copies: [FoundReplica<Log>], _ assignment: ReplicaAssignment, _ disks: any DiskInventory
  ) -> FoundReplica<Log>? {
    // Metadata may name no disk, or, from a backup, one that the replica has left since. A copy that cannot be read may
    // have most.
    if assignment.state.isInDoubt || assignment.folder == nil {
      return copies.first { $0.reach == nil } ?? copies.max { $0.reach ?? .nothing < $1.reach ?? .nothing }
    }
    if let placed = copies.first(where: { assignment.belongs(in: $0.folder) }) { return placed }
    guard let folder = assignment.folder, folders.contains(folder) else { return nil }
    return assignment.state.members.contains(id) && !isMissing(assignment, from: folder, disks) ? copies.first : nil
  }

  private mutating func open(_ assignment: ReplicaAssignment, in folder: UUID128) {
    entries[assignment.place] = Entry(stage: .opening, folder: folder)
    effects.append(.open(assignment, folder: folder))
  }

  private mutating func opened(_ place: TopicPartition, _ outcome: Result<Log, LogFailure>, _ disks: any DiskInventory)
  {
    guard let entry = entries[place] else { return }
    guard entry.stage != .deleting, let assignment = assignment(of: place) else { return delete(place, entry.folder) }
    switch outcome {
    case .success(let log):
      entries[place]?.stage = .serving
      effects.append(.serve(log, assignment, folder: entry.folder))
      noteIfMisplaced(assignment, in: entry.folder)
      noteService(assignment, disks)
    case .failure(let failure):
      fail(place, in: entry.folder, failure)
      guard failure.reason == .dataCorrupt else { return }
      let damage = ReplicaDamage(
        failure.refusal("partition \(place)"), leaderEpoch: assignment.state.leaderEpoch, registration: registration)
      effects.append(.noteDamage(place, damage))
      if canRecreate(place, disks) { mend(place) }
    }
  }

  private mutating func fail(_ place: TopicPartition, in folder: UUID128, _ failure: LogFailure) {
    entries[place]?.stage = .failed
    effects.append(.refuse(place, failure.refusal("partition \(place)")))
    effects.append(.reportFailure(place, folder: folder, failure))
    if failure.isTransient { effects.append(.retry(place, after: .seconds(5))) }
  }

  private mutating func retry(_ place: TopicPartition, _ disks: any DiskInventory) {
    guard let entry = entries[place], entry.stage == .failed, folders.contains(entry.folder),
      let assignment = assignment(of: place)
    else { return }
    if canRecreate(place, disks) { mend(place) } else { open(assignment, in: entry.folder) }
  }

  // MARK: Replicas are mended

  /// True if the replica is damaged and nobody counts on its old contents any more: it is neither in sync nor eligible
  /// to lead, and that was decided in a later leader epoch or under a later registration than the damage, and than
  /// the log's last service.
  private func canRecreate(_ place: TopicPartition, _ disks: any DiskInventory) -> Bool {
    guard let damage = disks.damage(of: place), let entry = entries[place], entry.isQuiescent,
      let state = applied?.partition(place)
    else { return false }
    let last = entry.served ?? damage.term
    return state.leader != nil && state.leader != id && !state.members.contains(id)
      && (state.leaderEpoch > last.leaderEpoch || last.registration != registration)
  }

  /// True if nothing needs to be salvaged from the replica's damaged copies: it is whole again, or two others are.
  public func canSpareDamagedCopies(of place: TopicPartition, _ disks: any DiskInventory) -> Bool {
    guard let state = applied?.partition(place) else { return false }
    let whole = state.isr.filter { !state.isDamaged($0) }
    return whole.contains(id) && disks.damage(of: place) == nil || whole.count { $0 != id } >= 2
  }

  /// Has the coordinator end the leader epoch in which a damaged log was last in service.
  private mutating func renewDamage(of place: TopicPartition, _ disks: any DiskInventory) {
    guard let damage = disks.damage(of: place), let served = entries[place]?.served, served != damage.term else {
      return
    }
    effects.append(.renewDamage(place, damage.dated(served)))
  }

  /// Sets the damaged replica aside, to restart with an empty log.
  private mutating func mend(_ place: TopicPartition) {
    guard let entry = entries[place], folders.contains(entry.folder) else { return }
    entries[place]?.stage = .mending
    effects.append(.quarantine(place, folder: entry.folder))
  }

  private mutating func quarantined(
    _ place: TopicPartition, _ outcome: Result<Void, LogFailure>, _ disks: any DiskInventory
  ) {
    guard let entry = entries[place] else { return }
    guard entry.stage != .deleting, let assignment = assignment(of: place) else { return delete(place, entry.folder) }
    switch outcome {
    case .success:
      effects.append(.forgetDamage(place))
      open(assignment, in: folders.first { $0 == assignment.folder } ?? entry.folder)
    case .failure(let failure):
      fail(place, in: entry.folder, failure)
      if !failure.isTransient, !assignment.belongs(in: entry.folder) { assign(place, disks) }
    }
  }

  // MARK: Replicas go

  /// Removes a replica that is not assigned to this broker. One in use is deleted, because the metadata is recent enough.
  /// One found at the start is only set aside: the metadata may have lost it, because an older backup was restored.
  private mutating func discard(_ place: TopicPartition) {
    if let entry = entries[place] {
      entries[place]?.stage = .deleting
      if entry.isQuiescent { delete(place, entry.folder) }
    }
    for copy in unplaced.take(place) {
      entries[place] = Entry(stage: .deleting, folder: copy.folder)
      clearing[place, default: []].insert(copy.folder)
      effects.append(.setAside(place, folder: copy.folder))
    }
  }

  private mutating func delete(_ place: TopicPartition, _ folder: UUID128) {
    effects.append(.delete(place, folder: folder, next: applied?.partition(place)))
  }

  /// The replica may have been assigned to this broker again in the meantime.
  private mutating func removed(_ place: TopicPartition, from folder: UUID128, _ disks: any DiskInventory) {
    clearing[place]?.remove(folder)
    let isDeleted = entries[place].map { $0.stage == .deleting && $0.folder == folder } ?? false
    guard clearing[place]?.isEmpty ?? isDeleted else { return }
    (entries[place], clearing[place]) = (nil, nil)
    effects.append(.forgetDamage(place))
    if applied?.partition(place)?.hasReplica(on: id) == true { assign(place, disks) }
  }
}

/// Where a replica is, and what is being done with it.
private struct Entry {
  enum Stage {
    /// Being created or opened. Metadata that arrives in the meantime is applied afterwards.
    case opening
    /// In service.
    case serving
    /// Could not be opened.
    case failed
    /// Being deleted, because the metadata no longer places it here.
    case deleting
    /// Damaged, and being set aside to start over.
    case mending
  }

  var stage: Stage
  let folder: UUID128
  /// The latest term in which the log has been in service; nil if it never was.
  var served: ReplicaTerm?

  /// True if no outcome of an effect is awaited.
  var isQuiescent: Bool { stage == .serving || stage == .failed }
}
