import Model
import NewswireClient
import Synchronization
import Testing

import struct NewswireClient.TopicPartition

@Suite("What a member commits after its records have been lost, or its partitions", .timeLimit(.minutes(5)))
struct GroupCommitTests {
  /// A member without automatic commits that has processed the 30 records of a partition.
  private struct Rig {
    let cluster: FakeCluster
    let client: NewswireClient
    let member: GroupConsumer
    let place = TopicPartition("t", 0)

    init() async throws {
      cluster = try await FakeCluster()
      cluster.create("t", partitions: 1)
      client = try cluster.client()
      var options = GroupConsumerOptions()
      options.autoCommitInterval = nil
      member = client.groupConsumer(group: "g", topics: ["t"], options)
      try await write(31)
      try await read(until: 30)
    }

    var committed: Int64? { cluster.state.withLock { $0.groups["g"]?.committed[place] } }

    /// Writes a batch for each record.
    func write(_ count: Int) async throws {
      let producer = client.producer()
      for _ in 0..<count { try await producer.send(ProducerRecord(topic: "t", value: "v")) }
      try await producer.close()
    }

    /// Processes records, and returns the first with this offset without processing it.
    @discardableResult
    func read(until offset: Int64) async throws -> ConsumedRecord {
      try #require(try await member.records.first { $0.offset == offset })
    }

    /// Cuts the log back to 10 records, and returns when the member has found itself beyond the end and starts over.
    func loseRecords() async throws {
      let opened = cluster.state.withLock { $0.consumeOpened }
      cluster.lose("t", 0, from: 10, knowsProducers: false)
      while cluster.state.withLock({ $0.consumeOpened }) == opened { try await Task.sleep(for: .milliseconds(2)) }
    }

    func stop() async {
      await client.close()
      await cluster.stop()
    }
  }

  @Test("no offset is committed that is known to be lost, as the next member would skip the records that replace it")
  func lostOffset() async throws {
    let rig = try await Rig()
    try await rig.loseRecords()
    try await rig.member.commit()
    #expect(rig.committed == 0)
    await rig.stop()
  }

  @Test("if a new leader says where the logs diverge, that is what is committed")
  func diverged() async throws {
    let rig = try await Rig()
    await rig.cluster.stop(1)
    rig.cluster.lose("t", 0, from: 10, knowsProducers: false)
    _ = try rig.cluster.append("t", 0, rig.cluster.state.withLock { $0.topics["t"]!.logs[0].batches[0].bytes })
    try await rig.cluster.start(1)
    try await rig.read(until: 10)
    try await rig.member.commit()
    #expect(rig.committed == 10)
    await rig.stop()
  }

  @Test("nor does such an offset replace the commit of a new record", arguments: [false, true])
  func newerCommit(asNumber: Bool) async throws {
    let rig = try await Rig()
    try await rig.loseRecords()
    try await rig.write(5)
    let first = try #require(try await rig.member.records.first { $0.offset < 30 })
    if asNumber {
      try await rig.member.commit([rig.place: first.offset + 1])
    } else {
      try await rig.member.commit(through: first)
    }
    try await rig.member.commit()
    #expect(rig.committed == first.offset + 1)
    await rig.stop()
  }

  @Test("an offset that was given explicitly holds back later commits only until it is lost", arguments: [false, true])
  func explicitOffset(isGivenAgain: Bool) async throws {
    let rig = try await Rig()
    try await rig.member.commit([rig.place: 31])
    try await rig.member.commit()
    #expect(rig.committed == 31)
    try await rig.loseRecords()
    if isGivenAgain { try await rig.member.commit([rig.place: 31]) }
    try await rig.write(5)
    try await rig.read(until: 14)
    try await rig.member.commit()
    #expect(rig.committed == 14)
    await rig.stop()
  }

  @Test("a record that another consumer has read is committed like its offset")
  func foreignRecord() async throws {
    let rig = try await Rig()
    try await rig.write(2)
    let record = try #require(try await rig.client.consumer().records("t").first { $0.offset == 31 })
    try await rig.member.commit(through: record)
    #expect(rig.committed == 32)
    try await rig.member.commit()
    #expect(rig.committed == 32)
    await rig.stop()
  }

  @Test("any number of commits can wait behind one that makes them unnecessary")
  func backlog() async throws {
    let rig = try await Rig()
    rig.cluster.state.withLock { $0.groups["g"]!.holdsCommits = true }
    try await withThrowingDiscardingTaskGroup { [member = rig.member] group in
      // A few at a time, or other tests would wait behind them.
      for _ in 0..<100 {
        for _ in 0..<200 { group.addTask { try await member.commit() } }
        _ = try await member.assignment
      }
      rig.cluster.state.withLock { $0.groups["g"]!.holdsCommits = false }
    }
    #expect(rig.committed == 30)
    await rig.stop()
  }
}
