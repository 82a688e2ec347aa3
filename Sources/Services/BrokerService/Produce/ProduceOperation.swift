internal import Bytes
internal import ClusterMetadata
internal import DiskIO
internal import Messages
internal import Model
internal import Node
internal import Observability
internal import Partition
internal import RecordBatch
internal import Runtime
internal import Transport

/// One produce request: planned, dispatched to the partitions' logs, answered once. Belongs to the caller's loop, and
/// is reused when nothing refers to it any more.
final class ProduceOperation {
  private typealias API = NewswireV1
  typealias Window = ForwardWindow<Part>

  /// Where the answer goes.
  enum Caller {
    case call(UnaryCall<NewswireV1.ProduceResponse>)
    /// A request in a stream, with its number.
    case stream(ProduceStream, Int)
    /// An `unordered` request in a stream, with the size of its records.
    case unordered(ProduceStream, bytes: Int)
    /// One of the writes that another broker has forwarded together, with its index.
    case forwarded(ForwardStream, Int)
  }

  /// One partition's part of a request, on its way to another broker.
  final class Part: QueuedWrite {
    fileprivate let operation: ProduceOperation
    fileprivate let index: Int
    fileprivate let topic: ResolvedTopic
    fileprivate let write: PartitionWrite

    fileprivate init(_ operation: ProduceOperation, _ index: Int, _ topic: ResolvedTopic) {
      self.operation = operation
      self.index = index
      self.topic = topic
      write = operation.writes[index]
    }

    fileprivate var place: TopicPartition { topic.place(write.partition) }
    var producer: ProducerStamp? { write.producer }
    var sizeInBytes: Int { write.sizeInBytes }

    func goes(with other: Part) -> Bool {
      write.isAnonymous && other.write.isAnonymous && operation.acks == other.operation.acks
        && operation.leaderEpoch == other.operation.leaderEpoch && operation.patience == other.operation.patience
    }
  }

  /// The maximum time a produce request may wait.
  static let timeoutMax = Duration.seconds(30)

  private let lane: BrokerLane
  private let loop: EventLoop
  private var calls: BrokerCalls
  /// Nil once the request is answered.
  private var caller: Caller?
  private var isAnswered: Bool { caller == nil }
  private var arrived = Instant(0)
  // The request's fields, without its records.
  private var correlationID: Int64 = 0
  private var leaderEpoch: Int32?
  private var writerEpoch: Int64?
  private var acks = Acks.all
  private var topic: ResolvedTopic?
  private var parts: [NewswireV1.ProducedPartition] = []
  private var writes: [PartitionWrite] = []
  /// What recompressing has added to the request's size, as counted by the lane.
  private var grownBytes = 0
  /// The memory of the batches built from plain records, counted against the receive budget.
  private var packedBytes = 0
  /// All but one of the parts that are expected or unanswered. They take no room in the receive budget, and only slow
  /// callers down: the messages that are arriving meanwhile must find room.
  private var countedParts = 0 {
    didSet { if countedParts != oldValue { partsChanged(by: countedParts - oldValue) } }
  }
  /// The topic under which they have room in the `PartBudget`; nil if they have none.
  private var budgetedTopic: TopicID?
  /// The disks that the caller has been paused for. Thousands of parts may report the same one.
  private var pausedFor: [DiskBacklog] = []
  private var unanswered = 0
  /// The parts that have been answered. Only kept if there are several.
  private var answeredParts: Set<Int> = []
  /// The node that has answered, if it is another one.
  private var answeredBy: String?
  /// Nil until a part is forwarded. It is kept for the others, because the caller's headers have to be searched for it.
  private var origin: SharedOrigin?
  /// Set when the call ends unanswered. Nil unless it has been forwarded.
  private var abandoned: Latch?
  /// For requests in a stream: true while the next request must wait for this one to be dispatched.
  private var isDispatchAwaited = false
  /// Keeps the order of the stream's writes.
  private var window: Window?
  /// The window's tickets for the parts in flight to other brokers.
  private var tickets: [Int: Window.Ticket]?
  /// The number of parts that wait for their turn in the window. The request does not expire meanwhile.
  private var queuedCount = 0
  private var waitingNumber: Int?
  private var patience = timeoutMax
  /// When the caller is told that the outcome is unknown.
  private(set) var deadline = Instant(.max)

