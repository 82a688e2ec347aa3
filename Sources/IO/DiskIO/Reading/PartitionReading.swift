public import Bytes
public import Model
public import Runtime
public import SegmentedLog

/// Whole batches of a log, in memory or as a range of the open segment file. They are sent without being decoded.
public struct LogRead: Sendable {
  /// Up to this size, batches are not left in their file: a caller that does not read could keep thousands open.
  private static let copiedBytesMax = 16 << 10

  /// One or more whole batches. The first one contains the requested offset.
  public let batches: Payload
  /// The offset of the first record, which may be before the requested one.
  public let baseOffset: Offset
  /// The offset after the last record, where the next read continues.
  public let nextOffset: Offset
  /// Pass this to the next read as a hint to skip the search.
  public let next: BatchPlace
  /// The position of the first batch in its segment.
  public var position: Int { next.position.position - batches.count }

  fileprivate init(_ found: FoundBatches, in payload: Payload) {
    batches = payload
    baseOffset = found.start.offset
    nextOffset = found.nextOffset
    next = found.next
  }

  /// Reads and verifies the batches of `search`, as `BatchLookup.read` does.
  ///
  /// They are sent from `room`. Without one, they are verified in `scratch`, and copied or read from `file` again when they
  /// are sent.
  fileprivate init?(
    _ search: BatchLookup, of file: FileReference, into room: ByteSlice?, or scratch: @autoclosure () -> ByteSlice,
    from source: (Int, UnsafeMutableRawBufferPointer) throws(LogFailure) -> Int
  ) throws(LogFailure) {
    let memory = room ?? scratch()
    let found = try memory.withUnsafeBytes { (bytes) throws(LogFailure) in
      try search.read(into: UnsafeMutableRawBufferPointer(mutating: bytes), from: source)
    }
    guard let found else { return nil }
    let bytes = memory[0..<found.sizeInBytes]
    if room != nil {
      self.init(found, in: .bytes(bytes))
    } else if bytes.count <= Self.copiedBytesMax {
      self.init(found, in: .bytes(ByteSlice(bytes.array)))
    } else {
      let range = FileRange(file: file, offset: found.start.position, count: bytes.count, checksum: bytes.checksum)
      self.init(found, in: .file(range))
    }
  }
}

/// How a read checks batches that are in the page cache. Others are always checked, by a lookup.
public enum ReadCheck: Sendable {
  /// Not at all, because the caller or its receiver will.
  case none
  /// At once, on the loop.
  case atOnce
  /// By a lookup, which reports what is wrong with them.
  case lookUp
}

/// Who reads a log.
public enum LogReader: Sendable {
  /// It is likely to follow the log's end.
  case consumer
  /// It follows the end too, and also gets deleted records that still exist.
  case follower
  /// It will not wait for new records, so none are kept in memory for it.
  case passing
}

extension Payload {
  /// The bytes of the batches. Blocks if they are in a file and not cached by the operating system.
  public func contents() throws(LogFailure) -> ByteSlice {
    switch self {
    case .bytes(let slice): slice
    case .pieces(let slices): ByteSlice(joining: slices)
    case .file(let range): try range.contents()
    }
  }
}

extension FileRange {
  fileprivate init(_ file: FileReference, _ bytes: Range<Int>) {
    self.init(file: file, offset: bytes.lowerBound, count: bytes.count)
  }

  fileprivate func contents() throws(LogFailure) -> ByteSlice {
    let storage = ByteStorage(capacity: count)
    let target = UnsafeMutableRawBufferPointer(start: storage.base, count: count)
    let read = try SystemCalls.read(file, at: offset, into: target, name: "a segment")
    guard read == count else {
      throw .damaged(file: "a segment", position: offset + read, finding: "it ends too early")
    }
    let bytes = ByteSlice(storage, count: count)
    if let checksum, checksum != bytes.checksum { throw .changed("a segment", at: offset) }
    return bytes
  }
}

extension ByteSlice {
  fileprivate var checksum: UInt32 { withUnsafeBytes { CRC32C.checksum(of: $0) } }
}

extension LogFailure {
  fileprivate static func changed(_ file: String, at position: Int) -> LogFailure {
    .damaged(file: file, position: position, finding: "the batches from there on have changed since they were verified")
  }
}

/// The immediate answer to a read.
public enum LogReadResult: Sendable {
  /// There are no records below the limit yet.
  case nothing
  /// The batches that were found.
  case read(LogRead)
  /// The disk has to be searched: pass this to `PartitionLog.look(up:)`.
  case lookUp(BatchLookup)
  /// The offset is not in the log, which contains this range.
  case outOfRange(Range<Offset>)
}

