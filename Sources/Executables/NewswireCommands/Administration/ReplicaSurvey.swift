internal import NewswireClient

/// What brokers say about their replicas.
struct ReplicaSurvey {
  /// How long a broker may take to answer.
  static let patience = Duration.seconds(3)

  /// By partition and broker.
  private(set) var logs: [TopicPartition: [Int32: LogDescription]] = [:]
  /// The brokers that have not answered.
  private var silent: Set<Int32> = []

  /// Asks the brokers, all at once, about these topics, or about all if none is named.
  init(of topics: [String], on brokers: Set<Int32>, _ client: NewswireClient) async {
    let answers = await withTaskGroup(of: BrokerLogs?.self) { group in
      for broker in brokers {
        group.addTask { try? await client.admin.describeLogs(broker: broker, topics: topics, timeout: Self.patience) }
      }
      return await group.compactMap { $0 }.reduce(into: []) { $0.append($1) }
    }
    silent = brokers.subtracting(answers.map(\.broker))
    for answer in answers { for log in answer.logs { logs[log.partition, default: [:]][answer.broker] = log } }
  }

  /// What is wrong with a partition's replicas, in words and by broker, as far as the metadata cannot tell.
  func problems(of partition: PartitionDescription, in topic: String) -> [Int32: String] {
    let replicas = logs[TopicPartition(topic, partition.partition)] ?? [:]
    let end = partition.leader.flatMap { replicas[$0] }.flatMap { $0.error == nil ? $0.highWatermark : nil }
    var problems: [Int32: String] = [:]
    for broker in partition.replicas {
      if let problem = replicas[broker]?.problem {
        problems[broker] = problem
      } else if partition.offlineReplicas.contains(broker) {
        continue
      } else if silent.contains(broker) {
        problems[broker] = "does not answer"
      } else if !partition.inSyncReplicas.contains(broker), let log = replicas[broker], let end, end > log.logEndOffset
      {
        problems[broker] = "behind by \(end - log.logEndOffset) offsets"
      }
    }
    return problems
  }
}

extension LogDescription {
  /// The replica's error as reported by its broker.
  fileprivate var problem: String? {
    error?.message ?? folder.flatMap { folder in folder.error.map { "disk folder \(folder.path): \($0.message)" } }
  }
}
