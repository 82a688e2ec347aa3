internal import Bytes
internal import Messages
internal import Runtime
internal import Synchronization

/// Carries a follower's messages to their partitions' lane. Belongs to the loop that it was last handed to.
final class InboundCarrier: @unchecked Sendable {
  var messages: [FollowerMessage] = []
  private var goal: (lane: LoopBound<BrokerLane>, outlet: FollowerOutlet)?

  func carry(to lane: LoopBound<BrokerLane>, for outlet: FollowerOutlet, from home: EventLoop) {
    goal = (lane, outlet)
    if lane.loop === home { arrive() } else { home.handOver(to: lane.loop) { self.arrive() } }
  }

  private func arrive() {
    if let (lane, outlet) = goal.take() { lane.value.replication.followerSaid(messages, outlet) }
    messages.empty()
  }
}

/// Carries a lane's messages to the loop of a follower's stream. Belongs to the loop that it was last handed to.
final class OutboundCarrier: @unchecked Sendable {
  var messages: [NewswireInternalV1.ReplicateResponse] = []
  private var stream: LoopBound<ReplicateStream>?

  func carry(to stream: LoopBound<ReplicateStream>, from home: EventLoop) {
    self.stream = stream
    home.handOver(to: stream.loop) { self.arrive() }
  }

  private func arrive() {
    stream.take()?.value.send(messages)
    messages.empty()
  }
}

/// The carriers of a lane, reused so that steady replication allocates nothing.
///
/// They do not come back: only their reference count tells that the other loop is done with them. Hence the fences.
struct ReplicationSpares {
  private var inbound = Spares<InboundCarrier>(countMax: 64)
  private var outbound = Spares<OutboundCarrier>(countMax: 64)

  mutating func forInbound() -> InboundCarrier {
    defer { atomicMemoryFence(ordering: .acquiring) }
    return inbound.take(or: InboundCarrier())
  }

  mutating func forOutbound() -> OutboundCarrier {
    defer { atomicMemoryFence(ordering: .acquiring) }
    return outbound.take(or: OutboundCarrier())
  }
}
