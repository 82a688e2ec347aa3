import Model
import NewswireClient
import Synchronization
import Testing

import struct NewswireClient.TopicPartition

@Suite("A consumer and a cluster", .timeLimit(.minutes(5)))
struct ConsumerTests {
  /// Creates a cluster with `count` records in topic "t", and a client.
  private func filled(
    _ count: Int, partitions: Int = 1, brokers: Int32 = 1, compression: ProducerOptions.Compression = .none
  ) async throws -> (FakeCluster, NewswireClient) {
    let cluster = try await FakeCluster(brokers: brokers)
    cluster.create("t", partitions: partitions)
    let client = try cluster.client()
    var options = ProducerOptions()
    options.batchBytes = 1024
    options.compression = compression
    let producer = client.producer(options)
    for number in 0..<count {
      try await producer.enqueue(
        ProducerRecord(
          topic: "t", partition: Int32(number % partitions), key: number % 3 == 0 ? nil : "k\(number)",
          value: "value \(number)", headers: number % 5 == 0 ? [Header("h", "x"), Header("n", nil)] : [],
          timestamp: Int64(1000 + number)))
    }
    try await producer.close()
    return (cluster, client)
  }

  @Test("what was produced is what is consumed", arguments: ProducerOptions.Compression.allCases)
  func roundTrip(compression: ProducerOptions.Compression) async throws {
    let (cluster, client) = try await filled(500, compression: compression)
    var number = 0
    for try await record in client.consumer().records("t", untilEnd: true) {
      #expect(record.offset == Int64(number))
      #expect(record.timestamp == Int64(1000 + number))
      #expect(record.text == "value \(number)")
      #expect(record.keyText == (number % 3 == 0 ? nil : "k\(number)"))
      #expect(record.headers == (number % 5 == 0 ? [Header("h", "x"), Header("n", nil)] : []))
      number += 1
    }
    #expect(number == 500)
    await client.close()
    await cluster.stop()
  }

  /// Byte 70 is in a record; byte 7 in the offset, which the batch's checksum does not cover.
  @Test("a batch that arrives damaged is asked for again, and the broker is to verify it", arguments: [70, 7])
  func damaged(byte: Int) async throws {
    let (cluster, client) = try await filled(100)
    cluster.state.withLock { $0.flippedBytes = [byte] }
    var seen: [String] = []
    for try await record in client.consumer().records("t", untilEnd: true) {
      seen.append("\(record.offset): \(record.text ?? "")")
    }
    #expect(seen == (0..<100).map { "\($0): value \($0)" })
    #expect(cluster.state.withLock { $0.consumeChecked } == 1)
    await client.close()
    await cluster.stop()
  }

  @Test("partitions that a topic gets while it is read are read as well, from their beginning")
  func newPartitions() async throws {
    let (cluster, client) = try await filled(1)
    var seen: [Int32] = []
    for try await record in client.consumer().records("t") {
      seen.append(record.partition)
      if seen.count == 3 { break }
      cluster.grow("t")
      let producer = client.producer()
      let next = Int32(seen.count)
      while true {
        do {
          try await producer.send(ProducerRecord(topic: "t", partition: next, value: "more"))
          break
        } catch let error as NewswireError where error.reason == .partitionOutOfRange {
          try await Task.sleep(for: .milliseconds(10))
        }
      }
    }
    #expect(seen == [0, 1, 2])
    await client.close()
    await cluster.stop()
  }

  @Test("an offset in the middle of a batch, a time, the end")
  func positions() async throws {
    let (cluster, client) = try await filled(300)
    let consumer = client.consumer()
    func offsets(_ position: StartPosition) async throws -> [Int64] {
      try await consumer.records("t", from: position, untilEnd: true).reduce(into: []) { $0.append($1.offset) }
    }
    #expect(try await offsets(.offset(123)) == Array(123..<300))
    #expect(try await offsets(.timestamp(1250)) == Array(250..<300))
    #expect(try await offsets(.end) == [])
    #expect(try await offsets(.offset(300)) == [])
    await client.close()
    await cluster.stop()
  }

  @Test("batches lend what the records copy")
  func batches() async throws {
    let (cluster, client) = try await filled(300, compression: .lz4)
    var lent: [String] = []
    var copied: [String?] = []
    for try await batch in client.consumer().batches("t", from: .offset(7), untilEnd: true) {
      try batch.forEachRecord { lent.append(String(decoding: $0.value!, as: UTF8.self)) }
      copied += try batch.records.map(\.text)
    }
    #expect(lent == (7..<300).map { "value \($0)" })
    #expect(copied == lent)
    await client.close()
    await cluster.stop()
  }

