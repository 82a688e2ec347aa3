import Runtime
import Synchronization
import Testing

@Suite("Work in several tasks", .timeLimit(.minutes(1)))
struct MapInTasksTests {
  @Test("results keep the order of their elements, also those that are nil", arguments: [0, 1, 100])
  func order(count: Int) async {
    let halve = { @Sendable (number: Int) in number.isMultiple(of: 2) ? number / 2 : nil }
    #expect(await Array(0..<count).map(inTasks: 3, halve) == (0..<count).map(halve))
  }

  @Test("a slow element holds up no other, and only so many run at a time")
  func atOnce() async {
    let running = Atomic(0)
    let ended = Atomic(0)
    let counts = await Array(0..<50).map(inTasks: 3) { number in
      let count = running.add(1, ordering: .relaxed).newValue
      repeat { await Task.yield() } while number == 0 && ended.load(ordering: .relaxed) < 49
      running.subtract(1, ordering: .relaxed)
      ended.add(1, ordering: .relaxed)
      return count
    }
    #expect(counts.allSatisfy { $0 <= 3 })
  }
}
