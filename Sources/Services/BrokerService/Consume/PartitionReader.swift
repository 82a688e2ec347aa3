internal import Bytes
internal import DiskIO
internal import Messages
internal import Model
internal import Partition
internal import RecordBatch
internal import Runtime
internal import SegmentedLog

/// Where to start reading a partition.
enum ConsumeStart: Sendable {
  case offset(Offset)
  case timestamp(Timestamp)
  case beginning
  case end

  var isEnd: Bool { if case .end = self { true } else { false } }

  /// True if the end of the partition has to be known. A search by time that finds nothing starts there, too.
  var needsEnd: Bool { if case .timestamp = self { true } else { isEnd } }
}

/// A reader's options.
struct ReadOptions: Sendable {
  let isStructured: Bool
  /// The response field that holds plain records.
  let recordsField: PackedRecords.Field
  /// The maximum size of one answer.
  let bytesMax: Int
  /// Stop where the partition ended when the call began.
  let untilEnd: Bool
  /// The leader epoch known to the caller. Reading fails if it is not the current one.
  var leaderKnownAs: LeaderEpoch?
  /// The caller's rack. A replica there may be read instead of the leader. If empty, the leader is read.
  var rack = ""
  /// True if the caller has received corrupt batches, so that nothing may be sent without a lookup in the file.
  var isChecked = false
  /// True if a follower may be read.
  var mayFollow: Bool { !rack.isEmpty }
  var form: NewswireV1.RecordsForm { isStructured ? .structured : .batches }
}

/// The result of one reading step.
enum ReadStep: Sendable {
  /// Records, or just new offsets. Plain records are `packed`, not part of the response.
  /// With `hasMore`, the next ones have been decoded too, and take memory until they are asked for.
  case answer(NewswireV1.ConsumeResponse, packed: PackedRecords = .none, hasMore: Bool = false)
  /// There is nothing to read. The reader will be woken when that may have changed.
  case waiting
  /// Reading has ended with this refusal.
  case failed(Refusal)
}

/// Reads one partition for one caller. Belongs to the partition's loop.
final class PartitionReader {
  private typealias API = NewswireV1
  /// Batches of up to this size are decoded on the loop.
  private static let quickBytesMax = 64 << 10
  /// Shorter rests are skipped and added to a later one.
  private static let restMin = Duration.milliseconds(1)
  /// How long to wait for a follower to compare its log with that of a new leader.
  private static let comparisonPause = Duration.milliseconds(20)

  private let partition: LocalPartition
  private let readOptions: ReadOptions
  /// Called on the partition's loop after a step has returned `waiting`.
  private let wake: () -> Void
  private let topicID: [UInt8]
  private(set) var position: Offset
  /// Where to stop reading; nil to continue forever.
  private(set) var end: Offset?
  /// True if compaction has made one batch of offsets on both sides of `end`.
  private var isEndWithinBatch = false
  private var hint: BatchPlace?
  /// Decoded records that have not been requested yet, the next ones last.
  private var prepared: [RecordsPart] = []
  private var preparedBytes = 0
  /// True if decoded records were dropped since the last answer. That ends the turn, which might otherwise never end.
  private var wasDisplaced = false
  /// The replica's epochs when the last read began; at first, when the reader was opened.
  private var history: ReadHistory
  /// The last of the epochs that the caller has. After it has gone back, that can be one of records beyond `position`.
  private var toldEpoch: LeaderEpoch?
  /// What the caller has last been told. Both can change without any record for it.
  private var told: (position: Offset, isCaughtUp: Bool)?
  /// True after corrupt data was read. The next read then verifies it on disk before an error is reported.
  private var isSuspicious = false
  private var waiter: Waiters.Ticket?
  /// Made once, not for each wait.
  private lazy var waking: () -> Void = { [weak self] in
    self?.waiter = nil
    self?.wake()
  }
  private var isCancelled = false
  /// `isCancelled`, for the reading thread. Nil until first needed.
  private var givenUp: Latch?

  private init(
    _ partition: LocalPartition, from position: Offset, after known: ReadHistory, until end: Offset?,
    _ readOptions: ReadOptions, wake: @escaping () -> Void
  ) {
    self.partition = partition
    self.position = position
    self.end = end
    self.readOptions = readOptions
    self.wake = wake
    topicID = partition.place.topic.bytes
    history = partition.readHistory
    toldEpoch = known.writtenIn.latest
  }

