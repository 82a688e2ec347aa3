import Model
import Testing

@Suite("A handful")
struct HandfulTests {
  @Test("has what was put into it, in its order")
  func elements() {
    var handful = Handful<Int>.none
    #expect(handful.isEmpty)
    for count in 1...4 {
      handful.append(count)
      #expect(Array(handful) == Array(1...count))
      #expect(Handful(Array(1...count)) == handful)
    }
    #expect(Array(Handful<Int>([])) == [])
  }
}
