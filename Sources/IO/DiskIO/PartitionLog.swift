public import Bytes
public import Model
internal import RecordBatch
internal import Runtime
public import SegmentedLog

/// The owner of a log, notified on the log's loop.
public protocol PartitionLogOwner: AnyObject {
  /// Called when the written end, the synced end or the start has moved, before any completion runs. A failure means
  /// that batches were discarded: those beyond `logEndOffset`, which has moved back, or all that were not synced if the
  /// log is no longer open.
  func logProgressed(_ failure: LogFailure?)
  /// Called when a compaction has failed.
  func compactionFailed(_ failure: LogFailure)
  /// Tombstones may be removed before this offset; nil means everywhere.
  var tombstonesEnd: Offset? { get }
  /// False while the log's rules may be outdated. No compaction begins then.
  var mayRemoveRecords: Bool { get }
}

/// The log of one replica on a real disk: carries out the decisions of `SegmentedLog` through `DiskThreads`.
///
/// Belongs to the loop of its `DiskThreads`. Call every method there; completions run there too.
public final class PartitionLog {
  /// The position of an appended batch.
  public struct Appended: Hashable, Sendable {
    /// The offset of its first record.
    public let baseOffset: Offset
    /// The offset after its last record.
    public let nextOffset: Offset
    /// The timestamp of its newest record, or the leader's time if the topic uses that.
    public let maxTimestamp: Timestamp
  }

  private struct Waiter {
    let offset: Offset
    let completion: (Result<Void, LogFailure>) -> Void
  }

  /// Notified of the log's progress.
  public weak var owner: (any PartitionLogOwner)?
  /// True if the owner wants to know when batches are written, before they are synced.
  public var reportsWrites = false
  /// True to bypass the page cache for large writes, because nobody is about to read them here.
  public var bypassesCache = false {
    didSet { if oldValue, !bypassesCache { log.requireLookups() } }
  }

  private let decisions: LogDecisions
  var log: SegmentedLog {
    _read { yield decisions.log }
    _modify { yield &decisions.log }
  }
  let files: PartitionFiles
  let thread: DiskThreads
  /// The threads of the disk folder that the log is in.
  let threads: FolderThreads
  let decompressor: LogDecompressor?
  /// Created when there is something to write.
  private var writer: LogWriter?
  /// The operations of this tick, if there are any.
  private var handover: Handover?
  var compaction = CompactionTrack()
  private var syncedWaiters: [Waiter] = []
  private var writtenWaiters: [Waiter] = []
  private var startWaiters: [Waiter] = []
  private var closeWaiter: ((Result<Void, LogFailure>) -> Void)?
  /// True once `close` has been called. The log is no longer used, and another log may take over its folder.
  private(set) var isClosing = false
  /// The number of unfinished handovers, including that of this tick.
  private var handoversCount = 0
  /// Called when there are no more unfinished handovers.
  private var idleWaiters: [() -> Void] = []
  /// True if the writing thread has been asked to sync soon.
  private var isSyncScheduled = false
  var tail: LogTail

  /// Attaches an opened log to the loop of `thread`. Call it on that loop.
  public init(_ opened: OpenedLog, on thread: DiskThreads) {
    precondition(thread.loop.isCurrent, "not on the log's loop")
    decisions = opened.decisions
    files = opened.files
    decompressor = opened.decompressor
    self.thread = thread
    threads = thread.threads(for: opened.files)
    tail = LogTail(thread.tailMemory)
  }

