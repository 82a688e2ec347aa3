internal import Bytes
internal import Messages
internal import Model
internal import RecordBatch
internal import Runtime
internal import Transport

/// Reads partitions into a queue: opens the streams that the plan calls for, and follows leader changes.
///
/// Belongs to the client's loop.
final class ConsumeSession {
  /// How many times in a row a partition may arrive damaged before the reader gets an error.
  private static let wrongMax = 10
  private static let replicaAvoidance = Duration.seconds(30)
  /// How long to wait before reading a partition again that a broker does not know.
  private static let missingPause = Duration.seconds(1)
  /// For how long, if only the metadata says that it exists. A leader that is cut off has been replaced by then.
  private static let missingMax = Duration.seconds(30)
  /// How long to wait before planning, because thousands of partitions may fail or end together.
  private static let planDelay = Duration.milliseconds(1)

  private let bound: LoopBound<ClusterLink>
  private let loop: EventLoop
  private let queue: RecordQueue
  private let options: ConsumerOptions
  private let rack: String
  private let untilEnd: Bool
  private let outlivesTopics: Bool
  private var plan: FetchPlan
  private var streams: [FetchPlan.StreamID: ConsumeStream] = [:]
  private var progress: [TopicPartition: PartitionProgress] = [:]
  /// The topics to which the positions belong, to detect a new topic with the same name.
  private var topicIDs: [String: TopicID] = [:]
  /// Topics whose partitions are all read, with the number of partitions being read.
  private var whole: [String: Int] = [:]
  private var wakeTimer: (at: Instant, timer: LoopTimer)?
  private var listener: Int?
  private var closer: Int?
  /// True if the metadata has changed since the last plan.
  private var haveLeadersChanged = false
  private var isClosed = false
  private var isHeld = false
  /// The stream that was last allowed to go on.
  private var latestResumed: FetchPlan.StreamID = 0
  private var random = SystemRandom()
  /// Partitions to read only from their leader until the given time, because a nearby replica failed.
  private var leadersOnly: [TopicPartition: Instant] = [:]
  /// Partitions whose data arrived damaged, and how many times in a row. The broker is asked to verify them before
  /// sending, so that it detects the damage itself.
  private var wrong: [TopicPartition: Int] = [:]

  init(
    link: LoopBound<ClusterLink>, queue: RecordQueue, options: ConsumerOptions, configuration: ClientConfiguration,
    untilEnd: Bool, outlivesTopics: Bool = false
  ) {
    bound = link
    loop = link.loop
    self.queue = queue
    self.options = options
    rack = configuration.rack
    self.untilEnd = untilEnd
    self.outlivesTopics = outlivesTopics
    plan = FetchPlan(
      resetPolicy: options.onOffsetOutOfRange, unknownTopicPatience: configuration.unknownTopicPatience)
  }

  private var link: ClusterLink { bound.value }

  /// Starts reading more partitions.
  func assign(_ starts: [FetchPlan.Start], progress: [TopicPartition: PartitionProgress] = [:]) {
    guard !isClosed else { return }
    if listener == nil {
      listener = link.listen { [weak self] change in self?.metadataChanged(change) }
      closer = link.addCloser { [weak self] in
        self?.queue.finish(NewswireError.closed("the client"))
        self?.close()
      }
    }
    self.progress.merge(progress) { $1 }
    for start in starts {
      progress[start.partition]?.noteStart(start)
      let topic = start.partition.topic
      if let id = link.cache.topics[topic]?.id { topicIDs[topic] = id }
    }
    plan.assign(starts)
    carryOn()
  }

  /// Also reads the topic's partitions from number `partitionCount` on, both existing and future ones, from their
  /// beginning.
  func follow(_ topic: String, partitionCount: Int) {
    whole[topic] = partitionCount
    readNewPartitions(of: topic)
  }

  private func readNewPartitions(of topic: String) {
    guard let read = whole[topic], let count = link.cache.topics[topic]?.partitions.count, count > read else { return }
    whole[topic] = count
    assign((read..<count).map { .init(partition: TopicPartition(topic, Int32($0)), position: .beginning) })
  }

  /// Stops reading partitions. Batches already received stay in the queue.
  func unassign(_ partitions: [TopicPartition]) {
    for partition in partitions { progress[partition] = nil }
    plan.unassign(partitions)
    carryOn()
  }

  func close() {
    guard !isClosed else { return }
    isClosed = true
    if let listener { link.unlisten(listener) }
    if let closer { link.removeCloser(closer) }
    wakeTimer?.timer.cancel()
    perform(plan.close())
    queue.finish()
  }

