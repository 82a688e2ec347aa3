public import Model

/// Going on with metadata from a backup. Whatever was decided since is forgotten here, but has left its marks in the
/// brokers' logs.
extension Draft {
  /// The beginning of 2026, in seconds since 1970.
  private static let epochsOrigin: Int64 = 1_767_225_600
  /// Leaves a shard's epoch room to grow within its 30 bits.
  private static let epochFloorMax: Int64 = 1_000_000_000

  /// Skips all numbers that may have been given out, and puts every partition in doubt.
  ///
  /// The new numbers come from the clock, which runs faster than they are used up. A fixed step would give the same ones
  /// again if the backup were restored twice.
  mutating func recoverFromBackup(at time: Timestamp) {
    emit(.producerIDsAllocated(end: max(image.nextProducerID, ProducerID(time.rawValue * 1000))))
    let seconds = Int32(clamping: min(time.rawValue / 1000 - Self.epochsOrigin, Self.epochFloorMax))
    let floor = max(LeaderEpoch(seconds), image.recoveryEpoch.next)
    emit(.recoveryBegun(epoch: floor))
    for (index, shard) in image.groupShards.enumerated() {
      let epoch = max(shard.epoch.next, ShardEpoch(floor.rawValue))
      let owner = GroupShardOwner(owner: shard.owner, ownerEpoch: shard.ownerEpoch, epoch: epoch)
      emit(.groupShardOwnerChanged(shard: PartitionIndex(Int32(index)), owner))
    }
    for (place, state) in image.partitions(where: { _ in true }) {
      let doubted = state.after { next in
        next.isInDoubt = true
        (next.isr, next.eligibleLeaders, next.damaged, next.leader) = (state.replicas.map(\.broker), [], [], nil)
        next.leaderEpoch = max(state.leaderEpoch.next, floor)
      }
      put(doubted, at: place)
    }
  }
}

extension PartitionState {
  /// The state with its replicas in the disk folders where their brokers have found them, if it is in doubt.
  func relocated(to candidates: [BrokerID: ElectLeaders.Candidate]) -> PartitionState {
    guard isInDoubt else { return self }
    var state = self
    state.replicas = replicas.map {
      ReplicaPlace(broker: $0.broker, folder: candidates[$0.broker]?.folder ?? $0.folder)
    }
    return state
  }
}

/// How the metadata that a node has followed relates to the coordinator's.
public enum NodeHistory: Sendable {
  /// The coordinator's continues it.
  case shared
  /// A recovery from a backup has replaced it.
  case replaced
  /// It has records that the coordinator lacks, whose metadata must therefore be from a backup.
  case unknown
}

extension MetadataImage {
  /// Judges a node that has applied the records before `end`. `differs` means that its last one is known to be another
  /// than the coordinator's.
  public func history(upTo end: MetadataOffset, recoveryEpoch epoch: LeaderEpoch, differs: Bool) -> NodeHistory {
    if end == .zero { return .shared }
    if epoch < recoveryEpoch { return .replaced }
    return epoch > recoveryEpoch || end > endOffset || differs ? .unknown : .shared
  }
}
