import Model
import SegmentedLog

/// Scrubs a broker's replicas one after another to find damaged data.
final class SimulatedScrubbing {
  private unowned let broker: BrokerProcess
  private let world: World
  /// The replica being scrubbed, and how far.
  private var place: TopicPartition?
  private var reached: SegmentCheck.CheckedPlace?

  private static let pieceBytes = 8 << 10

  init(on broker: BrokerProcess, in world: World) {
    self.broker = broker
    self.world = world
  }

  /// Reads one piece. Called periodically.
  func timeElapsed() {
    guard let replica = nextReplica() else { return }
    guard replica.storage.log.state.isUsable, !broker.hasDamage(of: replica.place),
      let check = replica.storage.log.check(after: reached, bytesMax: Self.pieceBytes)
    else { return reached = nil }
    do throws(LogFailure) {
      if reached == nil { try checkManifest(of: replica) }
      let outcome = try check.perform(on: replica.storage.disk)
      reached = outcome.reached
      if outcome.indexes == .damaged { world.count(.damagesScrubbed) }
      if outcome.indexes != .fine {
        try replica.storage.rebuildIndexes(of: check.segment.id)
      }
    } catch {
      reached = nil
      world.count(.damagesScrubbed)
      replica.found(error)
    }
  }

  private func checkManifest(of replica: BrokerReplica) throws(LogFailure) {
    let storage = replica.storage
    guard storage.isQuiescent, try !storage.log.manifestCheck.perform(on: storage.disk) else { return }
    if !storage.disk.isSpoiled, !storage.disk.mayHaveTornEpochs {
      world.violate("LogsOpen", replica.place, "broker \(broker.id) takes its sound manifest for damaged")
    }
    storage.log.rewriteManifest(into: &storage.effects)
    storage.ask()
  }

  /// The current replica until it has been read completely, then the next one.
  private func nextReplica() -> BrokerReplica? {
    let replicas = broker.sortedReplicas
    if reached != nil, let current = replicas.first(where: { $0.place == place }) { return current }
    let next = replicas.first { replica in place.map { $0 < replica.place } ?? true } ?? replicas.first
    place = next?.place
    reached = nil
    return next
  }
}
