internal import Model

/// The state of a consumer group member. Decides what to tell the group's coordinator and how to react to its answers.
///
/// It is `joining` (its next heartbeat has epoch 0, and it owns nothing), `member` (it has an epoch and may read what
/// it owns), `dropping` (it has lost its partitions, and joins again once its reader could read new ones), `leaving` (it
/// owns nothing any more and says so) or `gone`.
///
/// Invariant: a revoked partition stays in `owned`, and so in every heartbeat, until its reader has released it. No
/// other member gets it before that.
struct GroupMember {
  /// The content of a heartbeat.
  struct Heartbeat: Hashable {
    /// Increases with each heartbeat. Only answers to the latest one count.
    var number: Int
    var epoch: Int32
    /// Sent only when joining.
    var topics: [String]
    var owned: [TopicPartition]
    /// How long the coordinator may hold the call before it answers.
    var wait: Duration
    /// The call's timeout. Never extends beyond the end of the session, so that the member notices when it has been
    /// removed.
    var timeout: Duration
  }

  /// The coordinator's answer.
  struct Answer: Hashable {
    var epoch: Int32
    var assignment: Set<TopicPartition>
    var heartbeatInterval: Duration = .seconds(5)
    var sessionTimeout: Duration = .seconds(45)
  }

  /// An action for the member's session. Actions must be performed in order.
  enum Effect: Hashable {
    /// Send a heartbeat after a delay. It replaces the one in flight.
    case send(Heartbeat, after: Duration)
    /// Start reading these partitions.
    case acquire([TopicPartition])
    /// Stop reading these partitions, commit what was processed, then call `released`.
    case release([TopicPartition])
    /// Stop reading these partitions immediately, without committing. Others may already own them. Call `dropped` once
    /// the reader has finished its current batch.
    case lose([TopicPartition])
    /// Report that the member cannot continue.
    case fail(NewswireError)
  }

  private enum State: Hashable { case joining, member, dropping(joinAt: Instant), leaving, gone }

  /// If an unchanged answer arrives sooner than this, the next heartbeat is delayed.
  static let answerPauseMin: Duration = .milliseconds(200)
  /// How long to wait for an answer beyond the time for which the coordinator may hold the call.
  static let answerTimeout: Duration = .seconds(5)
  /// How long to keep telling the group that the member leaves.
  static let farewellMax: Duration = .seconds(5)

  let topics: [String]
  let isStatic: Bool
  private let pause = RetryBackoff()
  private var state = State.joining
  /// The epoch to commit with; nil if there is none.
  private(set) var epoch: Int32?
  /// The partitions being read or released.
  private(set) var owned: Set<TopicPartition> = []
  private var releasing: Set<TopicPartition> = []
  private var assignment: Set<TopicPartition> = []
  private var latestNumber = 0
  private var sentAt = Instant(0)
  private var lastContact: Instant?
  private var heartbeatInterval: Duration = .seconds(5)
  private var sessionTimeout: Duration = .seconds(45)
  private var failures = 0
  private var leftAt = Instant(0)
  /// The number of a join that is unanswered although the member leaves.
  private var lateJoin: Int?
  /// True if that join may arrive after the latest heartbeat.
  private var mayBeOvertaken = false

  init(topics: [String], isStatic: Bool) {
    self.topics = topics
    self.isStatic = isStatic
  }

  /// True once the member has left or failed.
  var isGone: Bool { state == .gone }

  /// Joins the group.
  mutating func start(now: Instant) -> [Effect] { [heartbeat(now: now)] }

  /// Handles the answer to heartbeat `number`.
  mutating func answered(_ number: Int, _ answer: Answer, now: Instant) -> [Effect] {
    if number == lateJoin { lateJoin = nil }
    guard number == latestNumber else { return [] }
    switch state {
    case .gone, .dropping: return []
    case .leaving:
      // A repeated join that arrives after this brings the member back.
      return continueLeaving(if: mayBeOvertaken, after: lateJoin == nil ? .zero : Self.answerPauseMin, now: now)
    case .joining, .member: break
    }
    let isNews = state == .joining || answer.epoch != epoch || answer.assignment != assignment
    state = .member
    epoch = answer.epoch
    assignment = answer.assignment
    if answer.heartbeatInterval > .zero { heartbeatInterval = answer.heartbeatInterval }
    if answer.sessionTimeout > .zero { sessionTimeout = answer.sessionTimeout }
    lastContact = sentAt
    failures = 0

    var effects = reconcile()
    let isTooSoon = !isNews && effects.isEmpty && now - sentAt < Self.answerPauseMin
    effects.append(heartbeat(now: now, after: isTooSoon ? min(heartbeatInterval, .milliseconds(500)) : .zero))
    return effects
  }

