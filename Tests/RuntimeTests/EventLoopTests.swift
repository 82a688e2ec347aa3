import Model
import Runtime
import Synchronization
import Testing

/// Collects events from any thread.
final class Journal<Entry: Sendable>: Sendable {
  private let entries = Mutex<[Entry]>([])
  func add(_ entry: Entry) { entries.withLock { $0.append(entry) } }
  var all: [Entry] { entries.withLock { $0 } }
}

func onLoop<R: Sendable>(_ loop: EventLoop, _ body: @escaping @Sendable () throws -> R) async throws -> R {
  try await LoopBound((), on: loop).run { _ in try body() }
}

/// Keeps the thread busy.
func dawdle(_ time: Duration) {
  let end = monotonicNow() + time
  while monotonicNow() < end {}
}

private actor Counter {
  private let loop: EventLoop
  private var count = 0
  nonisolated var unownedExecutor: UnownedSerialExecutor { loop.asUnownedSerialExecutor() }
  init(loop: EventLoop) { self.loop = loop }
  func increment() -> (Int, Bool) {
    count += 1
    return (count, loop.isCurrent)
  }
}

/// Runs a closure when its last reference is released.
private final class Parting: Sendable {
  private let body: @Sendable () -> Void
  init(_ body: @escaping @Sendable () -> Void) { self.body = body }
  deinit { body() }
}

@Suite("Event loop")
struct EventLoopTests {
  @Test("a timer does not wait for all of many long jobs")
  func longJobs() async throws {
    let loop = try EventLoop(name: "long")
    loop.start()
    defer { loop.stop() }
    let events = Journal<String>()
    try await onLoop(loop) {
      loop.schedule(after: .milliseconds(1)) { events.add("timer") }
      for _ in 0..<10 { loop.execute { dawdle(.milliseconds(11)) } }
      loop.execute { events.add("last job") }
    }
    #expect(try await onLoop(loop) { events.all } == ["timer", "last job"])
  }

  @Test("a job does not wait for all of many tasks that give way")
  func herd() async throws {
    let loop = try EventLoop(name: "herd")
    loop.start()
    defer { loop.stop() }
    let events = Journal<String>()
    let tasks = try await onLoop(loop) {
      (0..<20).map { _ in
        Task(executorPreference: loop) {
          await loop.giveWay()
          if events.all.isEmpty { loop.execute { events.add("job") } }
          events.add("task")
        }
      }
    }
    for task in tasks { await task.value }
    #expect(try #require(events.all.firstIndex(of: "job")) <= 4)
  }

  @Test("timers that are due again before all have fired hold up no job")
  func timersGiveWay() async throws {
    let loop = try EventLoop(name: "timers")
    loop.start()
    defer { loop.stop() }
    let events = Journal<String>()
    @Sendable func again(_ count: Int) {
      guard count > 0 else { return }
      loop.schedule(after: .milliseconds(1)) {
        if events.all.isEmpty { loop.execute { events.add("job") } }
        events.add("timer")
        dawdle(.milliseconds(3))
        again(count - 1)
      }
    }
    try await onLoop(loop) { for _ in 0..<2 { again(10) } }
    for _ in 0..<6000 where !events.all.contains("job") { try await Task.sleep(for: .milliseconds(10)) }
    #expect(try #require(events.all.firstIndex(of: "job")) <= 2)
  }

  @Test("whoever wakes a loop finds the time of now, not that of before it slept")
  func timeBehindSleep() async throws {
    let loop = try EventLoop(name: "time")
    loop.start()
    defer { loop.stop() }
    let passed = await withCheckedContinuation { continuation in
      loop.execute {
        _ = loop.schedule(after: .milliseconds(1)) {
          loop.execute {
            let before = loop.now
            _ = loop.schedule(after: .milliseconds(150)) { continuation.resume(returning: loop.now - before) }
          }
        }
      }
    }
    #expect(passed >= .milliseconds(149))
  }

  @Test("what a job held may hand over another job when it is let go")
  func parting() async throws {
    let loop = try EventLoop(name: "parting")
    loop.start()
    defer { loop.stop() }
    let journal = Journal<Int>()
    for number in 0..<100 {
      let parting = Parting { loop.execute { journal.add(number) } }
      loop.execute { _ = parting }
    }
    while journal.all.count < 100 { try await Task.sleep(for: .milliseconds(1)) }
    #expect(journal.all.sorted() == Array(0..<100))
  }

  @Test("a task that asks for a loop is on its thread before and behind each wait")
  func tasks() async throws {
    let loop = try EventLoop(name: "tasks")
    loop.start()
    defer { loop.stop() }
    let executor = LoopTasks(loop)
    let seen = await withTaskGroup(of: [Bool].self) { group in
      for _ in 0..<10 {
        group.addTask(executorPreference: executor) {
          var seen = [loop.isCurrent]
          for _ in 0..<10 {
            await withCheckedContinuation { continuation in loop.execute { continuation.resume() } }
            seen.append(loop.isCurrent)
          }
          await withCheckedContinuation { continuation in
            Task.detached { continuation.resume() }
          }
          return seen + [loop.isCurrent]
        }
      }
      return await group.reduce(into: []) { $0 += $1 }
    }
    #expect(seen == Array(repeating: true, count: 120))
  }

