internal import Bytes
internal import Glibc
internal import Model
internal import Runtime
internal import SegmentedLog
internal import Synchronization

/// The open files of one disk folder's logs. Files are opened on first use, and the least recently used are closed when
/// there are too many.
///
/// Closing only drops the cache's reference: a reader keeps its file open through its own.
final class FileCache: Sendable {
  struct Key: Hashable {
    let log: UInt32
    let file: LogFile
    /// True for a second descriptor of the file, used for direct I/O.
    var isDirectIO = false
  }

  private struct Entry {
    let key: Key
    let reference: FileReference
    var lastUse: UInt64
  }

  private struct State {
    /// The open files of each log that has any.
    var logs: [UInt32: [Entry]] = [:]
    var filesCount = 0
    var clock: UInt64 = 0
    var logsCount: UInt32 = 0
    /// Incremented whenever a file is removed from the cache.
    var removals: UInt64 = 0

    /// Removes a log's files that match `isMeant`.
    mutating func take(of log: UInt32, where isMeant: (Entry) -> Bool) -> [Entry] {
      guard let entries = logs[log], case let taken = entries.filter(isMeant), !taken.isEmpty else { return [] }
      logs[log] = taken.count < entries.count ? entries.filter { !isMeant($0) } : nil
      filesCount -= taken.count
      // A dictionary never shrinks its storage, so replace it.
      if logs.isEmpty { logs = [:] }
      return taken
    }

    /// Takes the least recently used half of the files of these logs out of the cache.
    mutating func takeHalf(of meant: [UInt32]) -> [Entry] {
      let uses = meant.flatMap { logs[$0] ?? [] }.map(\.lastUse).sorted()
      return meant.flatMap { take(of: $0) { $0.lastUse <= uses[uses.count / 2] } }
    }
  }

  /// A log's files are searched one by one, and a reader can pass through thousands of segments.
  private static let filesOfLogMax = 256
  /// How long descriptors count as scarce after running out. One successful open proves little.
  private static let shortage = Duration.seconds(5)
  /// So many logs are written together however few descriptors there are.
  private static let groupMin = 8

  private let state = ContendedMutex(State())
  private let filesMax: Int
  /// Descriptors from here on are not cached: the process needs a few for short-lived files.
  let descriptorsEnd = SystemCalls.descriptorsMax() - 16
  /// False once the file system has refused direct I/O.
  private let canUseDirectIO = Atomic<Bool>(true)
  private let crowded = Atomic<Bool>(false)
  /// The end of the last shortage; 0 if there has been none.
  private let shortUntil = Atomic<Int64>(0)
  /// The number of files that are open for unsynced writes. Taking them out of the cache does not close them.
  let unsyncedCount = Atomic<Int>(0)
  /// The number of threads that write to the folder.
  let writersCount = Atomic<Int>(0)

  let fileSystem: FileSystem
  /// The folder's journals.
  let journals = Journals()
  let progress = WriterProgress()
  /// Disk space kept for when the disk is full.
  let reserve: FolderReserve

  init(on fileSystem: FileSystem, filesMax: Int) {
    self.filesMax = filesMax
    self.fileSystem = fileSystem
    reserve = FolderReserve(in: fileSystem.folder)
  }

  /// True if direct I/O may be used.
  var supportsDirectIO: Bool { canUseDirectIO.load(ordering: .relaxed) }

  /// Notes that the file system does not support direct I/O.
  func disableDirectIO() { canUseDirectIO.store(false, ordering: .relaxed) }

  /// A number unique to one log in this cache.
  func nextLog() -> UInt32 {
    state.withLock { state in
      state.logsCount += 1
      return state.logsCount
    }
  }

  /// True while so many files are open that no log should keep one for long.
  var isCrowded: Bool { crowded.load(ordering: .relaxed) || isShort }

  /// True if writes have to be synced at once, so that their files can be closed.
  var hasTooManyUnsynced: Bool { unsyncedCount.load(ordering: .relaxed) > filesMax / 4 || isShort }

  /// How many logs one thread may write before it syncs them.
  var groupMax: Int {
    isShort ? Self.groupMin : max(Self.groupMin, filesMax / 4 / max(writersCount.load(ordering: .relaxed), 1))
  }

  private var isShort: Bool {
    let end = shortUntil.load(ordering: .relaxed)
    return end != 0 && monotonicNow().rawValue < end
  }

