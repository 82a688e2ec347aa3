import Model
import RecordBatch
import SegmentedLog

/// A log on a simulated disk: performs the log's effects in order, after a delay, and reports their results back to it.
final class SimulatedLog {
  /// A batch as it is stored in the log.
  struct Stored {
    let header: RecordBatchHeader
    let bytes: [UInt8]
    let place: LogPosition
  }

  var log: SegmentedLog
  let disk: SimulatedDisk
  /// Every batch in the log, by offset.
  var batches: [Stored] = []
  /// Called when the log has made progress or has failed.
  var onProgress: ((LogFailure?) -> Void)?
  /// Called for each batch that was given up before it was written.
  var onGivenUp: ((RecordBatchHeader) -> Void)?
  /// True once the log has been closed or deleted, and its pending work no longer matters.
  private(set) var isAbandoned = false
  private let world: World
  /// The process that uses the log. Pending work ends when it dies.
  unowned var process: Process?
  private var queue: [(effect: LogEffect, generation: UInt32)] = []
  private var bytes: [LogPosition: [UInt8]] = [:]
  private var isWorking = false
  private var refusedGeneration: UInt32?
  var effects: [LogEffect] = []
  private var whenIdle: [() -> Void] = []
  /// The factor by which the disk is slower than usual.
  var slowness = 1

  init(
    _ place: TopicPartition, _ configuration: LogConfiguration, on disk: SimulatedDisk, of process: Process? = nil,
    in world: World, now: Timestamp
  ) throws(LogFailure) {
    self.disk = disk
    self.world = world
    self.process = process
    let recovered = try Recovery(partition: place, configuration: configuration, now: now).perform(on: disk)
    if recovered.report.cutBytes > 0 { world.count(.tailsCut) }
    log = try recovered.repaired { (effect, _) throws(LogFailure) in try disk.perform(effect) }
    batches = readAll()
  }

  /// Every batch as it was originally written; flipped bits are undone with `SimulatedDisk.spoiled`.
  private func readAll() -> [Stored] {
    log.segmentSummaries.flatMap { read($0.id, sizeInBytes: $0.sizeInBytes) }
  }

  func read(_ segment: SegmentID, sizeInBytes: Int) -> [Stored] {
    guard let content = disk.files[LogFile.records(segment).name]?.current else { return [] }
    var found: [Stored] = []
    var place = LogPosition(offset: segment.base, segment: segment, position: 0)
    while place.position < sizeInBytes {
      let bytes = content[place.position..<min(sizeInBytes, content.count)]
      guard let stored = Self.stored(disk.spoiled[place] ?? Array(bytes), at: place) else { break }
      found.append(stored)
      place = LogPosition(
        offset: stored.header.nextOffset, segment: segment, position: place.position + stored.bytes.count)
    }
    return found
  }

  static func stored(_ bytes: [UInt8], at place: LogPosition) -> Stored? {
    guard let header = try? bytes.withUnsafeBytes({ try RecordBatchHeader(decoding: $0) }),
      header.baseOffset == place.offset, header.sizeInBytes <= bytes.count
    else { return nil }
    return Stored(header: header, bytes: Array(bytes.prefix(header.sizeInBytes)), place: place)
  }

  /// A record in a batch.
  struct Record: Hashable {
    let offset: Offset
    let timestamp: Timestamp
    let key: [UInt8]?
    let value: [UInt8]?
  }

  /// The records of a batch.
  static func records(of stored: Stored) -> [Record] {
    stored.bytes.withUnsafeBytes { bytes in
      guard let view = try? RecordBatchView(bytes) else { return [] }
      var reader = RecordReader(records: view.storedRecords, header: view.header)
      var records: [Record] = []
      while let record = try? reader.next() {
        records.append(
          Record(
            offset: record.offset(in: view.header), timestamp: record.timestamp(in: view.header),
            key: record.key.map { Array(view.storedRecords[$0]) },
            value: record.value.map { Array(view.storedRecords[$0]) }))
      }
      return records
    }
  }

  /// The values of a batch's records.
  static func values(of stored: Stored) -> [[UInt8]] { records(of: stored).map { $0.value ?? [] } }

  /// The batches from `offset` on that end at or before `limit`.
  func batches(from offset: Offset, below limit: Offset) -> ArraySlice<Stored> {
    let start = firstIndex(endingBehind: offset)
    var end = start
    while end < batches.count, batches[end].header.nextOffset <= limit { end += 1 }
    return batches[start..<end]
  }

