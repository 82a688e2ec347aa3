internal import Bytes
internal import ClusterMetadata
internal import Model
internal import Node
internal import Observability
internal import Runtime
internal import SegmentedLog
internal import Transport

/// Runs `ClusterMetadata`, which makes the decisions: provides its clock, its log and its callers.
///
/// Belongs to one loop. Effects are performed in order: records are written and synced, then committed, and then the
/// replies that waited for them are sent.
final class MetadataHost {
  typealias Completion = @Sendable (Result<MetadataReply, Refusal>) -> Void

  /// The committed metadata, as read by the rest of this node.
  let view: MetadataView
  private let loop: EventLoop
  private let log: MetadataLog
  private let logger: Logger
  private let probe: ProcessProbe
  /// Called when the process cannot go on, because metadata can no longer be written.
  private let onFailure: @Sendable (any Error) -> Void
  private var core: ClusterMetadata
  private var uncommitted: UncommittedRecords
  private var tail: CommittedTail
  /// Events still to be handled. Performing an effect can cause further events.
  private var events: [ClusterMetadata.Event] = []
  private var isHandling = false
  private var completions: [RequestToken: Completion] = [:]
  private var nextToken: UInt64 = 0
  private var timer: LoopTimer?
  private var needsTicks = true
  private var random = SystemRandom()
  private var offsetsTopicAsked = false
  /// True if this process has started with metadata from a backup.
  private var isFromBackup = false
  /// True once that is recorded in the metadata.
  private var hasBegunRecovery = false
  /// Called when `hasBegunRecovery` becomes true.
  var onRecoveryBegun: @Sendable () -> Void = {}
  private static let retryAfter = Duration.seconds(1)

  init(
    loop: EventLoop, restored: MetadataLog.Restored, policy: MetadataPolicy, view: MetadataView, tls: TLSContext,
    logger: Logger, onFailure: @escaping @Sendable (any Error) -> Void
  ) {
    self.loop = loop
    self.log = restored.log
    self.view = view
    self.logger = logger
    self.onFailure = onFailure
    probe = ProcessProbe(loop: loop, tls: tls)
    core = ClusterMetadata(image: restored.image, policy: policy)
    uncommitted = UncommittedRecords(from: restored.image.endOffset)
    tail = restored.tail
    view.publish(restored.image)
    log.onProgress = { [weak self] in self?.logProgressed($0) }
  }

  /// Activates this coordinator. A new cluster gets this name and a random id.
  func activate(_ registration: CoordinatorRegistration, clusterName: String) {
    let cluster = ClusterIdentity(id: UUID128(random: &random), name: clusterName)
    handle(.activated(registration, newCluster: cluster))
    if isFromBackup { recover() }
    // On a full disk, nothing may be committed that would lead to it.
    ensureConsumerOffsets()
  }

  /// Called when the metadata turns out to be older than what the cluster has acted on.
  func noteBackup() {
    guard !isFromBackup else { return }
    isFromBackup = true
    logger.warning("the metadata is from a backup: all leaders are elected anew")
    if core.isActive { recover() }
  }

  /// Refuses a node that has followed newer or different metadata, up to the record `last` before `next`. It must not
  /// take this coordinator's for a continuation.
  func checkHistory(next: MetadataOffset, last: [UInt8], recoveryEpoch: LeaderEpoch) throws(Refusal) {
    let own = last.isEmpty ? nil : tail.records(from: MetadataOffset(next.rawValue - 1), limit: 1)?.first
    let history = core.committed.history(upTo: next, recoveryEpoch: recoveryEpoch, differs: own != nil && own != last)
    if history == .unknown { noteBackup() }
    // The node may be the only evidence, until it restarts.
    if isFromBackup, !hasBegunRecovery {
      throw Refusal(.coordinatorNotAvailable, "the coordinator is recovering from a backup")
    }
    guard history != .shared else { return }
    throw Refusal(
      .clusterMismatch,
      "the coordinator's metadata has been replaced by a backup; restart the node", field: "next_offset")
  }

  private func recover() {
    submit(.recoverFromBackup(wallClock())) { [me = LoopBound(self, on: loop)] result in
      if case .failure(let refusal) = result { return me.value.onFailure(refusal) }
      me.value.hasBegunRecovery = true
      me.value.onRecoveryBegun()
    }
  }

  /// Requests a change. `completion` runs on this loop once the change has been committed or refused.
  func submit(_ request: MetadataRequest, completion: @escaping Completion) {
    switch request {
    case .deleteTopics, .alterTopics:
      // They may be what frees a disk that is shared with a broker.
      attempt(request) { [me = LoopBound(self, on: loop)] result in
        guard case .failure(let refusal) = result, refusal.reason == .diskFull else { return completion(result) }
        me.value.log.releaseReserve { me.value.attempt(request, completion: completion) }
      }
    default: attempt(request, completion: completion)
    }
  }

  private func attempt(_ request: MetadataRequest, completion: @escaping Completion) {
    guard completions.count < Self.waitingMax(before: request) else {
      let refusal = Refusal(
        .resourceExhausted, "\(completions.count) requests are already waiting for the metadata log")
      return completion(.failure(refusal))
    }
    nextToken += 1
    let token = RequestToken(nextToken)
    completions[token] = completion
    handle(.requestReceived(request, token))
  }

