internal import Bytes
internal import Model
internal import RecordBatch

/// Collects records into batches and decides when each partition has something to send.
///
/// A pure value: records go in, and runs of batches come out when they are full, old enough or flushed. The caller
/// supplies the time and the memory.
struct RecordAccumulator {
  /// Limits on sizes and waiting time.
  struct Limits: Hashable, Sendable {
    /// The target size of a batch in bytes, including its header. A larger record gets its own batch.
    var batchBytes = 128 << 10
    /// The maximum size of a request in bytes. A single larger batch is still sent.
    var requestBytes = 1 << 20
    /// The most that a partition gets of records without a key in one turn, if that is more than a batch.
    var stickyBytes = 512 << 10
    /// The maximum size of a record in bytes.
    var recordBytesMax = 1 << 20
    /// How long a batch waits for more records.
    var linger: Duration = .milliseconds(5)
    /// How much younger than its first batch the others of a request may be. They are all given up when its time is over.
    var requestSpan: Duration = .seconds(12)
    /// True if batches are compressed before they are sent.
    var isCompressed = false

    var chunkBytesMax: Int { max(batchBytes, requestBytes) }
  }

  /// The result of adding a record.
  enum Outcome: Equatable {
    /// The record was added and is number `number` in its partition. If `wakesSender` is true, call `collect` soon.
    case appended(slot: Slot, number: Int64, wakesSender: Bool)
    /// The buffer pool is exhausted. `wakesSender` as above.
    case full(wakesSender: Bool)
    /// The topic's partitions are not known yet.
    case unknownTopic
    /// The topic has only `count` partitions.
    case partitionOutOfRange(count: Int)
    /// The encoded record would take `bytes`, more than the limit.
    case tooLarge(bytes: Int)
  }

  /// The partitions that are ready to send, and when to check again.
  struct Collected: Equatable {
    /// Partitions that have become ready since the last call, in that order.
    var ready = SmallArray<Slot>.none
    /// When the next open batch will have lingered long enough; nil if there is none.
    var next: Instant?
  }

  private struct Topic {
    var id: TopicID
    /// At least one slot per partition; more if an earlier topic with this name had more partitions.
    var slots: [Slot] = []
    var partitionCount = 0
    var sticky = StickyPartitioner()
    /// The limits for its batches, which its brokers may have lowered.
    var limits: Limits
  }

  /// The memory in use, whatever it holds, counts as the backlog. It has room for so many turns of records without a key,
  /// which keeps all brokers busy.
  private static let turnsInBacklogMin = 64

  let limits: Limits
  private let pool: BufferPool
  private var topics: [Topic] = []
  private var topicsByName: [String: Int] = [:]
  /// The latest topic, with the caller's own string: comparing a string with itself takes no time.
  private var latestTopic: (name: String, index: Int)?
  private(set) var queues: [PartitionQueue] = []
  /// The number of records accepted so far.
  private var recordsCount: Int64 = 0
  private var ready = SmallArray<Slot>.none
  private var lingering = Queue<(slot: Slot, firstNumber: Int64, openedAt: Instant)>()
  /// True from when the sender is woken until it calls `collect`.
  private var isSenderAwake = false
  /// True if a record has been refused for lack of memory since open batches were last sealed for that reason.
  private var hasRefused = false

  init(limits: Limits, pool: BufferPool) {
    self.limits = limits
    self.pool = pool
  }

  // MARK: Topics

  /// The number of partitions of topic `name`; nil if the topic is unknown.
  func partitionCount(of name: String) -> Int? { topicsByName[name].map { topics[$0].partitionCount } }

  /// Updates a topic's number of partitions and which of them have a leader. The number never decreases, unless the
  /// topic has been deleted and created again.
  mutating func update(topic name: String, _ id: TopicID, partitionCount: Int, available: [Int32]) {
    let index = topicsByName[name] ?? topics.count
    if index == topics.count {
      topics.append(Topic(id: id, limits: limits))
      topicsByName[name] = index
    }
    if topics[index].id != id {
      topics[index].id = id
      topics[index].partitionCount = 0
      topics[index].limits = limits
    }
    topics[index].partitionCount = max(topics[index].partitionCount, partitionCount)
    while topics[index].slots.count < partitionCount {
      topics[index].slots.append(queues.count)
      queues.append(PartitionQueue(topic: name, partition: Int32(topics[index].slots.count - 1)))
    }
    let all = Array(0..<Int32(topics[index].partitionCount))
    topics[index].sticky.update(available: available.isEmpty ? all : available)
  }

  /// The slots of the topic's partitions, in ascending order.
  func slots(of topic: String) -> [Slot] { topicsByName[topic].map { topics[$0].slots } ?? [] }

  /// Takes no records for a deleted topic until its next `update`, which may bring another number of partitions.
  mutating func forgetPartitions(of name: String) {
    if let index = topicsByName[name] { topics[index].partitionCount = 0 }
  }

  /// Makes the topic's future batches at most this large, because its brokers refuse larger ones.
  mutating func limitBatches(of name: String, to bytes: Int) {
    guard let index = topicsByName[name] else { return }
    topics[index].limits.batchBytes = min(limits.batchBytes, max(bytes, 1 << 10))
  }

  // MARK: Records

