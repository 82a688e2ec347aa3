internal import Bytes
internal import ClusterMetadata
internal import Messages
internal import Model
internal import Node
internal import Observability
internal import Runtime
internal import Transport

/// One `Consume` call. Its partitions take turns for as long as the caller keeps up. Belongs to the call's loop.
final class ConsumeStream: StreamHandler, CursorOwner {
  private typealias API = NewswireV1
  /// The maximum number of partitions being read at once.
  private static let readingMax = 4
  /// Calls for more partitions begin one after another, with a pause for the loop's other work. 10,000 take 0.2 s.
  private static let openedAtOnceMax = 100
  private static let openingPause = Duration.milliseconds(2)

  private let call: StreamCall<NewswireV1.ConsumeRequest, NewswireV1.ConsumeResponse>
  private let calls: BrokerCalls
  private let lane: BrokerLane
  private var waitingPlan: ConsumePlan?
  private var cursors: [ConsumeCursor] = []
  /// True if the call is for several partitions, whether or not they exist.
  private var isForSeveral = false
  private var share: MemoryBudget.Share?
  /// Cursors that may have something to send, in order of their turns.
  private var ready: [ConsumeCursor] = []
  private var relays = ReadRelays()
  private var readingCount = 0
  /// The memory reserved for the answers being read.
  private var reservedBytes = 0
  private var openCount = 0
  private var isPumping = false
  private var hasBegun = false
  private var isOver = false
  private var ending: Int?

  init(_ call: StreamCall<NewswireV1.ConsumeRequest, NewswireV1.ConsumeResponse>, _ calls: BrokerCalls) {
    self.call = call
    self.calls = calls
    lane = calls.lanes.here(call.loop)
    calls.metrics.consumeCalls.add()
    ending = lane.whenStopping { [weak self] in
      self?.finish(Status(Refusal.stopping, node: calls.nodeName))
    }
  }

  func onMessage(_ request: NewswireV1.ConsumeRequest) {
    guard !isOver else { return }
    guard !hasBegun else { return finish(.secondRequest) }
    hasBegun = true
    do throws(Refusal) {
      if lane.isStopping { throw Refusal.stopping }
      let plan = try ConsumePlan(request, lane.image)
      share = try calls.budget.admit(plan.partitions.count + plan.missing.count, .reader, of: call.context)
      guard plan.partitions.count > Self.openedAtOnceMax else { return open(plan) }
      waitingPlan = plan
      lane.largeOpenings.add { [weak self] done in
        guard let self, let plan = waitingPlan.take() else { return done() }
        open(plan)
        call.loop.schedule(after: Self.openingPause, done)
      }
    } catch {
      finish(Status(error, node: calls.nodeName))
    }
  }

  private func open(_ plan: ConsumePlan) {
    cursors = plan.partitions.enumerated().map { index, part in
      ConsumeCursor(part, plan.readOptions, calls, call.context, index: index, owner: self)
    }
    isForSeveral = cursors.count + plan.missing.count > 1
    for (wanted, refusal) in plan.missing {
      call.send(
        API.ConsumeResponse(
          topic: wanted.topic, topicID: wanted.topicID, partition: wanted.partition ?? 0,
          error: API.ErrorDetail(refusal)))
    }
    // Some clients wait for the headers, and there may be nothing to read for long.
    call.sendHeaders()
    openCount = cursors.count
    for cursor in cursors { cursor.open() }
  }

  func onHalfClose() {
    if !hasBegun { finish(.missingRequest) }
  }

  func onWritable() { pump() }

  func onClosed(_ end: CallEnd) { close() }

  func relay(over channel: Channel, _ readOptions: ReadOptions) -> any ReadRelay {
    relays.relay(over: channel, readOptions) { ConsumeRelay(channel, readOptions, call.context) }
  }

  // MARK: Turns

  /// The cursor may have something to send.
  func isReady(_ cursor: ConsumeCursor) {
    guard !isOver else { return }
    ready.append(cursor)
    pump()
  }

  private func pump() {
    guard !isPumping, !isOver else { return }
    isPumping = true
    while !ready.isEmpty, readingCount < Self.readingMax, call.isWritable, !isOver {
      let cursor = ready.removeFirst()
      readingCount += 1
      var bytes = cursor.readOptions.bytesMax
      // Batches are sent from their files, or from a few buffers of the loop.
      if cursor.readOptions.isStructured {
        bytes = ConsumePlan.limit(bytes, in: call.context)
        reserve(bytes)
      }
      cursor.read(bytesMax: bytes)
    }
    isPumping = false
  }

  private func reserve(_ bytes: Int) {
    reservedBytes += bytes
    call.context.reserve(bytes)
  }

  /// Sends the result of a cursor's step.
  func took(_ step: ReadStep, _ cursor: ConsumeCursor) {
    guard !isOver else { return }
    reserve(-reservedBytes / readingCount)
    readingCount -= 1
    switch step {
    case .answer(let answer, let packed, let hasMore):
      if packed.bytes.isEmpty { call.send(answer) } else { call.send(answer, with: packed.bytes) }
      // A turn lasts until all decoded records are sent. They would be evicted during the others' turns.
      if answer.end { end(cursor) } else { ready.insert(cursor, at: hasMore ? 0 : ready.endIndex) }
    case .waiting: break
    case .failed(let refusal): fail(cursor, refusal)
    }
    pump()
  }

  /// Reports that a partition cannot be read any more. If it is the only one, the call ends.
  func fail(_ cursor: ConsumeCursor, _ refusal: Refusal) {
    guard !isOver else { return }
    guard isForSeveral else { return finish(Status(refusal, node: calls.nodeName)) }
    call.send(
      API.ConsumeResponse(
        topic: cursor.topic, topicID: cursor.place.topic.bytes, partition: cursor.place.partition.rawValue,
        error: API.ErrorDetail(refusal)))
    end(cursor)
  }

  private func end(_ cursor: ConsumeCursor) {
    cursor.close()
    openCount -= 1
    guard openCount == 0 else { return }
    var status = Status.ok
    status.trailers = calls.trailers
    finish(status)
  }

  private func finish(_ status: Status) {
    guard !isOver else { return }
    close()
    call.finish(status)
  }

  private func close() {
    isOver = true
    reserve(-reservedBytes)
    for cursor in cursors { cursor.close() }
    (waitingPlan, cursors, share) = (nil, [], nil)
    ready = []
    if let ending = ending.take() { lane.stopWaitingForEnd(ending) }
  }
}
