import Model
import Partition
import RecordBatch
import SegmentedLog
import Testing

@Suite("Replication: a follower")
struct FollowerTests {
  @Test("it says where it is, and takes nothing before the leader has agreed")
  func asking() throws {
    var bench = try Bench()
    let asked = bench.assign(leader: 2, 5, isr: [1, 2]).asked
    #expect(asked.map(\.logEndOffset) == [.zero])
    #expect(asked.map(\.lastEpoch) == [nil])
    #expect(asked.map(\.replica.epoch) == [BrokerEpoch(100)])
    #expect(try bench.receive([(0, 2, 5)], epoch: 5) == [])
    bench.instant = bench.instant + .milliseconds(501)
    #expect(bench.handle(.timeElapsed).asked == asked)
    #expect(bench.handle(.feedInterrupted(BrokerID(3))) == [])
    #expect(bench.handle(.feedInterrupted(BrokerID(2))).asked == asked)
  }

  @Test("it appends what follows, tells what is on its disk, and learns the high watermark")
  func copying() throws {
    var bench = try Bench()
    _ = bench.assign(leader: 2, 5, isr: [1, 2])
    _ = bench.agree()
    let effects = try bench.receive([(0, 2, 3), (2, 3, 5)], epoch: 5, watermark: 4)
    #expect(effects.appends.map(\.baseOffset) == [Offset(0), Offset(2)])
    #expect(effects.appends.map(\.leaderEpoch) == [LeaderEpoch(3), LeaderEpoch(5)])
    #expect(effects.appends.map(\.sync) == [.immediately, .immediately])
    #expect(effects.watermarks == [4])
    #expect(effects.told == [])
    #expect(bench.handle(.logAdvanced(ends(5, 5, 2))).told == [2])
    #expect(bench.handle(.logAdvanced(ends(5, 5, 5))).told == [5])
    #expect(bench.handle(.logAdvanced(ends(5, 5, 5))).told == [])
    #expect(try bench.receive([], epoch: 5, watermark: 9).watermarks == [5])
    #expect(try bench.produce(1, [1]).refusals == [.notLeader])
  }

  @Test("once its log has failed, the high watermark is the last that it knew, not that of its former role")
  func watermarkOfFailed() throws {
    var bench = try Bench()
    _ = try bench.receiveAsFollower(5, watermark: 4)
    _ = bench.handle(.logFailed(Refusal(.diskFailed, "broken")))
    #expect(bench.partition.knownWatermark == Offset(4))
  }

  @Test("with flush=os it tells what the operating system has")
  func flushByTheSystem() throws {
    var bench = try Bench(["flush": "os"])
    _ = bench.assign(leader: 2, 5, isr: [1, 2])
    _ = bench.agree()
    #expect(try bench.receive([(0, 2, 5)], epoch: 5).appends.map(\.sync) == [.never])
    #expect(bench.handle(.logAdvanced(ends(2, 2, 0))).told == [2])
  }

  @Test("batches that do not follow are not taken, and the leader is asked again")
  func gap() throws {
    for wrong in [[(1, 1, 5)], [(0, 1, 5), (2, 1, 5)], [(0, 1, 6)], [(0, 1, 5), (1, 1, 4)]] as [[(Int64, Int, Int32)]] {
      var bench = try Bench()
      _ = bench.assign(leader: 2, 5, isr: [1, 2])
      _ = bench.agree()
      let effects = try bench.receive(wrong.map { (base: $0.0, count: $0.1, epoch: $0.2) }, epoch: 5)
      #expect(effects.appends == [] && effects.asked.map(\.logEndOffset) == [.zero])
    }
    var bench = try Bench()
    _ = bench.assign(leader: 2, 5, isr: [1, 2])
    _ = bench.agree()
    #expect(try bench.receive([(0, 1, 4)], epoch: 4) == [])
  }

  @Test("old news is ignored, and a gap is noticed even if nothing is behind it")
  func twice() throws {
    var bench = try Bench()
    _ = try bench.receiveAsFollower(10)
    #expect(try bench.receive([], epoch: 5, from: 8) == [])
    #expect(try bench.receive([], epoch: 5, from: 12).asked.map(\.logEndOffset) == [Offset(10)])
  }

  @Test("it asks again if the leader starts over, as that does when it gets the same question twice")
  func startedOver() throws {
    var bench = try Bench()
    _ = try bench.receiveAsFollower(10)
    #expect(try bench.receive([(0, 10, 5), (10, 5, 5)], epoch: 5).asked.map(\.logEndOffset) == [Offset(10)])
  }

