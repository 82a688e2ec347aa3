import Group
import Model
import Testing

@Suite("The memory of groups")
struct MemoryTests {
  private func commit(
    _ harness: inout Harness, by client: Client? = nil, _ partitions: [Int], metadataBytes: Int = 0
  ) throws -> [ErrorReason?] {
    let metadata = String(repeating: "x", count: metadataBytes)
    return try GroupTests.commit(&harness, client, partitions.map { ($0, 5) }, metadata: metadata)
  }

  @Test("members, partitions and offsets add to a shard's weight, and take it with them")
  func weight() throws {
    var harness = try Harness()
    var weights = [harness.shard.weight]
    var member = Client("a")
    try member.beat(&harness)
    weights.append(harness.shard.weight)
    member.topics = ["orders", "payments"]
    try member.beat(&harness, .join)
    weights.append(harness.shard.weight)
    for bytes in [0, 1000] {
      #expect(try commit(&harness, by: member, [0, 1], metadataBytes: bytes) == [nil, nil])
      weights.append(harness.shard.weight)
    }
    #expect(weights[0] == 0 && zip(weights, weights.dropFirst()).allSatisfy { $0 < $1 })
    #expect(weights[4] - weights[3] == 2000)
    harness.reload()
    #expect(harness.shard.weight == weights[4])
    try member.beat(&harness, .leave)
    try harness.ask(.deleteGroup(try GroupID("g"), validateOnly: false))
    #expect(harness.shard.weight == 0)
  }

  @Test("a shard that is lost weighs nothing")
  func lost() throws {
    var harness = try Harness()
    #expect(try commit(&harness, [0]) == [nil])
    harness.handle(.lost(Refusal(.notGroupCoordinator, "it has another owner")))
    #expect(harness.shard.weight == 0)
  }

  @Test("without room, new members and further topics are refused")
  func members() throws {
    var harness = try Harness()
    var member = Client("a")
    try member.beat(&harness)
    harness.mayGrow = false
    for stranger in [Client("b"), Client("b", group: "h")] {
      #expect(harness.refusal(.heartbeat(try stranger.heartbeat())) == .resourceExhausted)
    }
    for step in [GroupHeartbeat.Step.join, .stay(member.epoch)] {
      var wider = try member.heartbeat(step)
      wider.subscription = [try TopicName("payments")]
      #expect(harness.refusal(.heartbeat(wider)) == .resourceExhausted)
    }
  }

  @Test("without room, members stay, commit, join again and restart under their instance id")
  func workingOn() throws {
    var harness = try Harness()
    var member = Client("a", instance: "i")
    try member.beat(&harness)
    harness.mayGrow = false
    try member.beat(&harness)
    #expect(try commit(&harness, by: member, [0], metadataBytes: 64) == [nil])
    try member.beat(&harness, .join)
    try member.beat(&harness, .leaveTemporarily)
    var successor = Client("b", instance: "i")
    try successor.beat(&harness)
    #expect(successor.owned == places(Harness.orders))
  }

  @Test("without room, offsets can be replaced, but not added or made much larger")
  func offsets() throws {
    var harness = try Harness()
    #expect(try commit(&harness, [0], metadataBytes: 100) == [nil])
    harness.mayGrow = false
    #expect(try commit(&harness, [0, 1], metadataBytes: 100) == [nil, .resourceExhausted])
    #expect(try commit(&harness, [0], metadataBytes: 101) == [.resourceExhausted])
    let resets = [0, 1].map { OffsetReset(place: place(Harness.orders, $0), offset: .zero) }
    try harness.ask(.resetOffsets(try GroupID("g"), resets, validateOnly: false))
    #expect(try harness.group().offsets.mapValues(\.offset) == [place(Harness.orders, 0): .zero])
  }

  @Test("lists of offsets that wait for the log count, and without room only a megabyte of them may wait")
  func waitingLists() throws {
    var harness = try Harness()
    harness.writesAtOnce = false
    _ = harness.send(.heartbeat(try Client("a").heartbeat()))
    let before = harness.shard.weight
    harness.mayGrow = false
    let places = Array(repeating: place(Harness.orders, 0), count: 10_000)
    let fetch = GroupRequest.fetchOffsets(FetchOffsets(group: try GroupID("g"), places: places))
    let tokens = (0..<3).map { _ in harness.send(fetch) }
    #expect(harness.shard.weight > before + 1 << 20)
    harness.handle(.requestCancelled(tokens[0]))
    harness.write()
    #expect(harness.shard.weight == before)
    #expect(throws: Never.self) { try #require(harness.answers[tokens[1]]).get() }
    #expect(throws: Refusal.self) { try #require(harness.answers[tokens[2]]).get() }
  }

  @Test("a group gives back the room of offsets that are deleted")
  func shrinking() throws {
    let wide = GroupTopic(id: Harness.orders.id, partitionCount: 1000)
    var harness = try Harness(topics: ["orders": wide])
    _ = try commit(&harness, Array(0..<1000))
    try harness.ask(.deleteOffsets(try GroupID("g"), (1..<1000).map { place(wide, $0) }, validateOnly: false))
    #expect(try harness.group().offsets.capacity < 20)
  }
}
