internal import Bytes
internal import Glibc
internal import Model
internal import Runtime
internal import SegmentedLog
internal import Synchronization

/// A write-ahead journal for small writes to the logs of a disk folder.
///
/// Syncing a few hundred bytes in each of many files takes a disk several times as long as syncing them all in one
/// file. So the writing thread writes such bytes here as well, and syncs only the journal. After a power failure,
/// `JournalReplay` copies them back into the logs.
///
/// Two files alternate: while one is being written, the logs covered by the other are synced.
///
/// This relies on logs being append-only: a position in a file never gets different bytes. Where that does not hold,
/// because a file is truncated or its name is reused, the journal must `forget` it first.
final class Journal: Sendable {
  /// How much of a file's minimum length is allocated. A sync costs three disk writes if it grows the file, and only
  /// one otherwise.
  private enum Length { case growing, beingWritten, whole, short }

  /// One of the two alternating files.
  private struct Half {
    let path: String
    var file: FileReference?
    /// The same file, opened for direct I/O.
    var directIO: FileReference?
    var supportsDirectIO = true
    /// `short` means that the disk has no space to spare for the whole file.
    var length = Length.growing
    /// How large the file may become, considering the disk's free space.
    var bytesMax = Journal.rotationBytes.lowerBound
    /// Random, so that neither a client's records nor a flipped bit can name it.
    var epoch = UInt64.random(in: .min ... .max)
    /// The position of the next group.
    var end = 0
    /// True if the logs' own files durably contain everything in this file.
    var isSettled = true
    /// True while it is being cleared without the lock. It must not be written to then.
    var isBeingCleared = false
    var covered = CoveredFiles()
    var link = LinkWatch()

    /// The size at which the other file should take over, if this one covers `logs` logs.
    func rotationBytes(for logs: Int) -> Int {
      min(max(logs * Journal.rotationBytesPerLog, Journal.rotationBytes.lowerBound), bytesMax)
    }

    /// True if the other file should take over before `size` more bytes are written.
    func isFull(before size: Int) -> Bool { end + size > rotationBytes(for: covered.places.count) }
  }

  private struct State {
    var halves: [Half]
    /// The index of the file being written.
    var current = 0
    /// Set when the disk has failed. The journal is then left for the next process that opens the folder.
    var failure: LogFailure?
    var isOver = false
  }

  /// Work that must not hold up the writing thread.
  private enum Job {
    case writeBack(FileReference, of: PartitionFiles)
    case settle(Journal, half: Int, epoch: UInt64)
    case lengthen(Journal, half: Int, path: String)

    func perform() {
      switch self {
      case .writeBack(let file, let log):
        do throws(LogFailure) { try SystemCalls.beginSync(file, name: log.path) } catch { log.journals.fail(error) }
      case .settle(let journal, let half, let epoch): journal.settle(half, epoch)
      case .lengthen(let journal, let half, let path): journal.lengthen(half, path)
      }
    }
  }

  /// The size at which the other file takes over. The minimum is preallocated.
  private static let rotationBytes = (8 << 20)...(64 << 20)
  /// Each rotation costs a write to every log covered, however little it received. So more logs mean rarer rotations.
  private static let rotationBytesPerLog = 64 << 10
  /// Beyond this size, the next file is allocated in full. That takes a while, but does not block other syncs.
  private static let growingBytes = 256 << 10
  /// Groups up to this size always go to the journal.
  private static let smallBytes = 64 << 10
  /// Larger groups go to the journal only if their average piece is at most this large. Beyond that, syncing in place
  /// is cheaper than writing twice.
  static let pieceBytesMax = 12 << 10

  private let folder: String
  /// There are two because they are used by different threads: one could consume an error and not have recorded it yet
  /// when the other syncs.
  private let disk: (settling: WholeDisk, forgetting: WholeDisk)
  private let state: Mutex<State>
  /// A superset of the logs that the files cover. Lets `forget` skip others without waiting for `state`, which is
  /// locked during each sync.
  private let logs = Mutex<Set<TopicPartition>>([])
  /// Until when those should keep their files open, on the monotonic clock.
  private let keptOpenUntil = Atomic<Int64>(0)
  private let jobs = WorkQueue<Job>()
  private let settling: NamedThread

  /// Creates the folder's journal with this number; nil if the file system cannot be synced as a whole.
  init?(_ number: Int, on fileSystem: FileSystem) throws(LogFailure) {
    guard let settling = try fileSystem.openWholeDisk(), let forgetting = try fileSystem.openWholeDisk() else {
      return nil
    }
    let folder = fileSystem.folder
    self.folder = folder
    disk = (settling, forgetting)
    let state = State(halves: (0..<2).map { Half(path: "\(folder)/\(JournalReplay.prefix)\(number)-\($0)") })
    self.state = Mutex(state)
    self.settling = NamedThread("journal-\(number)") { [jobs] in
      var all: [Job] = []
      while jobs.takeAll(into: &all) {
        for job in all { job.perform() }
        all.empty()
      }
    }
  }

