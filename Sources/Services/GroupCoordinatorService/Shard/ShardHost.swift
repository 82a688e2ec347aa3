internal import ClusterMetadata
internal import Group
internal import Model
internal import Node
internal import Observability
internal import Runtime
internal import Transport

/// Runs `GroupShard`, which makes the decisions for one shard's groups: provides its clock, its log and its callers.
///
/// Belongs to one loop. Only one write is in flight at a time, and the next one takes everything collected in the
/// meantime. After a failed write the contents of the log are uncertain, so the shard is loaded again under a higher
/// writer epoch. Remains of the failed write are then refused if they arrive late.
final class ShardHost {
  typealias Completion = @Sendable (Result<GroupReply, Refusal>) -> Void

  private let loop: EventLoop
  private let log: ShardLog
  private let logger: Logger
  private let metrics: GroupCoordinatorMetrics
  private let owner: GroupCoordinatorID
  /// The epoch of this node's ownership.
  let epoch: ShardEpoch
  private let ownedSince = monotonicNow()
  private var core: GroupShard
  /// Incremented with each loading. Results from earlier loadings are ignored.
  private var generation = 0
  private var completions: [RequestToken: Completion] = [:]
  private var nextToken: UInt64 = 0
  private var pending: [(records: [GroupRecord], id: WriteID, bytes: Int)] = []
  private var pendingBytes = 0
  private var isWriting = false
  private var lastWritten = WriteID(0)
  /// The writer of the current loading, once its fence is in the log.
  private var writer: ShardWriter?
  /// When the first of the latest failures in a row was.
  private var failingSince: Instant?
  private var isClosed = false
  private var isLoading = false {
    didSet { if isLoading != oldValue { metrics.loadingShards.add(isLoading ? 1 : -1) } }
  }
  private var timer: LoopTimer?
  /// The current call to the log, and the leader of its partition when the call began.
  private var call: (task: Task<Void, Never>, leader: BrokerID?)?

  private let loads: LoadNumbers
  /// For the groups of all shards.
  private let memory: MemoryBudget
  /// This shard's part of it.
  private var weight = 0 {
    didSet {
      memory.add(weight - oldValue)
      metrics.groupBytes.add(weight - oldValue)
    }
  }

  /// The pause before loading again, and a longer one once that has failed for `startPatience`: each attempt writes a fence.
  private static let reloadAfter = (first: Duration.milliseconds(200), later: Duration.seconds(1))
  /// How long loading may fail at first without a warning: brokers may still be starting, or creating the log.
  private static let startPatience = Duration.seconds(10)
  /// The maximum number of pending calls, not counting heartbeats that are held until something changes.
  private static let requestsMax = 10_000
  /// The maximum number of records combined into one write.
  private static let recordsPerWriteMax = 2_000

  init(
    log: ShardLog, epoch: ShardEpoch, owner: GroupCoordinatorID, topics: GroupTopics, policy: GroupPolicy,
    loads: LoadNumbers, memory: MemoryBudget, logger: Logger, metrics: GroupCoordinatorMetrics
  ) {
    self.loads = loads
    self.memory = memory
    loop = log.loop
    self.log = log
    self.epoch = epoch
    self.owner = owner
    self.logger = logger
    self.metrics = metrics
    core = GroupShard(index: log.shard, epoch: epoch, owner: owner, topics: topics, policy: policy)
  }

  /// Starts loading the shard.
  func open() {
    generation += 1
    (pending, pendingBytes) = ([], 0)
    isWriting = false
    writer = nil
    handle(.opened)
  }

  /// Closes the shard, because it no longer belongs to this node.
  func close(_ refusal: Refusal) {
    isClosed = true
    generation += 1
    timer?.cancel()
    timer = nil
    call?.task.cancel()
    handle(.lost(refusal))
  }

