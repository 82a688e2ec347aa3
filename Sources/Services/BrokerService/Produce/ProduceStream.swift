internal import Bytes
internal import Messages
internal import Model
internal import Node
internal import Runtime
internal import Transport

/// One `ProduceStream` call. Requests are begun and answered in order, except for those marked as `unordered`.
///
/// A request begins once the previous one is dispatched; `ForwardWindow` then keeps the order. Small ones for the same
/// partition share a `StreamBatch` until then, or until the tick ends. Belongs to the call's loop.
final class ProduceStream: StreamHandler, DeferredWork {
  private enum Slot {
    /// In progress, with roughly this many bytes of records.
    case inFlight(Int)
    case answered(NewswireV1.ProduceResponse)
    /// Its records are in this batch, which knows its response.
    case sharing(StreamBatch)
  }

  /// What has not been begun.
  private enum Write {
    case request(NewswireV1.ProduceRequest, HeavyPlans.Load)
    case batch(StreamBatch)
  }

  /// Whether the next request can be begun.
  private enum Beginning {
    case nothing
    /// `ProduceOperation.begin` is running.
    case isInFlight
    /// The latest request awaits its dispatch.
    case waits
  }

  /// The caller is paused at this many requests or bytes in progress.
  private static let requestsMax = 512
  private static let bytesMax = 8 << 20

  private let call: StreamCall<NewswireV1.ProduceRequest, NewswireV1.ProduceResponse>
  private let calls: BrokerCalls
  private let lane: BrokerLane
  /// Each with the number of its first request, and when that has arrived.
  private var waiting: [(write: Write, number: Int, since: Instant)] = []
  /// The waiting batches that a request can join without overtaking another for its partition.
  private var open: [TopicPartition: StreamBatch] = [:]
  /// When the tick's first request arrived; nil between ticks.
  private var arrival: Timestamp?
  /// One slot per unanswered request, in order. The first one has the number `firstNumber`.
  private var slots: [Slot] = []
  private var firstNumber = 0
  /// The number of unanswered requests that are `unordered`.
  private var unorderedCount = 0
  /// Includes requests that have not been begun.
  private var bytesInFlight = 0
  private var beginning = Beginning.nothing
  private var isPaused = false
  private var callerIsDone = false
  /// Set when the call is over, which also stops requests that are being forwarded.
  let ended = Latch()
  var isOver: Bool { ended.isSet }
  private var ending: Int?
  private let window = ForwardWindow(send: ProduceOperation.sendInTurn)

  init(_ call: StreamCall<NewswireV1.ProduceRequest, NewswireV1.ProduceResponse>, _ calls: BrokerCalls) {
    self.call = call
    self.calls = calls
    lane = calls.lanes.here(call.loop)
    ending = lane.whenStopping { [self] in finishIfDone() }
    // Some clients send nothing before they have the headers.
    call.sendHeaders()
    finishIfDone()
  }

  /// The context of the caller's call.
  var context: CallContext { call.context }

  func onMessage(_ request: NewswireV1.ProduceRequest) {
    guard !isOver else { return }
    if request.unordered {
      beginUnordered(request)
    } else if !share(request) {
      enqueue(request)
    }
    holdCaller()
  }

  func onHalfClose() {
    callerIsDone = true
    finishIfDone()
  }

  /// The tick is ending, and has already passed its appends to the disk. Later appends need a new tick.
  func onWritable() { if isPaused { lane.loop.schedule(after: .zero) { [self] in holdCaller() } } }

  func onClosed(_ end: CallEnd) { close() }

  func finishDeferred() {
    arrival = nil
    beginNext()
  }

  // MARK: In

  private var nextNumber: Int { firstNumber + slots.count }

  private func beginUnordered(_ request: NewswireV1.ProduceRequest) {
    let bytes = request.recordBytes
    bytesInFlight += bytes
    unorderedCount += 1
    ProduceOperation.begin(request, for: .unordered(self, bytes: bytes), calls, on: lane)
  }

  private func enqueue(_ request: NewswireV1.ProduceRequest) {
    let bytes = request.recordBytes
    bytesInFlight += bytes
    if !open.isEmpty { open.removeAll(keepingCapacity: true) }
    waiting.append((.request(request, lane.heavyPlans.hold(request)), nextNumber, lane.loop.now))
    slots.append(.inFlight(bytes))
    beginNext()
    // Flow control would let a whole window more arrive, and a message without room ends the stream.
    guard bytes >= WriteThrottle.writeBytesMin, !waiting.isEmpty else { return }
    lane.heavyPlans.slowDown(context) { [self] in !waiting.isEmpty }
    context.pauseWhileMemoryIsShort { [self] in !waiting.isEmpty }
  }

