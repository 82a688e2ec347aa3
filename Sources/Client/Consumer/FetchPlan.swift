internal import Messages
internal import Model

/// Decides which streams a consumer has open. It starts with one per leader, for all partitions that the leader has.
///
/// A partition `waits` (for its leader to be known, or for a pause to pass), is `read` on one stream, or has `ended`.
/// Partitions added later get their own stream, so that the others are not interrupted; when a leader has too many
/// streams, they are merged. To remove a partition, its stream is closed and reopened without it.
struct FetchPlan {
  /// Identifies a stream within the consumer. IDs are never reused and increase.
  typealias StreamID = Int

  /// A partition and the position at which to start reading it.
  struct Start: Hashable {
    var partition: TopicPartition
    var position: StartPosition
    /// The leader epoch in which the records before `position` were read. With it, a broker can tell if they are lost.
    var leaderEpoch: Int32?
    /// The leader epochs in which they were written. Without them, a broker notices only some losses.
    var epochs: [NewswireV1.EpochStart] = []
  }

  /// An action for the consumer.
  enum Effect: Hashable {
    /// Open a stream for these partitions at this broker.
    case open(StreamID, leader: Int32, [Start])
    /// Cancel a stream. Ignore anything that still arrives on it.
    case cancel(StreamID)
    /// Look up the topic's current leaders.
    case refresh(topic: String)
    /// Call `plan` again at this time.
    case wake(Instant)
    /// Note that reading goes back to this offset, because records that have been received are lost.
    case cut(TopicPartition, at: Int64)
    /// Report that the partition cannot be read.
    case failed(TopicPartition, NewswireError)
  }

  private enum Reading: Hashable {
    case waits(until: Instant?)
    case read(StreamID)
    case ended
  }

  private struct Entry {
    var position: StartPosition
    var leaderEpoch: Int32?
    var epochs: [NewswireV1.EpochStart] = []
    var reading = Reading.waits(until: nil)
    var failures = 0
    /// The broker at which reading failed last; nil if the partition has been without a leader since.
    var failedAt: Int32?
    /// The first high watermark heard of, for a reader that stops there.
    var end: Int64?
    /// When nodes started to report that the topic does not exist; nil if the last one knew it.
    var unknownSince: Instant?
  }

  private struct Stream {
    let leader: Int32
    var partitions: Set<TopicPartition>
  }

  static let streamsPerLeaderMax = 8
  /// How many times in a row to retry a damaged replica. Another one will become leader if there is one.
  static let corruptMax = 30

  let resetPolicy: ResetPolicy
  private let pause = RetryBackoff()
  /// How long to keep retrying an unknown topic. A newly created topic may not have reached every node yet.
  let unknownTopicPatience: Duration
  private var entries: [TopicPartition: Entry] = [:]
  private var streams: [StreamID: Stream] = [:]
  private var nextStream = 0
  private var pendingEffects: [Effect] = []
  /// The topics whose leaders are in doubt.
  private var stale: Set<String> = []
  /// The same for all partitions, so that those that have failed together go on in one stream.
  private var jitter: Double?

  init(resetPolicy: ResetPolicy, unknownTopicPatience: Duration = .seconds(2)) {
    self.resetPolicy = resetPolicy
    self.unknownTopicPatience = unknownTopicPatience
  }

  /// All partitions, in order.
  var partitions: [TopicPartition] { entries.keys.sorted() }

  /// The partitions that wait, in order. Usually they are few, and sorting thousands takes milliseconds.
  private var waiting: [TopicPartition] {
    entries.compactMap { if case .waits = $1.reading { $0 } else { nil } }.sorted()
  }

  /// True if all partitions of the stream have ended, or there is no such stream.
  func isDrained(_ id: StreamID) -> Bool { streams[id]?.partitions.isEmpty ?? true }

  /// True if there are partitions and all of them have ended.
  var isFinished: Bool { !entries.isEmpty && entries.values.allSatisfy { $0.reading == .ended } }