  /// Submits a request. `completion` runs on this loop. Pass the token to `cancel` to withdraw the request.
  func submit(_ request: GroupRequest, completion: @escaping Completion) -> RequestToken {
    metrics.requests.add()
    nextToken += 1
    let token = RequestToken(nextToken)
    guard completions.count - core.heldCount < Self.requestsMax else {
      completion(.failure(Refusal(.resourceExhausted, "shard \(log.shard) has \(Self.requestsMax) pending calls")))
      return token
    }
    // The records of a call stay when it is cancelled.
    guard pendingBytes < request.backlogBytesMax else {
      completion(.failure(Refusal(.resourceExhausted, "the log of shard \(log.shard) is behind")))
      return token
    }
    completions[token] = completion
    handle(.requestReceived(request, token, mayGrow: memory.hasRoom(for: 1)))
    return token
  }

  /// Withdraws a request whose caller has stopped waiting.
  func cancel(_ token: RequestToken) {
    guard let completion = completions.removeValue(forKey: token) else { return }
    handle(.requestCancelled(token))
    completion(.failure(Refusal(.deadlineExceeded, "the caller is no longer waiting")))
  }

  /// Applies changes to the cluster's topics.
  func change(_ topics: GroupTopics, deleted: [TopicID]) {
    handle(.topicsChanged(topics, deleted: deleted))
  }

  /// Notes a new leader of the log's partition. Cancels a call to the old one, which might never answer.
  func leaderChanged(to leader: BrokerID?) {
    if let call, call.leader != leader { call.task.cancel() }
  }

  private func begin(_ work: @escaping @Sendable () async -> Void) { call = (Task(operation: work), log.leader) }

  // MARK: Events and effects

  private func handle(_ event: GroupShard.Event) {
    var effects: [GroupShard.Effect] = []
    core.handle(event, at: loop.now, time: wallClock(), into: &effects)
    weight = core.weight
    for effect in effects {
      switch effect {
      case .append(let records, let id):
        let bytes = records.reduce(0) { $0 + $1.weight }
        pending.append((records, id, bytes))
        pendingBytes += bytes
      case .reply(let token, let result):
        if case .failure = result { metrics.refusals.add() }
        completions.removeValue(forKey: token)?(result)
      case .resign(let refusal):
        logger.notice("shard given up", ["shard": "\(log.shard)", "cause": "\(refusal.message)"])
        isClosed = true
      }
    }
    isLoading = !isClosed && !core.isActive
    armTimer()
    writeNext()
  }

  private func armTimer() {
    timer?.cancel()
    timer = nil
    guard !isClosed, let deadline = core.nextDeadline else { return }
    timer = loop.schedule(after: max(deadline - loop.now, .zero)) { [weak self] in
      guard let self else { return }
      if loop.now - deadline > GroupShard.latenessMax { handle(.resumed) }
      handle(.timeElapsed)
    }
  }

  // MARK: Writing

  private func writeNext() {
    guard !isWriting, !isClosed, let first = pending.first else { return }
    if case .fenced? = first.records.first {
      pendingBytes -= pending.removeFirst().bytes
      return load(first.records)
    }
    var records: [GroupRecord] = []
    var last = first.id
    while let next = pending.first, records.isEmpty || records.count + next.records.count <= Self.recordsPerWriteMax {
      records += next.records
      last = next.id
      pendingBytes -= pending.removeFirst().bytes
    }
    guard let writer else { preconditionFailure("a shard writes before its fence stands") }
    isWriting = true
    metrics.records.add(records.count)
    write(records, upTo: last, by: writer)
  }

  private func write(_ records: [GroupRecord], upTo last: WriteID, by writer: ShardWriter) {
    let me = LoopBound(self, on: loop)
    begin { [log, generation] in
      let result: Result<Void, Refusal>
      do {
        try await log.append(records, by: writer, at: wallClock())
        result = .success(())
      } catch {
        result = .failure(Self.refusal(error))
      }
      me.execute { $0.written(upTo: last, result, generation) }
    }
  }