  /// The queue has room again: lets the brokers continue sending.
  func resume() {
    guard isHeld else { return }
    isHeld = false
    // What has arrived meanwhile may fill the queue again at once. The next time, the others come first.
    let ids = streams.keys.sorted()
    let next = ids.firstIndex { $0 > latestResumed } ?? 0
    for id in ids[next...] + ids[..<next] {
      guard !isHeld else { return }
      latestResumed = id
      streams[id]?.call?.resumeReceiving()
    }
  }

  private func hold() {
    guard !isHeld else { return }
    isHeld = true
    for id in streams.keys.sorted() { streams[id]?.call?.pauseReceiving() }
  }

  /// The broker to read from: the leader, or a replica in the reader's rack.
  ///
  /// With `untilEnd`, always the leader, because only the leader knows the current end.
  private func source(of partition: TopicPartition) -> Int32? {
    let isFar = untilEnd || leadersOnly[partition] != nil
    return link.cache.reader(of: partition, rack: isFar ? "" : rack)
  }

  /// After a failed read, uses the leader for a while instead of a nearby replica.
  private func avoidReplicas(of partition: TopicPartition) {
    if !rack.isEmpty { leadersOnly[partition] = loop.now + Self.replicaAvoidance }
  }

  // MARK: The plan

  private func metadataChanged(_ change: MetadataCache.Change) {
    switch change {
    case .topic(let topic):
      noteReplacement(of: topic)
      haveLeadersChanged = true
      if !untilEnd { readNewPartitions(of: topic) }
    case .deleted(let topic): plan.topicDeleted(topic, now: loop.now)
    case .nodes: return
    }
    // A failover brings a change for each partition, and a plan looks at all of them.
    carryOnSoon()
  }

  /// If the topic has been replaced by another one with the same name, restarts it from its beginning.
  private func noteReplacement(of name: String) {
    // A group member waits until its group assigns the new topic.
    guard !outlivesTopics, let topic = link.cache.topics[name],
      topicIDs.updateValue(topic.id, forKey: name) ?? topic.id != topic.id
    else { return }
    if untilEnd, plan.hasRead(name) {
      return queue.finish(NewswireError(.unknownTopic, "topic \(name) was deleted before it had been read to its end"))
    }
    let missing = plan.topicReplaced(name, partitionCount: topic.partitions.count)
    if let read = whole[name] { whole[name] = min(read, topic.partitions.count) }
    guard let first = missing.first else { return readNewPartitions(of: name) }
    if whole[name] != nil { return unassign(missing) }
    queue.finish(
      NewswireError(
        .partitionOutOfRange,
        "topic \(name) was deleted and recreated without partition \(first.partition)"))
  }

  private func carryOn() {
    guard !isClosed else { return }
    leadersOnly = leadersOnly.filter { $0.value > loop.now }
    // Those that have failed together return together.
    if let first = leadersOnly.values.min() { wake(first + .seconds(1)) }
    if haveLeadersChanged { plan.leadersChanged { source(of: $0) } }
    haveLeadersChanged = false
    perform(plan.plan(now: loop.now) { source(of: $0) })
    if untilEnd, plan.isFinished { queue.finish() }
  }

  private func carryOnSoon() { wake(loop.now + Self.planDelay) }

  private func perform(_ effects: [FetchPlan.Effect]) {
    var refreshed: Set<String> = []
    for effect in effects {
      switch effect {
      case .open(let id, let leader, let starts): open(id, leader, starts)
      case .cancel(let id): streams.removeValue(forKey: id)?.call?.cancel()
      case .refresh(let topic): link.refresh(topic)
      case .wake(let at): wake(at)
      case .cut(let partition, let end):
        progress[partition]?.noteCut(at: end)
        options.onRewind?(partition, end)
      case .failed(let partition, let error):
        let isListed =
          link.cache.has(partition) && plan.timeUnknown(partition, at: loop.now) < Self.missingMax
        guard error.suggestsStaleMetadata, outlivesTopics || isListed else {
          queue.finish(error)
          continue
        }
        // The metadata, or a member's group, decides what exists. Until then, the broker may just be behind.
        if isListed, refreshed.insert(partition.topic).inserted { link.refresh(partition.topic) }
        let again = loop.now + Self.missingPause
        plan.retry(partition, at: again)
        wake(again)
      }
    }
  }

  private func wake(_ at: Instant) {
    if let running = wakeTimer {
      guard at < running.at else { return }
      running.timer.cancel()
    }
    let timer = loop.schedule(after: at - loop.now) { [weak self] in
      self?.wakeTimer = nil
      self?.carryOn()
    }
    wakeTimer = (at, timer)
  }

