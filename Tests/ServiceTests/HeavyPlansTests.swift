import Model
import Runtime
import Testing

@testable import BrokerService

@Suite("Planning requests off the loop", .timeLimit(.minutes(1)))
struct HeavyPlansTests {
  @Test("a request that is given up while it is being planned is not written", arguments: [false, true])
  func givenUp(isGivenUp: Bool) async throws {
    let group = try EventLoopGroup(count: 1, name: "plans")
    defer { group.stop() }
    let (loop, gone) = (group.loops[0], Latch())
    let isPlanned: Bool = await withCheckedContinuation { continuation in
      loop.execute {
        HeavyPlans(on: loop, countingIn: HeavyPlans.Backlog(loopCount: 1)).add(repacksTo: nil) {
          !gone.isSet
        } _: {
          if isGivenUp { gone.set() }
          return .success([])
        } completion: {
          continuation.resume(returning: (try? $0.get()) != nil)
        }
      }
    }
    #expect(isPlanned != isGivenUp)
  }
}
