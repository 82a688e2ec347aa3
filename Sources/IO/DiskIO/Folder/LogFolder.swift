internal import Bytes
internal import Glibc
public import Model
public import RecordBatch
public import SegmentedLog
internal import Synchronization

/// Decompresses a records block, on any thread. Takes the codec, the compressed bytes and the maximum size of the
/// result.
public typealias LogDecompressor =
  @Sendable (CompressionCodec, UnsafeRawBufferPointer, Int) throws(RecordBatchError) -> [UInt8]

/// A log that has been opened and checked, but not yet attached to its loop.
public struct OpenedLog: Sendable {
  let decisions: LogDecisions
  let files: PartitionFiles
  let decompressor: LogDecompressor?
  /// What recovery found when the folder was opened.
  public let report: RecoveryReport
  /// The replica that the log belongs to.
  public var partition: TopicPartition { decisions.log.partition }
  /// The offset after the last batch.
  public var logEndOffset: Offset { decisions.log.logEndOffset }
  /// The leader epoch of the last batch; nil if there is none.
  public var lastEpoch: LeaderEpoch? { decisions.log.epochs.latest }
}

/// A heap-allocated `SegmentedLog`. The value is large, and thousands are passed around at once during a start.
///
/// Belongs to the thread that opened it, then to the log's loop.
final class LogDecisions: @unchecked Sendable {
  var log: SegmentedLog

  init(_ log: SegmentedLog) { self.log = log }
}

/// A disk folder that holds replicas. It has its own identity: a replica is assigned to a broker and a folder.
///
/// A lock keeps other processes out. Methods block unless they say otherwise, so call them off the event loops.
public final class LogFolder: Sendable {
  /// The folder's path.
  public let path: String
  /// Identifies the folder permanently, wherever it is mounted.
  public let id: UUID128
  private let cluster: Mutex<UUID128?>
  /// For replicas restored at this start: when they were first set aside, by folder.
  private let asideSince = Mutex<[String: Int]>([:])
  private let lastUse: Mutex<FolderUse>
  private let isLossNoted = Atomic(false)
  private let listed: ReplicaList
  private let lock: FolderLock
  private let cache: FileCache
  private let decompressor: LogDecompressor?

  /// An empty file that exists from when a replay finds writes lost until the metadata takes that into account.
  public static let lostWritesName = "lost-writes"

  private static let kind: UInt32 = 0x4e57_4644
  private static let identityName = "folder"
  private static let deletedSuffix = ".deleted"
  private static let damagedSuffix = ".damaged"
  private static let earlierSuffix = ".earlier" + damagedSuffix
  /// Those of a replica's damaged copies, the latest first.
  static let damagedSuffixes = [damagedSuffix, earlierSuffix]
  private static let unknownSuffix = ".unknown"
  /// How long replicas that were set aside are kept, in seconds.
  private static let asideKept = 7 * 24 * 3600

  /// True if there is a disk folder at `path`, and not just the place where its disk should be mounted.
  static func isPresent(at path: String) -> Bool { (try? has(identityName, in: path)) == true }

  /// True if the folder at `path` has a file called `name`. Throws if the disk cannot tell.
  public static func has(_ name: String, in path: String) throws(LogFailure) -> Bool {
    try SystemCalls.size(path + "/" + name) != nil
  }

  /// True if the disk of the folder at `path` answers a read. Blocks.
  static func isReadable(at path: String) -> Bool {
    let name = path + "/" + identityName
    guard let descriptor = try? SystemCalls.open(name, flags: 0) else { return false }
    defer { close(descriptor) }
    guard (try? SystemCalls.forgetCached(descriptor, from: 0, file: name)) != nil else { return false }
    return (try? SystemCalls.contents(name, bytesMax: 4096)) != nil
  }

