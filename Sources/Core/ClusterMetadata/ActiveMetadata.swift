import Model

/// The state of the active coordinator beyond the committed image: the draft with uncommitted changes, leases, and
/// replies waiting for their records to be committed.
struct ActiveMetadata: Sendable {
  private var draft: Draft
  private var brokerLeases = Leases<BrokerID>()
  private var groupCoordinatorLeases = Leases<GroupCoordinatorID>()
  private var suspicions = Suspicions()
  private var rivals = Rivals()
  private var rollCall = RollCall()
  private var balance: Balance
  /// When no deadline had been missed last.
  private var awakeAt: Instant
  /// Replies ordered by the offset up to which records must be committed before they are sent.
  private var parked: [ParkedAnswer] = []
  /// Proposed records that are not committed yet, starting at the committed end.
  private var proposed: [MetadataRecord] = []
  private let policy: MetadataPolicy

  private struct ParkedAnswer {
    let token: RequestToken
    let answer: Result<MetadataReply, Refusal>
    let end: MetadataOffset
  }

  /// Gives every live node a new lease, as the time of its last heartbeat is unknown.
  init(image: MetadataImage, policy: MetadataPolicy, at now: Instant) {
    draft = Draft(image: image, policy: policy)
    self.policy = policy
    balance = Balance(at: now, policy)
    awakeAt = now
    leaseLivingNodes(at: now)
  }

  var nextDeadline: Instant? {
    let leaseEnd = [brokerLeases.nextEnd, groupCoordinatorLeases.nextEnd].compactMap { $0 }.min()
    // Waking up before that shows a pause of this process that ends together with the lease.
    let warning = leaseEnd.map { $0 + (.zero - policy.lease / 5) }.flatMap { $0 > awakeAt ? $0 : nil }
    let deadlines = [warning, leaseEnd, suspicions.nextDeadline, draft.reachability.nextDeadline, balance.nextStep]
    return deadlines.compactMap { $0 }.min()
  }

  mutating func begin(
    _ registration: CoordinatorRegistration, newCluster: ClusterIdentity, into effects: inout [ClusterMetadata.Effect]
  ) {
    propose(into: &effects) { draft in
      if draft.image.cluster == nil {
        draft.emit(.featureLevelSet(.first))
        draft.emit(.clusterCreated(newCluster))
      }
      let known = draft.image.coordinators.first { $0.id == registration.id }
      if known != registration || draft.image.activeCoordinator != registration.id {
        draft.emit(.coordinatorActivated(registration))
      }
    }
    callRoll(into: &effects)
  }

  /// Refuses all waiting requests, as it is no longer known here whether their records will be committed.
  mutating func abandon(into effects: inout [ClusterMetadata.Effect]) {
    for waiting in parked {
      let refusal = Refusal(
        .coordinatorNotAvailable, "this coordinator is no longer the active one; the request may have been carried out")
      effects.append(.reply(waiting.token, .failure(refusal)))
    }
    parked = []
  }

  mutating func decide(
    _ request: MetadataRequest, _ token: RequestToken, committedEnd: MetadataOffset, at now: Instant,
    into effects: inout [ClusterMetadata.Effect]
  ) {
    noteAwake(at: now)
    var answer: Result<MetadataReply, Refusal>
    do throws(Refusal) {
      answer = .success(try reply(to: request, at: now))
    } catch {
      precondition(draft.records.isEmpty, "a refused request must not change anything")
      answer = .failure(error)
    }
    propose(into: &effects) { _ in }
    parked.append(ParkedAnswer(token: token, answer: answer, end: draft.image.endOffset))
    self.answer(upTo: committedEnd, into: &effects)
    if case .success = answer, let process = request.sender, let dead = rollCall.answered(process, isDead: false) {
      fence(dead, into: &effects)
    }
    if case .failure(let refusal) = answer, refusal.reason == .idInUse { probeRival(request, into: &effects) }
  }

