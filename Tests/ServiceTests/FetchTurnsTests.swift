import Testing

@testable import BrokerService

@Suite("The order in which the partitions of a Fetch read")
struct FetchTurnsTests {
  /// Makes partitions ready, and returns those that get to answer.
  private func read(_ turns: inout FetchTurns, ready: Int...) -> [Int] {
    for partition in ready { turns.isReady(partition) }
    var read: [Int] = []
    while let next = turns.next() {
      turns.settle(next)
      read.append(next)
    }
    return read
  }

  @Test("first answers come in the order of the request, later ones as they are ready")
  func order() {
    var turns = FetchTurns([0, 1, 2])
    #expect(read(&turns, ready: 2, 0) == [0])
    #expect(read(&turns, ready: 0, 1) == [1, 2, 0])
    #expect(read(&turns, ready: 2, 1) == [2, 1])
  }

  @Test("those of one other broker follow each other")
  func gathered() {
    var turns = FetchTurns([0, 1, 2, 3, 4, 5])
    turns.gather { ["b", nil, "c"][$0 % 3] }
    #expect(read(&turns, ready: 5, 4, 3, 2, 1, 0) == [0, 3, 1, 2, 5, 4])
  }

  @Test("one that has failed or is slow holds up no others")
  func slow() {
    var turns = FetchTurns([0, 1, 2, 3])
    turns.settle(0)
    #expect(read(&turns, ready: 3, 1) == [1])
    turns.giveUpOrder()
    #expect(read(&turns) == [3] && turns.silent == [2])
    #expect(read(&turns, ready: 2) == [2])
  }
}
