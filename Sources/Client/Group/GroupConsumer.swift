internal import Model
internal import Runtime
internal import Synchronization

/// A member of a consumer group. Reads the partitions that the group assigns to it and commits how far it has read.
///
/// It joins when its records are first requested. Partitions are reassigned as members join and leave, without
/// interrupting the others. Before a partition moves to another member, its last record is processed and committed.
///
/// ```swift
/// let member = client.groupConsumer(group: "billing", topics: ["orders"])
/// for try await record in member.records {
///   try await bill(record)  // counts as processed when the next record is requested
/// }
/// try await member.close()
/// ```
///
/// If you leave the loop by `break` or by an error, the current record does not count as processed. It is delivered
/// again when records are next requested, here or at another member. If you did process it, call `commit(through:)`.
public final class GroupConsumer: Sendable {
  /// The group's name.
  public let group: String
  /// The ID that this member chose for itself.
  public let memberID: String
  private let cluster: Cluster
  private let session: LoopBound<GroupSession>
  private let queue: RecordQueue
  private let room = RoomSignal()
  private let hasJoined = Atomic(false)

  init(cluster: Cluster, group: String, topics: [String], options: GroupConsumerOptions) {
    self.cluster = cluster
    self.group = group
    var random = SystemRandom()
    let memberID = UUID128(random: &random).description
    self.memberID = memberID
    let queue = RecordQueue(bytesMax: options.consuming.bufferBytes) { [room] in room.signal() }
    self.queue = queue
    let session = LoopBound(
      GroupSession(
        cluster: cluster, queue: queue, group: group, memberID: memberID, topics: topics, options: options),
      on: cluster.loop)
    room.connect { session.execute { $0.resume() } }
    self.session = session
  }

  deinit {
    room.disconnect()
    let cluster = cluster
    session.execute { $0.leave { _ in _ = cluster } }
  }

  /// The records of the assigned partitions. Only one task may read at a time.
  public var records: ConsumedRecords { ConsumedRecords(batches) }

  /// Like `records`, but in batches as they arrive, for higher throughput.
  public var batches: ConsumedBatches {
    ConsumedBatches { [self] in GroupSource(member: self) }
  }

  /// The partitions that the member is currently reading.
  public var assignment: [TopicPartition] {
    get async throws { try await cluster.run(session) { $0.assignment } }
  }

  /// Commits all processed records of the assigned partitions. Moves a committed offset backwards only if an
  /// unclean election has lost the records before it.
  ///
  /// Throws `partitionNotAssigned` if the member loses its partitions meanwhile. Only ``RebalanceListener/onLost``
  /// reports those lost before the call.
  public func commit() async throws {
    try await wait { session, done in session.commitProcessed(nil, done) }
  }

  /// Commits the given offsets. For each partition, pass the offset of the *next* record to read.
  public func commit(_ offsets: [TopicPartition: Int64]) async throws {
    try await wait { session, done in
      session.commit(offsets.mapValues { GroupSession.Offset(next: $0, leaderEpoch: nil) }, done)
    }
  }

  /// Commits this record and all earlier ones in its partition as processed, as far as no unclean election has lost them.
  ///
  /// Throws `PARTITION_NOT_ASSIGNED` if the member has lost the partition since, even if it has it again.
  public func commit(through record: ConsumedRecord) async throws {
    try await wait { session, done in session.commit(through: record, done) }
  }

  /// Gives up all partitions, commits if auto-commit is on, and leaves the group. The member's records end.
  ///
  /// A reader has one second to finish its current record; after that, the record is delivered again to another member.
  /// Cancelling the task stops the waiting, but the member still leaves. It also leaves if the last commit fails; that
  /// error is thrown. If the group cannot be told within five seconds, the member counts until its session expires.
  ///
  /// The listener is told without waiting for its earlier calls, which may be the ones that are closing the member. If
  /// it closes the member again then, that returns at once.
  public func close() async throws {
    guard GroupSession.leavingMember != memberID else { return }
    try await wait { session, done in session.leave(done) }
  }

  private func wait(
    _ body: @escaping @Sendable (GroupSession, @escaping @Sendable (Result<Void, NewswireError>) -> Void) -> Void
  ) async throws {
    let answer = PendingAnswer<Void>()
    try await cluster.run(session) { session in body(session) { answer.give($0.mapError { $0 as any Error }) } }
    try await answer.wait()
  }

  fileprivate func next(for reader: ObjectIdentifier) async throws -> ConsumedBatch? {
    if !hasJoined.load(ordering: .relaxed) {
      try cluster.checkOpen()
      hasJoined.store(true, ordering: .relaxed)
      session.execute { $0.join() }
    }
    let batch = try await queue.next(for: reader)
    if let batch { batch.progress?.noteDelivery(in: batch.leaderEpoch) }
    return batch
  }

  fileprivate func readerLeft(_ reader: ObjectIdentifier) { queue.readerLeft(reader) }
}

/// One iteration over a member's records.
private final class GroupSource: BatchSource {
  private let member: GroupConsumer

  init(member: GroupConsumer) { self.member = member }

  deinit { member.readerLeft(ObjectIdentifier(self)) }

  func next() async throws -> ConsumedBatch? { try await member.next(for: ObjectIdentifier(self)) }
}
