internal import Bytes
internal import Compression
internal import Messages
internal import Model
internal import RecordBatch
internal import Runtime
internal import Transport

/// Sends the accumulator's batches as the scheduler decides, and reports their outcomes.
///
/// Belongs to the client's loop.
final class ProduceSender {
  /// A request that has been taken but whose outcome has not been reported yet.
  final class Request {
    let run: ProduceRun
    let partition: TopicPartition
    /// The bytes of each of the run's batches.
    var batches: SmallArray<ByteSlice>
    /// Set if it was last sent through another broker, which may have tried several leaders.
    var detour: (since: Instant, around: Int32, relay: Int32?)?
    /// The outcome, kept until all earlier requests have been reported.
    var result: Result<RecordMetadata, NewswireError>?

    init(run: ProduceRun, partition: TopicPartition, batches: SmallArray<ByteSlice>) {
      self.run = run
      self.partition = partition
      self.batches = batches
    }

    var sizeInBytes: Int { batches.reduce(0) { $0 + $1.count } }
  }

  private static let sweepInterval: Duration = .seconds(1)
  /// How long memory is kept for the next burst.
  private static let trimPeriod: Duration = .seconds(5)
  /// Thousands of partitions may lack a leader, and must not be gone through for each answer about the others.
  private static let refreshPause: Duration = .milliseconds(50)
  /// How long a broker that has lost its leadership may take to answer an unnumbered request.
  private static let farewell: Duration = .seconds(1)
  /// How much longer than the broker the client waits, so that the broker's more precise error arrives first.
  private static let answerPatience: Duration = .seconds(2)
  /// The number of batches that a leader remembers per producer.
  private static let windowMax = 5

  let bound: LoopBound<ClusterLink>
  let loop: EventLoop
  let shared: ProducerShared
  let options: ProducerOptions
  let compressor: Compressor
  var scheduler: ProduceScheduler
  var requests: [ProduceWindow.Number: Request] = [:]
  private(set) var partitions = SlotTable<TopicPartition>()
  /// The leaders looked up since the metadata last changed.
  private var leaders = (version: 0, known: SlotTable<Int32?>())
  private let directCall: CallOptions
  private let passedCall: CallOptions
  /// The sequence numbering of each partition.
  var numbers = SlotTable<ProducerSequence>()
  /// The end of each partition's acknowledged records.
  var acknowledged = SlotTable<AcknowledgedEnd>()
  /// Partitions to renumber once it is known whether records have been lost.
  var doubts: [Slot: LossDoubt] = [:]
  /// Partitions to renumber as soon as there is a new producer ID.
  var wantsID: Set<Slot> = []
  /// Nil if records are not numbered.
  private(set) var identity: ProducerIdentity?
  private var lingerTimer: (at: Instant, timer: LoopTimer)?
  private var sweepTimer: LoopTimer?
  private var refreshTimer: LoopTimer?
  private var nextRefresh = Instant(0)
  private var isTrimScheduled = false
  private var streams: [AsyncStream<Acknowledged>.Continuation] = []
  private var listener: Int?
  private var closer: Int?
  private var idleActions: [() -> Void] = []
  /// A reference to itself, which keeps the sender alive until everything is written after the producer has been
  /// released. All other references are weak.
  private var untilIdle: ProduceSender?
  /// Why nothing more is sent: records have been given up, and `afterFailure` is `stop`.
  private(set) var failure: NewswireError?
  var random = SystemRandom()
  private(set) var isStopped = false

