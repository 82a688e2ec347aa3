import Model

/// Replicas in disk folders that their brokers have come without.
///
/// The folder may come back with everything in it: its disk was not mounted, for instance. So as long as no other
/// replica leads, such a replica stays where it is and counts as one of a dead broker. Once another one leads, it
/// starts over in another folder.
extension Draft {
  /// How many absent folders of a broker are remembered.
  private static let absentMax = 256

  /// The broker's earlier folders that are not in its new registration.
  func absentFolders(in registration: BrokerRegistration) -> [AbsentFolder] {
    guard let known = image.broker(registration.id)?.registration else { return [] }
    let before = known.folders.map { AbsentFolder(id: $0, epoch: known.epoch, incarnation: known.incarnation) }
    let absent = (known.absentFolders + before).filter { !registration.folders.contains($0.id) }
    return absent.suffix(Self.absentMax)
  }

  /// Those of the broker's absent folders that hold some of its replicas.
  func missedFolders(of id: BrokerID) -> [UUID128] {
    guard let absent = image.broker(id)?.registration.absentFolders, !absent.isEmpty else { return [] }
    let used = Set(image.partitions(on: id).compactMap { $0.state.folder(on: id) })
    return absent.map(\.id).filter(used.contains)
  }

  /// The state with new places for replicas in absent folders, if another replica leads.
  func withoutAbsentFolders(_ state: PartitionState, of topic: TopicID) -> PartitionState {
    guard state.leader != nil, state.replicas.contains(where: isAbsent) else { return state }
    let circumstances = circumstances(topic, state)
    return state.after { next in
      for replica in state.replicas where isAbsent(replica) {
        next.lose(replica.broker, .nothing)
        next.place(newPlace(on: replica.broker))
      }
      next.settleAll(in: circumstances)
    }
  }

  /// True if the replica's broker has come without its folder.
  func isAbsent(_ replica: ReplicaPlace) -> Bool {
    replica.folder.flatMap { image.broker(replica.broker)?.lacks($0) } ?? false
  }

  /// The place for a replica that starts over on the broker.
  func newPlace(on id: BrokerID) -> ReplicaPlace {
    var placement = Placement(brokers: image.broker(id).map { [counts.load(of: $0)] } ?? [])
    return placement.place(on: id)
  }
}

extension PartitionState {
  /// Puts the broker's replica into another folder.
  mutating func place(_ replica: ReplicaPlace) {
    guard let index = replicas.firstIndex(where: { $0.broker == replica.broker }) else { return }
    replicas[index] = replica
  }
}
