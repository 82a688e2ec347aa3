import Model

extension TopicReference {
  /// True if this refers to the topic of a remembered outcome.
  func means(_ outcome: RememberedRequest.TopicOutcome) -> Bool {
    switch self {
    case .name(let name): name == outcome.name
    case .id(let id): id == outcome.id
    }
  }
}

extension Draft {
  /// The calls whose outcomes are remembered.
  enum RememberedCall: String {
    case createTopics, deleteTopics, alterTopics, removeBroker
  }

  /// The topics for which an earlier attempt of this request succeeded.
  func succeeded(_ call: RememberedCall, _ requestID: String?) -> [RememberedRequest.TopicOutcome] {
    remembered(call, requestID)?.topics ?? []
  }

  /// True if an earlier attempt of this request succeeded.
  func hasSucceeded(_ call: RememberedCall, _ requestID: String?) -> Bool { remembered(call, requestID) != nil }

  private func remembered(_ call: RememberedCall, _ requestID: String?) -> RememberedRequest? {
    requestID.flatMap { image.remembered("\(call.rawValue)/\($0)") }
  }

  /// Remembers the topics for which a request succeeded, unless this attempt adds nothing to earlier ones.
  mutating func remember(
    _ call: RememberedCall, _ requestID: String?, _ outcomes: [RememberedRequest.TopicOutcome]
  ) {
    guard let requestID, !records.isEmpty || outcomes.count > succeeded(call, requestID).count else { return }
    // An ID that is used for ever new topics must not make a record that no node accepts.
    let latest = Array(outcomes.suffix(policy.topicsPerRequestMax))
    emit(.requestRemembered(RememberedRequest(id: "\(call.rawValue)/\(requestID)", topics: latest)))
  }

  /// Refuses a request with too many topics or an invalid request ID.
  func checkSize(_ requestID: String?, _ topicCount: Int) throws(Refusal) {
    guard topicCount <= policy.topicsPerRequestMax else {
      throw Refusal(
        .invalidRequest, "the request names \(topicCount) topics; at most \(policy.topicsPerRequestMax) are allowed",
        field: "topics")
    }
    guard let requestID, requestID.isEmpty || requestID.utf8.count > 64 else { return }
    throw Refusal(
      .invalidRequest, "the request id has \(requestID.utf8.count) bytes; 1 to 64 are allowed", field: "request_id")
  }

  /// The topic created by an earlier attempt of the same request; nil if it has since been deleted.
  func created(_ id: TopicID) -> CreateTopics.Created? {
    image.topic(id).map { topic in
      CreateTopics.Created(
        id: id, name: topic.name, partitionCount: topic.partitions.count,
        replicationFactor: topic.partitions.first?.replicationFactor ?? 0)
    }
  }

  /// Checks that a user may create a topic with this name.
  func checkNew(_ text: String) throws(Refusal) -> TopicName {
    let name: TopicName
    do throws(InvalidName) {
      name = try TopicName(text)
    } catch {
      throw Refusal(.invalidTopicName, error.reason, field: "name")
    }
    guard !name.isInternal else {
      throw Refusal(.invalidTopicName, "names that start with \"__\", as \(name), belong to the cluster", field: "name")
    }
    guard let known = image.topic(named: name) else { return name }
    throw Refusal(
      .topicAlreadyExists, "the topic \(name) exists", metadata: ["topic_id": "\(known.id)"], field: "name")
  }

  /// Returns the topic named by `reference`. Refuses internal topics.
  func checkUserTopic(_ reference: TopicReference) throws(Refusal) -> Topic {
    let topic = try resolve(reference)
    guard !topic.name.isInternal else {
      throw Refusal(.permissionDenied, "the topic \(topic.name) belongs to the cluster itself", field: "topic")
    }
    return topic
  }

  /// Refuses a number of partitions that exceeds the limit of the topic or of the cluster.
  func checkPartitionCount(_ count: Int, added: Int, of name: TopicName) throws(Refusal) {
    guard (1...policy.partitionsPerTopicMax).contains(count) else {
      throw Refusal(
        .invalidPartitionCount,
        "topic \(name) cannot have \(count) partitions; 1 to \(policy.partitionsPerTopicMax) are allowed",
        metadata: ["partition_count_max": "\(policy.partitionsPerTopicMax)"], field: "partitions")
    }
    let present = image.partitionCount + triedPartitionCount
    guard added <= policy.partitionsMax - present else {
      throw Refusal(
        .resourceExhausted,
        "the cluster has \(present) partitions; with \(added) more it would pass \(policy.partitionsMax)",
        field: "partitions")
    }
  }
}
