import Messages
import Model
import Testing
import Transport

@testable import GroupCoordinatorService

@Suite("Shifting a group's offsets")
struct ShiftTests {
  @Test("goes to the next owner only if the former one has certainly not done it")
  func repeated() {
    let (silence, refusal) = (Status(.unavailable, "no answer"), Status(Refusal(.notGroupCoordinator, "moved")))
    var request = NewswireV1.ResetOffsetsRequest(group: "g", to: .shift(-5))
    #expect(!request.mayRetry(after: silence) && request.mayRetry(after: refusal))
    request.to = .offset(5)
    #expect(request.mayRetry(after: silence))
  }
}
