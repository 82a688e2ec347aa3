import Model
import Testing

@Suite("A map by partition")
struct PartitionMapTests {
  /// Among these topics, many partitions have the same hash.
  @Test("it holds what a dictionary holds, whatever is done to both", arguments: [1, 3, 20, 400] as [Int32])
  func againstDictionary(partitions: Int32) {
    var random = Seeded(UInt64(partitions))
    var (map, expected) = (PartitionMap<Int>(), [TopicPartition: Int]())
    for step in 0..<20_000 {
      let place = TopicPartition(
        topic: TopicID(high: .random(in: 0..<2, using: &random), low: .random(in: 0..<3, using: &random)),
        partition: PartitionIndex(.random(in: 0..<partitions, using: &random)))
      #expect(map[place] == expected[place])
      switch Int.random(in: 0..<1000, using: &random) {
      case 0:
        map.removeAll { $0.value.isMultiple(of: 3) }
        expected = expected.filter { !$0.value.isMultiple(of: 3) }
      case 1..<200: #expect(map.removeValue(forKey: place) == expected.removeValue(forKey: place))
      case 200..<400: (map[place], expected[place]) = (nil, nil)
      case 400..<600:
        map[place, default: 7] += 1
        expected[place, default: 7] += 1
      default: (map[place], expected[place]) = (step, step)
      }
    }
    #expect(Dictionary(uniqueKeysWithValues: zip(map.keys, map.values)) == expected)
    map.removeAll()
    #expect(map.isEmpty && expected.keys.allSatisfy { map[$0] == nil })
  }
}
