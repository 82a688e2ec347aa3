import Model
import Testing

@testable import NewswireClient

@Suite("Who may send when")
struct ProduceSchedulerTests {
  private var random = FixedRandom()

  private func scheduler(requests: Int = 5, bytes: Int = 0, window: Int = 1) -> ProduceScheduler {
    ProduceScheduler(requestsMax: requests, bytesMax: bytes, windowMax: window, retry: RetryRules())
  }

  private func drain(_ scheduler: inout ProduceScheduler, leaders: [Int32?]) -> [ProduceScheduler.Turn] {
    var turns: [ProduceScheduler.Turn] = []
    while let next = scheduler.next(leaderOf: { leaders[$0] }) { turns.append(next) }
    return turns
  }

  /// Sends as many new requests for partition 0 as allowed.
  private func fill(_ scheduler: inout ProduceScheduler, leader: Int32 = 1) -> [ProduceWindow.Number] {
    var numbers: [ProduceWindow.Number] = []
    while true {
      scheduler.becameReady(0, leader: leader)
      guard let turn = scheduler.next(leaderOf: { _ in leader }) else { return numbers }
      #expect(turn.isNew)
      numbers.append(turn.number)
    }
  }

  private func fail(
    _ scheduler: inout ProduceScheduler, _ number: ProduceWindow.Number, _ reason: NewswireError.Reason,
    isRetriable: Bool = false, now: Instant = .ms(10)
  ) -> ProduceScheduler.Verdict {
    var random = random
    return scheduler.failed(
      0, number, error: error(reason, isRetriable: isRetriable), openedAt: .ms(0), now: now, using: &random)
  }

  @Test("without numbers a partition has one request under way at most")
  func oneAtATime() {
    var scheduler = scheduler()
    scheduler.becameReady(0, leader: 1)
    let turns = drain(&scheduler, leaders: [1])
    #expect(turns.map(\.slot) == [0])
    scheduler.becameReady(0, leader: 1)
    #expect(drain(&scheduler, leaders: [1]) == [])
    scheduler.settled(0, turns[0].number)
    #expect(scheduler.popFinished(0) == turns[0].number)
    scheduler.becameReady(0, leader: 1)
    #expect(drain(&scheduler, leaders: [1]).count == 1)
  }

  @Test("with numbers it has five, and the oldest without an answer is never further behind the newest")
  func window() {
    var scheduler = scheduler(requests: 10, window: 5)
    let numbers = fill(&scheduler)
    #expect(numbers.count == 5)
    for number in numbers[1...] { scheduler.settled(0, number) }
    #expect(scheduler.popFinished(0) == nil)
    #expect(fill(&scheduler) == [])
    scheduler.settled(0, numbers[0])
    #expect((0..<5).map { _ in scheduler.popFinished(0) } == numbers)
    #expect(fill(&scheduler).count == 5)
  }

  @Test("a broker gets a bounded number of requests, and the next in turn when one is answered")
  func brokerBound() {
    var scheduler = scheduler(requests: 2)
    for slot in 0..<4 { scheduler.becameReady(slot, leader: 1) }
    scheduler.becameReady(4, leader: 2)
    let leaders: [Int32?] = [1, 1, 1, 1, 2]
    let turns = drain(&scheduler, leaders: leaders)
    #expect(Set(turns.map(\.slot)) == [0, 1, 4])
    #expect(scheduler.inFlight == 3)
    scheduler.settled(1, turns.first { $0.slot == 1 }!.number)
    #expect(drain(&scheduler, leaders: leaders).map(\.slot) == [2])
    scheduler.settled(0, turns.first { $0.slot == 0 }!.number)
    #expect(drain(&scheduler, leaders: leaders).map(\.slot) == [3])
  }

