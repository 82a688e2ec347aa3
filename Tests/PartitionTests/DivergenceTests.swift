import Model
import Partition
import SegmentedLog
import Testing

@Suite("A reader that comes from another leader")
struct DivergenceTests {
  /// The verdict of a replica in epoch 9, whose ten records were written in epochs 3 and, from offset 6 on, 5.
  private func verdict(leader: Int32, epoch: Int32, offset: Int64) throws -> Refusal? {
    var bench = try Bench()
    _ = try bench.receiveAsFollower(10)
    _ = bench.assign(leader: leader, 9, isr: [1, 2])
    var epochs = LeaderEpochHistory()
    epochs.append(LeaderEpoch(3), at: .zero)
    epochs.append(LeaderEpoch(5), at: Offset(6))
    return bench.partition.divergence(of: LeaderEpoch(epoch), before: Offset(offset), in: epochs)
  }

  @Test(
    "it is told where its epoch ends here if it has read further, even if the log has no record of that epoch",
    arguments: [(2, 0), (3, 6), (4, 6), (5, 10), (8, 10)] as [(Int32, Int64)])
  func diverged(epoch: Int32, end: Int64) throws {
    #expect(try verdict(leader: 1, epoch: epoch, offset: end) == nil)
    #expect(try verdict(leader: 1, epoch: epoch, offset: end + 1)?.metadata["end_offset"] == "\(end)")
  }

  @Test("it is not told to try again")
  func isFinal() throws {
    #expect(try verdict(leader: 1, epoch: 3, offset: 7)?.entry.isRetriable == false)
    #expect(try verdict(leader: 1, epoch: 10, offset: 7)?.entry.isRetriable == true)
  }

  @Test("a follower serves it only if there is no doubt")
  func follower() throws {
    #expect(try verdict(leader: 2, epoch: 3, offset: 6) == nil)
    #expect(try verdict(leader: 2, epoch: 3, offset: 7)?.reason == .notLeader)
    #expect(try verdict(leader: 2, epoch: 10, offset: 0)?.reason == .notLeader)
  }
}
