import Model

/// The state of an active shard: its groups, member sessions and pending writes.
struct ActiveShard: Sendable {
  /// Identifies a member of a group.
  struct MemberKey: Hashable, Sendable {
    let group: GroupID
    let member: MemberID
  }

  /// The kinds of deadlines.
  enum Deadline: Hashable, Sendable {
    /// The member's session timeout.
    case session(MemberKey)
    /// The member's rebalance timeout for giving up partitions.
    case rebalance(MemberKey)
    /// The end of the wait of the member's held heartbeat.
    case hold(MemberKey)
    /// The next search for expired offsets.
    case expiry
  }

  /// The state of a member that is not persisted.
  struct Session: Sendable {
    /// The latest heartbeat, which may already have been answered.
    var heartbeat: RequestToken?
    /// True while that heartbeat is held.
    var isHeld = false
    /// The last reply.
    var told: GroupHeartbeat.Reply?
  }

  /// What is not persisted, but outlasts a reload by the same owner.
  struct Remains: Sendable {
    let timeLeft: [Deadline: Duration]
    let commitNumbers: CommitNumbers
    /// Deleted topics whose offsets may still be in the log.
    let deleted: [TopicID]
  }

  var table: GroupTable
  var topics: GroupTopics
  let policy: GroupPolicy
  var sessions: [MemberKey: Session] = [:]
  var commitNumbers = CommitNumbers()
  /// The members with a held heartbeat, by its token.
  var held: [RequestToken: MemberKey] = [:]
  /// The pending writes that change which partitions a member has to give up, in order. It hears of that only afterwards.
  var untold: [(key: MemberKey, write: WriteID)] = []
  /// Deleted topics, in order, until the write after which the log has none of their offsets.
  private var unwrittenDeletions: [(topics: [TopicID], write: WriteID)] = []
  var deadlines = Deadlines<Deadline>()
  /// The records emitted so far for the current event.
  private(set) var records: [GroupRecord] = []
  /// The replies produced so far for the current event.
  private var answers: [(token: RequestToken, answer: Result<GroupReply, Refusal>)] = []
  var outbox = Outbox()
  /// The monotonic time of the current event.
  private(set) var instant: Instant
  /// The wall-clock time of the current event.
  private(set) var time: Timestamp
  /// False if the current request must not take more memory.
  private(set) var mayGrow = true

  init(table: GroupTable, topics: GroupTopics, policy: GroupPolicy, at now: Instant, time: Timestamp) {
    self.table = table
    self.topics = topics
    self.policy = policy
    instant = now
    self.time = time
    _ = outbox.nextWrite()
    outbox.written(upTo: WriteID(1))
  }

  var nextDeadline: Instant? { deadlines.next }

  /// Starts the members' timeouts. A new owner has no `remains`, and gives each a whole session.
  mutating func begin(with remains: Remains?, into effects: inout [GroupShard.Effect]) {
    if let remains { commitNumbers = remains.commitNumbers }
    commitNumbers.keepMembers(of: table)
    for id in table.groupIDs {
      for member in table.groups[id]?.memberIDs ?? [] {
        let key = MemberKey(group: id, member: member)
        renewSession(of: key)
        watchRevocation(of: key)
        if let remains { resumeTimeouts(of: key, remains.timeLeft) }
      }
      rebalanceIfTopicsChanged(id)
      // Only half of the last member's departure was written. Its offsets would expire as if it had never been there.
      if let group = table.groups[id], group.members.isEmpty, group.metadata.epoch != .zero,
        group.metadata.emptySince == nil
      {
        rebalance(id)
      }
    }
    deadlines.set(.expiry, to: instant + min(policy.expiryInterval, .seconds(60)))
    flush(into: &effects)
  }

  mutating func decide(
    _ request: GroupRequest, _ token: RequestToken, mayGrow: Bool, at now: Instant, time: Timestamp,
    into effects: inout [GroupShard.Effect]
  ) {
    (instant, self.time, self.mayGrow) = (now, time, mayGrow)
    do throws(Refusal) {
      if let reply = try reply(to: request, token) { answer(token, .success(reply)) }
    } catch {
      precondition(records.isEmpty, "a refused request must not change anything")
      answer(token, .failure(error))
    }
    flush(into: &effects)
  }

