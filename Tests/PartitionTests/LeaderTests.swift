import Model
import Partition
import RecordBatch
import SegmentedLog
import Testing

@Suite("Replication: the leader")
struct LeaderTests {
  /// Broker 1 leads three replicas in epoch 5, with ten records of that epoch.
  private func bench(isr: [Int32] = [1, 2, 3], _ overrides: [String: String] = [:]) throws -> Bench {
    var bench = try Bench(overrides)
    _ = bench.lead(isr: isr, replicas: 3)
    _ = try bench.produce(1, [10], acks: .leader)
    _ = bench.sync()
    return bench
  }

  @Test("a follower whose log is a beginning of the leader's gets what comes behind")
  func agreed() throws {
    var bench = try bench()
    let agreed = FollowerAnswer.agreed(highWatermark: .zero, logStartOffset: .zero)
    #expect(bench.asks(2, end: 0, lastEpoch: nil).followerAnswers == [agreed])
    #expect(bench.asks(2, end: 10, lastEpoch: 5).followerAnswers == [agreed])
  }

  @Test("an empty follower that starts behind records of this leadership starts over")
  func emptyBehindRecords() throws {
    var bench = try Bench()
    _ = bench.handle(.logAdvanced(ends(10, 10, 10)))
    _ = bench.lead(isr: [1, 2], replicas: 3)
    _ = bench.handle(.logAdvanced(ends(20, 20, 20)))
    #expect(bench.asks(3, end: 11, lastEpoch: nil).followerAnswers == [.beginAt(.zero)])
    #expect(
      bench.asks(3, end: 10, lastEpoch: nil).followerAnswers == [.agreed(highWatermark: .zero, logStartOffset: .zero)])
  }

  @Test("a follower that diverges is told the end of the last epoch that both may have")
  func diverged() throws {
    var bench = try Bench()
    bench.history.epochs = try #require(
      LeaderEpochHistory(entries: [
        .init(epoch: LeaderEpoch(1), startOffset: .zero), .init(epoch: LeaderEpoch(3), startOffset: Offset(4)),
      ]))
    _ = bench.handle(.logAdvanced(ends(10, 10, 10)))
    _ = bench.lead(isr: [1, 2, 3], replicas: 3)
    let cases: [(end: Int64, lastEpoch: Int32, epoch: Int32, cut: Int64)] = [
      (12, 3, 3, 10), (6, 2, 1, 4), (7, 1, 1, 4), (11, 4, 3, 10), (3, 3, 1, 4), (4, 3, 1, 4),
    ]
    for (end, lastEpoch, epoch, cut) in cases {
      #expect(
        bench.asks(2, end: end, lastEpoch: lastEpoch).followerAnswers
          == [.diverged(epoch: LeaderEpoch(epoch), endOffset: Offset(cut))], "end \(end), epoch \(lastEpoch)")
    }
    #expect(bench.asks(2, end: 3, lastEpoch: 0).followerAnswers == [.beginAt(.zero)])
  }

  @Test("only a follower that is in sync is told how far it has to agree")
  func tellsAcknowledged() throws {
    for (isr, acknowledged) in [([1, 2], 10), ([1], 0)] as [([Int32], Int64)] {
      var bench = try Bench(["min.insync.replicas": "1"])
      _ = bench.lead(isr: isr, replicas: 2)
      _ = try bench.produce(1, [10])
      _ = bench.holds(2, 10)
      _ = bench.sync()
      #expect(
        bench.asks(2, end: 12, lastEpoch: 5).followerAnswers
          == [.diverged(epoch: LeaderEpoch(5), endOffset: Offset(10), acknowledged: Offset(acknowledged))])
    }
  }

  @Test("a log with a leader epoch that nobody has led in is damaged, whatever its role would be", arguments: [1, 2])
  func futureEpochRefusal(leader: Int32) throws {
    var bench = try Bench()
    bench.history.epochs.append(LeaderEpoch(6), at: .zero)
    _ = bench.handle(.logAdvanced(ends(10, 10, 10)))
    let effects = bench.assign(leader: leader, 5, isr: [1, 2, 3])
    guard case .failed(let refusal) = bench.partition.role else {
      Issue.record("it was given a role")
      return
    }
    #expect(refusal.reason == .dataCorrupt)
    #expect(effects == [.reportDamage(refusal)])
    #expect(throws: refusal) { try bench.partition.bounds(from: .zero, mayFollow: true) }
  }

  @Test("a follower that ends before the leader's log begins has to begin anew")
  func startOver() throws {
    var bench = try bench()
    _ = bench.handle(.logAdvanced(ends(10, 10, 10, start: 6)))
    #expect(bench.asks(2, end: 5, lastEpoch: 5).followerAnswers == [.beginAt(Offset(6))])
  }

  @Test("who has no replica, or another epoch, is not served")
  func notServed() throws {
    var bench = try bench()
    func reason(_ effects: [PartitionEffect]) -> ErrorReason? {
      guard case .refused(let refusal)? = effects.followerAnswers.first else { return nil }
      return refusal.reason
    }
    #expect(reason(bench.asks(4, end: 0, lastEpoch: nil)) == .ineligibleReplica)
    #expect(reason(bench.asks(2, end: 0, lastEpoch: nil, epoch: 4)) == .fencedLeaderEpoch)
    #expect(reason(bench.asks(2, end: 0, lastEpoch: nil, epoch: 6)) == .unknownLeaderEpoch)
    #expect(bench.holds(2, 10, epoch: 4) == [])
    #expect(bench.holds(2, 11) == [])
  }

  @Test("a follower comes in sync only behind the high watermark and the epoch's start")
  func growth() throws {
    var bench = try Bench(["min.insync.replicas": "1"])
    _ = try bench.receiveAsFollower(10)
    _ = bench.lead(6, isr: [1], replicas: 3)
    // As the only in-sync replica, the leader has acknowledged its whole log.
    #expect(bench.partition.highWatermark == Offset(10))
    _ = try bench.produce(1, [5])
    #expect(bench.sync().watermarks == [15])
    #expect(bench.holds(2, 14, epoch: 6).proposed == [])
    #expect(bench.holds(2, 15, epoch: 6).proposed == [[1, 2]])

    var other = try Bench(["min.insync.replicas": "2"])
    _ = try other.receiveAsFollower(10)
    _ = other.lead(6, isr: [1], replicas: 3)
    // The high watermark stays for lack of replicas, so the start of the epoch is the bound.
    #expect(other.partition.highWatermark == Offset(0))
    #expect(other.holds(2, 9, epoch: 6).proposed == [])
    let proposal = try #require(other.holds(2, 10, epoch: 6).proposals.first)
    #expect(proposal.leaderEpoch == LeaderEpoch(6))
    #expect(proposal.members.map(\.epoch) == [BrokerEpoch(100), BrokerEpoch(200)])
    #expect(other.partition.highWatermark == Offset(0))
    #expect(other.lead(6, isr: [1, 2], replicas: 3).watermarks == [10])
  }

  @Test("until a proposal is answered, the members of both sets hold the high watermark")
  func maximalSet() throws {
    var bench = try bench(isr: [1, 2], ["min.insync.replicas": "1"])
    #expect(bench.holds(2, 10).watermarks == [10])
    let proposal = try #require(bench.holds(3, 10).proposals.first)
    #expect(proposal.members.map(\.broker.rawValue) == [1, 2, 3])
    _ = try bench.produce(2, [1])
    #expect(bench.sync().watermarks == [])
    #expect(bench.holds(2, 11).watermarks == [])
    #expect(bench.holds(3, 11).acknowledged == [2])

    _ = try bench.produce(3, [1])
    _ = bench.sync()
    #expect(bench.holds(2, 12).watermarks == [])
    // A definite refusal: the proposed follower is not in the set and no longer counts.
    let effects = bench.handle(.inSyncSetRefused(proposal))
    #expect(effects.acknowledged == [3])
    #expect(effects.proposed == [])
  }

  @Test("a shrunken set counts only when the coordinator has said so")
  func shrinking() throws {
    var bench = try bench(["min.insync.replicas": "1"])
    _ = bench.holds(2, 10)
    _ = bench.holds(3, 4)
    bench.instant = bench.instant + .seconds(10)
    _ = bench.holds(2, 10)
    #expect(bench.handle(.timeElapsed).proposed == [])
    bench.instant = bench.instant + .milliseconds(1)
    #expect(bench.handle(.timeElapsed).proposed == [[1, 2]])
    #expect(bench.partition.highWatermark == Offset(4))
    #expect(bench.handle(.timeElapsed).proposed == [])
    let answer = PartitionEvent.inSyncSetDecided(
      leaderEpoch: LeaderEpoch(5), PartitionEpoch(2), [BrokerID(1), BrokerID(2)])
    #expect(bench.handle(answer).watermarks == [10])
    // Metadata older than the answer changes nothing.
    _ = bench.handle(
      .roleAssigned(
        assignment(leader: 1, epoch: 5, partitionEpoch: 1, isr: [1, 2, 3], replicas: 3), as: BrokerEpoch(100)))
    _ = try bench.produce(2, [1])
    _ = bench.sync()
    #expect(bench.holds(2, 11).acknowledged == [2])
  }

  @Test("who is left out of a set that is at its least stays out until he has caught up")
  func leftOut() throws {
    var bench = try bench(isr: [1, 2], ["min.insync.replicas": "2"])
    _ = bench.holds(2, 4)
    bench.instant = bench.instant + .seconds(11)
    #expect(bench.handle(.timeElapsed).proposed == [[1]])
    let answer = PartitionEvent.inSyncSetDecided(leaderEpoch: LeaderEpoch(5), PartitionEpoch(2), [BrokerID(1)])
    #expect(bench.handle(answer).proposed == [])
    #expect(bench.lead(isr: [1], replicas: 3).proposed == [])
    #expect(bench.handle(.timeElapsed).proposed == [])
    #expect(bench.holds(2, 10).proposed == [[1, 2]])
  }

  /// A leader on its own, whose follower has confirmed each write only after the next for just over two seconds.
  private func benchWithLateFollower() throws -> Bench {
    var bench = try bench(isr: [1], ["min.insync.replicas": "1"])
    for step in 0...20 as ClosedRange<Int64> {
      bench.instant = bench.instant + .milliseconds(100)
      _ = try bench.produce(UInt64(step) + 10, [1])
      #expect(bench.sync().watermarks == [11 + step])
      #expect(bench.holds(2, 10 + step).proposed == [])
    }
    _ = try bench.produce(100, [1])
    #expect(bench.sync().watermarks == [])
    return bench
  }

  @Test(
    "the high watermark waits a moment for a follower that always confirms late, so that it can join",
    arguments: [[31, 32], [32]])
  func lateJoiner(reports: [Int64]) throws {
    var bench = try benchWithLateFollower()
    let effects = reports.flatMap { bench.holds(2, $0) }
    #expect(effects.proposed == [[1, 2]])
    #expect(effects.acknowledged == [100])
  }

  @Test("but only for a second, and not again soon")
  func deadJoiner() throws {
    var bench = try benchWithLateFollower()
    bench.instant = bench.instant + .seconds(1)
    #expect(bench.handle(.timeElapsed).acknowledged == [100])
    for step in 0..<50 as Range<Int64> {
      bench.instant = bench.instant + .milliseconds(100)
      _ = try bench.produce(UInt64(step) + 200, [1])
      #expect(bench.sync().watermarks == [33 + step])
      _ = bench.holds(2, 32 + step)
    }
  }

  @Test("a follower that is awaited or proposed no longer counts as catching up")
  func awaitedJoiner() throws {
    func catchingUp(_ bench: Bench) -> [Int32] { [2, 3].filter { bench.partition.isCatchingUp(BrokerID($0)) } }
    var bench = try bench(isr: [1], ["min.insync.replicas": "1"])
    var hurried: [Int64] = []
    for step in 0...20 as ClosedRange<Int64> {
      #expect(catchingUp(bench) == [2, 3])
      bench.instant = bench.instant + .milliseconds(100)
      _ = try bench.produce(UInt64(step) + 10, [1])
      _ = bench.sync()
      if bench.holds(2, 10 + step).contains(.hurryFollowers) { hurried.append(step) }
    }
    #expect(hurried == [20] && catchingUp(bench) == [3])
    #expect(!bench.holds(2, 30).contains(.hurryFollowers))
    #expect(bench.holds(2, 31).proposed == [[1, 2]] && catchingUp(bench) == [3])

    var quiet = try self.bench(isr: [1], ["min.insync.replicas": "1"])
    #expect(quiet.holds(3, 10).contains(.hurryFollowers) && catchingUp(quiet) == [2])
  }

  @Test("a follower that is always a little behind a growing log stays in sync")
  func movingTarget() throws {
    var bench = try bench(isr: [1, 2], ["min.insync.replicas": "1"])
    for step in 0..<30 as Range<Int64> {
      _ = try bench.produce(UInt64(step) + 10, [10])
      _ = bench.sync()
      _ = bench.holds(2, 10 + step * 10)
      bench.instant = bench.instant + .seconds(1)
      #expect(bench.handle(.timeElapsed).proposed == [])
    }
  }

  @Test("after a refusal it is proposed again when some time has gone by, without another report")
  func proposedAfterRefusal() throws {
    var bench = try bench(isr: [1, 2], ["min.insync.replicas": "1"])
    _ = bench.holds(2, 10)
    let proposal = try #require(bench.holds(3, 10).proposals.first)
    #expect(bench.handle(.inSyncSetRefused(proposal)).proposed == [])
    #expect(bench.holds(3, 10).proposed == [])
    bench.instant = bench.instant + .milliseconds(501)
    #expect(bench.handle(.timeElapsed).proposed == [[1, 2, 3]])
    // The refusal of an earlier proposal says nothing about this one.
    #expect(bench.lead(isr: [1, 2], replicas: 3).proposed == [[1, 2, 3]])
    _ = try bench.produce(2, [1])
    _ = bench.sync()
    #expect(bench.holds(2, 11).watermarks == [])
    #expect(bench.handle(.inSyncSetRefused(proposal)).watermarks == [])
  }

  @Test("a follower is proposed only while the metadata has the same process as active", arguments: [[], [201]])
  func candidates(processes: [Int64]) throws {
    var bench = try bench()
    for follower in [2, 3] as [Int32] { _ = bench.holds(follower, 10) }
    let back = assignment(leader: 1, epoch: 5, partitionEpoch: 9, isr: [1, 2], replicas: 3)
    var gone = back
    gone.candidates = processes.map { .init(broker: BrokerID(3), epoch: BrokerEpoch($0)) }
    #expect(bench.handle(.roleAssigned(gone, as: BrokerEpoch(100))) + bench.handle(.timeElapsed) == [])
    #expect(bench.handle(.roleAssigned(back, as: BrokerEpoch(100))).proposed == [[1, 2, 3]])
  }

  @Test("followers of a log at rest stay in sync when it grows again")
  func atRest() throws {
    var bench = try bench(isr: [1, 2, 3], ["min.insync.replicas": "1"])
    for follower in [2, 3] as [Int32] { _ = bench.holds(follower, 10) }
    bench.instant = bench.instant + .seconds(60)
    _ = try bench.produce(2, [1])
    #expect(bench.handle(.timeElapsed).proposed == [])
    #expect(bench.holds(2, 11).proposed == [])
    // Broker 3 does not answer any more.
    bench.instant = bench.instant + .seconds(5)
    _ = try bench.produce(3, [1])
    _ = bench.holds(2, 12)
    bench.instant = bench.instant + .milliseconds(5001)
    #expect(bench.handle(.timeElapsed).proposed == [], "the leader's own disk has not taken the records yet")
    _ = bench.sync()
    _ = bench.holds(2, 12)
    #expect(bench.handle(.timeElapsed).proposed == [[1, 2]])
  }

  @Test("a proposal without an answer is made again, the same")
  func repeated() throws {
    var bench = try bench(isr: [1, 2], ["min.insync.replicas": "1"])
    _ = bench.holds(2, 10)
    let first = bench.holds(3, 10).proposals
    #expect(bench.handle(.timeElapsed).proposals == [])
    bench.instant = bench.instant + .seconds(3)
    #expect(bench.handle(.timeElapsed).proposals == first)
  }

  @Test("what an earlier process of a follower said counts no more")
  func earlierProcess() throws {
    var bench = try bench(isr: [1, 2], ["min.insync.replicas": "1"])
    #expect(bench.holds(2, 3, process: 300).watermarks == [3])
    #expect(bench.holds(2, 10, process: 200).watermarks == [])
    #expect(bench.holds(2, 10, process: 300).watermarks == [10])
  }

  @Test("with too few in sync nothing is acknowledged, whoever else holds it")
  func tooFew() throws {
    var bench = try bench(["min.insync.replicas": "2"])
    _ = bench.holds(2, 10)
    _ = bench.holds(3, 10)
    _ = try bench.produce(2, [1])
    _ = bench.sync()
    _ = bench.lead(isr: [1], replicas: 3)
    #expect(bench.holds(2, 11).watermarks == [])
    #expect(bench.lead(isr: [1, 2], replicas: 3).acknowledged == [2])
  }

  @Test("an answer says how many replicas hold the records and how many have them on disk")
  func replicasInAnswer() throws {
    for (flush, synced) in [("disk", 3), ("os", 1)] {
      var bench = try bench(["flush": flush])
      _ = bench.holds(2, 10)
      _ = bench.holds(3, 10)
      _ = try bench.produce(2, [1])
      _ = bench.sync()
      _ = bench.holds(2, 11)
      let answer = try #require(bench.holds(3, 11).answers.first)
      #expect(answer.replicas == 3 && answer.replicasSynced == synced, "flush=\(flush)")
    }
  }
}
