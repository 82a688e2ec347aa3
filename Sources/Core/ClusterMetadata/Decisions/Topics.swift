import Model

extension Draft {
  /// Returns the topic named by `reference`.
  func resolve(_ reference: TopicReference) throws(Refusal) -> Topic {
    let topic =
      switch reference {
      case .name(let name): image.topic(named: name)
      case .id(let id): image.topic(id)
      }
    guard let topic else { throw Refusal(.unknownTopic, "there is no topic \(reference)", field: "topic") }
    return topic
  }

  /// Creates topics. Each succeeds or fails separately.
  mutating func createTopics(_ request: CreateTopics) throws(Refusal) -> [Result<CreateTopics.Created, Refusal>] {
    try checkSize(request.requestID, request.topics.count)
    defer { triedPartitionCount = 0 }
    let done = succeeded(.createTopics, request.requestID)
    let names = Dictionary(grouping: request.topics, by: \.name)
    var outcomes: [RememberedRequest.TopicOutcome] = []
    let results = request.topics.map { topic -> Result<CreateTopics.Created, Refusal> in
      do throws(Refusal) {
        guard names[topic.name]?.count == 1 else {
          throw Refusal(
            .invalidRequest, "the request names the topic \"\(topic.name.cut(toBytes: TopicName.lengthMax))\" twice",
            field: "name")
        }
        if let known = done.first(where: { $0.name == topic.name }), let answer = created(known.id) {
          return .success(answer)
        }
        let answer = try createTopic(topic, validateOnly: request.validateOnly)
        outcomes.append(.init(name: topic.name, id: answer.id))
        return .success(answer)
      } catch {
        return .failure(error)
      }
    }
    // One that was deleted in between has been created again.
    let present = done.filter { old in !outcomes.contains { $0.name == old.name } }
    if !request.validateOnly { remember(.createTopics, request.requestID, present + outcomes) }
    return results
  }

  private mutating func createTopic(
    _ wish: CreateTopics.NewTopic, validateOnly: Bool
  ) throws(Refusal) -> CreateTopics.Created {
    let name = try checkNew(wish.name)
    try checkLength(of: wish.overrides)
    _ = try TopicConfiguration(overrides: wish.overrides)
    let count = wish.partitionCount ?? wish.assignments?.count ?? policy.defaultPartitionCount
    try checkPartitionCount(count, added: count, of: name)
    let partitions = try placed(
      PlacementSpec(
        topic: name, partitionCount: count, replicationFactor: wish.replicationFactor, assignments: wish.assignments,
        present: []))
    if validateOnly { triedPartitionCount += count } else { emitTopic(wish.id, name, wish.overrides, partitions) }
    return CreateTopics.Created(
      id: wish.id, name: name, partitionCount: count, replicationFactor: partitions.first?.replicas.count ?? 0)
  }

  private mutating func emitTopic(
    _ id: TopicID, _ name: TopicName, _ overrides: [String: String], _ partitions: [PartitionState]
  ) {
    emit(.topicCreated(id, name, overrides: overrides))
    emitPartitions(partitions, of: id, from: 0)
  }

  private mutating func emitPartitions(_ partitions: [PartitionState], of topic: TopicID, from first: Int) {
    for (index, state) in partitions.enumerated() {
      let place = TopicPartition(topic: topic, partition: PartitionIndex(Int32(first + index)))
      emit(.partitionCreated(place, state))
    }
  }

  /// Creates `__consumer_offsets` unless it exists, and assigns its shards.
  mutating func ensureConsumerOffsets(_ id: TopicID) throws(Refusal) -> TopicID {
    if let known = image.topic(named: MetadataImage.consumerOffsetsName) { return known.id }
    guard let name = try? TopicName(MetadataImage.consumerOffsetsName), image.topic(id) == nil else {
      throw Refusal(.internal, "\(id) is the id of another topic")
    }
    let partitions = try placed(
      PlacementSpec(
        topic: name, partitionCount: policy.consumerOffsetsPartitionCount, replicationFactor: nil, assignments: nil,
        present: []))
    // A shard reads its whole log after each change of leader, and the active segment is never compacted.
    let overrides: [TopicConfigurationKey: String] = [
      .cleanupPolicy: "compact", .segmentBytes: "\(8 << 20)", .compressionType: "producer",
    ]
    let named = Dictionary(uniqueKeysWithValues: overrides.map { ($0.key.rawValue, $0.value) })
    emitTopic(id, name, named, partitions)
    assignGroupShards()
    return id
  }

  /// Deletes topics. Each succeeds or fails separately.
  mutating func deleteTopics(_ request: DeleteTopics) throws(Refusal) -> [Result<TopicID, Refusal>] {
    try checkSize(request.requestID, request.topics.count)
    let done = succeeded(.deleteTopics, request.requestID)
    var outcomes: [RememberedRequest.TopicOutcome] = []
    let results = request.topics.map { reference -> Result<TopicID, Refusal> in
      if let known = done.first(where: { reference.means($0) }) { return .success(known.id) }
      do throws(Refusal) {
        let topic = try checkUserTopic(reference)
        if !request.validateOnly { emit(.topicDeleted(topic.id)) }
        outcomes.append(.init(name: topic.name.description, id: topic.id))
        return .success(topic.id)
      } catch {
        return .failure(error)
      }
    }
    if !request.validateOnly { remember(.deleteTopics, request.requestID, done + outcomes) }
    return results
  }