  // MARK: Events

  /// Adds partitions, or changes the position of those already being read.
  mutating func assign(_ starts: [Start]) {
    for start in starts {
      if entries[start.partition] != nil { unassign([start.partition]) }
      entries[start.partition] = Entry(position: start.position, leaderEpoch: start.leaderEpoch, epochs: start.epochs)
    }
  }

  /// Removes partitions.
  mutating func unassign(_ partitions: [TopicPartition]) {
    for partition in partitions {
      guard let entry = entries.removeValue(forKey: partition) else { continue }
      guard case .read(let id) = entry.reading else { continue }
      streams[id]!.partitions.remove(partition)
      close(id)
    }
  }

  /// True if the partition is read on this stream.
  func reads(_ partition: TopicPartition, on id: StreamID) -> Bool { entries[partition]?.reading == .read(id) }

  /// Records have arrived for a partition that has left the stream. The broker would keep sending them.
  mutating func strayed(_ partition: TopicPartition, on id: StreamID) {
    if entries[partition]?.reading != .ended { close(id) }
  }

  /// Where to stop reading up to the end. A stream that is opened later would go further.
  mutating func end(of partition: TopicPartition, highWatermark: Int64) -> Int64 {
    let end = entries[partition]?.end ?? highWatermark
    entries[partition]?.end = end
    return end
  }

  /// Records have arrived.
  mutating func received(
    _ partition: TopicPartition, on id: StreamID, nextOffset: Int64, leaderEpoch: Int32? = nil,
    epochs: [NewswireV1.EpochStart] = [], isEnd: Bool
  ) {
    guard reads(partition, on: id) else { return }
    entries[partition]!.position = .offset(nextOffset)
    // A new leader that vouches for nothing yet leaves the position in the epoch that it had.
    if let leaderEpoch { entries[partition]!.leaderEpoch = leaderEpoch }
    if !epochs.isEmpty { entries[partition]!.epochs = epochs }
    entries[partition]!.failures = 0
    entries[partition]!.unknownSince = nil
    if isEnd {
      entries[partition]!.reading = .ended
      streams[id]!.partitions.remove(partition)
    }
  }

  /// A partition cannot be read on this stream, which continues for the others.
  mutating func partitionFailed(
    _ partition: TopicPartition, on id: StreamID, error: NewswireError, now: Instant,
    using generator: inout some RandomNumberGenerator
  ) {
    guard reads(partition, on: id), let leader = streams[id]?.leader else { return }
    streams[id]!.partitions.remove(partition)
    if streams[id]!.partitions.isEmpty { close(id) }
    fail(partition, at: leader, error, now, using: &generator)
  }

  /// A stream has ended, with an error or because the broker had nothing more to send.
  mutating func streamEnded(
    _ id: StreamID, error: NewswireError?, now: Instant, using generator: inout some RandomNumberGenerator
  ) {
    guard let stream = streams.removeValue(forKey: id) else { return }
    let reason =
      error ?? NewswireError(.unavailable, "broker \(stream.leader) ended the stream", isRetriable: true)
    for partition in stream.partitions.sorted() { fail(partition, at: stream.leader, reason, now, using: &generator) }
  }

  /// The topic has been deleted or never existed. Fails those of its partitions that have waited long enough.
  mutating func topicDeleted(_ topic: String, now: Instant) {
    for partition in waiting where partition.topic == topic && isUnknownForGood(partition, now) {
      entries[partition]!.reading = .ended
      pendingEffects.append(.failed(partition, NewswireError(.unknownTopic, "topic \(topic) no longer exists")))
    }
  }

  /// Reads a partition again that has failed.
  mutating func retry(_ partition: TopicPartition, at time: Instant) {
    if entries[partition]?.reading == .ended { entries[partition]!.reading = .waits(until: time) }
  }