  /// The first offset that can be read.
  public var logStartOffset: Offset { log.logStartOffset }
  /// The offset of the next record to be appended.
  public var logEndOffset: Offset { log.logEndOffset }
  /// The position of the next batch in its file, unless it begins a new one.
  public var endPosition: Int { log.end.position }
  /// The end of what has been handed to the operating system and can be read.
  public var writtenEndOffset: Offset { log.writtenEnd.offset }
  /// True if at least `bytes` follow `place`.
  public func has(_ bytes: Int, after place: BatchPlace) -> Bool { log.has(bytes, after: place.position) }
  /// The end of what survives a power failure.
  public var syncedEndOffset: Offset { ends.syncedEndOffset }
  /// The log's start and end offsets.
  public var ends: LogEnds { inPlace(&log) { $0.ends } }
  /// The leader epochs of the log's batches.
  public var epochs: LeaderEpochHistory { log.epochs }
  /// The parts of the log's state that a partition needs for its decisions.
  public var history: LogHistory { log.history }
  /// Whether the log is open, failed or closed.
  public var state: SegmentedLog.State { log.state }
  /// The size of the batches and manifests, in this log and others in its folder, that are not on disk yet.
  public var waitingBytes: Int { backlog.bytes }
  /// `waitingBytes`, for other threads.
  public var backlog: DiskBacklog { threads.backlog }
  /// What a batch adds to `waitingBytes`. A small one takes far more memory than its own size.
  public static func waitingBytes(of batch: ByteSlice) -> Int { max(batch.count, 1 << 10) }
  /// The limit for `waitingBytes`. Further appends are refused.
  public var waitingBytesMax: Int { thread.waitingBytesMax }
  /// The size of all batches.
  public var sizeInBytes: Int { log.sizeInBytes }
  /// The number of segments.
  public var segmentsCount: Int { log.segmentsCount }
  /// The segments, oldest first.
  public var segments: [SegmentSummary] { log.segmentSummaries }

  /// The rules for rolling, keeping and compacting segments. Can be changed at any time.
  public var configuration: LogConfiguration {
    get { log.configuration }
    set {
      // A run would go on removing records by the rules that it began with.
      if newValue.compaction != log.configuration.compaction { compaction.breakOff?.set() }
      log.rules = thread.rules(newValue)
    }
  }

  // MARK: Appending

  /// Appends one batch, stamps it with the next offset and `leaderEpoch`, and returns its position.
  ///
  /// The batch must have been validated. It is neither copied nor changed, except that its 61-byte header is stamped in
  /// a copy. `logAppendTime`, if given, becomes the timestamp of all its records. `completion` runs when the batch is
  /// written, or synced unless `sync` is `never`, or when it has been discarded, which frees its offsets again. With
  /// `isCopy`, a replicated batch counts only its actual size, and is refused only at twice the limit: producers must
  /// not hold up replication.
  @discardableResult
  public func append(
    _ batch: ByteSlice, leaderEpoch: LeaderEpoch, sync: SyncDemand, now: Timestamp,
    logAppendTime: Timestamp? = nil, isCopy: Bool = false, completion: ((Result<Void, LogFailure>) -> Void)? = nil
  ) throws(LogFailure) -> Appended {
    try checkOpen()
    guard waitingBytes <= (isCopy ? 2 : 1) * waitingBytesMax else { throw .overloaded(waitingBytes: waitingBytes) }
    let (head, bytes) = thread.copyHead(batch, count: RecordBatchHeader.byteCount)
    let body = batch[RecordBatchHeader.byteCount..<batch.count]
    if let logAppendTime {
      body.withUnsafeBytes { RecordBatchStamp.stampLogAppendTime(bytes, rest: $0, timestamp: logAppendTime) }
    }
    let header: RecordBatchHeader
    do { header = try RecordBatchHeader(decoding: UnsafeRawBufferPointer(bytes)) } catch {
      preconditionFailure("an append of a batch that was not validated: \(error)")
    }
    precondition(header.sizeInBytes == batch.count, "an append of something that is not one batch")
    let place = decide(head: head, body: body) {
      $0.append(header, leaderEpoch: leaderEpoch, now: now, sync: sync == .immediately, into: &$1)
    }
    RecordBatchStamp.stamp(bytes, baseOffset: place.offset, leaderEpoch: leaderEpoch)
    tail.append(
      UnsafeRawBufferPointer(bytes), body, at: place, nextOffset: log.logEndOffset, layout: log.layout,
      highWatermark: log.highWatermark)
    let counted = isCopy ? batch.count : Self.waitingBytes(of: batch)
    backlog.add(counted)
    handover?.sizeInBytes += counted
    // The writer keeps a file open until it is synced.
    if sync == .soon || sync == .never && files.areCrowded { syncSoon() }
    let appended = Appended(
      baseOffset: place.offset, nextOffset: log.logEndOffset, maxTimestamp: header.maxTimestamp)
    if let completion {
      let waiter = Waiter(offset: appended.nextOffset, completion: completion)
      if sync == .never { writtenWaiters.append(waiter) } else { syncedWaiters.append(waiter) }
    }
    return appended
  }

