public import ClusterMetadata
public import Model
public import Partition

/// A replica of this broker, as assigned by the metadata.
public struct ReplicaAssignment: Sendable {
  /// The partition.
  public let place: TopicPartition
  /// The name of its topic.
  public let topic: TopicName
  /// The settings of its topic.
  public let configuration: TopicConfiguration
  /// Its leader and replicas.
  public let state: PartitionState
  /// This process's registration in the same metadata.
  public let registration: BrokerEpoch
  /// The disk folder that the replica belongs in; nil if any will do.
  let folder: UUID128?
  let candidates: [InSyncSet.Member]

  /// What the replica needs to know for its role.
  public var partition: PartitionAssignment {
    PartitionAssignment(
      leader: state.leader, leaderEpoch: state.leaderEpoch, partitionEpoch: state.epoch,
      replicas: isInSyncAll ? state.isr : state.replicas.map(\.broker), isr: state.isr,
      replicationFactor: state.replicationFactor, candidates: candidates)
  }

  /// True if all replicas are in sync, in the same order. The two lists can then share memory, for thousands of
  /// partitions.
  private var isInSyncAll: Bool { state.replicas.lazy.map(\.broker).elementsEqual(state.isr) }

  func belongs(in folder: UUID128) -> Bool { self.folder == nil || self.folder == folder }
}

extension MetadataImage {
  /// The replicas that `leader` may propose for the in-sync set; none if it does not lead.
  func candidates(in state: PartitionState, for leader: BrokerID) -> [InSyncSet.Member] {
    guard state.leader == leader else { return [] }
    return state.replicas.compactMap { replica in
      guard !state.isr.contains(replica.broker), let broker = broker(replica.broker),
        broker.availability(of: replica.folder) == .active
      else { return nil }
      return InSyncSet.Member(broker: broker.id, epoch: broker.epoch)
    }
  }
}