  /// Probes the process that holds the ID requested by another one. If it is dead, the new process need not wait for
  /// the lease.
  private mutating func probeRival(_ request: MetadataRequest, into effects: inout [ClusterMetadata.Effect]) {
    if case .registerBroker(let asked) = request { rivals.refused(asked.registration) }
    guard let process = draft.rival(of: request), !suspicions.contains(process), !rollCall.awaits(process) else {
      return
    }
    suspicions.begin(process)
    probe(process, into: &effects)
  }

  /// Records that `count` more records are committed, up to `end`.
  mutating func committed(_ count: Int, upTo end: MetadataOffset, into effects: inout [ClusterMetadata.Effect]) {
    proposed.removeFirst(min(count, proposed.count))
    answer(upTo: end, into: &effects)
  }

  /// Rolls back records from `offset` on that will never be committed, and refuses the requests that depended on them.
  mutating func takeBack(
    from offset: MetadataOffset, _ refusal: Refusal, committed: MetadataImage, at now: Instant,
    into effects: inout [ClusterMetadata.Effect]
  ) {
    proposed.removeLast(proposed.count - Int(offset - committed.endOffset))
    draft.startOver(from: committed)
    draft.reachability.settleAgain(at: now)
    for record in proposed { draft.emit(record) }
    _ = draft.takeRecords()
    let kept = parked.partitioningIndex { $0.end > offset }
    effects += parked[kept...].map { .reply($0.token, .failure(refusal)) }
    parked.removeLast(parked.count - kept)
    // Nodes that could not be fenced get another lease, so that they are fenced when it expires.
    leaseLivingNodes(at: now)
  }

  /// Gives a lease to every node that counts as alive and has none.
  private mutating func leaseLivingNodes(at now: Instant) {
    for broker in draft.image.brokers where broker.availability != .fenced && brokerLeases.end(of: broker.id) == nil {
      brokerLeases.renew(broker.id, until: now + policy.lease)
    }
    for node in draft.image.groupCoordinators where node.isLive && groupCoordinatorLeases.end(of: node.id) == nil {
      groupCoordinatorLeases.renew(node.id, until: now + policy.lease)
    }
  }

  /// Sends the replies whose records, and all records they depended on, are committed.
  private mutating func answer(upTo committedEnd: MetadataOffset, into effects: inout [ClusterMetadata.Effect]) {
    let ready = parked.partitioningIndex { $0.end > committedEnd }
    effects += parked[..<ready].map { .reply($0.token, $0.answer) }
    parked.removeFirst(ready)
  }

  private mutating func propose(into effects: inout [ClusterMetadata.Effect], _ decision: (inout Draft) -> Void) {
    decision(&draft)
    draft.beginMoves()
    let records = draft.takeRecords()
    guard !records.isEmpty else { return }
    proposed += records
    let first = MetadataOffset(draft.image.endOffset.rawValue - Int64(records.count))
    effects.append(.append(records, at: first))
  }