  /// Changes topics. Each succeeds or fails separately.
  mutating func alterTopics(_ request: AlterTopics) throws(Refusal) -> [Result<TopicID, Refusal>] {
    try checkSize(request.requestID, request.changes.count)
    defer { triedPartitionCount = 0 }
    let done = succeeded(.alterTopics, request.requestID)
    let named = Dictionary(grouping: request.changes) { (try? resolve($0.topic))?.id }
    var outcomes: [RememberedRequest.TopicOutcome] = []
    let results = request.changes.map { change -> Result<TopicID, Refusal> in
      if let known = done.first(where: { change.topic.means($0) }) { return .success(known.id) }
      do throws(Refusal) {
        guard named[try resolve(change.topic).id]?.count == 1 else {
          throw Refusal(.invalidRequest, "the request names the topic \(change.topic) twice", field: "topic")
        }
        let topic = try alterTopic(change, validateOnly: request.validateOnly)
        outcomes.append(.init(name: topic.name.description, id: topic.id))
        return .success(topic.id)
      } catch {
        return .failure(error)
      }
    }
    if !request.validateOnly { remember(.alterTopics, request.requestID, done + outcomes) }
    return results
  }

  private mutating func alterTopic(_ change: AlterTopics.Change, validateOnly: Bool) throws(Refusal) -> Topic {
    let topic = try checkUserTopic(change.topic)
    let overrides = try checkOverrides(change, of: topic)
    let added = try checkAdded(change, to: topic)
    let moved = try change.replicationFactor.map { factor throws(Refusal) in try targets(for: topic, factor: factor) }
    guard !validateOnly else {
      triedPartitionCount += added.count
      return topic
    }
    for (place, state) in moved ?? [] { settle(place, state) }
    if overrides != topic.overrides {
      emit(.topicConfigurationChanged(topic.id, overrides: overrides))
      if topic.configuration.flush == .os, image.topic(topic.id)?.configuration.flush != .os {
        emit(.topicSynced(topic.id, since: image.endOffset))
      }
      changeMinimum(of: topic.id, from: topic.configuration)
    }
    emitPartitions(added, of: topic.id, from: topic.partitions.count)
    return topic
  }

  /// Updates the partitions whose minimum of in-sync replicas has changed with the topic's configuration.
  ///
  /// With a lower minimum, a leader may acknowledge records without the eligible replicas, so they are no longer
  /// eligible. With a higher one, replicas that leave the set become eligible. The leader must know that first, so
  /// proposals that it made before are refused: their partition epoch is over.
  private mutating func changeMinimum(of topic: TopicID, from configuration: TopicConfiguration) {
    guard let changed = image.topic(topic) else { return }
    for (place, state) in image.partitions(of: changed) {
      let circumstances = circumstances(topic, state)
      let before = configuration.insyncReplicasMin(replicationFactor: state.replicationFactor)
      guard circumstances.insyncReplicasMin != before || !state.target.isEmpty else { continue }
      // Without a leader, the eligible replicas still hold everything.
      var next = state.leader == nil ? state : state.settled(in: circumstances)
      next.epoch = state.epoch.next
      put(next, at: place)
    }
  }

  private func checkOverrides(_ change: AlterTopics.Change, of topic: Topic) throws(Refusal) -> [String: String] {
    var overrides = topic.overrides
    for key in change.unset {
      // A later version may have set a key that this one does not know.
      if topic.overrides[key] == nil { _ = try TopicConfigurationKey(named: key, field: key) }
      guard change.set[key] == nil else {
        throw Refusal(.invalidConfiguration, "\(key) is both set and reset", field: key)
      }
      overrides[key] = nil
    }
    try checkLength(of: change.set)
    overrides.merge(change.set) { $1 }
    _ = try TopicConfiguration(overrides: overrides)
    return overrides
  }

  /// Every node keeps the values as they were written, even a number with a million leading zeros.
  private func checkLength(of values: [String: String]) throws(Refusal) {
    for (key, value) in values.sorted(by: { $0.key < $1.key }) where value.utf8.count > 200 {
      throw Refusal(
        .invalidConfiguration,
        "the value of \"\(key.cut(toBytes: 100))\" has \(value.utf8.count) bytes; at most 200 are allowed", field: key)
    }
  }

  private func checkAdded(_ change: AlterTopics.Change, to topic: Topic) throws(Refusal) -> [PartitionState] {
    let present = topic.partitions.count
    guard let count = change.partitionCount, count != present else {
      guard change.assignments?.isEmpty ?? true else {
        throw Refusal(
          .invalidRequest, "there are assignments but no partitions to add to \(topic.name)", field: "assignments")
      }
      return []
    }
    guard count > present else {
      throw Refusal(
        .invalidPartitionCount, "topic \(topic.name) has \(present) partitions and cannot shrink to \(count)",
        metadata: ["partition_count": "\(present)"], field: "partitions")
    }
    try checkPartitionCount(count, added: count - present, of: topic.name)
    return try placed(
      PlacementSpec(
        topic: topic.name, partitionCount: count - present,
        replicationFactor: change.replicationFactor ?? topic.partitions.map(\.targetOrReplicas.count).max(),
        assignments: change.assignments, present: Array(topic.partitions)))
  }
}
