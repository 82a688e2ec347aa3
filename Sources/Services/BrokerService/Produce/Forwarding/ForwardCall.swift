internal import Bytes
internal import ClusterMetadata
internal import Messages
internal import Model
internal import Node
internal import Partition
internal import Runtime
internal import Transport

/// One `Forwarding.Forward` call to a leader. Belongs to the caller's loop.
final class ForwardCall: ClientStreamHandler {
  struct Write {
    let forwarding: ProduceForwarding
    let completion: ([ProduceForwarding.Outcome]) -> Void
  }

  /// What the writes of a call have in common, besides their origin.
  struct Terms: Hashable {
    let leader: BrokerID
    let topic: TopicID
    let acks: Acks
    let leaderEpoch: Int32?
    /// Giving up a call at once is harmless only for writes that can be sent again.
    let isNumbered: Bool

    init(_ forwarding: ProduceForwarding, to leader: BrokerID) {
      self.leader = leader
      topic = forwarding.place.topic
      acks = forwarding.acks
      leaderEpoch = forwarding.leaderEpoch
      isNumbered = forwarding.isNumbered
    }
  }

  /// A larger write goes alone.
  private static let bytesMax = 512 << 10

  private let terms: Terms
  private let lane: BrokerLane
  private let leaderName: String
  private var origin: SharedOrigin
  /// In the order of the request; nil once answered.
  private var writes: [Write?]
  private var bytes: Int
  private var call: ClientStreamCall<NewswireInternalV1.ForwardRequest, NewswireInternalV1.ForwardResponse>?
  private var watch: Int?
  private var timer: LoopTimer?

  init(_ first: Write, from origin: SharedOrigin, _ terms: Terms, on lane: BrokerLane) {
    self.origin = origin
    self.terms = terms
    self.lane = lane
    leaderName = "broker/\(terms.leader)"
    writes = [first]
    bytes = first.forwarding.sizeInBytes
  }

  /// Adds a write with the same terms. Returns false if there is no room for it, or its origin differs.
  func add(_ write: Write, from other: SharedOrigin) -> Bool {
    let total = bytes + write.forwarding.sizeInBytes
    guard total <= Self.bytesMax, writes.count < ForwardStream.writesMax, origin.add(other, at: lane.loop.now) else {
      return false
    }
    writes.append(write)
    bytes = total
    return true
  }

  /// Makes the call. Each write is then either completed or retried, once.
  func send() {
    guard let first = writes[0]?.forwarding else { return }
    guard let address = lane.image.address(of: terms.leader), monotonicNow() < origin.deadline else {
      return retryUnanswered(after: nil)
    }
    let options = CallRouting.options(origin.context, until: origin.deadline)
    let call = first.calls.channels.channel(to: address, on: lane.loop).open(
      NewswireInternalV1.Forwarding.forward, options: options, handler: self
    )
    // A channel that is failing ends its calls at once.
    guard !writes.isEmpty else { return }
    self.call = call
    call.send(request(like: first))
    call.finishSending()
    watchLeader(at: address, patience: first.patience)
  }

  private func request(like first: ProduceForwarding) -> NewswireInternalV1.ForwardRequest {
    var request = NewswireInternalV1.ForwardRequest(
      topicID: first.topic.id, acks: terms.acks.wire, timeout: .left(until: origin.deadline),
      leaderEpoch: terms.leaderEpoch)
    var batches: [ByteSlice] = []
    for case let write? in writes {
      request.partitions.append(write.forwarding.place.partition.rawValue)
      request.batchesBytes.append(Int32(write.forwarding.sizeInBytes))
      for each in write.forwarding.writes { batches += each.batches }
    }
    request.batches = .bytes(ByteSlice(joining: batches))
    return request
  }

  /// Gives up the call if a write is still unanswered `patience` after its partition has got another leader.
  private func watchLeader(at address: ListenerAddress, patience: Duration) {
    let moved = unanswered(awayFrom: address, in: lane.image)
    guard moved.isEmpty else {
      timer = lane.loop.schedule(after: patience) { [self] in
        guard moved.contains(where: { writes[$0] != nil }) else { return watchLeader(at: address, patience: patience) }
        call?.cancel(CallRouting.silence(of: leaderName))
      }
      return
    }
    watch = lane.leaders.watch(while: { [self] in unanswered(awayFrom: address, in: $0).isEmpty }) { [self] in
      watchLeader(at: address, patience: patience)
    }
  }

  /// The indexes of the unanswered writes whose partitions have a leader at another address.
  private func unanswered(awayFrom address: ListenerAddress, in image: MetadataImage) -> [Int] {
    let isStillThere = image.address(of: terms.leader) ?? address == address
    return writes.indices.filter { index in
      guard let place = writes[index]?.forwarding.place, let leader = image.partition(place)?.leader else {
        return false
      }
      return leader != terms.leader || !isStillThere
    }
  }

  func onHeaders(_ metadata: Metadata) {}
  func onWritable() {}

  func onMessage(_ response: NewswireInternalV1.ForwardResponse) {
    for (index, outcome) in zip(response.indexes, response.outcomes) {
      guard writes.indices.contains(Int(index)), let write = writes[Int(index)].take() else {
        call?.cancel(Status(.internal, "\(leaderName) has answered write \(index), which was not awaited"))
        return
      }
      if let error = outcome.error {
        lane.firstAttempts.retry(write, after: Refusal(detail: error))
      } else {
        write.completion(write.forwarding.outcomes(of: outcome, by: leaderName))
      }
    }
  }

  func onClosed(_ status: Status) {
    if let watch { lane.leaders.stop(watch) }
    timer.take()?.cancel()
    call = nil
    // Alone, each write may be taken: an older broker does not know this method.
    if status.refusal?.reason.isCausedByContent == true { return retryUnanswered(after: nil) }
    retryUnanswered(after: status.code == .ok ? Status(.internal, "the leader has left a write unanswered") : status)
  }

  private func retryUnanswered(after failure: Status?) {
    for case let write? in writes { lane.firstAttempts.retry(write, after: failure) }
    writes = []
  }
}

extension MetadataImage {
  /// A broker's address for other nodes.
  fileprivate func address(of id: BrokerID) -> ListenerAddress? { broker(id)?.registration.listeners.first }
}