  @Test("partitions with nothing under way send beyond that number, as long as their requests are small")
  func smallRequests() {
    var scheduler = scheduler(requests: 2, bytes: 1000)
    func send(_ bytes: Int) -> Slot? {
      guard let turn = scheduler.next(leaderOf: { _ in 1 }) else { return nil }
      scheduler.took(turn.slot, turn.number, bytes: bytes)
      return turn.slot
    }
    for slot in 0..<20 { scheduler.becameReady(slot, leader: 1) }
    #expect([send(100), send(100), send(100), send(100), send(600), send(100)] == [0, 1, 2, 3, 4, nil])
    scheduler.settled(4, 4)
    #expect(scheduler.inFlight == 4)
    #expect([send(100), send(100)] == [5, 6])
  }

  @Test("the others wait then, for a free place or for their own answer")
  func idleFirst() {
    var scheduler = scheduler(requests: 2, bytes: 1000, window: 5)
    let leaders = [Int32?](repeating: 1, count: 7)
    for slot in 0..<6 { scheduler.becameReady(slot, leader: 1) }
    #expect(drain(&scheduler, leaders: leaders).map(\.slot) == Array(0..<6))
    for slot in 0..<7 { scheduler.becameReady(slot, leader: 1) }
    #expect(drain(&scheduler, leaders: leaders).map(\.slot) == [6])
    for slot in 0..<6 {
      scheduler.settled(slot, slot)
      #expect(scheduler.popFinished(slot) == slot)
      scheduler.goOn(slot, leader: 1)
      #expect(drain(&scheduler, leaders: leaders).map(\.slot) == [slot])
    }
  }

  @Test(
    "however small they are, a broker gets 128 requests, or one for every four that wait, up to 1,024",
    arguments: [(100, 100), (400, 128), (1000, 200), (8000, 1024)])
  func smallRequestsMax(partitions: Int, sent: Int) {
    var scheduler = scheduler(requests: 2, bytes: 1000)
    for slot in 0..<partitions { scheduler.becameReady(slot, leader: 1) }
    #expect(drain(&scheduler, leaders: Array(repeating: 1, count: partitions)).count == sent)
  }

  @Test("a partition whose leader changed while it waited goes to the new one")
  func leaderChange() {
    var scheduler = scheduler(requests: 1)
    scheduler.becameReady(0, leader: 1)
    scheduler.becameReady(1, leader: 1)
    let first = drain(&scheduler, leaders: [1, 1])
    #expect(first.map(\.slot) == [0])
    scheduler.settled(0, first[0].number)
    let second = scheduler.next(leaderOf: { _ in 2 })
    #expect(second?.slot == 1)
    #expect(second?.broker == 2)
  }

  @Test("numbered requests that are under way to an old leader go to the new one at once, the oldest first")
  func takeover() {
    var scheduler = scheduler(window: 5)
    let numbers = fill(&scheduler)
    scheduler.settled(0, numbers[1])
    scheduler.leaderChanged(0, to: 2)
    let turns = drain(&scheduler, leaders: [2])
    #expect(turns.map(\.number) == [numbers[0]] + numbers[2...])
    #expect(turns.allSatisfy { $0.broker == 2 && !$0.isNew })
    #expect(scheduler.inFlight == 4)
    #expect(!scheduler.awaits(0, numbers[0], attempt: 1) && scheduler.awaits(0, numbers[0], attempt: 2))
    scheduler.leaderChanged(0, to: 2)
    #expect(drain(&scheduler, leaders: [2]) == [])

    var unnumbered = self.scheduler()
    _ = fill(&unnumbered)
    unnumbered.leaderChanged(0, to: 2)
    #expect(drain(&unnumbered, leaders: [2]) == [])
  }

  @Test("the pauses begin short again at a new leader")
  func pausesAnew() {
    var scheduler = scheduler()
    let number = fill(&scheduler)[0]
    func pause(before leader: Int32) -> Duration {
      #expect(scheduler.awaits(0, number, attempt: scheduler.attempts(0, number)))
      guard case .retry(let delay?, _) = fail(&scheduler, number, .notLeader, isRetriable: true) else { return .zero }
      scheduler.leaderChanged(0, to: leader)
      scheduler.rested(0, leader: leader)
      _ = drain(&scheduler, leaders: [leader])
      return delay
    }
    let pauses = [1, 1, 2, 2, 2].map(pause)
    #expect(pauses[0] < pauses[1] && pauses[1] < pauses[2])
    #expect(pauses[3...] == pauses[..<2])
  }