  /// The topic has been replaced by another one with the same name and `partitionCount` partitions. Restarts them from
  /// their beginning and returns those that no longer exist.
  mutating func topicReplaced(_ topic: String, partitionCount: Int) -> [TopicPartition] {
    let all = partitions.filter { $0.topic == topic }
    let there = all.filter { Int($0.partition) < partitionCount }
    assign(there.map { Start(partition: $0, position: .beginning) })
    return all.filter { Int($0.partition) >= partitionCount }
  }

  /// True if records of the topic have been read.
  func hasRead(_ topic: String) -> Bool { entries.contains { $0.key.topic == topic && $0.value.leaderEpoch != nil } }

  /// For how long nodes have said that the partition does not exist.
  func timeUnknown(_ partition: TopicPartition, at now: Instant) -> Duration {
    now - (entries[partition]?.unknownSince ?? now)
  }

  private mutating func isUnknownForGood(_ partition: TopicPartition, _ now: Instant) -> Bool {
    let since = entries[partition]!.unknownSince ?? now
    entries[partition]!.unknownSince = since
    return now - since >= unknownTopicPatience
  }

  // MARK: Decisions

  /// The actions to take now, given the known leaders.
  mutating func plan(now: Instant, leaderOf: (TopicPartition) -> Int32?) -> [Effect] {
    followLeaders(leaderOf)
    var effects = pendingEffects
    pendingEffects = []
    var byLeader: [Int32: [TopicPartition]] = [:]
    var wake: Instant?
    for partition in waiting {
      guard case .waits(let until) = entries[partition]!.reading else { continue }
      if let until, until > now {
        wake = min(wake ?? until, until)
      } else if let leader = leaderOf(partition) {
        byLeader[leader, default: []].append(partition)
      } else {
        stale.insert(partition.topic)
        let again = now + pause.longest
        entries[partition]!.reading = .waits(until: again)
        entries[partition]!.failedAt = nil
        wake = min(wake ?? again, again)
      }
    }
    effects += stale.sorted().map { .refresh(topic: $0) }
    stale = []
    for (leader, partitions) in byLeader.sorted(by: { $0.key < $1.key }) {
      effects += open(partitions, at: leader)
    }
    if let wake { effects.append(.wake(wake)) }
    return effects
  }

  /// Metadata has changed: ends the pauses of partitions that have a leader now, or another one than has failed them.
  mutating func leadersChanged(leaderOf: (TopicPartition) -> Int32?) {
    for partition in waiting {
      guard let leader = leaderOf(partition) else {
        entries[partition]!.failedAt = nil
        continue
      }
      if leader != entries[partition]!.failedAt { entries[partition]!.reading = .waits(until: nil) }
    }
  }

  /// Closes all streams.
  mutating func close() -> [Effect] {
    defer {
      streams = [:]
      entries = [:]
    }
    return streams.keys.sorted().map { .cancel($0) }
  }

  /// Removes partitions from streams to brokers that no longer lead them.
  private mutating func followLeaders(_ leaderOf: (TopicPartition) -> Int32?) {
    for (id, stream) in streams.sorted(by: { $0.key < $1.key }) {
      let moved = stream.partitions.filter { leaderOf($0) ?? stream.leader != stream.leader }
      guard !moved.isEmpty else { continue }
      for partition in moved { entries[partition]!.reading = .waits(until: nil) }
      streams[id]!.partitions.subtract(moved)
      if isDrained(id) { close(id) }
    }
  }

  private mutating func open(_ fresh: [TopicPartition], at leader: Int32) -> [Effect] {
    var effects: [Effect] = []
    var all = fresh
    let existing = streams.filter { $0.value.leader == leader }.keys.sorted()
    if existing.count >= Self.streamsPerLeaderMax {
      for id in existing {
        effects.append(.cancel(id))
        all += streams.removeValue(forKey: id)!.partitions
      }
      all.sort()
    }
    nextStream += 1
    streams[nextStream] = Stream(leader: leader, partitions: Set(all))
    for partition in all { entries[partition]!.reading = .read(nextStream) }
    let starts = all.map { partition in
      let entry = entries[partition]!
      return Start(partition: partition, position: entry.position, leaderEpoch: entry.leaderEpoch, epochs: entry.epochs)
    }
    return effects + [.open(nextStream, leader: leader, starts)]
  }