  /// Returns nil if the reply comes later.
  private mutating func reply(to request: GroupRequest, _ token: RequestToken) throws(Refusal) -> GroupReply? {
    switch request {
    case .heartbeat(let heartbeat): try self.heartbeat(heartbeat, token).map { .heartbeat($0) }
    case .commitOffsets(let request): .offsetsCommitted(try commitOffsets(request))
    case .fetchOffsets(let request): .offsets(try fetchOffsets(request))
    case .listGroups(let request): .groups(listGroups(request))
    case .describeGroup(let id): .group(try describeGroup(id))
    case .deleteGroup(let id, let validateOnly): try deleteGroup(id, validateOnly: validateOnly)
    case .deleteOffsets(let id, let places, let validateOnly):
      .offsetsDeleted(try deleteOffsets(of: id, places, validateOnly: validateOnly))
    case .resetOffsets(let id, let resets, let validateOnly):
      .offsetsReset(try resetOffsets(of: id, resets, validateOnly: validateOnly))
    }
  }

  mutating func written(upTo id: WriteID, at now: Instant, into effects: inout [GroupShard.Effect]) {
    instant = now
    let told = untold.prefix { $0.write <= id }
    untold.removeFirst(told.count)
    if !told.isEmpty {
      let changedAgain = Set(untold.map(\.key))
      for (key, _) in told where !changedAgain.contains(key) { watchRevocation(of: key) }
    }
    unwrittenDeletions.removeAll { $0.write <= id }
    outbox.written(upTo: id)
    commitNumbers.written(upTo: id)
    effects += outbox.takeReady()
  }

  /// Refuses all waiting requests, and returns what the next loading needs.
  mutating func abandon(_ refusal: Refusal, at now: Instant, into effects: inout [GroupShard.Effect]) -> Remains {
    effects += outbox.takeAll(refusing: refusal)
    effects += held.keys.sorted().map { .reply($0, .failure(refusal)) }
    commitNumbers.undoUnwritten()
    return Remains(
      timeLeft: deadlines.remaining(at: now), commitNumbers: commitNumbers,
      deleted: unwrittenDeletions.flatMap(\.topics))
  }

  mutating func cancel(_ token: RequestToken) {
    guard let key = held.removeValue(forKey: token) else { return outbox.withdraw(token) }
    sessions[key]?.isHeld = false
    deadlines.clear(.hold(key))
  }

  mutating func changeTopics(
    _ topics: GroupTopics, deleted: [TopicID], at now: Instant, time: Timestamp,
    into effects: inout [GroupShard.Effect]
  ) {
    (instant, self.time) = (now, time)
    let earlier = self.topics
    self.topics = topics
    let gone = Set(deleted)
    commitNumbers.forget(topics: gone)
    for id in table.groupIDs {
      // Groups may have millions of offsets, and most changes delete no topic.
      let lost = gone.isEmpty ? [] : table.groups[id]?.offsets.keys.filter { gone.contains($0.topic) } ?? []
      for place in lost.sorted() { emit(.offsetRemoved(id, place)) }
      let isConcerned = table.groups[id]?.members.values.contains {
        $0.metadata.subscription.contains { topics.hasChanged($0, since: earlier) }
      }
      if isConcerned == true { rebalanceIfTopicsChanged(id) }
    }
    flush(into: &effects)
    if !deleted.isEmpty, let write = outbox.lastPendingWrite { unwrittenDeletions.append((deleted, write)) }
  }

  mutating func timeElapsed(at now: Instant, time: Timestamp, into effects: inout [GroupShard.Effect]) {
    (instant, self.time) = (now, time)
    var expelled: [GroupID: [MemberID]] = [:]
    while let due = deadlines.takeDue(at: now) {
      switch due {
      case .session(let key), .rebalance(let key): expelled[key.group, default: []].append(key.member)
      case .hold(let key): release(key)
      case .expiry:
        expireOffsets()
        deadlines.set(.expiry, to: now + policy.expiryInterval)
      }
    }
    for (id, members) in expelled.sorted(by: { $0.key < $1.key }) { expel(members, from: id) }
    flush(into: &effects)
  }

  /// Emits a record and applies it to the groups.
  mutating func emit(_ record: GroupRecord) {
    table.apply(record)
    records.append(record)
  }

  /// Adds a reply, which is sent once everything it depends on has been written.
  mutating func answer(_ token: RequestToken, _ answer: Result<GroupReply, Refusal>) {
    answers.append((token, answer))
  }

  /// Emits the effects of the current event. Of several records with the same key, only the last is written.
  private mutating func flush(into effects: inout [GroupShard.Effect]) {
    if !records.isEmpty {
      var seen: Set<GroupRecord.Key> = []
      let latest = records.reversed().filter { seen.insert($0.key).inserted }.reversed()
      effects.append(.append(Array(latest), outbox.nextWrite()))
      records = []
    }
    for (token, answer) in answers { outbox.park(token, answer) }
    answers = []
    effects += outbox.takeReady()
  }
}

extension Refusal {
  /// For requests that would make groups grow, when they may not.
  static let groupsAreTooLarge = Refusal(
    .resourceExhausted,
    "the groups have used up limits.group-bytes of their group coordinator: delete some, or raise it")
}