  /// Begins `request`. The caller is always answered on its own loop; if the request is refused, possibly at once.
  static func begin(
    _ request: NewswireV1.ProduceRequest, for caller: consuming Caller, _ calls: BrokerCalls, on lane: BrokerLane,
    window: Window? = nil, queuedSince: Instant? = nil
  ) {
    let spares = lane.produceSpares
    let operation = spares.operations.take(or: ProduceOperation(calls, lane))
    operation.take(request, caller, calls, window)
    operation.start(request, queuedSince: queuedSince)
  }

  private init(_ calls: BrokerCalls, _ lane: BrokerLane) {
    self.calls = calls
    self.lane = lane
    loop = lane.loop
  }

  /// Sets everything that `start` and `finish` do not.
  private func take(
    _ request: NewswireV1.ProduceRequest, _ caller: consuming Caller, _ calls: BrokerCalls, _ window: Window?
  ) {
    self.caller = caller
    if self.calls !== calls { self.calls = calls }
    self.window = window
    correlationID = request.correlationID
    leaderEpoch = request.leaderEpoch
    writerEpoch = request.writerEpoch
    isDispatchAwaited = window != nil
    tickets = window == nil ? nil : [:]
    arrived = loop.now
    (answeredBy, abandoned) = (nil, nil)
    parts.removeAll(keepingCapacity: parts.count <= 1)
  }

  private func start(_ request: NewswireV1.ProduceRequest, queuedSince: Instant?) {
    calls.metrics.produceRequests.add()
    do throws(Refusal) {
      let topic = try check(request)
      self.topic = topic
      guard let wanted = request.patience else {
        throw Refusal(.invalidRequest, "timeout is negative", field: "timeout")
      }
      patience = wanted
      deadline = arrived + patience
      waitingNumber = lane.await(self)
      try planWhenRoom(request, topic, queuedSince: queuedSince)
      // It keeps its memory for as long as followers or another leader take, or until it has been planned.
      if request.recordBytes >= WriteThrottle.writeBytesMin, acks != .none || writes.isEmpty, let context {
        if writes.isEmpty { lane.heavyPlans.slowDown(context) { [self] in isAwaited && writes.isEmpty } }
        context.pauseWhileMemoryIsShort { [self] in isAwaited }
      }
    } catch {
      finish(.failure(error))
    }
  }

  private func planWhenRoom(
    _ request: NewswireV1.ProduceRequest, _ topic: ResolvedTopic, queuedSince: Instant?
  ) throws(Refusal) {
    let (parts, id) = (request.partsMax(in: topic) - 1, topic.topic.id)
    guard parts > 0 else { return try plan(request, topic) }
    if lane.limits.parts.takeAtOnce(parts, of: id) {
      countParts(parts, of: id)
      return try plan(request, topic)
    }
    // Without a leader, room comes only when others expire, and the timeouts of a stream's requests would add up.
    if let queuedSince, queuedSince + patience <= arrived, topic.topic.partitions.contains(where: { $0.leader == nil })
    {
      throw Refusal(.leaderNotAvailable, "the request has waited behind others for partitions without a leader")
    }
    let load = lane.heavyPlans.hold(request)
    lane.limits.parts.take(parts, of: id, on: loop) { [self] in
      lane.heavyPlans.release(load)
      countParts(parts, of: id)
      do throws(Refusal) {
        guard isAwaited else { throw HeavyPlans.givenUp }
        try plan(request, topic)
      } catch {
        forgetParts()
        finish(.failure(error))
      }
    }
  }

  private func plan(_ request: NewswireV1.ProduceRequest, _ topic: ResolvedTopic) throws(Refusal) {
    var keyless = PartitionIndex(0)
    if request.hasKeyless {
      let turn = lane.keylessPartitioner.turn(for: request.records.sizeMax, in: topic, at: arrived)
      lane.keylessPartitioner.take(turn, in: topic)
      keyless = turn.partition
    }
    let now = wallClock()
    let effort = ProducePlan.effort(for: request, topic.configuration)
    let allowance = lane.produceSpares.allowance.renewed(at: loop.now)
    let mayCompress = topic.configuration.codec != .none
    if effort == .little, !mayCompress || allowance.hasTime {
      do throws(Refusal) {
        try allowance.timed(if: mayCompress) { () throws(Refusal) in
          try ProducePlan.add(
            request, to: &writes, topic: topic, now: now, keyless: keyless, allowance: allowance,
            memory: lane.produceSpares.batchMemory)
        }
        return beginWrites(topic, arePacked: !request.records.isEmpty)
      } catch {
        writes = []
        // A few compressed bytes can hold many records. Plan those off the loop.
        guard allowance.isUsedUp else { throw error }
      }
    }
    planOffLoop(request, topic, at: now, keyless: keyless, isRepacking: effort == .repacking)
  }

