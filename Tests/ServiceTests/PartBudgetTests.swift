import Runtime
import Synchronization
import Testing

@testable import BrokerService

@Suite("Room for the parts of divided requests", .timeLimit(.minutes(1)))
final class PartBudgetTests: Sendable {
  private let group: EventLoopGroup
  private let admitted = Mutex<Set<String>>([])

  init() throws { group = try EventLoopGroup(count: 2, name: "parts") }

  private func budget(parts: Int, isMemoryShort: Bool = false) -> PartBudget {
    PartBudget(bytesMax: parts * PartBudget.bytesPerPart) { isMemoryShort }
  }

  private func take(_ parts: Int, of budget: PartBudget, as name: String, on index: Int) async throws {
    let loop = group.loops[index]
    try await LoopBound(self, on: loop).run { test in
      budget.take(parts, on: loop) {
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
    let budget = budget(parts: 100)
    try await take(150, of: budget, as: "a", on: 0)
    try await take(90, of: budget, as: "b", on: 1)
    try await take(1, of: budget, as: "c", on: 0)
    budget.release(50)
    #expect(try await settled() == ["a"])
    budget.release(1)
    #expect(try await settled() == ["a", "b"])
    budget.release(99)
    #expect(try await settled() == ["a", "b", "c"])
  }

  @Test("while memory is short, a quarter of the room is left")
  func shortage() async throws {
    defer { group.stop() }
    let budget = budget(parts: 100, isMemoryShort: true)
    try await take(24, of: budget, as: "a", on: 0)
    try await take(1, of: budget, as: "b", on: 1)
    try await take(1, of: budget, as: "c", on: 1)
    #expect(try await settled() == ["a", "b"])
    budget.release(1)
    #expect(try await settled() == ["a", "b", "c"])
  }
}
