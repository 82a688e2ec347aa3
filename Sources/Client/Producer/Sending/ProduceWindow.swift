/// The requests of one partition whose outcome has not been reported yet, oldest first.
///
/// They are sent in order. With sequence numbers, several may be in flight, because the leader puts them in order and
/// detects duplicates. Finished requests stay in the window until all earlier ones are finished. This keeps the oldest
/// unanswered request close to the newest, which matters because a leader remembers only a producer's last few batches.
struct ProduceWindow {
  /// Identifies a request within a producer.
  typealias Number = Int

  /// A request's stage.
  enum Stage: Hashable {
    /// Waiting to be sent again.
    case due
    /// In flight to this broker.
    case sending(broker: Int32)
    /// Known not to be in the log, because earlier records are missing there. Needs new sequence numbers.
    case misplaced
    /// Written or given up.
    case over
  }

  /// One request.
  struct Request: Hashable {
    let number: Number
    var stage: Stage
    /// The request's size; 0 until its records have been taken.
    var bytes = 0
    var attempts = 1
    /// How many of them went to former leaders. They do not lengthen the pauses at this one.
    var attemptsElsewhere = 0
    /// True if all earlier requests were settled when this one was last sent.
    var wasFirst: Bool
    /// True if an earlier attempt may have been written, because its answer was lost.
    var mayBeWritten = false

    /// True if the request is settled: over or misplaced.
    fileprivate var isPlaced: Bool { stage == .over || stage == .misplaced }
  }

  private(set) var requests: [Request] = []
  /// True if the leader may be expecting sequence numbers that will never arrive. Nothing new is sent until the
  /// partition is renumbered.
  private(set) var isBroken = false
  /// True if no more records are to be taken, because they would follow a gap at which the producer is to stop.
  var isEnding = false
  /// True while the partition rests after a failure.
  var isResting = false
  /// True if there are more records to take.
  var hasMore = false
  /// True while the partition is in a broker's queue.
  var isQueued = false
  /// The last known leader of the partition.
  var leader: Int32?

  /// True if there is a request to send, regardless of the broker's limits.
  func hasWork(countMax: Int) -> Bool {
    !isResting && (nextDue != nil && sendingCount < countMax || takesNew(countMax: countMax))
  }

  /// The index of the first request that waits to be sent again.
  var nextDue: Int? { requests.firstIndex { $0.stage == .due } }

  private func takesNew(countMax: Int) -> Bool {
    hasMore && !isBroken && !isEnding && requests.count < countMax
      && requests.allSatisfy { $0.stage != .due && $0.stage != .misplaced }
  }

  /// Notes that the partition has another leader.
  mutating func follow(_ leader: Int32) {
    (self.leader, isQueued) = (leader, false)
    for index in requests.indices { requests[index].attemptsElsewhere = requests[index].attempts }
  }

  /// Marks the next request as sent to `broker`. A new request gets the number `fresh`.
  mutating func send(to broker: Int32, fresh: Number, countMax: Int) -> (number: Number, isNew: Bool)? {
    guard hasWork(countMax: countMax) else { return nil }
    if let index = nextDue {
      requests[index].stage = .sending(broker: broker)
      requests[index].attempts += 1
      requests[index].wasFirst = isFirstOpen(requests[index].number)
      return (requests[index].number, false)
    }
    let isFirst = requests.allSatisfy(\.isPlaced)
    requests.append(Request(number: fresh, stage: .sending(broker: broker), wasFirst: isFirst))
    hasMore = false
    return (fresh, true)
  }

  subscript(_ number: Number) -> Request? { requests.first { $0.number == number } }

  /// True if a request is in flight.
  var isSending: Bool { sendingCount > 0 }

  private var sendingCount: Int { requests.count { if case .sending = $0.stage { true } else { false } } }

  /// True if a request is in flight to another broker.
  func isSending(besides leader: Int32) -> Bool {
    requests.contains { if case .sending(let broker) = $0.stage { broker != leader } else { false } }
  }

  /// Records a request's size. Returns the broker to which it is in flight, if any.
  mutating func took(_ number: Number, bytes: Int) -> Int32? {
    guard let index = requests.firstIndex(where: { $0.number == number }) else { return nil }
    requests[index].bytes = bytes
    if case .sending(let broker) = requests[index].stage { return broker }
    return nil
  }

  /// Moves a request to another stage. If it was in flight, returns its broker and size.
  mutating func move(_ number: Number, to stage: Stage) -> (broker: Int32, bytes: Int)? {
    guard let index = requests.firstIndex(where: { $0.number == number }) else { return nil }
    defer { requests[index].stage = stage }
    if case .sending(let broker) = requests[index].stage { return (broker, requests[index].bytes) }
    return nil
  }

  /// Notes that an answer to the request was lost.
  mutating func lostAnswer(_ number: Number) {
    guard let index = requests.firstIndex(where: { $0.number == number }) else { return }
    requests[index].mayBeWritten = true
  }

  /// Replaces a request by smaller ones, which are to be sent next.
  mutating func divide(_ number: Number, into parts: [(number: Number, bytes: Int)]) {
    guard let index = requests.firstIndex(where: { $0.number == number }) else { return }
    let mayBeWritten = requests[index].mayBeWritten
    requests.replaceSubrange(
      index...index,
      with: parts.map {
        Request(
          number: $0.number, stage: .due, bytes: $0.bytes, attempts: 0, wasFirst: false, mayBeWritten: mayBeWritten)
      })
    if isBroken { misplaceUnsent() }
  }

  /// Removes a request that turned out to be empty.
  mutating func drop(_ number: Number) { requests.removeAll { $0.number == number } }

  /// True if all earlier requests are settled.
  func isFirstOpen(_ number: Number) -> Bool {
    requests.prefix { $0.number != number }.allSatisfy(\.isPlaced)
  }

  /// Removes and returns the oldest request if it is over.
  mutating func popFinished() -> Number? {
    guard let first = requests.first, first.stage == .over else { return nil }
    return requests.removeFirst().number
  }

  // MARK: Numbers

  /// Notes that sequence numbers are missing, so that the leader will accept none after them.
  mutating func broke() {
    guard !isBroken else { return }
    isBroken = true
    misplaceUnsent()
  }

  /// A divided request can have hundreds of parts, and the leader would take a second to refuse each.
  private mutating func misplaceUnsent() {
    for (index, request) in requests.enumerated() where request.stage == .due {
      if request.attempts == 0, !request.mayBeWritten { requests[index].stage = .misplaced }
    }
  }

  /// The requests that need new sequence numbers; nil until all requests with old ones are settled.
  var renumberable: [Number]? {
    guard isBroken, requests.allSatisfy(\.isPlaced) else { return nil }
    return requests.filter { $0.stage == .misplaced }.map(\.number)
  }

  /// Makes the renumbered requests ready to send.
  mutating func renumbered() {
    isBroken = false
    for index in requests.indices where requests[index].stage == .misplaced {
      requests[index].stage = .due
      requests[index].mayBeWritten = false
    }
  }
}
