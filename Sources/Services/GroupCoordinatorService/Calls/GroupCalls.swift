internal import ClusterMetadata
internal import Group
internal import Messages
internal import Model
internal import Node
internal import Runtime
internal import Transport

/// The `newswire.v1.GroupCoordinator` service. Calls are handled by the owner of the group's shard.
struct GroupCalls: Sendable {
  typealias API = NewswireV1
  let shards: ShardDirectory
  let view: MetadataView
  let channels: NodeChannels
  let policy: GroupPolicy
  let name: NodeName
  let listener: String
  let routing: CallRouting
  let ends: PartitionEnds

  init(
    shards: ShardDirectory, view: MetadataView, channels: NodeChannels, policy: GroupPolicy, self name: NodeName,
    listener: String
  ) {
    self.shards = shards
    self.view = view
    self.channels = channels
    self.policy = policy
    self.name = name
    self.listener = listener
    routing = CallRouting(name: name.short, view: view, channels: channels)
    ends = PartitionEnds(view: view, channels: channels)
  }

  func register(on router: inout Router) {
    router.unary(API.GroupCoordinator.heartbeat) { [self] request, context in
      try await onOwner(of: request.group, API.GroupCoordinator.heartbeat, request, context) { shard in
        try await heartbeat(request, context, shard)
      }
    }
    router.unary(API.GroupCoordinator.commitOffsets) { [self] request, context in
      try await onOwner(of: request.group, API.GroupCoordinator.commitOffsets, request, context) { shard in
        try await commitOffsets(request, shard)
      }
    }
    router.unary(API.GroupCoordinator.fetchOffsets) { [self] request, context in
      try await onOwner(of: request.group, API.GroupCoordinator.fetchOffsets, request, context) { shard in
        try await fetchOffsets(request, shard)
      }
    }
    router.unary(API.GroupCoordinator.deleteOffsets, isCostly: true) { [self] request, context in
      try await onOwner(of: request.group, API.GroupCoordinator.deleteOffsets, request, context) { shard in
        try await deleteOffsets(request, shard)
      }
    }
    router.unary(API.GroupCoordinator.resetOffsets, isCostly: true) { [self] request, context in
      try await onOwner(
        of: request.group, API.GroupCoordinator.resetOffsets, request, context, mayRetry: request.mayRetry
      ) { shard in
        try await resetOffsets(request, context, shard)
      }
    }
    router.unary(API.GroupCoordinator.listGroups) { [self] request, context in
      try await listGroups(request, context)
    }
    router.unary(API.GroupCoordinator.describeGroups, isCostly: true) { [self] request, context in
      try await describeGroups(request, context)
    }
    router.unary(API.GroupCoordinator.deleteGroups) { [self] request, context in
      try await deleteGroups(request, context)
    }
  }

  // MARK: Owners

  /// Runs `local` with the group's shard, or forwards the call to the shard's owner.
  ///
  /// `refusal` returns the error that the owner's answer has for the group, so that the call is held while the owner
  /// changes.
  func onOwner<Q: Message, R: Message>(
    of group: String, _ method: Method<Q, R>, _ request: Q, _ context: CallContext,
    refusal: @escaping @Sendable (R) -> API.ErrorDetail? = { _ in nil },
    mayRetry: @Sendable (any Error) -> Bool = CallRouting.isResolvedByFailover,
    _ local: @escaping @Sendable (LoopBound<ShardHost>) async throws -> R
  ) async throws -> R {
    _ = try GroupID(group)
    return try await routing.route(
      context, responsible: { () throws(Refusal) in try owner(of: group) }, mayRetry: mayRetry,
      local: {
        guard let shard = view.image.groupShard(of: group)?.shard, let host = shards.shard(shard) else {
          throw Refusal(.notGroupCoordinator, "the owner of group \"\(group)\" is changing")
        }
        return try await local(host)
      },
      remote: { channel, options in
        let response = try await channel.respond(method, request, options: options)
        if let error = refusal(response.message) { throw Refusal(detail: error) }
        return response
      })
  }

