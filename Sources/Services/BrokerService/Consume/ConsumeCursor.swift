internal import ClusterMetadata
internal import Messages
internal import Model
internal import Node
internal import Partition
internal import Runtime
internal import Transport

/// Reads partitions through cursors, one step at a time, and sends the results. Belongs to the call's loop.
protocol CursorOwner: AnyObject {
  /// The cursor may have something to read.
  func isReady(_ cursor: ConsumeCursor)
  /// The step begun by `read` has finished.
  func took(_ step: ReadStep, _ cursor: ConsumeCursor)
  /// The partition could not be opened.
  func fail(_ cursor: ConsumeCursor, _ refusal: Refusal)
  /// The relay that reads from the broker at the other end of `channel`.
  func relay(over channel: Channel, _ readOptions: ReadOptions) -> any ReadRelay
}

/// Reads one partition, keeps its position, and follows the leader. Belongs to the call's loop.
final class ConsumeCursor {
  /// The extra delay for each other retrying cursor, so that retries cannot take all of the loop's time.
  private static let retrySpacing = Duration.microseconds(20)
  /// How long to wait after a relayed read has failed for lack of memory.
  private static let memoryPause = Duration.milliseconds(500)
  /// How long to wait for a partition without a leader.
  private static let holdMax = Duration.seconds(30)

  let place: TopicPartition
  let topic: String
  private(set) var readOptions: ReadOptions
  /// The partition's index in the owner's list.
  let index: Int
  private let calls: BrokerCalls
  private let context: CallContext
  private weak var owner: (any CursorOwner)?
  private var start: ConsumeStart
  /// What is known about the records before `start`.
  private(set) var history: ReadHistory
  private var end: Offset?
  private var source: (any ConsumeSource)?
  /// Since when there has been no replica to read from.
  private var lostSince: Instant?
  private var hasAnswered = false
  private var hasRelayed = false
  private var isClosed = false
  /// Cancels a queued timestamp lookup.
  private var givenUp: Latch?
  /// Watches which replica should be read.
  private var watch: Int?
  /// True if the next step has to switch to another replica.
  private var isStale = false
  /// True after a step that found nothing, until the source wakes the cursor.
  private var isWaiting = false
  /// Made once, not for each step.
  private lazy var stepCompletion: (ReadStep) -> Void = { [weak self] in self?.done($0) }

  init(
    _ part: ConsumePlan.Part, _ readOptions: ReadOptions, _ calls: BrokerCalls, _ context: CallContext,
    index: Int, owner: any CursorOwner
  ) {
    self.index = index
    place = part.place
    topic = part.topic.description
    start = part.start
    history = part.history
    self.readOptions = readOptions
    self.calls = calls
    self.context = context
    self.owner = owner
  }

  /// The relay through which it reads; nil unless it reads from another broker.
  var relay: (any ReadRelay)? { (source as? RemoteSource)?.relay }

  /// Opens the replica to read from, and tells the owner when the cursor is ready.
  func open() {
    guard !isClosed else { return }
    let choice = choice(in: calls.lanes.here(context.loop).image)
    do throws(Refusal) {
      switch try calls.responsible(for: place, rack: readOptions.rack) {
      case .here: openHere(choice)
      case .elsewhere(_, let address, let refusal):
        guard CallRouting.mayForward(context) else { throw refusal }
        try checkEpoch()
        openElsewhere(calls.channels.channel(to: address, on: context.loop), choice)
      case .nobody(let refusal): throw refusal
      }
    } catch {
      failed(error)
    }
  }

  /// Reads from another broker while the metadata says so. A paused or cut-off broker would just stay silent.
  private func openElsewhere(_ channel: Channel, _ choice: Choice) {
    guard let relay = owner?.relay(over: channel, readOptions) else { return }
    // A slow caller would never get anything if all answers were dropped before each of its turns.
    let needsFirstAnswer = exchange(&hasRelayed, with: true) || start.needsEnd
    let remote = RemoteSource(
      place, at: start, after: history, bytesMax: readOptions.bytesMax, needsFirstAnswer: needsFirstAnswer,
      relay: relay,
      wake: { [weak self] in self?.wake() })
    source = remote
    watch(choice) { [weak self, weak remote] in
      self?.isStale = true
      remote?.close(Refusal(.leaderNotAvailable, "another broker leads now"))
    }
    owner?.isReady(self)
  }

  /// Checks the leader epoch known to the caller against the metadata. It is not passed on to the other broker.
  private func checkEpoch() throws(Refusal) {
    guard let known = readOptions.leaderKnownAs,
      let present = calls.lanes.here(context.loop).image.partition(place)?.leaderEpoch, present != known
    else { return }
    throw Refusal(
      known < present ? .fencedLeaderEpoch : .unknownLeaderEpoch,
      "\(topic)-\(place.partition) is in leader epoch \(present), not \(known)",
      metadata: ["leader_epoch": "\(present)"])
  }

  /// What the metadata says about the replica to read.
  private struct Choice: Equatable {
    let leaderEpoch: LeaderEpoch?
    /// A follower to read instead of the leader.
    let near: BrokerID?
  }

  private func choice(in image: MetadataImage) -> Choice {
    let state = image.partition(place)
    return Choice(
      leaderEpoch: state?.leaderEpoch,
      near: state.flatMap { image.replica(of: $0, in: readOptions.rack, preferably: calls.id) })
  }

  /// Calls `body` once `choice` no longer holds, which may be now: opening a replica takes time.
  private func watch(_ choice: Choice, _ body: @escaping () -> Void) {
    let lane = calls.lanes.here(context.loop)
    guard self.choice(in: lane.image) == choice else { return body() }
    watch = lane.leaders.watch(while: { [weak self] in self?.choice(in: $0) == choice }, body)
  }

