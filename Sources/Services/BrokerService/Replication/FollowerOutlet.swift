internal import Messages
internal import Model
internal import Partition
internal import Runtime

/// A follower's lane as seen by the lanes that send to it: its identity and its stream.
final class FollowerOutlet: Sendable {
  /// The follower's process.
  let member: InSyncSet.Member
  private let stream: LoopBound<ReplicateStream>

  init(_ member: InSyncSet.Member, _ stream: LoopBound<ReplicateStream>) {
    self.member = member
    self.stream = stream
  }

  /// Sends messages in order. Call it on `lane`.
  func send(_ messages: [NewswireInternalV1.ReplicateResponse], from lane: BrokerLane) {
    guard stream.loop !== lane.loop else { return stream.value.send(messages) }
    let carrier = lane.replicationSpares.forOutbound()
    carrier.messages.append(contentsOf: messages)
    carrier.carry(to: stream, from: lane.loop)
  }

  /// Ends the stream with this refusal.
  func end(_ refusal: Refusal) { stream.execute { $0.end(refusal) } }
}