  init(link: LoopBound<ClusterLink>, loop: EventLoop, shared: ProducerShared, options: ProducerOptions) {
    bound = link
    self.loop = loop
    self.shared = shared
    self.options = options
    passedCall = CallOptions(timeout: options.requestTimeout + Self.answerPatience)
    directCall = CallOptions(timeout: passedCall.timeout, metadata: CallMetadata.direct)
    let level = options.compressionLevel
    compressor = { (codec, bytes) throws(RecordBatchError) in try compressRecords(codec, bytes, level: level) }
    scheduler = ProduceScheduler(
      requestsMax: max(options.requestsInFlight, 1), bytesMax: options.bytesInFlight,
      windowMax: options.numbersRecords ? Self.windowMax : 1, retry: options.retryRules)
    if options.numbersRecords {
      identity = ProducerIdentity(link: link, loop: loop) { [weak self] in self?.identified() }
    }
  }

  var link: ClusterLink { bound.value }

  // MARK: Life

  func start() {
    listener = link.listen { [weak self] change in self?.metadataChanged(change) }
    closer = link.addCloser { [weak self] in self?.failEverything() }
  }

  /// Stops listening for changes and ends the acknowledgement streams. Nothing may be in flight.
  func stop() {
    guard !isStopped else { return }
    isStopped = true
    if let listener { link.unlisten(listener) }
    if let closer { link.removeCloser(closer) }
    sweepTimer?.cancel()
    refreshTimer?.cancel()
    lingerTimer?.timer.cancel()
    for stream in streams { stream.finish() }
    streams = []
    untilIdle = nil
  }

  func listen(_ stream: AsyncStream<Acknowledged>.Continuation) {
    if isStopped { stream.finish() } else { streams.append(stream) }
  }

  /// Reports an outcome to all listeners.
  func tell(_ acknowledged: @autoclosure () -> Acknowledged) {
    guard options.onAcknowledgement != nil || !streams.isEmpty else { return }
    let told = acknowledged()
    options.onAcknowledgement?(told)
    for stream in streams { stream.yield(told) }
  }

  /// Closes the producer, and once everything is written, stops the sender and calls `action`.
  func whenIdle(_ action: @escaping () -> Void) {
    shared.close()
    idleActions.append(action)
    if !isStopped { untilIdle = self }
    pump()
  }

  private func failEverything() {
    failRest(.closed("the client")) { _ in true }
    stop()
  }

  /// After records have been given up, gives up those not sent yet too, if `afterFailure` is `stop`.
  func stopAfter(_ error: NewswireError) {
    guard options.afterFailure == .stop, failure == nil else { return }
    failure = error
    shared.close(
      with: NewswireError(.closed, "the producer has stopped, because records have failed: \(error.message)"))
    loop.schedule(after: .zero) { [weak self] in
      guard let self, !self.isStopped else { return }
      self.failRest(error) { $0 == .due || $0 == .misplaced }
      self.pump()
    }
  }

  /// Gives up all records that have not been taken, and all requests whose stage matches.
  private func failRest(_ error: NewswireError, where isToFail: (ProduceWindow.Stage) -> Bool) {
    shared.close()
    let pending = shared.collect(now: loop.now, isIdle: true).ready
    for slot in Set(pending).union(partitions.slots).sorted() {
      for request in scheduler.requests(of: slot) where isToFail(request.stage) { giveUp(slot, request.number, error) }
      failAllQueued(slot, error)
    }
  }

  // MARK: Metadata

  /// Handles the result of a topic lookup. Prefers the cached topic, which may have changed since without this sender
  /// being told.
  func learned(_ topic: MetadataCache.Topic) { updated(link.cache.topics[topic.name] ?? topic) }

  /// Looks up a topic for callers that do not wait.
  func lookUp(_ name: String) {
    link.resolve(name) { [weak self, shared] result in
      switch result {
      case .success(let topic):
        self?.learned(topic)
        shared.endLookUp(of: name, error: nil)
      case .failure(let error): shared.endLookUp(of: name, error: error)
      }
    }
  }

  /// Handles new partitions and leaders of a topic.
  func updated(_ topic: MetadataCache.Topic) {
    shared.update(topic, available: link.cache.led(topic.name))
    for slot in shared.slots(of: topic.name) where partitions[slot] != nil {
      guard let leader = leader(of: slot) else { continue }
      giveUpSoon(scheduler.stranded(slot, besides: leader))
      if failure == nil { scheduler.leaderChanged(slot, to: leader) }
    }
    pump()
  }