  /// Handles the failure of heartbeat `number`.
  mutating func failed(
    _ number: Int, _ error: NewswireError, now: Instant, using generator: inout some RandomNumberGenerator
  ) -> [Effect] {
    if number == lateJoin { lateJoin = nil }
    guard number == latestNumber, state != .gone else { return [] }
    failures += 1
    let delay = pause.delay(attempt: failures, using: &generator)
    if state == .leaving {
      let isEarly = mayBeOvertaken && error.reason == .unknownMemberID
      return continueLeaving(if: isEarly || error.isWorthRetrying, after: delay, now: now)
    }
    switch error.reason {
    case .unknownMemberID, .fencedMemberEpoch:
      return rejoin(now: now, after: failures == 1 ? .zero : delay)
    case .heartbeatSuperseded:
      // A node retried an earlier heartbeat, which arrived after this one.
      return [heartbeat(now: now, after: delay)]
    case _ where error.isWorthRetrying:
      // Once the session has expired, others may read what this member owns.
      if let lastContact, now + delay - lastContact >= sessionTimeout { return rejoin(now: now, after: delay) }
      return [heartbeat(now: now, after: delay)]
    default:
      state = .gone
      return giveUpAll() + [.fail(error)]
    }
  }

  /// These partitions have been released by their reader.
  mutating func released(_ partitions: [TopicPartition], now: Instant) -> [Effect] {
    let mine = partitions.filter { releasing.remove($0) != nil }
    guard !mine.isEmpty, state == .member else { return [] }
    owned.subtract(mine)
    return reconcile() + [heartbeat(now: now)]
  }

  /// The reader has finished with the partitions that were lost.
  mutating func dropped(now: Instant) -> [Effect] {
    guard case .dropping(let joinAt) = state else { return [] }
    state = .joining
    return [heartbeat(now: now, after: max(joinAt - now, .zero))]
  }

  /// Leaves the group. All partitions must have been released.
  mutating func leave(now: Instant) -> [Effect] {
    guard latestNumber > 0, state != .leaving, state != .gone else {
      state = .gone
      return []
    }
    // A join in flight may still succeed, even after the group has been told.
    if state == .joining, sentAt <= now { lateJoin = latestNumber }
    state = .leaving
    leftAt = now
    failures = 0
    owned = []
    releasing = []
    return [heartbeat(now: now)]
  }

  // MARK: -

  /// The partitions to release and to acquire according to the last answer.
  private mutating func reconcile() -> [Effect] {
    let revoked = owned.subtracting(assignment).subtracting(releasing).sorted()
    let added = assignment.subtracting(owned).sorted()
    releasing.formUnion(revoked)
    owned.formUnion(added)
    var effects: [Effect] = []
    if !revoked.isEmpty { effects.append(.release(revoked)) }
    if !added.isEmpty { effects.append(.acquire(added)) }
    return effects
  }

  private mutating func rejoin(now: Instant, after delay: Duration) -> [Effect] {
    state = .dropping(joinAt: now + delay)
    epoch = nil
    lastContact = nil
    return owned.isEmpty ? giveUpAll() + dropped(now: now) : giveUpAll()
  }

  /// Until the group has been told, nobody else gets the partitions. If it cannot be, the member's session expires.
  private mutating func continueLeaving(if isNeeded: Bool, after delay: Duration, now: Instant) -> [Effect] {
    if isNeeded, now + delay - leftAt < Self.farewellMax { return [heartbeat(now: now, after: delay)] }
    state = .gone
    return []
  }

  private mutating func giveUpAll() -> [Effect] {
    let lost = owned.sorted()
    owned = []
    releasing = []
    assignment = []
    return lost.isEmpty ? [] : [.lose(lost)]
  }

  private mutating func heartbeat(now: Instant, after delay: Duration = .zero) -> Effect {
    latestNumber += 1
    sentAt = now + delay
    var beat = Heartbeat(
      number: latestNumber, epoch: 0, topics: [], owned: owned.sorted(), wait: .zero, timeout: Self.answerTimeout)
    switch state {
    case .joining: beat.topics = topics
    case .leaving:
      mayBeOvertaken = lateJoin != nil
      beat.epoch = isStatic ? -2 : -1
      beat.timeout = max(.milliseconds(1), min(beat.timeout, leftAt + Self.farewellMax - sentAt))
    case .member, .dropping, .gone:
      beat.epoch = epoch ?? 0
      // The session counts from when the heartbeat before this one was sent, so it must outlast two waits.
      beat.wait = min(heartbeatInterval, sessionTimeout / 3)
      let sessionLeft = lastContact.map { $0 + sessionTimeout - sentAt } ?? sessionTimeout
      beat.timeout = max(.milliseconds(1), min(heartbeatInterval + Self.answerTimeout, sessionLeft))
    }
    return .send(beat, after: delay)
  }
}
