import Model
import Testing

@Suite("A small array")
struct SmallArrayTests {
  @Test("has what was put into it, in its order")
  func elements() {
    var array = SmallArray<Int>.none
    #expect(array.isEmpty)
    for count in 1...4 {
      array.append(count)
      #expect(Array(array) == Array(1...count))
      #expect(SmallArray(Array(1...count)) == array)
    }
    #expect(Array(SmallArray<Int>([])) == [])
  }
}