/// The result of a lookup on the reading thread.
private struct LookedUp {
  let file: FileReference
  let read: LogRead?
  /// True if the batches were not in the page cache.
  let isCold: Bool
  let isIndexWrong: Bool

  init(_ search: BatchLookup, in files: PartitionFiles, readingInto room: ByteSlice?) throws(LogFailure) {
    let segment = LogFile.records(search.segment.id)
    let file = try files.open(segment)
    self.file = file
    let search = try search.located(on: files) ?? search
    isCold = search.range.map { !SystemCalls.isInMemory(FileRange(file, $0)) } ?? false
    func verify(_ search: BatchLookup) throws(LogFailure) -> LogRead? {
      guard let count = search.range?.count else { return nil }
      let scratchBytes = max(count, ReadBuffers.bufferBytes)
      return try LogRead(
        search, of: file, into: count <= room?.count ?? 0 ? room : nil,
        or: ByteSlice(ByteStorage(capacity: scratchBytes), count: scratchBytes)
      ) { (position, buffer) throws(LogFailure) in
        try SystemCalls.read(file, at: position, into: buffer, name: files.path(segment))
      }
    }
    if let verified = try verify(search) {
      (read, isIndexWrong) = (verified, false)
      return
    }
    let answer = try search.perform(on: files)
    isIndexWrong = answer.isIndexWrong
    read = try answer.batches.map { (found) throws(LogFailure) in
      guard let verified = try verify(search.located(at: found.start, bytesMax: found.sizeInBytes)) else {
        throw .changed(segment.name, at: found.start.position)
      }
      return verified
    }
  }
}

extension PartitionLog {
  /// Lookups for less leave most of a buffer to others while they wait for the disk.
  private static let smallLookupBytes = 64 << 10

  /// Reads whole batches from `offset` on, if they can be found and read without the disk. Returns at most
  /// `bytesMax`, but at least one batch, and nothing at or beyond `limit`.
  public func read(
    from offset: Offset, bytesMax: Int, below limit: Offset, hint: BatchPlace? = nil, by reader: LogReader = .consumer,
    check: ReadCheck = .none
  ) throws(LogFailure) -> LogReadResult {
    let deleted = reader == .follower
    let plan = inPlace(&log) {
      $0.read(from: offset, bytesMax: bytesMax, below: limit, hint: hint, deleted: deleted, checked: check == .lookUp)
    }
    switch plan {
    case .nothing:
      if reader == .consumer { tail.wantForConsumers() }
      return .nothing
    case .outOfRange(let range): return .outOfRange(range)
    case .lookUp(let search):
      guard check == .atOnce, let located = try? search.located(on: CachedReading(files: files, thread: thread)) else {
        return .lookUp(search)
      }
      return readAtOnce(located, in: located.range, areOld: true)
    case .found(let batches):
      // A follower reads only when there is something new, so it never finds nothing.
      if reader == .follower, batches.nextOffset == limit { tail.followerRead(batches.sizeInBytes) }
      if let read = readTail(batches, from: offset, below: limit) {
        if reader == .consumer { tail.wantForConsumers() }
        return .read(read)
      }
      let file = try files.open(.records(batches.start.segment))
      let bytes = batches.start.position..<batches.next.position.position
      if check != .none || !SystemCalls.isInMemory(FileRange(file, bytes)),
        case .lookUp(let search) = log.read(
          from: offset, bytesMax: bytesMax, below: limit, hint: batches.first, deleted: deleted, checked: true)
      {
        return check == .atOnce ? readAtOnce(search, in: bytes, areOld: false) : .lookUp(search)
      }
      return .read(noted(LogRead(batches, in: .file(FileRange(file, bytes))), from: file, isCold: false))
    }
  }

  /// Does the work of a lookup on the loop, if `bytes` are in the page cache and begin with intact batches.
  private func readAtOnce(_ search: BatchLookup, in bytes: Range<Int>?, areOld: Bool) -> LogReadResult {
    guard let bytes, bytes.count <= ReadBuffers.bufferBytes, let file = files.opened(.records(search.segment.id)),
      SystemCalls.isInMemory(FileRange(file, bytes))
    else { return .lookUp(search) }
    let buffers = thread.buffers(forOld: areOld)
    // The size of an old batch is not known yet. The first may be larger than what was asked for.
    let bytesMax = areOld ? ReadBuffers.bufferBytes : bytes.count
    let room = buffers.take(bytes.count...bytesMax)
    let read = try? LogRead(search, of: file, into: room, or: ByteSlice(thread.scratch, count: bytesMax)) {
      let part = $0..<$0 + $1.count
      let isInMemory = part.upperBound <= bytes.upperBound || SystemCalls.isInMemory(FileRange(file, part))
      return SystemCalls.readCached(file, at: $0, into: $1, knownInMemory: isInMemory)
    }
    if let room { buffers.shrink(room, to: read?.batches.count ?? 0) }
    return read.map { .read(noted($0, from: file, isCold: false)) } ?? .lookUp(search)
  }