  private func open(_ id: FetchPlan.StreamID, _ leader: Int32, _ starts: [FetchPlan.Start]) {
    let route = link.route(to: leader)
    let call = CallOptions(metadata: route.isDirect ? CallMetadata.direct : Metadata())
    let stream = ConsumeStream(session: self, id: id, leader: leader, route: route, starts: starts)
    streams[id] = stream
    // Given the rack, a leader would redirect to the replica that is being avoided.
    let rack = starts.allSatisfy { link.cache.leader(of: $0.partition) == leader } ? "" : rack
    let request = NewswireV1.ConsumeRequest(
      partitions: starts.map { start in
        NewswireV1.ConsumePartition(
          topic: start.partition.topic, topicID: topicID(of: start.partition),
          partition: start.partition.partition, start: start.position.message, leaderEpoch: start.leaderEpoch,
          epochs: start.epochs)
      },
      form: .batches, untilEnd: untilEnd, maxBytes: Int32(clamping: options.answerBytes), rack: rack,
      checked: starts.contains { wrong[$0.partition] != nil })
    let opened: ConsumeStream.Call = route.channel.open(NewswireV1.Broker.consume, options: call, handler: stream)
    stream.call = opened
    opened.send(request)
    opened.finishSending()
    if isHeld { opened.pauseReceiving() }
    if !route.isDirect { watchDetour(id) }
  }

  /// Reports a stream through another broker for as long as one of its partitions has had no answer.
  private func watchDetour(_ id: FetchPlan.StreamID) {
    loop.schedule(after: ClusterLink.detourPatience) { [weak self] in
      guard let self, let stream = streams[id],
        let partition = stream.unanswered.first(where: { self.plan.reads($0, on: id) })
      else { return }
      if !isHeld { link.noteStuck(partition, around: stream.leader) }
      watchDetour(id)
    }
  }

  /// The topic that a group has assigned, or else the one that has the name now.
  private func topicID(of partition: TopicPartition) -> [UInt8] {
    if let assigned = progress[partition]?.topicID, !assigned.isEmpty { return assigned }
    return link.cache.topics[partition.topic]?.id.bytes ?? []
  }

  // MARK: What comes

  fileprivate func received(_ answer: NewswireV1.ConsumeResponse, on stream: ConsumeStream) {
    let partition = TopicPartition(answer.topic, answer.partition)
    guard plan.reads(partition, on: stream.id) else {
      guard answer.error == nil else { return }
      plan.strayed(partition, on: stream.id)
      return carryOnSoon()
    }
    if let detail = answer.error {
      let error = NewswireError(detail)
      link.learn(partition, from: error)
      link.willRetry(after: error)
      avoidReplicas(of: partition)
      plan.partitionFailed(partition, on: stream.id, error: error, now: loop.now, using: &random)
      return carryOnSoon()
    }
    let known = stream.positions[partition]
    if options.checksChecksums, let slice = answer.batches.slice,
      let finding = ReceivedBatches.fault(in: slice, from: known, until: answer.nextOffset)
    {
      return isWrong(partition, on: stream, finding)
    }
    let answer = untilEnd ? answer.ending(at: plan.end(of: partition, highWatermark: answer.highWatermark)) : answer
    plan.received(
      partition, on: stream.id, nextOffset: answer.nextOffset, leaderEpoch: answer.epochToResumeWith,
      epochs: answer.epochs, isEnd: answer.end)
    if !answer.epochs.isEmpty { progress[partition]?.noteWritten(in: answer.epochs) }
    if known == nil { noteStart(of: partition, answer, on: stream) }
    if !stream.unanswered.isEmpty, stream.unanswered.remove(partition) != nil {
      progress[partition]?.noteAnswer(in: answer.leaderEpoch)
    }
    stream.positions[partition] = answer.nextOffset
    if !wrong.isEmpty { wrong[partition] = nil }
    if let slice = answer.batches.slice, !slice.isEmpty {
      let batch = ConsumedBatch(
        partition: partition, firstOffset: known ?? max(answer.logStartOffset, answer.firstBatchOffset ?? 0),
        nextOffset: answer.nextOffset,
        highWatermark: answer.highWatermark,
        leaderEpoch: answer.leaderEpoch, timestampMin: known == nil ? stream.timestamps[partition] : nil, bytes: slice,
        progress: progress[partition])
      if queue.append(batch) { hold() }
    }
    if answer.end, plan.isDrained(stream.id) { carryOnSoon() }
  }