  /// Reads batches as a client would, about `bytesMax` bytes. Batches that this process has not verified are read from
  /// the disk; with `isChecked`, all are. Throws `damaged` where bits have flipped.
  func read(
    from offset: Offset, below limit: Offset, bytesMax: Int, isChecked: Bool = false
  ) throws(LogFailure) -> ArraySlice<Stored> {
    var known = batches(from: offset, below: limit, bytesMax: bytesMax)
    guard let first = known.first, isChecked || disk.isSpoiled,
      case .lookUp(let search) = log.read(
        from: offset, bytesMax: bytesMax, below: limit, deleted: true, checked: isChecked)
    else { return known }
    guard let found = try search.perform(on: disk).batches else { return [] }
    guard found.start == first.place else {
      throw .damaged(
        file: "\(found.start)", position: found.start.position, finding: "\(first.place) is where it was written")
    }
    while let last = known.last, last.header.nextOffset > found.nextOffset { known.removeLast() }
    // These are the batches as they were written, but a real broker sends what is in the file.
    if let wrong = known.first(where: isDamagedOnDisk) {
      world.violate("LogsAgree", nil, "a read has not noticed the damage of the batch at \(wrong.place)")
    }
    return known
  }

  /// Leaves out the leader epoch, which no checksum covers.
  private func isDamagedOnDisk(_ batch: Stored) -> Bool {
    guard disk.spoiled[batch.place] != nil, let file = disk.files[LogFile.records(batch.place.segment).name] else {
      return false
    }
    return zip(batch.bytes.indices, file.current.dropFirst(batch.place.position)).contains { index, byte in
      byte != batch.bytes[index] && !RecordBatchHeader.leaderEpochBytes.contains(index)
    }
  }

  /// The batches from `offset` on that end at or before `limit`: at least one, and more up to `bytesMax` bytes.
  private func batches(from offset: Offset, below limit: Offset, bytesMax: Int) -> ArraySlice<Stored> {
    let start = firstIndex(endingBehind: offset)
    var end = start
    var bytes = 0
    while end < batches.count, batches[end].header.nextOffset <= limit {
      bytes += batches[end].bytes.count
      guard end == start || bytes <= bytesMax else { break }
      end += 1
    }
    return batches[start..<end]
  }

  /// The batches that were written before this process began and have to be read from the disk.
  var coldBatches: [Stored] {
    batches.filter { batch in
      guard case .lookUp = log.read(from: batch.header.baseOffset, bytesMax: 1, below: log.writtenEnd.offset) else {
        return false
      }
      return true
    }
  }

  private func firstIndex(endingBehind offset: Offset) -> Int {
    var low = 0
    var high = batches.count
    while low < high {
      let middle = (low + high) / 2
      if batches[middle].header.nextOffset > offset { high = middle } else { low = middle + 1 }
    }
    return low
  }

  // MARK: What it is asked to do

  func append(
    _ batch: [UInt8], leaderEpoch: LeaderEpoch, sync: SyncDemand, now: Timestamp
  ) throws -> Stored {
    var batch = batch
    var header = try batch.withUnsafeBytes { try RecordBatchHeader(decoding: $0) }
    let place = log.append(header, leaderEpoch: leaderEpoch, now: now, sync: sync == .immediately, into: &effects)
    if sync == .soon { syncSoon() }
    batch.withUnsafeMutableBytes { RecordBatchStamp.stamp($0, baseOffset: place.offset, leaderEpoch: leaderEpoch) }
    header.baseOffset = place.offset
    header.leaderEpoch = leaderEpoch
    let stored = Stored(header: header, bytes: batch, place: place)
    bytes[place] = batch
    batches.append(stored)
    ask()
    return stored
  }

  /// Truncates the log to `offset` or before. `completion` is called when the truncation has been requested, not
  /// performed.
  func truncate(to offset: Offset, now: Timestamp, completion: @escaping (Result<Void, LogFailure>) -> Void) {
    afterAll { [self] in
      do throws(LogFailure) {
        try checkOpen()
        guard !log.isHollow(cutAt: offset) || !world.wiring.copiesHollowLogs else {
          let start = log.ends.keptStartOffset
          return restart(at: start, producers: log.producers.before(start), now: now, completion: completion)
        }
        let point = try log.truncationLookup(to: offset).perform(on: disk)
        world.cleaningChecker.keeps(self, upTo: offset)
        log.truncate(to: point, into: &effects)
        while let last = batches.last, last.header.baseOffset >= log.logEndOffset { batches.removeLast() }
        ask()
        completion(.success(()))
      } catch { completion(.failure(error)) }
    }
  }

  private func checkOpen() throws(LogFailure) {
    switch log.state {
    case .open: return
    case .stalled(let failure), .failed(let failure): throw failure
    case .closed: throw .closed
    }
  }

  /// Retries what a full disk has prevented.
  func mend() {
    guard log.needsRepair else { return }
    log.mend(into: &effects)
    ask()
  }

