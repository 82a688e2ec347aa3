import Messages
import Model
import Testing

import struct NewswireClient.TopicPartition

@testable import NewswireClient

@Suite("Which streams are read")
struct FetchPlanTests {
  private var random = FixedRandom()
  private let a = TopicPartition("t", 0)
  private let b = TopicPartition("t", 1)
  private let c = TopicPartition("t", 2)

  private func start(_ partition: TopicPartition, _ position: StartPosition = .beginning) -> FetchPlan.Start {
    .init(partition: partition, position: position)
  }

  /// A plan that reads a and b from broker 1 on stream 1.
  private func reading() -> FetchPlan {
    var plan = FetchPlan(resetPolicy: .fail)
    plan.assign([start(a), start(b, .offset(7))])
    let effects = plan.plan(now: .ms(0)) { _ in 1 }
    #expect(effects == [.open(1, leader: 1, [start(a), start(b, .offset(7))])])
    return plan
  }

  @Test("records that an unclean election has replaced are not skipped", arguments: [ResetPolicy.latest, .fail])
  mutating func diverged(policy: ResetPolicy) {
    var plan = FetchPlan(resetPolicy: policy)
    plan.assign([start(a)])
    _ = plan.plan(now: .ms(0)) { _ in 1 }
    let epochs = [NewswireV1.EpochStart(leaderEpoch: 2, startOffset: 5)]
    plan.received(a, on: 1, nextOffset: 10, leaderEpoch: 3, epochs: epochs, isEnd: false)
    // From a leader whose high watermark is still behind.
    plan.received(a, on: 1, nextOffset: 10, leaderEpoch: nil, isEnd: false)
    let moved = plan.plan(now: .ms(0)) { _ in 2 }
    let resumed = FetchPlan.Start(partition: a, position: .offset(10), leaderEpoch: 3, epochs: epochs)
    #expect(moved.last == .open(2, leader: 2, [resumed]))
    let fenced = NewswireError(.fencedLeaderEpoch, "epoch 3 ended earlier", metadata: ["end_offset": "5"])
    plan.streamEnded(2, error: fenced, now: .ms(0), using: &random)
    let effects = plan.plan(now: .ms(0)) { _ in 2 }
    if case .failed(a, let error) = effects.first {
      #expect(policy == .fail && effects.count == 1 && error.reason == .offsetOutOfRange)
    } else {
      #expect(policy == .latest && effects == [.cut(a, at: 5), .open(3, leader: 2, [start(a, .offset(5))])])
    }
  }

  @Test("a stream that goes on sending a partition which has moved is opened again without it")
  func stray() {
    var plan = reading()
    #expect(plan.plan(now: .ms(0)) { $0 == a ? 2 : 1 } == [.open(2, leader: 2, [start(a)])])
    plan.strayed(a, on: 1)
    #expect(plan.plan(now: .ms(0)) { $0 == a ? 2 : 1 } == [.cancel(1), .open(3, leader: 1, [start(b, .offset(7))])])
  }

