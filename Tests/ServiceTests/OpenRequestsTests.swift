import Partition
import Testing

@testable import BrokerService

@Suite("Requests that are not answered yet")
struct OpenRequestsTests {
  @Test("are found under their numbers until they are taken out, and their places are used again under other ones")
  func numbers() {
    var requests = OpenRequests<String>()
    let (first, second) = (requests.insert("first"), requests.insert("second"))
    #expect(requests.ids { $0 == "first" } == [first] && requests.ids { $0 == "second" } == [second])
    #expect(requests.remove(first) == "first" && requests.remove(first) == nil)
    let third = requests.insert("third")
    #expect(requests.remove(first) == nil && requests.ids { $0 == "third" } == [third])
    #expect(Set([first, second, third, requests.makeUntrackedID()]).count == 4)
    #expect(requests.ids { _ in true } == [third, second])
  }

  @Test("leave no memory behind when all of them have been taken out, and no number comes again")
  func rest() {
    var requests = OpenRequests<Int>()
    let old = requests.insert(1)
    requests.rest()
    #expect(!requests.isEmpty && requests.remove(old) == 1)
    requests.rest()
    #expect(requests.isEmpty && requests.remove(old) == nil)
    let new = requests.insert(2)
    #expect(new != old && requests.remove(old) == nil && requests.remove(new) == 2)
  }

  @Test("that somebody else keeps are not among them")
  func others() {
    var requests = OpenRequests<Int>()
    let other = requests.makeUntrackedID()
    #expect(requests.remove(other) == nil && requests.isEmpty)
  }
}

@Suite("Waiters")
struct WaitersTests {
  @Test("are called once, in order; one that waits again is called next time")
  func order() {
    let waiters = Waiters()
    var called: [Int] = []
    _ = waiters.add {
      called.append(1)
      _ = waiters.add { called.append(4) }
    }
    let cancelled = waiters.add { called.append(2) }
    _ = waiters.add { called.append(3) }
    cancelled.cancel()
    waiters.callAll()
    #expect(called == [1, 3])
    waiters.callAll()
    #expect(called == [1, 3, 4] && waiters.isEmpty)
  }

  @Test("may be cancelled in any order, and more than once")
  func cancelling() {
    let waiters = Waiters()
    var called: [Int] = []
    let tickets = (0..<10).map { number in waiters.add { called.append(number) } }
    for number in [9, 0, 0, 4, 5, 3, 1, 9, 8] { tickets[number].cancel() }
    waiters.callAll()
    #expect(called == [2, 6, 7])
    let last = waiters.add {}
    tickets[2].cancel()
    #expect(!waiters.isEmpty)
    last.cancel()
    #expect(waiters.isEmpty)
  }
}