  private func syncSoon() {
    guard !isSyncScheduled else { return }
    isSyncScheduled = true
    threads.syncSoon(self)
  }

  /// Syncs everything that has been appended.
  public func syncNow() {
    isSyncScheduled = false
    decide { $0.sync(into: &$1) }
  }

  private func checkOpen() throws(LogFailure) {
    switch log.state {
    case .open: return
    case .failed(let failure), .stalled(let failure): throw failure
    case .closed: throw .closed
    }
  }

  // MARK: Trimming and closing

  /// Deletes the records before `offset`, or all if it is beyond the log's end. `completion` runs when that is durable.
  /// The log is synced up to `offset` first.
  public func deleteRecords(before offset: Offset, completion: @escaping (Result<Void, LogFailure>) -> Void) {
    do { try checkOpen() } catch { return completion(.failure(error)) }
    let offset = min(offset, log.end.offset)
    guard offset <= log.syncedEnd.offset else {
      syncedWaiters.append(
        Waiter(offset: offset) { [weak self] result in
          guard let self, case .success = result else { return completion(result) }
          deleteRecords(before: offset, completion: completion)
        })
      return syncNow()
    }
    guard offset > log.ends.settledStartOffset else { return completion(.success(())) }
    decide { $0.deleteRecords(before: offset, now: wallClock(), into: &$1) }
    startWaiters.append(Waiter(offset: offset, completion: completion))
    owner?.logProgressed(nil)
  }

  /// Deletes segments below `highWatermark` that the configuration no longer keeps. Call it periodically.
  ///
  /// Nothing is deleted during a compaction, which would have to begin again.
  public func applyRetention(now: Timestamp, highWatermark: Offset) {
    compaction.hasDeferredRetention = compaction.breakOff != nil
    guard !compaction.hasDeferredRetention else { return }
    let start = log.logStartOffset
    decide { $0.applyRetention(now: now, highWatermark: min(highWatermark, $0.syncedEnd.offset), into: &$1) }
    if log.logStartOffset > start { owner?.logProgressed(nil) }
  }

  /// Takes a checkpoint if that is worth it, or else syncs. Call it periodically.
  public func tidy() {
    decide { log, effects in
      log.takeCheckpoint(into: &effects)
      // Only what is synced can be deleted, and with `flush=os` nobody else asks for that.
      if effects.isEmpty { log.sync(into: &effects) }
    }
  }

  /// Stops keeping the newest batches in memory if no consumer reads them any more. Call it periodically.
  public func restTail() { tail.rest() }

  /// Roughly how many bytes would have to be read after a crash.
  public var bytesSinceCheckpoint: Int { log.state == .open ? log.bytesSinceCheckpoint : 0 }

  /// True while a new manifest is on its way to the disk.
  public var isCheckpointing: Bool { handoversCount > 0 && log.isCheckpointing }

  /// Takes a checkpoint if it is worth it.
  public func takeCheckpoint() { decide { $0.takeCheckpoint(into: &$1) } }

  /// Everything before this offset has been acknowledged and will not be truncated. Set by the owner.
  public var highWatermark: Offset {
    get { log.highWatermark }
    set { log.highWatermark = newValue }
  }

