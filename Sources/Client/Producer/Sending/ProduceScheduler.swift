internal import Model

/// Decides which partition sends next. Limits the requests in flight for each partition, so that retries keep its
/// order, and for each broker.
///
/// A request carries batches of one partition. So that small writes to many partitions do not wait for each other, a
/// partition with nothing in flight may exceed the broker's request limit, as long as the total size stays small. The
/// batches of the others accumulate and are sent together.
///
/// With sequence numbers, a partition can have several requests in flight and keep its order; without them, only one.
struct ProduceScheduler {
  /// A request to send now.
  struct Turn: Hashable {
    let slot: Slot
    let number: ProduceWindow.Number
    let broker: Int32
    /// True if the records have yet to be taken from the accumulator.
    let isNew: Bool
  }

  /// What to do with a failed request.
  enum Verdict: Hashable {
    /// Nothing: the records are already in the log.
    case written
    /// Retry it. The partition rests for this long first; nil if it is already resting.
    case retry(after: Duration?, refreshesMetadata: Bool)
    /// The records are not in the log and need new sequence numbers, once `renumberable` lists them.
    case misplaced
    /// Give the records up.
    case fail
  }

  private struct Lane {
    let broker: Int32
    var inFlight = 0
    /// The total size of all requests in flight.
    var bytes = 0
    var waiting = Queue<Slot>()
  }

  /// How many small requests may be in flight to one broker: 128, or one for every four waiting partitions, up to 1,024.
  /// If all partitions sent at once to a broker that is overloaded, their batches would stay small.
  private static func smallRequestsMax(waiting: Int) -> Int { min(max(128, waiting / 4), 1024) }

  let requestsMax: Int
  /// Beyond `requestsMax`, no more requests are sent while this many bytes are in flight to the broker.
  let bytesMax: Int
  /// The maximum number of requests in flight for one partition.
  let windowMax: Int
  let retry: RetryRules
  private var windows: [ProduceWindow] = []
  /// One for each broker. They are few, and searching is faster than hashing.
  private var lanes: [Lane] = []
  /// Indexes of `lanes`.
  private var turns = Queue<Int>()
  private var nextNumber: ProduceWindow.Number = 0
  /// Partitions that have something to send but no leader.
  private var orphans: Set<Slot> = []

  init(requestsMax: Int, bytesMax: Int, windowMax: Int, retry: RetryRules) {
    precondition(requestsMax > 0 && windowMax > 0, "a broker must get a request now and then")
    self.requestsMax = requestsMax
    self.bytesMax = bytesMax
    self.windowMax = windowMax
    self.retry = retry
  }

  /// True if requests carry sequence numbers.
  private var isNumbered: Bool { windowMax > 1 }

  /// The number of requests in flight.
  var inFlight: Int { lanes.reduce(0) { $0 + $1.inFlight } }

  /// True if any partition has something to send but no leader.
  @inline(__always) var hasLeaderless: Bool { !orphans.isEmpty }

  /// The partitions that have something to send but no leader, in ascending order.
  var leaderless: [Slot] { orphans.sorted() }

  /// The requests of a partition, oldest first.
  @inline(__always) func requests(of slot: Slot) -> [ProduceWindow.Request] {
    slot < windows.count ? windows[slot].requests : []
  }

  /// How many times the request has been sent.
  @inline(__always) func attempts(_ slot: Slot, _ number: ProduceWindow.Number) -> Int {
    windows[slot][number]?.attempts ?? 0
  }

  /// True if an earlier attempt may have written the request, because its answer was lost.
  func mayBeWritten(_ slot: Slot, _ number: ProduceWindow.Number) -> Bool {
    requests(of: slot).contains { $0.number == number && $0.mayBeWritten }
  }

  // MARK: Whose turn it is

  /// The partition has more records to send, and `leader` leads it.
  mutating func becameReady(_ slot: Slot, leader: Int32?) {
    while windows.count <= slot { windows.append(ProduceWindow()) }
    windows[slot].hasMore = true
    queue(slot, leader)
  }

  /// The partition has no more records to take.
  mutating func hasNothingMore(_ slot: Slot) {
    guard slot < windows.count else { return }
    windows[slot].hasMore = false
    if !windows[slot].hasWork(countMax: windowMax) { orphans.remove(slot) }
  }

