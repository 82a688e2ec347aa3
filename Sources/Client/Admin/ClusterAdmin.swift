internal import Messages
internal import Model

extension Admin {
  /// The cluster's ID, its nodes and its active coordinator.
  public func describeCluster() async throws -> ClusterDescription {
    ClusterDescription(try await cluster.call(nil, NewswireV1.Metadata.describeCluster, .init()))
  }

  /// The brokers, ordered by ID.
  public func brokers() async throws -> [NodeDescription] {
    try await describeCluster().nodes.filter { $0.role == .broker }
  }

  /// Makes the preferred replica the leader again, for the given partitions or for all that have a different leader.
  ///
  /// With `unclean`, gives leaderless partitions the most complete live replica as their leader. **Acknowledged records
  /// may be lost**, and the partitions must be named. With `validateOnly`, returns what would change without changing
  /// it. More than 10,000 partitions take several calls, of which earlier ones stand if a later one throws.
  public func electLeaders(
    _ partitions: [TopicPartition] = [], unclean: Bool = false, validateOnly: Bool = false
  ) async throws -> [ItemResult<ElectedLeader>] {
    var items: [ItemResult<ElectedLeader>] = []
    for part in partitions.isEmpty ? [[]] : partitions.chunks(ofCount: 10_000) {
      items += try await elect(part, unclean: unclean, validateOnly: validateOnly)
    }
    return items
  }

  private func elect(
    _ partitions: ArraySlice<TopicPartition>, unclean: Bool, validateOnly: Bool
  ) async throws -> [ItemResult<ElectedLeader>] {
    let request = NewswireV1.ElectLeadersRequest(
      partitions: partitions.map { .init(topic: $0.topic, partition: $0.partition) },
      kind: unclean ? .unclean : .preferred, validateOnly: validateOnly, requestID: requestID())
    let answer = try await cluster.call(.coordinator, NewswireV1.Coordinator.electLeaders, request)
    return answer.partitions.map {
      let partition = TopicPartition($0.topic, $0.partition)
      return ItemResult(
        partition.description, $0.error,
        ElectedLeader(
          partition: partition, leader: $0.leaderID, leaderEpoch: $0.leaderEpoch, logEndOffset: $0.logEndOffset,
          passedOver: $0.passedOver))
    }
  }

  /// Moves partitions to the given brokers, preferred leader first. An empty list cancels a move in progress.
  ///
  /// Returns once the moves have been accepted. Use `describeTopics` to follow their progress.
  public func reassignPartitions(
    _ moves: [TopicPartition: [Int32]], validateOnly: Bool = false
  ) async throws -> [ItemResult<ReassignedPartition>] {
    let request = NewswireV1.ReassignPartitionsRequest(
      partitions: moves.sorted { $0.key < $1.key }.map {
        .init(topic: $0.key.topic, partition: $0.key.partition, replicas: $0.value)
      }, validateOnly: validateOnly, requestID: requestID())
    let answer = try await cluster.call(.coordinator, NewswireV1.Coordinator.reassignPartitions, request)
    return answer.partitions.map {
      let partition = TopicPartition($0.topic, $0.partition)
      return ItemResult(
        partition.description, $0.error,
        ReassignedPartition(partition: partition, replicas: $0.replicas, targetReplicas: $0.targetReplicas))
    }
  }

  /// Moves all partitions off a broker, or cancels that. Returns how much is left; call it again with
  /// `validateOnly` to follow the progress.
  public func drainBroker(
    _ id: Int32, cancel: Bool = false, validateOnly: Bool = false
  ) async throws -> BrokerDrain {
    let request = NewswireV1.DrainBrokerRequest(
      brokerID: id, cancel: cancel, validateOnly: validateOnly, requestID: requestID())
    let answer = try await cluster.call(.coordinator, NewswireV1.Coordinator.drainBroker, request)
    return BrokerDrain(
      leadersLeft: answer.leadersLeft, replicasLeft: answer.replicasLeft, replicasStuck: answer.replicasStuck,
      isDraining: answer.draining)
  }

  /// Removes a broker that has been drained or is permanently gone.
  public func removeBroker(_ id: Int32, validateOnly: Bool = false) async throws {
    let request = NewswireV1.RemoveBrokerRequest(brokerID: id, validateOnly: validateOnly, requestID: requestID())
    _ = try await cluster.call(.coordinator, NewswireV1.Coordinator.removeBroker, request)
  }

  /// The disk folders and logs on a broker.
  public func describeLogs(
    broker: Int32, topics: [String] = [], timeout: Duration? = nil
  ) async throws -> BrokerLogs {
    var folders: [LogFolder] = []
    var logs: [LogDescription] = []
    var token = ""
    repeat {
      let request = NewswireV1.DescribeLogsRequest(topics: topics.map { .init(topic: $0) }, pageToken: token)
      let answer = try await describeLogs(broker, request, timeout)
      folders = answer.folders.map { LogFolder($0) }
      logs += answer.logs.map { LogDescription($0, answer.folders) }
      token = answer.nextPageToken
    } while !token.isEmpty
    return BrokerLogs(broker: broker, folders: folders, logs: logs)
  }

  /// The log of one replica; nil if the broker has none.
  public func describeLog(
    of partition: TopicPartition, broker: Int32, timeout: Duration? = nil
  ) async throws -> LogDescription? {
    let request = NewswireV1.DescribeLogsRequest(topics: NewswireV1.TopicPartitions.grouped([partition]))
    let answer = try await describeLogs(broker, request, timeout)
    return answer.logs.first.map { LogDescription($0, answer.folders) }
  }

  /// Computes a checksum over a replica's records, for comparison with other replicas. Starts with the batch that
  /// contains the start of the range and covers at most `bytesMax` bytes.
  public func checksum(
    of partition: TopicPartition, broker: Int32, offsets: Range<Int64>, bytesMax: Int32 = 16 << 20,
    timeout: Duration? = nil
  ) async throws -> LogChecksum {
    let request = NewswireV1.DescribeLogsRequest(
      topics: [.init(topic: partition.topic, partitions: [partition.partition])],
      checksum: .init(startOffset: offsets.lowerBound, endOffset: offsets.upperBound, bytesMax: bytesMax))
    let answer = try await describeLogs(broker, request, timeout)
    if let error = answer.logs.first?.error { throw NewswireError(error) }
    guard let checksum = answer.logs.first?.checksum else {
      throw NewswireError(.brokerNotAvailable, "broker \(broker) has no replica of \(partition)", isRetriable: false)
    }
    return LogChecksum(checksum)
  }

  private func describeLogs(
    _ broker: Int32, _ request: NewswireV1.DescribeLogsRequest, _ timeout: Duration?
  ) async throws -> NewswireV1.DescribeLogsResponse {
    let answer = try await cluster.call(broker: broker, NewswireV1.Broker.describeLogs, request, timeout: timeout)
    guard answer.brokerID == broker else {
      throw NewswireError(
        .brokerNotAvailable, "broker \(broker) cannot be reached: broker \(answer.brokerID) answered instead",
        isRetriable: true)
    }
    return answer
  }
}
