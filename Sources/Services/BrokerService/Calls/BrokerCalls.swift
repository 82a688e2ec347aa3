internal import ClusterMetadata
internal import Messages
internal import Model
internal import Node
internal import Runtime
internal import Transport

/// The `newswire.v1.Broker` service for callers of one listener.
final class BrokerCalls: Sendable {
  typealias API = NewswireV1
  let id: BrokerID
  let listener: String
  let view: MetadataView
  let lanes: BrokerLanes
  let channels: NodeChannels
  let folders: BrokerFolders
  let health: DiskHealth
  let producerIDs: ProducerIDs
  let budget: CallBudget
  let metrics: BrokerMetrics
  let routing: CallRouting
  /// This node's name in answers.
  let nodeName: String
  /// The trailing metadata of answers from this node itself.
  let trailers: Metadata

  init(
    name: NodeName, listener: String, view: MetadataView, lanes: BrokerLanes, channels: NodeChannels,
    folders: BrokerFolders, health: DiskHealth, producerIDs: ProducerIDs, budget: CallBudget, metrics: BrokerMetrics
  ) {
    id = BrokerID(name.number ?? 0)
    self.listener = listener
    self.view = view
    self.lanes = lanes
    self.channels = channels
    self.folders = folders
    self.health = health
    self.producerIDs = producerIDs
    self.budget = budget
    self.metrics = metrics
    nodeName = name.short
    routing = CallRouting(name: nodeName, view: view, channels: channels)
    var trailers = Metadata()
    trailers.add(CallRouting.nodeKey, nodeName)
    self.trailers = trailers
  }

  func register(on router: inout Router) {
    router.unary(API.Broker.produce) { [self] request, call in produce(request, call) }
    router.stream(API.Broker.produceStream) { [self] call in ProduceStream(call, self) }
    router.stream(NewswireInternalV1.Forwarding.forward, isForClients: true) { [self] in ForwardStream($0, self) }
    router.stream(API.Broker.consume) { [self] call in ConsumeStream(call, self) }
    router.unary(API.Broker.fetch) { [self] request, call in FetchOperation(call, self).start(request) }
    router.unary(API.Broker.listOffsets) { [self] request, context in try await listOffsets(request, context) }
    router.unary(API.Broker.deleteRecords) { [self] request, context in try await deleteRecords(request, context) }
    router.unary(API.Broker.describeLogs, isCostly: true) { [self] request, context in
      try await describeLogs(request, context)
    }
    router.unary(API.Broker.allocateProducer) { [self] request, context in
      guard request.transactionalID.isEmpty else {
        throw Refusal(.unsupported, "transactions are not supported yet", field: "transactional_id")
      }
      let id = try await producerIDs.next()
      context.answer?.trailers = trailers
      return API.AllocateProducerResponse(producerID: id.rawValue, producerEpoch: 0)
    }
  }
}

// MARK: - Who is responsible

extension MetadataImage {
  /// An in-sync follower in this rack; nil if the leader is there itself or there is none.
  func replica(of state: PartitionState, in rack: String, preferably own: BrokerID) -> BrokerID? {
    func isNear(_ broker: BrokerID) -> Bool {
      self.broker(broker).map { $0.registration.rack == rack && $0.availability == .active } ?? false
    }
    guard !rack.isEmpty, let leader = state.leader, !isNear(leader) else { return nil }
    return state.isr.contains(own) && isNear(own) ? own : state.isr.first(where: isNear)
  }

  /// The topic with this name or id. Throws if it does not exist.
  func topic(called name: String, id bytes: [UInt8]) throws(Refusal) -> Topic {
    guard cluster != nil else {
      throw Refusal(.coordinatorNotAvailable, "this broker has not heard from a coordinator yet")
    }
    guard !name.isEmpty || !bytes.isEmpty else {
      throw Refusal(.invalidRequest, "neither topic nor topic_id is given", field: "topic")
    }
    guard bytes.isEmpty || bytes.count == 16 else {
      throw Refusal(.invalidRequest, "topic_id has \(bytes.count) bytes instead of 16", field: "topic_id")
    }
    guard let topic = topic(name: name, id: bytes) else {
      throw unknownTopic(NewswireV1.TopicReference(topic: name, topicID: bytes))
    }
    return topic
  }
}

