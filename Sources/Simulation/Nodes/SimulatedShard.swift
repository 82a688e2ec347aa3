import ClusterMetadata
import Group
import Model
import Partition
import RecordBatch

/// The shell around one shard's decisions. It writes to the leader of the shard's partition, one write at a time. After
/// a failed write it reloads the shard under a new writer number.
final class SimulatedShard {
  private let place: TopicPartition
  /// The epoch of this ownership.
  let epoch: ShardEpoch
  private unowned let node: GroupCoordinatorProcess
  private let world: World
  private var core: GroupShard
  /// Increases with each load; results of earlier loads are ignored.
  private var generation = 0
  private var completions: [RequestToken: (Result<GroupReply, Refusal>) -> Void] = [:]
  private var nextToken: UInt64 = 0
  private var pending: [(records: [GroupRecord], id: WriteID)] = []
  private var isWriting = false
  private var writer: BrokerReplica.Writer?
  private var isClosed = false
  /// When the earliest timer is due.
  private var timerDue: Instant?

  private static var policy: GroupPolicy {
    var policy = GroupPolicy()
    policy.heartbeatInterval = .milliseconds(500)
    policy.sessionTimeout = .seconds(4)
    policy.defaultRebalanceTimeout = .seconds(5)
    return policy
  }

  init(_ place: TopicPartition, epoch: ShardEpoch, topics: GroupTopics, of node: GroupCoordinatorProcess) {
    self.place = place
    self.epoch = epoch
    self.node = node
    world = node.world
    core = GroupShard(index: place.partition, epoch: epoch, owner: node.id, topics: topics, policy: Self.policy)
  }

  func open() {
    generation += 1
    pending = []
    isWriting = false
    writer = nil
    handle(.opened)
  }

  func close(_ refusal: Refusal) {
    isClosed = true
    generation += 1
    handle(.lost(refusal))
  }

  func change(_ topics: GroupTopics) {
    handle(.topicsChanged(topics, deleted: []))
  }

  func submit(_ request: GroupRequest, _ reply: @escaping (Result<GroupReply, Refusal>) -> Void) {
    nextToken += 1
    completions[RequestToken(nextToken)] = reply
    // Now and then, other shards have taken all the memory.
    handle(.requestReceived(request, RequestToken(nextToken), mayGrow: !nextToken.isMultiple(of: 7)))
  }

  private func handle(_ event: GroupShard.Event) {
    var effects: [GroupShard.Effect] = []
    for event in world.wiring.events(event) { core.handle(event, at: world.now, time: world.timestamp, into: &effects) }
    for effect in effects {
      switch effect {
      case .append(let records, let id): pending.append((records, id))
      case .reply(let token, let answer): completions.removeValue(forKey: token)?(answer)
      case .resign: isClosed = true
      }
    }
    armTimer()
    writeNext()
  }

  private func armTimer() {
    guard !isClosed, let due = core.nextDeadline, timerDue.map({ due < $0 }) ?? true else { return }
    timerDue = due
    world.after(max(due - world.now, .zero), node) { [self] in
      guard timerDue == due else { return }
      timerDue = nil
      if world.now - due > GroupShard.latenessMax { handle(.resumed) }
      handle(.timeElapsed)
    }
  }

  // MARK: Writing

  private func writeNext() {
    guard !isWriting, !isClosed, let first = pending.first else { return }
    isWriting = true
    if case .fenced? = first.records.first {
      pending.removeFirst()
      return load(first.records)
    }
    guard let writer else { return world.violate("OneOwner", place, "a shard writes before its fence stands") }
    let records = pending.flatMap(\.records)
    let last = pending[pending.count - 1].id
    pending = []
    append(records, by: writer) { [self] answer in
      isWriting = false
      switch answer {
      case .success: handle(.written(upTo: last))
      case .failure(let refusal): reload(after: refusal)
      }
    }
  }

