import Model
import Runtime
import Synchronization
import Testing

@testable import BrokerService

@Suite("Room for the parts of divided requests", .timeLimit(.minutes(1)))
final class PartBudgetTests: Sendable {
  private let group: EventLoopGroup
  private let admitted = Mutex<Set<String>>([])
  private let isMemoryShort = Atomic(false)
  private let topic = topic(1)

  init() throws { group = try EventLoopGroup(count: 2, name: "parts") }

  private static func topic(_ number: Int) -> TopicID { TopicID(high: 0, low: UInt64(number)) }

  private func budget(parts: Int) -> PartBudget {
    PartBudget(bytesMax: parts * PartBudget.bytesPerPart) { self.isMemoryShort.load(ordering: .relaxed) }
  }

  private func take(_ parts: Int, of budget: PartBudget, as name: String, on index: Int) async throws {
    let loop = group.loops[index]
    try await LoopBound(self, on: loop).run { test in
      budget.take(parts, of: test.topic, on: loop) {
        #expect(loop.isCurrent)
        test.admitted.withLock { _ = $0.insert(name) }
      }
    }
  }

  /// The names of those that have room, once the loops have done what they were given.
  private func settled() async throws -> Set<String> {
    for loop in group.loops { try await LoopBound((), on: loop).run { _ in } }
    return admitted.withLock { $0 }
  }

  @Test("the parts of one loop make those of another wait, and none overtakes")
  func shared() async throws {
    defer { group.stop() }
    let budget = budget(parts: 150)
    try await take(150, of: budget, as: "a", on: 0)
    try await take(90, of: budget, as: "b", on: 1)
    try await take(1, of: budget, as: "c", on: 0)
    budget.release(49, of: topic)
    #expect(try await settled() == ["a"])
    budget.release(1, of: topic)
    #expect(try await settled() == ["a", "b"])
    budget.release(90, of: topic)
    #expect(try await settled() == ["a", "b", "c"])
  }

  @Test("each further topic gets two thirds of what is left, and at least one request")
  func topics() {
    defer { group.stop() }
    let budget = budget(parts: 300)
    let counts = (1...7).map { number in (0..<300).count { _ in budget.takeAtOnce(1, of: Self.topic(number)) } }
    #expect(counts == [201, 67, 22, 7, 3, 1, 1])
  }

  @Test("a topic whose parts stay unanswered gets the room that another one gives back")
  func roomOfOthers() async throws {
    defer { group.stop() }
    let (budget, other) = (budget(parts: 100), Self.topic(2))
    #expect(budget.takeAtOnce(2, of: topic) && budget.takeAtOnce(100, of: other))
    try await take(1, of: budget, as: "a", on: 0)
    #expect(try await settled() == [])
    budget.release(100, of: other)
    #expect(try await settled() == ["a"])
  }

  @Test("a flooded topic leaves others more than one request at a time, even while memory is short")
  func floorInShortage() {
    defer { group.stop() }
    let budget = budget(parts: 640)
    #expect(budget.takeAtOnce(400, of: Self.topic(2)))
    isMemoryShort.store(true, ordering: .relaxed)
    #expect((0..<100).count { _ in budget.takeAtOnce(1, of: topic) } == 10)
  }

  @Test("while memory is short, a quarter of the room is left; afterwards, the next request lets in those that wait")
  func shortage() async throws {
    defer { group.stop() }
    let budget = budget(parts: 120)
    isMemoryShort.store(true, ordering: .relaxed)
    try await take(20, of: budget, as: "a", on: 0)
    try await take(1, of: budget, as: "b", on: 1)
    try await take(1, of: budget, as: "c", on: 1)
    #expect(try await settled() == ["a", "b"])
    isMemoryShort.store(false, ordering: .relaxed)
    #expect(!budget.takeAtOnce(1, of: topic))
    #expect(try await settled() == ["a", "b", "c"])
  }
}