  /// Opens the folder at `path`, or creates it with an id from `random`. Throws if another process holds it.
  ///
  /// `decompressor` is used for searches by time. `openFilesMax` limits how many segment files are kept open. The
  /// default is two thirds of the process's limit, divided by `folderCount`.
  public init(
    path: String, random: inout some RandomNumberGenerator, openFilesMax: Int? = nil, folderCount: Int = 1,
    decompressor: LogDecompressor? = nil
  ) throws(LogFailure) {
    self.path = path
    self.decompressor = decompressor
    listed = ReplicaList(in: path)
    try SystemCalls.makeFolder(path)
    cache = FileCache(
      on: FileSystem(of: path), filesMax: max(openFilesMax ?? SystemCalls.descriptorsMax() * 2 / 3 / folderCount, 8))
    lock = try FolderLock(path)
    let used = try FolderUse.read(in: path)
    let isUnused = used == nil ? try Self.partitions(in: path).isEmpty : false
    lastUse = Mutex(isUnused ? FolderUse() : used ?? .unknown)
    let name = path + "/" + Self.identityName
    if let bytes = try SystemCalls.contents(name, bytesMax: 4096) {
      let identity = try Self.decode(bytes, name)
      id = identity.id
      cluster = Mutex(identity.cluster)
      // Repairs a corrupt copy. If the disk is full, a later start does it.
      let whole = Self.encode(identity.id, identity.cluster)
      if bytes != whole { try? SystemCalls.replace(Self.identityName, in: path, with: whole) }
      // A killed process may have left names here that would not survive a power failure.
      try SystemCalls.syncFolder(path)
    } else {
      guard try Self.partitions(in: path).isEmpty else {
        throw LogFailure.damaged(file: name, position: nil, finding: "it is missing although the folder holds replicas")
      }
      id = UUID128(random: &random)
      cluster = Mutex(nil)
      // A parent that this process cannot read belongs to the operator, who is then responsible for the folder's name
      // in it.
      let parent = SystemCalls.parent(of: path)
      if access(parent, R_OK) == 0 { try SystemCalls.syncFolder(parent) }
      try SystemCalls.replace(Self.identityName, in: path, with: Self.encode(id, nil))
    }
    // Free space first: on a full disk, replaying the journals needs some. What cannot be removed does no other harm.
    for name in try SystemCalls.names(in: path) where name.hasSuffix(Self.deletedSuffix) {
      try? SystemCalls.removeFolder(path + "/" + name)
    }
    try restoreUnknown()
    try removeEmpty()
    let partitions = try Self.partitions(in: path)
    try requireOneFileSystem(partitions)
    try listed.read(with: partitions)
    try JournalReplay.run(on: cache.fileSystem)
    isLossNoted.store(try Self.has(Self.lostWritesName, in: path), ordering: .relaxed)
    cache.reserve.keep()
  }

  /// Many logs are synced at once by syncing the folder's file system, which would miss a replica on another one.
  private func requireOneFileSystem(_ partitions: [TopicPartition]) throws(LogFailure) {
    let own = try SystemCalls.device(of: path)
    for folder in partitions.lazy.map({ [path] in "\(path)/\($0)" }) {
      guard let device = try SystemCalls.device(of: folder), device != own else { continue }
      throw .wrongFolder(
        "\(folder) is on another file system or subvolume, where its records may not be synced: move it back, and add the "
          + "other disk to data.folders")
    }
  }

  /// Restores replicas that were set aside, because the metadata may be complete again.
  private func restoreUnknown() throws(LogFailure) {
    for name in try SystemCalls.names(in: path) where name.hasSuffix(Self.unknownSuffix) {
      let (aside, folder) = (path + "/" + name, path + "/" + name.dropLast(Self.unknownSuffix.count))
      guard try SystemCalls.size(folder) == nil else { continue }
      let since = try SystemCalls.modified(aside)
      asideSince.withLock { $0[folder] = since }
      try rename(aside, to: folder, syncs: false)
    }
    if asideSince.withLock({ !$0.isEmpty }) { try SystemCalls.syncFolder(path) }
  }

  /// Keeps a copy that was set aside from ever being restored, because a new log replaces it.
  func supersedeUnknown(_ partition: TopicPartition) throws(LogFailure) {
    let folder = path + "/" + partition.description
    guard try SystemCalls.size(folder + Self.unknownSuffix) != nil else { return }
    try rename(folder + Self.unknownSuffix, to: folder + Self.damagedSuffix)
  }

  /// Removes replicas' folders without a manifest or any trace of batches, which would be opened as new logs. Only
  /// `hasHeld` can tell whether they were never finished or have lost their files.
  private func removeEmpty() throws(LogFailure) {
    partitions: for partition in try partitions() {
      let folder = path + "/" + partition.description
      guard try SystemCalls.size("\(folder)/\(LogFile.manifest)") == nil else { continue }
      for name in try SystemCalls.names(in: folder) {
        guard case .records(let segment) = LogFile(name: name) else { continue }
        if try SystemCalls.size("\(folder)/\(name)") != 0 || segment.base > .zero { continue partitions }
      }
      try discard(folder)
    }
  }