  /// Forgets producers that have not written since `time`.
  public func forgetProducers(before time: Timestamp) { log.forgetProducers(before: time) }

  /// Truncates the log to `offset`, or to the start of the batch that contains it. Nothing may be appended until
  /// `completion` reports the new end.
  public func truncate(to offset: Offset, completion: @escaping (Result<Offset, LogFailure>) -> Void) {
    do { try checkOpen() } catch { return completion(.failure(error)) }
    guard offset < log.logEndOffset else { return completion(.success(log.logEndOffset)) }
    afterWrites { [weak self] result in
      if case .failure(let failure) = result { return completion(.failure(failure)) }
      guard let self else { return completion(.failure(.closed)) }
      lookForCut(to: offset, completion: completion)
    }
  }

  private func lookForCut(to offset: Offset, completion: @escaping (Result<Offset, LogFailure>) -> Void) {
    // The lookup would consider an index faulty while its last entries are in flight.
    guard handoversCount == 0 else { return afterHandovers { [self] in truncate(to: offset, completion: completion) } }
    // Compaction may have removed older records in favor of some that are truncated now. The rest would be incomplete.
    guard !log.isHollow(cutAt: offset) else {
      let start = log.ends.keptStartOffset
      return restart(at: start, producers: log.producers.before(start), now: wallClock()) { [weak self] result in
        guard let self else { return }
        completion(result.map { self.log.logEndOffset })
      }
    }
    let (search, layout) = (log.truncationLookup(to: offset), log.layout)
    look(search.perform) { [weak self] result in
      guard let self else { return }
      // The segments may have been replaced during the lookup.
      guard layout == log.layout || !log.state.isUsable else { return lookForCut(to: offset, completion: completion) }
      completion(result.flatMap { self.cut(to: $0) })
    }
  }

  /// Truncates at the point found. During the lookup the disk may have failed, or the log may have lost that part
  /// already.
  private func cut(to point: TruncationPoint) -> Result<Offset, LogFailure> {
    do { try checkOpen() } catch { return .failure(error) }
    guard point.place.offset < log.logEndOffset else { return .success(log.logEndOffset) }
    decide { $0.truncate(to: point, into: &$1) }
    finishWaiters(failure: .closed)
    return .success(log.logEndOffset)
  }

  /// Deletes everything and starts again at `offset`, with the state of the producers that wrote before it. Nothing may
  /// be appended until `completion` runs.
  public func restart(
    at offset: Offset, producers: ProducerStates, now: Timestamp,
    completion: @escaping (Result<Void, LogFailure>) -> Void
  ) {
    do { try checkOpen() } catch { return completion(.failure(error)) }
    afterWrites { [weak self] result in
      guard let self, case .success = result else { return completion(result) }
      do throws(LogFailure) { try checkOpen() } catch { return completion(.failure(error)) }
      decide { $0.restart(at: offset, producers: producers, now: now, into: &$1) }
      finishWaiters(failure: .closed)
      completion(.success(()))
    }
  }

  /// Fails the log because another file on its disk has. A later sync would succeed without what has been lost.
  public func fail(_ failure: LogFailure) {
    guard log.state.isUsable else { return }
    performed([DiskOutcome(event: .failed(failure), generation: log.generation)])
  }

  /// Retries what a full disk has prevented. Call it periodically.
  public func mend() { decide { $0.mend(into: &$1) } }

  /// True if `mend` has something to do, or may have after another failure.
  public var needsRepair: Bool { log.needsRepair }

  /// Calls back when everything appended so far has been written.
  func afterWrites(_ completion: @escaping (Result<Void, LogFailure>) -> Void) {
    guard log.writtenEnd.offset < log.logEndOffset else { return completion(.success(())) }
    writtenWaiters.append(Waiter(offset: log.logEndOffset, completion: completion))
  }

