internal import ClusterMetadata
internal import Group
internal import Model
internal import Node
internal import Observability
internal import Runtime
internal import Synchronization
internal import Transport

/// The shards that this node owns, each on its event loop.
///
/// Work for shards is enqueued under the lock, in the order of the changes, and never done there.
final class ShardDirectory: Sendable {
  private struct State {
    var registration: GroupCoordinatorEpoch?
    var shards: [PartitionIndex: LoopBound<ShardHost>] = [:]
    var epochs: [PartitionIndex: ShardEpoch] = [:]
    var image = MetadataImage()
    var topics = GroupTopics()
    var isOver = false
  }

  private let environment: NodeEnvironment
  private let channels: NodeChannels
  private let policy: GroupPolicy
  private let id: GroupCoordinatorID
  private let metrics: GroupCoordinatorMetrics
  private let loads = LoadNumbers()
  private let memory: MemoryBudget
  private let state = Mutex(State())

  /// The groups of all shards stop growing at `bytesMax`.
  init(environment: NodeEnvironment, channels: NodeChannels, policy: GroupPolicy, bytesMax: Int) {
    memory = MemoryBudget(bytesMax: bytesMax)
    self.environment = environment
    self.channels = channels
    self.policy = policy
    metrics = GroupCoordinatorMetrics(environment.metrics)
    id = GroupCoordinatorID(environment.name.number ?? 0)
  }

  /// The shard with this index, if this node owns it.
  func shard(_ index: PartitionIndex) -> LoopBound<ShardHost>? { state.withLock { $0.shards[index] } }

  /// All shards of this node.
  var all: [LoopBound<ShardHost>] { state.withLock { Array($0.shards.values) } }

  /// Notes a new registration. Only shards assigned to it belong to this process.
  func registered(_ epoch: GroupCoordinatorEpoch) {
    state.withLock { state in
      if !state.isOver { state.registration = epoch }
    }
    update(environment.view.image)
  }

  /// Opens and closes shards as the metadata changes.
  func follow(_ view: MetadataView) {
    view.observe(on: environment.loops.loops[0]) { [weak self] in self?.update($0) }
  }

  /// Makes each shard check whether this node still owns it. Used when no coordinator can confirm that.
  func confirmAll() { for shard in all { shard.execute { $0.confirm() } } }

  /// Gives up all shards and accepts no new ones.
  func closeAll() {
    let refusal = Refusal(.shuttingDown, "this group coordinator is stopping")
    state.withLock { state in
      state.registration = nil
      state.isOver = true
      for shard in state.shards.values { shard.enqueue { $0.close(refusal) } }
      state.shards = [:]
    }
  }

  private func update(_ image: MetadataImage) {
    state.withLock { state in
      guard image.endOffset >= state.image.endOffset else { return }
      let old = state.image
      state.image = image
      let changes = image.topicChanges(since: old)
      let topics = state.topics.updated(by: changes, from: old, to: image)
      let topicsChanged = topics != state.topics
      state.topics = topics
      closeLost(image, &state)
      for (index, shard) in state.shards {
        let leader = image.topic(named: MetadataImage.consumerOffsetsName)?[index]?.leader
        guard leader != old.topic(named: MetadataImage.consumerOffsetsName)?[index]?.leader else { continue }
        shard.enqueue { $0.leaderChanged(to: leader) }
      }
      if topicsChanged {
        let deleted = changes.deleted.map(\.id)
        for shard in state.shards.values { shard.enqueue { $0.change(topics, deleted: deleted) } }
      }
      openNew(image, &state)
      metrics.shards.set(state.shards.count)
    }
  }

  private func owns(_ owner: GroupShardOwner, _ state: State) -> Bool {
    owner.owner == id && owner.ownerEpoch != nil && owner.ownerEpoch == state.registration
  }

  private func closeLost(_ image: MetadataImage, _ state: inout State) {
    for (index, shard) in state.shards {
      let number = Int(index.rawValue)
      let owner = image.groupShards.indices.contains(number) ? image.groupShards[number] : nil
      if let owner, owns(owner, state), owner.epoch == state.epochs[index] { continue }
      let refusal = Refusal(.notGroupCoordinator, "shard \(index) belongs to another group coordinator now")
      shard.enqueue { $0.close(refusal) }
      state.shards[index] = nil
      state.epochs[index] = nil
    }
  }

  private func openNew(_ image: MetadataImage, _ state: inout State) {
    for (number, owner) in image.groupShards.enumerated() where owns(owner, state) {
      let index = PartitionIndex(Int32(number))
      guard state.shards[index] == nil else { continue }
      let loop = environment.loops.loop(forStableHash: UInt64(number))
      let log = ShardLog(shard: index, view: environment.view, channels: channels, loop: loop)
      let host = LoopBound(
        ShardHost(
          log: log, epoch: owner.epoch, owner: id, topics: state.topics, policy: policy, loads: loads,
          memory: memory, logger: environment.logger, metrics: metrics),
        on: loop)
      state.shards[index] = host
      state.epochs[index] = owner.epoch
      host.enqueue { $0.open() }
    }
  }
}

extension GroupTopics {
  /// The topics of `image`, given that these are those of `old`.
  fileprivate func updated(by changes: TopicChanges, from old: MetadataImage, to image: MetadataImage) -> GroupTopics {
    var topics = self
    for topic in changes.deleted { topics[topic.name] = nil }
    let rackOf = image.racks
    for topic in rackOf == old.racks ? changes.changed : image.topics(limit: .max) where !topic.name.isInternal {
      let racks = rackOf.isEmpty ? [] : topic.partitions.map { $0.replicas.compactMap { rackOf[$0.broker] } }
      topics[topic.name] = GroupTopic(
        id: topic.id, partitionCount: topic.partitions.count, racks: racks.allSatisfy(\.isEmpty) ? [] : racks)
    }
    return topics
  }
}