  /// Adds the request's records to a batch. Returns false if the request is not fit for that.
  private func share(_ request: NewswireV1.ProduceRequest) -> Bool {
    let now = arrival ?? wallClock()
    guard let small = SmallRequest(request, on: lane, at: now) else { return false }
    if arrival == nil { lane.loop.finishLater(self) }
    arrival = now
    small.takeTurn(on: lane)
    let batch = batch(for: small)
    batch.add(request, bytesMax: small.bytes, at: now)
    bytesInFlight += small.bytes
    slots.append(.sharing(batch))
    return true
  }

  private func batch(for request: SmallRequest) -> StreamBatch {
    if let batch = open[request.place], batch.admits(request) { return batch }
    let spares = lane.produceSpares
    let batch = spares.streamBatches.take(or: StreamBatch(request))
    batch.begin(with: request, at: lane.loop.now)
    open[request.place] = batch
    waiting.append((.batch(batch), nextNumber, lane.loop.now))
    return batch
  }

  private func beginNext() {
    while beginning == .nothing, !waiting.isEmpty {
      let (write, number, since) = waiting.removeFirst()
      beginning = .isInFlight
      ProduceOperation.begin(
        request(for: write), for: .stream(self, number), calls, on: lane, window: window, queuedSince: since)
      if beginning == .isInFlight { beginning = .waits }
    }
  }

  private func request(for write: Write) -> NewswireV1.ProduceRequest {
    switch write {
    case .request(let request, let load):
      lane.heavyPlans.release(load)
      return request
    case .batch(let batch):
      if open[batch.place] === batch { open[batch.place] = nil }
      return batch.request(in: lane.produceSpares.batchMemory)
    }
  }

  /// Called once the latest request is dispatched.
  func wasDispatched() {
    let isWaitedFor = beginning == .waits
    beginning = .nothing
    if isWaitedFor { beginNext() }
  }

  private var unansweredCount: Int { slots.count + unorderedCount }

  private func holdCaller() {
    let isFull = unansweredCount >= Self.requestsMax || bytesInFlight >= Self.bytesMax || !call.isWritable
    guard isFull != isPaused, !isOver else { return }
    isPaused = isFull
    if isFull { call.pauseReceiving() } else { call.resumeReceiving() }
  }

  // MARK: Out

  /// Takes the response to a request, and sends all responses that are next in order.
  func answer(_ number: Int, _ response: NewswireV1.ProduceResponse) {
    guard !isOver else { return }
    switch slots[number - firstNumber] {
    case .inFlight(let bytes):
      bytesInFlight -= bytes
      slots[number - firstNumber] = .answered(response)
    case .sharing(let batch):
      bytesInFlight -= batch.bytes
      batch.answer(response, countingIn: calls.metrics, at: lane.loop.now)
    case .answered: return
    }
    var sent = 0
    while sent < slots.count, let response = takeResponse(of: slots[sent]) {
      call.send(response)
      sent += 1
    }
    slots.removeFirst(sent)
    firstNumber += sent
    holdCaller()
    finishIfDone()
  }

  private func takeResponse(of slot: Slot) -> NewswireV1.ProduceResponse? {
    switch slot {
    case .inFlight: nil
    case .answered(let response): response
    case .sharing(let batch): batch.isAnswered ? batch.nextResponse() : nil
    }
  }

  /// Sends the response to an `unordered` request with this many bytes of records.
  func answerUnordered(_ response: NewswireV1.ProduceResponse, bytes: Int) {
    guard !isOver else { return }
    unorderedCount -= 1
    bytesInFlight -= bytes
    call.send(response)
    holdCaller()
    finishIfDone()
  }

  /// Ends the call once everything is answered. A broker that is stopping refuses new requests, so that will be soon.
  private func finishIfDone() {
    guard callerIsDone || lane.isStopping, unansweredCount == 0, !isOver else { return }
    close()
    call.finish(callerIsDone ? .ok : Status(Refusal.stopping, node: calls.nodeName))
  }

  private func close() {
    ended.set()
    // Batches for this broker that only wait for the end of the tick are written, as larger requests have been.
    beginNext()
    for case (.request(_, let load), _, _) in waiting { lane.heavyPlans.release(load) }
    (waiting, open, slots) = ([], [:], [])
    if let ending = ending.take() { lane.stopWaitingForEnd(ending) }
  }
}

extension NewswireV1.ProduceRequest {
  /// The approximate size of the records in memory.
  var recordBytes: Int { batches.count + records.sizeMax }

  /// The size of the fields that may be of any length until the request has been checked.
  var namesBytes: Int { topic.utf8.count + topicID.count + transactionalID.utf8.count }
}
