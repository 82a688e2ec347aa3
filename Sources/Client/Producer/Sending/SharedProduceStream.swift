internal import Bytes
internal import Messages
internal import Model
internal import Runtime
internal import Transport

/// One `ProduceStream` call that carries the small requests of all of a client's producers to a broker. That saves both
/// sides the headers and trailers of a call for each.
///
/// The requests are `unordered`, so none waits for another. But if the call breaks, the outcome of all is unknown: use
/// it only for records that can safely be sent again. Belongs to the client's loop.
final class SharedProduceStream: ClientStreamHandler {
  typealias Completion = (Result<NewswireV1.ProduceResponse, NewswireError>) -> Void

  private struct Unanswered {
    let deadline: Instant
    let completion: Completion
  }

  /// Together, these stay below the 512 requests and 8 MiB at which a broker stops reading a stream. So partitions
  /// that wait for their replicas never hold up others.
  private static let requestsMax = 400
  private static let requestBytesMax = 20 << 10
  private static let checkInterval = Duration.milliseconds(250)
  /// How long one call takes requests. A call without an end would keep its connection from being drained.
  private static let term = Duration.seconds(5)

  private let loop: EventLoop
  private var call: ClientStreamCall<NewswireV1.ProduceRequest, NewswireV1.ProduceResponse>?
  private var unanswered: [Int64: Unanswered] = [:]
  private var nextID: Int64 = 0
  private var termEnd: Instant
  private(set) var takesRequests = true
  private var timer: LoopTimer?
  /// True once the broker has accepted the call, and so may have written records.
  private var isAccepted = false

  init(on channel: Channel, options: CallOptions) {
    loop = channel.loop
    termEnd = loop.now + Self.term
    call = channel.open(NewswireV1.Broker.produceStream, options: options, handler: self)
    timer = loop.schedule(every: Self.checkInterval) { [self] in checkTimes() }
  }

  /// True for requests that are small enough to gain from a stream.
  static func suits(_ batches: Payload) -> Bool { batches.count <= requestBytesMax }

  /// False once it is time for the next stream. One that has failed is not replaced sooner, because whatever ended it,
  /// such as a lack of memory, does less harm to separate calls.
  var isCurrent: Bool { loop.now < termEnd }

  /// Sends a request, if the stream `takesRequests`. `completion` is called once, later.
  func send(_ request: consuming NewswireV1.ProduceRequest, timeout: Duration, completion: @escaping Completion) {
    nextID += 1
    unanswered[nextID] = Unanswered(deadline: loop.now + timeout, completion: completion)
    request.correlationID = nextID
    request.unordered = true
    call?.send(request)
    guard unanswered.count == Self.requestsMax else { return }
    // The next stream takes over.
    termEnd = loop.now
    finishSending()
  }

  func onHeaders(_ metadata: Metadata) { isAccepted = true }
  func onWritable() {}

  func onMessage(_ response: NewswireV1.ProduceResponse) {
    unanswered.removeValue(forKey: response.correlationID)?.completion(.success(response))
  }

  func onClosed(_ status: Status) {
    takesRequests = false
    call = nil
    timer.take()?.cancel()
    var error = NewswireError(status)
    // A refusal that ends the call says nothing about the requests before it.
    if isAccepted, !error.leavesOutcomeUnknown {
      error = NewswireError(.outcomeUnknown, "the broker ended the call: \(error.message)")
    }
    fail(unanswered.keys, with: error)
  }

  private func checkTimes() {
    let now = loop.now
    // If the broker has not ended the call by now, it only has requests that were given up.
    if !takesRequests, unanswered.isEmpty { call?.cancel() }
    let late = unanswered.filter { $0.value.deadline <= now }
    guard !isCurrent || !late.isEmpty else { return }
    finishSending()
    fail(late.keys, with: NewswireError(.deadlineExceeded, "the broker did not answer in time", isRetriable: true))
  }

  private func finishSending() {
    takesRequests = false
    call?.finishSending()
  }

  private func fail(_ ids: some Sequence<Int64>, with error: NewswireError) {
    for id in ids.sorted() { unanswered.removeValue(forKey: id)?.completion(.failure(error)) }
  }
}
