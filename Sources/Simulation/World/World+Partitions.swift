import ClusterMetadata
import Model

/// The calls by which clients and group coordinators reach a partition.
extension World {
  /// Calls the replica of `place` on `broker`, which refuses if it has none. `completion` is called with nil on timeout.
  func call<Answer>(
    from caller: Process, to place: TopicPartition, on broker: BrokerID, timeout: Duration, isRepeatable: Bool = true,
    _ body: @escaping (BrokerReplica, @escaping (Result<Answer, Refusal>) -> Void) -> Void,
    completion: @escaping (Result<Answer, Refusal>?) -> Void
  ) {
    call(from: caller, to: .broker(broker), timeout: timeout, isRepeatable: isRepeatable) { process, reply in
      guard let replica = (process as? BrokerProcess)?.replica(place) else { return reply(.failure(.noReplica)) }
      body(replica, reply)
    } completion: {
      completion($0)
    }
  }

  /// Asks the coordinator who leads `place`. `found` is called only if it names a leader.
  func findLeader(of place: TopicPartition, for caller: Process, _ found: @escaping (BrokerID) -> Void) {
    call(from: caller, to: .coordinator, timeout: .milliseconds(500)) { process, reply in
      reply((process as? CoordinatorProcess)?.image.partition(place)?.leader)
    } completion: { (answer: BrokerID??) in
      if let leader = answer ?? nil { found(leader) }
    }
  }
}

extension Refusal {
  /// The answer of a broker that has no replica of the partition.
  static var noReplica: Refusal { Refusal(.leaderNotAvailable, "no replica") }
}
