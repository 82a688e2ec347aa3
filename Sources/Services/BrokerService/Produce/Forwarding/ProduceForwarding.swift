internal import Bytes
internal import ClusterMetadata
internal import Messages
internal import Model
internal import Node
internal import Observability
internal import Partition
internal import RecordBatch
internal import Runtime
internal import Transport

/// Writes to one partition that another broker leads, or none. They are sent as one request.
struct ProduceForwarding: Sendable {
  /// Where a write went, and the name of the node that reported it.
  typealias Outcome = Result<(NewswireV1.ProducedPartition, String), Refusal>

  private static let taskBytes = 9 << 10

  let calls: BrokerCalls
  let context: CallContext
  /// The memory of the calls that wait for these writes, or their part of it.
  let callsBytes: Int
  let topic: ResolvedTopic
  /// At least one. Several only if none names a producer.
  var writes: [PartitionWrite]
  let acks: Acks
  let leaderEpoch: Int32?
  /// Needed if this broker turns out to lead after all.
  let writerEpoch: Int64?
  var deadline: Instant
  /// Whether an earlier attempt, here or by the caller, may have left the records in a log.
  var doubt: Latch
  /// Set once this broker is stopping.
  let stopping: Latch
  /// Set once a caller no longer waits for the outcome. No further attempt is made then.
  var abandoned: Latch?
  /// Nil unless the writes are held until a leader takes them.
  var share: MemoryBudget.Share?
  /// True if there was no room for that.
  var isTurnedAway = false

  var place: TopicPartition { topic.place(writes[0].partition) }
  var isNumbered: Bool { writes[0].isNumbered }
  var isAbandoned: Bool { abandoned?.isSet == true }
  var sizeInBytes: Int { writes.reduce(0) { $0 + $1.sizeInBytes } }

  /// How long a broker that no longer leads may take to answer.
  var patience: Duration { isNumbered ? .zero : CallRouting.formerNodeMax }

  /// Takes room in `budget` to wait for a leader. If there is none, the time for waiting is up.
  mutating func hold(in budget: MemoryBudget) {
    // Only those with numbers all get a task at once.
    share = budget.share(callsBytes + sizeInBytes + (isNumbered ? Self.taskBytes : 0))
    if share == nil { (isTurnedAway, deadline) = (true, monotonicNow()) }
  }

  /// Returns the outcome of each write. `failure` is that of a `ForwardCall`.
  func run(after failure: (any Error)? = nil) async -> [Outcome] {
    do throws(Refusal) {
      // After the deadline, the stream's next writes may be on their way.
      guard monotonicNow() < deadline || doubt.isSet || failure != nil else {
        if case .nobody(let refusal) = try calls.responsible(for: place) { throw refusal }
        if isTurnedAway {
          throw Refusal(
            .resourceExhausted, "too many writes wait for a leader: try again, or raise limits.received-bytes")
        }
        throw Refusal(.deadlineExceeded, "the records could not be sent to the leader in time")
      }
      let (whole, node) = try await send(after: failure)
      return outcomes(of: whole, by: node)
    } catch {
      guard writes.count > 1, error.reason.isCausedByContent else { return writes.map { _ in .failure(error) } }
      return await runInHalves()
    }
  }

  /// Finds out which writes the leader objects to, and writes the others.
  private func runInHalves() async -> [Outcome] {
    var outcomes: [Outcome] = []
    for half in [writes[..<(writes.count / 2)], writes[(writes.count / 2)...]] {
      var forwarding = self
      forwarding.writes = Array(half)
      forwarding.doubt = Latch()
      outcomes += await forwarding.run()
    }
    return outcomes
  }

  /// The answer of `node` as it would have been for each write alone.
  func outcomes(of whole: NewswireV1.ProducedPartition, by node: String) -> [Outcome] {
    guard writes.count > 1, acks != .none else { return writes.map { _ in .success((whole, node)) } }
    var part = whole
    return writes.map { write in
      defer { part.baseOffset &+= Int64(write.recordCount) }
      if topic.configuration.timestampType == .createTime {
        part.timestampMs = write.headers.lazy.map(\.maxTimestamp.rawValue).max() ?? whole.timestampMs
      }
      return .success((part, node))
    }
  }

  /// Records with sequence numbers are sent again until a leader takes them, because leaders detect duplicates. Others
  /// are sent again only if they cannot have arrived: a second copy would be written as well.
  private func send(after failure: (any Error)?) async throws(Refusal) -> (NewswireV1.ProducedPartition, String) {
    do {
      return try await calls.routing.route(
        context, until: deadline, patience: patience, after: failure,
        responsible: { () throws(Refusal) in try calls.responsible(for: place) }, mayRetry: mayRetry,
        local: appendHere
      ) { channel, options in
        try checkIsAwaited()
        let response = try await channel.respond(NewswireV1.Broker.produce, request(), options: options)
        return try response.map { _ in try answer(in: response) }
      }
    } catch let status as Status where CallRouting.leavesOutcomeUnknown(status) {
      throw Refusal(.outcomeUnknown, "the records may or may not have reached the leader: \(status.message)")
    } catch {
      let refusal = Refusal(error)
      guard doubt.isSet, !Self.ofNumbers.contains(refusal.reason) else { throw refusal }
      throw Refusal(
        .outcomeUnknown, "the records may or may not be in the log; the last attempt failed: \(refusal.message)")
    }
  }