extension Topic {
  /// The state of the partition with this index. Throws if it does not exist.
  func state(of index: Int32) throws(Refusal) -> PartitionState {
    guard index >= 0, let state = self[PartitionIndex(index)] else {
      throw Refusal(
        .partitionOutOfRange, "topic \"\(name)\" has partitions 0 to \(partitions.count - 1), not \(index)",
        metadata: ["partition_count": "\(partitions.count)"], field: "partition")
    }
    return state
  }

  func place(_ index: Int32) -> TopicPartition { TopicPartition(topic: id, partition: PartitionIndex(index)) }
}

extension BrokerCalls {
  /// The broker that leads a partition, according to the metadata.
  private func responsible(
    for state: PartitionState, of topic: TopicID, _ name: String, in image: MetadataImage
  ) -> Responsible {
    guard let leader = state.leader else {
      return .nobody(Refusal(.leaderNotAvailable, "\(name) has no leader at the moment"))
    }
    guard leader != id else { return .here }
    guard let listeners = image.broker(leader)?.registration.listeners, let own = listeners.first,
      let address = listeners.at(listener)
    else {
      return .nobody(Refusal(.leaderNotAvailable, "broker \(leader), the leader of \(name), is unknown"))
    }
    let refusal = Refusal(
      .notLeader, "broker \(leader) leads \(name), not broker \(id)",
      metadata: [
        "leader_id": "\(leader)", "leader_address": address.endpoint,
        "leader_epoch": "\(state.leaderEpoch)", "topic_id": "\(topic)",
      ])
    return .elsewhere(node: "broker/\(leader)", address: own, refusal: refusal)
  }

  /// True if the refusal may only mean that the leader has not learned yet what this broker knows of `place`.
  func isLeaderBehind(_ refusal: Refusal, of place: TopicPartition) -> Bool {
    refusal.reason.suggestsStaleMetadata && view.image.partition(place) != nil
  }

  /// True if another broker leads. One that is stopping holds no other writes: a leader may never come.
  func isLedElsewhere(_ place: TopicPartition) -> Bool { view.image.partition(place)?.leader ?? id != id }

  /// Completes a replica's NOT_LEADER: it does not know its leader's address.
  func withLeaderAddress(_ refusal: Refusal, of place: TopicPartition) -> Refusal {
    guard refusal.reason == .notLeader, refusal.metadata["replica_id"] == nil,
      case .elsewhere(_, _, let fuller)? = try? responsible(for: place)
    else { return refusal }
    return fuller
  }

  /// The broker that leads the partition now or, for readers in a rack, an in-sync follower there.
  func responsible(for place: TopicPartition, rack: String = "") throws(Refusal) -> Responsible {
    let image = view.image
    guard let topic = image.topic(place.topic) else {
      throw Refusal(.unknownTopic, "the topic with the id \(place.topic) has been deleted")
    }
    let state = try topic.state(of: place.partition.rawValue)
    let name = "partition \(place.partition) of \"\(topic.name)\""
    guard let near = image.replica(of: state, in: rack, preferably: id),
      let listeners = image.broker(near)?.registration.listeners, let own = listeners.first,
      let address = listeners.at(listener)
    else { return responsible(for: state, of: place.topic, name, in: image) }
    guard near != id else { return .here }
    let refusal = Refusal(
      .notLeader, "broker \(near) holds \(name) in rack \"\(rack)\", not broker \(id)",
      metadata: ["replica_id": "\(near)", "replica_address": address.endpoint])
    return .elsewhere(node: "broker/\(near)", address: own, refusal: refusal)
  }
}

extension Refusal {
  static var stopping: Refusal { Refusal(.shuttingDown, "this broker is stopping") }

  /// Turns any error into a refusal for the caller.
  init(_ error: any Error) {
    switch error {
    case let refusal as Refusal: self = refusal
    case let status as Status: self = status.refusal ?? Refusal(status)
    case is CancellationError: self.init(.deadlineExceeded, "the caller is no longer waiting")
    default: self.init(.internal, "\(error)")
    }
  }

  private init(_ status: Status) {
    switch status.code {
    case .deadlineExceeded: self.init(.deadlineExceeded, status.message)
    case .unavailable: self.init(.leaderNotAvailable, status.message)
    case .resourceExhausted: self.init(.resourceExhausted, status.message)
    default: self.init(.internal, "\(status)")
    }
  }
}
