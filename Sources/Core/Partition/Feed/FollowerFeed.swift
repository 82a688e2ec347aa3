public import Model

/// Schedules what one lane of a leader sends to one lane of a follower.
///
/// - Partitions take turns. Each may use the credit granted by the follower, overdrawn by at most one batch.
/// - The bytes in flight (sent, but not yet on the follower's disk) have a common limit.
/// - Partitions that are catching up come after those in sync, and are limited by a quota and half of the in-flight
///   limit. A quarter is theirs however busy the others are. The quota does not count what only makes up for the log's
///   growth since the logs agreed. So a follower gains on its leader at the quota's rate, however fast the log grows.
/// - A new high watermark goes out with the next batches. If there are none, it is sent on its own after a pause, once
///   the follower holds everything sent before. So it costs no extra message while batches flow, and messages to a
///   hanging follower do not pile up. Such messages go out in rounds, at most two per pause, so that hundreds of
///   partitions do not wake the follower one by one.
public struct FollowerFeed: Sendable {
  /// How much to send, and how often.
  public struct Limits: Hashable, Sendable {
    /// The approximate maximum size of one delivery.
    public var readBytesMax = 1 << 20
    /// The maximum number of bytes in flight.
    public var inFlightBytesMax = 8 << 20
    /// The minimum time between the last message for a partition and one without batches. It gives the next records a
    /// chance to carry the news, even when they arrive one at a time.
    public var newsPause = Duration.milliseconds(20)

    /// Creates the default limits.
    public init() {}
  }

  private enum QueueKind: Hashable {
    case live, catchUp
  }

  /// A partition being sent to the follower.
  private struct Entry {
    /// Increases with every question from the follower.
    let turn: UInt64
    var position: Offset
    var credit: Int
    /// Bytes being read, or sent and not yet returned as credit.
    var inFlight = 0
    var news: FeedNews
    var told: FeedNews
    /// The number of records by which the log has grown and that have not yet been exempted from the quota.
    var grownBy: Int64 = 0
    /// Bytes reserved for the current read.
    var reading: Int?
    var queue: QueueKind?
    var awaitsTelling = false
    var sentAt: Instant

    var canRead: Bool { reading == nil && credit > 0 && position < news.writtenEndOffset }
    var hasNews: Bool { news.highWatermark != told.highWatermark || news.logStartOffset != told.logStartOffset }
    /// Pending batches will carry the news. Nothing else is sent until the follower holds what was sent before, which
    /// bounds what a hanging follower accumulates.
    var needsTelling: Bool { hasNews && inFlight == 0 }

    /// Returns how many of the bytes only make up for the log's growth, and so are exempt from the quota.
    mutating func spare(records: Int64, bytes: Int) -> Int {
      let spared = min(records, grownBy)
      guard spared > 0 else { return 0 }
      grownBy -= spared
      return Int(Double(bytes) * (Double(spared) / Double(records)))
    }
  }

  /// A disk folder with reads that are taking long.
  private struct Stall {
    var reads: Set<FeedRead> = []
    /// The reads that wait until all of those have ended.
    var putOff: [TopicPartition: FeedRead] = [:]
  }

  private let limits: Limits
  private var entries = PartitionMap<Entry>()
  private var live = Queue<TopicPartition>()
  private var catchUp = Queue<TopicPartition>()
  /// Partitions with news to send, oldest first.
  private var untold: [TopicPartition] = []
  /// When the next round of news is due; nil if there is none to send.
  private var nextRound: Instant?
  /// The earliest time for it.
  private var nextRoundMin = Instant(.min)
  private var inFlight = 0
  /// The part of it that is for partitions that are catching up.
  private var catchUpInFlight = 0
  private var lastTurn: UInt64 = 0
  private var stalls: [UUID128: Stall] = [:]

  /// Creates an empty feed.
  public init(_ limits: Limits = Limits()) { self.limits = limits }

  /// True if the result of `read` is still needed.
  public func awaits(_ read: FeedRead) -> Bool {
    entries[read.place].map { $0.turn == read.turn && $0.reading != nil } ?? false
  }

