import Model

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
    let floor = Int32(clamping: min(time.rawValue / 1000 - Self.epochsOrigin, Self.epochFloorMax))
    for (index, shard) in image.groupShards.enumerated() {
      let epoch = max(shard.epoch.next, ShardEpoch(floor))
      let owner = GroupShardOwner(owner: shard.owner, ownerEpoch: shard.ownerEpoch, epoch: epoch)
      emit(.groupShardOwnerChanged(shard: PartitionIndex(Int32(index)), owner))
    }
    for (place, state) in image.partitions(where: { _ in true }) {
      let doubted = state.after { next in
        next.isInDoubt = true
        (next.isr, next.eligibleLeaders, next.damaged, next.leader) = (state.replicas.map(\.broker), [], [], nil)
        next.leaderEpoch = max(state.leaderEpoch.next, LeaderEpoch(floor))
      }
      put(doubted, at: place)
    }
  }
}
