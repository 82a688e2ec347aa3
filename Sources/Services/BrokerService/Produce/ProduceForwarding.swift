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

  let calls: BrokerCalls
  let context: CallContext
  let topic: CalledTopic
  /// At least one. Several only if none names a producer.
  var writes: [PartitionWrite]
  let acks: Acks
  let leaderEpoch: Int32?
  /// Needed if this broker turns out to lead after all.
  let writerEpoch: Int64?
  let deadline: Instant
  /// Whether an earlier attempt, here or by the caller, may have left the records in a log.
  var doubt: Latch
  /// Set once this broker is stopping.
  let stopping: Latch

  private var place: TopicPartition { topic.place(writes[0].partition) }
  private var isNumbered: Bool { writes[0].isNumbered }

  /// Returns the outcome of each write.
  func run() async -> [Outcome] {
    do throws(Refusal) {
      // After the deadline, the stream's next writes may be on their way.
      guard monotonicNow() < deadline || doubt.isSet else {
        if case .nobody(let refusal) = try calls.responsible(for: place) { throw refusal }
        throw Refusal(.deadlineExceeded, "the records could not be sent to the leader in time")
      }
      let (whole, node) = try await send()
      return split(whole).map { .success(($0, node)) }
    } catch {
      guard writes.count > 1, Self.ofContent.contains(error.reason) else { return writes.map { _ in .failure(error) } }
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

  /// The leader's answer as it would have been for each write alone.
  private func split(_ whole: NewswireV1.ProducedPartition) -> [NewswireV1.ProducedPartition] {
    guard writes.count > 1, acks != .none else { return writes.map { _ in whole } }
    var part = whole
    return writes.map { write in
      defer { part.baseOffset &+= Int64(write.recordCount) }
      if topic.configuration.timestampType == .createTime {
        part.timestampMs = write.headers.lazy.map(\.maxTimestamp.rawValue).max() ?? whole.timestampMs
      }
      return part
    }
  }

  /// Records with sequence numbers are sent again until a leader takes them, because leaders detect duplicates. Others
  /// are sent again only if they cannot have arrived: a second copy would be written as well.
  private func send() async throws(Refusal) -> (NewswireV1.ProducedPartition, String) {
    do {
      return try await calls.routing.route(
        context, until: deadline, patience: isNumbered ? .zero : CallRouting.formerNodeMax,
        responsible: { () throws(Refusal) in try calls.responsible(for: place) }, mayRepeat: mayRepeat,
        local: appendHere
      ) { channel, options in
        let response = try await channel.respond(NewswireV1.Broker.produce, request(), options: options)
        return try response.map { message in
          guard let part = message.partitions.first else {
            throw Refusal(.internal, "the leader's answer to a produce names no partition")
          }
          if let error = part.error { throw Refusal(detail: error) }
          return (part, response.trailers.first(CallRouting.nodeKey) ?? calls.nodeName)
        }
      }
    } catch let status as Status where status.refusal == nil && !status.isUnprocessed {
      throw Refusal(.outcomeUnknown, "the records may or may not have reached the leader: \(status.message)")
    } catch {
      let refusal = Refusal(error)
      guard doubt.isSet, !Self.ofNumbers.contains(refusal.reason) else { throw refusal }
      throw Refusal(
        .outcomeUnknown, "the records may or may not be in the log; the last attempt failed: \(refusal.message)")
    }
  }

  private func mayRepeat(_ error: any Error) -> Bool {
    let refusal = (error as? Refusal) ?? (error as? Status)?.refusal
    // The leader's server ends a call at its deadline, whatever has become of the records.
    let didNotArrive =
      refusal.map { ![.outcomeUnknown, .deadlineExceeded].contains($0.reason) }
      ?? (error as? Status)?.isUnprocessed ?? false
    if !didNotArrive { doubt.set() }
    // The leader slows down its own clients instead of refusing them, but not a broker. An attempt that runs out of time
    // would turn the refusal into doubt.
    if refusal?.reason == .resourceExhausted { return deadline - monotonicNow() > .seconds(1) && !stopping.isSet }
    guard isNumbered else { return CallRouting.isPassing(error) && didNotArrive }
    return switch refusal?.reason {
    case .outcomeUnknown: true
    // The records may still be in the old leader's log, and come back with it.
    case .notEnoughReplicas: doubt.isSet
    // The leader is about to give way to a replica that may have them.
    case .diskFailed, .dataCorrupt: doubt.isSet && calls.view.image.partition(place)?.isr.count ?? 0 > 1
    default: CallRouting.isPassing(error)
    }
  }

  /// Refusals of a whole request, before anything is appended, that a single batch can cause.
  private static let ofContent: [ErrorReason] = [.invalidRequest, .messageTooLarge, .corruptRecordBatch, .unsupported]

  /// Refusals that are right even if the records may be in some log, because resending numbered records is safe.
  private static let ofNumbers: [ErrorReason] = [
    .outcomeUnknown, .duplicateSequence, .outOfOrderSequence, .fencedProducerEpoch, .unknownProducerID,
  ]

  private func appendHere() async throws -> (NewswireV1.ProducedPartition, String) {
    let batches = BatchesToAppend(
      batches: Handful(writes.flatMap(\.batches)), headers: Handful(writes.flatMap(\.headers)), acks: acks,
      leaderEpoch: leaderEpoch.map { LeaderEpoch($0) }, writerEpoch: writerEpoch)
    let outcome: ProduceAcknowledgement = try await calls.lanes.on(place) { partition, completion in
      partition.append(batches, at: wallClock(), for: WaitingTask(completion))
    }
    calls.metrics.recordsIn.add(writes.reduce(0) { $0 + $1.recordCount })
    var part = NewswireV1.ProducedPartition(partition: place.partition.rawValue)
    if acks != .none { part.fill(outcome) }
    return (part, calls.nodeName)
  }

  private func request() -> NewswireV1.ProduceRequest {
    let left = GoogleProtobuf.Duration(max(deadline - monotonicNow(), .milliseconds(1)))
    return NewswireV1.ProduceRequest(
      topicID: place.topic.bytes, partition: place.partition.rawValue, acks: acks.wire, timeout: left,
      leaderEpoch: leaderEpoch, batches: .bytes(ByteSlice(joining: writes.flatMap(\.batches))))
  }
}

/// Resumes a task that waits for one append.
private final class WaitingTask: AppendCaller {
  private let completion: (Result<ProduceAcknowledgement, Refusal>) -> Void

  init(_ completion: @escaping (Result<ProduceAcknowledgement, Refusal>) -> Void) { self.completion = completion }

  func appended(_: Int, _ outcome: Result<ProduceAcknowledgement, Refusal>) { completion(outcome) }
}
