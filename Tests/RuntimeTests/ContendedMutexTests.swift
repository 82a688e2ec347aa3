import Runtime
import Testing

@Suite("A mutex for many threads", .timeLimit(.minutes(1)))
struct ContendedMutexTests {
  @Test("no change of any thread is lost")
  func exclusion() async throws {
    let numbers = ContendedMutex<[Int]>([])
    let group = try EventLoopGroup(count: 8, name: "adder")
    defer { group.stop() }
    for loop in group.loops {
      loop.execute { for _ in 0..<10_000 { numbers.withLock { $0.append($0.count) } } }
    }
    for loop in group.loops { try await LoopBound((), on: loop).run { _ in } }
    #expect(numbers.withLock { $0.elementsEqual(0..<80_000) })
  }

  @Test("an error unlocks it")
  func error() {
    let number = ContendedMutex(1)
    #expect(throws: CancellationError.self) { try number.withLock { _ in throw CancellationError() } }
    #expect(number.withLock { $0 } == 1)
  }
}