  @Test("a partition without a leader waits for the metadata")
  func leaderless() {
    var scheduler = scheduler()
    scheduler.becameReady(0, leader: nil)
    #expect(scheduler.leaderless == [0])
    #expect(drain(&scheduler, leaders: [nil]) == [])
    scheduler.leaderChanged(0, to: 3)
    #expect(scheduler.leaderless == [])
    #expect(drain(&scheduler, leaders: [3]).map(\.slot) == [0])
    scheduler.becameReady(1, leader: nil)
    scheduler.hasNothingMore(1)
    #expect(scheduler.leaderless == [])
  }

  @Test("a failed request rests and is repeated; nothing new of its partition goes before", arguments: [1, 5])
  func resting(window: Int) {
    var scheduler = scheduler(window: window)
    let numbers = fill(&scheduler)
    guard
      case .retry(let delay?, refreshesMetadata: false) = fail(
        &scheduler, numbers[0], .notEnoughReplicas, isRetriable: true)
    else {
      Issue.record("no repetition")
      return
    }
    #expect(delay >= .milliseconds(40) && delay <= .milliseconds(60))
    for number in numbers[1...] {
      #expect(fail(&scheduler, number, .notLeader, isRetriable: true) == .retry(after: nil, refreshesMetadata: true))
    }
    scheduler.becameReady(0, leader: 1)
    #expect(drain(&scheduler, leaders: [1]) == [])
    scheduler.rested(0, leader: 2)
    let again = drain(&scheduler, leaders: [2])
    #expect(again.map(\.number) == numbers && again.allSatisfy { $0.broker == 2 })
  }

  @Test("what is in the log already is written")
  func duplicate() {
    var scheduler = scheduler(window: 5)
    let numbers = fill(&scheduler)
    #expect(fail(&scheduler, numbers[0], .duplicateSequence) == .written)
    #expect(scheduler.popFinished(0) == numbers[0])
    #expect(scheduler.renumberable(0) == nil)
  }

  @Test("after a gap, numbers begin anew once nobody knows the old ones any more")
  func gap() {
    var scheduler = scheduler(window: 5)
    let numbers = fill(&scheduler)
    #expect(fail(&scheduler, numbers[0], .messageTooLarge) == .fail)
    #expect(scheduler.popFinished(0) == numbers[0])
    // The third arrives before the second, so possibly only the second is missing.
    guard case .retry = fail(&scheduler, numbers[2], .outOfOrderSequence) else {
      Issue.record("given up")
      return
    }
    #expect(fail(&scheduler, numbers[1], .outOfOrderSequence) == .misplaced)
    scheduler.settled(0, numbers[3])
    #expect(scheduler.renumberable(0) == nil)
    scheduler.rested(0, leader: 1)
    scheduler.becameReady(0, leader: 1)
    #expect(drain(&scheduler, leaders: [1]).map(\.number) == [numbers[2]])
    #expect(fail(&scheduler, numbers[2], .outOfOrderSequence) == .misplaced)
    #expect(fail(&scheduler, numbers[4], .unknownProducerID) == .misplaced)
    #expect(scheduler.renumberable(0) == [numbers[1], numbers[2], numbers[4]])
    #expect(drain(&scheduler, leaders: [1]) == [])
    scheduler.renumbered(0, leader: 1)
    #expect(drain(&scheduler, leaders: [1]).prefix(3).map(\.number) == [numbers[1], numbers[2], numbers[4]])
    #expect(scheduler.renumberable(0) == nil)
  }