  private mutating func reply(to request: MetadataRequest, at now: Instant) throws(Refusal) -> MetadataReply {
    switch request {
    case .registerBroker(let request):
      let id = request.registration.id
      try rivals.check(request.registration, or: .idInUse)
      let reply = try draft.registerBroker(request, isLive: brokerLeases.holds(id, at: now))
      brokerLeases.renew(id, until: now + policy.lease)
      return .brokerRegistered(reply)
    case .brokerHeartbeat(let heartbeat):
      if let known = draft.image.broker(heartbeat.id) { try rivals.check(known.registration, or: .fencedBrokerEpoch) }
      let reply = try draft.brokerHeartbeat(heartbeat, at: now)
      suspicions.drop(.broker(heartbeat.id, heartbeat.epoch))
      balance.note(heartbeat, draft.image)
      brokerLeases.renew(heartbeat.id, until: now + policy.lease)
      return .brokerHeartbeat(reply)
    case .alterPartitions(let request): return .partitionsAltered(try draft.alterPartitions(request))
    case .allocateProducerIDs(let id, let epoch):
      return .producerIDsAllocated(try draft.allocateProducerIDs(id, epoch))
    case .registerGroupCoordinator(let request):
      let id = request.registration.id
      let isLive = groupCoordinatorLeases.holds(id, at: now)
      let (epoch, cluster) = try draft.registerGroupCoordinator(request, isLive: isLive)
      groupCoordinatorLeases.renew(id, until: now + policy.lease)
      return .groupCoordinatorRegistered(epoch, cluster)
    case .groupCoordinatorHeartbeat(let heartbeat):
      let reply = try draft.groupCoordinatorHeartbeat(heartbeat)
      suspicions.drop(.groupCoordinator(heartbeat.id, heartbeat.epoch))
      groupCoordinatorLeases.renew(heartbeat.id, until: now + policy.lease)
      return .groupCoordinatorHeartbeat(reply)
    case .ensureConsumerOffsets(let id): return .consumerOffsets(try draft.ensureConsumerOffsets(id))
    case .createTopics(let request): return .topicsCreated(try draft.createTopics(request))
    case .deleteTopics(let request): return .topicsDeleted(try draft.deleteTopics(request))
    case .alterTopics(let request): return .topicsAltered(try draft.alterTopics(request))
    case .electLeaders(let request): return .leadersElected(draft.electLeaders(request))
    case .reassignPartitions(let request): return .partitionsReassigned(draft.reassignPartitions(request))
    case .drainBroker(let id, let isDraining, let validateOnly):
      return .brokerDrained(try draft.drainBroker(id, isDraining: isDraining, validateOnly: validateOnly))
    case .removeBroker(let id, let requestID, let validateOnly):
      let isLive = brokerLeases.holds(id, at: now)
      try draft.removeBroker(id, requestID, isLive: isLive, validateOnly: validateOnly)
      return .brokerRemoved
    case .recoverFromBackup(let time):
      draft.recoverFromBackup(at: time)
      return .recoveryBegun
    }
  }
}

// MARK: Who lives

extension ActiveMetadata {
  /// Probes a node whose connection was lost.
  mutating func suspect(_ node: LostNode, into effects: inout [ClusterMetadata.Effect]) {
    guard let process = draft.process(of: node) else { return }
    suspicions.begin(process)
    probe(process, into: &effects)
  }

  private func probe(_ process: RegisteredProcess, into effects: inout [ClusterMetadata.Effect]) {
    effects.append(.probe(process, at: draft.listeners(of: process)))
  }

  /// Probes every live node, as a new active coordinator has no connections whose loss it could notice.
  private mutating func callRoll(into effects: inout [ClusterMetadata.Effect]) {
    let living =
      draft.image.brokers.filter { $0.availability != .fenced }.map { RegisteredProcess.broker($0.id, $0.epoch) }
      + draft.image.groupCoordinators.filter(\.isLive).map { .groupCoordinator($0.id, $0.epoch) }
    rollCall.begin(living)
    for process in living { probe(process, into: &effects) }
  }

  /// Handles the result of a probe. A process that no longer exists is fenced; otherwise its lease decides.
  mutating func probed(
    _ process: RegisteredProcess, _ finding: ProbeFinding, at now: Instant,
    into effects: inout [ClusterMetadata.Effect]
  ) {
    noteAwake(at: now)
    let isDead =
      switch finding {
      case .refused: true
      case .answered(let incarnation): incarnation != draft.incarnation(of: process)
      case .unclear: false
      }
    if case .broker(let id, let epoch) = process, let broker = draft.image.broker(id), broker.epoch == epoch {
      rivals.found(finding, at: broker.registration)
    }
    if rollCall.awaits(process) {
      if let dead = rollCall.answered(process, isDead: isDead) { fence(dead, into: &effects) }
    } else if isDead {
      fence([process], into: &effects)
    } else if case .unclear = finding {
      suspicions.foundNothing(process, at: now)
    } else {
      suspicions.drop(process)
    }
  }

  /// Fences dead processes, except those whose ID has since been registered again.
  mutating func fence(_ processes: [RegisteredProcess], into effects: inout [ClusterMetadata.Effect]) {
    var brokers: [BrokerID] = []
    var coordinators: [GroupCoordinatorID] = []
    for process in processes {
      suspicions.drop(process)
      switch process {
      case .broker(let id, let epoch):
        guard draft.image.broker(id)?.epoch == epoch else { continue }
        brokerLeases.drop(id)
        brokers.append(id)
      case .groupCoordinator(let id, let epoch):
        guard draft.image.groupCoordinator(id)?.epoch == epoch else { continue }
        groupCoordinatorLeases.drop(id)
        coordinators.append(id)
      }
    }
    propose(into: &effects) { draft in
      draft.changeAvailability(of: brokers, to: .fenced)
      for id in coordinators { draft.changeLiveness(of: id, to: false) }
    }
  }

