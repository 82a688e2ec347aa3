import ClusterMetadata
import Model
import Partition

/// An operator who accepts the loss of records as soon as a partition has no leader.
///
/// Only cleaned partitions are treated so. The others keep showing that nothing is ever lost.
struct UncleanOperator {
  let cluster: SimulatedCluster
  let place: TopicPartition

  /// Elects a leader if the partition lacks one within `patience`.
  func watch(for patience: Duration) {
    let pause = Duration.milliseconds(100)
    guard patience > .zero, !elect() else { return }
    cluster.world.after(pause, nil) { watch(for: patience - pause) }
  }

  private func elect() -> Bool {
    guard let coordinator = cluster.coordinator, !coordinator.isPaused, coordinator.hasCommittedAll,
      let state = coordinator.image.partition(place), state.leader == nil,
      let candidates = candidates(state, in: coordinator.image), !candidates.isEmpty
    else { return false }
    cluster.world.eras.end(place, with: state.leaderEpoch)
    cluster.world.count(.uncleanElections)
    cluster.world.trace(place, "an operator asks for an unclean election among \(candidates.keys.sorted())")
    let target = ElectLeaders.Target(topic: .id(place.topic), partition: place.partition)
    coordinator.request(.electLeaders(ElectLeaders(partitions: [target], kind: .unclean([place: candidates])))) {
      [unowned coordinator, world = cluster.world] answer in
      // A full disk refuses the whole request.
      if coordinator.hasCommittedAll || (try? answer.get()) == nil { world.eras.forgetFailed(by: coordinator.image) }
    }
    return true
  }

  /// The replicas on active brokers. Nil unless all of them are sound and at rest, so that what the winner holds is certain.
  private func candidates(_ state: PartitionState, in image: MetadataImage) -> [BrokerID: ElectLeaders.Candidate]? {
    var candidates: [BrokerID: ElectLeaders.Candidate] = [:]
    for machine in cluster.machines
    where state.hasReplica(on: machine.id) && image.broker(machine.id)?.availability == .active {
      guard let process = cluster.broker(machine), !process.hasDamage(of: place), let replica = process.replica(place),
        replica.partition.knownEpoch == state.leaderEpoch, replica.storage.isQuiescent, !replica.storage.disk.isSpoiled
      else { return nil }
      candidates[machine.id] = ElectLeaders.Candidate(end: replica.storage.reach, folder: replica.folder)
    }
    return candidates
  }
}