  /// Counts parts for which room has just been taken.
  private func countParts(_ parts: Int, of topic: TopicID) {
    countedParts = parts
    budgetedTopic = topic
  }

  private func partsChanged(by count: Int) {
    CallContext.countAsPressure(count * PartBudget.bytesPerPart)
    if let budgetedTopic { lane.limits.parts.release(-count, of: budgetedTopic) }
  }

  private func forgetParts() {
    countedParts = 0
    budgetedTopic = nil
  }

  private func planOffLoop(
    _ request: NewswireV1.ProduceRequest, _ topic: ResolvedTopic, at now: Timestamp, keyless: PartitionIndex,
    isRepacking: Bool
  ) {
    let (load, receivedBytes) = (lane.heavyPlans.hold(request), request.batches.count)
    lane.heavyPlans.add(repacksTo: isRepacking ? topic.configuration.codec : nil, isWanted: { self.isAwaited }) {
      Result { () throws(Refusal) -> [PartitionWrite] in
        var writes: [PartitionWrite] = []
        try ProducePlan.add(request, to: &writes, topic: topic, now: now, keyless: keyless, memory: ChunkAllocator())
        return writes
      }
    } completion: { plan in
      self.lane.heavyPlans.release(load)
      guard !self.isAnswered else { return }
      switch plan {
      case .success(let writes):
        self.writes = writes
        if receivedBytes > 0 { self.grownBytes = max(0, writes[0].sizeInBytes - receivedBytes) }
        self.lane.heavyPlans.grownBytes += self.grownBytes
        self.beginWrites(topic, arePacked: receivedBytes == 0)
      case .failure(let refusal): self.finish(.failure(refusal))
      }
    }
  }

  /// Called when the deadline has passed: the outcome of unanswered parts is unknown.
  func expire() {
    guard queuedCount == 0 else { return }
    let refusal = Refusal.unacknowledged(within: patience)
    guard !answeredParts.isEmpty, let topic else { return finish(.failure(refusal)) }
    for index in parts.indices where !answeredParts.contains(index) { parts[index].error = API.ErrorDetail(refusal) }
    succeed(topic)
  }

  /// False once the request is answered, or its call has ended.
  private var isAwaited: Bool {
    switch caller {
    case .call(let call): !call.isCancelled
    case .stream(let stream, _), .unordered(let stream, _): !stream.isOver
    case .forwarded(let stream, _): !stream.isOver
    case nil: false
    }
  }

  /// The context of the caller's call. Nil once the request is answered, which a refusal does at once.
  private var context: CallContext? {
    switch caller {
    case .call(let call): call.context
    case .stream(let stream, _), .unordered(let stream, _): stream.context
    case .forwarded(let stream, _): stream.context
    case nil: nil
    }
  }

  // MARK: Checks

  private func check(_ request: NewswireV1.ProduceRequest) throws(Refusal) -> ResolvedTopic {
    if lane.isStopping { throw Refusal.stopping }
    let topic = try lane.topic(called: request.topic, id: request.topicID)
    if topic.isInternal, context?.callingNode == nil {
      throw Refusal(.permissionDenied, "\"\(topic.name)\" is internal: only the cluster's nodes write to it")
    }
    if let partition = request.partition { try topic.check(partition) }
    guard let acks = Acks(request.acks) else {
      throw Refusal(.invalidRequest, "there is no acks \(request.acks.rawValue)", field: "acks")
    }
    self.acks = acks
    if let epoch = request.leaderEpoch, epoch < 0 {
      throw Refusal(.invalidRequest, "leader_epoch is \(epoch)", field: "leader_epoch")
    }
    guard request.transactionalID.isEmpty else {
      throw Refusal(.unsupported, "transactions are not supported yet", field: "transactional_id")
    }
    try checkWriter(request, of: topic)
    return topic
  }

