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
    var forwarding: ProduceForwarding
    let completion: ([ProduceForwarding.Outcome]) -> Void
  }

  /// What the writes of a call have in common, besides their origin, topic and leader.
  private struct Terms: Equatable {
    let acks: Acks
    let leaderEpoch: Int32?
    let patience: Duration

    init(_ forwarding: ProduceForwarding) {
      (acks, leaderEpoch, patience) = (forwarding.acks, forwarding.leaderEpoch, forwarding.patience)
    }
  }

  /// A larger write goes alone.
  private static let bytesMax = 512 << 10

  private let lane: BrokerLane
  private let calls: BrokerCalls
  private let topic: ResolvedTopic
  private let leader: BrokerID
  private let leaderName: String
  private let terms: Terms
  private var origin: SharedOrigin
  /// In the order of the request; nil once answered or given up.
  private var writes: [Write?]
  private var bytes: Int
  private var call: ClientStreamCall<NewswireInternalV1.ForwardRequest, NewswireInternalV1.ForwardResponse>?
  private var watch: Int?
  private var timer: LoopTimer?

  init(_ first: Write, from origin: SharedOrigin, to leader: BrokerID, on lane: BrokerLane) {
    self.lane = lane
    self.leader = leader
    self.origin = origin
    (calls, topic, terms) = (first.forwarding.calls, first.forwarding.topic, Terms(first.forwarding))
    leaderName = "broker/\(leader)"
    writes = [first]
    bytes = first.forwarding.sizeInBytes
  }

  /// Adds a write for the same topic and leader. Returns false if there is no room, or its terms or origin differ.
  func add(_ write: Write, from other: SharedOrigin) -> Bool {
    let total = bytes + write.forwarding.sizeInBytes
    guard total <= Self.bytesMax, writes.count < ForwardStream.writesMax, Terms(write.forwarding) == terms,
      origin.add(other, at: lane.loop.now)
    else { return false }
    writes.append(write)
    bytes = total
    return true
  }

  /// Makes the call. Each write is then either completed or retried, once.
  func send() {
    // A broker that has stood still finds calls together with their cancellations.
    retry(writes.indices.filter { writes[$0]?.forwarding.isAbandoned == true }, after: nil)
    writes.removeAll { $0 == nil }
    guard !writes.isEmpty, let address = lane.image.address(of: leader), monotonicNow() < origin.deadline else {
      return retry(writes.indices, after: nil)
    }
    let options = CallRouting.options(origin.context, until: origin.deadline)
    call = calls.channels.channel(to: address, on: lane.loop).open(
      NewswireInternalV1.Forwarding.forward, options: options, handler: self)
    call?.send(request())
    call?.finishSending()
    watchLeader(at: address)
  }

  private func request() -> NewswireInternalV1.ForwardRequest {
    var request = NewswireInternalV1.ForwardRequest(
      topicID: topic.id, acks: terms.acks.wire, timeout: .init(timeLeft(until: origin.deadline)),
      leaderEpoch: terms.leaderEpoch)
    var batches: [ByteSlice] = []
    for case let write? in writes {
      request.partitions.append(write.forwarding.place.partition.rawValue)
      request.batchesBytes.append(Int32(write.forwarding.sizeInBytes))
      for each in write.forwarding.writes { batches += each.batches }
    }
    request.batches = Payload(batches)
    return request
  }

  private func retry(_ indexes: some Sequence<Int>, after failure: (any Error)?) {
    for index in indexes {
      if let write = writes[index].take() { lane.forwarder.retry(write, after: failure) }
    }
  }

  // MARK: Changes of leader

  /// Gives up writes that are still unanswered `patience` after their partitions have got another leader.
  private func watchLeader(at address: ListenerAddress) {
    let moved = unanswered(awayFrom: address, in: lane.image)
    guard !moved.isEmpty else {
      watch = lane.leaders.watch(while: { [self] in unanswered(awayFrom: address, in: $0).isEmpty }) { [self] in
        watchLeader(at: address)
      }
      return
    }
    timer = lane.loop.schedule(after: terms.patience) { [self] in
      let silence = CallRouting.silence(of: leaderName)
      let isOtherAwaited = moved.count { writes[$0] != nil } < writes.count { $0 != nil }
      // A call that is cancelled before it has been sent leaves no write in doubt.
      if let call, call.isUnsent || !isOtherAwaited { return call.cancel(silence) }
      retry(moved, after: silence)
      watchLeader(at: address)
    }
  }

  /// The indexes of the unanswered writes whose partitions have a leader at another address.
  private func unanswered(awayFrom address: ListenerAddress, in image: MetadataImage) -> [Int] {
    let isStillThere = image.address(of: leader) ?? address == address
    return writes.indices.filter { index in
      guard let place = writes[index]?.forwarding.place, let now = image.partition(place)?.leader else { return false }
      return now != leader || !isStillThere
    }
  }

  // MARK: The answer

  func onHeaders(_ metadata: Metadata) {}
  func onWritable() {}

  func onMessage(_ response: NewswireInternalV1.ForwardResponse) {
    for (index, outcome) in zip(response.indexes, response.outcomes) {
      guard writes.indices.contains(Int(index)) else {
        call?.cancel(Status(.internal, "\(leaderName) has answered write \(index) of \(writes.count)"))
        return
      }
      if let error = outcome.error {
        retry([Int(index)], after: Refusal(detail: error))
      } else if let write = writes[Int(index)].take() {
        write.completion(write.forwarding.outcomes(of: outcome, by: leaderName))
      }
    }
  }

  func onClosed(_ status: Status) {
    if let watch { lane.leaders.stop(watch) }
    timer.take()?.cancel()
    call = nil
    let failure = status.code == .ok ? Status(.internal, "the leader has left a write unanswered") : status
    // What refuses this call need not refuse a `Produce`: older brokers lack the method, and small messages always find room.
    let isAboutCall = [.unsupported, .resourceExhausted].contains(status.refusal?.reason)
    retry(writes.indices, after: isAboutCall ? nil : failure)
  }
}