  @Test("it cuts its log to where the leader's last common epoch ends in both, and asks again")
  func divergence() throws {
    var bench = try Bench()
    _ = try bench.receiveAsFollower(10)
    _ = bench.assign(leader: 3, 7, isr: [1, 3])
    let answer = FollowerAnswer.diverged(epoch: LeaderEpoch(5), endOffset: Offset(6))
    let effects = bench.answer(answer)
    #expect(effects == [.truncateLog(to: Offset(6))])
    #expect(try bench.receive([(10, 1, 7)], epoch: 7) == [])
    let first = try #require(bench.lastAsked)
    #expect(bench.cut(effects).asked.map(\.logEndOffset) == [Offset(6)])
    // A late duplicate of the answer does not apply to the current log.
    #expect(bench.handle(.leaderAnswered(to: first, answer)) == [])
  }

  @Test("a log that agrees with its leader's only on deleted records begins anew")
  func divergedBeforeStart() throws {
    var bench = try Bench()
    _ = try bench.receiveAsFollower(10)
    _ = bench.begin(at: 8, settled: 8)
    _ = bench.assign(leader: 3, 7, isr: [3])
    #expect(bench.answer(.diverged(epoch: LeaderEpoch(5), endOffset: Offset(6))) == [.emptyLog(beginAt: .zero)])
  }

  @Test("an answer about a tail that a full disk has taken no longer counts")
  func answeredTooLate() throws {
    var bench = try Bench()
    _ = try bench.receiveAsFollower(10)
    _ = bench.assign(leader: 3, 7, isr: [1, 3])
    #expect(bench.lastAsked?.logEndOffset == Offset(10))
    _ = bench.handle(.appendsDiscarded(Refusal(.diskFull, "full"), ends(8, 8, 8)))
    #expect(bench.agree() == [])
    bench.instant = bench.instant + .milliseconds(501)
    #expect(bench.handle(.timeElapsed).asked.map(\.logEndOffset) == [Offset(8)])
  }

