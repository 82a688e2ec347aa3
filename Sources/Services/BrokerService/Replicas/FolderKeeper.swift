internal import DiskIO
internal import Model
internal import Observability
internal import Runtime
internal import SegmentedLog

/// Does the slow work in one disk folder, and watches its disk. Each folder has threads of its own, so that a disk that
/// hangs holds up no other. Belongs to the first loop.
final class FolderKeeper {
  /// Logs are opened in up to `workersCount` jobs at once, each with up to `openedTogetherMax` logs.
  private static let workersCount = 4
  private static let openedTogetherMax = 64
  private static let check = Duration.seconds(1)
  private static let roomCheck = Duration.seconds(5)
  private static let asideCheck = Duration.seconds(3600)
  /// A disk hangs if a write outlasts this many checks. Unlike a time, their number does not grow while the process is
  /// paused.
  private static let hangingChecks = 7
  /// A full folder counts as having space again when this much is free, or a twentieth of a small disk.
  private static let roomMin = 64 << 20

  let folder: LogFolder
  /// Called with the outcome of `open`.
  var onOpened: (TopicPartition, Result<OpenedLog, LogFailure>) -> Void = { _, _ in }
  /// Asked before a replica's damaged copies are deleted to make room.
  var canSpareCopies: (TopicPartition) -> Bool = { _ in false }
  private let health: DiskHealth
  private let logger: Logger
  private let loop: EventLoop
  private let workers = FolderWorkers(count: workersCount)
  /// Deletions leave workers free: a new topic must not wait for the thousands of logs of an old one.
  private let deletions = Turns(atOnce: workersCount / 2)
  /// A copy that is found to be spare must not be replaced by another before it is deleted.
  private let damagedCopies = Turns(atOnce: 1)
  private var unopened: ArraySlice<(partition: TopicPartition, configuration: LogConfiguration)> = []
  private var openingCount = 0
  private var unmarked: [(place: TopicPartition, completion: (Result<Void, LogFailure>) -> Void)] = []
  private var isMarking = false
  private var isTidying = false
  private var isMakingRoom = false
  private var isKeepingBookmarks = false
  /// What the folder is known to hold.
  private var bookmarks: [ScrubBookmark]
  private var isClosed = false
  private var timers: [LoopTimer] = []

  init(_ folder: LogFolder, bookmarks: [ScrubBookmark], health: DiskHealth, logger: Logger, loop: EventLoop) {
    self.folder = folder
    self.bookmarks = bookmarks
    self.health = health
    self.logger = logger
    self.loop = loop
  }

  /// Starts the periodic checks.
  func start() {
    checkDisk()
    timers = [
      loop.schedule(every: Self.check) { [weak self] in self?.checkDisk() },
      loop.schedule(every: Self.roomCheck) { [weak self] in self?.makeRoom() },
      // What the start has taken back is aside again by then.
      loop.schedule(after: .seconds(60)) { [weak self] in self?.removeExpiredSetAside() },
      loop.schedule(every: Self.asideCheck) { [weak self] in self?.removeExpiredSetAside() },
    ]
  }

  /// Begins no more work of its own.
  func close() {
    for timer in timers { timer.cancel() }
    unopened = []
    isClosed = true
  }

  /// Runs `work` on one of the folder's threads, then `completion` on the loop. An error of the disk fails the folder.
  func run<Answer: Sendable>(
    _ work: @escaping @Sendable (LogFolder) throws(LogFailure) -> Answer,
    completion: @escaping (Result<Answer, LogFailure>) -> Void
  ) {
    workers.run(loop) { [folder] in
      Result { () throws(LogFailure) in try work(folder) }
    } completion: { [health, folder] outcome in
      if case .failure(let failure) = outcome, failure.isDeviceFailure { health.failed(folder.id, failure) }
      completion(outcome)
    }
  }

  /// Runs `work` when its turn comes, if the folder is still open and it `isWanted` then.
  private func run(
    in turns: Turns, if isWanted: @escaping () -> Bool = { true },
    _ work: @escaping @Sendable (LogFolder) throws(LogFailure) -> Void,
    completion: @escaping (Result<Void, LogFailure>) -> Void
  ) {
    turns.add { [self] done in
      guard !isClosed, isWanted() else { return done() }
      run(work) { outcome in
        done()
        completion(outcome)
      }
    }
  }

  /// Deletes a replica's folder. It is marked first, so that a restart does not take it for an unknown replica.
  func delete(_ place: TopicPartition, completion: @escaping (Result<Void, LogFailure>) -> Void) {
    unmarked.append((place, completion))
    markNext()
  }