  /// Records the position of a reader that starts at the end as processed, so that the next reader continues there and
  /// misses nothing.
  private func noteStart(of partition: TopicPartition, _ answer: NewswireV1.ConsumeResponse, on stream: ConsumeStream) {
    guard let token = progress[partition], token.processed == nil, stream.fromEnd.contains(partition) else { return }
    token.advance(to: answer.firstBatchOffset ?? answer.nextOffset, leaderEpoch: answer.leaderEpoch)
  }

  /// Discards damaged data and reads the partition again.
  private func isWrong(_ partition: TopicPartition, on stream: ConsumeStream, _ finding: String) {
    let count = wrong[partition, default: 0] + 1
    wrong[partition] = count
    avoidReplicas(of: partition)
    let error = NewswireError(
      .corruptRecordBatch,
      "broker \(stream.leader) sent records of partition \(partition) that are damaged: \(finding)",
      isRetriable: count < Self.wrongMax)
    plan.partitionFailed(partition, on: stream.id, error: error, now: loop.now, using: &random)
    carryOnSoon()
  }

  fileprivate func ended(_ stream: ConsumeStream, _ status: Status) {
    guard streams.removeValue(forKey: stream.id) != nil else { return }
    let error = status.code == .ok ? nil : stream.route.explained(NewswireError(status.ofReading))
    if let error {
      link.willRetry(after: error)
      for partition in stream.starts { avoidReplicas(of: partition.partition) }
      if error.reason == .unavailable { link.noteUnreachable(stream.leader, through: stream.route.relay) }
      if stream.starts.count == 1 { link.learn(stream.starts[0].partition, from: error) }
    }
    plan.streamEnded(stream.id, error: error, now: loop.now, using: &random)
    carryOn()
  }
}

/// A stream of records from one broker.
final class ConsumeStream: ClientStreamHandler {
  typealias Call = ClientStreamCall<NewswireV1.ConsumeRequest, NewswireV1.ConsumeResponse>

  let id: FetchPlan.StreamID
  let leader: Int32
  let route: ClusterLink.Route
  let starts: [FetchPlan.Start]
  /// The next offset wanted from each partition.
  fileprivate var positions: [TopicPartition: Int64] = [:]
  /// The timestamp to start from, for partitions without a known offset.
  fileprivate var timestamps: [TopicPartition: Int64] = [:]
  /// The partitions that start at their end.
  fileprivate var fromEnd: Set<TopicPartition> = []
  /// The partitions of which nothing has arrived yet.
  fileprivate var unanswered: Set<TopicPartition>
  fileprivate var call: Call?
  private weak var session: ConsumeSession?

  init(
    session: ConsumeSession, id: FetchPlan.StreamID, leader: Int32, route: ClusterLink.Route, starts: [FetchPlan.Start]
  ) {
    self.session = session
    self.id = id
    self.leader = leader
    self.route = route
    self.starts = starts
    unanswered = Set(starts.map(\.partition))
    for start in starts {
      switch start.position {
      case .offset(let offset): positions[start.partition] = offset
      case .timestamp(let time): timestamps[start.partition] = time
      case .end: fromEnd.insert(start.partition)
      case .beginning: break
      }
    }
  }

  func onHeaders(_ metadata: Metadata) {}
  func onMessage(_ message: NewswireV1.ConsumeResponse) { session?.received(message, on: self) }
  func onWritable() {}

  func onClosed(_ status: Status) {
    session?.ended(self, status)
    call = nil
  }
}

extension NewswireV1.ConsumeResponse {
  /// The answer without the batches from `limit` on, and marked as the last one if it reaches there.
  fileprivate func ending(at limit: Int64) -> Self {
    var answer = self
    answer.end = end || nextOffset >= limit
    guard nextOffset > limit, let slice = batches.slice else { return answer }
    slice.withUnsafeBytes { bytes in
      var batches = RecordBatchSequence(bytes)
      while let batch = try? batches.next() {
        guard batch.header.baseOffset.rawValue >= limit else { continue }
        answer.batches = .bytes(slice[0..<batches.position - batch.bytes.count])
        answer.nextOffset = batch.header.baseOffset.rawValue
        return
      }
    }
    return answer
  }
}

extension StartPosition {
  var message: NewswireV1.ConsumePartition.OneOfStart {
    switch self {
    case .beginning: .beginning(true)
    case .end: .end(true)
    case .offset(let offset): .offset(offset)
    case .timestamp(let time): .timestampMs(time)
    }
  }
}

extension NewswireV1.ConsumeResponse {
  /// The offset at which the batches begin; nil if there are none.
  fileprivate var firstBatchOffset: Int64? {
    batches.slice.flatMap { $0.count < 8 ? nil : $0.withUnsafeBytes { $0.bigEndian(Int64.self, at: 0) } }
  }
}
