import Model
import NewswireClient
import Synchronization
import Testing

import struct NewswireClient.TopicPartition

@Suite("Members of a group and a cluster", .timeLimit(.minutes(5)))
struct GroupConsumerTests {
  /// The records that members have read, in order.
  private final class Ledger: Sendable {
    private let read = Mutex<[(member: Int, partition: Int32, offset: Int64)]>([])

    func note(_ member: Int, _ record: ConsumedRecord) {
      read.withLock { $0.append((member, record.partition, record.offset)) }
    }

    var count: Int { read.withLock { $0.count } }
    func count(of member: Int) -> Int { read.withLock { $0.count { $0.member == member } } }
    func offsets(_ partition: Int32) -> [Int64] {
      read.withLock { $0.filter { $0.partition == partition }.map(\.offset) }
    }
  }

  private func wait(_ condition: () async throws -> Bool) async throws {
    let end = ContinuousClock.now + .seconds(60)
    while try await !condition() {
      try #require(ContinuousClock.now < end, "it did not happen within a minute")
      try await Task.sleep(for: .milliseconds(2))
    }
  }

  private func fill(_ client: NewswireClient, _ range: Range<Int>, partitions: Int) async throws {
    let producer = client.producer()
    for number in range {
      try await producer.enqueue(
        ProducerRecord(topic: "t", partition: Int32(number % partitions), value: "v\(number)"))
    }
    try await producer.close()
  }

  private func read(_ consumer: GroupConsumer, as member: Int, into ledger: Ledger) -> Task<Void, any Error> {
    Task { for try await record in consumer.records { ledger.note(member, record) } }
  }

  @Test("one member reads everything, and after it another one goes on where it was")
  func resumes() async throws {
    try await FakeCluster.with(partitions: 2) { cluster, client in
      try await fill(client, 0..<100, partitions: 2)
      let ledger = Ledger()
      let first = client.groupConsumer(group: "g", topics: ["t"])
      let reading = read(first, as: 1, into: ledger)
      try await wait { ledger.count == 100 }
      try await first.close()
      try await reading.value
      let committed = cluster.state.withLock { $0.groups["g"]!.committed }
      #expect(committed == [TopicPartition("t", 0): 50, TopicPartition("t", 1): 50])

      try await fill(client, 100..<120, partitions: 2)
      let second = client.groupConsumer(group: "g", topics: ["t"])
      let again = read(second, as: 2, into: ledger)
      try await wait { ledger.count == 120 }
      try await second.close()
      try await again.value
      #expect(ledger.offsets(0) == Array(0..<60))
      #expect(ledger.offsets(1) == Array(0..<60))
    }
  }