  /// Evicts what a reader of old records has left in the page cache, and returns `read`. `isCold` means it had to wait
  /// for the disk.
  private func noted(_ read: LogRead, from file: FileReference, isCold: Bool) -> LogRead {
    let end = read.next.position
    let key = files.key(.records(end.segment))
    let left = threads.gathering.value.coldReads.note(key, read.position..<end.position, isCold: isCold) { place in
      let isAtOrPastEnd = end.segment == log.end.segment && place >= log.end.position
      return isAtOrPastEnd || SystemCalls.isInMemory(FileRange(file: file, offset: place, count: 1))
    }
    if let left {
      look { _ in
        SystemCalls.evictFromPageCache(file, left)
      } completion: { _ in
      }
    }
    return read
  }

  /// The given batches, or as many of them as are in the tail's memory.
  private func readTail(_ found: FoundBatches, from offset: Offset, below limit: Offset) -> LogRead? {
    guard let count = tail.count(from: found.start, layout: log.layout) else { return nil }
    var batches = found
    if found.sizeInBytes > count {
      guard case .found(let first) = log.read(from: offset, bytesMax: count, below: limit, hint: found.first) else {
        return nil
      }
      batches = first
    }
    return tail.bytes(of: batches, layout: log.layout).map { LogRead(batches, in: .bytes($0)) }
  }

  /// Searches the disk on the reading thread. The result is nil if there is nothing below the limit after all.
  ///
  /// The batches' checksums have been verified, and the batches are in memory or the page cache afterwards. Fails with
  /// `closed` if `givenUp` is set before its turn.
  public func look(
    up search: BatchLookup, unless givenUp: Latch? = nil, completion: @escaping (Result<LogRead?, LogFailure>) -> Void
  ) {
    let layout = log.layout
    perform(search, unless: givenUp) { [weak self] result in
      switch (result, self) {
      case (.success(let found), let self?):
        if found.isIndexWrong { self.repairIndexes(of: search.segment.id) }
        completion(.success(found.read.map { self.noted($0, from: found.file, isCold: found.isCold) }))
      // The segment may have been removed in the meantime, or replaced by a compacted one.
      case (.failure, let self?) where layout != self.log.layout && !self.isClosing && givenUp?.isSet != true:
        self.lookAgain(search, unless: givenUp, completion: completion)
      default: completion(result.map(\.read))
      }
    }
  }

  private func perform(
    _ search: BatchLookup, unless givenUp: Latch?, completion: @escaping (Result<LookedUp, LogFailure>) -> Void
  ) {
    threads.gathering.value.reads.add(if: { givenUp?.isSet != true }) { [self] done in
      let bytesMax = search.range?.count ?? min(search.bytesMax, search.segment.end.position)
      let buffers = thread.buffers(forOld: true)
      // The first batch may be larger than what was asked for.
      let room = buffers.take(bytesMax...(bytesMax < Self.smallLookupBytes ? 4 * Self.smallLookupBytes : .max))
      look { [isClosing] (files) throws(LogFailure) in
        if isClosing || givenUp?.isSet == true { throw .closed }
        return try LookedUp(search, in: files, readingInto: room)
      } completion: { result in
        if let room { buffers.shrink(room, to: (try? result.get())?.read?.batches.slice?.count ?? 0) }
        completion(result)
        done()
      }
    } otherwise: {
      completion(.failure(.closed))
    }
  }

  private func lookAgain(
    _ search: BatchLookup, unless givenUp: Latch?, completion: @escaping (Result<LogRead?, LogFailure>) -> Void
  ) {
    do throws(LogFailure) {
      switch try read(from: search.offset, bytesMax: search.bytesMax, below: search.limit, by: .passing, check: .lookUp)
      {
      case .nothing: completion(.success(nil))
      case .outOfRange: completion(.failure(.deleted(search.offset)))
      case .read(let read): completion(.success(read))
      case .lookUp(let search): look(up: search, unless: givenUp, completion: completion)
      }
    } catch { completion(.failure(error)) }
  }