  /// Syncs everything, marks the log as cleanly closed, and closes its files. `completion` runs when that is done.
  public func close(completion: @escaping (Result<Void, LogFailure>) -> Void) {
    isClosing = true
    if log.state != .open, log.state != .closed, handoversCount > 0 {
      // Pending operations must not touch the files of a new log in the same folder.
      return afterHandovers { [self] in close(completion: completion) }
    }
    guard case .open = log.state else { return closeFiles { completion(.success(())) } }
    decide { $0.close(into: &$1) }
    closeWaiter = { [self] result in closeFiles { completion(result) } }
  }

  /// Closes a log that is about to be deleted, without making anything durable. Thousands of checkpoints at once would
  /// hold up the writes of other logs for seconds.
  public func abandon(completion: @escaping () -> Void) {
    owner = nil
    fail(.closed)
    close { _ in completion() }
  }

  /// Closes the files after the pending reads: a file reopened by one of them would keep its disk space once deleted.
  private func closeFiles(completion: @escaping () -> Void) {
    afterCompaction { [self] in
      writer = nil
      threads.onReadingThread { [files] in
        files.forgetAll()
      } completion: { _ in
        completion()
      }
    }
  }

  // MARK: The disk's answers

  /// Installs rebuilt indexes.
  func install(_ rebuilt: IndexRebuild.Rebuilt) { decide { _ = $0.installIndexes(rebuilt, into: &$1) } }

  /// Lets the log decide, and queues the effects. `head` and `body` belong to the only `write` among them.
  func decide<Outcome>(
    head: ByteSlice = .empty, body: ByteSlice = .empty, _ decision: (inout SegmentedLog, inout [LogEffect]) -> Outcome
  ) -> Outcome {
    let folder = threads.gathering.value
    defer { folder.effects.empty() }
    let outcome = decision(&log, &folder.effects)
    if !folder.effects.isEmpty { queue(folder.effects, head: head, body: body) }
    return outcome
  }

  private func queue(_ effects: [LogEffect], head: ByteSlice, body: ByteSlice) {
    if self.handover == nil { handoversCount += 1 }
    let handover = self.handover ?? thread.beginHandover(of: self)
    self.handover = handover
    for effect in effects {
      // Thousands of tiny segments make manifests far larger than the records that cause them.
      if case .replaceManifest(_, let bytes) = effect {
        handover.sizeInBytes += bytes.count
        backlog.add(bytes.count)
      }
      if case .releaseReserve = effect { handover.releasesReserve = true }
      if case .write = effect {
        handover.operations.append(DiskOperation(effect: effect, generation: log.generation, head: head, body: body))
      } else {
        handover.operations.append(DiskOperation(effect: effect, generation: log.generation))
      }
    }
  }

  /// Closes the log's files until they are needed again, for instance after a scan of the whole log.
  public func releaseFiles() { files.forgetAll() }

  /// Forgets where all but the last batch are. Readers then use the index.
  public func shedPositions() { log.shedPositions() }

  /// True if `shedIndexEntries` would free memory.
  public var hasIndexEntriesToShed: Bool { log.hasIndexEntriesToShed }

  /// True until the entries are written.
  public var isSheddingEntries: Bool { log.isSheddingEntries }

  /// Writes the index entries that would otherwise wait in memory for the next checkpoint.
  public func shedIndexEntries() { decide { $0.shedIndexEntries(into: &$1) } }

  /// Frees memory kept for future appends, and closes the files. Call it when the log has been idle for a while. If it
  /// has to be synced first, the owner is notified afterwards and calls this again.
  ///
  /// - Returns: True if the files stay open for a journal. Call it again later then.
  @discardableResult
  public func rest() -> Bool {
    if writtenWaiters.isEmpty { writtenWaiters = [] }
    if syncedWaiters.isEmpty { syncedWaiters = [] }
    tail.letGo()
    log.rest()
    if log.state == .open, log.syncedEnd.offset < log.end.offset { syncSoon() }
    // The writer must stay while the disk may still report a failure.
    guard handoversCount == 0, writer?.isQuiescent ?? true else { return false }
    writer = nil
    guard !files.journals.areAboutToSync(files.partition) else { return true }
    releaseFiles()
    return false
  }