  @Test("jobs from one thread run in order, each once, on the loop's thread")
  func order() async throws {
    let loop = try EventLoop(name: "order")
    loop.start()
    defer { loop.stop() }
    let journal = Journal<Int>()
    for number in 0..<5000 {
      loop.execute { if loop.isCurrent { journal.add(number) } }
    }
    _ = try await onLoop(loop) { true }
    #expect(journal.all == Array(0..<5000))
  }

  @Test("what a loop hands over runs in order on the other loop, and on itself")
  func handingOver() async throws {
    let loops = [try EventLoop(name: "from"), try EventLoop(name: "to")]
    for loop in loops { loop.start() }
    defer { for loop in loops { loop.stop() } }
    for target in loops {
      let journal = Journal<Int>()
      try await onLoop(loops[0]) {
        for number in 0..<3000 {
          loops[0].handOver(to: target) { if target.isCurrent { journal.add(number) } }
        }
      }
      let clock = ContinuousClock.now
      while journal.all.count < 3000, ContinuousClock.now - clock < .seconds(60) { await Task.yield() }
      #expect(journal.all == Array(0..<3000))
    }
  }

  @Test("a long tick can be ended early, but not from within a job")
  func longTick() async throws {
    let loop = try EventLoop(name: "long")
    loop.start()
    defer { loop.stop() }
    let journal = Journal<Int>()
    let work: @Sendable (Int) -> Void = { number in
      loop.execute { journal.add(number) }
      let began = loop.now
      while monotonicNow() - began < .milliseconds(2) {}
      loop.endTickIfLong()
      journal.add(number + 1)
    }
    try await onLoop(loop) {
      work(10)
      _ = loop.schedule(after: .milliseconds(20)) { work(20) }
    }
    while journal.all.count < 4 { try await Task.sleep(for: .milliseconds(5)) }
    #expect(journal.all == [11, 10, 20, 21])
  }

  @Test("a job that makes a job does not starve timers")
  func fairness() async throws {
    let loop = try EventLoop(name: "fair")
    loop.start()
    defer { loop.stop() }
    let running = Atomic<Bool>(true)
    await withCheckedContinuation { (continuation: CheckedContinuation<Void, Never>) in
      @Sendable func again() {
        if running.load(ordering: .relaxed) { loop.execute(again) }
      }
      loop.execute {
        again()
        loop.schedule(after: .milliseconds(5)) {
          running.store(false, ordering: .relaxed)
          continuation.resume()
        }
      }
    }
    let stopped = !running.load(ordering: .relaxed)
    #expect(stopped)
  }

  @Test("an actor on a loop runs on its thread, called from another loop's")
  func actors() async throws {
    let group = try EventLoopGroup(count: 2, name: "pair")
    defer { group.stop() }
    let counter = Counter(loop: group.loops[0])
    for expected in 1...100 {
      let (count, onItsLoop) = await counter.increment()
      #expect(count == expected)
      #expect(onItsLoop)
    }
  }

  @Test("timers fire in the order of their time, never early; a cancelled one never")
  func timers() async throws {
    let loop = try EventLoop(name: "timers")
    loop.start()
    defer { loop.stop() }
    let journal = Journal<Int>()
    let start = monotonicNow()
    await withCheckedContinuation { (continuation: CheckedContinuation<Void, Never>) in
      loop.execute {
        loop.schedule(after: .milliseconds(20)) {
          journal.add(20)
          continuation.resume()
        }
        loop.schedule(after: .milliseconds(10)) { journal.add(10) }
        loop.schedule(after: .milliseconds(5)) { journal.add(5) }.cancel()
      }
    }
    #expect(journal.all == [10, 20])
    #expect(monotonicNow() - start >= .milliseconds(20))
  }

  @Test("no timer is early on a loop that never sleeps")
  func timersOfBusyLoop() async throws {
    let loop = try EventLoop(name: "busy")
    loop.start()
    defer { loop.stop() }
    @Sendable func spin() { loop.execute(spin) }
    spin()
    for _ in 0..<20 {
      let waited = await withCheckedContinuation { continuation in
        loop.execute {
          let start = monotonicNow()
          loop.schedule(after: .milliseconds(1)) { continuation.resume(returning: monotonicNow() - start) }
        }
      }
      #expect(waited >= .milliseconds(1))
    }
  }

  @Test("a repeating timer goes on until it is cancelled, also from its own body")
  func repeating() async throws {
    let loop = try EventLoop(name: "repeat")
    loop.start()
    defer { loop.stop() }
    let count = Atomic<Int>(0)
    await withCheckedContinuation { (continuation: CheckedContinuation<Void, Never>) in
      loop.execute {
        var timer: LoopTimer?
        timer = loop.schedule(every: .milliseconds(1)) {
          if count.add(1, ordering: .relaxed).newValue == 3 {
            timer?.cancel()
            loop.schedule(after: .milliseconds(10)) { continuation.resume() }
          }
        }
      }
    }
    let fired = count.load(ordering: .relaxed)
    #expect(fired == 3)
  }

  @Test("a loop stops with timers and jobs still pending, and lets everything go")
  func stopping() async throws {
    final class Witness: Sendable {
      let gone: Journal<Int>
      init(_ gone: Journal<Int>) { self.gone = gone }
      deinit { gone.add(1) }
    }
    let gone = Journal<Int>()
    do {
      let loop = try EventLoop(name: "stop")
      loop.start()
      let witness = Witness(gone)
      _ = try await onLoop(loop) {
        loop.schedule(after: .seconds(3600)) { _ = witness }
        return true
      }
      loop.stop()
    }
    #expect(gone.all == [1])
  }
}