  /// A caller that has given up may have sent its next write, which this one must not follow.
  private func checkIsAwaited() throws(Refusal) {
    guard isAbandoned else { return }
    throw Refusal(.leaderNotAvailable, "the call was given up while it waited for a leader")
  }

  /// What the leader has written, and its name.
  private func answer(
    in response: Response<NewswireV1.ProduceResponse>
  ) throws(Refusal) -> (NewswireV1.ProducedPartition, String) {
    guard let part = response.message.partitions.first else {
      throw Refusal(.internal, "the leader's answer to a produce names no partition")
    }
    if let error = part.error { throw Refusal(detail: error) }
    return (part, response.trailers.first(CallRouting.nodeKey) ?? calls.nodeName)
  }

  private func mayRetry(_ error: any Error) -> Bool {
    let refusal = Refusal(within: error)
    // The leader's server ends a call at its deadline, whatever has become of the records.
    let didNotArrive =
      refusal.map { ![.outcomeUnknown, .deadlineExceeded].contains($0.reason) }
      ?? (error as? Status)?.isUnprocessed ?? false
    if !didNotArrive { doubt.set() }
    if isAbandoned, refusal?.reason.comesBeforeAppending == true { return false }
    if stopping.isSet, !calls.isLedElsewhere(place) { return false }
    // The leader throttles its own clients, but refuses a forwarding broker. A retry that timed out would turn the
    // refusal into an unknown outcome.
    if refusal?.reason == .resourceExhausted { return deadline - monotonicNow() > .seconds(1) && !stopping.isSet }
    if let refusal, calls.isLeaderBehind(refusal, of: place) { return true }
    guard isNumbered else { return CallRouting.isResolvedByFailover(error) && didNotArrive }
    return switch refusal?.reason {
    case .outcomeUnknown: true
    // The records may still be in the old leader's log, and come back with it.
    case .notEnoughReplicas: doubt.isSet
    // A replica that may have the records is about to take over.
    case .diskFailed, .dataCorrupt: doubt.isSet && calls.view.image.partition(place)?.isr.count ?? 0 > 1
    default: CallRouting.isResolvedByFailover(error)
    }
  }

  /// Refusals that are right even if the records may be in some log, because resending numbered records is safe.
  private static let ofNumbers: [ErrorReason] = [
    .outcomeUnknown, .duplicateSequence, .outOfOrderSequence, .fencedProducerEpoch, .unknownProducerID,
  ]

  private func appendHere() async throws -> (NewswireV1.ProducedPartition, String) {
    try checkIsAwaited()
    let batches = BatchesToAppend(
      batches: SmallArray(writes.flatMap(\.batches)), headers: SmallArray(writes.flatMap(\.headers)), acks: acks,
      leaderEpoch: leaderEpoch.map { LeaderEpoch($0) }, writerEpoch: writerEpoch)
    let outcome: ProduceAcknowledgement = try await calls.lanes.on(place) { partition, completion in
      partition.append(batches, at: wallClock(), for: WaitingTask(completion))
    }
    calls.metrics.recordsIn.add(writes.reduce(0) { $0 + $1.recordCount })
    var part = NewswireV1.ProducedPartition(partition: place.partition.rawValue)
    part.fill(outcome, for: acks)
    return (part, calls.nodeName)
  }

  private func request() -> NewswireV1.ProduceRequest {
    NewswireV1.ProduceRequest(
      topicID: place.topic.bytes, partition: place.partition.rawValue, acks: acks.wire,
      timeout: .init(timeLeft(until: deadline)),
      leaderEpoch: leaderEpoch, batches: Payload(writes.flatMap(\.batches)))
  }
}

extension ErrorReason {
  /// True for refusals of a whole request, before anything is appended, that a single batch or record can cause.
  var isCausedByContent: Bool { [.invalidRequest, .messageTooLarge, .corruptRecordBatch, .unsupported].contains(self) }
}

/// Resumes a task that waits for one append.
private final class WaitingTask: AppendCaller {
  private let completion: (Result<ProduceAcknowledgement, Refusal>) -> Void

  init(_ completion: @escaping (Result<ProduceAcknowledgement, Refusal>) -> Void) { self.completion = completion }

  func appended(_: Int, _ outcome: Result<ProduceAcknowledgement, Refusal>) { completion(outcome) }
}
