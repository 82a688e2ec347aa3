internal import NewswireClient

/// What brokers say about their replicas.
struct ReplicaSurvey {
  /// How long a broker may take to answer.
  static let patience = Duration.seconds(3)

  /// By partition and broker.
  private(set) var logs: [TopicPartition: [Int32: LogDescription]] = [:]
  /// Why brokers have not answered.
  private var silent: [Int32: String] = [:]

  /// Asks the brokers, all at once, about these topics, or about all if none is named.
  init(of topics: [String], on brokers: Set<Int32>, _ client: NewswireClient) async {
    let calls = brokers.map { broker in
      (broker, Task { try await client.admin.describeLogs(broker: broker, topics: topics, timeout: Self.patience) })
    }
    for (broker, call) in calls {
      do {
        for log in try await call.value.logs { logs[log.partition, default: [:]][broker] = log }
      } catch {
        silent[broker] = "\(error)"
      }
    }
  }

  /// Says why brokers have not answered, which would be too long for a table.
  func explainSilence() {
    for (broker, cause) in silent.sorted(by: { $0.key < $1.key }) { StandardStreams.warn("Broker \(broker): \(cause)") }
  }

  /// What is wrong with a partition's replicas, in words and by broker, as far as the metadata cannot tell.
  func problems(of partition: PartitionDescription, in topic: String) -> [Int32: String] {
    let replicas = logs[TopicPartition(topic, partition.partition)] ?? [:]
    let end = partition.leaderLog(among: replicas)?.highWatermark
    var problems: [Int32: String] = [:]
    for broker in partition.replicas {
      if let problem = replicas[broker]?.problem {
        problems[broker] = problem
      } else if partition.offlineReplicas.contains(broker) {
        continue
      } else if silent[broker] != nil {
        problems[broker] = "does not answer"
      } else if !partition.inSyncReplicas.contains(broker), let log = replicas[broker], let end, end > log.logEndOffset
      {
        problems[broker] = "behind by \(end &- log.logEndOffset) offsets"
      }
    }
    return problems
  }
}

extension PartitionDescription {
  /// The leader's log, if its offsets are known.
  func leaderLog(among replicas: [Int32: LogDescription]) -> LogDescription? {
    leader.flatMap { replicas[$0] }.flatMap { $0.error == nil || $0.isPartlyReadable ? $0 : nil }
  }
}

extension LogDescription {
  /// The replica's error as reported by its broker.
  fileprivate var problem: String? {
    error?.message ?? folder.flatMap { folder in folder.error.map { "disk folder \(folder.path): \($0.message)" } }
  }
}