  /// Closes a stream. Its remaining partitions wait for another one.
  private mutating func close(_ id: StreamID) {
    guard let stream = streams.removeValue(forKey: id) else { return }
    for partition in stream.partitions { entries[partition]!.reading = .waits(until: nil) }
    pendingEffects.append(.cancel(id))
  }

  /// An unclean election has lost records that were read, from `end` on. Others have their offsets now.
  private mutating func diverged(_ partition: TopicPartition, at end: Int64) {
    entries[partition] = Entry(position: .offset(end))
    guard resetPolicy == .fail else { return pendingEffects.append(.cut(partition, at: end)) }
    // Without a cut, a group's offset stays where it is, and its next member fails too.
    entries[partition]!.reading = .ended
    let message =
      "partition \(partition) has lost records that were read, and has others from offset \(end) on: read from there"
    pendingEffects.append(
      .failed(partition, NewswireError(.offsetOutOfRange, message, metadata: ["end_offset": "\(end)"])))
  }

  /// A reader that fell behind deleted records continues at the first one left. One beyond the end has missed nothing.
  private mutating func reset(_ partition: TopicPartition, after error: NewswireError) {
    let isLate = entries[partition]!.position.isBeforeLog(by: error)
    let begins = resetPolicy == .earliest || isLate
    entries[partition]!.position = begins ? .beginning : .end
    entries[partition]!.leaderEpoch = nil
    entries[partition]!.epochs = []
    if !isLate, let end = error.metadata[begins ? "log_start_offset" : "log_end_offset"].flatMap({ Int64($0) }) {
      pendingEffects.append(.cut(partition, at: end))
    }
  }

  private mutating func fail(
    _ partition: TopicPartition, at broker: Int32, _ error: NewswireError, _ now: Instant,
    using generator: inout some RandomNumberGenerator
  ) {
    entries[partition]!.failures += 1
    entries[partition]!.failedAt = broker
    let jitter = jitter ?? RetryBackoff.jitter(using: &generator)
    self.jitter = jitter
    let delay = pause.delay(attempt: entries[partition]!.failures, jitter: jitter)
    if error.reason == .fencedLeaderEpoch, let end = error.metadata["end_offset"].flatMap({ Int64($0) }) {
      diverged(partition, at: end)
    } else if error.reason == .offsetOutOfRange, resetPolicy != .fail {
      reset(partition, after: error)
      entries[partition]!.reading = .waits(until: now + delay)
    } else if error.reason == .dataCorrupt, entries[partition]!.failures > Self.corruptMax {
      entries[partition]!.reading = .ended
      pendingEffects.append(.failed(partition, error))
    } else if error.suggestsStaleMetadata ? !isUnknownForGood(partition, now) : error.isWorthRetrying {
      entries[partition]!.reading = .waits(until: now + delay)
      if error.concernsLeadership { stale.insert(partition.topic) }
    } else {
      entries[partition]!.reading = .ended
      pendingEffects.append(.failed(partition, error))
    }
  }
}

extension StartPosition {
  /// True if the refusal says that it lies before the log's first record. For an end, only the broker knows the offset.
  fileprivate func isBeforeLog(by error: NewswireError) -> Bool {
    let offset = if case .offset(let offset) = self { offset } else { error.metadata["offset"].flatMap { Int64($0) } }
    guard let offset, let logStart = error.metadata["log_start_offset"].flatMap({ Int64($0) }) else { return false }
    return offset < logStart
  }
}