  /// Gives up on former leaders after a short wait. Otherwise, a broker that hangs would block the partition until the
  /// request times out.
  private func giveUpSoon(_ stranded: [(turn: ProduceScheduler.Turn, attempt: Int)]) {
    guard !stranded.isEmpty else { return }
    loop.schedule(after: Self.farewell) { [weak self] in
      guard let self, !isStopped else { return }
      for (turn, attempt) in stranded { lost(turn, attempt) }
    }
  }

  private func metadataChanged(_ change: MetadataCache.Change) {
    switch change {
    case .topic(let name):
      // Ignore topics that this producer does not write to.
      if let topic = link.cache.topics[name], shared.knows(name) { updated(topic) }
    case .deleted(let name): giveUp(topic: name)
    case .nodes: break
    }
  }

  func partition(of slot: Slot) -> TopicPartition {
    if let known = partitions[slot] { return known }
    let partition = shared.partition(of: slot)
    partitions[slot] = partition
    return partition
  }

  func leader(of slot: Slot) -> Int32? {
    let link = link
    if leaders.version != link.cache.version { leaders = (link.cache.version, SlotTable()) }
    if let known = leaders.known[slot] { return known }
    let leader = link.cache.leader(of: partition(of: slot))
    leaders.known[slot] = .some(leader)
    return leader
  }

  // MARK: Sending

  /// Sends whatever may be sent now.
  func pump() {
    guard !isStopped else { return }
    let isIdle = requests.isEmpty && !scheduler.hasLeaderless
    let collected = shared.collect(now: loop.now, isIdle: isIdle)
    for slot in collected.ready { scheduler.becameReady(slot, leader: leader(of: slot)) }
    scheduleLinger(collected.next)
    let canSend = failure == nil && isIdentified()
    if canSend {
      while failure == nil, let turn = scheduler.next(leaderOf: { leader(of: $0) }) { send(turn) }
    }
    refreshLeaderless()
    if canSend || failure != nil, requests.isEmpty, !scheduler.hasLeaderless, !hasRecordsInDoubt {
      finishIdleActions()
    } else if sweepTimer == nil {
      sweepTimer = loop.schedule(after: Self.sweepInterval) { [weak self] in
        self?.sweepTimer = nil
        self?.sweep()
      }
    }
  }

  /// Asks who leads the partitions that lack a leader: now, or when the pause since the last time is over.
  private func refreshLeaderless() {
    guard scheduler.hasLeaderless, refreshTimer == nil else { return }
    guard loop.now >= nextRefresh else {
      refreshTimer = loop.schedule(after: nextRefresh - loop.now) { [weak self] in
        self?.refreshTimer = nil
        self?.pump()
      }
      return
    }
    nextRefresh = loop.now + Self.refreshPause
    for topic in Set(scheduler.leaderless.map { partition(of: $0).topic }) { link.refresh(topic) }
  }

  /// True if records wait until it is known whether earlier ones have been lost.
  private var hasRecordsInDoubt: Bool { !doubts.isEmpty && doubts.keys.contains(where: shared.isReady) }

  /// True if there is a producer ID or none is needed.
  private func isIdentified() -> Bool {
    guard let identity, identity.id == nil else { return true }
    let waiting = partitions.slots.filter { shared.isReady($0) || !scheduler.requests(of: $0).isEmpty }
    guard !waiting.isEmpty else { return true }
    if let refusal = identity.refusal {
      identity.forgetRefusal()
      for slot in waiting { giveUp(slot, refusal, openedBefore: loop.now) }
      // Records added since then need an ID, too.
      return isIdentified()
    }
    identity.ask()
    return false
  }