  private func leaveSource() {
    if let watch = watch.take() { calls.lanes.here(context.loop).leaders.stop(watch) }
    let source = source.take()
    source?.cancel()
  }

  private func openHere(_ choice: Choice) {
    if case .timestamp = start { givenUp = Latch() }
    LocalSource.open(
      place, at: start, after: history, previousEnd: end, readOptions, unless: givenUp, lanes: calls.lanes,
      loop: context.loop, wake: { [weak self] in self?.wake() }
    ) { [weak self] result in
      guard let self, !isClosed else {
        if case .success(let source) = result { source.cancel() }
        return
      }
      switch result {
      case .success(let source):
        self.source = source
        end = source.end
        // Its first turn may come late, and the next leader's end would be a later one.
        if start.isEnd { start = .offset(source.start) }
        if readOptions.mayFollow { watch(choice) { [weak self] in self?.becameStale() } }
        owner?.isReady(self)
      case .failure(let refusal): failed(refusal)
      }
    }
  }

  /// Reads one step of about `bytesMax`. The owner is told the result.
  func read(bytesMax: Int) {
    if isStale && source is LocalSource || (source as? RemoteSource)?.isSpent ?? false {
      leaveSource()
      isStale = false
      done(.waiting)
      return open()
    }
    guard let source else { return done(.waiting) }
    source.next(bytesMax: bytesMax, stepCompletion)
  }

  func close() {
    isClosed = true
    givenUp?.set()
    leaveSource()
  }

  private func wake() {
    guard !isClosed, isWaiting else { return }
    isWaiting = false
    owner?.isReady(self)
  }

  /// Called when this broker's replica is no longer the one to read.
  private func becameStale() {
    isStale = true
    wake()
  }

  private func done(_ step: ReadStep) {
    guard !isClosed else { return }
    switch step {
    case .answer(let answer, let packed, let hasMore):
      if let error = answer.error { return failed(Refusal(detail: error), isReading: true) }
      lostSince = nil
      start = .offset(Offset(answer.nextOffset))
      hasAnswered = true
      history.follow(answer)
      owner?.took(.answer(ended(answer), packed: packed, hasMore: hasMore), self)
    case .waiting:
      isWaiting = source != nil
      owner?.took(step, self)
      // The metadata may have changed during the step.
      if isStale { wake() }
    case .failed(let refusal): failed(refusal, isReading: true)
    }
  }

  /// Marks the answer as the last one if it reaches the end that the partition had at the beginning. Another broker,
  /// asked again, would continue to its current end.
  private func ended(_ answer: NewswireV1.ConsumeResponse) -> NewswireV1.ConsumeResponse {
    guard readOptions.untilEnd, source is RemoteSource else { return answer }
    let end = end ?? Offset(answer.highWatermark)
    self.end = end
    var answer = answer
    answer.end = answer.end || answer.nextOffset >= end.rawValue
    return answer
  }

  // MARK: Failures

  /// Waits for another leader if that can help, otherwise reports the failure.
  private func failed(_ refusal: Refusal, isReading: Bool = false) {
    let lacksMemory = refusal.reason == .resourceExhausted && source is RemoteSource
    leaveSource()
    // Unless the metadata caused the switch, read from the leader now: it knows more than a nearby replica.
    let wasStale = exchange(&isStale, with: false)
    if !wasStale, !lacksMemory { readOptions.rack = "" }
    let since = lostSince ?? context.loop.now
    lostSince = since
    let canPass =
      (refusal.reason.isResolvedByLeaderChange || calls.isLeaderBehind(refusal, of: place)
        || isRecoverableByFailover(refusal, hasFailedOver: wasStale))
      && CallRouting.mayForward(context)
      || isBeginningGone(refusal) || lacksMemory
    let patience = refusal.reason.suggestsStaleMetadata && !hasAnswered ? CallRouting.metadataLagMax : Self.holdMax
    guard canPass, context.loop.now - since < patience else {
      let refusal = calls.withLeaderAddress(refusal, of: place)
      if isReading { owner?.took(.failed(refusal), self) } else { owner?.fail(self, refusal) }
      return
    }
    isWaiting = false
    if isReading { owner?.took(.waiting, self) }
    openAgain(after: lacksMemory ? Self.memoryPause : CallRouting.pause(afterFailingFor: context.loop.now - since))
  }

  private func openAgain(after pause: Duration) {
    let lane = calls.lanes.here(context.loop)
    context.loop.schedule(after: pause + Self.retrySpacing * lane.retryingCursorsCount) { [weak self] in
      lane.retryingCursorsCount -= 1
      self?.open()
    }
    lane.retryingCursorsCount += 1
  }

  /// True if the first records were deleted before they could be read, so that the log now begins elsewhere. The caller
  /// has not named their offset.
  private func isBeginningGone(_ refusal: Refusal) -> Bool {
    switch start {
    case .beginning, .timestamp: refusal.reason == .offsetOutOfRange
    case .offset, .end: false
    }
  }

  /// True if the replica is damaged but there are others in sync, one of which will lead. It may do so already, and be
  /// the only one, if the refusal has waited behind answers for a slow caller.
  private func isRecoverableByFailover(_ refusal: Refusal, hasFailedOver: Bool) -> Bool {
    let isr = calls.lanes.here(context.loop).image.partition(place)?.isr ?? []
    return refusal.reason == .dataCorrupt && (hasFailedOver || isr.count > 1)
  }
}

extension ErrorReason {
  /// True for refusals that a change of leader can resolve.
  fileprivate var isResolvedByLeaderChange: Bool {
    switch self {
    case .notLeader, .leaderNotAvailable, .shuttingDown, .coordinatorNotAvailable, .unknownLeaderEpoch: true
    default: false
    }
  }
}