  func owner(of group: String) throws(Refusal) -> Responsible {
    let image = view.image
    guard let (shard, owner) = image.groupShard(of: group) else {
      return .nobody(
        Refusal(
          .coordinatorNotAvailable, "the cluster has no \(MetadataImage.consumerOffsetsName) yet; is a broker up?"))
    }
    guard let id = owner.owner, let node = image.groupCoordinator(id) else {
      return .nobody(Refusal(.coordinatorNotAvailable, "no group coordinator owns shard \(shard) at the moment"))
    }
    if id.rawValue == name.number { return .here }
    guard let internalAddress = node.registration.listeners.first,
      let address = node.registration.listeners.at(listener)
    else { return .nobody(Refusal(.coordinatorNotAvailable, "group coordinator \(id) has no address")) }
    let refusal = Refusal(
      .notGroupCoordinator, "group \"\(group)\" belongs to group coordinator \(id)",
      metadata: ["group_coordinator_id": "\(id)", "address": address.endpoint])
    return .elsewhere(node: "group-coordinator/\(id)", address: internalAddress, refusal: refusal)
  }

  /// Sends a request to a shard and waits for the reply. Cancelling the task withdraws the request.
  func ask(_ request: GroupRequest, _ shard: LoopBound<ShardHost>) async throws -> GroupReply {
    let pending = PendingShardRequest()
    return try await withTaskCancellationHandler {
      try await withCheckedThrowingContinuation { continuation in
        shard.execute { host in
          // A request that a paused node finds in its sockets may be older than what the member has done since.
          guard !pending.isCancelled else {
            return continuation.resume(
              throwing: Refusal(.deadlineExceeded, "the caller is no longer waiting"))
          }
          let token = host.submit(request) { continuation.resume(with: $0.mapError { $0 as any Error }) }
          if pending.asked(token) { host.cancel(token) }
        }
      }
    } onCancel: {
      guard let token = pending.cancelled() else { return }
      shard.execute { $0.cancel(token) }
    }
  }

  // MARK: Names

  /// The partition that a caller refers to. Throws if it does not exist.
  func place(_ topic: String, _ id: [UInt8], _ partition: Int32) throws(Refusal) -> TopicPartition {
    guard let known = view.image.topic(name: topic, id: id) else {
      throw view.image.unknownTopic(API.TopicReference(topic: topic, topicID: id))
    }
    guard known[PartitionIndex(partition)] != nil else {
      throw Refusal(
        .partitionOutOfRange,
        "topic \"\(known.name)\" has partitions 0 to \(known.partitions.count - 1), not \(partition)")
    }
    return TopicPartition(topic: known.id, partition: PartitionIndex(partition))
  }

  /// The partitions that a caller refers to, split into existing and unknown ones. A topic without partitions stands
  /// for all of them. One that exists is listed once, however often it is named.
  func places(_ topics: [API.TopicPartitions]) throws(Refusal) -> (known: [TopicPartition], unknown: [UnknownPartition])
  {
    var (known, unknown): ([TopicPartition], [UnknownPartition]) = ([], [])
    for entry in topics {
      let present = view.image.topic(name: entry.topic, id: entry.topicID)?.partitions.count ?? 1
      let partitions = entry.partitions.isEmpty ? Array(0..<Int32(present)) : entry.partitions
      guard known.count + unknown.count + partitions.count <= policy.partitionsPerRequestMax else {
        throw Refusal(
          .invalidRequest, "more than \(policy.partitionsPerRequestMax) partitions are named", field: "topics")
      }
      // The answer repeats these for each partition.
      let (name, id) = (entry.topic.cut(toBytes: TopicName.lengthMax), Array(entry.topicID.prefix(16)))
      for partition in partitions {
        do throws(Refusal) {
          known.append(try place(entry.topic, entry.topicID, partition))
        } catch {
          unknown.append(
            UnknownPartition(topic: name, topicID: id, partition: partition, error: API.ErrorDetail(error)))
        }
      }
    }
    var seen: Set<TopicPartition> = []
    return (known.filter { seen.insert($0).inserted }, unknown)
  }

  /// All partitions of these topics, sorted.
  func allPlaces(in topics: Set<TopicID>) -> [TopicPartition] {
    let image = view.image
    return topics.sorted().compactMap { image.topic($0) }.flatMap { image.partitions(of: $0).map(\.place) }
  }

  func topicName(_ id: TopicID) -> String { view.image.topic(id)?.name.description ?? "" }

  /// Encodes the partitions, leaving out those of deleted topics.
  func wire(_ places: some Collection<TopicPartition>) -> [API.TopicPartitions] {
    let image = view.image
    return byTopic(places).compactMap { entry in
      guard let topic = image.topic(entry.topic) else { return nil }
      return API.TopicPartitions(
        topic: topic.name.description, topicID: entry.topic.bytes, partitions: entry.partitions)
    }
  }
}

/// A partition that does not exist. The answer reports it alongside the results for the others.
struct UnknownPartition {
  let topic: String
  let topicID: [UInt8]
  let partition: Int32
  let error: NewswireV1.ErrorDetail
}