  /// Reads from `offset` on, searching the disk if necessary. Calls back immediately if that is not needed.
  public func read(
    from offset: Offset, bytesMax: Int, below limit: Offset, hint: BatchPlace? = nil, by reader: LogReader = .consumer,
    check: ReadCheck = .none, completion: @escaping (Result<LogReadResult, LogFailure>) -> Void
  ) {
    do {
      let answer = try read(from: offset, bytesMax: bytesMax, below: limit, hint: hint, by: reader, check: check)
      guard case .lookUp(let search) = answer else { return completion(.success(answer)) }
      look(up: search) { completion($0.map { $0.map(LogReadResult.read) ?? .nothing }) }
    } catch { completion(.failure(error)) }
  }

  /// Finds the first record at or after `timestamp` and below `limit`; nil if there is none. Fails with `closed` if
  /// `givenUp` is set before its turn.
  public func offset(
    atOrAfter timestamp: Timestamp, below limit: Offset, unless givenUp: Latch? = nil,
    completion: @escaping (Result<TimestampedOffset?, LogFailure>) -> Void
  ) {
    guard let newest = log.newest, newest.timestamp >= timestamp else { return completion(.success(nil)) }
    var layout = log.layout
    inTurn(unless: givenUp) { [self, decompressor] finish in
      // A search lists its segments, which takes too much memory to do for all that wait.
      guard let search = log.timeLookup(timestamp, below: limit) else { return finish(.success(nil)) }
      layout = log.layout
      look(
        { (files) throws(LogFailure) in try search.perform(on: files, decompressor: decompressor) }, completion: finish)
    } completion: { [self] (result: Result<TimestampedOffset?, LogFailure>) in
      guard case .failure = result, layout != log.layout else { return completion(result) }
      offset(atOrAfter: timestamp, below: limit, unless: givenUp, completion: completion)
    }
  }

  /// Finds the record with the latest timestamp below `limit`; nil if there is none. `givenUp` is as for `offset`.
  public func newest(
    below limit: Offset, unless givenUp: Latch? = nil,
    completion: @escaping (Result<TimestampedOffset?, LogFailure>) -> Void
  ) {
    func find(_ time: Timestamp?) {
      guard let time else { return completion(.success(nil)) }
      offset(atOrAfter: time, below: limit, unless: givenUp) { [self] result in
        guard case .success(nil) = result else { return completion(result) }
        readNewest(below: limit, unless: givenUp, completion: completion)
      }
    }
    guard let newest = log.newest, newest.offset >= limit else { return find(log.newest?.timestamp) }
    // The newest record is not below the limit, so look for the newest one that is.
    let facts = log.segmentSummaries
    let earlier = facts.filter { $0.offsets.upperBound <= limit }.compactMap(\.newest).max()
    // A segment that begins at the limit may not have files yet.
    guard !facts.contains(where: { $0.offsets.lowerBound == limit }) else { return find(earlier) }
    let (search, layout) = (log.truncationLookup(to: limit), log.layout)
    inTurn(unless: givenUp) { [self] in
      look(search.perform, completion: $0)
    } completion: { [self] (result: Result<TruncationPoint, LogFailure>) in
      switch result {
      case .success(let point): find([earlier, point.newest?.timestamp].compactMap(\.self).max())
      case .failure where layout != log.layout: self.newest(below: limit, unless: givenUp, completion: completion)
      case .failure(let failure): completion(.failure(failure))
      }
    }
  }

  /// Like `newest`, if the record that the log remembers as its newest does not exist.
  private func readNewest(
    below limit: Offset, unless givenUp: Latch?, completion: @escaping (Result<TimestampedOffset?, LogFailure>) -> Void
  ) {
    var layout = log.layout
    inTurn(unless: givenUp) { [self, decompressor] finish in
      let search = log.newestLookup(below: limit)
      layout = log.layout
      look(
        { (files) throws(LogFailure) in try search.perform(on: files, decompressor: decompressor) }, completion: finish)
    } completion: { [self] (result: Result<Timestamp?, LogFailure>) in
      switch result {
      case .success(let time?): offset(atOrAfter: time, below: limit, unless: givenUp, completion: completion)
      case .success(nil): completion(.success(nil))
      case .failure where layout != log.layout: newest(below: limit, unless: givenUp, completion: completion)
      case .failure(let failure): completion(.failure(failure))
      }
    }
  }

  private func inTurn<Answer>(
    unless givenUp: Latch?, _ search: @escaping (_ finish: @escaping (Result<Answer, LogFailure>) -> Void) -> Void,
    completion: @escaping (Result<Answer, LogFailure>) -> Void
  ) {
    threads.gathering.value.searches.add(if: { [self] in !isClosing && givenUp?.isSet != true }) { done in
      search { result in
        done()
        completion(result)
      }
    } otherwise: {
      completion(.failure(.closed))
    }
  }

