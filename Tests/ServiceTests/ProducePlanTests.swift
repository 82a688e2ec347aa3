import Bytes
import ClusterMetadata
import Compression
import Messages
import Model
import RecordBatch
import Testing

@testable import BrokerService

@Suite("Dividing plain records among partitions")
struct ProducePlanTests {
  private typealias API = NewswireV1

  private let records = (0..<3000).map { number in
    API.Record(
      timestampMs: 1 + Int64(number), key: number % 7 == 0 ? nil : Array("\(number % 900)".utf8),
      value: Array(repeating: UInt8(number % 251), count: number % 90),
      headers: (0..<number % 3).map { API.Header(key: "ä\($0)", value: $0 == 0 ? nil : [1]) })
  }

  private func topic(partitionCount: Int32, _ overrides: [String: String]) throws -> ResolvedTopic {
    var image = MetadataImage()
    let (id, broker) = (UUID128(high: 1, low: 2), BrokerID(1))
    image.apply(.topicCreated(id, try TopicName("t"), overrides: overrides), at: .zero)
    let state = PartitionState(
      replicas: [ReplicaPlace(broker: broker, folder: id)], isr: [broker], eligibleLeaders: [], leader: broker,
      leaderEpoch: .zero, epoch: PartitionEpoch(0))
    for number in 0..<partitionCount {
      let place = TopicPartition(topic: id, partition: PartitionIndex(number))
      image.apply(.partitionCreated(place, state), at: .zero + Int64(number + 1))
    }
    return ResolvedTopic(try #require(image.topic(id)))
  }

  private func read(_ write: PartitionWrite) throws -> [NewswireV1.Record] {
    var found: [API.Record] = []
    for bytes in write.batches {
      try bytes.withUnsafeBytes { bytes in
        let batch = try RecordBatchView(bytes)
        try batch.validateChecksum()
        try batch.forEachRecord(decompressor: decompressRecords) {
          found.append(API.Record($0, of: batch.header, in: $1))
        }
      }
    }
    return found
  }

  @Test(
    "each record is in its key's partition, in order and as it was given", arguments: [2, 256, 257, 1000],
    ["producer", "zstd"])
  func divided(partitionCount: Int32, codec: String) throws {
    let topic = try topic(partitionCount: partitionCount, ["compression.type": codec, "max.message.bytes": "2000"])
    let keyless = PartitionIndex(partitionCount - 1)
    var writes: [PartitionWrite] = []
    try ProducePlan.add(
      API.ProduceRequest(records: RecordList(records)), to: &writes, topic: topic, now: Timestamp(5), keyless: keyless,
      memory: ChunkAllocator())

    let expected = Dictionary(grouping: records.indices) { index in
      records[index].key.map { partition(forKey: $0, partitionCount: partitionCount) } ?? keyless
    }
    #expect(writes.map(\.partition) == expected.keys.sorted())
    #expect(writes.contains { $0.batches.count > 1 })
    for write in writes {
      let indexes = try #require(expected[write.partition])
      #expect(write.recordIndexes.map(Int.init) == indexes && write.recordCount == indexes.count)
      #expect(try read(write) == indexes.map { records[$0] })
    }
  }
}
