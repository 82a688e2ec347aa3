internal import Bytes
internal import Glibc
internal import Model
internal import SegmentedLog

/// An effect to be performed by the disk thread.
struct DiskOperation: Sendable {
  let effect: LogEffect
  let generation: UInt32
  /// The batch of a `write`: its stamped header, and the rest as received.
  var head = ByteSlice.empty
  var body = ByteSlice.empty
}

/// The outcome of an effect, with the generation in which it was requested.
struct DiskOutcome: Sendable {
  let event: LogEvent
  let generation: UInt32
}

/// The operation at which a writer has paused, so that it can be made durable together with those of other logs.
struct WriterStop {
  enum Matter {
    /// Sync all files of the segment at this position.
    case files(LogPosition)
    /// Replace the manifest.
    case manifest(Checkpoint, [UInt8])
    /// Sync a file that has been truncated. After a start, the first write to every log begins with that.
    case cut(LogFile, FileReference)
    /// Sync the file of epochs, and its name.
    case epochs
  }

  let matter: Matter
  let generation: UInt32

  /// True if a manifest is to be replaced.
  var replaces: Bool { if case .manifest = matter { true } else { false } }

  /// The number of syncs needed for files and folders one by one.
  var syncsCount: Int {
    switch matter {
    case .files: 3
    case .manifest, .epochs: 2
    case .cut: 1
    }
  }
}

/// Performs the effects of one log, in order, up to the first failure. Belongs to one thread at a time.
///
/// Writes to the end of a segment are collected and written together. A plain sync is deferred until the group ends. At
/// a checkpoint, a truncation or a new epoch the writer pauses, so that those of many logs can be made durable together.
final class LogWriter: @unchecked Sendable {
  let files: PartitionFiles
  /// The buffer for large writes that bypass the page cache; nil if writes should be cached.
  var directIOBuffer: AlignedMemory?
  /// The writer is back once the `SyncThread` has finished so many handovers. Only the writing thread uses this.
  var lentUntil = 0
  /// The thread's runs, while it works on a group that includes this log.
  private var runs: WriteRuns?
  /// The group's writes not yet covered by a sync; nil if there are earlier ones as well.
  private(set) var recent: SmallArray<JournalPiece>?
  /// Events for the log, to be taken by the writer's thread.
  private(set) var outcomes: [DiskOutcome] = []
  private var refusedGeneration: UInt32?
  /// The segment with unsynced writes. Its file stays open, so that the next sync reports their errors.
  private var unsynced: (segment: SegmentID, file: FileReference)? {
    didSet { if (unsynced == nil) != (oldValue == nil) { files.countUnsynced(unsynced == nil ? -1 : 1) } }
  }
  /// A new segment whose file has not been synced yet. That must be done before a manifest names it: a sync of its folder
  /// covers the name, but on some file systems not the file.
  private var created: SegmentID?
  private var run: WriteRun?
  private var wantedSync: (through: LogPosition, generation: UInt32)?
  /// True if the disk has been started on all writes so far.
  private var isSyncBegun = false
  /// The operations after the stop.
  private var ahead: [DiskOperation] = []
  /// The operation at which the writer has paused.
  private(set) var stop: WriterStop?
  /// The manifest of that stop, while it is being replaced without a sync of the whole disk.
  private var replacement: FileReplacement?
  /// Removed files that are still open. Closing the last reference frees their space, which takes a while.
  private var removed: [FileReference] = []
  private static let removedMax = 64
  /// About how many bytes a journal has made durable since the log's own file was last written back.
  private var journaledBytes = 0
  private static let journaledBytesMax = 128 << 10
  private var link = LinkWatch()
  /// False until the first write. A log gets a new writer after it has been idle.
  private var hasWritten = false

  init(files: PartitionFiles) { self.files = files }

  deinit { if unsynced != nil { files.countUnsynced(-1) } }

  func takeOutcomes() -> [DiskOutcome] {
    defer { outcomes = [] }
    return outcomes
  }

  /// Takes the outcomes in exchange for an empty list.
  func takeOutcomes(into list: inout [DiskOutcome]) { swap(&list, &outcomes) }