  @Test("one stream for each leader")
  func oneStreamPerLeader() {
    var plan = FetchPlan(resetPolicy: .fail)
    plan.assign([start(a), start(b, .end), start(c, .timestamp(5))])
    let effects = plan.plan(now: .ms(0)) { $0 == b ? 2 : 1 }
    #expect(
      effects == [.open(1, leader: 1, [start(a), start(c, .timestamp(5))]), .open(2, leader: 2, [start(b, .end)])])
    #expect(plan.plan(now: .ms(0)) { $0 == b ? 2 : 1 } == [])
  }

  @Test("a partition that comes later does not interrupt the others")
  func laterPartition() {
    var plan = reading()
    plan.assign([start(c)])
    #expect(plan.plan(now: .ms(0)) { _ in 1 } == [.open(2, leader: 1, [start(c)])])
  }

  @Test("too many streams to one leader become one")
  func merging() {
    var plan = FetchPlan(resetPolicy: .fail)
    for index in 0..<Int32(FetchPlan.streamsPerLeaderMax) {
      plan.assign([start(TopicPartition("t", index))])
      #expect(plan.plan(now: .ms(0)) { _ in 1 }.count == 1)
    }
    plan.assign([start(TopicPartition("u", 0))])
    let effects = plan.plan(now: .ms(0)) { _ in 1 }
    #expect(effects.count == FetchPlan.streamsPerLeaderMax + 1)
    guard case .open(9, leader: 1, let all) = effects.last else {
      Issue.record("\(effects)")
      return
    }
    #expect(all.count == 9)
  }

  @Test("a partition that goes is cut out, and the rest of its stream goes on where it was")
  func cutOut() {
    var plan = reading()
    #expect(plan.reads(b, on: 1))
    plan.received(b, on: 1, nextOffset: 20, isEnd: false)
    plan.unassign([a])
    #expect(plan.plan(now: .ms(0)) { _ in 1 } == [.cancel(1), .open(2, leader: 1, [start(b, .offset(20))])])
    #expect(!plan.reads(a, on: 1))
    #expect(!plan.reads(b, on: 1))
    #expect(plan.reads(b, on: 2))
    plan.unassign([b])
    #expect(plan.plan(now: .ms(0)) { _ in 1 } == [.cancel(2)])
  }

  @Test("a partition that got another leader is read there, from where it was")
  func leaderChange() {
    var plan = reading()
    #expect(plan.reads(a, on: 1))
    plan.received(a, on: 1, nextOffset: 9, isEnd: false)
    #expect(plan.plan(now: .ms(0)) { $0 == a ? 2 : 1 } == [.open(2, leader: 2, [start(a, .offset(9))])])
    #expect(!plan.reads(a, on: 1))
    #expect(plan.reads(b, on: 1))
  }

  @Test("a refused partition waits, asks for the leader, and is read again; the others go on")
  func refusedPartition() {
    var plan = reading()
    var random = random
    plan.partitionFailed(a, on: 1, error: error(.notLeader, isRetriable: true), now: .ms(0), using: &random)
    let first = plan.plan(now: .ms(0)) { _ in 1 }
    #expect(first.first == .refresh(topic: "t"))
    guard case .wake(let at) = first.last, first.count == 2 else {
      Issue.record("\(first)")
      return
    }
    #expect(plan.reads(b, on: 1))
    #expect(plan.plan(now: at) { $0 == a ? 3 : 1 } == [.open(2, leader: 3, [start(a)])])
  }

  @Test("a broken stream is opened again for all its partitions")
  func brokenStream() {
    var plan = reading()
    var random = random
    plan.received(a, on: 1, nextOffset: 4, isEnd: false)
    plan.streamEnded(1, error: nil, now: .ms(0), using: &random)
    let waiting = plan.plan(now: .ms(0)) { _ in 1 }
    #expect(waiting.contains(.refresh(topic: "t")))
    #expect(
      plan.plan(now: .ms(100)) { _ in 1 } == [.open(2, leader: 1, [start(a, .offset(4)), start(b, .offset(7))])])
  }

  @Test("without a leader it asks and waits; when the metadata change it goes on at once")
  func noLeader() {
    var plan = FetchPlan(resetPolicy: .fail)
    plan.assign([start(a)])
    #expect(plan.plan(now: .ms(0)) { _ in nil } == [.refresh(topic: "t"), .wake(.ms(1000))])
    #expect(plan.plan(now: .ms(10)) { _ in 1 } == [.wake(.ms(1000))])
    plan.leadersChanged { _ in 1 }
    #expect(plan.plan(now: .ms(10)) { _ in 1 } == [.open(1, leader: 1, [start(a)])])
  }

  @Test(
    "the pause after a failure ends when another broker leads, or the same one again",
    arguments: [([1], false), ([2], true), ([nil, 1], true)] as [([Int32?], Bool)])
  mutating func newLeader(leaders: [Int32?], goesOn: Bool) {
    var plan = reading()
    plan.streamEnded(1, error: nil, now: .ms(0), using: &random)
    for leader in leaders { plan.leadersChanged { _ in leader } }
    let leader = leaders[leaders.count - 1] ?? 0
    let effects = plan.plan(now: .ms(1)) { _ in leader }
    #expect(effects.contains(.open(2, leader: leader, [start(a), start(b, .offset(7))])) == goesOn)
  }

  @Test(
    "an offset outside the log is given up, and its epochs with it",
    arguments: [(ResetPolicy.earliest, StartPosition.beginning), (.latest, .end)])
  func reset(policy: ResetPolicy, position: StartPosition) {
    var plan = FetchPlan(resetPolicy: policy)
    var random = random
    plan.assign([.init(partition: a, position: .offset(5), leaderEpoch: 1, epochs: [.init(leaderEpoch: 1)])])
    _ = plan.plan(now: .ms(0)) { _ in 1 }
    plan.streamEnded(1, error: error(.offsetOutOfRange), now: .ms(0), using: &random)
    #expect(plan.plan(now: .ms(100)) { _ in 1 } == [.open(2, leader: 1, [start(a, position)])])
  }

  @Test("a start at the end that deletion has overtaken skips nothing that is left", arguments: [3, 30])
  mutating func overtakenEnd(offset: Int) {
    var plan = FetchPlan(resetPolicy: .latest)
    plan.assign([start(a, .end)])
    _ = plan.plan(now: .ms(0)) { _ in 1 }
    let refusal = NewswireError(.offsetOutOfRange, "", metadata: ["offset": "\(offset)", "log_start_offset": "5"])
    plan.streamEnded(1, error: refusal, now: .ms(0), using: &random)
    #expect(plan.plan(now: .ms(100)) { _ in 1 } == [.open(2, leader: 1, [start(a, offset < 5 ? .beginning : .end)])])
  }

  @Test("a broker that has not heard of the topic yet is asked again; after a while it is believed")
  func unknownTopic() {
    var plan = reading()
    var random = random
    let reason = error(.unknownTopic)
    plan.partitionFailed(a, on: 1, error: reason, now: .ms(0), using: &random)
    #expect(plan.plan(now: .ms(0)) { _ in 1 }.contains(.refresh(topic: "t")))
    plan.topicDeleted("t", now: .ms(50))
    #expect(plan.plan(now: .ms(100)) { _ in 1 } == [.open(2, leader: 1, [start(a)])])
    plan.partitionFailed(a, on: 2, error: reason, now: .ms(2100), using: &random)
    #expect(plan.plan(now: .ms(2100)) { _ in 1 } == [.cancel(2), .failed(a, reason)])
    plan.unassign([a])
    plan.assign([start(a)])
    #expect(plan.plan(now: .ms(2100)) { _ in nil }.contains(.refresh(topic: "t")))
    plan.topicDeleted("t", now: .ms(2200))
    plan.topicDeleted("t", now: .ms(4300))
    #expect(
      plan.plan(now: .ms(4300)) { _ in nil }.contains {
        if case .failed(a, _) = $0 { true } else { false }
      })
  }

  @Test("another topic of the same name is read from its beginning, as far as it has the partitions")
  func replacedTopic() {
    var plan = reading()
    let missing = plan.topicReplaced("t", partitionCount: 1)
    #expect(missing.allSatisfy { $0.partition >= 1 } && !missing.isEmpty)
    plan.unassign(missing)
    let effects = plan.plan(now: .ms(0)) { _ in 1 }
    #expect(effects.contains(.cancel(1)))
    #expect(effects.contains(.open(2, leader: 1, [.init(partition: a, position: .beginning)])))
  }

  @Test("what cannot be read is told once")
  func failure() {
    var plan = reading()
    var random = random
    let reason = error(.offsetOutOfRange)
    plan.partitionFailed(b, on: 1, error: reason, now: .ms(0), using: &random)
    #expect(plan.plan(now: .ms(0)) { _ in 1 } == [.failed(b, reason)])
    #expect(plan.plan(now: .ms(5000)) { _ in 1 } == [])
  }

  @Test("partitions that have failed together go on together, after one look at their topic")
  func together() {
    var plan = reading()
    var random = SystemRandomNumberGenerator()
    plan.streamEnded(1, error: nil, now: .ms(0), using: &random)
    let effects = plan.plan(now: .ms(0)) { _ in 1 }
    guard case .wake(let at) = effects.last, effects.dropLast() == [.refresh(topic: "t")] else {
      Issue.record("\(effects)")
      return
    }
    #expect(plan.plan(now: at) { _ in 1 } == [.open(2, leader: 1, [start(a), start(b, .offset(7))])])
  }

  @Test("reading is finished when every partition has come to its end")
  func finished() {
    var plan = reading()
    #expect(plan.reads(a, on: 1))
    plan.received(a, on: 1, nextOffset: 3, isEnd: true)
    #expect(!plan.isFinished && !plan.isDrained(1))
    #expect(plan.reads(b, on: 1))
    plan.received(b, on: 1, nextOffset: 7, isEnd: true)
    #expect(plan.isFinished && plan.isDrained(1))
    #expect(plan.close() == [.cancel(1)])
  }
}