  deinit { jobs.close() }

  // MARK: The writing thread's side

  /// Makes the pieces durable, using `memory` as the buffer, which must have room for any group. Returns nil if they have
  /// to be synced in place.
  func append(_ pieces: [JournalPiece], by memory: AlignedMemory) -> Result<Void, LogFailure>? {
    let size = JournalGroup.size(of: pieces)
    let isSmall = size <= max(Self.smallBytes, min(pieces.count * Self.pieceBytesMax, JournalGroup.bytesMax))
    return state.withLock { (state) -> Result<Void, LogFailure>? in
      if let failure = state.failure { return .failure(failure) }
      guard isSmall, !state.isOver, makeRoom(size, &state) else { return nil }
      do throws(LogFailure) {
        try replaceIfUnlinked(&state)
        try append(pieces, size, by: memory, to: &state.halves[state.current])
        if state.halves[state.current].end > Self.growingBytes { lengthenNext(&state) }
        return .success(())
      } catch {
        // Out of space or descriptors: the logs' own files can still be synced.
        if error.isTransient {
          state.halves[state.current].bytesMax = Self.rotationBytes.lowerBound
          return nil
        }
        state.failure = error
        return .failure(error)
      }
    }
  }

  /// Syncs the logs and begins a new file if somebody has removed the current one.
  private func replaceIfUnlinked(_ state: inout State) throws(LogFailure) {
    let (index, path) = (state.current, state.halves[state.current].path)
    guard let file = state.halves[index].file, state.halves[index].link.isBroken(file, at: path) else { return }
    try forgetAll(&state)
    unlink(path)
    state.halves[index] = Half(path: path)
  }

  private func append(
    _ pieces: [JournalPiece], _ size: Int, by memory: AlignedMemory, to half: inout Half
  ) throws(LogFailure) {
    let file = if let open = half.file { open } else { try open(half.path) }
    half.file = file
    let known = half.covered.places.count
    half.covered.add(pieces)
    if half.covered.places.count > known { logs.withLock { $0.formUnion(pieces.lazy.map(\.place.partition)) } }
    half.isSettled = false
    let bytes = memory.room(size)
    JournalGroup.lay(pieces, epoch: half.epoch, in: bytes)
    let (path, end) = (half.path, half.end)
    let isWritten = try writeWithDirectIO(UnsafeRawBufferPointer(bytes), to: &half)
    try file.withDescriptor { (descriptor) throws(LogFailure) in
      if !isWritten { try SystemCalls.write(descriptor, UnsafeRawBufferPointer(bytes), at: end, file: path) }
      try SystemCalls.syncData(descriptor, file: path)
    }
    // The first group invalidates the file's previous contents.
    if half.end == 0 { half.covered = CoveredFiles(pieces) }
    half.end += size
    keptOpenUntil.store(half.covered.keptOpenUntil(writtenAt: monotonicNow()).rawValue, ordering: .relaxed)
  }

  /// Writes a group with direct I/O, which saves a copy and the page cache's bookkeeping. Returns false if that does not
  /// work here.
  private func writeWithDirectIO(_ bytes: UnsafeRawBufferPointer, to half: inout Half) throws(LogFailure) -> Bool {
    let (path, end) = (half.path, half.end)
    guard half.length == .whole, half.supportsDirectIO else { return false }
    do throws(LogFailure) {
      let file =
        if let open = half.directIO { open } else {
          FileReference(owning: try SystemCalls.open(path, flags: O_CREAT | SystemCalls.directIO))
        }
      half.directIO = file
      try file.withDescriptor { (descriptor) throws(LogFailure) in
        try SystemCalls.write(descriptor, bytes, at: end, file: path)
      }
      return true
    } catch {
      guard error.refusesDirectIO else { throw error }
      half.supportsDirectIO = false
      return false
    }
  }

  private func open(_ path: String) throws(LogFailure) -> FileReference {
    let descriptor = try SystemCalls.open(path, flags: O_CREAT)
    let file = FileReference(owning: descriptor)
    try SystemCalls.syncFolder(folder)
    return file
  }

  /// Makes sure that the current file has room for `size` bytes, switching files if necessary. Returns false if neither
  /// has.
  private func makeRoom(_ size: Int, _ state: inout State) -> Bool {
    let (last, next) = (state.current, 1 - state.current)
    let isFull = state.halves[last].isFull(before: size)
    guard isFull || (state.halves[last].length == .growing && state.halves[next].length == .whole) else { return true }
    let isBusy = state.halves[next].isBeingCleared || state.halves[next].length == .beingWritten
    guard state.halves[next].isSettled, !isBusy else { return !isFull }
    jobs.append(.settle(self, half: last, epoch: state.halves[last].epoch))
    state.current = next
    begin(&state.halves[next])
    return true
  }