  /// Other requests must not shut out heartbeats while the disk stalls, or every lease would expire.
  private static func waitingMax(before request: MetadataRequest) -> Int {
    switch request {
    case .brokerHeartbeat, .groupCoordinatorHeartbeat: 100_000
    default: 10_000
    }
  }

  /// Up to `limit` encoded records, committed from `offset` on; nil if they are no longer kept individually.
  func committedRecords(from offset: MetadataOffset, limit: Int) -> [[UInt8]]? {
    tail.records(from: offset, limit: limit)
  }

  /// Called when a node has stopped following the metadata. Its process may have died.
  func connectionLost(_ node: LostNode) { handle(.connectionLost(node)) }

  /// Lets no more leases expire. No heartbeat can reach a coordinator that is stopping.
  func stopTime() {
    needsTicks = false
    armTimer()
  }

  /// Deactivates this coordinator and closes the log.
  func stop(completion: @escaping @Sendable () -> Void) {
    stopTime()
    handle(.deactivated)
    log.close(completion: completion)
  }

  private func handle(_ event: ClusterMetadata.Event) {
    events.append(event)
    guard !isHandling else { return }
    isHandling = true
    let committedEnd = core.committed.endOffset
    var next = 0
    while next < events.count {
      var effects: [ClusterMetadata.Effect] = []
      core.handle(events[next], at: loop.now, into: &effects)
      // Publish the image before replying, so that callers find their change in the metadata.
      if case .recordsCommitted(let records, let offset) = events[next] {
        tail.append(records.map(MetadataCodec.encode), at: offset)
        for record in records { logger.note(record, before: view.image) }
        view.publish(core.committed)
      }
      for effect in effects { carryOut(effect) }
      next += 1
    }
    events = []
    isHandling = false
    armTimer()
    if core.committed.endOffset > committedEnd { ensureConsumerOffsets() }
  }

  private func carryOut(_ effect: ClusterMetadata.Effect) {
    switch effect {
    case .append(let records, let offset): append(records, at: offset)
    case .reply(let token, let result):
      completions.removeValue(forKey: token)?(result)
    case .probe(let process, let addresses):
      probe.look(at: addresses) { [weak self] finding in
        self?.probed(process, finding)
      }
    }
  }

  private func probed(_ process: RegisteredProcess, _ finding: ProbeFinding) {
    logger.once(
      key: "probed \(process) \(finding)", .info, "node looked for at its address",
      ["process": "\(process)", "found": "\(finding)"])
    handle(.processProbed(process, finding))
  }

  private func append(_ records: [MetadataRecord], at offset: MetadataOffset) {
    guard uncommitted.append(records, at: offset) else { return }
    do { try log.append(records.map(MetadataCodec.encode), at: offset) } catch { notWritten(from: offset, error) }
  }

  private func logProgressed(_ failure: LogFailure?) {
    if let failure { return notWritten(from: log.end, failure) }
    for event in uncommitted.logProgressed(syncedEnd: log.syncedEnd) { handle(event) }
  }

  /// Handles a failed write. If the disk is full, only the changes that did not fit and those based on them are
  /// refused, and the metadata stays readable. After any other failure the state of the disk is unknown, so the process
  /// ends.
  private func notWritten(from offset: MetadataOffset, _ error: any Error) {
    guard let failure = error as? LogFailure, failure.isTransient, core.committed.cluster != nil else {
      logger.error("the metadata log cannot be written", ["cause": "\(error)"])
      handle(.deactivated)
      // The process may still be starting, and waiting for this.
      if let failure = error as? LogFailure { view.endWaiting(failure.refusal("the metadata log")) }
      return onFailure(error)
    }
    logger.once(key: "not written \(failure)", .error, "metadata not written", ["cause": "\(failure)"])
    let refusal = failure.refusal("the metadata log")
    for event in uncommitted.logProgressed(syncedEnd: log.syncedEnd, givenUp: (offset, refusal)) { handle(event) }
  }

  /// Creates `__consumer_offsets` as soon as there is a group coordinator to use it and a broker to store it.
  private func ensureConsumerOffsets() {
    let image = core.committed
    guard !offsetsTopicAsked, image.groupShards.isEmpty, image.groupCoordinators.contains(where: \.isLive),
      image.brokers.contains(where: { $0.availability == .active })
    else { return }
    offsetsTopicAsked = true
    submit(.ensureConsumerOffsets(UUID128(random: &random))) { [bound = LoopBound(self, on: loop), logger] result in
      if case .failure(let refusal) = result {
        logger.warning("the topic of committed offsets cannot be created yet", ["cause": "\(refusal)"])
        bound.execute { host in
          host.offsetsTopicAsked = false
          host.loop.schedule(after: Self.retryAfter) { [weak host] in host?.ensureConsumerOffsets() }
        }
      }
    }
  }

  private func armTimer() {
    timer?.cancel()
    timer = nil
    guard needsTicks, let deadline = core.nextDeadline else { return }
    timer = loop.schedule(after: max(deadline - loop.now, .zero)) { [weak self] in self?.handle(.timeElapsed) }
  }
}