  @Test(
    "a leader that misses what was acknowledged gets new numbers, but not because one request has overtaken another")
  func lostByTheLeader() {
    var scheduler = scheduler(window: 5)
    let numbers = fill(&scheduler)
    guard case .retry = fail(&scheduler, numbers[1], .outOfOrderSequence) else {
      Issue.record("the first may still come")
      return
    }
    scheduler.settled(0, numbers[0])
    #expect(scheduler.popFinished(0) == numbers[0])
    // It was sent after the first one, and is therefore retried once more.
    guard case .retry = fail(&scheduler, numbers[2], .outOfOrderSequence) else {
      Issue.record("the second may still come")
      return
    }
    scheduler.rested(0, leader: 1)
    let sent = drain(&scheduler, leaders: [1]).map(\.number)
    #expect(Array(sent.prefix(2)) == [numbers[1], numbers[2]])
    #expect(!scheduler.isBroken(0))
    #expect(fail(&scheduler, numbers[1], .outOfOrderSequence) == .misplaced)
    let others = numbers[2...] + sent.dropFirst(2)
    for number in others { #expect(fail(&scheduler, number, .outOfOrderSequence) == .misplaced) }
    #expect(scheduler.renumberable(0) == [numbers[1]] + others)
  }

  @Test("whose answer was lost may be written, until it has new numbers")
  func mayBeWritten() {
    var scheduler = scheduler(window: 5)
    let numbers = fill(&scheduler)
    _ = fail(&scheduler, numbers[0], .unavailable)
    _ = fail(&scheduler, numbers[1], .notLeader, isRetriable: true)
    scheduler.leaderChanged(0, to: 2)
    #expect(scheduler.requests(of: 0).map(\.mayBeWritten) == [true, false, true, true, true])
    #expect(drain(&scheduler, leaders: [2]).count == 5)
    for number in numbers { #expect(fail(&scheduler, number, .unknownProducerID) == .misplaced) }
    scheduler.renumbered(0, leader: 2)
    #expect(scheduler.requests(of: 0).allSatisfy { !$0.mayBeWritten })
  }

  @Test("a leader that has forgotten the producer gets the same records under new numbers")
  func forgotten() {
    var scheduler = scheduler(window: 5)
    let numbers = fill(&scheduler)
    for number in numbers { #expect(fail(&scheduler, number, .unknownProducerID) == .misplaced) }
    #expect(scheduler.renumberable(0) == numbers)
  }

  @Test("what must not be repeated fails, unless it is in the log")
  func noRepetition() {
    var scheduler = scheduler(window: 5)
    var random = random
    let numbers = fill(&scheduler)
    let reasons: [(NewswireError.Reason, ProduceScheduler.Verdict)] = [
      (.notLeader, .fail), (.outOfOrderSequence, .fail), (.duplicateSequence, .written), (.unavailable, .fail),
    ]
    for (number, (reason, verdict)) in zip(numbers, reasons) {
      let found = scheduler.failed(
        0, number, error: error(reason, isRetriable: true), openedAt: .ms(0), now: .ms(1), mayRetry: false,
        using: &random)
      #expect(found == verdict)
    }
  }

  @Test("without requests under way, numbers begin anew at once, and new requests wait for that")
  func emptyGap() {
    var scheduler = scheduler(requests: 1, window: 5)
    let numbers = fill(&scheduler)
    #expect(fail(&scheduler, numbers[0], .permissionDenied) == .fail)
    #expect(scheduler.popFinished(0) == numbers[0])
    #expect(fill(&scheduler) == [])
    #expect(scheduler.renumberable(0) == [])
    scheduler.renumbered(0, leader: 1)
    #expect(fill(&scheduler).count == 1)
  }

  @Test(
    "what is worth repeating",
    arguments: [
      (error(.notLeader, isRetriable: true), true, true),
      (error(.unavailable), true, true),
      (error(.outcomeUnknown), true, true),
      (error(.diskFull, isRetriable: true), true, false),
      (error(.dataCorrupt), true, true),
      (error(.internal), true, false),
      (error(.messageTooLarge), false, false),
      (error(.permissionDenied), false, false),
      (error(.closed, isRetriable: true), false, false),
      (error(.outOfOrderSequence), true, false),
      (error(.fencedProducerEpoch), false, false),
    ])
  func worthRepeating(error: NewswireError, isRepeated: Bool, refreshes: Bool) {
    var random = random
    let verdict = RetryRules().verdict(error, attempt: 1, openedAt: .ms(0), now: .ms(0), using: &random)
    switch verdict {
    case .fail: #expect(!isRepeated)
    case .retry(_, let refreshesMetadata):
      #expect(isRepeated)
      #expect(refreshesMetadata == refreshes)
    }
  }

  @Test("nothing is repeated beyond the delivery timeout, nor what may have been written if so wished")
  func bounds() {
    var random = random
    let late = RetryRules(deliveryTimeout: .seconds(1))
      .verdict(error(.notLeader, isRetriable: true), attempt: 1, openedAt: .ms(0), now: .ms(990), using: &random)
    #expect(late == .fail)
    let careful = RetryRules(repeatsUnknownOutcome: false)
      .verdict(error(.unavailable, isRetriable: true), attempt: 1, openedAt: .ms(0), now: .ms(0), using: &random)
    #expect(careful == .fail)
    var unsent = error(.unavailable, isRetriable: true)
    unsent.isUnprocessed = true
    #expect(
      RetryRules(repeatsUnknownOutcome: false).verdict(
        unsent, attempt: 1, openedAt: .ms(0), now: .ms(0), using: &random) != .fail)
  }

  @Test("a flush ends when every record before it is answered, whatever came later")
  func flush() {
    var tracker = FlushTracker()
    #expect(tracker.wait(for: [:]) == nil)
    let first = tracker.wait(for: [0: 10, 1: 5])!
    let second = tracker.wait(for: [0: 12])!
    #expect(tracker.answered(0, endNumber: 9) == [])
    #expect(tracker.answered(0, endNumber: 11) == [])
    #expect(tracker.answered(1, endNumber: 5) == [first])
    #expect(tracker.answered(0, endNumber: 20) == [second])
    #expect(tracker.isEmpty)
  }

  @Test("pauses double up to the longest")
  func pauses() {
    var random = random
    let pause = RetryBackoff(initial: .milliseconds(100), longest: .seconds(1))
    for (attempt, middle) in [(1, 100), (2, 200), (3, 400), (4, 800), (5, 1000), (60, 1000)] {
      let delay = pause.delay(attempt: attempt, using: &random)
      #expect(delay >= .milliseconds(middle) * 0.79 && delay <= .milliseconds(middle) * 1.21)
    }
  }

  @Test("a partition does not wait for its former leader's other requests")
  func leavesFullLane() {
    var scheduler = scheduler(requests: 1)
    for slot in 0..<2 { scheduler.becameReady(slot, leader: 1) }
    let first = drain(&scheduler, leaders: [1, 1])
    scheduler.leaderChanged(1, to: 2)
    #expect(drain(&scheduler, leaders: [1, 2]).map(\.broker) == [2])
    scheduler.settled(0, first[0].number)
    #expect(drain(&scheduler, leaders: [1, 2]) == [])
  }

  @Test("parts behind a gap get new numbers unsent, unless they may have been written", arguments: [false, true])
  func partsBehindGap(mayBeWritten: Bool) {
    var scheduler = scheduler(window: 5)
    scheduler.becameReady(0, leader: 2)
    let whole = drain(&scheduler, leaders: [2])[0].number
    if mayBeWritten { scheduler.leaderChanged(0, to: 1) }
    let parts = scheduler.divide(0, whole, into: Array(repeating: 100, count: 50), leader: 1)
    #expect(drain(&scheduler, leaders: [1]).count == 5)
    #expect(fail(&scheduler, parts[0], .messageTooLarge) == .fail)
    for part in parts[1..<5] { #expect(fail(&scheduler, part, .outOfOrderSequence) == .misplaced) }
    #expect(scheduler.renumberable(0) == (mayBeWritten ? nil : Array(parts[1...])))
  }
}