  @Test("a second member takes over its share; nothing is read twice, no partition has two owners")
  func shares() async throws {
    try await FakeCluster.with(partitions: 4) { cluster, client in
      let ledger = Ledger()
      let events = Mutex<[String]>([])
      var options = GroupConsumerOptions()
      options.listener = RebalanceListener(
        onAssigned: { partitions in events.withLock { $0.append("+\(partitions.count)") } },
        onRevoked: { partitions in events.withLock { $0.append("-\(partitions.count)") } })
      try await fill(client, 0..<400, partitions: 4)
      let first = client.groupConsumer(group: "g", topics: ["t"], options)
      let one = read(first, as: 1, into: ledger)
      try await wait { ledger.count > 100 }
      let second = client.groupConsumer(group: "g", topics: ["t"])
      let two = read(second, as: 2, into: ledger)
      try await wait {
        let counts = try await (first.assignment.count, second.assignment.count)
        return counts == (2, 2)
      }
      try await fill(client, 400..<800, partitions: 4)
      try await wait { ledger.count >= 800 }
      try await first.close()
      try await wait { try await second.assignment.count == 4 }
      try await fill(client, 800..<900, partitions: 4)
      try await wait { ledger.count >= 900 }
      try await second.close()
      try await one.value
      try await two.value
      for partition in 0..<Int32(4) { #expect(ledger.offsets(partition) == Array(0..<225)) }
      #expect(ledger.count(of: 2) >= 300)
      #expect(cluster.state.withLock { $0.groups["g"]!.conflicts } == [])
      #expect(events.withLock { $0.prefix(2) } == ["+4", "-2"])
    }
  }

  @Test("a member that was thrown out gives everything up and joins again")
  func expelled() async throws {
    try await FakeCluster.with { cluster, client in
      try await fill(client, 0..<10, partitions: 1)
      let lost = Mutex(0)
      var options = GroupConsumerOptions()
      options.listener.onLost = { partitions in lost.withLock { $0 += partitions.count } }
      let ledger = Ledger()
      let member = client.groupConsumer(group: "g", topics: ["t"], options)
      let reading = read(member, as: 1, into: ledger)
      try await wait { ledger.count == 10 }
      try await member.commit([TopicPartition("t", 0): 10])
      cluster.expel(member.memberID, from: "g")
      try await wait { lost.withLock { $0 } == 1 }
      try await fill(client, 10..<20, partitions: 1)
      try await wait { ledger.count == 20 }
      #expect(ledger.offsets(0) == Array(0..<20))
      try await member.close()
      try await reading.value
    }
  }

  @Test("a record from before a member was thrown out cannot be committed when it is back")
  func outdatedRecord() async throws {
    try await FakeCluster.with { cluster, client in
      try await fill(client, 0..<1, partitions: 1)
      let assignments = Mutex(0)
      var options = GroupConsumerOptions()
      options.listener.onAssigned = { _ in assignments.withLock { $0 += 1 } }
      let member = client.groupConsumer(group: "g", topics: ["t"], options)
      let record = try #require(try await member.records.first { _ in true })
      cluster.expel(member.memberID, from: "g")
      try await wait { assignments.withLock { $0 } == 2 }
      let error = await #expect(throws: NewswireError.self) { try await member.commit(through: record) }
      #expect(error?.reason == .partitionNotAssigned)
      try await member.close()
    }
  }

  @Test("an offset of a deleted topic is not committed to its successor, if one answer tells of both")
  func replacedTopic() async throws {
    try await FakeCluster.with { cluster, client in
      try await fill(client, 0..<1, partitions: 1)
      let assignments = Mutex(0)
      var options = GroupConsumerOptions()
      options.autoCommitInterval = nil
      options.listener.onAssigned = { _ in assignments.withLock { $0 += 1 } }
      let member = client.groupConsumer(group: "g", topics: ["t"], options)
      var records = member.records.makeAsyncIterator()
      _ = try await records.next()
      let heartbeats = cluster.state.withLock { state in
        state.groups["g"]!.topicID = [UInt8](repeating: 7, count: 16)
        return state.groups["g"]!.heartbeats
      }
      try await wait { cluster.state.withLock { $0.groups["g"]!.heartbeats } >= heartbeats + 2 }
      try await member.commit([TopicPartition("t", 0): 1])
      #expect(cluster.state.withLock { $0.groups["g"]!.committedTopicID } == [])
      // The successor is assigned once the reader has finished with its record.
      let reading = read(member, as: 1, into: Ledger())
      try await wait { assignments.withLock { $0 } == 2 }
      try await member.close()
      try await reading.value
    }
  }

  @Test("what was read before a member was thrown out is not committed behind its back")
  func lateCommits() async throws {
    try await FakeCluster.with { cluster, client in
      try await fill(client, 0..<30, partitions: 1)
      var options = GroupConsumerOptions()
      options.autoCommitInterval = .milliseconds(20)
      let ledger = Ledger()
      let member = client.groupConsumer(group: "g", topics: ["t"], options)
      cluster.state.withLock { $0.groups["g"] = FakeGroup(holdsCommits: true) }
      let reading = read(member, as: 1, into: ledger)
      try await wait { ledger.count == 30 }
      try await Task.sleep(for: .milliseconds(100))
      // Meanwhile, another member reads the partition. This one goes on only when there is something at offset 50.
      let place = TopicPartition("t", 0)
      cluster.state.withLock { state in
        state.groups["g"]!.committed[place] = 50
        state.groups["g"]!.unknownTopics = ["t"]
      }
      cluster.expel(member.memberID, from: "g")
      try await fill(client, 30..<60, partitions: 1)
      cluster.state.withLock { $0.groups["g"]!.unknownTopics = [] }
      try await wait { cluster.state.withLock { $0.groups["g"]!.members[member.memberID] != nil } }
      try await wait { ledger.offsets(0).last == 59 }
      cluster.state.withLock { $0.groups["g"]!.holdsCommits = false }
      try await wait { cluster.state.withLock { $0.groups["g"]!.committed[place] } == 60 }
      #expect(cluster.state.withLock { $0.groups["g"]!.commits.allSatisfy { $0.offsets[place]! >= 50 } })
      // More offsets than one call may have go out in several, as one commit.
      let many = Dictionary(uniqueKeysWithValues: (0..<10_001).map { (TopicPartition("t", $0), Int64(70)) })
      try await member.commit(many)
      #expect(cluster.state.withLock { $0.groups["g"]!.committed } == many)
      #expect(cluster.state.withLock { $0.groups["g"]!.commits.map(\.offsets.count).max() } == 10_000)
      try await member.close()
      _ = await reading.result
    }
  }

  @Test("where a log ends sooner than it did, what is read again is committed again")
  func shorterLog() async throws {
    try await FakeCluster.with { cluster, client in
      try await fill(client, 0..<30, partitions: 1)
      var options = GroupConsumerOptions()
      options.autoCommitInterval = .milliseconds(20)
      let ledger = Ledger()
      let member = client.groupConsumer(group: "g", topics: ["t"], options)
      let reading = read(member, as: 1, into: ledger)
      let place = TopicPartition("t", 0)
      try await wait { cluster.state.withLock { $0.groups["g"]?.committed[place] } == 30 }
      cluster.lose("t", 0, from: 10, knowsProducers: false)
      try await fill(client, 10..<20, partitions: 1)
      try await wait { ledger.offsets(0).last == 19 }
      try await member.close()
      #expect(cluster.state.withLock { $0.groups["g"]!.committed } == [place: 20])
      try await reading.value
    }
  }

  @Test("a topic that the group's coordinator does not know keeps nobody from reading the others")
  func deletedTopic() async throws {
    let cluster = try await FakeCluster()
    for topic in ["t", "u"] { cluster.create(topic, partitions: 1) }
    let client = try cluster.client()
    try await fill(client, 0..<10, partitions: 1)
    try await client.producer().send(ProducerRecord(topic: "u", value: "here again"))
    cluster.state.withLock { $0.groups["g"] = FakeGroup(unknownTopics: ["u"]) }
    let ledger = Ledger()
    let member = client.groupConsumer(group: "g", topics: ["t", "u"])
    let reading = read(member, as: 1, into: ledger)
    try await wait { ledger.count == 10 }
    cluster.state.withLock { $0.groups["g"]!.unknownTopics = [] }
    try await wait { ledger.count == 11 }
    try await member.close()
    try await reading.value
    await client.close()
    await cluster.stop()
  }

  @Test("without commits by itself only what is committed counts")
  func manualCommit() async throws {
    try await FakeCluster.with { cluster, client in
      try await fill(client, 0..<30, partitions: 1)
      var options = GroupConsumerOptions()
      options.autoCommitInterval = nil
      let member = client.groupConsumer(group: "g", topics: ["t"], options)
      var count = 0
      for try await _ in member.records {
        count += 1
        // Nine records have been processed; the tenth is in progress.
        if count == 10 { try await member.commit() }
        if count == 20 { break }
      }
      try await member.close()
      #expect(cluster.state.withLock { $0.groups["g"]!.committed } == [TopicPartition("t", 0): 9])
    }
  }

  @Test("an offset is committed again after another commit that has failed, but may have been written")
  func rollBack() async throws {
    try await FakeCluster.with { cluster, client in
      try await fill(client, 0..<1, partitions: 1)
      var options = GroupConsumerOptions()
      options.autoCommitInterval = nil
      let member = client.groupConsumer(group: "g", topics: ["t"], options)
      for try await _ in member.records { break }
      let place = TopicPartition("t", 0)
      try await member.commit([place: 10])
      cluster.state.withLock { $0.groups["g"]!.failsCommits = true }
      await #expect(throws: NewswireError.self) { try await member.commit([place: 50]) }
      cluster.state.withLock { $0.groups["g"]!.failsCommits = false }
      try await member.commit([place: 10])
      #expect(cluster.state.withLock { $0.groups["g"]!.committed } == [place: 10])
    }
  }

  @Test("a commit of what was processed fails if the member is thrown out while it waits")
  func lostWhileCommitting() async throws {
    try await FakeCluster.with { cluster, client in
      try await fill(client, 0..<5, partitions: 1)
      let lost = Mutex(false)
      var options = GroupConsumerOptions()
      options.autoCommitInterval = nil
      options.listener.onLost = { _ in lost.withLock { $0 = true } }
      let member = client.groupConsumer(group: "g", topics: ["t"], options)
      for try await record in member.records where record.offset == 4 { break }
      cluster.state.withLock { $0.groups["g"]!.holdsCommits = true }
      let commits = (0..<2).map { _ in Task { try await member.commit() } }
      try await Task.sleep(for: .milliseconds(500))
      cluster.expel(member.memberID, from: "g")
      try await wait { lost.withLock { $0 } }
      cluster.state.withLock { $0.groups["g"]!.holdsCommits = false }
      for commit in commits { await #expect(throws: NewswireError.self) { try await commit.value } }
    }
  }

  @Test("a partition is not given up before the commits that have begun are done")
  func revokedWhileCommitting() async throws {
    try await FakeCluster.with { cluster, client in
      try await fill(client, 0..<5, partitions: 1)
      var options = GroupConsumerOptions()
      options.autoCommitInterval = nil
      let member = client.groupConsumer(group: "g", topics: ["t"], options)
      for try await record in member.records where record.offset == 4 { break }
      cluster.state.withLock { $0.groups["g"]!.holdsCommits = true }
      let commit = Task { try await member.commit() }
      try await Task.sleep(for: .milliseconds(200))
      let closing = Task { try await member.close() }
      try await Task.sleep(for: .milliseconds(300))
      cluster.state.withLock { $0.groups["g"]!.holdsCommits = false }
      try await commit.value
      try await closing.value
    }
  }

  @Test("a listener can close its member when partitions are revoked")
  func closedByListener() async throws {
    let cluster = try await FakeCluster()
    cluster.create("t", partitions: 2)
    let client = try cluster.client()
    try await fill(client, 0..<2, partitions: 2)
    let own = Mutex<GroupConsumer?>(nil)
    let revoked = Mutex<[Int32]>([])
    var options = GroupConsumerOptions()
    options.listener.onRevoked = { partitions in
      revoked.withLock { $0 += partitions.map(\.partition) }
      try? await own.withLock { $0 }?.close()
    }
    let ledger = Ledger()
    let first = client.groupConsumer(group: "g", topics: ["t"], options)
    own.withLock { $0 = first }
    let reading = read(first, as: 1, into: ledger)
    try await wait { ledger.count == 2 }
    let other = read(client.groupConsumer(group: "g", topics: ["t"]), as: 2, into: ledger)
    try await wait { cluster.state.withLock { $0.groups["g"]!.members[first.memberID] == nil } }
    try await reading.value
    #expect(revoked.withLock { $0.sorted() } == [0, 1])
    await client.close()
    _ = await other.result
    await cluster.stop()
  }

  @Test("a loop that was left is gone on with at the record that it was left at")
  func leftLoop() async throws {
    try await FakeCluster.with { cluster, client in
      try await fill(client, 0..<30, partitions: 1)
      let member = client.groupConsumer(group: "g", topics: ["t"])
      var offsets: [Int64] = []
      for end in [10, 21, 32] {
        for try await record in member.records {
          offsets.append(record.offset)
          if offsets.count == end { break }
        }
      }
      #expect(offsets == Array(0..<10) + Array(9..<20) + Array(19..<30))
      try await member.commit([TopicPartition("t", 0): 30])
      try await member.close()
      #expect(cluster.state.withLock { $0.groups["g"]!.committed } == [TopicPartition("t", 0): 30])
    }
  }

  @Test("a member leaves although somebody keeps the place where reading was left off")
  func keptIterator() async throws {
    try await FakeCluster.with { cluster, client in
      try await fill(client, 0..<3, partitions: 1)
      let member = client.groupConsumer(group: "g", topics: ["t"])
      var place = member.records.makeAsyncIterator()
      #expect(try await place.next()?.offset == 0)
      try await member.close()
      #expect(try await place.next() == nil)
      #expect(cluster.state.withLock { $0.groups["g"]!.committed } == [:])
    }
  }

  @Test("whoever waits for a member to leave hears of it when the client is closed")
  func closesMeanwhile() async throws {
    let cluster = try await FakeCluster()
    cluster.create("t", partitions: 1)
    let client = try cluster.client()
    try await fill(client, 0..<3, partitions: 1)
    let ledger = Ledger()
    let member = client.groupConsumer(group: "g", topics: ["t"])
    let reading = read(member, as: 1, into: ledger)
    try await wait { ledger.count == 3 }
    await cluster.stop()
    let leaving = Task { try await member.close() }
    let committing = Task { try await member.commit([TopicPartition("t", 0): 1]) }
    try await Task.sleep(for: .milliseconds(100))
    await client.close()
    try? await leaving.value
    await #expect(throws: NewswireError.self) { try await committing.value }
    _ = await reading.result
  }

  @Test("closing the client ends the records of a member that waits")
  func clientCloses() async throws {
    let cluster = try await FakeCluster()
    cluster.create("t", partitions: 1)
    let client = try cluster.client()
    let member = client.groupConsumer(group: "g", topics: ["t"])
    let reading = read(member, as: 1, into: Ledger())
    try await wait { try await member.assignment.count == 1 }
    await client.close()
    let error = await #expect(throws: NewswireError.self) { try await reading.value }
    #expect(error?.reason == .closed)
    await cluster.stop()
  }

  @Test("a group that begins at the end reads only what comes from then on")
  func latest() async throws {
    try await FakeCluster.with { cluster, client in
      try await fill(client, 0..<30, partitions: 1)
      var options = GroupConsumerOptions()
      options.resetPolicy = .latest
      let ledger = Ledger()
      let member = client.groupConsumer(group: "g", topics: ["t"], options)
      let reading = read(member, as: 1, into: ledger)
      try await wait { cluster.state.withLock { $0.consumeOpened } > 0 }
      try await fill(client, 30..<40, partitions: 1)
      try await wait { ledger.count == 10 }
      #expect(ledger.offsets(0) == Array(30..<40))
      try await member.close()
      try await reading.value

      // Records that arrive between two idle members are not missed.
      let place = TopicPartition("t", 0)
      let idle = client.groupConsumer(group: "h", topics: ["t"], options)
      let waiting = read(idle, as: 2, into: ledger)
      try await wait { cluster.state.withLock { $0.groups["h"]?.committed[place] } == 40 }
      cluster.expel(idle.memberID, from: "h")
      try await idle.close()
      _ = await waiting.result
      try await fill(client, 40..<50, partitions: 1)
      let next = client.groupConsumer(group: "h", topics: ["t"], options)
      let last = read(next, as: 3, into: ledger)
      try await wait { ledger.count(of: 2) + ledger.count(of: 3) == 10 }
      try await next.close()
      try await last.value
    }
  }

  @Test("a topic that does not exist ends the records with that reason")
  func unknownTopic() async throws {
    let cluster = try await FakeCluster()
    let client = try cluster.client()
    let member = client.groupConsumer(group: "g", topics: ["nowhere"])
    let error = await #expect(throws: NewswireError.self) { for try await _ in member.records {} }
    #expect(error?.reason == .unknownTopic)
    try await member.close()
    await client.close()
    await cluster.stop()
  }

  /// Runs `body` with a topic "t" that has ten records in each partition.
  private func withRecords(partitions: Int = 1, _ body: (FakeCluster, NewswireClient) async throws -> Void) async throws
  {
    try await FakeCluster.with(partitions: partitions) { cluster, client in
      try await fill(client, 0..<10 * partitions, partitions: partitions)
      try await body(cluster, client)
    }
  }

  @Test("a cancelled task gets no more records, which it could not process")
  func cancelledInBatch() async throws {
    try await withRecords { cluster, client in
      let member = client.groupConsumer(group: "g", topics: ["t"])
      let reading = Task {
        for try await record in member.records where record.offset == 2 { withUnsafeCurrentTask { $0?.cancel() } }
      }
      await #expect(throws: CancellationError.self) { try await reading.value }
      try await member.close()
      #expect(cluster.state.withLock { $0.groups["g"]!.committed } == [TopicPartition("t", 0): 3])
    }
  }

  @Test("a member whose client is closed gets no more records, which it could not commit")
  func clientClosesInBatch() async throws {
    try await withRecords { _, client in
      var records = client.groupConsumer(group: "g", topics: ["t"]).records.makeAsyncIterator()
      _ = try await records.next()
      await client.close()
      let error = await #expect(throws: NewswireError.self) { try await records.next() }
      #expect(error?.reason == .closed)
    }
  }

  @Test("a member that is being closed keeps its partitions until its listener has had its last chance to commit")
  func rebalanceWhileClosing() async throws {
    try await withRecords(partitions: 2) { cluster, client in
      let own = Mutex<GroupConsumer?>(nil)
      var options = GroupConsumerOptions()
      options.autoCommitInterval = nil
      options.listener.onRevoked = { _ in
        _ = read(client.groupConsumer(group: "g", topics: ["t"]), as: 2, into: Ledger())
        try? await Task.sleep(for: .seconds(1))
        try? await own.withLock { $0 }?.commit()
      }
      let (member, ledger) = (client.groupConsumer(group: "g", topics: ["t"], options), Ledger())
      own.withLock { $0 = member }
      _ = read(member, as: 1, into: ledger)
      try await wait { ledger.count == 20 }
      try await member.close()
      #expect(cluster.state.withLock { Array($0.groups["g"]!.committed.values) } == [10, 10])
    }
  }
}