  /// Checks whether another node has taken over the shard, with a write that changes nothing: the log would refuse it.
  func confirm() {
    // A write in flight will find out as well.
    guard let writer, !isWriting, !isClosed else { return }
    isWriting = true
    write([.fenced(epoch, by: owner)], upTo: lastWritten, by: writer)
  }

  private func written(upTo id: WriteID, _ result: Result<Void, Refusal>, _ generation: Int) {
    guard generation == self.generation else { return }
    isWriting = false
    lastWritten = id
    switch result {
    case .success: handle(.written(upTo: id))
    case .failure(let refusal): reload(after: refusal)
    }
  }

  // MARK: Loading

  /// Writes this loading's fence, replays everything before it, and then starts serving.
  private func load(_ fence: [GroupRecord]) {
    isWriting = true
    let (me, writerEpoch) = (LoopBound(self, on: loop), epoch.writerEpoch(load: loads.next()))
    begin { [log, generation, ownEpoch = epoch] in
      do {
        let writer = try await log.begin(fence, under: writerEpoch, at: wallClock())
        try await log.replay(before: writer.fence) { records in
          // An earlier fence of the same ownership is left over from a previous attempt to load.
          let past = records.filter { record in
            if case .fenced(ownEpoch, _) = record { false } else { true }
          }
          try await me.run { $0.replayed(past, generation) }
        }
        // If another node has taken over meanwhile, compaction may have removed records because of newer ones after
        // this fence. Then this write is refused.
        try await log.append(fence, by: writer, at: wallClock())
        try await me.run { $0.loaded(fence, by: writer, generation) }
      } catch {
        let refusal = Self.refusal(error)
        me.execute { me in
          if generation == me.generation { me.reload(after: refusal) }
        }
      }
    }
  }

  private func loaded(_ fence: [GroupRecord], by writer: ShardWriter, _ generation: Int) {
    guard generation == self.generation else { return }
    isWriting = false
    lastWritten = WriteID(1)
    self.writer = writer
    failingSince = nil
    replayed(fence, generation)
    logger.debug("shard loaded", ["shard": "\(log.shard)", "records": .init(writer.fence.rawValue)])
  }

  private func replayed(_ records: [GroupRecord], _ generation: Int) {
    guard generation == self.generation else { return }
    handle(.recordsReplayed(records))
  }

  private func reload(after refusal: Refusal) {
    generation += 1
    // Pending writes depend on a write that may have failed.
    (pending, pendingBytes) = ([], 0)
    // Or `confirm` would fail with it again and again, and put off the loading each time.
    writer = nil
    metrics.reloads.add()
    let isStarting = !core.isActive && loop.now - ownedSince < Self.startPatience
    // A change of leader is routine, and would keep a later cause from being logged.
    let isRoutine = isStarting || call?.task.isCancelled == true
    logger.once(
      key: "shard \(log.shard) \(refusal.reason)", isRoutine ? .debug : .warning, "shard loaded anew",
      ["shard": "\(log.shard)", "cause": "\(refusal.message)"])
    handle(.lost(Refusal(.coordinatorNotAvailable, "shard \(log.shard) is being reloaded: \(refusal.message)")))
    let (expected, since) = (generation, failingSince ?? loop.now)
    failingSince = since
    loop.schedule(after: loop.now - since < Self.startPatience ? Self.reloadAfter.first : Self.reloadAfter.later) {
      [weak self] in
      guard let self, !self.isClosed, self.generation == expected else { return }
      self.open()
    }
  }

  private static func refusal(_ error: any Error) -> Refusal {
    (error as? Refusal) ?? Refusal(.coordinatorNotAvailable, "\(error)")
  }
}

extension GroupRequest {
  /// With this much waiting to be written, the request is refused. That is about 100,000 plain offsets.
  fileprivate var backlogBytesMax: Int {
    let bytes = 16 << 20
    guard case .heartbeat(let beat) = self else { return bytes }
    // Members must not be lost over commits, and those that say nothing new not over others' joins either.
    return beat.subscription == nil && beat.rack == nil && beat.assignor == nil ? .max : 2 * bytes
  }
}