  /// Deletes replicas that were set aside more than a week ago: damaged ones, and those unknown to the metadata.
  public func removeExpiredSetAside() throws(LogFailure) {
    for name in try SystemCalls.names(in: path)
    where [Self.damagedSuffix, Self.unknownSuffix].contains(where: name.hasSuffix) {
      let folder = path + "/" + name
      if time(nil) - (try SystemCalls.modified(folder)) > Self.asideKept { try discard(folder) }
    }
  }

  /// Removes a replica's folder, or what an attempt that failed has left of it. If the process is killed meanwhile, the
  /// next start removes the rest instead of opening it.
  private func discard(_ folder: String) throws(LogFailure) {
    let doomed = folder + Self.deletedSuffix
    if try SystemCalls.size(folder) != nil {
      try rename(folder, to: doomed)
    } else {
      guard try SystemCalls.size(doomed) != nil else { return }
      try SystemCalls.syncFolder(path)
    }
    try SystemCalls.removeFolder(doomed)
  }

  /// Releases the folder to other processes. Close its logs first, and do not use it afterwards.
  public func release() {
    cache.journals.end()
    lock.release()
  }

  // MARK: Identity

  /// The cluster that the folder belongs to; nil until it is bound to one.
  public var clusterID: UUID128? { cluster.withLock { $0 } }

  /// Binds a new folder to its cluster, durably. Throws if it belongs to another cluster.
  public func bind(to clusterID: UUID128) throws(LogFailure) {
    if let bound = self.clusterID {
      guard bound == clusterID else {
        throw .wrongFolder("\(path) belongs to cluster \(bound), not to \(clusterID)")
      }
      return
    }
    try SystemCalls.replace(Self.identityName, in: path, with: Self.encode(id, clusterID))
    cluster.withLock { $0 = clusterID }
  }

  /// The processes that used the folder last.
  public var use: FolderUse { lastUse.withLock { $0 } }

  func setUse(_ use: FolderUse) { lastUse.withLock { $0 = use } }

  private static func encode(_ id: UUID128, _ cluster: UUID128?) -> [UInt8] {
    SealedFile.sealTwice(kind: kind, version: 1, body: id.bytes + (cluster?.bytes ?? []))
  }

  private static func decode(_ bytes: [UInt8], _ name: String) throws(LogFailure) -> (id: UUID128, cluster: UUID128?) {
    let (_, body) = try SealedFile.openEither(bytes, kind: kind, versionMax: 1, name: name)
    guard let id = UUID128(bytes: body.prefix(16)), body.count == 16 || body.count == 32 else {
      throw .damaged(file: name, position: 16, finding: "it names no folder")
    }
    return (id, UUID128(bytes: body.dropFirst(16)))
  }

  /// The size of the folder's disk and its free space, in bytes; nil if it does not tell.
  public func space() throws(LogFailure) -> (total: Int, free: Int)? { try SystemCalls.space(of: path) }

  /// Why the folder's file system is a bad place for data, and what to do; nil if nothing is known against it.
  public var fileSystemDrawback: String? { cache.fileSystem.drawback }

  /// Throws unless a megabyte can be written. `space` does not show a quota that is used up.
  public func probeRoom() throws(LogFailure) {
    let file = path + "/probe"
    let descriptor = try SystemCalls.open(file, flags: O_CREAT | O_TRUNC)
    defer {
      unlink(file)
      close(descriptor)
    }
    try SystemCalls.write(descriptor, [UInt8](repeating: 0xff, count: 1 << 20), at: 0, file: file)
  }

  /// True if the folder holds its reserve, which allows it to delete data on a full disk.
  public var hasReserve: Bool { cache.reserve.isKept }

  /// Frees the reserve for the next write.
  public func releaseReserve() { cache.reserve.give() }

  /// Restores as much of the reserve as there is room for, once no log is borrowing it.
  public func restoreReserve() { cache.reserve.writing.withLock(isExclusive: false, cache.reserve.refill) }

  /// How many calls in a row have found the same write or sync in flight; 0 if none is. Does not access the disk.
  public func checkForStuckWrite() -> Int { cache.progress.look() }

  /// True if a replay found writes lost, so logs may lack their last synced batches. Lasts until `confirm`.
  public var hasLostWrites: Bool { isLossNoted.load(ordering: .relaxed) }

  /// If the file stays, the next start only reports the loss once more.
  func forgetLostWrites() {
    if isLossNoted.exchange(false, ordering: .relaxed) { unlink(path + "/" + Self.lostWritesName) }
  }

  // MARK: Partitions

