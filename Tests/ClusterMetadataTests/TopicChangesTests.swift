import Model
import Testing

@testable import ClusterMetadata

@Suite("How the topics of two images differ")
struct TopicChangesTests {
  private let state = PartitionState(replicas: [], isr: [], leader: nil, leaderEpoch: .zero, epoch: .zero)

  private func id(_ number: UInt64) -> TopicID { TopicID(high: 1, low: number) }

  private func place(_ number: UInt64, _ index: Int32) -> TopicPartition {
    TopicPartition(topic: id(number), partition: PartitionIndex(index))
  }

  private func create(_ number: UInt64, as name: String, in image: inout MetadataImage) throws {
    image.apply(.topicCreated(id(number), try TopicName(name), overrides: [:]), at: .zero)
    for index: Int32 in [0, 1] { image.apply(.partitionCreated(place(number, index), state), at: .zero) }
  }

  private func crowded() throws -> MetadataImage {
    var image = MetadataImage()
    for number in UInt64(100)..<400 { try create(number, as: "t\(number)", in: &image) }
    return image
  }

  @Test("equal topics are no change, whether the images share them or not")
  func unchanged() throws {
    let image = try crowded()
    for other in [image, try crowded()] {
      let changes = image.topicChanges(since: other)
      #expect(changes.changed.isEmpty && changes.deleted.isEmpty && changes.lostPartitions.isEmpty)
    }
    #expect(image.topicChanges(since: MetadataImage()).changed == image.topics(limit: .max))
  }

  @Test("new, altered and deleted topics come in the order of their names, also if a name is taken again")
  func changed() throws {
    let before = try crowded()
    var image = before
    let led = PartitionState(replicas: [], isr: [], leader: BrokerID(1), leaderEpoch: .zero, epoch: .zero)
    image.apply(.partitionChanged(place(300, 1), led), at: .zero)
    image.apply(.topicConfigurationChanged(id(101), overrides: ["retention.ms": "1"]), at: .zero)
    for number: UInt64 in [200, 150] { image.apply(.topicDeleted(id(number)), at: .zero) }
    try create(7, as: "t200", in: &image)
    let changes = image.topicChanges(since: before)
    #expect(changes.changed == [101, 7, 300].map { image.topic(id($0)) })
    #expect(changes.deleted == [150, 200].map { before.topic(id($0)) })
    #expect(changes.lostPartitions.sorted() == [place(150, 0), place(150, 1), place(200, 0), place(200, 1)])
  }

  @Test("of a wide topic, exactly the partitions that differ or are new count as changed")
  func changedPartitions() throws {
    var image = MetadataImage()
    try create(1, as: "wide", in: &image)
    for index in Int32(2)..<383 { image.apply(.partitionCreated(place(1, index), state), at: .zero) }
    let before = try #require(image.topic(id(1)))
    let led = PartitionState(replicas: [], isr: [], leader: BrokerID(1), leaderEpoch: .zero, epoch: .zero)
    for index: Int32 in [127, 0, 128] { image.apply(.partitionChanged(place(1, index), led), at: .zero) }
    image.apply(.partitionChanged(place(1, 300), state), at: .zero)
    for index: Int32 in [383, 384] { image.apply(.partitionCreated(place(1, index), state), at: .zero) }
    let after = try #require(image.topic(id(1)))
    #expect(after.changedPartitions(since: before).map(\.place) == [0, 127, 128, 383, 384].map { place(1, $0) })
    #expect(before.changedPartitions(since: after).map(\.place) == [0, 127, 128].map { place(1, $0) })
    #expect(after.partitions.count == 385 && after.partitions.count { $0 == led } == 3)
    #expect(before.partitions.allSatisfy { $0 == state })
  }

  @Test("a change to one partition copies only its chunk")
  func sharedChunks() {
    var before = PartitionTable()
    for _ in 0..<300 { before.append(state) }
    var after = before
    after[130] = PartitionState(replicas: [], isr: [], leader: BrokerID(1), leaderEpoch: .zero, epoch: .zero)
    let areShared = zip(before.chunks, after.chunks).map { old, new in
      old.withUnsafeBytes { old in new.withUnsafeBytes { $0.baseAddress == old.baseAddress } }
    }
    #expect(areShared == [true, false, true])
  }

  @Test("a backup lacks the partitions that were added since")
  func restored() throws {
    let backup = try crowded()
    var image = backup
    image.apply(.partitionCreated(place(123, 2), state), at: .zero)
    #expect(image.topicChanges(since: backup).lostPartitions.isEmpty)
    #expect(backup.topicChanges(since: image).lostPartitions == [place(123, 2)])
  }
}