  /// Adds a record to the given partition or, without one, to the partition chosen by the key or the sticky
  /// partitioner.
  mutating func append(
    topic: String, partition: Int32?, key: UnsafeRawBufferPointer?, value: UnsafeRawBufferPointer?,
    headers: [RecordHeader] = [], timestamp: Timestamp, now: () -> Instant,
    using generator: inout some RandomNumberGenerator
  ) -> Outcome {
    guard let index = index(of: topic) else { return .unknownTopic }
    let sizeMax = RecordBatchBuilder.sizeMax(keyBytes: key?.count ?? 0, valueBytes: value?.count ?? 0, headers: headers)
    guard sizeMax <= min(limits.recordBytesMax, pool.bytesMax / 2) else { return .tooLarge(bytes: sizeMax) }
    let count = topics[index].partitionCount
    guard let chosen = choose(partition, key, sizeMax, topic: index, using: &generator), Int(chosen) < count,
      chosen >= 0
    else { return count == 0 ? .unknownTopic : .partitionOutOfRange(count: count) }

    let slot = topics[index].slots[Int(chosen)]
    var number: Int64 = 0
    let appended = queues[slot].append(
      key: key, value: value, headers: headers, timestamp: timestamp, ordinal: recordsCount, sizeMax: sizeMax,
      limits: topics[index].limits, pool: pool, now: now, number: &number)
    if appended != .noMemory { recordsCount += 1 }
    let hasEndedTurn = endTurn(topic: index)
    switch appended {
    case .added:
      return .appended(slot: slot, number: number, wakesSender: hasEndedTurn && wake())
    case .opened, .addedAndSealed:
      let isNews = listenTo(slot, isReady: appended == .addedAndSealed || limits.linger == .zero)
      return .appended(slot: slot, number: number, wakesSender: (isNews || hasEndedTurn) && wake())
    case .noMemory:
      if partition == nil, key == nil { topics[index].sticky.giveBack(bytes: Self.usualBytes(sizeMax)) }
      if queues[slot].isReady { list(slot) }
      hasRefused = true
      return .full(wakesSender: wake())
    }
  }

  private mutating func index(of topic: String) -> Int? {
    if let latestTopic, latestTopic.name == topic { return latestTopic.index }
    guard let index = topicsByName[topic] else { return nil }
    latestTopic = (topic, index)
    return index
  }

  private mutating func choose(
    _ partition: Int32?, _ key: UnsafeRawBufferPointer?, _ sizeMax: Int, topic: Int,
    using generator: inout some RandomNumberGenerator
  ) -> Int32? {
    if let partition { return partition }
    let count = topics[topic].partitionCount
    if let key, count > 0 { return Model.partition(forKey: key, partitionCount: Int32(count)).rawValue }
    return topics[topic].sticky.partition(
      forBytes: Self.usualBytes(sizeMax),
      batchBytes: topics[topic].limits.batchBytes - RecordBatchHeader.byteCount,
      turnBytes: min(limits.stickyBytes, pool.outstandingBytes / Self.turnsInBacklogMin), using: &generator)
  }

  /// What a record of at most `sizeMax` bytes is likely to take.
  private static func usualBytes(_ sizeMax: Int) -> Int { sizeMax - RecordBatchBuilder.usualSlackBytes }

  /// Lets the batch go that the sticky partitioner has filled, if there is one: the record that would have sealed it went
  /// to another partition. Returns true if that is news to the sender.
  private mutating func endTurn(topic: Int) -> Bool {
    guard let partition = topics[topic].sticky.finished else { return false }
    topics[topic].sticky.finished = nil
    let slot = topics[topic].slots[Int(partition)]
    guard queues[slot].open != nil else { return false }
    defer { openBecameDue(slot) }
    return !queues[slot].isListed
  }

  /// Tracks a batch that was opened or sealed. Returns true if that is news to the sender.
  private mutating func listenTo(_ slot: Slot, isReady: Bool) -> Bool {
    var news = false
    if limits.linger == .zero {
      queues[slot].openBecameDue()
    } else if let open = queues[slot].open {
      news = lingering.isEmpty
      lingering.append((slot, open.firstNumber, open.openedAt))
    }
    if isReady, !queues[slot].isListed {
      list(slot)
      news = true
    }
    return news
  }

  private mutating func list(_ slot: Slot) {
    guard !queues[slot].isListed else { return }
    queues[slot].isListed = true
    ready.append(slot)
  }

  private mutating func wake() -> Bool {
    defer { isSenderAwake = true }
    return !isSenderAwake
  }

  // MARK: Sending

  /// Returns the partitions that are ready to send, including those whose open batch has lingered long enough.
  ///
  /// With `isFlushing`, open batches are ready immediately. They are too when a record has been refused for lack of
  /// memory, the sender `isIdle` and nothing else is ready: then the open batches hold all the memory, and only sending
  /// them frees it.
  mutating func collect(now: Instant, isFlushing: Bool = false, isIdle: Bool = false) -> Collected {
    isSenderAwake = false
    let areAllDue = isFlushing || hasRefused && isIdle && ready.isEmpty
    if areAllDue { hasRefused = false }
    while let oldest = lingering.first {
      if queues[oldest.slot].open?.firstNumber == oldest.firstNumber {
        guard areAllDue || oldest.openedAt + limits.linger <= now else { break }
        openBecameDue(oldest.slot)
      }
      _ = lingering.popFirst()
    }
    defer { ready = .none }
    return Collected(ready: ready, next: lingering.first.map { $0.openedAt + limits.linger })
  }

  private mutating func openBecameDue(_ slot: Slot) {
    queues[slot].openBecameDue()
    list(slot)
  }

  /// Seals batches that have long been waiting to be taken. Their records are all given up together with the oldest.
  mutating func sealOldBatches(now: Instant) {
    for slot in queues.indices { queues[slot].sealIfDue(olderThan: limits.requestSpan, now: now) }
  }

  /// Takes the next batches of a ready partition; nil if nothing is left.
  mutating func take(_ slot: Slot) -> ProduceRun? {
    let run = queues[slot].take(slot: slot, limits: limits)
    queues[slot].isListed = queues[slot].isReady
    return run
  }

  /// True if there is something to take.
  func isReady(_ slot: Slot) -> Bool { queues[slot].isReady }
}
