import ClusterMetadata
import Messages
import Model
import Testing

@testable import Node

@Suite("What a watcher of topics is told")
struct TopicWatchTests {
  private var image = MetadataImage()
  private var watch = TopicWatch(request: .init(), listener: "")

  private mutating func apply(_ record: MetadataRecord) { image.apply(record, at: image.endOffset) }

  private mutating func create(_ number: UInt64, partitions: Int32, on broker: Int32) throws {
    let id = UUID128(high: 1, low: number)
    apply(.topicCreated(id, try TopicName("topic-\(number)"), overrides: [:]))
    let state = PartitionState(
      replicas: [ReplicaPlace(broker: BrokerID(broker), folder: nil)], isr: [], leader: nil, leaderEpoch: .zero,
      epoch: PartitionEpoch(0))
    for index in 0..<partitions {
      apply(.partitionCreated(TopicPartition(topic: id, partition: PartitionIndex(index)), state))
    }
  }

  @Test("large topics are divided among messages, and the last one completes the picture")
  mutating func large() throws {
    for number: UInt64 in 0..<3 { try create(number, partitions: 8000, on: 1) }
    let answers = watch.news(in: image, isOutOfTouch: false, isFirst: true)
    #expect(answers.map(\.topics.count) == [2, 1])
    #expect(answers.map(\.complete) == [false, true])
  }

  @Test("only topics that have come or gone since the last answer are news")
  mutating func changes() throws {
    for number: UInt64 in 1...3 { try create(number, partitions: 1, on: 1) }
    _ = watch.news(in: image, isOutOfTouch: false, isFirst: true)
    for number: UInt64 in 4...5 { try create(number, partitions: 1, on: 1) }
    for number: UInt64 in [2, 5] { apply(.topicDeleted(UUID128(high: 1, low: number))) }
    let answers = watch.news(in: image, isOutOfTouch: false, isFirst: false)
    #expect(answers.flatMap(\.topics).map(\.topic) == ["topic-4"])
    #expect(answers.flatMap(\.deletedTopics).map(\.topic) == ["topic-2"])
    #expect(watch.news(in: image, isOutOfTouch: false, isFirst: false).isEmpty)
  }

  @Test("a named topic is told once when it is missing, comes, is replaced and goes")
  mutating func named() throws {
    let (first, second) = (UUID128(high: 1, low: 1), UUID128(high: 2, low: 1))
    watch = TopicWatch(request: .init(topics: [.init(topic: "topic-1"), .init(topicID: first.bytes)]), listener: "")
    func news(isFirst: Bool = false) -> [[[UInt8]]] {
      let answers = watch.news(in: image, isOutOfTouch: false, isFirst: isFirst)
      let topics = answers.flatMap(\.topics)
      let (found, missing) = (topics.filter { $0.error == nil }, topics.filter { $0.error != nil })
      return [found.map(\.topicID), missing.map(\.topicID), answers.flatMap(\.deletedTopics).map(\.topicID)]
    }
    #expect(news(isFirst: true) == [[], [[], first.bytes], []])
    try create(2, partitions: 1, on: 1)
    #expect(news() == [[], [], []])
    try create(1, partitions: 1, on: 1)
    #expect(news() == [[first.bytes], [], []])
    apply(.topicDeleted(first))
    apply(.topicCreated(second, try TopicName("topic-1"), overrides: [:]))
    #expect(news() == [[second.bytes], [first.bytes], [first.bytes]])
    apply(.topicDeleted(second))
    #expect(news() == [[], [[]], [second.bytes]])
    #expect(news() == [[], [], []])
  }

  @Test("a replica that goes offline or comes back is news, even if its partition has not changed")
  mutating func offline() throws {
    let registration = BrokerRegistration(
      id: BrokerID(1), epoch: BrokerEpoch(1), incarnation: UUID128(high: 2, low: 2), listeners: [], rack: nil,
      folders: [],
      version: "")
    apply(.brokerRegistered(registration))
    try create(1, partitions: 1, on: 1)
    try create(2, partitions: 1, on: 2)
    _ = watch.news(in: image, isOutOfTouch: false, isFirst: true)
    for (availability, offline) in [(BrokerAvailability.active, []), (.fenced, [Int32(1)])] {
      apply(.brokerAvailabilityChanged(BrokerID(1), availability))
      let topics = watch.news(in: image, isOutOfTouch: false, isFirst: false).flatMap(\.topics)
      #expect(topics.map(\.topic) == ["topic-1"])
      #expect(topics.first?.partitions.first?.offlineReplicas == offline)
    }
  }
}