  /// The partitions with a replica in this folder.
  public func partitions() throws(LogFailure) -> [TopicPartition] { try Self.partitions(in: path) }

  private static func partitions(in path: String) throws(LogFailure) -> [TopicPartition] {
    try SystemCalls.names(in: path).compactMap { partition(named: $0) }
  }

  private static func partition(named name: String) -> TopicPartition? {
    guard name.utf8.count > 37, let topic = UUID128(String(name.prefix(36))), name.dropFirst(36).first == "-",
      let index = Int32(name.dropFirst(37)), index >= 0
    else { return nil }
    let partition = TopicPartition(topic: topic, partition: PartitionIndex(index))
    return partition.description == name ? partition : nil
  }

  /// True if the replica's log has been created here and not been deleted or set aside since.
  public func hasHeld(_ partition: TopicPartition) -> Bool { listed.contains(partition) }

  /// True if `noteRemoved` has something to write. Does not access the disk.
  public var hasUnnotedRemovals: Bool { listed.isOutdated }

  /// Notes durably which logs have been deleted or set aside, of which there may be thousands in a row.
  public func noteRemoved() throws(LogFailure) { try listed.add([]) }

  /// Notes durably that these logs have been created.
  func noteCreated(_ partitions: [TopicPartition]) throws(LogFailure) { try listed.add(partitions) }

  /// Opens or creates the log of a replica. Checks for damage after a crash, and repairs what can be repaired.
  public func open(
    _ partition: TopicPartition, configuration: LogConfiguration, now: Timestamp
  ) throws(LogFailure) -> OpenedLog {
    try open(partition, configuration: configuration, now: now, among: nil)
  }

  private func open(
    _ partition: TopicPartition, configuration: LogConfiguration, now: Timestamp, among leftovers: Leftovers?
  ) throws(LogFailure) -> OpenedLog {
    let files = files(of: partition)
    if try SystemCalls.size(files.path) == nil {
      try SystemCalls.makeFolder(files.path, in: path)
    } else {
      // Stale journal entries must not overwrite what is repaired now.
      try cache.journals.forget(partition)
    }
    // Thousands of logs may be opened that are not written to soon, and those of a damaged one would never be closed.
    defer { files.forgetAll() }
    let recovered = try files.blamingBadSectors { () throws(LogFailure) in
      try Recovery(partition: partition, configuration: configuration, now: now)
        .perform(on: OpeningFiles(files: files, leftovers: leftovers))
    }
    // The killed process may have replaced the manifest without syncing the folder, also while it closed the log. On
    // the disk, the file that the next checkpoint overwrites would still be the manifest.
    if isLeftOpen || !recovered.report.wasClean, leftovers?.areDurable != true {
      try SystemCalls.syncFolder(files.path)
    }
    let writer = LogWriter(files: files)
    let log = try recovered.repaired { (effect, generation) throws(LogFailure) in
      writer.performAlone(DiskOperation(effect: effect, generation: generation))
      let event = writer.takeOutcomes().last?.event
      if case .failed(let failure) = event { throw failure }
      return event
    }
    return opened(log, files, recovered.report)
  }

  /// The files of a replica in this folder, whether it exists yet or not.
  func files(of partition: TopicPartition) -> PartitionFiles { PartitionFiles(partition, in: path, cache: cache) }

  /// Completes the opening of a log.
  func opened(_ log: SegmentedLog, _ files: PartitionFiles, _ report: RecoveryReport) -> OpenedLog {
    OpenedLog(decisions: LogDecisions(log), files: files, decompressor: decompressor, report: report)
  }

  /// Opens many logs in parallel. Returns the results in the same order.
  public func open(
    _ wanted: [(partition: TopicPartition, configuration: LogConfiguration)], now: Timestamp
  ) -> [Result<OpenedLog, LogFailure>] {
    let leftovers = Leftovers(on: cache.fileSystem)
    return wanted.map(onThreads: 8, named: "open") { log in
      Result { () throws(LogFailure) in
        try self.open(log.partition, configuration: log.configuration, now: now, among: leftovers)
      }
    }
  }

  /// Marks replicas as deleted, all with one sync. The next start removes any that `delete` has not.
  public func condemn(_ partitions: [TopicPartition]) throws(LogFailure) {
    // First, or a replica that returns after a crash would count as lost. A full disk must not prevent the deletion.
    for partition in partitions { listed.remove(partition) }
    try? noteRemoved()
    for partition in partitions {
      let folder = path + "/" + partition.description
      guard try SystemCalls.size(folder) != nil else { continue }
      try cache.journals.forget(partition)
      try rename(folder, to: folder + Self.deletedSuffix, syncs: false)
    }
    try SystemCalls.syncFolder(path)
  }