  @Test("the answer to a repeated question brings the high watermark, which the leader counts as told")
  func agreedTwice() throws {
    var bench = try Bench()
    _ = try bench.receiveAsFollower(10)
    _ = bench.assign(leader: 3, 7, isr: [1, 3])
    _ = bench.answer(.agreed(highWatermark: Offset(6), logStartOffset: .zero))
    #expect(
      bench.answer(.agreed(highWatermark: Offset(10), logStartOffset: .zero)) == [.highWatermarkMoved(Offset(10))])
  }

  @Test("if the leader has not agreed to a repeated question, it sends nothing more, and is asked anew")
  func notAgreedAgain() throws {
    var bench = try Bench()
    _ = bench.assign(leader: 2, 5, isr: [2])
    _ = bench.agree()
    #expect(bench.answer(.beginAt(Offset(100))).asked.map(\.logEndOffset) == [.zero])
  }

  @Test("one in sync never cuts off what is acknowledged: its log is damaged, or its leader's")
  func inSyncAndDiverged() throws {
    var bench = try Bench()
    _ = try bench.receiveAsFollower(10)
    _ = bench.assign(leader: 3, 7, isr: [1, 3])
    let effects = bench.answer(.diverged(epoch: LeaderEpoch(5), endOffset: Offset(6), acknowledged: Offset(7)))
    guard case .failed(let refusal) = bench.partition.role else {
      Issue.record("it goes on")
      return
    }
    #expect(refusal.reason == .dataCorrupt)
    #expect(effects == [.reportDamage(refusal)])
  }

  @Test("a leader whose log begins later makes it begin anew")
  func startOver() throws {
    var bench = try Bench()
    _ = bench.assign(leader: 2, 5, isr: [2])
    let effects = bench.answer(.beginAt(Offset(100)))
    #expect(effects == [.emptyLog(beginAt: Offset(100))])
    #expect(
      bench.handle(.logTruncated(ends(100, 100, 100, start: 100))).asked.map(\.logEndOffset) == [Offset(100)])
  }

  @Test("one that has begun anew tells what it holds after each agreement, as its question alone does not count")
  func tellsAfterBeginningAnew() throws {
    var bench = try Bench()
    _ = bench.assign(leader: 2, 5, isr: [2])
    _ = bench.answer(.beginAt(Offset(100)))
    _ = bench.handle(.logTruncated(ends(100, 100, 100, start: 100)))
    #expect(
      bench.agree() == [.tellLeader(BrokerID(2), leaderEpoch: LeaderEpoch(5), held: Offset(100), logStart: Offset(100))]
    )
  }

  @Test("one that begins anew holds nothing, where the new log begins or before, until that is on its disk")
  func beginsAnewUnwritten() throws {
    for flush in ["disk", "os"] {
      var bench = try Bench(["flush": flush])
      _ = bench.assign(leader: 2, 5, isr: [2])
      _ = bench.answer(.beginAt(Offset(100)))
      let asked = bench.handle(.logTruncated(ends(100, 0, 0, start: 100, settled: 0))).asked
      #expect(asked.map(\.logEndOffset) == [Offset(100)] && asked.map(\.heldOffset) == [.zero])
      #expect(bench.answer(.agreed(highWatermark: Offset(100), logStartOffset: Offset(100))) == [])
      // The disk is full.
      let effects = bench.handle(.appendsDiscarded(Refusal(.diskFull, "full"), ends(100, 0, 0, start: 100, settled: 0)))
      #expect(effects == [.stopFeed(try #require(bench.partition.leader))])
      bench.instant = bench.instant + .milliseconds(501)
      #expect(bench.handle(.timeElapsed).asked.map(\.heldOffset) == [.zero])
      #expect(bench.answer(.agreed(highWatermark: Offset(100), logStartOffset: Offset(100))) == [])
      #expect(
        bench.handle(.logAdvanced(ends(100, 100, 100, start: 100)))
          == [.tellLeader(BrokerID(2), leaderEpoch: LeaderEpoch(5), held: Offset(100), logStart: Offset(100))])
    }
  }

  @Test("a role that is assigned while the log is being cut waits for it")
  func assignedWhileCutting() throws {
    var bench = try Bench(["min.insync.replicas": "1"])
    _ = try bench.receiveAsFollower(10)
    _ = bench.assign(leader: 3, 7, isr: [1, 3])
    let effects = bench.answer(.diverged(epoch: LeaderEpoch(5), endOffset: Offset(6)))
    #expect(bench.assign(leader: 1, 8, isr: [1]) == [])
    #expect(try bench.produce(1, [1]).refusals == [.leaderNotAvailable])
    _ = bench.cut(effects)
    #expect(bench.partition.leaderEpoch == LeaderEpoch(8))
    #expect(try bench.produce(2, [1]).appends.map(\.baseOffset) == [Offset(6)])
  }

  @Test("it gives up records as the leader does, never above the high watermark")
  func logStart() throws {
    var bench = try Bench()
    _ = try bench.receiveAsFollower(10, watermark: 8)
    #expect(try bench.receive([], epoch: 5, watermark: 8, start: 9) == [.moveLogStart(to: Offset(8))])
    #expect(try bench.receive([], epoch: 5, watermark: 8, start: 9) == [])
    // The log may have failed to do so.
    _ = bench.handle(.feedInterrupted(BrokerID(2)))
    #expect(
      bench.answer(.agreed(highWatermark: Offset(8), logStartOffset: Offset(8))).contains(.moveLogStart(to: Offset(8))))
  }

  @Test("one that comes to lead goes on from the high watermark that it knows")
  func comesToLead() throws {
    var bench = try Bench()
    _ = try bench.receiveAsFollower(10, watermark: 8)
    _ = bench.lead(6, isr: [1, 2, 3], replicas: 3)
    #expect(bench.partition.highWatermark == Offset(8))
    // Records after it are not lost, but not yet known to be on every replica.
    #expect(try bench.partition.bounds(from: Offset(10)).limit == Offset(8))
  }

  @Test("but not from one among batches that it may fail to write, whose offsets would then pass for acknowledged")
  func comesToLeadUnwritten() throws {
    var bench = try Bench(["min.insync.replicas": "1"])
    _ = try bench.receiveAsFollower(6)
    _ = try bench.receive([(6, 4, 5)], epoch: 5, watermark: 10)
    _ = bench.lead(6, isr: [1], replicas: 3)
    _ = bench.handle(.appendsDiscarded(Refusal(.diskFull, "full"), ends(6, 6, 6)))
    #expect(bench.partition.highWatermark == Offset(6))
  }

  @Test("a full disk is given time before the leader is asked again")
  func fullDisk() throws {
    var bench = try Bench()
    _ = try bench.receiveAsFollower(10)
    #expect(bench.handle(.appendsDiscarded(Refusal(.diskFull, "full"), ends(8, 8, 8))).asked == [])
    bench.instant = bench.instant + .milliseconds(501)
    #expect(bench.handle(.timeElapsed).asked.map(\.logEndOffset) == [Offset(8)])
  }

  @Test("a cut that a full disk has put off is asked for again, and not at once")
  func truncationDeferred() throws {
    var bench = try Bench()
    _ = try bench.receiveAsFollower(10)
    _ = bench.handle(.feedInterrupted(BrokerID(2)))
    let diverged = FollowerAnswer.diverged(epoch: LeaderEpoch(5), endOffset: Offset(6))
    #expect(bench.answer(diverged) == [.truncateLog(to: Offset(6))])
    #expect(bench.handle(.truncationDeferred(ends(10, 10, 10))) == [])
    bench.instant = bench.instant + .milliseconds(501)
    #expect(bench.handle(.timeElapsed).asked.map(\.logEndOffset) == [Offset(10)])
    #expect(bench.answer(diverged) == [.truncateLog(to: Offset(6))])
  }

  @Test("a log that was to begin anew, but could not, does not take its old records for acknowledged")
  func beginningPutOff() throws {
    var bench = try Bench()
    _ = try bench.receiveAsFollower(15, watermark: 4)
    _ = bench.handle(.feedInterrupted(BrokerID(2)))
    #expect(bench.answer(.beginAt(Offset(100))) == [.emptyLog(beginAt: Offset(100))])
    _ = bench.handle(.truncationDeferred(ends(15, 15, 15)))
    _ = bench.lead(6, isr: [1], replicas: 3)
    #expect(bench.partition.highWatermark == Offset(4))
  }

  @Test("a new leader says nothing of what it has from its predecessor and has not written yet: it may be given up")
  func unwrittenTail() throws {
    var bench = try Bench()
    _ = bench.assign(leader: 2, 5, isr: [1, 2, 3])
    _ = bench.agree()
    _ = try bench.receive([(0, 6, 5)], epoch: 5)
    _ = bench.sync()
    _ = try bench.receive([(6, 4, 5)], epoch: 5)
    _ = bench.lead(6, isr: [1, 3], replicas: 3)
    guard case .refused(let refusal)? = bench.asks(3, end: 10, lastEpoch: 5, held: 10, epoch: 6).followerAnswers.first
    else {
      Issue.record("the follower was told more than is certain")
      return
    }
    #expect(refusal.reason == .leaderNotAvailable)
    #expect(bench.asks(3, end: 6, lastEpoch: 5, held: 6, epoch: 6).followerAnswers.first != nil)
    _ = bench.handle(.appendsDiscarded(Refusal(.diskFull, "full"), ends(6, 6, 6)))
    bench.history.epochs.truncate(to: Offset(6))
    #expect(
      bench.asks(3, end: 10, lastEpoch: 5, held: 10, epoch: 6).followerAnswers.first
        == .diverged(epoch: LeaderEpoch(5), endOffset: Offset(6), acknowledged: Offset(6)))
  }

  @Test("a new leader tells a follower that is ahead to cut, without waiting for its own first writes")
  func ownUnwrittenTail() throws {
    var bench = try Bench()
    _ = try bench.receiveAsFollower(6)
    _ = bench.lead(6, isr: [1, 3], replicas: 3)
    _ = try bench.produce(1, [8])
    #expect(
      bench.asks(3, end: 10, lastEpoch: 5, held: 10, epoch: 6).followerAnswers.first
        == .diverged(epoch: LeaderEpoch(5), endOffset: Offset(6), acknowledged: .zero))
    // These have been sent to nobody.
    #expect(
      bench.asks(3, end: 14, lastEpoch: 6, held: 14, epoch: 6).followerAnswers.first
        == .refused(
          Refusal(.leaderNotAvailable, "broker 1 has written \(bench.partition.name) up to 6 so far, not to 14")))
  }
}

extension Bench {
  /// Makes the partition follow broker 2 in epoch 5 up to `end`, with everything durable.
  mutating func receiveAsFollower(_ end: Int, watermark: Int64 = 0) throws -> [PartitionEffect] {
    _ = assign(leader: 2, 5, isr: [1, 2])
    _ = agree()
    _ = try receive([(0, end, 5)], epoch: 5, watermark: watermark)
    return sync()
  }
}