  /// Checks the writer epoch. Group shards are written only by their owners, each with its epoch: nothing gets around
  /// the fence.
  private func checkWriter(_ request: NewswireV1.ProduceRequest, of topic: ResolvedTopic) throws(Refusal) {
    guard topic.hasNumberedWriters else {
      guard writerEpoch == nil else {
        throw Refusal(.invalidRequest, "\"\(topic.name)\" does not use writer epochs", field: "writer_epoch")
      }
      return
    }
    guard let node = context?.callingNode, node.role == .groupCoordinator else {
      throw Refusal(.permissionDenied, "\"\(topic.name)\" is written by group coordinators only")
    }
    guard let writerEpoch, (0..<ProducerID.reservedMin.rawValue).contains(writerEpoch),
      request.partition != nil, acks == .all
    else {
      throw Refusal(
        .invalidRequest, "a write to \"\(topic.name)\" must set partition and writer_epoch, and wait for all replicas",
        field: "writer_epoch")
    }
  }

  /// Checks the batches' producer ids. Some are reserved for the cluster, and a shard owner's batches must carry its
  /// own.
  private func checkProducers() -> Refusal? {
    if let writerEpoch {
      let id = ProducerID(ofWriter: writerEpoch)
      guard writes.allSatisfy({ $0.headers.allSatisfy { $0.producer?.id == id } }) else {
        return Refusal(
          .invalidRequest, "the batches of writer \(writerEpoch) do not carry its number as producer id \(id)",
          field: "batches")
      }
      return nil
    }
    for index in writes.indices {
      for header in writes[index].headers {
        guard let producer = header.producer, producer.id >= .reservedMin else { continue }
        guard context?.callingNode == nil else { return nil }
        return Refusal(
          .permissionDenied, "producer id \(producer.id) is reserved for the cluster's nodes",
          field: "producer.producer_id")
      }
    }
    return nil
  }

  // MARK: Dispatching

  private func beginWrites(_ topic: ResolvedTopic, arePacked: Bool) {
    if let refusal = checkProducers() { return finish(.failure(refusal)) }
    if arePacked {
      packedBytes = writes.reduce(0) { $0 + $1.sizeInBytes }
      CallContext.countAsReceived(packedBytes)
    }
    unanswered = writes.count
    countedParts = unanswered - 1
    for index in writes.indices {
      parts.append(
        API.ProducedPartition(
          partition: writes[index].partition.rawValue, recordCount: Int32(writes[index].recordCount),
          recordIndexes: writes[index].recordIndexes))
    }
    guard let window, !window.isClear else { return dispatch(topic) }
    let places = writes.filter { staysHere($0.partition, topic) }.map { topic.place($0.partition) }
    window.whenFree(for: places) { [self] in
      // A caller that has given up may have sent its next write, which this one must not follow.
      if isAwaited || isAnswered || acks == .none { dispatch(topic) } else { finish(.failure(HeavyPlans.givenUp)) }
    }
  }

  private func dispatch(_ topic: ResolvedTopic) {
    guard !isAnswered else { return }
    for index in writes.indices {
      if staysHere(writes[index].partition, topic) {
        append(index, topic)
      } else if let window {
        queuedCount += 1
        window.enqueue(Part(self, index, topic), to: topic.place(writes[index].partition))
      } else {
        forward([Part(self, index, topic)])
      }
    }
    // Asking first saves retaining the caller.
    if isDispatchAwaited { tellDispatched(caller) }
  }

  private func staysHere(_ partition: PartitionIndex, _ topic: ResolvedTopic) -> Bool {
    topic.leader(of: partition) == calls.id || window?.hasConvoy(to: topic.place(partition)) == true
  }

