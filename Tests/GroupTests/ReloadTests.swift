import Group
import Model
import Testing

@Suite("A shard that its owner loads again")
struct ReloadTests {
  private var harness: Harness
  private var member = Client("a")

  init() throws {
    harness = try Harness()
    var joining = try member.heartbeat()
    joining.rebalanceTimeout = .seconds(20)
    guard case .heartbeat(let reply) = try harness.ask(.heartbeat(joining)) else { throw UnexpectedReply() }
    member.take(reply)
  }

  private mutating func secondsUntilRemoval() throws -> Int? {
    for seconds in 0...60 {
      if try harness.group().members[MemberID(member.id)] == nil { return seconds }
      harness.pass(.seconds(1))
    }
    return nil
  }

  /// Makes the member learn that it has to give up partitions.
  private mutating func revoke() throws {
    var other = Client("b")
    try other.beat(&harness)
    try member.beat(&harness)
  }

  @Test("a session goes on where it was, however long the loading takes", arguments: [0, 100])
  mutating func session(pause: Int) throws {
    for _ in 0..<3 {
      harness.pass(.seconds(10))
      harness.reload(after: .seconds(pause))
    }
    #expect(try secondsUntilRemoval() == 15)
  }

  @Test("a member whose removal was not written has time for one heartbeat", arguments: [(false, 5), (true, 45)])
  mutating func lostRemoval(beats: Bool, seconds: Int) throws {
    harness.writesAtOnce = false
    harness.pass(.seconds(45))
    harness.reload()
    if beats { try member.beat(&harness) }
    #expect(try secondsUntilRemoval() == seconds)
  }

  @Test("the time for giving up partitions goes on where it was")
  mutating func revocation() throws {
    try revoke()
    harness.pass(.seconds(8))
    harness.reload()
    #expect(try secondsUntilRemoval() == 12)
  }

  @Test("a member that gave up partitions in time has all of it again if that was not written")
  mutating func lostRelease() throws {
    try revoke()
    harness.pass(.seconds(19))
    harness.writesAtOnce = false
    _ = harness.send(.heartbeat(try member.heartbeat()))
    harness.reload()
    #expect(try secondsUntilRemoval() == 20)
  }

  @Test("the time for giving up partitions is whole if the member could not be told")
  mutating func untoldRevocation() throws {
    var other = Client("b")
    try other.beat(&harness)
    harness.writesAtOnce = false
    _ = harness.send(.heartbeat(try member.heartbeat()))
    harness.pass(.seconds(10))
    harness.log += harness.unwritten.flatMap(\.records)
    harness.reload()
    #expect(try secondsUntilRemoval() == 20)
  }

  @Test("the time for giving up partitions begins when a slow write lets the member be told")
  mutating func slowRevocation() throws {
    var other = Client("b")
    try other.beat(&harness)
    harness.writesAtOnce = false
    _ = harness.send(.heartbeat(try member.heartbeat()))
    harness.pass(.seconds(21))
    harness.write()
    #expect(try secondsUntilRemoval() == 20)
  }

  @Test("a group whose epochs are used up goes on")
  mutating func lastEpoch() throws {
    var metadata = try harness.group().metadata
    metadata.epoch = GroupEpoch(.max)
    harness.log.append(.groupChanged(try GroupID("g"), metadata))
    harness.reload()
    var other = Client("b")
    try other.beat(&harness)
    for _ in 0..<2 { try member.beat(&harness) }
    #expect(try harness.group().metadata.epoch == GroupEpoch(1))
    #expect(try !other.beat(&harness).assignment.isEmpty)
  }

  @Test("callers are told why the shard is being loaded again")
  mutating func cause() throws {
    let loss = Refusal(.coordinatorNotAvailable, "the log has no leader")
    harness.handle(.lost(loss))
    harness.writesAtOnce = false
    harness.handle(.opened)
    let token = harness.send(.listGroups(ListGroups()))
    guard case .failure(let refusal) = harness.answers[token] else { throw UnexpectedReply() }
    #expect(refusal == loss)
  }

  @Test("partitions that were added meanwhile are assigned")
  mutating func topics() throws {
    harness.handle(.lost(Refusal(.coordinatorNotAvailable, "the log has no leader")))
    let more = GroupTopic(id: Harness.orders.id, partitionCount: 7)
    harness.handle(.topicsChanged(try Harness.named(["orders": more]), deleted: []))
    harness.reload()
    #expect(try member.beat(&harness).assignment.count == 7)
  }
}
