import Model

/// Simulated time, the network, and all processes.
///
/// Everything is a scheduled action, and all randomness comes from seeded generators, so the same seed gives the same
/// run.
final class World {
  private var random: Seeded
  private var schedule = Schedule()
  private var processes: [Address: Process] = [:]
  var network = Network()
  /// Connections that have closed and will be re-established.
  var broken: Set<Connection> = []
  let wiring: Wiring
  /// True once any clock has jumped.
  var haveClocksGoneWrong = false
  /// The counted events.
  private var tallies = Tallies()
  /// The violations found, in order.
  private(set) var violations: [Violation] = []
  /// A hash of everything that must be the same in every run with this seed.
  private(set) var hash: UInt64 = 0xcbf2_9ce4_8422_2325
  private(set) lazy var checker = Checker(self)
  var eras = Eras()
  private(set) lazy var cleaningChecker = CleaningChecker(self)
  private(set) lazy var groupChecker = GroupChecker(self)
  var groupRecords = GroupRecordTable()

  /// The events of each partition; empty unless the run is traced.
  private(set) var traces: [TopicPartition: [TracedEvent]] = [:]
  private let isTracing: Bool

  init(seed: UInt64, wiring: Wiring, isTracing: Bool) {
    random = Seeded(seed)
    self.wiring = wiring
    self.isTracing = isTracing
  }

  /// The true time of day.
  var timestamp: Timestamp { Timestamp(1_700_000_000_000 + now.rawValue / 1_000_000) }

  var now: Instant { schedule.now }
  var steps: UInt64 { schedule.steps }
  var counts: [CountedEvent: Int] {
    var counts = tallies.counts
    counts[.messagesLate] = network.late
    counts[.messagesOvertaken] = network.overtaken
    return counts
  }

  // MARK: Time

  /// Schedules `action` after `delay`; it is dropped if `process` dies first.
  func after(_ delay: Duration, _ process: Process?, _ action: @escaping () -> Void) {
    schedule.add(after: delay, process, action)
  }

  /// Executes actions due before `end`, until an invariant is violated.
  func run(until end: Instant) {
    while violations.isEmpty, let action = schedule.next(before: end) {
      fold(UInt64(bitPattern: now.rawValue))
      action()
    }
  }

  // MARK: What is told of the run

  func fold(_ value: UInt64) { hash = (hash ^ value) &* 0x100_0000_01b3 }

  func count(_ event: CountedEvent, _ number: Int = 1) { tallies.add(event, number) }

  func violate(_ invariant: String, _ place: TopicPartition? = nil, _ words: String) {
    violations.append(Violation(invariant: invariant, partition: place, words: words))
    if let place { trace(place, "VIOLATION \(invariant): \(words)") }
  }

  /// Records an event of a partition for the failure report.
  func trace(_ place: TopicPartition, _ words: @autoclosure () -> String) {
    guard isTracing else { return }
    traces[place, default: []].append(TracedEvent(at: now, words: words()))
  }

  /// Records an event that concerns all partitions.
  func traceAll(_ words: String) {
    guard isTracing else { return }
    for place in traces.keys.sorted() { trace(place, words) }
  }

  // MARK: Chance

  func chance(_ probability: Double) -> Bool { random.chance(probability) }
  func pick(_ range: ClosedRange<Int>) -> Int { Int.random(in: range, using: &random) }
  func microseconds(_ range: ClosedRange<Int>) -> Duration { random.microseconds(range) }
  func milliseconds(_ range: ClosedRange<Int>) -> Duration { random.milliseconds(range) }
  func withRandom<Answer>(_ body: (inout Seeded) -> Answer) -> Answer { body(&random) }

  // MARK: Processes

  func add(_ process: Process) { processes[process.address] = process }

  func process(at address: Address) -> Process? {
    guard let process = processes[address], process.isAlive else { return nil }
    return process
  }

  func wake(_ process: Process) {
    guard process.isAlive, process.isPaused else { return }
    for action in process.wake() { after(.zero, process, action) }
  }

  /// Breaks the reference cycles at the end of the run.
  func dissolve() {
    processes = [:]
    schedule = Schedule()
  }

  // MARK: Messages

  /// Sends a message. `deliver` is called with the process at `to` when it arrives, which may be late, twice or never;
  /// if it is lost, `onLoss` is called. So it is if an ordered message overtakes another, which is rare.
  func send(
    from: Address, to: Address, isOrdered: Bool = false, onLoss: (() -> Void)? = nil,
    _ deliver: @escaping (Process) -> Void
  ) {
    let overtaken = network.overtaken
    let copies = network.copies(from: from, to: to, isOrdered: isOrdered, at: now, using: &random)
    // A connection changes the order of its messages only by breaking, which both ends notice.
    if isOrdered, network.overtaken > overtaken { onLoss?() }
    if copies.isEmpty {
      count(.messagesLost)
      onLoss?()
    }
    if copies.count > 1 { count(.messagesDuplicated) }
    for delay in copies {
      after(delay, nil) { [unowned self] in
        guard let target = process(at: to), !network.isCut(from: from, to: to) else {
          onLoss?()
          return
        }
        if target.isPaused { after(.zero, target) { deliver(target) } } else { deliver(target) }
      }
    }
  }

  /// Calls another process. `completion` is called with nil on timeout. A call that is not repeatable is received at
  /// most once, as over a single connection.
  func call<Answer>(
    from caller: Process, to: Address, timeout: Duration, isRepeatable: Bool = true,
    _ body: @escaping (Process, @escaping (Answer) -> Void) -> Void, completion: @escaping (Answer?) -> Void
  ) {
    var isDone = false
    func finish(_ answer: Answer?) {
      guard !isDone else { return }
      isDone = true
      completion(answer)
    }
    after(timeout, caller) { finish(nil) }
    var isReceived = false
    send(from: caller.address, to: to) { [unowned self] target in
      guard isRepeatable || !isReceived else { return }
      isReceived = true
      body(target) { answer in
        self.send(from: to, to: caller.address) { receiver in
          if receiver === caller { finish(answer) }
        }
      }
    }
  }
}

extension Seeded {
  mutating func chance(_ probability: Double) -> Bool { Double.random(in: 0..<1, using: &self) < probability }
  mutating func microseconds(_ range: ClosedRange<Int>) -> Duration {
    .microseconds(Int64(Int.random(in: range, using: &self)))
  }
  mutating func milliseconds(_ range: ClosedRange<Int>) -> Duration {
    microseconds(range.lowerBound * 1000...range.upperBound * 1000)
  }
}

/// Something that has happened in a traced run.
struct TracedEvent {
  let at: Instant
  let words: String

  var line: String { "\(secondsText(at)) s  \(words)" }
}

/// Simulated time in seconds, such as `12.345678`.
func secondsText(_ instant: Instant) -> String {
  "\(instant.rawValue / 1_000_000_000).\((instant.rawValue / 1000 % 1_000_000).zeroPadded(to: 6))"
}