  private func markNext() {
    guard !isMarking, !unmarked.isEmpty else { return }
    let (next, places) = (unmarked, unmarked.map(\.place))
    (unmarked, isMarking) = ([], true)
    run { folder throws(LogFailure) in
      try folder.condemn(places)
    } completion: { [self] _ in
      isMarking = false
      // If marking has failed, deleting tells why.
      for (place, completion) in next {
        run(in: deletions, { folder throws(LogFailure) in try folder.delete(place) }, completion: completion)
      }
      markNext()
    }
  }

  /// Sets a damaged replica's folder aside.
  func quarantine(_ place: TopicPartition, completion: @escaping (Result<Void, LogFailure>) -> Void) {
    run(in: damagedCopies, { folder throws(LogFailure) in try folder.quarantine(place) }, completion: completion)
  }

  /// Opens or creates a log, together with others: there may be thousands.
  func open(_ place: TopicPartition, _ configuration: LogConfiguration) {
    unopened.append((place, configuration))
    openNext()
  }

  private func openNext() {
    guard openingCount < Self.workersCount, !unopened.isEmpty else { return }
    let next = Array(unopened.prefix(Self.openedTogetherMax))
    unopened = unopened.dropFirst(next.count)
    if unopened.isEmpty { unopened = [] }
    openingCount += 1
    workers.run(loop) { [folder] in
      folder.open(mostlyNew: next, now: wallClock())
    } completion: { [weak self] outcomes in
      guard let self else { return }
      openingCount -= 1
      for (log, outcome) in zip(next, outcomes) { onOpened(log.partition, outcome) }
      openNext()
    }
  }

  /// Stores the scrub's bookmarks if they have changed. A disk that is busy with earlier ones, or full, gets later ones.
  func keep(_ latest: [ScrubBookmark]) {
    guard latest != bookmarks, !isKeepingBookmarks, !isClosed, health.failure(of: folder.id) == nil else { return }
    // Deletions need what room there is.
    guard !health.fullFolders.contains(folder.id) else { return }
    isKeepingBookmarks = true
    run { folder throws(LogFailure) in
      try folder.keep(latest)
    } completion: { [weak self] outcome in
      self?.isKeepingBookmarks = false
      if case .success = outcome { self?.bookmarks = latest }
    }
  }

  // MARK: Checks

  private func checkDisk() {
    guard health.failure(of: folder.id) == nil else { return }
    health.note(folder.id, isHanging: folder.checkForStuckWrite() >= Self.hangingChecks)
    guard !isTidying else { return }
    isTidying = true
    run { [health] folder throws(LogFailure) in
      try Self.tidy(folder, health)
    } completion: { [weak self] _ in
      self?.isTidying = false
    }
  }

  /// Measures the free space, and retries work that lacked it.
  private static func tidy(_ folder: LogFolder, _ health: DiskHealth) throws(LogFailure) {
    let wasFull = health.fullFolders.contains(folder.id)
    let space = try folder.space()
    if let space { health.note(folder.id, roomBytes: space.free - space.total / 10) }
    let free = space?.free ?? .max
    if folder.hasUnnotedRemovals { try folder.noteRemoved() }
    if !folder.hasReserve { folder.restoreReserve() }
    guard wasFull, free >= min(roomMin, (space?.total ?? 0) / 20) else { return }
    try folder.probeRoom()
    health.hasRoom(folder.id)
  }

  /// Deletes the damaged copies that can be spared, if the disk is nearly full. Each may be as large as its replica, and
  /// so keep that from being fetched again.
  private func makeRoom() {
    guard !isMakingRoom, health.failure(of: folder.id) == nil, health.lacksRoom(folder.id) else { return }
    isMakingRoom = true
    run { folder throws(LogFailure) in
      try folder.damagedCopies()
    } completion: { [weak self] outcome in
      guard let self else { return }
      for place in (try? outcome.get()) ?? [] { deleteCopiesIfSpare(of: place) }
      damagedCopies.add { done in
        self.isMakingRoom = false
        done()
      }
    }
  }

  private func deleteCopiesIfSpare(of place: TopicPartition) {
    let isSpare = { [self] in canSpareCopies(place) }
    run(in: damagedCopies, if: isSpare) { folder throws(LogFailure) in
      try folder.deleteDamagedCopies(of: place)
    } completion: { [logger] outcome in
      if case .success = outcome { logger.warning("damaged copy deleted to make room", ["partition": "\(place)"]) }
    }
  }

  private func removeExpiredSetAside() {
    run { folder throws(LogFailure) in
      try folder.removeExpiredSetAside()
    } completion: { [logger] outcome in
      if case .failure(let failure) = outcome { logger.error("replicas not removed", ["cause": "\(failure)"]) }
    }
  }
}
