internal import Bytes
internal import ClusterMetadata
internal import Messages
internal import Model
internal import Node
internal import Partition
internal import Runtime
internal import Transport

/// One `Replicate` call from a follower's lane: passes its messages to the leaders' lanes and sends their responses.
/// Belongs to the call's loop.
final class ReplicateStream: StreamHandler {
  private static let positionsMax = 50_000

  private let call: StreamCall<NewswireInternalV1.ReplicateRequest, NewswireInternalV1.ReplicateResponse>
  private let lanes: BrokerLanes
  private let nodeName: String
  /// The follower, once it has identified itself.
  private var outlet: FollowerOutlet?
  private var isOver = false
  /// Empty between messages.
  private var messages: [FollowerMessage] = []

  init(
    _ call: StreamCall<NewswireInternalV1.ReplicateRequest, NewswireInternalV1.ReplicateResponse>, _ lanes: BrokerLanes,
    nodeName: String
  ) {
    self.call = call
    self.lanes = lanes
    self.nodeName = nodeName
  }

  func onMessage(_ request: NewswireInternalV1.ReplicateRequest) {
    guard !isOver else { return }
    do throws(Refusal) {
      let outlet = if let outlet { outlet } else { try begin(request) }
      guard outlet.member.says(request) else {
        throw Refusal(.invalidRequest, "the stream belongs to another broker or epoch", field: "broker_epoch")
      }
      guard request.positions.count <= Self.positionsMax else {
        throw Refusal(.invalidRequest, "there are \(request.positions.count) positions", field: "positions")
      }
      try pass(request.positions, outlet)
    } catch {
      end(error)
    }
  }

  /// Identifies the follower. It must match its certificate and be the current process of that broker.
  private func begin(_ request: NewswireInternalV1.ReplicateRequest) throws(Refusal) -> FollowerOutlet {
    try call.context.requireNode(.broker, id: request.brokerID)
    let member = InSyncSet.Member(broker: BrokerID(request.brokerID), epoch: BrokerEpoch(request.brokerEpoch))
    let lane = lanes.here(call.loop)
    if let refusal = lane.image.fence(of: member) { throw refusal }
    let outlet = FollowerOutlet(member, LoopBound(self, on: call.loop))
    self.outlet = outlet
    for lane in lanes.all { lane.execute { $0.replication.followerCame(outlet) } }
    call.sendHeaders()
    return outlet
  }

  private func pass(_ positions: [NewswireInternalV1.ReplicaPosition], _ outlet: FollowerOutlet) throws(Refusal) {
    defer { messages.empty() }
    for position in positions { messages.append(try FollowerMessage(position, of: outlet.member)) }
    let lane = lanes.here(call.loop)
    for owner in lanes.all {
      var carrier: InboundCarrier?
      for message in messages where lanes.isOwner(owner.loop, of: message.place) {
        if carrier == nil { carrier = lane.replicationSpares.forInbound() }
        carrier?.messages.append(message)
      }
      carrier?.carry(to: owner, for: outlet, from: call.loop)
    }
  }

  func send(_ messages: [NewswireInternalV1.ReplicateResponse]) {
    guard !isOver else { return }
    for message in messages { call.send(message) }
  }

  func onHalfClose() {
    guard !isOver else { return }
    leave()
    call.finish()
  }

  func onWritable() {}

  func onClosed(_ end: CallEnd) { leave() }

  /// Ends the call with this refusal.
  func end(_ refusal: Refusal) {
    guard !isOver else { return }
    leave()
    call.finish(Status(refusal, node: nodeName))
  }

  private func leave() {
    isOver = true
    guard let outlet = outlet.take() else { return }
    for lane in lanes.all { lane.execute { $0.replication.followerLeft(outlet) } }
  }
}

extension InSyncSet.Member {
  /// True if the message names this process or none.
  fileprivate func says(_ request: NewswireInternalV1.ReplicateRequest) -> Bool {
    request.brokerID == 0 && request.brokerEpoch == 0
      || request.brokerID == broker.rawValue && request.brokerEpoch == epoch.rawValue
  }
}

extension MetadataImage {
  /// Why a process may not follow: its broker is unknown, or a newer process has registered. Nil if it may, even if it
  /// is newer than this image.
  func fence(of member: InSyncSet.Member) -> Refusal? {
    guard let broker = broker(member.broker) else {
      return Refusal(.fencedBrokerEpoch, "broker \(member.broker) is not registered, as far as is known here")
    }
    guard member.epoch < broker.epoch else { return nil }
    return Refusal(
      .fencedBrokerEpoch, "broker \(member.broker) is registered under epoch \(broker.epoch), not \(member.epoch)")
  }
}