  /// Finds the start position. `previousEnd` is the end that an earlier reader of the same call had. A search by time
  /// is left out if `givenUp` is set before its turn.
  static func open(
    _ partition: LocalPartition, at start: ConsumeStart, after known: ReadHistory, previousEnd: Offset?,
    _ readOptions: ReadOptions, unless givenUp: Latch?, wake: @escaping () -> Void,
    completion: @escaping (Result<PartitionReader, Refusal>) -> Void
  ) {
    let log = partition.log
    do throws(Refusal) {
      let bounds = try partition.state.offsets(
        leaderEpoch: readOptions.leaderKnownAs, mayFollow: readOptions.mayFollow,
        isComplete: start.needsEnd || readOptions.untilEnd)
      func make(_ position: Offset) -> PartitionReader {
        var end = previousEnd ?? bounds.limit
        // A follower will catch up, but what a leader lacks has been lost in an unclean election.
        if partition.state.leaderEpoch != nil { end = min(end, bounds.limit) }
        return PartitionReader(
          partition, from: position, after: known, until: readOptions.untilEnd ? end : nil, readOptions, wake: wake)
      }
      switch start {
      case .beginning: completion(.success(make(bounds.logStartOffset)))
      case .end: completion(.success(make(bounds.limit)))
      case .offset(let offset):
        // Check the epoch first: a caller that read in another epoch may know of more offsets than this replica.
        if let refusal = partition.state.divergence(from: known, before: offset, in: log.epochs) { throw refusal }
        partition.bounds(from: offset, mayFollow: readOptions.mayFollow) { completion($0.map { _ in make(offset) }) }
      case .timestamp(let time):
        // A follower may not have written all that is acknowledged, and only what it has is searched.
        let limit = max(min(bounds.limit, log.writtenEndOffset), bounds.logStartOffset)
        log.offset(atOrAfter: time, below: limit, unless: givenUp) { found in
          switch found {
          case .success(let found): completion(.success(make(found?.offset ?? limit)))
          case .failure(let failure): completion(.failure(partition.report(failure)))
          }
        }
      }
    } catch {
      completion(.failure(error))
    }
  }

  /// Reads the next step. Call it only after the previous one has been answered.
  func next(bytesMax: Int, _ completion: @escaping (ReadStep) -> Void) {
    guard !isCancelled else { return }
    if isReadOutdated {
      dropPrepared()
      // Records that it is about to truncate must not be passed off as those of the new epoch.
      if readOptions.mayFollow, partition.state.mayHaveDiverged {
        _ = partition.loop.schedule(after: Self.comparisonPause, waking)
        return completion(.waiting)
      }
      // While the caller has paused, an unclean election may have replaced what it had read.
      if let refusal = partition.state.divergence(from: history, before: position, in: partition.log.epochs) {
        return completion(.failed(refusal))
      }
    }
    if position < partition.log.logStartOffset { dropPrepared() }
    if let part = prepared.popLast() {
      position = part.nextOffset
      preparedBytes -= part.heldBytes
      partition.readAhead.note(self, holds: preparedBytes, at: partition.loop.now)
      let hasMore = !exchange(&wasDisplaced, with: false) && !prepared.isEmpty
      return completion(.answer(news(), packed: part.records, hasMore: hasMore))
    }
    history = partition.readHistory
    do throws(Refusal) {
      let bounds = try partition.bounds(from: position, mayFollow: readOptions.mayFollow)
      // As in `open`: the log may have been cut while the caller paused.
      if let end, end > bounds.limit, partition.state.leaderEpoch != nil, partition.state.knowsEnd {
        self.end = bounds.limit
      }
      guard end.map({ position < $0 }) ?? true else { return completion(.answer(news())) }
      let limit = isEndWithinBatch ? bounds.limit : min(end ?? bounds.limit, bounds.limit)
      let read: LogReadResult
      do throws(LogFailure) {
        read = try partition.log.read(from: position, bytesMax: bytesMax, below: limit, hint: hint, check: check)
      } catch { throw partition.report(error) }
      switch read {
      case .nothing: foundNothing(bytesMax, completion)
      case .read(let read): take(read, bytesMax, completion)
      case .outOfRange: throw partition.outOfRange(position)
      case .lookUp(let search): look(up: search, bytesMax, completion)
      }
    } catch {
      completion(.failed(error))
    }
  }

  /// Drops the decoded records. They are read again once they are requested.
  func dropPrepared() {
    if !prepared.isEmpty { wasDisplaced = true }
    (prepared, preparedBytes) = ([], 0)
  }

  /// Stops reading.
  func cancel() {
    isCancelled = true
    givenUp?.set()
    dropPrepared()
    partition.readAhead.note(self, holds: 0, at: partition.loop.now)
    waiter.take()?.cancel()
  }

  // MARK: Steps

  /// True if the replica's role has changed since the last read began. The log may have other records by now.
  private var isReadOutdated: Bool { history.servedIn != partition.state.visible?.epoch }

  private var isCaughtUp: Bool { position >= partition.state.visible?.end ?? position && partition.state.knowsEnd }

  /// Decoding verifies batches anyway. But a first read, the only one of a `Fetch`, should not wait for the reading
  /// thread if it needs no disk.
  private var check: ReadCheck {
    if readOptions.isChecked || isSuspicious { return .lookUp }
    return readOptions.isStructured && hint != nil ? .none : .atOnce
  }

  private func foundNothing(_ bytesMax: Int, _ completion: @escaping (ReadStep) -> Void) {
    guard let end, !isEndWithinBatch, end < partition.state.visible?.end ?? end else { return wait(completion) }
    isEndWithinBatch = true
    next(bytesMax: bytesMax, completion)
  }