  func restart(
    at offset: Offset, producers: ProducerStates, now: Timestamp,
    completion: @escaping (Result<Void, LogFailure>) -> Void
  ) {
    afterAll { [self] in
      do throws(LogFailure) {
        try checkOpen()
        log.restart(at: offset, producers: producers, now: now, into: &effects)
        batches = []
        ask()
        completion(.success(()))
      } catch { completion(.failure(error)) }
    }
  }

  func deleteRecords(before offset: Offset, now: Timestamp) {
    guard log.state == .open else { return }
    let offset = min(offset, log.logEndOffset)
    guard offset <= log.syncedEnd.offset else {
      sync()
      return afterAll { [self] in if offset <= log.syncedEnd.offset { deleteRecords(before: offset, now: now) } }
    }
    guard offset > log.ends.settledStartOffset else { return }
    log.deleteRecords(before: offset, now: now, into: &effects)
    forgetDeleted()
    ask()
    onProgress?(nil)
  }

  func sync() {
    log.sync(into: &effects)
    ask()
  }

  /// Does what a broker does with a log that has become quiet.
  func tidy() {
    if world.chance(0.5) { log.takeCheckpoint(into: &effects) } else { log.shedIndexEntries(into: &effects) }
    log.shedPositions()
    ask()
  }

  private func syncSoon() {
    world.after(world.milliseconds(1...100), process) { [self] in
      if !isAbandoned, log.state == .open { sync() }
    }
  }

  /// Drops the batches of deleted segments.
  func forgetDeleted() {
    let first = log.segmentSummaries.first?.offsets.lowerBound ?? .zero
    let count = batches.firstIndex { $0.header.baseOffset >= first } ?? batches.count
    batches.removeFirst(count)
  }

  /// True if all of the log is durable, and no work is pending.
  var isQuiescent: Bool {
    log.state == .open && log.syncedEnd.offset == log.logEndOffset && queue.isEmpty && !isWorking
  }

  private func afterAll(_ body: @escaping () -> Void) {
    if queue.isEmpty, !isWorking { body() } else { whenIdle.append(body) }
  }

  // MARK: The disk

  func ask() {
    queue += effects.map { ($0, log.generation) }
    effects = []
    work()
  }

  private func work() {
    guard !isWorking, !queue.isEmpty else { return }
    isWorking = true
    let delay = world.microseconds(100...(world.chance(0.02) ? 20_000 : 1500))
    world.after(delay * slowness, process) { [self] in
      let todo = queue
      queue = []
      let failure = perform(todo)
      isWorking = false
      ask()
      onProgress?(failure)
      if queue.isEmpty, !isWorking {
        log.effectsEnded()
        if log.logEndOffset.rawValue.isMultiple(of: 8) { log.rest() }
        let waiting = whenIdle
        whenIdle = []
        for body in waiting { body() }
      }
    }
  }

  private func perform(_ todo: [(effect: LogEffect, generation: UInt32)]) -> LogFailure? {
    var failure: LogFailure?
    for (effect, generation) in todo {
      if let refused = refusedGeneration, generation <= refused { continue }
      do throws(LogFailure) {
        if let event = try perform(effect) {
          log.handle(event, generation: generation, into: &effects)
        }
      } catch {
        failure = error
        refusedGeneration = error.refusedGeneration(of: generation)
        log.handle(.failed(error), generation: generation, into: &effects)
        while let last = batches.last, last.header.baseOffset >= log.logEndOffset {
          onGivenUp?(last.header)
          batches.removeLast()
        }
      }
    }
    if failure != nil, log.state.isUsable { log.sync(into: &effects) }
    return failure
  }

  private func perform(_ effect: LogEffect) throws(LogFailure) -> LogEvent? {
    guard case .write(let at, _) = effect else { return try disk.perform(effect) }
    return try disk.perform(effect, bytes: bytes.removeValue(forKey: at) ?? [])
  }

  /// Makes everything durable before a clean shutdown. Returns false if that fails.
  func close() -> Bool {
    defer { abandon() }
    let wasOpen = log.state == .open
    if wasOpen { log.close(into: &effects) }
    for (effect, _) in queue + effects.map({ ($0, log.generation) }) {
      do throws(LogFailure) { _ = try perform(effect) } catch { return false }
    }
    return wasOpen
  }

  /// Stops all work on a log that has been closed or deleted.
  func abandon() {
    isAbandoned = true
    queue = []
    whenIdle = []
    onProgress = nil
    onGivenUp = nil
  }

  /// Handles the death of the process: only the first of the pending effects may have reached the disk.
  func breakOff() {
    for (effect, generation) in queue.prefix(world.pick(0...queue.count)) {
      if let refusedGeneration, generation <= refusedGeneration { continue }
      do throws(LogFailure) { _ = try perform(effect) } catch { break }
    }
    queue = []
  }
}
