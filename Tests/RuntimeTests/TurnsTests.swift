import Runtime
import Testing

@Suite("Jobs that take turns")
struct TurnsTests {
  @Test("only so many run at once, and the others follow in order")
  func order() {
    let turns = Turns(atOnce: 2)
    var (begun, ends): ([Int], [() -> Void]) = ([], [])
    for number in 0..<4 {
      turns.add { done in
        begun.append(number)
        ends.append(done)
      }
    }
    #expect(begun == [0, 1])
    ends[1]()
    #expect(begun == [0, 1, 2])
    ends[0]()
    #expect(begun == [0, 1, 2, 3])
  }

  @Test("jobs that are no longer wanted do not pile up behind a slow one, and the others keep their order")
  func unwanted() {
    let turns = Turns(atOnce: 1)
    var (end, begun, dropped, latest): ((() -> Void)?, [Int], [Int], Int) = (nil, [], [], 0)
    turns.add { end = $0 }
    for number in 0..<10_000 {
      latest = number
      turns.add(if: { number.isMultiple(of: 100) || number == latest }) { done in
        begun.append(number)
        done()
      } otherwise: {
        dropped.append(number)
      }
    }
    #expect(10_000 - dropped.count <= 202 && begun.isEmpty)
    latest = 0
    end?()
    #expect(begun == Array(stride(from: 0, to: 10_000, by: 100)))
    #expect((begun + dropped).sorted() == Array(0..<10_000))
  }

  @Test("a job that has ended holds no memory while others still wait")
  func release() {
    final class Request {}
    let turns = Turns(atOnce: 1)
    var ends: [() -> Void] = []
    weak var second: Request?
    for number in 0..<10 {
      let request = Request()
      if number == 1 { second = request }
      turns.add { done in withExtendedLifetime(request) { ends.append(done) } }
    }
    #expect(second != nil)
    ends[0]()
    ends[1]()
    #expect(second == nil)
  }

  @Test("a long row of jobs that end at once does not overflow the stack")
  func longRow() {
    let turns = Turns(atOnce: 1)
    var (first, count) = ({}, 0)
    turns.add { first = $0 }
    for _ in 0..<200_000 {
      turns.add { done in
        count += 1
        done()
      }
    }
    first()
    #expect(count == 200_000)
  }
}