  private func wait(_ completion: (ReadStep) -> Void) {
    guard let told, told.position == position, told.isCaughtUp || !isCaughtUp else {
      return completion(.answer(news()))
    }
    waiter = partition.whenChanged(waking)
    completion(.waiting)
  }

  private func look(up search: BatchLookup, _ bytesMax: Int, _ completion: @escaping (ReadStep) -> Void) {
    givenUp = givenUp ?? Latch()
    partition.log.look(up: search, unless: givenUp) { [self] result in
      guard !isCancelled else { return }
      switch result {
      case .success(let read?): take(read, bytesMax, completion)
      case _ where isReadOutdated: next(bytesMax: bytesMax, completion)
      case .success(nil): foundNothing(bytesMax, completion)
      case .failure(let failure): completion(.failed(partition.report(failure)))
      }
    }
  }

  private func take(_ read: LogRead, _ bytesMax: Int, _ completion: @escaping (ReadStep) -> Void) {
    hint = read.next
    partition.countRead(read.batches.count)
    let rest = partition.rest(afterReading: read)
    guard rest >= Self.restMin else { return give(read, bytesMax, completion) }
    _ = partition.loop.schedule(after: rest) { [self] in
      if !isCancelled { give(read, bytesMax, completion) }
    }
  }

  private func give(_ read: LogRead, _ bytesMax: Int, _ completion: @escaping (ReadStep) -> Void) {
    guard !isReadOutdated, position >= partition.log.logStartOffset else { return next(bytesMax: bytesMax, completion) }
    guard readOptions.isStructured else {
      position = read.nextOffset
      var answer = news()
      answer.batches = read.batches
      return completion(.answer(answer))
    }
    if read.batches.count <= Self.quickBytesMax {
      let parts = PartsRead.take(
        from: read, into: emptyParts(for: read, bytesMax), partition.readAhead.allowance.renewed(at: partition.loop.now)
      )
      if let parts = parts.present { return take(parts, bytesMax, completion) }
    }
    partition.readAhead.decodings.add(if: { [self] in !isCancelled }) { [self] done in
      let empty = emptyParts(for: read, bytesMax)
      runOffLoop(partition.loop) {
        PartsRead.take(from: read, into: empty, .readAhead)
      } completion: { [self] parts in
        defer { done() }
        guard !isCancelled else { return }
        take(parts.present ?? .failure(.overloaded(waitingBytes: read.batches.count)), bytesMax, completion)
      }
    }
  }

  private func emptyParts(for read: LogRead, _ bytesMax: Int) -> PlainRecordEncoder {
    PlainRecordEncoder(
      from: position, for: readOptions.recordsField, bytesMax: bytesMax, batchesBytes: read.batches.count,
      room: partition.readAhead.room)
  }

  private func take(
    _ parts: Result<PartsRead, LogFailure>, _ bytesMax: Int, _ completion: @escaping (ReadStep) -> Void
  ) {
    switch parts {
    // The log may have been truncated during the read, so only a check on disk can confirm the damage.
    case .failure where !isSuspicious:
      isSuspicious = true
      self.next(bytesMax: bytesMax, completion)
    case .failure(let failure): completion(.failed(partition.report(failure)))
    case .success(let read):
      isSuspicious = false
      // Skips batches without any record for this caller.
      if read.parts.isEmpty { position = read.nextOffset }
      prepared = read.parts.reversed()
      preparedBytes = prepared.reduce(0) { $0 + $1.heldBytes }
      self.next(bytesMax: bytesMax, completion)
    }
  }

  /// An answer without records, with the offsets as they are now.
  private func news() -> NewswireV1.ConsumeResponse {
    told = (position, isCaughtUp)
    let visible = partition.state.visible
    let highWatermark = (visible?.end ?? position).rawValue
    return API.ConsumeResponse(
      topic: partition.state.topic.description, topicID: topicID, partition: partition.place.partition.rawValue,
      highWatermark: highWatermark, logStartOffset: partition.log.logStartOffset.rawValue,
      lastStableOffset: highWatermark, nextOffset: position.rawValue,
      leaderEpoch: visible?.epoch.rawValue ?? 0,
      caughtUp: isCaughtUp,
      end: end.map { position >= $0 } ?? false, epochs: position.rawValue <= highWatermark ? epochsToTell() : [])
  }

  private func epochsToTell() -> [NewswireV1.EpochStart] {
    let epoch = history.writtenIn.epoch(at: position - 1)
    return exchange(&toldEpoch, with: epoch) == epoch ? [] : history.told(before: position).epochStarts
  }
}

extension LocalPartition {
  /// What a reader can know about the records that it reads here now.
  fileprivate var readHistory: ReadHistory { ReadHistory(servedIn: state.visible?.epoch, writtenIn: log.epochs) }
}

extension Result where Success == PartsRead?, Failure == LogFailure {
  /// This result, or nil if it is a success without a value.
  fileprivate var present: Result<PartsRead, LogFailure>? {
    switch self {
    case .success(let parts): parts.map { .success($0) }
    case .failure(let failure): .failure(failure)
    }
  }
}
