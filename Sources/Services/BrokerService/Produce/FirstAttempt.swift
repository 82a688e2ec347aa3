internal import ClusterMetadata
internal import Messages
internal import Model
internal import Node
internal import Runtime
internal import Transport

/// Sends writes to their partition's leader, once. Belongs to the caller's loop.
///
/// That nearly always works, and the tasks with which `ProduceForwarding` waits and retries cost more than the call. So
/// they are started only if it fails.
final class FirstAttempt {
  private let forwarding: ProduceForwarding
  private let lane: BrokerLane
  private let completion: ([ProduceForwarding.Outcome]) -> Void
  private var watch: Int?
  private var timer: LoopTimer?

  /// Calls `completion` with the outcome of each write, on the lane's loop and never before this function returns.
  static func begin(
    _ forwarding: ProduceForwarding, on lane: BrokerLane, completion: @escaping ([ProduceForwarding.Outcome]) -> Void
  ) {
    FirstAttempt(forwarding, lane, completion).send()
  }

  private init(
    _ forwarding: ProduceForwarding, _ lane: BrokerLane, _ completion: @escaping ([ProduceForwarding.Outcome]) -> Void
  ) {
    self.forwarding = forwarding
    self.lane = lane
    self.completion = completion
  }

  private func send() {
    let (calls, context, place) = (forwarding.calls, forwarding.context, forwarding.place)
    let deadline = min(forwarding.deadline, context.deadline ?? forwarding.deadline)
    guard let (leader, address) = lane.image.leader(of: place), leader != calls.id, calls.routing.mayForward(context),
      monotonicNow() < deadline
    else { return goOn(after: nil) }
    let me = LoopBound(self, on: lane.loop)
    let call = calls.channels.channel(to: address, on: lane.loop).unary(
      NewswireV1.Broker.produce, forwarding.request(), options: CallRouting.options(context, until: deadline)
    ) { me.value.answered($0) }
    watch = lane.leaders.watch(while: { $0.leader(of: place)?.address ?? address == address }) { [self] in
      timer = lane.loop.schedule(after: forwarding.patience) {
        call.cancel(CallRouting.silence(of: "broker/\(leader)"))
      }
    }
  }

  private func answered(_ result: Result<Response<NewswireV1.ProduceResponse>, Status>) {
    if let watch { lane.leaders.stop(watch) }
    timer.take()?.cancel()
    do {
      let (whole, node) = try forwarding.answer(in: result.get())
      completion(forwarding.outcomes(of: whole, by: node))
    } catch { goOn(after: error) }
  }

  private func goOn(after failure: (any Error)?) {
    // A leader would keep a numbered write waiting for an earlier one that is behind it in the line.
    guard !forwarding.isNumbered else { return retry(after: failure) {} }
    lane.retryTurns.add(for: forwarding.place) { [self] done in retry(after: failure, done) }
  }

  private func retry(after failure: (any Error)?, _ done: @escaping () -> Void) {
    let callbacks = LoopBound((completion, done), on: lane.loop)
    Task(executorPreference: lane.loop) { [forwarding] in
      let outcomes = await forwarding.run(after: failure)
      callbacks.execute { completion, done in
        done()
        completion(outcomes)
      }
    }
  }
}

extension MetadataImage {
  /// The partition's leader and its address for other nodes; nil if it has none.
  fileprivate func leader(of place: TopicPartition) -> (id: BrokerID, address: ListenerAddress)? {
    guard let leader = partition(place)?.leader else { return nil }
    return broker(leader)?.registration.listeners.first.map { (leader, $0) }
  }
}