  /// Removed files, to be released on a thread that does not write.
  func takeRemoved() -> [FileReference] {
    guard !removed.isEmpty else { return [] }
    defer { removed = [] }
    return removed
  }

  /// True if nothing is left to do, and there is no state that later operations depend on.
  var isQuiescent: Bool {
    unsynced == nil && refusedGeneration == nil && run == nil && wantedSync == nil && ahead.isEmpty && stop == nil
      && outcomes.isEmpty
  }

  /// Joins the thread's current group. Returns false if it already has.
  func beginGroup(_ runs: WriteRuns) -> Bool {
    guard self.runs == nil else { return false }
    self.runs = runs
    recent = unsynced == nil ? SmallArray.none : nil
    return true
  }

  /// Leaves the group. Its bytes may be freed.
  func endGroup() {
    runs = nil
    recent = nil
  }

  /// Performs `operation` immediately and durably.
  func performAlone(_ operation: DiskOperation) {
    let operations = [operation]
    perform(operations)
    while stop != nil { Self.passStops(abreast: [self]) }
    finishWrites()
    finishSync()
    removed = []
    withExtendedLifetime(operations) {}
  }

  /// Performs the operations up to a stop. Some are deferred until `finishWrites` and `finishSync`: keep them alive
  /// until then.
  func perform(_ operations: [DiskOperation]) {
    // A span avoids copying each of the many operations.
    let operations = operations.span
    for index in operations.indices {
      if stop == nil { perform(operations[index]) } else { ahead.append(operations[index]) }
    }
  }

  private func goOn() {
    let operations = ahead
    ahead = []
    perform(operations)
  }

  private func perform(_ operation: borrowing DiskOperation) {
    guard !isRefused(operation.generation) else { return }
    // Generations come in order, so nothing is left to refuse.
    refusedGeneration = nil
    switch operation.effect {
    case .write(let at, let end):
      if let run, !run.isFollowed(by: at, generation: operation.generation) { finishWrites() }
      guard !isRefused(operation.generation) else { return }
      let generation = operation.generation
      if run == nil { run = runs?.begin(at: at, generation: generation) ?? WriteRun(start: at, generation: generation) }
      run?.append(operation, end: end)
    case .sync(let through, indexes: false):
      wantedSync = (through, operation.generation)
    case .sync(let through, indexes: true):
      finishWrites()
      stopBefore(.files(through), operation.generation)
    case .replaceManifest(let checkpoint, let bytes):
      finishWrites()
      finishSync()
      stopBefore(.manifest(checkpoint, bytes), operation.generation)
    default:
      finishWrites()
      // Index entries count only from the next checkpoint on, so they do not need the records to be durable.
      if case .writeIndex = operation.effect {} else { finishSync() }
      guard !isRefused(operation.generation) else { return }
      attempt(operation.generation) { [operation = copy operation] () throws(LogFailure) in
        try self.performNow(operation)
      }
    }
  }

  private func stopBefore(_ matter: WriterStop.Matter, _ generation: UInt32) {
    if !isRefused(generation) { stop = WriterStop(matter: matter, generation: generation) }
  }

  /// Performs the operations at the writers' stops, with a sync for each file, and continues.
  ///
  /// All take each step before any takes the next, so the disk gets their writes together, and the file system's first commit
  /// leaves the other syncs little to wait for.
  static func passStops(abreast writers: [LogWriter]) {
    let begun = writers.filter { writer in writer.attemptStep { () throws(LogFailure) in try writer.beginStop() } }
    let named = begun.filter { writer in writer.attemptStep { () throws(LogFailure) in try writer.renameManifest() } }
    for writer in named { writer.passStop() }
  }

  private func beginStop() throws(LogFailure) {
    switch stop?.matter {
    case .files(let through):
      try beginSyncOfRecords(of: through.segment)
      for file in Self.indexes(of: through.segment) {
        try SystemCalls.beginSync(try files.openOrCreate(file), name: files.path(file))
      }
    case .manifest(_, let bytes):
      replacement = try FileReplacement(LogFile.manifest.name, in: files.path, with: bytes)
    case .cut, .epochs, nil: break
    }
  }

  private func renameManifest() throws(LogFailure) {
    guard let replacement else { return }
    if let created { try syncRecords(of: created) }
    created = nil
    try replacement.rename()
  }