  func file(_ key: Key) -> FileReference? {
    state.withLock { state in
      guard let log = state.logs.index(forKey: key.log),
        let index = state.logs.values[log].firstIndex(where: { $0.key == key })
      else { return nil }
      state.clock += 1
      state.logs.values[log][index].lastUse = state.clock
      return state.logs.values[log][index].reference
    }
  }

  /// Read this before opening a file that another thread may replace in the meantime.
  var removals: UInt64 { state.withLock { $0.removals } }

  /// Caches the file, unless any file has been removed since `removals` was read: it might be this one.
  func insert(_ reference: FileReference, _ key: Key, since removals: UInt64? = nil) {
    change { state in
      guard removals ?? state.removals == state.removals else { return [] }
      let replaced = state.take(of: key.log) { $0.key == key }
      state.clock += 1
      state.logs[key.log, default: []].append(Entry(key: key, reference: reference, lastUse: state.clock))
      state.filesCount += 1
      if state.filesCount > filesMax { return replaced + state.takeHalf(of: Array(state.logs.keys)) }
      return state.logs[key.log]?.count ?? 0 > Self.filesOfLogMax ? replaced + state.takeHalf(of: [key.log]) : replaced
    }
  }

  /// Drops the descriptors of one file of a log, or of all its files.
  func remove(_ file: LogFile?, of log: UInt32) {
    change { state in
      state.removals += 1
      return state.take(of: log) { file == nil || $0.key.file == file }
    }
  }

  /// Closes the least recently used half of the files, when the process runs out of descriptors.
  func forgetHalf() {
    shortUntil.store((monotonicNow() + Self.shortage).rawValue, ordering: .relaxed)
    change { $0.takeHalf(of: Array($0.logs.keys)) }
  }

  /// Releases the files that `body` returns outside the lock, because closing one can take a while.
  private func change(_ body: (inout State) -> [Entry]) {
    let taken = state.withLock { state in
      defer { crowded.store(state.filesCount > filesMax / 4, ordering: .relaxed) }
      return body(&state)
    }
    withExtendedLifetime(taken) {}
  }
}

/// The files of one partition's folder. Can be used on any thread.
struct PartitionFiles: RecoveryStorage, Sendable {
  /// The path of the disk folder and the partition, kept apart because the path is shared by many logs.
  let parent: String
  let partition: TopicPartition
  private let cache: FileCache
  private let log: UInt32

  init(_ partition: TopicPartition, in parent: String, cache: FileCache) {
    self.parent = parent
    self.partition = partition
    self.cache = cache
    log = cache.nextLog()
  }

  /// The partition's folder.
  var path: String { "\(parent)/\(partition)" }

  /// Identifies the disk folder that contains the partition's folder.
  var folder: ObjectIdentifier { ObjectIdentifier(cache) }

  func path(_ file: LogFile) -> String { path + "/" + file.name }

  var fileSystem: FileSystem { cache.fileSystem }
  /// The journals of the disk folder.
  var journals: Journals { cache.journals }
  var progress: WriterProgress { cache.progress }
  /// True while the disk folder has so many open files that no log should keep one for long.
  var areCrowded: Bool { cache.isCrowded }
  /// True if the writes to the disk folder have to be synced at once, so that their files can be closed.
  var areTooManyUnsynced: Bool { cache.hasTooManyUnsynced }
  /// How many logs of the disk folder one thread may write before it syncs them.
  var groupMax: Int { cache.groupMax }

  /// Counts another thread that writes to the disk folder.
  func countWriter() { cache.writersCount.wrappingAdd(1, ordering: .relaxed) }

  /// Counts files that are kept open for unsynced writes, or no longer if negative.
  func countUnsynced(_ count: Int) { cache.unsyncedCount.wrappingAdd(count, ordering: .relaxed) }

  /// True if descriptors were plentiful when `file` was opened: `open` returns the lowest free one.
  func canSpare(_ file: FileReference) -> Bool { file.withDescriptor { Int($0) < cache.descriptorsEnd / 2 } }

  /// Disk space kept for when the disk is full.
  var reserve: FolderReserve { cache.reserve }

  /// The file's key in the cache of the disk folder.
  func key(_ file: LogFile) -> FileCache.Key { .init(log: log, file: file) }

  /// Returns the file if it is open. Opening one may have to wait for the disk.
  func opened(_ file: LogFile) -> FileReference? { cache.file(key(file)) }

  /// Returns the file, opening it if necessary.
  func open(_ file: LogFile) throws(LogFailure) -> FileReference {
    if let open = opened(file) { return open }
    return try open(file, flags: 0)
  }