  /// Appends the records atomically. `completion` is not called if the shard is reloaded first.
  private func append(
    _ records: [GroupRecord], by writer: BrokerReplica.Writer,
    _ completion: @escaping (Result<ProduceAcknowledgement, Refusal>) -> Void
  ) {
    let expected = generation
    var builder = RecordBatchBuilder()
    for record in records {
      let (key, value) = world.groupRecords.encode(record)
      builder.append(key: key, value: value, timestamp: Timestamp(1_700_000_000_000))
    }
    // The log contains the number, so that every later leader knows it.
    let stamp = ProducerStamp(id: ProducerID(ofWriter: writer.number), epoch: ProducerEpoch(0), baseSequence: -1)
    guard let batch = try? builder.build(producer: stamp) else { return }
    toLeader(timeout: .seconds(3)) { replica, reply in
      replica.produce([batch], acks: .all, by: writer, completion: reply)
    } completion: { [self] answer in
      guard generation == expected else { return }
      completion(answer ?? .failure(Refusal(.outcomeUnknown, "no answer came")))
    }
  }

  private func toLeader<Answer>(
    timeout: Duration, _ body: @escaping (BrokerReplica, @escaping (Result<Answer, Refusal>) -> Void) -> Void,
    completion: @escaping (Result<Answer, Refusal>?) -> Void
  ) {
    guard let leader = node.image.partition(place)?.leader else {
      return world.after(.zero, node) { completion(.failure(Refusal(.leaderNotAvailable, "the shard has no leader"))) }
    }
    world.call(from: node, to: place, on: leader, timeout: timeout, isRepeatable: false, body, completion: completion)
  }

  // MARK: Loading

  /// Writes this ownership's fence, replays everything before it, and starts serving.
  private func load(_ fence: [GroupRecord]) {
    let writer = BrokerReplica.Writer(number: epoch.writerEpoch(load: node.nextLoad()))
    append(fence, by: writer) { [self] answer in
      switch answer {
      case .success(let acknowledgement):
        let writer = BrokerReplica.Writer(number: writer.number, leaderEpoch: acknowledgement.leaderEpoch)
        self.writer = writer
        replay(from: .zero, before: acknowledgement.baseOffset ?? .zero) { [self] in confirm(fence, by: writer) }
      case .failure(let refusal): reload(after: refusal)
      }
    }
  }

  /// Starts serving, unless another node has taken over meanwhile: compaction may then have removed records because of
  /// newer ones.
  private func confirm(_ fence: [GroupRecord], by writer: BrokerReplica.Writer) {
    append(fence, by: writer) { [self] answer in
      switch answer {
      case .success:
        isWriting = false
        world.groupChecker.loaded(place, core.table, by: writer.number)
        handle(.recordsReplayed(fence))
      case .failure(let refusal): reload(after: refusal)
      }
    }
  }

  private func replay(from offset: Offset, before end: Offset, _ completion: @escaping () -> Void) {
    guard offset < end else { return completion() }
    let expected = generation
    toLeader(timeout: .seconds(1)) { replica, reply in
      reply(replica.read(from: offset).map(\.batches))
    } completion: { [self] answer in
      guard generation == expected else { return }
      guard case .success(let batches)? = answer, let last = batches.last else {
        return reload(after: Refusal(.leaderNotAvailable, "the shard cannot be read up to its fence"))
      }
      let records = batches.filter { $0.header.baseOffset < end }.flatMap(world.groupRecords.decode).filter { record in
        // Earlier fences with this epoch come from previous attempts to load.
        if case .fenced(epoch, _) = record { false } else { true }
      }
      handle(.recordsReplayed(records))
      replay(from: last.header.nextOffset, before: end, completion)
    }
  }

  private func reload(after refusal: Refusal) {
    generation += 1
    // Pending writes depend on one that may be lost.
    pending = []
    handle(.lost(Refusal(.coordinatorNotAvailable, "the shard is loaded anew: \(refusal.message)")))
    let expected = generation
    world.after(.milliseconds(200), node) { [self] in
      if !isClosed, generation == expected { open() }
    }
  }
}
