import Model
import Testing

@testable import ClusterMetadata

@Suite("The collections that versions of an image share")
struct SharedCollectionsTests {
  @Test("a list behaves like a sorted array while it grows and shrinks", arguments: [1, 2] as [UInt64])
  func sorted(seed: UInt64) {
    var random = Seeded(seed)
    var (list, array) = (SharedList<Int>(), [Int]())
    for step in 0..<4000 {
      let number = Int.random(in: 0..<1000, using: &random)
      let index = array.partitioningIndex { $0 >= number }
      if Int.random(in: 0..<10, using: &random) < (step < 1500 ? 9 : 1) {
        list.insert(number) { $0 >= number }
        array.insert(number, at: index)
      } else {
        #expect(list.remove { $0 >= number } == (index < array.count ? array.remove(at: index) : nil))
      }
      guard step % 50 == 0 else { continue }
      #expect(Array(list) == array && list.count == array.count)
      #expect(Array(list.suffix { $0 >= number }) == array.filter { $0 >= number })
    }
  }

  @Test("lists with the same elements are equal, in whatever order these came")
  func equality() {
    var (upwards, downwards) = (SharedList<Int>(), SharedList<Int>())
    for number in 0..<600 { upwards.append(number) }
    for number in (0..<600).reversed() { downwards.insert(number) { _ in true } }
    #expect(upwards == downwards && upwards.hashValue == downwards.hashValue)
    #expect(upwards.popFirst() == 0)
    #expect(upwards != downwards)
  }

  @Test("a change of a dictionary leaves its copies alone, and touches one bucket")
  func buckets() {
    var names = SharedDictionary<String, Int>()
    for number in 0..<1000 { names["t\(number)"] = number }
    let before = names
    names["t7"] = nil
    #expect(before["t7"] == 7 && names["t7"] == nil && names["t8"] == 8)
    #expect(zip(before.buckets, names.buckets).count { $0 != $1 } == 1)
  }
}
