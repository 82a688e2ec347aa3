/// How a group member reads and commits.
public struct GroupConsumerOptions: Sendable {
  /// Where to start a partition for which the group has no committed offset, or whose offset is outside the log.
  ///
  /// With `fail`, records that the group has read and the partition has lost fail every member until the offset is reset.
  public var resetPolicy = ResetPolicy.earliest
  /// How often to commit processed records automatically; nil to commit only when you call `commit`.
  ///
  /// A record counts as processed when the next one is requested. Records are also committed when partitions are given
  /// up and when the member closes.
  public var autoCommitInterval: Duration? = .seconds(5)
  /// Makes this a static member: if it is closed and returns in time under the same ID, it gets the same partitions back.
  /// After a crash, the ID is taken until that member's session ends, and the new one waits.
  public var instanceID: String?
  /// How the group assigns partitions: "uniform" or "range". Nil keeps the group's current choice, which is initially
  /// "uniform".
  public var assignor: String?
  /// How long the member may take to give up partitions before the group removes it: 1 s to 30 min.
  public var rebalanceTimeout: Duration = .seconds(300)
  /// How records are read. `resetPolicy` takes the place of its `onOffsetOutOfRange`.
  public var consuming = ConsumerOptions()
  /// Called when partitions are assigned or taken away.
  public var listener = RebalanceListener()

  /// Creates the default options.
  public init() {}
}

/// Callbacks for changes to a member's partitions. They run one after the other, in order; heartbeats continue meanwhile.
///
/// Only the last `onRevoked`, when the member is closed, does not wait for earlier calls. It leaves out the partitions
/// that such a call is giving up, and is not made if no others are left. Without auto-commit, call
/// ``GroupConsumer/commit()`` before closing, which includes them.
public struct RebalanceListener: Sendable {
  /// The member starts reading these partitions.
  public var onAssigned: @Sendable ([TopicPartition]) async -> Void
  /// The member gives these partitions up. No more of their records are delivered; this is the last chance to commit
  /// them.
  public var onRevoked: @Sendable ([TopicPartition]) async -> Void
  /// The group took these partitions away because it had not heard from the member, or its client was closed.
  /// Others may already be reading them.
  public var onLost: @Sendable ([TopicPartition]) async -> Void

  /// Creates a listener from the given callbacks.
  public init(
    onAssigned: @escaping @Sendable ([TopicPartition]) async -> Void = { _ in },
    onRevoked: @escaping @Sendable ([TopicPartition]) async -> Void = { _ in },
    onLost: @escaping @Sendable ([TopicPartition]) async -> Void = { _ in }
  ) {
    self.onAssigned = onAssigned
    self.onRevoked = onRevoked
    self.onLost = onLost
  }
}
