import Glibc
import Synchronization
import Testing

@testable import DiskIO

@Suite("Work on several threads")
struct MapOnThreadsTests {
  @Test("results keep the order of their elements", arguments: [0, 1, 100])
  func order(count: Int) {
    let doubled = Array(0..<count).map(onThreads: 3, named: "double") { $0 * 2 }
    #expect(doubled == (0..<count).map { $0 * 2 })
  }

  @Test("no element waits for another one")
  func allAtOnce() {
    let begun = Atomic(0)
    let met = Array(0..<4).map(onThreads: 4, named: "meet") { _ in
      begun.add(1, ordering: .relaxed)
      for _ in 0..<30_000 where begun.load(ordering: .relaxed) < 4 { usleep(1000) }
      return begun.load(ordering: .relaxed)
    }
    #expect(met == [4, 4, 4, 4])
  }
}