  /// Returns the file for direct I/O in whole blocks; nil if the file system does not support that.
  func openForDirectIO(_ file: LogFile) throws(LogFailure) -> FileReference? {
    guard cache.supportsDirectIO else { return nil }
    if let open = cache.file(.init(log: log, file: file, isDirectIO: true)) { return open }
    do { return try open(file, flags: SystemCalls.directIO, isDirectIO: true) } catch {
      guard error.refusesDirectIO else { throw error }
      disableDirectIO()
      return nil
    }
  }

  /// Notes that the file system does not support direct I/O.
  func disableDirectIO() { cache.disableDirectIO() }

  /// Creates an empty file, or empties an existing one.
  func create(_ file: LogFile) throws(LogFailure) -> FileReference {
    try open(file, flags: O_CREAT | O_TRUNC)
  }

  /// Opens the file, which is created empty if it is missing.
  func openOrCreate(_ file: LogFile) throws(LogFailure) -> FileReference {
    if let open = opened(file) { return open }
    return try open(file, flags: O_CREAT)
  }

  private func open(_ file: LogFile, flags: Int32, isDirectIO: Bool = false) throws(LogFailure) -> FileReference {
    let removals = flags & O_CREAT == 0 ? cache.removals : nil
    let descriptor: Int32
    do { descriptor = try SystemCalls.open(path(file), flags: flags) } catch {
      guard case .outOfDescriptors = error else { throw attributed(error) }
      cache.forgetHalf()
      do { descriptor = try SystemCalls.open(path(file), flags: flags) } catch { throw attributed(error) }
    }
    if Int(descriptor) >= cache.descriptorsEnd { cache.forgetHalf() }
    let reference = FileReference(owning: descriptor)
    cache.insert(reference, .init(log: log, file: file, isDirectIO: isDirectIO), since: removals)
    return reference
  }

  /// Turns a missing file into replica damage, unless the disk folder itself is gone, which is a disk failure.
  func attributed(_ error: LogFailure) -> LogFailure {
    guard case .disk(_, let file, ENOENT, _) = error, file.hasPrefix(path), LogFolder.isPresent(at: parent) else {
      return error
    }
    return Self.damage(ofFileAt: file, "the file is missing")
  }

  /// Runs `work`, which only reads the log, and repeats it after an I/O error. A second one counts as
  /// damage of this replica, not as a failure of the disk, if that could read another file after each: it is a bad
  /// sector, or a checksum of the file system.
  func blamingBadSectors<Answer>(_ work: () throws(LogFailure) -> Answer) throws(LogFailure) -> Answer {
    var isRepeated = false
    while true {
      do { return try work() } catch {
        guard case .disk(SystemCalls.reading, let file, EIO, let message) = error, LogFolder.isReadable(at: parent)
        else { throw error }
        if isRepeated { throw Self.damage(ofFileAt: file, "the disk cannot read a part of it (\(message))") }
        isRepeated = true
      }
    }
  }

  private static func damage(ofFileAt path: String, _ finding: String) -> LogFailure {
    .damaged(file: String(path.split(separator: "/").last ?? ""), position: nil, finding: finding)
  }

  /// Drops the file from the cache, because it has been replaced or removed.
  func forget(_ file: LogFile) { cache.remove(file, of: log) }

  /// Drops all of the log's files from the cache.
  func forgetAll() { cache.remove(nil, of: log) }

  func fileNames() throws(LogFailure) -> [String] { try SystemCalls.names(in: path) }

  func size(of file: LogFile) throws(LogFailure) -> Int? { try SystemCalls.size(path(file)) }

  func read(_ file: LogFile, at position: Int, into buffer: UnsafeMutableRawBufferPointer) throws(LogFailure) -> Int {
    try SystemCalls.read(try open(file), at: position, into: buffer, name: path(file))
  }

  func invalidateCache(_ file: LogFile, from position: Int) throws(LogFailure) {
    try SystemCalls.syncData(try open(file), name: path(file))
    try forgetCached(file, from: position)
  }

  /// Evicts what follows `position` from the page cache, so that it is read from the disk again. It must be durable.
  func forgetCached(_ file: LogFile, from position: Int) throws(LogFailure) {
    try open(file).withDescriptor { (descriptor) throws(LogFailure) in
      try SystemCalls.forgetCached(descriptor, from: position, file: path(file))
    }
  }
}