  private func append(_ index: Int, _ topic: ResolvedTopic) {
    let write = BatchesToAppend(
      batches: writes[index].batches, headers: writes[index].headers, acks: acks,
      leaderEpoch: leaderEpoch.map { LeaderEpoch($0) }, writerEpoch: writerEpoch,
      isScattered: writes.count >= WriteThrottle.scatteredCountMin)
    let place = topic.place(writes[index].partition)
    // If another broker leads, this only trails its convoy, which a failed replica's own refusal would never end.
    let refusal =
      topic.leader(of: place.partition) == calls.id
      ? nil : Refusal(.notLeader, "broker \(calls.id) does not lead \(topic.name)")
    calls.lanes.append(write, to: place, from: lane, for: self, part: index, in: window, refusedWith: refusal)
  }

  func appended(_ index: Int, _ outcome: Result<ProduceAcknowledgement, Refusal>) {
    guard !isAnswered, let topic else { return }
    switch outcome {
    case .success(let outcome):
      calls.metrics.recordsIn.add(writes[index].recordCount)
      parts[index].fill(outcome, for: acks)
      answered(index)
    case .failure(let refusal) where mayTryElsewhere(index, refusal):
      tryElsewhere(index, topic, after: refusal)
    case .failure(let refusal):
      refused(index, calls.withLeaderAddress(refusal, of: topic.place(writes[index].partition)))
    }
  }

  /// True if another leader may take what this one refused or left in doubt.
  private func mayTryElsewhere(_ index: Int, _ refusal: Refusal) -> Bool {
    guard refusal.reason.comesBeforeAppending || refusal.reason == .outcomeUnknown && writes[index].isNumbered else {
      return false
    }
    if lane.isStopping, let topic, !calls.isLedElsewhere(topic.place(writes[index].partition)) { return false }
    return context.map(CallRouting.mayForward) ?? false
  }

  // MARK: Other brokers

  /// Forwards a write that this broker has refused or left in doubt; in a stream, when it is its turn.
  private func tryElsewhere(_ index: Int, _ topic: ResolvedTopic, after refusal: Refusal) {
    let isInDoubt = refusal.reason == .outcomeUnknown
    let part = Part(self, index, topic)
    // Later writes may already be waiting at the next leader for one that is in doubt.
    guard let window, !isInDoubt else { return forward([part], isInDoubt: isInDoubt) }
    queuedCount += 1
    window.enqueue(turnedBack: part, to: part.place)
  }

  /// Forwards parts of a stream's requests that have waited for their turn. Their timeout starts now, unless the
  /// partition has no leader: the queued writes' timeouts would then add up.
  static func sendInTurn(_ parts: [Part]) {
    guard let first = parts.first?.operation, let last = parts.last, case .stream(let stream, _) = first.caller else {
      return
    }
    let start = first.lane.image.partition(last.place)?.leader == nil ? last.operation.arrived : first.loop.now
    for part in parts {
      part.operation.queuedCount -= 1
      part.operation.deadline = max(part.operation.deadline, start + first.patience)
    }
    guard stream.isOver || first.lane.isStopping else { return first.forward(parts) }
    for part in parts { part.operation.refused(part.index, .stopping) }
  }

  /// Forwards parts, the first of which is this request's, to their partition's leader, waiting for one if necessary.
  /// `isInDoubt` means that the records may already be in a log.
  private func forward(_ parts: [Part], isInDoubt: Bool = false) {
    guard let context else { return }
    let first = parts[0]
    // Without acknowledgements, the caller never waits.
    if abandoned == nil, acks != .none { abandoned = watchCaller() }
    let forwarding = ProduceForwarding(
      calls: calls, context: context, callsBytes: context.heldBytes * parts.count / max(1, writes.count),
      topic: first.topic, writes: parts.map(\.write), acks: acks, leaderEpoch: leaderEpoch, writerEpoch: writerEpoch,
      deadline: deadline, doubt: Latch(isSet: isInDoubt), stopping: lane.stopping, abandoned: abandoned)
    tickets?[first.index] = window?.enter(first.place, first.producer)
    origin = origin?.with(deadline: deadline) ?? SharedOrigin(context, until: deadline)
    lane.forwarder.begin(forwarding, from: origin) { outcomes in
      for (part, outcome) in zip(parts, outcomes) { part.operation.forwarded(part.index, outcome) }
    }
  }

  private func watchCaller() -> Latch? {
    switch caller {
    case .call(let call):
      let latch = Latch(isSet: call.isCancelled)
      call.onCancel = { _ in latch.set() }
      return latch
    case .stream(let stream, _), .unordered(let stream, _): return stream.ended
    case .forwarded, nil: return nil
    }
  }