  private func finishIdleActions() {
    guard !idleActions.isEmpty else { return }
    let actions = idleActions
    idleActions = []
    if let failure { failRest(failure) { _ in true } }
    stop()
    for action in actions { action() }
  }

  private func scheduleLinger(_ next: Instant?) {
    guard let next else { return }
    if let running = lingerTimer {
      guard next < running.at else { return }
      running.timer.cancel()
    }
    let timer = loop.schedule(after: next - loop.now) { [weak self] in
      self?.lingerTimer = nil
      self?.pump()
    }
    lingerTimer = (next, timer)
  }

  private func send(_ turn: ProduceScheduler.Turn) {
    if turn.isNew, let run = shared.take(turn.slot) {
      sendNew(run, turn)
    } else if let request = requests[turn.number] {
      send(request, turn)
    } else {
      scheduler.dropped(turn.slot, turn.number)
    }
  }

  private func sendNew(_ run: consuming ProduceRun, _ turn: ProduceScheduler.Turn) {
    let slot = turn.slot
    guard loop.now - run.openedAt < options.deliveryTimeout else { return expire(run, turn) }
    let producer = stamp(slot, run.recordsCount)
    let batches = run.finished(codec: options.codec, compressor: compressor, producer: producer)
    let request = Request(run: run, partition: partition(of: slot), batches: batches)
    scheduler.took(slot, turn.number, bytes: request.sizeInBytes)
    requests[turn.number] = request
    if !isTrimScheduled { trimLater() }
    goOn(slot)
    send(request, turn)
  }

  private func send(_ request: Request, _ turn: ProduceScheduler.Turn) {
    let left = request.run.openedAt + options.deliveryTimeout - loop.now
    let timeout = min(options.requestTimeout, max(left, .milliseconds(1)))
    let message = NewswireV1.ProduceRequest(
      topic: request.partition.topic, partition: request.partition.partition, acks: acks,
      timeout: .init(timeout), batches: Payload(request.batches))
    let route = link.route(to: turn.broker)
    request.detour = route.isDirect ? nil : (loop.now, turn.broker, route.relay)
    let attempt = scheduler.attempts(turn.slot, turn.number)
    if route.isDirect, options.repeatsSafely, SharedProduceStream.suits(message.batches),
      let stream = link.produceStream(to: turn.broker, on: route.channel)
    {
      return stream.send(message, timeout: timeout + Self.answerPatience) { self.answered(turn, attempt, $0) }
    }
    var call = route.isDirect ? directCall : passedCall
    if timeout < options.requestTimeout { call.timeout = timeout + Self.answerPatience }
    let me = LoopBound(self, on: loop)
    route.channel.unary(NewswireV1.Broker.produce, message, options: call) { result in
      me.value.answered(turn, attempt, result.map(\.message).mapError { route.explained(NewswireError($0)) })
    }
  }

  /// Trims the buffer pool until it is empty, also after `stop`.
  private func trimLater() {
    isTrimScheduled = true
    loop.schedule(after: Self.trimPeriod) { [weak self] in
      guard let self else { return }
      isTrimScheduled = false
      if shared.pool.trim() { trimLater() }
    }
  }

  private func stamp(_ slot: Slot, _ count: Int) -> ProducerStamp? {
    guard let id = identity?.id else { return nil }
    if numbers[slot] == nil { numbers[slot] = ProducerSequence(id) }
    return numbers[slot]?.number(count)
  }

  /// Tells the scheduler if the partition has more to send.
  func goOn(_ slot: Slot) {
    if shared.isReady(slot) {
      scheduler.becameReady(slot, leader: leader(of: slot))
    } else if scheduler.hasDue(slot) {
      scheduler.goOn(slot, leader: leader(of: slot))
    }
  }

  private var acks: NewswireV1.Acks {
    switch options.acks {
    case .none: .none
    case .leader: .leader
    case .all: .all
    }
  }
}