  private func begin(_ half: inout Half) {
    half.epoch = .random(in: .min ... .max)
    half.end = 0
  }

  /// The number of log files that the current file covers.
  var coveredCount: Int { state.withLock { $0.halves[$0.current].covered.places.count } }

  /// Starts writing back a log's own file. If all were left to the sync in `settle`, that would keep the disk busy for
  /// so long that every other sync had to wait.
  func writeBack(_ file: FileReference, of log: PartitionFiles) {
    jobs.append(.writeBack(file, of: log))
  }

  /// Syncs the logs' own files, so that this file is no longer needed, and clears it.
  private func settle(_ half: Int, _ epoch: UInt64) {
    do throws(LogFailure) { try syncLogs(of: half) } catch { return fail(error) }
    let bytesMax = max((try? room()) ?? 0, Self.rotationBytes.lowerBound)
    let path = state.withLock { state -> String? in
      guard state.failure == nil, state.halves[half].epoch == epoch else { return nil }
      if state.halves[half].length == .whole { state.halves[half].bytesMax = bytesMax }
      state.halves[half].isSettled = true
      state.halves[half].isBeingCleared = !state.halves[half].covered.places.isEmpty
      return state.halves[half].isBeingCleared ? state.halves[half].path : nil
    }
    guard let path else { return }
    defer { state.withLock { $0.halves[half].isBeingCleared = false } }
    // Otherwise a torn first write after the next rotation would make the old groups look corrupt.
    do throws(LogFailure) {
      let descriptor = try SystemCalls.open(path, flags: O_CREAT)
      defer { close(descriptor) }
      try Self.clear(descriptor, path)
      state.withLock { state in
        state.halves[half].covered = CoveredFiles()
        logs.withLock { [places = state.halves[1 - half].covered.places] in $0 = Set(places.map(\.partition)) }
      }
    } catch {
      if !error.isTransient { fail(error) }
    }
  }

  /// Makes the logs' own files durable: a few at a time, as long as that will end well before the other file is full.
  private func syncLogs(of half: Int) throws(LogFailure) {
    let (covered, bytes) = state.withLock { ($0.halves[half].covered, $0.halves[half].end) }
    let nextBytes = state.withLock { $0.halves[1 - half].rotationBytes(for: covered.places.count) }
    func isNextFilled(below fraction: Double) -> Bool {
      state.withLock { !$0.isOver && Double($0.halves[1 - half].end) < fraction * Double(nextBytes) }
    }
    guard try !covered.syncEach(in: folder, while: { done in isNextFilled(below: 0.1 + 0.7 * done) }) else { return }
    if bytes > Self.rotationBytes.lowerBound { try covered.writeBack(bytes, in: folder) { isNextFilled(below: 0.8) } }
    try disk.settling.sync()
  }

  /// Starts allocating the next file in full, unless that has been done.
  private func lengthenNext(_ state: inout State) {
    let next = 1 - state.current
    guard state.halves[next].length == .growing, state.halves[next].isSettled else { return }
    state.halves[next].length = .beingWritten
    jobs.append(.lengthen(self, half: next, path: state.halves[next].path))
  }

  /// How large a file may become now: it takes at most a hundredth of the free space.
  private func room() throws(LogFailure) -> Int {
    min((try SystemCalls.space(of: folder)?.free ?? 0) / 100, Self.rotationBytes.upperBound)
  }

  private func lengthen(_ half: Int, _ path: String) {
    let outcome = Result { () throws(LogFailure) in
      let (room, length) = (try room(), Self.rotationBytes.lowerBound)
      guard room > length else { return (Length.short, length) }
      // A separate descriptor, so that a thread clearing the file meanwhile also sees write-back errors.
      let descriptor = try SystemCalls.open(path, flags: O_CREAT)
      defer { close(descriptor) }
      let zeros = [UInt8](repeating: 0, count: Self.growingBytes)
      // Keep existing bytes: zeros before a group indicate corruption.
      let start = try SystemCalls.size(path) ?? 0
      for position in stride(from: start, to: length, by: zeros.count) where !state.withLock({ $0.isOver }) {
        try SystemCalls.write(descriptor, Array(zeros.prefix(length - position)), at: position, file: path)
        try SystemCalls.syncData(descriptor, file: path)
      }
      return (.whole, room)
    }
    state.withLock { state in
      switch outcome {
      case .success(let (length, bytesMax)):
        (state.halves[half].length, state.halves[half].bytesMax) = (length, bytesMax)
      case .failure(let failure):
        state.halves[half].length = .short
        if !failure.isTransient { state.failure = failure }
      }
    }
  }