  /// Deletes a replica's folder and any copies set aside. Once this returns, they stay deleted even after a power
  /// failure.
  public func delete(_ partition: TopicPartition) throws(LogFailure) {
    let folder = path + "/" + partition.description
    try deleteDamagedCopies(of: partition)
    try discard(folder + Self.unknownSuffix)
    listed.remove(partition)
    if try SystemCalls.size(folder) != nil { try cache.journals.forget(partition) }
    try discard(folder)
  }

  /// Sets a damaged replica's folder aside under another name, so that a new log can be created. It is kept for a week.
  /// So is the largest earlier copy if this one is smaller: it may have batches that were not copied again yet.
  public func quarantine(_ partition: TopicPartition) throws(LogFailure) {
    let folder = path + "/" + partition.description
    if try SystemCalls.size(folder) != nil {
      try SystemCalls.setModified(folder, time(nil))
      func bytes(_ suffix: String) throws(LogFailure) -> Int { try DamagedFiles(path: folder + suffix).recordsBytes() }
      if try bytes(Self.damagedSuffix) > max(bytes(""), bytes(Self.earlierSuffix)) {
        try rename(folder + Self.damagedSuffix, to: folder + Self.earlierSuffix)
      }
    }
    try setAside(partition, Self.damagedSuffix)
  }

  /// The partitions of which damaged copies have been set aside here.
  public func damagedCopies() throws(LogFailure) -> Set<TopicPartition> {
    let names = try SystemCalls.names(in: path).filter { $0.hasSuffix(Self.damagedSuffix) }
    return Set(names.compactMap { Self.partition(named: String($0.prefix { $0 != "." })) })
  }

  /// Deletes a partition's damaged copies before their week is over.
  public func deleteDamagedCopies(of partition: TopicPartition) throws(LogFailure) {
    for suffix in Self.damagedSuffixes { try discard(path + "/" + partition.description + suffix) }
  }

  /// Sets aside a replica that the metadata does not place here. It was deleted or moved while the broker was away, or
  /// the metadata is older than the replica. It gets another chance at each start, and is kept for a week.
  public func setAsideUnknown(_ partition: TopicPartition) throws(LogFailure) {
    let folder = path + "/" + partition.description
    let since = asideSince.withLock { $0.removeValue(forKey: folder) } ?? time(nil)
    try SystemCalls.setModified(folder, since)
    try setAside(partition, Self.unknownSuffix)
  }

  private func setAside(_ partition: TopicPartition, _ suffix: String) throws(LogFailure) {
    let folder = path + "/" + partition.description
    listed.remove(partition)
    guard try SystemCalls.size(folder) != nil else { return }
    try cache.journals.forget(partition)
    try rename(folder, to: folder + suffix)
  }

  private func rename(_ folder: String, to name: String, syncs: Bool = true) throws(LogFailure) {
    if try SystemCalls.size(name) != nil { try SystemCalls.removeFolder(name) }
    func attempt() -> Int32 { Glibc.rename(folder, name) == 0 ? 0 : errno }
    var code = attempt()
    // The longer name may need another block of the directory.
    if code == ENOSPC { code = cache.reserve.lend(for: attempt) }
    guard code == 0 else { throw SystemCalls.failure("renaming", folder, code: code) }
    if syncs { try SystemCalls.syncFolder(path) }
  }
}

/// Locks a folder against other processes, until it is released or deallocated.
private final class FolderLock: Sendable {
  private let descriptor: Mutex<Int32?>

  init(_ folder: String) throws(LogFailure) {
    let name = folder + "/lock"
    let descriptor = try SystemCalls.open(name, flags: O_CREAT)
    guard flock(descriptor, LOCK_EX | LOCK_NB) == 0 else {
      let code = errno
      Glibc.close(descriptor)
      guard code == EWOULDBLOCK else { throw SystemCalls.failure("locking", name, code: code) }
      throw .wrongFolder("\(folder) is in use by another process")
    }
    self.descriptor = Mutex(descriptor)
  }

  deinit { release() }

  func release() {
    guard let descriptor = descriptor.withLock({ $0.take() }) else { return }
    // A child process being spawned may have inherited the descriptor, so closing ours would not be enough to unlock.
    flock(descriptor, LOCK_UN)
    Glibc.close(descriptor)
  }
}