  /// The next request to send; nil if none may be sent at the moment.
  ///
  /// `leaderOf` returns the current leader, which may have changed while the partition was waiting.
  mutating func next(leaderOf: (Slot) -> Int32?) -> Turn? {
    while let lane = turns.popFirst() {
      let broker = lanes[lane].broker
      while let slot = popWaiting(in: lane) {
        // It has since been queued for a new leader.
        guard windows[slot].leader == broker else { continue }
        windows[slot].isQueued = false
        let leader = leaderOf(slot)
        guard leader == broker else {
          queue(slot, leader)
          continue
        }
        guard let sent = windows[slot].send(to: broker, fresh: nextNumber, countMax: windowMax) else { continue }
        if sent.isNew { nextNumber += 1 }
        lanes[lane].inFlight += 1
        lanes[lane].bytes += windows[slot][sent.number]?.bytes ?? 0
        if !lanes[lane].waiting.isEmpty { turns.append(lane) }
        queue(slot, leader)
        return Turn(slot: slot, number: sent.number, broker: broker, isNew: sent.isNew)
      }
      // A broker at its limit is queued again when an answer arrives; one without waiting partitions, when a partition
      // becomes ready.
    }
    return nil
  }

  /// The next partition that may send to the broker; nil if none may at the moment.
  private mutating func popWaiting(in lane: Int) -> Slot? {
    let inFlight = lanes[lane].inFlight
    guard inFlight >= requestsMax else { return lanes[lane].waiting.popFirst() }
    let waitingCount = lanes[lane].waiting.count
    guard inFlight < Self.smallRequestsMax(waiting: waitingCount), lanes[lane].bytes < bytesMax else { return nil }
    for _ in 0..<waitingCount {
      guard let slot = lanes[lane].waiting.popFirst() else { break }
      if !windows[slot].isSending || windows[slot].leader != lanes[lane].broker { return slot }
      // A few stay in line for the next free place. The others come back when their own request is over.
      if lanes[lane].waiting.count < requestsMax {
        lanes[lane].waiting.append(slot)
      } else {
        windows[slot].isQueued = false
      }
    }
    return nil
  }

  /// Records the size of a new request, once its records have been taken.
  mutating func took(_ slot: Slot, _ number: ProduceWindow.Number, bytes: Int) {
    if let broker = windows[slot].took(number, bytes: bytes) { lanes[lane(of: broker)].bytes += bytes }
  }

  private mutating func queue(_ slot: Slot, _ leader: Int32?) {
    guard !windows[slot].isQueued, windows[slot].hasWork(countMax: windowMax) else {
      if !windows[slot].hasWork(countMax: windowMax) { orphans.remove(slot) }
      return
    }
    guard let leader else {
      orphans.insert(slot)
      return
    }
    orphans.remove(slot)
    windows[slot].isQueued = true
    windows[slot].leader = leader
    let lane = lane(of: leader)
    lanes[lane].waiting.append(slot)
    turns.append(lane)
  }

  private mutating func lane(of broker: Int32) -> Int {
    if let index = lanes.indices.first(where: { lanes[$0].broker == broker }) { return index }
    lanes.append(Lane(broker: broker))
    return lanes.count - 1
  }

  /// Frees the request's share of its broker's limits.
  private mutating func release(_ sent: (broker: Int32, bytes: Int)?) {
    guard let (broker, bytes) = sent else { return }
    let lane = lane(of: broker)
    lanes[lane].inFlight -= 1
    lanes[lane].bytes -= bytes
    if !lanes[lane].waiting.isEmpty { turns.append(lane) }
  }

  /// Removes a new request for which there were no records to take.
  mutating func dropped(_ slot: Slot, _ number: ProduceWindow.Number) {
    release(windows[slot].move(number, to: .over))
    windows[slot].drop(number)
  }

  // MARK: What becomes of requests

  /// True if the request's `attempt`-th sending is still unanswered.
  @inline(__always) func awaits(_ slot: Slot, _ number: ProduceWindow.Number, attempt: Int) -> Bool {
    guard slot < windows.count, let request = windows[slot][number], case .sending = request.stage else { return false }
    return request.attempts == attempt
  }

  /// The request is over, and leaves no gap in the sequence numbers.
  mutating func settled(_ slot: Slot, _ number: ProduceWindow.Number) {
    release(windows[slot].move(number, to: .over))
  }

  /// The caller has given up the request.
  mutating func gaveUp(_ slot: Slot, _ number: ProduceWindow.Number) {
    release(windows[slot].move(number, to: .over))
    if isNumbered { windows[slot].broke() }
  }

  /// The partition finishes its requests, and begins no new ones.
  mutating func end(_ slot: Slot) { windows[slot].isEnding = true }

  /// Replaces a refused request by smaller ones of these sizes. Returns their numbers.
  mutating func divide(
    _ slot: Slot, _ number: ProduceWindow.Number, into sizes: [Int], leader: Int32?
  ) -> [ProduceWindow.Number] {
    release(windows[slot].move(number, to: .due))
    let numbers = sizes.indices.map { nextNumber + $0 }
    nextNumber += sizes.count
    windows[slot].divide(number, into: zip(numbers, sizes).map { ($0, $1) })
    queue(slot, leader)
    return numbers
  }