  /// True if further reads from the folder's disk must be put off, as they would only pile up.
  public func isStalled(_ folder: UUID128) -> Bool { stalls[folder] != nil }

  /// Handles an event and appends the resulting effects; only `turnCame` produces any.
  public mutating func handle(
    _ event: FeedEvent, at now: Instant, quota: inout ByteQuota, into effects: inout [FeedEffect]
  ) {
    switch event {
    case .agreed(let place, let position, let credit, let told):
      drop(place, &quota)
      agreed(place, position, credit, told, now)
    case .creditGiven(let place, let bytes): creditGiven(place, bytes)
    case .grown(let place, let news): grown(place, news)
    case .dropped(let place): drop(place, &quota)
    case .sent(let read, let bytes, let nextOffset): sent(read, bytes, nextOffset, now, &quota)
    case .stalled(let read, let folder):
      stalls[folder, default: Stall()].reads.insert(read)
      release(read, &quota)
    case .putOff(let read, let folder):
      stalls[folder]?.putOff[read.place] = read
      release(read, &quota)
    case .failed(let read): release(read, &quota)
    case .diskAnswered(let read, let folder): diskAnswered(read, folder)
    case .turnCame: takeTurns(now, &quota, into: &effects)
    }
  }

  // MARK: Events

  private mutating func agreed(
    _ place: TopicPartition, _ position: Offset, _ credit: Int, _ told: FeedNews, _ now: Instant
  ) {
    lastTurn += 1
    store(Entry(turn: lastTurn, position: position, credit: credit, news: told, told: told, sentAt: now), for: place)
  }

  private mutating func creditGiven(_ place: TopicPartition, _ bytes: Int) {
    guard var entry = entries[place], bytes > 0 else { return }
    // Bytes still being read have not been sent, so the follower cannot have returned them as credit.
    let taken = min(bytes, entry.inFlight - (entry.reading ?? 0))
    count(-taken, in: &entry)
    let (credit, overflow) = entry.credit.addingReportingOverflow(bytes)
    entry.credit = overflow ? .max / 2 : credit
    store(entry, for: place)
  }

  private mutating func grown(_ place: TopicPartition, _ news: FeedNews) {
    guard var entry = entries[place] else { return }
    entry.grownBy += max(0, news.writtenEndOffset - entry.news.writtenEndOffset)
    if entry.news.isCatchingUp != news.isCatchingUp {
      entry.queue = nil
      catchUpInFlight += news.isCatchingUp ? entry.inFlight : -entry.inFlight
    }
    entry.news = news
    store(entry, for: place)
  }

  private mutating func drop(_ place: TopicPartition, _ quota: inout ByteQuota) {
    guard var entry = entries.removeValue(forKey: place) else { return }
    if entry.news.isCatchingUp { quota.giveBack(entry.reading ?? 0) }
    count(-entry.inFlight, in: &entry)
  }

  /// Adds to the bytes in flight, or subtracts if negative.
  private mutating func count(_ bytes: Int, in entry: inout Entry) {
    entry.inFlight += bytes
    inFlight += bytes
    if entry.news.isCatchingUp { catchUpInFlight += bytes }
  }

  private mutating func sent(
    _ read: FeedRead, _ bytes: Int, _ nextOffset: Offset, _ now: Instant, _ quota: inout ByteQuota
  ) {
    guard var entry = entries[read.place], entry.turn == read.turn, let reserved = entry.reading.take() else { return }
    let spared = entry.spare(records: nextOffset - read.from, bytes: bytes)
    if entry.news.isCatchingUp { quota.giveBack(reserved - bytes + spared) }
    count(bytes - reserved, in: &entry)
    entry.credit -= bytes
    if bytes > 0 {
      entry.position = max(entry.position, nextOffset)
      entry.told = entry.news
      entry.sentAt = now
    } else {
      // There was nothing to read; wait until the log has grown.
      entry.news.writtenEndOffset = min(entry.news.writtenEndOffset, entry.position)
    }
    store(entry, for: read.place)
  }