  @Test("what comes later arrives while one waits, from all partitions in their order")
  func live() async throws {
    let (cluster, client) = try await filled(0, partitions: 3)
    let producer = client.producer()
    let reading = Task {
      var values: [Int32: [String]] = [:]
      var count = 0
      for try await record in client.consumer().records("t") {
        values[record.partition, default: []].append(record.text!)
        count += 1
        if count == 90 { break }
      }
      return values
    }
    for number in 0..<90 {
      try await producer.send(ProducerRecord(topic: "t", partition: Int32(number % 3), value: "v\(number)"))
    }
    let values = try await reading.value
    for partition in 0..<3 {
      #expect(values[Int32(partition)] == (0..<90).filter { $0 % 3 == partition }.map { "v\($0)" })
    }
    await client.close()
    await cluster.stop()
  }

  @Test("a new leader is followed, nothing is missing and nothing comes twice")
  func leaderChange() async throws {
    let (cluster, client) = try await filled(200, partitions: 2, brokers: 2)
    var offsets: [Int32: [Int64]] = [:]
    var count = 0
    for try await record in client.consumer().records("t") {
      offsets[record.partition, default: []].append(record.offset)
      count += 1
      if count == 50 {
        cluster.lead("t", 0, by: 2)
        let producer = client.producer()
        for number in 0..<100 {
          try await producer.enqueue(ProducerRecord(topic: "t", partition: Int32(number % 2), value: "later"))
        }
        try await producer.close()
      }
      if count == 300 { break }
    }
    #expect(offsets == [0: Array(0..<150), 1: Array(0..<150)])
    await client.close()
    await cluster.stop()
  }

  @Test("a broker that goes away and comes back is read again where it was")
  func restart() async throws {
    let (cluster, client) = try await filled(100)
    var offsets: [Int64] = []
    for try await record in client.consumer().records("t") {
      offsets.append(record.offset)
      if offsets.count == 100 {
        await cluster.stop(1)
        try await cluster.start(1)
        let producer = client.producer()
        for _ in 0..<20 { try await producer.enqueue(ProducerRecord(topic: "t", value: "later")) }
        try await producer.close()
      }
      if offsets.count == 120 { break }
    }
    #expect(offsets == Array(0..<120))
    await client.close()
    await cluster.stop()
  }

