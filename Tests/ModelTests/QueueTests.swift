import Model
import Testing

@Suite("A queue")
struct QueueTests {
  @Test("it behaves like an array, also after it has moved its elements")
  func order() {
    var (queue, array) = (Queue<Int>(), [Int]())
    for number in 0..<3000 {
      if number % 7 == 0 {
        queue.prepend(number)
        array.insert(number, at: 0)
      } else {
        queue.append(number)
        array.append(number)
      }
      // It grows for a while, and then runs empty.
      for _ in 0..<(number < 1000 ? number % 2 : 2) {
        #expect(queue.popFirst() == (array.isEmpty ? nil : array.removeFirst()))
      }
      #expect(queue.count == array.count && queue.first == array.first)
    }
    #expect(queue.isEmpty)
  }
}