  // MARK: Any thread

  /// True if the files of `log` are going to be synced soon, which takes a sync of the whole disk if they have been closed.
  func isAboutToSync(_ log: TopicPartition) -> Bool {
    monotonicNow().rawValue < keptOpenUntil.load(ordering: .relaxed) && logs.withLock { $0.contains(log) }
  }

  /// Makes sure that nothing is replayed to `log` if `isConcerned` returns true for the files that this journal covers.
  /// Call it before such a file gets different bytes or its name is reused.
  func forget(_ log: TopicPartition, if isConcerned: (Set<JournalPlace>) -> Bool) throws(LogFailure) {
    guard logs.withLock({ $0.contains(log) }) else { return }
    try state.withLock { (state) throws(LogFailure) in
      guard state.halves.contains(where: { isConcerned($0.covered.places) }) else { return }
      try forgetAll(&state)
    }
  }

  private func forgetAll(_ state: inout State) throws(LogFailure) {
    do throws(LogFailure) {
      if let failure = state.failure { throw failure }
      try disk.forgetting.sync()
      for index in state.halves.indices where !state.halves[index].covered.places.isEmpty {
        try clear(&state.halves[index])
        begin(&state.halves[index])
      }
    } catch {
      if !error.isTransient { state.failure = error }
      throw error
    }
  }

  private func clear(_ half: inout Half) throws(LogFailure) {
    guard let file = half.file else { return }
    try file.withDescriptor { [path = half.path] (descriptor) throws(LogFailure) in try Self.clear(descriptor, path) }
    half.covered = CoveredFiles()
    half.isSettled = true
  }

  /// Begins the file with an empty group, which invalidates the others. The file keeps its space, or a full disk would
  /// alternate between accepting and refusing writes. It is truncated only if there is no room to overwrite it.
  private static func clear(_ descriptor: Int32, _ path: String) throws(LogFailure) {
    var empty = [UInt8](repeating: 0, count: JournalGroup.size(of: []))
    empty.withUnsafeMutableBytes { JournalGroup.lay([], epoch: .random(in: .min ... .max), in: $0) }
    do throws(LogFailure) {
      // Only one sector changes, so that this cannot be torn.
      try SystemCalls.write(descriptor, Array(empty[..<JournalGroup.headBytes]), at: 0, file: path)
    } catch {
      guard error.isTransient else { throw error }
      try SystemCalls.cut(descriptor, to: 0, file: path)
    }
    try SystemCalls.syncData(descriptor, file: path)
  }

  /// Called when a file in the folder has failed. From then on, the journal confirms no writes and discards nothing.
  func fail(_ failure: LogFailure) { state.withLock { if $0.failure == nil { $0.failure = failure } } }

  /// Syncs the logs' own files and deletes the journal's.
  func end() {
    state.withLock { $0.isOver = true }
    jobs.close()
    settling.join()
    state.withLock { state in
      // If that fails, the journal is left for the next start.
      guard (try? forgetAll(&state)) != nil else { return }
      for half in state.halves { unlink(half.path) }
    }
  }
}

/// The journals of one disk folder, one per writing thread.
final class Journals: Sendable {
  private let all = Mutex<[Journal]>([])

  /// Creates a journal. Returns nil if that fails, or the file system cannot have one.
  func make(on fileSystem: FileSystem) -> Journal? {
    all.withLock { all in
      guard let journal = try? Journal(all.count, on: fileSystem) else { return nil }
      all.append(journal)
      return journal
    }
  }

  /// True if some journal is about to sync the files of `log`, which should stay open until then.
  func areAboutToSync(_ log: TopicPartition) -> Bool { all.withLock { $0.contains { $0.isAboutToSync(log) } } }

  /// Makes sure that nothing is replayed to this file. Call it before the file gets different bytes or its name is
  /// reused.
  func forget(_ place: JournalPlace) throws(LogFailure) { try forget(place.partition) { $0.contains(place) } }

  /// Makes sure that nothing is replayed to this log.
  func forget(_ partition: TopicPartition) throws(LogFailure) {
    try forget(partition) { places in places.contains { $0.partition == partition } }
  }

  private func forget(_ log: TopicPartition, if isConcerned: (Set<JournalPlace>) -> Bool) throws(LogFailure) {
    for journal in all.withLock({ $0 }) { try journal.forget(log, if: isConcerned) }
  }

  /// Called when a file in the folder has failed.
  func fail(_ failure: LogFailure) { for journal in all.withLock({ $0 }) { journal.fail(failure) } }

  /// Ends all journals. Nothing may be written to the folder afterwards.
  func end() { for journal in all.withLock({ $0 }) { journal.end() } }
}