  private func forwarded(_ index: Int, _ result: ProduceForwarding.Outcome) {
    if let ticket = tickets?.removeValue(forKey: index) { window?.leave(ticket) }
    guard !isAnswered else { return }
    switch result {
    case .success((var part, let node)):
      part.recordIndexes = parts[index].recordIndexes
      part.recordCount = parts[index].recordCount
      parts[index] = part
      answeredBy = node
      answered(index)
    case .failure(let refusal): refused(index, refusal)
    }
  }

  // MARK: The answer

  /// Lets the stream begin its next request.
  private func tellDispatched(_ caller: Caller?) {
    guard isDispatchAwaited, case .stream(let stream, _) = caller else { return }
    isDispatchAwaited = false
    stream.wasDispatched()
  }

  /// Refuses one part. If it is the only one, the whole request is refused; otherwise the others go on.
  private func refused(_ index: Int, _ refusal: Refusal) {
    guard parts.count > 1 else { return finish(.failure(refusal)) }
    parts[index].error = API.ErrorDetail(refusal)
    answered(index)
  }

  private func answered(_ index: Int) {
    unanswered -= 1
    // The budget is shared by all loops, so it is not told of each part.
    if case let left = max(0, unanswered - 1), left <= countedParts * 7 / 8 { countedParts = left }
    if parts.count > 1 { answeredParts.insert(index) }
    if unanswered == 0, let topic { succeed(topic) }
  }

  private func succeed(_ topic: ResolvedTopic) {
    finish(
      .success(
        API.ProduceResponse(
          correlationID: correlationID, topic: topic.name, topicID: topic.id, partitions: parts)))
    if parts.count > 1 { parts = [] }
  }

  private func finish(_ result: consuming Result<NewswireV1.ProduceResponse, Refusal>) {
    guard let caller = caller.take() else { return }
    if let waitingNumber = waitingNumber.take() { lane.stopAwaiting(waitingNumber) }
    writes.removeAll(keepingCapacity: writes.count <= 1)
    if grownBytes > 0 { lane.heavyPlans.grownBytes -= grownBytes }
    if packedBytes > 0 { CallContext.countAsReceived(-packedBytes) }
    (grownBytes, packedBytes) = (0, 0)
    forgetParts()
    switch result {
    case .success: calls.metrics.produceTime.observe(loop.now - arrived)
    case .failure: calls.metrics.produceRefusals.add()
    }
    switch caller {
    case .call(let call): calls.answer(call, result, by: answeredBy ?? calls.nodeName)
    case .stream(let stream, let number): stream.answer(number, response(result))
    case .unordered(let stream, let bytes): stream.answerUnordered(response(result), bytes: bytes)
    case .forwarded(let stream, let index): stream.answer(index, response(result))
    }
    // A request that has expired holds up no others.
    if let tickets = tickets.take() { for ticket in tickets.values { window?.leave(ticket) } }
    tellDispatched(caller)
    (window, topic, origin) = (nil, nil, nil)
    if !answeredParts.isEmpty { answeredParts = [] }
    if !pausedFor.isEmpty { pausedFor = [] }
  }
}

extension ProduceOperation: AppendCaller, AwaitedProduce {
  func slowDown(to pace: WriteThrottle) {
    guard isAwaited, let context else { return }
    if !pausedFor.contains(where: { $0 === pace.backlog }) {
      pausedFor.append(pace.backlog)
      context.pauseConnection { pace.mustWait }
    }
    if pace.isNearlyFull { context.pauseLargeRequests { pace.isNearlyFull } }
  }
}

extension ProduceOperation {
  /// The response in a stream, where a refusal is a message like any other.
  private func response(_ result: consuming Result<NewswireV1.ProduceResponse, Refusal>) -> NewswireV1.ProduceResponse {
    switch consume result {
    case .success(let response): return response
    case .failure(let refusal):
      var error = API.ErrorDetail(refusal)
      error.metadata.merge([Status.nodeKey: calls.nodeName]) { first, _ in first }
      return API.ProduceResponse(
        correlationID: correlationID, topic: topic?.name ?? "", topicID: topic?.id ?? [], error: error)
    }
  }
}
