internal import Messages
internal import Model
internal import NewswireClient
internal import Runtime
internal import Transport

/// Makes unary calls over one connection. Belongs to its loop.
///
/// Without a rate, a fixed number of calls is in flight. With one, each call is made when it is due, unless too many
/// are in flight. Its latency counts from its due time, so delays before sending are included.
final class CallLoad<Request: Message, Answer: Message> {
  private let channel: Channel
  private let method: Method<Request, Answer>
  private let request: (Int64) -> Request
  private let recorder: Recorder
  private let recordBytes: Int64
  private let pace: Pace?
  private var calls: Int64
  private let end: Instant
  private let underWayMax: Int
  private var inFlight = 0
  private var next: Int64 = 0
  private var failure: Status?
  private var finished: ((Result<Void, Status>) -> Void)?

  private init(
    _ channel: Channel, _ method: Method<Request, Answer>, _ plan: CallPlan, _ pace: Pace?,
    request: @escaping (Int64) -> Request
  ) {
    self.channel = channel
    self.method = method
    self.request = request
    recorder = plan.recorder
    recordBytes = plan.recordBytes
    self.pace = pace
    calls = plan.calls
    end = plan.end
    underWayMax = plan.inFlight
  }

  /// Makes the calls and returns when all have been answered.
  static func run(
    _ channel: Channel, _ method: Method<Request, Answer>, _ plan: CallPlan,
    request: @escaping @Sendable (Int64) -> Request
  ) async throws {
    let pace = plan.rate.map { Pace(rate: $0) }
    let load = LoopBound(CallLoad(channel, method, plan, pace, request: request), on: channel.loop)
    async let paced: Void = wake(load, plan, pace)
    let result = await withCheckedContinuation { continuation in
      load.execute { load in
        load.finished = { continuation.resume(returning: $0) }
        load.callWhatIsDue()
      }
    }
    try result.get()
    try await paced
  }

  /// Wakes the load whenever a call is due.
  private static func wake(_ load: LoopBound<CallLoad>, _ plan: CallPlan, _ pace: Pace?) async throws {
    guard let pace else { return }
    let thread = try EventLoop(name: "pace")
    thread.start()
    defer { thread.stop() }
    let steps = PacedThread(thread: thread, pace: pace, end: plan.end)
    try await steps.run(plan.calls) { _ in
      load.execute { $0.callWhatIsDue() }
      return true
    } otherwise: { _ in
    }
    // Lets the load notice that the time is over.
    load.execute { $0.callWhatIsDue() }
  }

  private func callWhatIsDue() {
    while next < calls, failure == nil, inFlight < underWayMax {
      let now = monotonicNow()
      if now >= end {
        if let pace { recorder.addUnsent(next..<calls, of: pace, dueBefore: end) }
        calls = next
        break
      }
      if let pace, pace.due(next) > now { break }
      call(began: pace?.due(next) ?? now)
    }
    guard inFlight == 0, next == calls || failure != nil, let finished = finished.take() else { return }
    finished(failure.map { .failure($0) } ?? .success(()))
  }

  private func call(began: Instant) {
    inFlight += 1
    let me = LoopBound(self, on: channel.loop)
    channel.unary(method, request(next)) { me.value.answered($0.map { _ in () }, began) }
    next += 1
  }

  private func answered(_ result: Result<Void, Status>, _ began: Instant) {
    inFlight -= 1
    let now = monotonicNow()
    recorder.at(now) { $0.addAcknowledged(1, recordBytes, [(now - began).nanoseconds]) }
    if case .failure(let status) = result, failure == nil { failure = status }
    callWhatIsDue()
  }
}

/// The number of calls and how to make them.
struct CallPlan: Sendable {
  let calls: Int64
  /// The time after which no more calls are made.
  let end: Instant
  /// The maximum number of calls in flight.
  let inFlight: Int
  /// Calls per second; nil for as fast as they are answered.
  let rate: Double?
  /// The number of value bytes in each call.
  let recordBytes: Int64
  let recorder: Recorder
}