  private func passStop() {
    guard let passed = stop.take() else { return }
    switch passed.matter {
    case .files(let through):
      finishSync()
      guard !isRefused(passed.generation) else { break }
      attempt(passed.generation) { () throws(LogFailure) in
        try self.syncFiles(of: through.segment)
        self.closeIndexes(of: through.segment)
        return .synced(through)
      }
    case .manifest(let checkpoint, _):
      attempt(passed.generation) { () throws(LogFailure) in
        try self.replacement.take()?.finish()
        return .checkpointed(checkpoint)
      }
    case .cut(let file, let reference):
      attempt(passed.generation) { () throws(LogFailure) in
        try SystemCalls.syncData(reference, name: self.files.path(file))
        return nil
      }
    case .epochs:
      attempt(passed.generation) { () throws(LogFailure) in
        defer { self.files.forget(.epochs) }
        try SystemCalls.syncData(try self.files.open(.epochs), name: self.files.path(.epochs))
        try SystemCalls.syncFolder(self.files.path)
        return nil
      }
    }
    goOn()
  }

  /// Writes the new manifest next to the old one. Returns false after a failure, which ends the stop.
  func writeManifest() -> Bool {
    guard case .manifest(_, let bytes) = stop?.matter else { return false }
    return attemptStep { () throws(LogFailure) in
      try SystemCalls.writeTemporary(LogFile.manifest.name, in: self.files.path, bytes)
    }
  }

  /// Puts the new manifest in the old one's place, after a sync of the whole disk. Returns false after a failure.
  ///
  /// While checkpoints `areFrequent`, the old file is kept for the next one, unless the disk is full. That includes
  /// the last ones: where a file system discards freed blocks at once, each deletion waits for the disk.
  func replaceManifest(_ whole: Result<Void, LogFailure>, areFrequent: Bool) -> Bool {
    guard case .manifest = stop?.matter else { return false }
    let keepsOld = areFrequent && files.reserve.isKept
    return attemptStep { () throws(LogFailure) in
      try whole.get()
      self.created = nil
      try SystemCalls.replaceWithTemporary(LogFile.manifest.name, in: self.files.path, keepsOld: keepsOld)
    }
  }

  private func attemptStep(_ body: () throws(LogFailure) -> Void) -> Bool {
    guard let passed = stop else { return false }
    do { try body() } catch {
      (stop, replacement) = (nil, nil)
      fail(error, passed.generation)
      goOn()
      return false
    }
    return true
  }

  /// Continues after a stop whose files were made durable by a sync of the whole disk.
  func passStop(_ whole: Result<Void, LogFailure>) {
    guard let passed = stop.take() else { return }
    switch passed.matter {
    case .files(let through):
      finishSync(whole)
      guard !isRefused(passed.generation) else { break }
      attempt(passed.generation) { () throws(LogFailure) in
        try whole.get()
        self.synced(through.segment)
        self.closeIndexes(of: through.segment)
        return .synced(through)
      }
    case .manifest(let checkpoint, _):
      attempt(passed.generation) { () throws(LogFailure) in
        try whole.get()
        return .checkpointed(checkpoint)
      }
    case .cut, .epochs: if case .failure(let failure) = whole { fail(failure, passed.generation) }
    }
    goOn()
  }

  /// Starts reading the block that the collected writes continue, if it may have left the page cache. The write would
  /// wait for it, and so would those of the other logs, one after another.
  func beginReadOfLastBlock() {
    guard !hasWritten, let start = run?.start, let file = try? records(of: start.segment) else { return }
    if start.position > 0 { SystemCalls.beginRead(file, at: start.position - 1) }
  }

