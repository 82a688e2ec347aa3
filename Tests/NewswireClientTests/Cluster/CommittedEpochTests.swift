import Model
import NewswireClient
import Synchronization
import Testing

import struct NewswireClient.TopicPartition

@Suite("Where a member starts if the records before the group's offset are lost", .timeLimit(.minutes(5)))
struct CommittedEpochTests {
  /// A group has committed offset 3 of a partition that has one record so far.
  private struct Rig {
    let cluster: FakeCluster
    let client: NewswireClient
    let place = TopicPartition("t", 0)

    init(committedEpoch: Int32) async throws {
      cluster = try await FakeCluster()
      cluster.create("t", partitions: 1)
      client = try cluster.client()
      var options = ProducerOptions()
      options.isIdempotent = false
      let producer = client.producer(options)
      try await producer.send(ProducerRecord(topic: "t", value: "v"))
      try await producer.close()
      cluster.state.withLock { [place] in
        $0.groups["g"] = FakeGroup(committed: [place: 3], committedEpoch: committedEpoch)
      }
    }

    /// Writes offsets 1 to 3 in a new epoch, of which the client hears only if it asks.
    func replaceRecords() throws {
      cluster.lose("t", 0, from: 1, knowsProducers: false)
      let batch = cluster.state.withLock { $0.topics["t"]!.logs[0].batches[0].bytes }
      for _ in 1...3 { _ = try cluster.append("t", 0, batch) }
    }

    func member(_ policy: ResetPolicy = .earliest) -> GroupConsumer {
      var options = GroupConsumerOptions()
      options.resetPolicy = policy
      return client.groupConsumer(group: "g", topics: ["t"], options)
    }

    func stop() async {
      await client.close()
      await cluster.stop()
    }
  }

  @Test("at the first lost record, unless no leader can have had the epoch", arguments: [(0, 1), (-1, 3), (99, 3)])
  func start(epoch: Int32, offset: Int64) async throws {
    let rig = try await Rig(committedEpoch: epoch)
    try rig.replaceRecords()
    #expect(try await rig.member().records.first { _ in true }?.offset == offset)
    await rig.stop()
  }

  @Test("also if its metadata is older than the commit")
  func staleMetadata() async throws {
    let rig = try await Rig(committedEpoch: 1)
    rig.cluster.state.withLock { $0.groups["g"]!.unknownTopics = ["t"] }
    let member = rig.member()
    async let first = member.records.first { _ in true }
    // By its second attempt, the member has stopped asking about its topic.
    while rig.cluster.state.withLock({ $0.offsetFetches }) < 2 { try await Task.sleep(for: .milliseconds(2)) }
    for _ in 1...2 { try rig.replaceRecords() }
    rig.cluster.state.withLock { $0.groups["g"]!.unknownTopics = [] }
    #expect(try await first?.offset == 1)
    await rig.stop()
  }

  @Test("nowhere if the policy is to fail, and the offset stays for an operator to reset")
  func failing() async throws {
    let rig = try await Rig(committedEpoch: 0)
    try rig.replaceRecords()
    for _ in 1...2 {
      let member = rig.member(.fail)
      let error = await #expect(throws: NewswireError.self) { try await member.records.first { _ in true } }
      #expect(error?.metadata["end_offset"] == "1")
      try await member.close()
      #expect(rig.cluster.state.withLock { $0.groups["g"]?.committed[rig.place] } == 3)
    }
    await rig.stop()
  }
}
