internal import Bytes
internal import Messages
internal import Model
internal import Node
internal import Runtime
internal import Transport

/// One `ProduceStream` call. Requests are begun and answered in order, except for those marked as `unordered`.
///
/// A request is begun once the previous one is on its way, where `ForwardWindow` keeps the order. Belongs to the call's
/// loop.
final class ProduceStream: StreamHandler {
  private typealias API = NewswireV1
  private enum Slot {
    /// In progress, with roughly this many bytes of records.
    case underWay(Int)
    case answered(NewswireV1.ProduceResponse)
  }

  /// Whether the next request can be begun.
  private enum Beginning {
    case nothing
    /// `ProduceOperation.begin` is running.
    case isUnderWay
    /// The latest request is not on its way yet.
    case waits
  }

  /// The caller is paused at this many requests or bytes in progress.
  private static let requestsMax = 512
  private static let bytesMax = 8 << 20

  private let call: StreamCall<NewswireV1.ProduceRequest, NewswireV1.ProduceResponse>
  private let calls: BrokerCalls
  private let lane: BrokerLane
  private var waiting: [(request: NewswireV1.ProduceRequest, bytes: Int)] = []
  /// One slot per unanswered request, in order. The first one has the number `firstNumber`.
  private var slots: [Slot] = []
  private var firstNumber = 0
  /// The number of unanswered requests that are `unordered`.
  private var unorderedCount = 0
  /// Includes requests that have not been begun.
  private var bytesUnderWay = 0
  private var beginning = Beginning.nothing
  private var isPaused = false
  private var callerIsDone = false
  private(set) var isOver = false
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
    let bytes = request.recordBytes
    bytesUnderWay += bytes
    if request.unordered {
      unorderedCount += 1
      ProduceOperation.begin(request, for: .unordered(self, bytes: bytes), calls, on: lane)
    } else {
      waiting.append((request, bytes))
      beginNext()
      if bytes >= WritePace.writeBytesMin { saveMemory() }
    }
    holdCaller()
  }

  func onHalfClose() {
    callerIsDone = true
    finishIfDone()
  }

  func onWritable() { holdCaller() }

  func onClosed(_ end: CallEnd) { close() }

  // MARK: In

  private func beginNext() {
    while beginning == .nothing, !waiting.isEmpty {
      let (request, bytes) = waiting.removeFirst()
      let number = firstNumber + slots.count
      slots.append(.underWay(bytes))
      beginning = .isUnderWay
      ProduceOperation.begin(request, for: .stream(self, number), calls, on: lane, window: window)
      if beginning == .isUnderWay { beginning = .waits }
    }
  }

  /// Called when the latest request is on its way.
  func wasHandedOver() {
    let isWaitedFor = beginning == .waits
    beginning = .nothing
    if isWaitedFor { beginNext() }
  }

  private var unansweredCount: Int { slots.count + waiting.count + unorderedCount }

  private func holdCaller() {
    let isFull = unansweredCount >= Self.requestsMax || bytesUnderWay >= Self.bytesMax || !call.isWritable
    guard isFull != isPaused, !isOver else { return }
    isPaused = isFull
    if isFull { call.pauseReceiving() } else { call.resumeReceiving() }
  }

  /// While memory is short, lets the caller wait for its answers. Flow control would let a whole window more arrive,
  /// whatever the requests are waiting for, and a message without room ends the stream.
  private func saveMemory() {
    guard CallContext.isMemoryGettingShort else { return }
    context.pauseConnection { [self] in CallContext.isMemoryGettingShort && !slots.isEmpty }
  }

  // MARK: Out

  /// Takes the response to a request, and sends all responses that are next in order.
  func answer(_ number: Int, _ response: NewswireV1.ProduceResponse) {
    guard !isOver, case .underWay(let bytes) = slots[number - firstNumber] else { return }
    bytesUnderWay -= bytes
    slots[number - firstNumber] = .answered(response)
    var sent = 0
    while sent < slots.count, case .answered(let response) = slots[sent] {
      call.send(response)
      sent += 1
    }
    slots.removeFirst(sent)
    firstNumber += sent
    holdCaller()
    finishIfDone()
  }

  /// Sends the response to an `unordered` request with this many bytes of records.
  func answerUnordered(_ response: NewswireV1.ProduceResponse, bytes: Int) {
    guard !isOver else { return }
    unorderedCount -= 1
    bytesUnderWay -= bytes
    call.send(response)
    holdCaller()
    finishIfDone()
  }

  /// Ends the call once everything is answered. A broker that is stopping refuses new requests, so that will be soon.
  private func finishIfDone() {
    guard callerIsDone || lane.isStopping, unansweredCount == 0, !isOver else { return }
    close()
    call.finish(callerIsDone ? .ok : Status(Refusal(.shuttingDown, "this broker is stopping"), node: calls.nodeName))
  }

  private func close() {
    isOver = true
    waiting = []
    slots = []
    if let ending = ending.take() { lane.stopWaitingForEnd(ending) }
  }
}

extension NewswireV1.ProduceRequest {
  /// The approximate size of the records in memory.
  fileprivate var recordBytes: Int { batches.count + records.sizeMax }
}