  /// True if the partition has requests to send again.
  @inline(__always) func hasDue(_ slot: Slot) -> Bool { slot < windows.count && windows[slot].nextDue != nil }

  /// Sends the partition's due requests when it is its turn.
  mutating func goOn(_ slot: Slot, leader: Int32?) { queue(slot, leader) }

  /// Decides what to do with a failed request. `openedAt` is when its oldest record was added; the request is retried
  /// only if `mayRetry` is true.
  mutating func failed(
    _ slot: Slot, _ number: ProduceWindow.Number, error: NewswireError, openedAt: Instant, now: Instant,
    mayRetry: Bool = true, using generator: inout some RandomNumberGenerator
  ) -> Verdict {
    if isNumbered, error.reason == .duplicateSequence {
      settled(slot, number)
      return .written
    }
    guard mayRetry else {
      gaveUp(slot, number)
      return .fail
    }
    let attempt = max(1, windows[slot][number].map { $0.attempts - $0.attemptsElsewhere } ?? 1)
    switch retry.verdict(error, attempt: attempt, openedAt: openedAt, now: now, using: &generator) {
    case .fail:
      gaveUp(slot, number)
      return .fail
    case .retry(let delay, let refreshesMetadata):
      if error.leavesOutcomeUnknown, !error.isUnprocessed { windows[slot].lostAnswer(number) }
      if isNumbered, asksForNewNumbers(error, slot, number) {
        release(windows[slot].move(number, to: .misplaced))
        windows[slot].broke()
        return .misplaced
      }
      release(windows[slot].move(number, to: .due))
      let restsAlready = windows[slot].isResting
      windows[slot].isResting = true
      return .retry(after: restsAlready ? nil : delay, refreshesMetadata: refreshesMetadata)
    }
  }

  /// True if the leader will never accept the request's sequence numbers, because it no longer knows the producer or is
  /// missing earlier records.
  ///
  /// Those records have been given up, or were acknowledged and then lost. The latter is certain only if no earlier
  /// request was in flight when this one was sent, because a request that overtakes another is refused in the same way.
  private func asksForNewNumbers(_ error: NewswireError, _ slot: Slot, _ number: ProduceWindow.Number) -> Bool {
    let window = windows[slot]
    guard window.isFirstOpen(number), let request = window[number] else { return false }
    return error.reason == .unknownProducerID
      || error.reason == .outOfOrderSequence && (window.isBroken || request.wasFirst)
  }

  /// The partition's rest before a retry is over.
  mutating func rested(_ slot: Slot, leader: Int32?) {
    windows[slot].isResting = false
    queue(slot, leader)
  }

  /// The partition has a new leader. Numbered requests in flight to other brokers are sent to it immediately.
  mutating func leaderChanged(_ slot: Slot, to leader: Int32) {
    guard slot < windows.count,
      windows[slot].leader != leader || orphans.contains(slot) || isNumbered && windows[slot].isSending(besides: leader)
    else { return }
    if windows[slot].leader != leader { windows[slot].follow(leader) }
    for request in windows[slot].requests where isNumbered {
      guard case .sending(let broker) = request.stage, broker != leader else { continue }
      release(windows[slot].move(request.number, to: .due))
      windows[slot].lostAnswer(request.number)
    }
    windows[slot].isResting = false
    queue(slot, leader)
  }

  /// Unnumbered requests in flight to a broker that no longer leads the partition. They may never be answered.
  func stranded(_ slot: Slot, besides leader: Int32) -> [(turn: Turn, attempt: Int)] {
    guard !isNumbered else { return [] }
    return requests(of: slot).compactMap { request in
      guard case .sending(let broker) = request.stage, broker != leader else { return nil }
      return (Turn(slot: slot, number: request.number, broker: broker, isNew: false), request.attempts)
    }
  }

  /// Removes and returns the oldest request if it is over, so that outcomes are reported in order.
  mutating func popFinished(_ slot: Slot) -> ProduceWindow.Number? { windows[slot].popFinished() }

  // MARK: Numbers

  /// True if the leader may be expecting sequence numbers that will never arrive.
  @inline(__always) func isBroken(_ slot: Slot) -> Bool { slot < windows.count && windows[slot].isBroken }

  /// The requests that need new sequence numbers, possibly none; nil unless the partition must and can be renumbered
  /// now.
  @inline(__always) func renumberable(_ slot: Slot) -> [ProduceWindow.Number]? { windows[slot].renumberable }

  /// The partition's records have new sequence numbers.
  mutating func renumbered(_ slot: Slot, leader: Int32?) {
    windows[slot].renumbered()
    queue(slot, leader)
  }
}