  @Test("an offset outside the log ends the reading, or is reset if so wished")
  func outOfRange() async throws {
    let (cluster, client) = try await filled(10)
    let error = await #expect(throws: NewswireError.self) {
      for try await _ in client.consumer().records("t", from: .offset(99), untilEnd: true) {}
    }
    #expect(error?.reason == .offsetOutOfRange)
    var options = ConsumerOptions()
    options.onOffsetOutOfRange = .earliest
    var count = 0
    for try await _ in client.consumer(options).records("t", from: .offset(99), untilEnd: true) { count += 1 }
    #expect(count == 10)
    await client.close()
    await cluster.stop()
  }

  @Test("a slow reader holds the broker back, and loses nothing")
  func backPressure() async throws {
    let (cluster, client) = try await filled(3000)
    var options = ConsumerOptions()
    options.bufferBytes = 4000
    var offsets: [Int64] = []
    for try await record in client.consumer(options).records("t", untilEnd: true) {
      offsets.append(record.offset)
      if offsets.count % 500 == 0 { try await Task.sleep(for: .milliseconds(20)) }
    }
    #expect(offsets == Array(0..<3000))
    await client.close()
    await cluster.stop()
  }

  @Test("a topic or partition that does not exist is told")
  func unknown() async throws {
    let (cluster, client) = try await filled(1)
    let topic = await #expect(throws: NewswireError.self) {
      for try await _ in client.consumer().records("nowhere") {}
    }
    #expect(topic?.reason == .unknownTopic)
    let partition = await #expect(throws: NewswireError.self) {
      for try await _ in client.consumer().records([TopicPartition("t", 4): .beginning]) {}
    }
    #expect(partition?.reason == .partitionOutOfRange)
    await client.close()
    await cluster.stop()
  }

  @Test("a reader whose client is closed asks for nothing any more")
  func clientCloses() async throws {
    let (cluster, client) = try await filled(1)
    var iterator = client.consumer().records("t", from: .beginning).makeAsyncIterator()
    #expect(try await iterator.next() != nil)
    await client.close()
    let opened = cluster.state.withLock { $0.consumeOpened }
    await cluster.stop()
    try await cluster.start(1)
    try await Task.sleep(for: .milliseconds(500))
    #expect(cluster.state.withLock { $0.consumeOpened } == opened)
    let error = await #expect(throws: NewswireError.self) { while try await iterator.next() != nil {} }
    #expect(error?.reason == .closed)
    await cluster.stop()
  }

  @Test("reading can be tried again after a first failure, and ends when the client is closed")
  func triesAgain() async throws {
    let cluster = try await FakeCluster()
    let client = try cluster.client { $0.unknownTopicPatience = .milliseconds(50) }
    var batches = client.consumer().batches("t").makeAsyncIterator()
    await #expect(throws: NewswireError.self) { try await batches.next() }
    cluster.create("t", partitions: 1)
    try await client.producer().send(ProducerRecord(topic: "t", value: "here"))
    #expect(try await batches.next() != nil)
    let later = client.consumer().batches("t")
    let member = client.groupConsumer(group: "g", topics: ["t"]).batches
    await client.close()
    for closed in [later, member] {
      var batches = closed.makeAsyncIterator()
      for _ in 0..<2 { await #expect(throws: NewswireError.self) { try await batches.next() } }
    }
    await cluster.stop()
  }

  @Test("a task that is cancelled stops reading")
  func cancellation() async throws {
    let (cluster, client) = try await filled(1)
    let reading = Task { for try await _ in client.consumer().records("t") {} }
    try await Task.sleep(for: .milliseconds(50))
    reading.cancel()
    await #expect(throws: CancellationError.self) { try await reading.value }
    await client.close()
    await cluster.stop()
  }

  @Test("offsets are listed and topics made")
  func admin() async throws {
    let (cluster, client) = try await filled(25, partitions: 2, brokers: 2)
    cluster.lead("t", 1, by: 2)
    #expect(
      try await client.admin.listOffsets(topic: "t", .latest).mapValues(\.offset)
        == [TopicPartition("t", 0): 13, TopicPartition("t", 1): 12])
    #expect(try await client.admin.createTopic("u", partitions: 4).partitions == 4)
    let error = await #expect(throws: NewswireError.self) { try await client.admin.createTopic("u") }
    #expect(error?.reason == .topicAlreadyExists)
    #expect(try await client.admin.listTopics().map(\.name) == ["t", "u"])
    #expect(try await client.admin.describeTopics(["u"])[0].partitions.count == 4)
    #expect(try await client.admin.describeTopics([]).isEmpty)
    #expect(try await client.admin.brokers().map(\.id) == [1, 2])
    #expect(try await client.admin.describeCluster().activeCoordinatorID == 1)
    await client.close()
    await cluster.stop()
  }

  @Test("an offset of a partition that another leader was asked for is refused")
  func otherPartition() async throws {
    try await FakeCluster.with(brokers: 2, partitions: 2) { cluster, client in
      cluster.lead("t", 1, by: 2)
      cluster.state.withLock { $0.listedPartition = 1 }
      let error = await #expect(throws: NewswireError.self) { try await client.admin.listOffsets(topic: "t", .latest) }
      #expect(error?.reason == .internal)
    }
  }

  @Test("a partition that does not exist is not waited for")
  func missingPartition() async throws {
    let (cluster, client) = try await filled(1)
    let wanted = [TopicPartition("t", 1): OffsetQuery.latest]
    let error = await #expect(throws: NewswireError.self) { try await client.admin.listOffsets(wanted) }
    #expect(error?.reason == .partitionOutOfRange)
    cluster.grow("t")
    #expect(try await client.admin.listOffsets(wanted).values.map(\.offset) == [0])
    await client.close()
    await cluster.stop()
  }

  @Test("nor is one whose topic is deleted while it has no leader")
  func deletedPartition() async throws {
    let (cluster, client) = try await filled(1)
    cluster.lead("t", 0, by: nil)
    let listing = Task { try await client.admin.listOffsets(topic: "t", .latest) }
    try await Task.sleep(for: .milliseconds(200))
    cluster.state.withLock { $0.topics["t"] = nil }
    let error = await #expect(throws: NewswireError.self) { try await listing.value }
    #expect(error?.reason == .unknownTopic)
    await client.close()
    await cluster.stop()
  }

  @Test("a whole topic is read to its end, although the client has known an earlier one with fewer partitions")
  func replacedByLarger() async throws {
    let (cluster, client) = try await filled(1)
    cluster.create("t", partitions: 3)
    let other = try cluster.client()
    try await other.producer().send(ProducerRecord(topic: "t", partition: 2, value: [1]))
    await other.close()
    var partitions: [Int32] = []
    for try await record in client.consumer().records("t", untilEnd: true) { partitions.append(record.partition) }
    #expect(partitions == [2])
    await client.close()
    await cluster.stop()
  }

  @Test("a node that is behind does not end the reading of a topic that it has not heard of")
  func cutOffInformant() async throws {
    let (cluster, client) = try await filled(1, brokers: 3)
    cluster.state.withLock { $0.cutOff = [2] }
    var records = client.consumer().records("t").makeAsyncIterator()
    #expect(try await records.next()?.offset == 0)
    await cluster.stop(1)
    // Longer than a topic may be unknown.
    try await Task.sleep(for: .seconds(2))
    cluster.lead("t", 0, by: 3)
    try await client.producer().send(ProducerRecord(topic: "t", value: "later"))
    #expect(try await records.next()?.offset == 1)
    await client.close()
    await cluster.stop()
  }

  @Test("a client whose watch finds no room watches all topics, and so hears of new partitions")
  func refusedWatch() async throws {
    let (cluster, client) = try await filled(1)
    cluster.state.withLock { $0.refusesNamedWatches = true }
    let reader = try cluster.client()
    var records = reader.consumer().records("t").makeAsyncIterator()
    #expect(try await records.next()?.offset == 0)
    cluster.grow("t")
    let writer = try cluster.client()
    try await writer.producer().send(ProducerRecord(topic: "t", partition: 1, value: "later"))
    #expect(try await records.next()?.partition == 1)
    for each in [client, reader, writer] { await each.close() }
    await cluster.stop()
  }

  @Test("once its watch finds room again, a client no longer trusts what it has heard of other topics")
  func narrowedWatch() async throws {
    try await FakeCluster.with { cluster, client in
      cluster.create("other", partitions: 1)
      cluster.state.withLock { $0.refusesNamedWatches = true }
      try await client.producer().send(ProducerRecord(topic: "t", value: "first"))
      try await cluster.wait { $0.watched == [] }
      cluster.state.withLock { $0.refusesNamedWatches = false }
      await cluster.stop(1, grace: .milliseconds(200))
      try await cluster.start(1)
      try await cluster.wait { $0.watched == ["t"] }
      cluster.grow("other")
      let producer = client.producer()
      // This key belongs to the second of two partitions.
      #expect(try await producer.send(ProducerRecord(topic: "other", key: "d", value: "later")).partition == 1)
    }
  }

  @Test("a client that only administers finds a node at its new address")
  func movedNode() async throws {
    let cluster = try await FakeCluster(brokers: 2)
    let client = try cluster.client { $0.requestTimeout = .seconds(10) }
    // It still answers, but is not listed as a coordinator.
    cluster.state.withLock { $0.addresses[2] = nil }
    try await client.admin.createTopic("a")
    await cluster.stop(1)
    cluster.state.withLock { $0.addresses[1] = nil }
    try await cluster.start(1)
    try await client.admin.createTopic("b")
    await client.close()
    await cluster.stop()
  }

  @Test("a shift of offsets whose answer is lost is not repeated")
  func shift() async throws {
    let (cluster, client) = try await filled(1)
    let error = await #expect(throws: NewswireError.self) {
      try await client.admin.resetOffsets(group: "g", to: .shift(-5))
    }
    #expect(error?.reason == .outcomeUnknown)
    #expect(cluster.state.withLock { $0.resetCalls } == 1)
    await client.close()
    await cluster.stop()
  }

  @Test("a group that is gone after a lost answer has been deleted, and is unknown otherwise")
  func deletedGroup() async throws {
    try await FakeCluster.with { _, client in
      try await client.admin.deleteGroup("g")
      let error = await #expect(throws: NewswireError.self) { try await client.admin.deleteGroup("g") }
      #expect(error?.reason == .unknownGroup)
    }
  }

  @Test("a deletion of everything names its offset, which is safe to repeat, and goes around an unreachable leader")
  func deletion() async throws {
    let (cluster, client) = try await filled(20, brokers: 2)
    await cluster.stop(1)
    #expect(try await client.admin.deleteRecords([TopicPartition("t", 0): .everything]) == [TopicPartition("t", 0): 20])
    await client.close()
    await cluster.stop()
  }
}