  /// Hands all collected writes to the operating system.
  func finishWrites() {
    guard let run = run.take() else { return }
    (hasWritten, isSyncBegun) = (true, false)
    // Records never get the reserve's space.
    files.reserve.reclaim()
    var written = 0
    let unsyncedBefore = unsynced
    do throws(LogFailure) {
      let file = try records(of: run.start.segment)
      // The size is asked for each time, because a single write would hide that the file was shortened.
      let isShort = file.withDescriptor { (0..<run.start.position).contains(lseek($0, 0, SEEK_END)) }
      if isShort || link.isBroken(file) { throw Self.tamperedWith(.records(run.start.segment)) }
      unsynced = (run.start.segment, file)
      recent?.append(run.piece(of: files.partition, in: file))
      try run.write(to: file, past: directIOBuffer, of: files) { written += $0 }
    } catch {
      if let end = run.end(within: written) {
        outcomes.append(.init(event: .written(end), generation: run.generation))
      } else {
        // The log has nothing to ask a sync for, which alone would let go of the file.
        unsynced = unsyncedBefore
      }
      fail(files.fileSystem.judge(error), run.generation)
      return
    }
    outcomes.append(.init(event: .written(run.end), generation: run.generation))
  }

  /// Has the collected writes synced, even if the log has not asked for that.
  func wantSync() { if wantedSync == nil, let run { wantedSync = (run.end, run.generation) } }

  /// True if a sync is pending.
  var wantsSync: Bool { wantedSync != nil }

  /// True if a sync is pending for so little that a journal does it more cheaply.
  var hasSmallWrites: Bool { wantsSync && recent != nil && recentBytes <= Journal.pieceBytesMax }

  private var recentBytes: Int { recent?.reduce(0) { $0 + $1.bytes.count } ?? 0 }

  /// The size of the collected writes, if a pending sync will have to write them back from the page cache.
  var bytesToSync: Int {
    guard wantsSync, let run else { return 0 }
    let (start, end) = (run.start.position, run.end.position)
    return directIOBuffer == nil || AlignedMemory.blocks(from: start, to: end) == nil ? end - start : 0
  }

  /// Starts writing back what `finishSync` will wait for, so that the disk works on several files at once.
  func beginSync() {
    guard let (through, generation) = wantedSync, !isRefused(generation), !isSyncBegun else { return }
    isSyncBegun = true
    do { try beginSyncOfRecords(of: through.segment) } catch { fail(error, generation) }
  }

  /// Performs the pending sync, given the outcome of a journal. Returns the log's own file if much of it should be
  /// written back by now.
  func finishSync(journaled outcome: Result<Void, LogFailure>) -> FileReference? {
    let file = unsynced?.file
    if wantsSync { journaledBytes += recentBytes }
    finishSync(outcome)
    guard journaledBytes >= Self.journaledBytesMax else { return nil }
    journaledBytes = 0
    return file
  }

  /// Performs the pending sync. `whole` is the result of a sync of the whole disk, if that has just covered it.
  func finishSync(_ whole: Result<Void, LogFailure>? = nil) {
    guard let (through, generation) = wantedSync.take(), !isRefused(generation) else { return }
    attempt(generation) { () throws(LogFailure) in
      if let whole {
        try whole.get()
        self.synced(through.segment)
      } else {
        try self.syncRecords(of: through.segment)
      }
      return .synced(through)
    }
  }

  private func isRefused(_ generation: UInt32) -> Bool { refusedGeneration.map { generation <= $0 } ?? false }

  private func attempt(_ generation: UInt32, _ body: () throws(LogFailure) -> LogEvent?) {
    do {
      if let event = try body() { outcomes.append(.init(event: event, generation: generation)) }
    } catch { fail(error, generation) }
  }

  private func fail(_ failure: LogFailure, _ generation: UInt32) {
    let failure = files.attributed(failure)
    refusedGeneration = failure.refusedGeneration(of: generation)
    if case .disk = failure { files.journals.fail(failure) }
    run = nil
    wantedSync = nil
    outcomes.append(.init(event: .failed(failure), generation: generation))
  }

  private func records(of segment: SegmentID) throws(LogFailure) -> FileReference {
    if let unsynced, unsynced.segment == segment { return unsynced.file }
    return try files.open(.records(segment))
  }

  private func beginSyncOfRecords(of segment: SegmentID) throws(LogFailure) {
    try SystemCalls.beginSync(try records(of: segment), name: files.path(.records(segment)))
  }

  private func syncRecords(of segment: SegmentID) throws(LogFailure) {
    let file = try records(of: segment)
    try SystemCalls.syncData(file, name: files.path(.records(segment)))
    synced(segment)
  }

  private func synced(_ segment: SegmentID) {
    guard unsynced?.segment == segment else { return }
    unsynced = nil
    if runs != nil { recent = SmallArray.none }
  }