  /// The next part of the log to scrub, after `place`, or else from the segment that holds `first`; nil at the end of
  /// the log. A `suspect` that was found damaged comes first, if it is still part of this log.
  public func check(
    after place: SegmentCheck.CheckedPlace?, orAt first: Offset = .zero, suspect: SegmentCheck? = nil, bytesMax: Int
  ) -> SegmentCheck? {
    log.check(after: place, orAt: first, suspect: suspect, bytesMax: bytesMax)
  }

  /// Checks of only the indexes, for the segments that begin in `offsets`.
  public func indexChecks(in offsets: Range<Offset>) -> [SegmentCheck] { log.indexChecks(in: offsets) }

  /// Scrubs a part of the log on the reading thread, reading from the disk itself, and reports where to continue. Fails
  /// with `closed` if that part no longer belongs to the log. Wrong indexes are rebuilt.
  public func perform(
    _ check: SegmentCheck, completion: @escaping (Result<SegmentCheck.Outcome, LogFailure>) -> Void
  ) {
    look { (files) throws(LogFailure) in
      try check.perform(on: DiskReading(files: files, memory: AlignedMemory(forReading: SegmentCheck.readBytes)))
    } completion: { [weak self] result in
      if case .success(let outcome) = result {
        guard outcome.indexes != .fine else { return completion(result) }
        // The indexes may have been removed with their segment.
        guard let self, log.stillHolds(check) else { return completion(.failure(.closed)) }
        repairIndexes(of: check.segment.id)
        return completion(result)
      }
      guard let self, log.state.isUsable, log.stillHolds(check) else { return completion(.failure(.closed)) }
      completion(result)
    }
  }

  /// Verifies the manifest and the epochs on disk, and rewrites them from memory if they are corrupt. The result is
  /// true if they were intact.
  public func checkManifest(completion: @escaping (Result<Bool, LogFailure>) -> Void) {
    let (check, generation) = (log.manifestCheck, log.generation)
    look { (files) throws(LogFailure) in
      // Each new manifest is another file, so an open one may be outdated.
      files.forget(.manifest)
      defer { for file in [LogFile.manifest, .epochs] { files.forget(file) } }
      let reading = DiskReading(files: files, memory: AlignedMemory(forReading: SegmentCheck.readBytes))
      if try check.perform(on: reading) { return true }
      // A checkpoint may have replaced the file between two steps.
      files.forget(.manifest)
      return try check.perform(on: reading)
    } completion: { [weak self] result in
      if case .success(false) = result, let self {
        // After a truncation, the manifest rightly ends earlier.
        guard generation == log.generation else { return checkManifest(completion: completion) }
        decide { $0.rewriteManifest(into: &$1) }
      }
      completion(result)
    }
  }

  /// Rebuilds a segment's indexes. If it is the active segment, it is closed first.
  private func repairIndexes(of segment: SegmentID) {
    decide { $0.closeSegment(segment, now: wallClock(), into: &$1) }
    afterWrites { [weak self] result in
      if case .success = result { self?.rebuildIndexes(of: segment) }
    }
  }

  private func rebuildIndexes(of segment: SegmentID) {
    // Nobody would close the file again.
    guard !isClosing else { return }
    // Every lookup that meets a wrong entry asks for this, and each time the whole segment would be read.
    let (folder, key) = (threads.gathering.value, files.key(.records(segment)))
    guard let work = log.indexRebuild(ofSegment: segment), folder.rebuilding.insert(key).inserted else { return }
    look { (storage) throws(LogFailure) in
      try work.perform(on: storage)
    } completion: { [weak self] result in
      folder.rebuilding.remove(key)
      guard let self, case .open = log.state, case .success(let rebuilt) = result else { return }
      install(rebuilt)
    }
  }

  /// True if everything read before this position is still in the log, apart from deletion and compaction.
  public func knows(_ place: BatchPlace) -> Bool { !isClosing && log.knows(place) }

  /// Runs `work` on the reading thread and `completion` on the loop. Errors from a closed log are reported as `closed`:
  /// its folder may be gone, or belong to another log.
  func look<Answer: Sendable>(
    _ work: @escaping @Sendable (PartitionFiles) throws(LogFailure) -> Answer,
    completion: @escaping (Result<Answer, LogFailure>) -> Void
  ) {
    let files = files
    threads.onReadingThread {
      () throws(LogFailure) in
      try files.blamingBadSectors { () throws(LogFailure) in try work(files) }
    } completion: { [weak self] result in
      if case .failure = result, self?.isClosing ?? true { return completion(.failure(.closed)) }
      completion(result)
    }
  }
}