  /// Keeps the warning for a lease that becomes the next one from counting as missed.
  private mutating func noteAwake(at now: Instant) {
    if let deadline = nextDeadline, now < deadline { awakeAt = now }
  }

  /// After a pause of this process, gives every live node another lease: their heartbeats may not have been read yet.
  private mutating func forgiveOwnPause(at now: Instant) {
    guard let deadline = nextDeadline, now > deadline + min(policy.lease / 10, .milliseconds(500)) else { return }
    brokerLeases.extendAll(until: now + policy.lease)
    groupCoordinatorLeases.extendAll(until: now + policy.lease)
  }

  /// Handles everything that is due: fences nodes whose lease has expired, repeats probes, replaces leaders that
  /// are cut off, and takes a balancing step.
  mutating func expire(at now: Instant, into effects: inout [ClusterMetadata.Effect]) {
    forgiveOwnPause(at: now)
    awakeAt = now
    let brokers = brokerLeases.expired(at: now)
    for id in brokers { brokerLeases.drop(id) }
    let coordinators = groupCoordinatorLeases.expired(at: now)
    for id in coordinators { groupCoordinatorLeases.drop(id) }
    for process in suspicions.due(at: now) { probe(process, into: &effects) }
    let isStep = balance.takeStep(at: now, policy)
    let unusable = isStep ? balance.look(at: draft.image) : []
    let disks = balance.disks
    propose(into: &effects) { [policy] draft in
      draft.changeAvailability(of: brokers, to: .fenced)
      for id in coordinators { draft.changeLiveness(of: id, to: false) }
      if draft.reachability.settle(at: now) { draft.settlePartitions(on: draft.image.brokers.map(\.id)) }
      guard isStep else { return }
      draft.replanDrains(without: unusable, disks)
      draft.planDrains()
      if policy.balances { draft.balance(disks) }
    }
  }
}

extension MetadataRequest {
  /// The live process that sent this heartbeat.
  fileprivate var sender: RegisteredProcess? {
    switch self {
    case .brokerHeartbeat(let heartbeat): .broker(heartbeat.id, heartbeat.epoch)
    case .groupCoordinatorHeartbeat(let heartbeat): .groupCoordinator(heartbeat.id, heartbeat.epoch)
    default: nil
    }
  }
}

extension Draft {
  /// The process registered under the ID that `request` asks for.
  fileprivate func rival(of request: MetadataRequest) -> RegisteredProcess? {
    switch request {
    case .registerBroker(let request):
      image.broker(request.registration.id).map { .broker($0.id, $0.epoch) }
    case .registerGroupCoordinator(let request):
      image.groupCoordinator(request.registration.id).map { .groupCoordinator($0.id, $0.epoch) }
    default: nil
    }
  }

  /// The registration of `node`, if it is considered alive.
  fileprivate func process(of node: LostNode) -> RegisteredProcess? {
    switch node {
    case .broker(let id):
      image.broker(id).flatMap { $0.availability == .fenced ? nil : .broker(id, $0.epoch) }
    case .groupCoordinator(let id):
      image.groupCoordinator(id).flatMap { $0.isLive ? .groupCoordinator(id, $0.epoch) : nil }
    }
  }

  fileprivate func listeners(of process: RegisteredProcess) -> [ListenerAddress] {
    switch process {
    case .broker(let id, _): image.broker(id)?.registration.listeners ?? []
    case .groupCoordinator(let id, _): image.groupCoordinator(id)?.registration.listeners ?? []
    }
  }

  fileprivate func incarnation(of process: RegisteredProcess) -> UUID128? {
    switch process {
    case .broker(let id, _): image.broker(id)?.registration.incarnation
    case .groupCoordinator(let id, _): image.groupCoordinator(id)?.registration.incarnation
    }
  }
}
