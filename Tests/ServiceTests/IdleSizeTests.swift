import ClusterMetadata
import Partition
import SegmentedLog
import Testing

/// An idle partition with three replicas takes up to 3.9 of its 4 KB (`make bench-idle`). That depends on the order of fields,
/// and on objects not reaching the allocator's next size.
@Test("what every replica holds has not grown")
func idleSizes() {
  #expect(MemoryLayout<SegmentedLog>.stride <= 496)
  #expect(MemoryLayout<Partition>.stride <= 320)
  #expect(MemoryLayout<ReplicaPlace>.stride <= 24)
}