  /// Gives back what is reserved for a read that remains open.
  private mutating func release(_ read: FeedRead, _ quota: inout ByteQuota) {
    guard var entry = entries[read.place], entry.turn == read.turn, let reserved = entry.reading else { return }
    if entry.news.isCatchingUp { quota.giveBack(reserved) }
    count(-reserved, in: &entry)
    entry.reading = 0
    store(entry, for: read.place)
  }

  private mutating func diskAnswered(_ read: FeedRead, _ folder: UUID128) {
    stalls[folder]?.reads.remove(read)
    guard let stall = stalls[folder], stall.reads.isEmpty else { return }
    stalls[folder] = nil
    for (place, read) in stall.putOff.sorted(by: { $0.key < $1.key }) {
      guard awaits(read), var entry = entries[place] else { continue }
      entry.reading = nil
      store(entry, for: place)
    }
  }

  /// Stores a changed entry, and queues the partition if it has batches or news to send.
  private mutating func store(_ changed: Entry, for place: TopicPartition) {
    var entry = changed
    if entry.queue == nil, entry.canRead {
      entry.queue = entry.news.isCatchingUp ? .catchUp : .live
      if entry.news.isCatchingUp { catchUp.append(place) } else { live.append(place) }
    }
    if entry.needsTelling, !entry.awaitsTelling {
      entry.awaitsTelling = true
      untold.append(place)
      planRound(at: entry.sentAt + limits.newsPause)
    }
    entries[place] = entry
  }

  // MARK: Turns

  private mutating func takeTurns(_ now: Instant, _ quota: inout ByteQuota, into effects: inout [FeedEffect]) {
    while inFlight < limits.inFlightBytesMax, let place = live.popFirst() {
      read(place, .live, into: &effects)
    }
    while inFlight < limits.inFlightBytesMax / 2 || catchUpInFlight < limits.inFlightBytesMax / 4, !catchUp.isEmpty {
      guard quota.isOpen(at: now) else {
        effects.append(.wake(at: quota.opensAt))
        break
      }
      guard let place = catchUp.popFirst() else { break }
      quota.take(read(place, .catchUp, into: &effects))
    }
    if let nextRound, nextRound <= now { tellNews(now, into: &effects) }
    if let nextRound { effects.append(.wake(at: nextRound)) }
  }

  /// Requests a read of the partition's batches and returns the number of bytes reserved for it.
  @discardableResult
  private mutating func read(_ place: TopicPartition, _ queue: QueueKind, into effects: inout [FeedEffect]) -> Int {
    // Skips a partition that has changed queues or been dropped.
    guard var entry = entries[place], entry.queue == queue else { return 0 }
    defer { entries[place] = entry }
    entry.queue = nil
    guard entry.canRead else { return 0 }
    let bytes = min(limits.readBytesMax, entry.credit)
    entry.reading = bytes
    count(bytes, in: &entry)
    effects.append(.read(FeedRead(place: place, turn: entry.turn, from: entry.position, bytesMax: bytes)))
    return bytes
  }

  private mutating func planRound(at due: Instant) { nextRound = max(min(nextRound ?? due, due), nextRoundMin) }

  private mutating func tellNews(_ now: Instant, into effects: inout [FeedEffect]) {
    (nextRound, nextRoundMin) = (nil, now + limits.newsPause / 2)
    var laterCount = 0
    for index in untold.indices {
      let place = untold[index]
      guard var entry = entries[place], entry.awaitsTelling else { continue }
      let due = entry.sentAt + limits.newsPause
      if entry.needsTelling {
        guard due <= now else {
          untold[laterCount] = place
          laterCount += 1
          planRound(at: due)
          continue
        }
        entry.told = entry.news
        entry.sentAt = now
        effects.append(.tell(place, nextOffset: entry.position))
      }
      entry.awaitsTelling = false
      entries[place] = entry
    }
    untold.removeLast(untold.count - laterCount)
  }
}