  /// Readies this tick's handover for the writing thread.
  func complete(_ handover: Handover) {
    self.handover = nil
    writer = writer ?? LogWriter(files: files)
    handover.writer = writer
    handover.reportsWrites = reportsWrites
    handover.bypassesCache = bypassesCache
  }

  /// Called when all operations of a handover have been performed or refused.
  func finished(_ outcomes: [DiskOutcome]) {
    handoversCount -= 1
    performed(outcomes)
    guard handoversCount == 0 else { return }
    log.effectsEnded()
    while handoversCount == 0, !idleWaiters.isEmpty { idleWaiters.removeFirst()() }
  }

  func performed(_ outcomes: [DiskOutcome]) {
    guard !outcomes.isEmpty else { return }
    var failure: LogFailure?
    decide { log, effects in
      for outcome in outcomes {
        log.handle(outcome.event, generation: outcome.generation, into: &effects)
        if case .failed(let found) = outcome.event { failure = found }
      }
      // A sync that was lost to a full disk has to be requested again.
      if failure != nil { log.sync(into: &effects) }
    }
    owner?.logProgressed(failure)
    for case .checkpointed(let checkpoint) in outcomes.lazy.map(\.event) { finishStartWaiters(checkpoint) }
    finishWaiters(failure: failure)
  }

  private func finishStartWaiters(_ checkpoint: Checkpoint) {
    if checkpoint.isClean, let closed = closeWaiter.take() { closed(.success(())) }
    let done = startWaiters.prefix { $0.offset <= checkpoint.logStartOffset }
    guard !done.isEmpty else { return }
    startWaiters.removeFirst(done.count)
    for waiter in done { waiter.completion(.success(())) }
  }

  /// Completes the waiters whose offset has been reached and, after a failure, those whose offset never will be.
  private func finishWaiters(failure: LogFailure?) {
    guard failure != nil || !writtenWaiters.isEmpty || !syncedWaiters.isEmpty else { return }
    // A completion may append at once, so the log must not be in use here.
    let done =
      Self.takeDone(&writtenWaiters, through: log.writtenEnd.offset)
      + Self.takeDone(&syncedWaiters, through: log.syncedEnd.offset)
    for waiter in done { waiter.completion(.success(())) }
    guard let failure else { return }
    let isOver = !log.state.isUsable
    let isGivenUp = { [end = log.logEndOffset] (waiter: Waiter) in isOver || waiter.offset > end }
    let given = writtenWaiters.filter(isGivenUp) + syncedWaiters.filter(isGivenUp) + startWaiters
    writtenWaiters.removeAll(where: isGivenUp)
    syncedWaiters.removeAll(where: isGivenUp)
    startWaiters = []
    for waiter in given { waiter.completion(.failure(failure)) }
    guard let closed = closeWaiter.take() else { return }
    // Pending operations must not touch the files of a new log in the same folder.
    afterHandovers { closed(.failure(failure)) }
  }

  private func afterHandovers(_ body: @escaping () -> Void) {
    if handoversCount == 0 { body() } else { idleWaiters.append(body) }
  }

  private static func takeDone(_ waiters: inout [Waiter], through offset: Offset) -> ArraySlice<Waiter> {
    let count = waiters.firstIndex { $0.offset > offset } ?? waiters.count
    defer { waiters.removeFirst(count) }
    return waiters[..<count]
  }
}

/// Asks `log` a question without copying it. For a call on a property of an object, the compiler retains each of the
/// log's lists, in case the property changes meanwhile. With thousands of logs, each is a cache miss.
@inline(never)
func inPlace<Answer>(_ log: inout SegmentedLog, _ question: (SegmentedLog) -> Answer) -> Answer { question(log) }
