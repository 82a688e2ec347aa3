internal import Messages
internal import Model
internal import Runtime

/// Administers a cluster: topics, configuration, brokers, groups and offsets.
///
/// Calls on several items return a separate result for each. Changes are idempotent: the client retries them
/// automatically when an answer is lost, and they are applied only once.
public struct Admin: Sendable {
  let cluster: Cluster

  /// A unique ID that makes a change safe to retry.
  func requestID() -> String {
    var random = SystemRandom()
    return UUID128(random: &random).description
  }
}

/// The result for one item of a call.
public struct ItemResult<Value: Sendable>: Sendable {
  /// The name of the topic, group or partition.
  public let name: String
  /// The item's value, or why it failed.
  public let result: Result<Value, NewswireError>

  /// Returns the value, or throws the item's error.
  public func get() throws -> Value { try result.get() }

  init(_ name: String, _ error: NewswireV1.ErrorDetail?, _ value: @autoclosure () -> Value) {
    self.name = name
    result = if let error { .failure(NewswireError(error)) } else { .success(value()) }
  }
}

/// A topic to create.
public struct NewTopic: Hashable, Sendable {
  /// The topic's name: 1 to 249 of the characters a-z, A-Z, 0-9, '.', '_' and '-'.
  public var name: String
  /// The number of partitions; nil for the cluster's default.
  public var partitions: Int32?
  /// The number of replicas; nil for the cluster's default, which is 3 if there are enough brokers.
  public var replicationFactor: Int32?
  /// The brokers for each partition's replicas, preferred leader first; empty to spread them over brokers and racks.
  public var assignments: [[Int32]]
  /// Configuration values that differ from the defaults.
  public var configs: [String: String]

  /// Creates the description of a new topic.
  public init(
    _ name: String, partitions: Int32? = nil, replicationFactor: Int32? = nil, assignments: [[Int32]] = [],
    configs: [String: String] = [:]
  ) {
    self.name = name
    self.partitions = partitions
    self.replicationFactor = replicationFactor
    self.assignments = assignments
    self.configs = configs
  }
}

/// A topic that has been created.
public struct CreatedTopic: Hashable, Sendable {
  /// The topic's name.
  public let name: String
  /// The number of partitions.
  public let partitions: Int32
  /// The number of replicas of each partition.
  public let replicationFactor: Int32
}

extension Admin {
  /// Creates a topic.
  @discardableResult
  public func createTopic(
    _ name: String, partitions: Int32? = nil, replicationFactor: Int32? = nil, configs: [String: String] = [:],
    validateOnly: Bool = false
  ) async throws -> CreatedTopic {
    let topic = NewTopic(name, partitions: partitions, replicationFactor: replicationFactor, configs: configs)
    return try await only(createTopics([topic], validateOnly: validateOnly)).get()
  }

  /// Creates topics.
  public func createTopics(
    _ topics: [NewTopic], validateOnly: Bool = false
  ) async throws -> [ItemResult<CreatedTopic>] {
    let request = NewswireV1.CreateTopicsRequest(
      topics: topics.map { topic in
        .init(
          name: topic.name, partitions: topic.partitions ?? 0, replicationFactor: topic.replicationFactor ?? 0,
          assignments: topic.assignments.enumerated().map { .init(partition: Int32($0), replicas: $1) },
          configs: topic.configs)
      }, validateOnly: validateOnly, requestID: requestID())
    let answer = try await cluster.call(.coordinator, NewswireV1.Coordinator.createTopics, request)
    return answer.topics.map { topic in
      ItemResult(
        topic.topic, topic.error,
        CreatedTopic(name: topic.topic, partitions: topic.partitions, replicationFactor: topic.replicationFactor))
    }
  }

  /// Deletes a topic and all its records. This cannot be undone.
  public func deleteTopic(_ name: String) async throws {
    try await only(deleteTopics([name])).get()
  }

  /// Deletes topics and all their records. This cannot be undone.
  public func deleteTopics(_ names: [String], validateOnly: Bool = false) async throws -> [ItemResult<Void>] {
    let request = NewswireV1.DeleteTopicsRequest(
      topics: names.map { .init(topic: $0) }, validateOnly: validateOnly, requestID: requestID())
    let answer = try await cluster.call(.coordinator, NewswireV1.Coordinator.deleteTopics, request)
    return answer.topics.map { ItemResult($0.topic, $0.error, ()) }
  }

  /// Changes a topic's configuration or replication factor, or adds partitions. Applies either all changes or none.
  /// Returns the resulting number of partitions.
  @discardableResult
  public func alterTopic(
    _ name: String, set: [String: String] = [:], reset: [String] = [], partitions: Int32? = nil,
    replicationFactor: Int32? = nil, validateOnly: Bool = false
  ) async throws -> Int32 {
    let change = NewswireV1.TopicAlteration(
      topic: name, setConfigs: set, resetConfigs: reset, partitions: partitions ?? 0,
      replicationFactor: replicationFactor ?? 0)
    let request = NewswireV1.AlterTopicsRequest(topics: [change], validateOnly: validateOnly, requestID: requestID())
    let answer = try await cluster.call(.coordinator, NewswireV1.Coordinator.alterTopics, request)
    let count = try only(answer.topics.map { ItemResult($0.topic, $0.error, $0.partitions) }).get()
    if partitions != nil, !validateOnly { await cluster.lookUpAgain(name) }
    return count
  }

  /// Describes the named topics and all their partitions. Throws if one of the topics does not exist.
  public func describeTopics(_ names: [String]) async throws -> [TopicDescription] {
    // A request without names would ask for all topics.
    guard !names.isEmpty else { return [] }
    let request = NewswireV1.DescribeTopicsRequest(topics: names.map { .init(topic: $0) })
    let answer = try await cluster.call(nil, NewswireV1.Metadata.describeTopics, request)
    return try answer.topics.map { topic in
      if let error = topic.error { throw NewswireError(error) }
      return TopicDescription(topic)
    }
  }

  /// Lists all topics, ordered by name.
  public func listTopics(includeInternal: Bool = false) async throws -> [TopicDescription] {
    var topics: [TopicDescription] = []
    var token = ""
    repeat {
      let request = NewswireV1.DescribeTopicsRequest(includeInternal: includeInternal, pageToken: token)
      let answer = try await cluster.call(nil, NewswireV1.Metadata.describeTopics, request)
      topics += answer.topics.filter { $0.error == nil }.map { TopicDescription($0) }
      token = answer.nextPageToken
    } while !token.isEmpty
    return topics
  }

  /// The configuration of a topic, or without one, the configuration that a new topic would get.
  public func describeConfigs(topic: String? = nil, keys: [String] = []) async throws -> [ConfigEntry] {
    let request = NewswireV1.DescribeConfigsRequest(topics: topic.map { [.init(topic: $0)] } ?? [], keys: keys)
    let answer = try await cluster.call(.coordinator, NewswireV1.Coordinator.describeConfigs, request)
    let topic = try only(answer.topics)
    if let error = topic.error { throw NewswireError(error) }
    return topic.configs.map { ConfigEntry($0) }
  }

  /// The only item in the answer to a call about one item.
  func only<Item>(_ items: [Item]) throws -> Item {
    guard items.count == 1 else {
      throw NewswireError(.internal, "the cluster answered with \(items.count) items where one was asked for")
    }
    return items[0]
  }
}
