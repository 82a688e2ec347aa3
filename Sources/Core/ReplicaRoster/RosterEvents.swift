public import ClusterMetadata
public import Model
public import SegmentedLog

/// What a broker knows about its disks without reading them.
public protocol DiskInventory {
  /// The damage that has been noted for a replica; nil if there is none.
  func damage(of place: TopicPartition) -> ReplicaDamage?
  /// True if the replica's log has been created in the folder, and not been deleted or set aside since.
  func hasHeld(_ place: TopicPartition, in folder: UUID128) -> Bool
}

extension ReplicaRoster {
  /// What happens to a broker's replicas.
  public enum Event {
    /// The process has registered under this epoch.
    case registered(BrokerEpoch)
    /// There is newer metadata. Any number of changes may lie between two images.
    case metadataChanged(MetadataImage)
    /// Damage has been noted for a replica.
    case damageNoted(TopicPartition)
    /// The outcome of `Effect.open`.
    case opened(TopicPartition, Result<Log, LogFailure>)
    /// The outcome of `Effect.quarantine`.
    case quarantined(TopicPartition, Result<Void, LogFailure>)
    /// `Effect.delete` or `Effect.setAside` has ended, with or without success.
    case removed(TopicPartition, folder: UUID128)
    /// The time of `Effect.retry` has passed.
    case retryDue(TopicPartition)
  }

  /// What the broker must do, in order.
  public enum Effect {
    /// Give up all leadership, which stems from an earlier registration.
    case resignAll
    /// This metadata has been applied under the current registration.
    case applied(MetadataImage)
    /// Open the log in the folder, or create it.
    case open(ReplicaAssignment, folder: UUID128)
    /// Put an opened log into service.
    case serve(Log, ReplicaAssignment, folder: UUID128)
    /// Tell a replica in service about its new role or settings.
    case update(ReplicaAssignment)
    /// Answer calls for a replica without a log like this.
    case refuse(TopicPartition, Refusal)
    /// Report that a log could not be opened or set aside, which may be due to its whole folder.
    case reportFailure(TopicPartition, folder: UUID128, LogFailure)
    /// Report that a log is missing and begins empty, as nobody waits for it or could replace it.
    case reportLoss(TopicPartition)
    /// Note a replica in service as damaged, with all that its log holds. It goes on only if others count on it.
    case noteMisplaced(ReplicaAssignment, Refusal)
    /// Note damage, unless the replica has some already, and report it to the coordinator.
    case noteDamage(TopicPartition, ReplicaDamage)
    /// Report this instead of the damage noted, because the log has been in service in a later leader epoch.
    case renewDamage(TopicPartition, ReplicaDamage)
    /// Stop reporting a replica's damage.
    case forgetDamage(TopicPartition)
    /// Come back to a replica later.
    case retry(TopicPartition, after: Duration)
    /// Close a damaged log, and set it aside for good.
    case quarantine(TopicPartition, folder: UUID128)
    /// Set aside a log that has not been used since the start, until the next start.
    case setAside(TopicPartition, folder: UUID128)
    /// Close a log and delete it. `next` is its partition without it; nil if the topic is gone.
    case delete(TopicPartition, folder: UUID128, next: PartitionState?)
  }
}
