import Model
import Partition
import SegmentedLog
import Testing

@Suite("Deleting records")
struct DeletionTests {
  /// Broker 1 leads with brokers 2 and 3 in sync. All have ten records.
  private func leader(_ overrides: [String: String] = [:]) throws -> Bench {
    var bench = try Bench(overrides)
    _ = bench.lead(isr: [1, 2, 3], replicas: 3)
    _ = try bench.produce(1, [10])
    _ = bench.sync()
    for broker in [2, 3] as [Int32] { _ = bench.holds(broker, 10) }
    #expect(bench.partition.highWatermark == Offset(10))
    return bench
  }

  @Test("records are deleted when every in-sync replica has that on its disk")
  func everywhere() throws {
    var bench = try leader()
    #expect(bench.delete(7, before: 4) == [.moveLogStart(to: Offset(4))])
    #expect(bench.begin(at: 4, settled: 0) == [])
    #expect(bench.begin(at: 4, settled: 4) == [])
    #expect(bench.holds(2, 10, from: 4) == [])
    #expect(bench.holds(3, 10, from: 3) == [])
    #expect(bench.holds(3, 10, from: 4).deleted == [[7, 4]])
  }

  @Test("only a hundred wait at a time")
  func many() throws {
    var bench = try leader()
    for request in 1...100 { #expect(bench.delete(.init(request), before: 4) == [.moveLogStart(to: Offset(4))]) }
    guard case .refuse(RequestID(101), let refusal)? = bench.delete(101, before: 5).first else {
      Issue.record("not refused")
      return
    }
    #expect(refusal.reason == .resourceExhausted)
  }

  @Test("the leader's own disk is waited for, too")
  func ownDisk() throws {
    var bench = try leader()
    _ = bench.delete(7, before: 4)
    for broker in [2, 3] as [Int32] { #expect(bench.holds(broker, 10, from: 6) == []) }
    #expect(bench.begin(at: 4, settled: 0) == [])
    #expect(bench.begin(at: 5, settled: 5).deleted == [[7, 5]])
  }

  @Test("nothing is to be done for what is deleted already")
  func again() throws {
    var bench = try leader()
    _ = bench.begin(at: 4, settled: 4)
    for broker in [2, 3] as [Int32] { _ = bench.holds(broker, 10, from: 4) }
    #expect(bench.delete(7, before: 3) == [.recordsDeleted(RequestID(7), logStartOffset: Offset(4))])
  }

  @Test("what the disk has not noted yet is asked for again")
  func notSettled() throws {
    var bench = try leader()
    _ = bench.begin(at: 4, settled: 0)
    #expect(bench.delete(7, before: 4) == [.moveLogStart(to: Offset(4))])
  }

  @Test("without an offset all that is acknowledged goes, and no more than that can")
  func bounds() throws {
    var bench = try leader()
    _ = try bench.produce(2, [5])
    #expect(bench.delete(7, before: nil) == [.moveLogStart(to: Offset(10))])
    #expect(bench.delete(8, before: 11).refusals == [.offsetOutOfRange])
    #expect(bench.delete(9, before: -1).refusals == [.offsetOutOfRange])
  }

  @Test("a new leader that cannot tell its end yet deletes what it knows of, so that full followers get room")
  func unknownEnd() throws {
    var bench = try Bench(["min.insync.replicas": "2"])
    _ = try bench.receiveAsFollower(10, watermark: 8)
    _ = bench.lead(6, isr: [1], replicas: 3)
    _ = bench.sync()
    #expect(try bench.partition.provisionalOffsets().limit == Offset(10))
    for offset in [nil, 9, 10] as [Int64?] {
      let effects = bench.delete(7, before: offset)
      #expect(effects.first == .moveLogStart(to: Offset(8)) && effects.refusals == [.leaderNotAvailable])
    }
    #expect(bench.delete(8, before: 3) == [.moveLogStart(to: Offset(3))])
    #expect(!bench.delete(9, before: 11).contains(.moveLogStart(to: Offset(8))))
  }

  @Test("a replica that leaves the in-sync set is not waited for; with too few there is no answer")
  func inSyncSet() throws {
    var bench = try leader(["min.insync.replicas": "2"])
    _ = bench.delete(7, before: 4)
    _ = bench.begin(at: 4, settled: 4)
    #expect(bench.holds(2, 10, from: 4) == [])
    #expect(bench.assign(leader: 1, 5, isr: [1]).deleted == [])
    #expect(bench.assign(leader: 1, 5, isr: [1, 2]).deleted == [[7, 4]])
  }

  @Test("whoever comes in sync later has given up what was deleted")
  func joining() throws {
    var bench = try leader(["min.insync.replicas": "2"])
    _ = try bench.produce(2, [5])
    _ = bench.sync()
    _ = bench.holds(2, 15)
    _ = bench.assign(leader: 1, 5, isr: [1, 2])
    _ = bench.delete(7, before: 4)
    _ = bench.begin(at: 4, settled: 4)
    #expect(bench.holds(2, 15, from: 4).deleted == [[7, 4]])
    #expect(bench.holds(3, 15, from: 3).proposed == [])
    #expect(bench.holds(3, 15, from: 4).proposed == [[1, 2, 3]])
  }

  @Test("with flush=os the followers are waited for, too: they may lead next")
  func flushOS() throws {
    var bench = try leader(["flush": "os"])
    _ = bench.delete(7, before: 4)
    #expect(bench.begin(at: 4, settled: 4) + bench.holds(2, 10, from: 4) == [])
    #expect(bench.holds(3, 10, from: 4).deleted == [[7, 4]])
  }

  @Test("whoever waits is told when the leadership ends, the log fails, the records are lost, or the time is over")
  func refusals() throws {
    var bench = try leader()
    _ = bench.delete(7, before: 4)
    #expect(bench.assign(leader: 2, 6, isr: [2, 3]).refusals == [.leaderNotAvailable])

    bench = try leader()
    _ = bench.delete(7, before: 4)
    #expect(bench.handle(.logFailed(Refusal(.diskFailed, "broken"))).refusals == [.diskFailed])

    bench = try leader()
    _ = bench.delete(7, before: 4)
    #expect(bench.handle(.appendsDiscarded(Refusal(.diskFull, "full"), ends(3, 3, 3))).refusals == [.diskFull])

    bench = try leader()
    _ = bench.delete(7, before: 4)
    bench.instant = bench.instant + .seconds(20)
    #expect(bench.handle(.timeElapsed).refusals == [])
    bench.instant = bench.instant + .milliseconds(1)
    #expect(bench.handle(.timeElapsed).refusals == [.deadlineExceeded])
  }

  @Test("a deletion outlasts a write that finds the disk full, and is tried until the log has taken it")
  func fullDisk() throws {
    var bench = try Bench()
    _ = bench.lead(isr: [1], replicas: 1)
    _ = try bench.produce(1, [10])
    _ = bench.sync()
    _ = bench.delete(7, before: 4)
    #expect(bench.handle(.appendsDiscarded(Refusal(.diskFull, "full"), bench.partition.log)).refusals == [])
    #expect(bench.partition.needsTicks)
    #expect(bench.handle(.timeElapsed) == [.moveLogStart(to: Offset(4))])
    #expect(bench.begin(at: 4, settled: 4).deleted == [[7, 4]])
    #expect(!bench.partition.needsTicks)
  }

  @Test(
    "a deletion that takes too long names who is late",
    arguments: [(0, [1, 2], "disk of broker 1"), (4, [1, 2], "not all in-sync"), (4, [1], "too few replicas")])
  func late(settled: Int64, isr: [Int32], culprit: String) throws {
    var bench = try leader(["min.insync.replicas": "2"])
    _ = bench.assign(leader: 1, 5, isr: isr)
    _ = bench.delete(7, before: 4)
    _ = bench.begin(at: 4, settled: settled)
    bench.instant = bench.instant + .seconds(21)
    let messages = bench.handle(.timeElapsed).compactMap {
      if case .refuse(_, let why) = $0 { why.message } else { nil }
    }
    #expect(messages.map { $0.contains(culprit) } == [true])
  }

  @Test("only the leader deletes")
  func follower() throws {
    var bench = try Bench()
    _ = bench.assign(leader: 2, 5, isr: [1, 2])
    #expect(bench.delete(7, before: 0).refusals == [.notLeader])
  }

  @Test("what a full disk has kept from noting where the log begins is asked for again")
  func settling() throws {
    var bench = try leader()
    _ = bench.begin(at: 4, settled: 0)
    #expect(bench.partition.needsTicks)
    #expect(bench.handle(.timeElapsed).contains(.moveLogStart(to: Offset(4))))
    _ = bench.begin(at: 4, settled: 4)
    #expect(!bench.handle(.timeElapsed).contains(.moveLogStart(to: Offset(4))))
  }

  @Test("a log that begins within a batch is copied from where its first batch does")
  func withinBatch() throws {
    var bench = try leader()
    var ends = bench.partition.log
    (ends.logStartOffset, ends.keptStartOffset) = (Offset(4), Offset(2))
    _ = bench.handle(.logAdvanced(ends))
    #expect(bench.asks(2, end: 1, lastEpoch: nil).followerAnswers == [.beginAt(Offset(2))])
    #expect(
      bench.asks(2, end: 2, lastEpoch: nil).followerAnswers
        == [.agreed(highWatermark: Offset(10), logStartOffset: Offset(4))])
  }

  @Test("a follower tells where its log begins, once its disk has that")
  func tells() throws {
    var bench = try Bench()
    _ = try bench.receiveAsFollower(10, watermark: 8)
    #expect(try bench.receive([], epoch: 5, watermark: 8, start: 4) == [.moveLogStart(to: Offset(4))])
    #expect(bench.begin(at: 4, settled: 0).toldStarts == [])
    #expect(bench.begin(at: 4, settled: 4).toldStarts == [4])
    #expect(bench.begin(at: 4, settled: 4).toldStarts == [])
    #expect(bench.handle(.feedInterrupted(BrokerID(2))).asked.map(\.logStartOffset) == [Offset(4)])
  }

  @Test("a follower whose log has refused to move its start asks it again, until it has")
  func refusedStart() throws {
    var bench = try Bench()
    _ = try bench.receiveAsFollower(10, watermark: 8)
    _ = try bench.receive([], epoch: 5, watermark: 8, start: 4)
    #expect(bench.partition.needsTicks)
    #expect(bench.handle(.timeElapsed) == [.moveLogStart(to: Offset(4))])
    _ = bench.begin(at: 4, settled: 4)
    #expect(!bench.partition.needsTicks && bench.handle(.timeElapsed) == [])
  }

  @Test("a follower whose full disk has refused batches deletes them once it has them")
  func afterFullDisk() throws {
    var bench = try Bench()
    _ = try bench.receiveAsFollower(10, watermark: 10)
    _ = try bench.receive([(10, 10, 5)], epoch: 5, watermark: 20)
    _ = bench.handle(.appendsDiscarded(Refusal(.diskFull, "full"), ends(10, 10, 10)))
    _ = bench.handle(.feedInterrupted(BrokerID(2)))
    #expect(
      bench.answer(.agreed(highWatermark: Offset(20), logStartOffset: Offset(15))) == [.moveLogStart(to: Offset(10))])
    #expect(
      try bench.receive([(10, 10, 5)], epoch: 5, watermark: 20, start: 15).contains(.moveLogStart(to: Offset(15))))
  }
}
