internal import ClusterMetadata
internal import Model
internal import Node
internal import Runtime
internal import Transport

/// Sends writes to their partitions' leaders. Belongs to a lane.
///
/// What one client has for one leader in a tick goes in one `ForwardCall`. That nearly always works, and the tasks with
/// which `ProduceForwarding` waits and retries cost more than the call. So they are started only if it fails.
final class Forwarder: DeferredWork {
  private struct Destination: Hashable {
    let leader: BrokerID
    let topic: TopicID
  }

  private unowned let lane: BrokerLane
  private let retryTurns: RetryTurns
  /// The calls of this tick, in order.
  private var gathered: [ForwardCall] = []
  /// Those that a write can join without overtaking another.
  private var latest: [Destination: ForwardCall] = [:]

  init(_ lane: BrokerLane) {
    self.lane = lane
    retryTurns = RetryTurns(runningMax: lane.limits.retriesMax)
  }

  /// Calls `completion` with the outcome of each write, on the lane's loop and never before this function returns.
  /// `origin` is nil if the call may not be forwarded.
  func begin(
    _ forwarding: ProduceForwarding, from origin: SharedOrigin?,
    completion: @escaping ([ProduceForwarding.Outcome]) -> Void
  ) {
    let write = ForwardCall.Write(forwarding: forwarding, completion: completion)
    // It waits for no leader, so it need not wait for its turn.
    guard let origin else { return startTask(for: write, after: nil) {} }
    guard let leader = lane.image.partition(forwarding.place)?.leader, leader != forwarding.calls.id else {
      return retry(write, after: nil)
    }
    let destination = Destination(leader: leader, topic: forwarding.place.topic)
    if latest[destination]?.add(write, from: origin) == true { return }
    if gathered.isEmpty { lane.loop.finishLater(self) }
    let call = ForwardCall(write, from: origin, to: leader, on: lane)
    gathered.append(call)
    latest[destination] = call
  }

  func finishDeferred() {
    let ready = gathered
    (gathered, latest) = ([], [:])
    for call in ready { call.send() }
  }

  /// Goes on with a write whose first attempt has ended with `failure`, or was not made.
  func retry(_ write: ForwardCall.Write, after failure: (any Error)?) {
    var write = write
    write.forwarding.hold(in: lane.limits.held)
    // A leader would keep a numbered write waiting for an earlier one that is behind it in the line.
    if write.forwarding.isNumbered || write.forwarding.isTurnedAway { return startTask(for: write, after: failure) {} }
    let (place, deadline) = (write.forwarding.place, write.forwarding.deadline)
    retryTurns.add(for: place, ledBy: lane.image.partition(place)?.leader, until: deadline) { [self, write] done in
      startTask(for: write, after: failure, done)
    }
  }

  /// Ends the writes whose deadline has passed while they were waiting for their turn.
  func expire(at now: Instant) { retryTurns.startExpired(at: now) }

  private func startTask(for write: ForwardCall.Write, after failure: (any Error)?, _ done: @escaping () -> Void) {
    let callbacks = LoopBound((write.completion, done), on: lane.loop)
    Task(executorPreference: lane.loop) { [forwarding = write.forwarding] in
      let outcomes = await forwarding.run(after: failure)
      callbacks.execute { completion, done in
        done()
        completion(outcomes)
      }
    }
  }
}
