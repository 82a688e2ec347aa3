import Model
import Testing

import struct NewswireClient.TopicPartition

@testable import NewswireClient

@Suite("A member of a group")
struct GroupMemberTests {
  private let p = (0..<4).map { TopicPartition("t", $0) }

  private func answer(_ epoch: Int32, _ partitions: TopicPartition...) -> GroupMember.Answer {
    .init(epoch: epoch, assignment: Set(partitions))
  }

  /// The heartbeat among the effects.
  private func sent(_ effects: [GroupMember.Effect]) -> GroupMember.Heartbeat? {
    for case .send(let heartbeat, _) in effects { return heartbeat }
    return nil
  }

  /// A member in epoch 1 that reads p0 and p1. Its current heartbeat has number 2.
  private func member() -> GroupMember {
    var member = GroupMember(topics: ["t"], isStatic: false)
    _ = member.start(now: .ms(0))
    _ = member.answered(1, answer(1, p[0], p[1]), now: .ms(1))
    return member
  }

  @Test("it joins with epoch 0 and its topics, and owning nothing")
  func joins() {
    var member = GroupMember(topics: ["t"], isStatic: false)
    let first = sent(member.start(now: .ms(0)))
    #expect(first == .init(number: 1, epoch: 0, topics: ["t"], owned: [], wait: .zero, timeout: .seconds(5)))
    #expect(member.epoch == nil)
    let effects = member.answered(1, answer(3, p[1], p[0]), now: .ms(1))
    #expect(effects.first == .acquire([p[0], p[1]]))
    let second = sent(effects)
    #expect(
      second
        == .init(number: 2, epoch: 3, topics: [], owned: [p[0], p[1]], wait: .seconds(5), timeout: .seconds(10)))
    #expect(member.epoch == 3)
  }

  @Test("times that are not positive are not believed", arguments: [Duration.zero, .seconds(-315_576_000_000)])
  func absurdTimes(time: Duration) {
    var member = member()
    let absurd = GroupMember.Answer(epoch: 1, assignment: [p[0], p[1]], heartbeatInterval: time, sessionTimeout: time)
    let next = sent(member.answered(2, absurd, now: .ms(5000)))
    #expect(next?.wait == .seconds(5) && next?.timeout == .seconds(10))
  }

  @Test("what is taken away is owned until it has been let go, and only then said to be free")
  func revokes() {
    var member = member()
    let effects = member.answered(2, answer(2, p[0]), now: .ms(2000))
    #expect(effects.first == .release([p[1]]))
    #expect(sent(effects)?.owned == [p[0], p[1]])
    #expect(member.owned == [p[0], p[1]])
    // The answer changes nothing, because the release is already in progress.
    #expect(member.answered(3, answer(2, p[0]), now: .ms(4000)).count == 1)
    let after = member.released([p[1]], now: .ms(4100))
    #expect(sent(after)?.owned == [p[0]])
    #expect(sent(after)?.number == 5)
    #expect(member.released([p[1]], now: .ms(4200)) == [])
  }

  @Test("what comes back while it is let go is taken up again afterwards")
  func comesBack() {
    var member = member()
    _ = member.answered(2, answer(2, p[0]), now: .ms(2000))
    _ = member.answered(3, answer(3, p[0], p[1]), now: .ms(2100))
    let effects = member.released([p[1]], now: .ms(2200))
    #expect(effects.first == .acquire([p[1]]))
    #expect(sent(effects)?.owned == [p[0], p[1]])
  }

  @Test("the answer to a heartbeat that was superseded is of no interest")
  func superseded() {
    var member = member()
    _ = member.answered(2, answer(2, p[0]), now: .ms(2000))
    #expect(member.answered(2, answer(9, p[3]), now: .ms(2001)) == [])
    #expect(member.epoch == 2)
  }

  @Test(
    "a member that the group does not know any more gives everything up and joins again",
    arguments: [NewswireError.Reason.unknownMemberID, .fencedMemberEpoch])
  func fenced(reason: NewswireError.Reason) {
    var member = member()
    var random = FixedRandom()
    // A reader that hangs would get partitions again, and not read them.
    #expect(member.failed(2, error(reason), now: .ms(10), using: &random) == [.lose([p[0], p[1]])])
    let effects = member.dropped(now: .ms(20))
    #expect(sent(effects)?.epoch == 0)
    #expect(sent(effects)?.topics == ["t"])
    #expect(member.owned.isEmpty)
    #expect(member.epoch == nil)
  }

  @Test("a coordinator that cannot be reached is asked again, and the reading goes on until the session is over")
  func unreachable() {
    var member = member()
    var random = FixedRandom()
    let gone = error(.unavailable, isRetriable: true)
    let early = member.failed(2, gone, now: .ms(10_000), using: &random)
    #expect(sent(early)?.epoch == 1)
    #expect(early.count == 1)
    #expect(sent(early)!.timeout == .seconds(10))
    let later = member.failed(3, gone, now: .ms(40_000), using: &random)
    #expect(sent(later)!.timeout < .seconds(5))
    let over = member.failed(4, gone, now: .ms(45_000), using: &random)
    #expect(over.first == .lose([p[0], p[1]]))
    #expect(sent(member.dropped(now: .ms(45_000)))?.epoch == 0)
  }

  @Test("it reads no longer than its session lasts, whatever it waits for")
  func endOfSession() {
    var member = member()
    var random = FixedRandom()
    let effects = member.failed(2, error(.unavailable, isRetriable: true), now: .ms(44_999), using: &random)
    #expect(effects.first == .lose([p[0], p[1]]))
    var other = self.member()
    let last = other.failed(2, error(.unavailable, isRetriable: true), now: .ms(44_000), using: &random)
    #expect(sent(last)!.timeout <= .seconds(1))
  }

  @Test("a heartbeat that another one has overtaken is sent again")
  func overtaken() {
    var member = member()
    var random = FixedRandom()
    let effects = member.failed(2, error(.heartbeatSuperseded), now: .ms(10), using: &random)
    #expect(effects.count == 1 && sent(effects)?.epoch == 1 && sent(effects)?.owned == [p[0], p[1]])
  }

  @Test(
    "an error that will not pass ends the membership",
    arguments: [NewswireError.Reason.fencedInstanceID, .permissionDenied])
  func fatal(reason: NewswireError.Reason) {
    var member = member()
    var random = FixedRandom()
    let effects = member.failed(2, error(reason), now: .ms(10), using: &random)
    #expect(effects == [.lose([p[0], p[1]]), .fail(error(reason))])
    #expect(member.isGone)
    #expect(member.answered(2, answer(1), now: .ms(11)) == [])
  }

  @Test("it leaves with the epoch that says so", arguments: [(false, Int32(-1)), (true, -2)])
  func leaves(isStatic: Bool, epoch: Int32) {
    var member = GroupMember(topics: ["t"], isStatic: isStatic)
    _ = member.start(now: .ms(0))
    _ = member.answered(1, answer(1, p[0]), now: .ms(1))
    let effects = member.leave(now: .ms(2))
    #expect(sent(effects)?.epoch == epoch)
    #expect(sent(effects)?.owned == [])
    #expect(member.answered(3, answer(epoch), now: .ms(3)) == [])
    #expect(member.isGone)
  }

  @Test("one that has not joined yet leaves without a word")
  func leavesEarly() {
    var member = GroupMember(topics: ["t"], isStatic: false)
    #expect(member.leave(now: .ms(1)) == [])
    #expect(member.isGone)
  }

  @Test("one that is joining says that it leaves, until the join cannot arrive after that")
  func leavesWhileJoining() {
    var random = FixedRandom()
    var member = GroupMember(topics: ["t"], isStatic: false)
    _ = member.start(now: .ms(0))
    #expect(sent(member.leave(now: .ms(1)))?.epoch == -1)
    #expect(member.answered(1, answer(1, p[0]), now: .ms(2)) == [])
    #expect(sent(member.failed(2, error(.unknownMemberID), now: .ms(3), using: &random))?.epoch == -1)
    #expect(member.failed(3, error(.unknownMemberID), now: .ms(200), using: &random) == [])
    #expect(member.isGone)
  }

  @Test("it says so once more if it may have overtaken a repeated join")
  func leavesWhileJoiningAgain() {
    var random = FixedRandom()
    var member = GroupMember(topics: ["t"], isStatic: false)
    _ = member.start(now: .ms(0))
    #expect(sent(member.failed(1, error(.unavailable), now: .ms(1), using: &random))?.epoch == 0)
    #expect(sent(member.leave(now: .ms(1000)))?.epoch == -1)
    #expect(sent(member.answered(3, answer(-1), now: .ms(1001)))?.epoch == -1)
    #expect(member.answered(2, answer(1, p[0]), now: .ms(1100)) == [])
    #expect(sent(member.answered(4, answer(-1), now: .ms(1202)))?.epoch == -1)
    #expect(member.failed(5, error(.unknownMemberID), now: .ms(1403), using: &random) == [])
    #expect(member.isGone)
  }

  @Test("it says that it leaves until it is heard, for a few seconds")
  func keepsLeaving() {
    var random = FixedRandom()
    var member = member()
    var sent = sent(member.leave(now: .ms(1000)))
    var tries = 0
    var now = 1000 as Int64
    while let heartbeat = sent {
      #expect(heartbeat.epoch == -1 && heartbeat.owned == [])
      tries += 1
      now += 200
      sent = self.sent(member.failed(heartbeat.number, error(.unavailable), now: .ms(now), using: &random))
    }
    #expect(tries > 3 && now <= 7000)
    #expect(member.isGone)
  }

  @Test("a coordinator that does not hold the call is not asked without a pause")
  func noBusyLoop() {
    var member = member()
    let effects = member.answered(2, answer(1, p[0], p[1]), now: .ms(2))
    guard case .send(_, let delay) = effects.last else {
      Issue.record("\(effects)")
      return
    }
    #expect(delay == .milliseconds(500))
    let held = member.answered(3, answer(1, p[0], p[1]), now: .ms(6000))
    #expect(held.last.map { if case .send(_, .zero) = $0 { true } else { false } } == true)
  }
}
