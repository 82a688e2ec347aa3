public import Model

/// The decisions about the groups of one shard, without its owner's clock, log and network.
///
/// Requests are validated against the groups with all pending writes applied. Changes go to the log, and the reply is
/// sent once they are written. If a write fails, the contents of the log are unknown, so the owner opens the shard
/// again. The members' timeouts stand still meanwhile.
public struct GroupShard: Sendable {
  /// An event that the shard reacts to.
  public enum Event: Sendable {
    /// This node now owns the shard, or still does after `lost`. Always the first event.
    case opened
    /// The next records of the shard's partition, starting at its beginning.
    case recordsReplayed([GroupRecord])
    /// Everything up to this write is on all in-sync replicas.
    case written(upTo: WriteID)
    /// A write failed or its outcome is unknown, or this node no longer owns the shard.
    case lost(Refusal)
    /// A request has arrived. If the `weight` of all shards of this node has reached its limit, groups may not grow.
    case requestReceived(GroupRequest, RequestToken, mayGrow: Bool = true)
    /// The caller no longer waits for the reply.
    case requestCancelled(RequestToken)
    /// The topics have changed. Those in `deleted` no longer exist.
    case topicsChanged(GroupTopics, deleted: [TopicID])
    /// Time has passed. Due at `nextDeadline`, but may come at any time.
    case timeElapsed
    /// This process has stood still, so heartbeats may be waiting to be read: a timer is over `latenessMax` late.
    case resumed
  }

  /// How late a timer may be without a pause of the whole process.
  public static let latenessMax = Duration.milliseconds(500)

  /// An action to take. Effects must be carried out in order.
  public enum Effect: Hashable, Sendable {
    /// Append these records to the shard's partition: all of them or none.
    case append([GroupRecord], WriteID)
    /// Reply to the request.
    case reply(RequestToken, Result<GroupReply, Refusal>)
    /// Give up the shard, as it has a new owner.
    case resign(Refusal)
  }

  private enum Phase {
    /// Not opened yet, lost, or handling an event.
    case closed(Refusal)
    /// Writing the fence, or reading the records before it. Requests are refused.
    case loading(GroupTable)
    /// Handling requests.
    case active(ActiveShard)
  }

  /// The shard's partition of `__consumer_offsets`.
  public let index: PartitionIndex
  /// The owner's epoch.
  public let epoch: ShardEpoch
  private let owner: GroupCoordinatorID
  private let policy: GroupPolicy
  private var topics: GroupTopics
  private var phase: Phase
  /// Kept from when the shard is lost until it is active again.
  private var remains: ActiveShard.Remains?
  /// Why the shard was last lost. Loading may fail again and again for that reason.
  private var loss: Refusal?
  /// The topics that have been deleted while the shard was not active.
  private var deleted: [TopicID] = []

  /// Creates shard `index`, owned by `owner` since `epoch`. `topics` must be at least as new as that epoch.
  public init(
    index: PartitionIndex, epoch: ShardEpoch, owner: GroupCoordinatorID, topics: GroupTopics,
    policy: GroupPolicy = GroupPolicy()
  ) {
    self.index = index
    self.epoch = epoch
    self.owner = owner
    self.policy = policy
    self.topics = topics
    phase = .closed(Refusal(.notGroupCoordinator, "shard \(index) has not been opened"))
  }

  /// True if the shard handles requests.
  public var isActive: Bool {
    if case .active = phase { true } else { false }
  }

  /// The groups, with all pending writes applied.
  public var table: GroupTable {
    switch phase {
    case .closed: GroupTable()
    case .loading(let table): table
    case .active(let shard): shard.table
    }
  }

  /// About the memory that the groups and the waiting replies take, in bytes.
  public var weight: Int {
    if case .active(let shard) = phase { shard.table.weight + shard.outbox.weight } else { table.weight }
  }

  /// The number of held heartbeats.
  public var heldCount: Int { if case .active(let shard) = phase { shard.held.count } else { 0 } }

  /// When `timeElapsed` is due next.
  public var nextDeadline: Instant? {
    if case .active(let shard) = phase { shard.nextDeadline } else { nil }
  }

  /// Handles an event and appends the resulting effects. `time` is the wall-clock time at `now`.
  public mutating func handle(_ event: Event, at now: Instant, time: Timestamp, into effects: inout [Effect]) {
    switch event {
    case .opened:
      phase = .loading(GroupTable())
      effects.append(.append([.fenced(epoch, by: owner)], WriteID(1)))
    case .recordsReplayed(let records): replay(records, at: now, time: time, into: &effects)
    case .written(let id): withActive { $0.written(upTo: id, at: now, into: &effects) }
    case .lost(let refusal):
      if case .active(var shard) = phase { remains = shard.abandon(refusal, at: now, into: &effects) }
      (phase, loss) = (.closed(refusal), refusal)
    case .requestReceived(let request, let token, let mayGrow):
      let isActive = withActive { $0.decide(request, token, mayGrow: mayGrow, at: now, time: time, into: &effects) }
      if !isActive { effects.append(.reply(token, .failure(refusalWhileInactive))) }
    case .requestCancelled(let token): withActive { $0.cancel(token) }
    case .topicsChanged(let topics, let deleted):
      self.topics = topics
      let isActive = withActive { $0.changeTopics(topics, deleted: deleted, at: now, time: time, into: &effects) }
      if !isActive { self.deleted += deleted }
    case .resumed: withActive { $0.extendTimeouts(at: now) }
    case .timeElapsed: withActive { $0.timeElapsed(at: now, time: time, into: &effects) }
    }
  }

  private var refusalWhileInactive: Refusal {
    if case .closed(let refusal) = phase { return refusal }
    return Refusal(.coordinatorNotAvailable, loss?.message ?? "shard \(index) of the groups is being loaded")
  }

  /// Applies records up to this owner's fence, which comes after everything that earlier owners wrote.
  private mutating func replay(
    _ records: [GroupRecord], at now: Instant, time: Timestamp, into effects: inout [Effect]
  ) {
    guard case .loading(var table) = phase else { return }
    phase = .loading(GroupTable())
    for record in records {
      table.apply(record)
      guard case .fenced(let fence, _) = record, fence >= epoch else { continue }
      guard fence == epoch else {
        let refusal = Refusal(.notGroupCoordinator, "shard \(index) belongs to another owner since epoch \(fence)")
        phase = .closed(refusal)
        effects.append(.resign(refusal))
        return
      }
      var shard = ActiveShard(table: table, topics: topics, policy: policy, at: now, time: time)
      deleted += remains?.deleted ?? []
      shard.begin(with: remains.take(), into: &effects)
      if !deleted.isEmpty {
        shard.changeTopics(topics, deleted: exchange(&deleted, with: []), at: now, time: time, into: &effects)
      }
      phase = .active(shard)
      return
    }
    phase = .loading(table)
  }

  /// Runs `body` on the active shard in place. Returns false if the shard is not active.
  @discardableResult
  private mutating func withActive(_ body: (inout ActiveShard) -> Void) -> Bool {
    guard case .active(var shard) = phase else { return false }
    phase = .closed(Refusal(.internal, "shard \(index) is handling an event"))
    body(&shard)
    phase = .active(shard)
    return true
  }
}
