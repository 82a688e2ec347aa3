internal import Messages
internal import Model

/// A request's records by partition, and within each in their order. Valid for as long as their entries are.
struct SortedRecords {
  typealias Item = (partition: Int32, entry: RecordList.Entry)

  private var items: [Item]

  /// `keyless` is the partition for records without a key.
  init(_ entries: RecordList.Entries, of topic: ResolvedTopic, keyless: PartitionIndex) {
    items = entries.map { (topic.partition(forKey: $0.key, keyless: keyless).rawValue, $0) }
    // A radix sort. Comparing, or hashing into a dictionary, would take longer than writing the records.
    var shift: Int32 = 0
    while (topic.partitionCount - 1) >> shift > 0 {
      sort { Int(UInt8(truncatingIfNeeded: $0 >> shift)) }
      shift += 8
    }
  }

  /// Sorts by one byte of the partitions' numbers, and keeps the order where that is equal.
  private mutating func sort(by byte: (Int32) -> Int) {
    var starts = [Int](repeating: 0, count: 257)
    for item in items { starts[byte(item.partition) + 1] += 1 }
    for index in 1..<starts.count { starts[index] += starts[index - 1] }
    items = Array(unsafeUninitializedCapacity: items.count) { sorted, count in
      for item in items {
        sorted.initializeElement(at: starts[byte(item.partition)], to: item)
        starts[byte(item.partition)] += 1
      }
      count = items.count
    }
  }

  /// Calls `body` for each partition that has records, in ascending order.
  func forEachPartition(
    _ body: (PartitionIndex, LazyMapSequence<ArraySlice<Item>, RecordList.Entry>) throws(Refusal) -> Void
  ) throws(Refusal) {
    var rest = items[...]
    while let partition = rest.first?.partition {
      let run = rest.prefix { $0.partition == partition }
      try body(PartitionIndex(partition), run.lazy.map { $0.entry })
      rest = rest[run.endIndex...]
    }
  }
}