  private static func indexes(of segment: SegmentID) -> [LogFile] { [.offsetIndex(segment), .timeIndex(segment)] }

  /// Indexes are written once for each checkpoint. Left open, those of thousands of logs would displace their records'
  /// files from the cache.
  private func closeIndexes(of segment: SegmentID) {
    guard files.areCrowded else { return }
    for file in Self.indexes(of: segment) { files.forget(file) }
  }

  private func syncFiles(of segment: SegmentID) throws(LogFailure) {
    try syncRecords(of: segment)
    for file in Self.indexes(of: segment) {
      try SystemCalls.syncData(try files.openOrCreate(file), name: files.path(file))
    }
  }

  private func performNow(_ operation: DiskOperation) throws(LogFailure) -> LogEvent? {
    switch operation.effect {
    case .write, .sync, .replaceManifest:
      preconditionFailure("writes and syncs are put off, and checkpoints stopped at")
    case .writeIndex(let file, let position, let bytes):
      // An index is only a hint. One that was removed gets a hole, and is rebuilt when that is found.
      try files.openOrCreate(file).withDescriptor { (descriptor) throws(LogFailure) in
        try SystemCalls.write(descriptor, bytes, at: position, file: self.files.path(file))
      }
    case .createSegment(let segment):
      try forget(segment)
      for file in LogFile.segment(segment) {
        files.forget(file)
        _ = try files.create(file)
      }
      created = segment
    case .replaceIndex(let file, let bytes):
      try SystemCalls.replace(file.name, in: files.path, with: bytes)
      files.forget(file)
    case .writeEpochs(let bytes):
      try overwrite(.epochs, with: bytes)
      stopBefore(.epochs, operation.generation)
    case .truncate(let file, let size):
      if case .records(let segment) = file { try forget(segment) }
      stopBefore(.cut(file, try truncate(file, size)), operation.generation)
    case .releaseReserve: files.reserve.lend()
    case .removeSegments(let segments):
      for segment in segments { try forget(segment) }
      try remove(segments)
      return .removed(segments)
    }
    return nil
  }

  /// Keeps the journals from restoring old contents of the segment's file.
  private func forget(_ segment: SegmentID) throws(LogFailure) {
    try files.journals.forget(JournalPlace(partition: files.partition, segment: segment))
  }

  private func overwrite(_ file: LogFile, with bytes: [UInt8]) throws(LogFailure) {
    defer { files.forget(file) }
    try files.openOrCreate(file).withDescriptor { (descriptor) throws(LogFailure) in
      try SystemCalls.write(descriptor, SystemCalls.wholeBlocks(bytes), at: 0, file: self.files.path(file))
    }
  }

  private func truncate(_ file: LogFile, _ size: Int) throws(LogFailure) -> FileReference {
    let path = files.path(file)
    let found = try SystemCalls.size(path)
    // Zeros in place of its records would pass for an unfinished write after a crash, with all that follows them.
    if case .records = file, found ?? 0 < size { throw Self.tamperedWith(file) }
    let reference = try found == nil ? files.create(file) : files.open(file)
    try reference.withDescriptor { (descriptor) throws(LogFailure) in
      try SystemCalls.cut(descriptor, to: size, file: path)
    }
    return reference
  }

  private static func tamperedWith(_ file: LogFile) -> LogFailure {
    .damaged(file: file.name, position: nil, finding: "it has been removed, replaced or shortened")
  }

  private func remove(_ segments: [SegmentID]) throws(LogFailure) {
    for segment in segments {
      if unsynced?.segment == segment { unsynced = nil }
      if created == segment { created = nil }
      // On a full disk, the next write needs the space at once.
      if removed.count < Self.removedMax, files.reserve.isKept, let file = try? files.open(.records(segment)),
        files.canSpare(file)
      {
        removed.append(file)
      }
      for file in LogFile.segment(segment) {
        guard unlink(files.path(file)) == 0 || errno == ENOENT else {
          throw SystemCalls.failure("removing", files.path(file))
        }
        // Anyone who opens it from now on finds that it is gone.
        files.forget(file)
      }
    }
    try SystemCalls.syncFolder(files.path)
  }
}
