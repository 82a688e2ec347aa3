import Model
import Partition
import SegmentedLog
import Testing

@Suite("A reader that comes from another leader")
struct DivergenceTests {
  /// The verdict of a replica in epoch 9, whose ten records were written in epochs 3 and, from offset 6 on, 5.
  /// The reader was served in `epoch`, and knows that epochs began at the offsets in `written`.
  private func verdict(
    leader: Int32, epoch: Int32?, offset: Int64, written: KeyValuePairs<Int32, Int64> = [:]
  ) throws -> Refusal? {
    var bench = try Bench()
    _ = try bench.receiveAsFollower(10)
    _ = bench.assign(leader: leader, 9, isr: [1, 2])
    var epochs = LeaderEpochHistory()
    epochs.append(LeaderEpoch(3), at: .zero)
    epochs.append(LeaderEpoch(5), at: Offset(6))
    var read = ReadHistory(servedIn: epoch.map { LeaderEpoch($0) })
    for (epoch, start) in written { read.writtenIn.append(LeaderEpoch(epoch), at: Offset(start)) }
    return bench.partition.divergence(from: read, before: Offset(offset), in: epochs)
  }

  @Test(
    "it is told where its epoch ends here if it has read further, even if the log has no record of that epoch",
    arguments: [(2, 0), (3, 6), (4, 6), (5, 10), (8, 10)] as [(Int32, Int64)])
  func diverged(epoch: Int32, end: Int64) throws {
    #expect(try verdict(leader: 1, epoch: epoch, offset: end) == nil)
    #expect(try verdict(leader: 1, epoch: epoch, offset: end + 1)?.metadata["end_offset"] == "\(end)")
  }

  @Test(
    "it is told where its records differ from older ones that the leader has never replicated", arguments: [8, nil])
  func olderRecords(served: Int32?) throws {
    func end(_ written: KeyValuePairs<Int32, Int64>, at offset: Int64) throws -> String? {
      try verdict(leader: 1, epoch: served, offset: offset, written: written)?.metadata["end_offset"]
    }
    #expect(try end([3: 0, 5: 6, 7: 8], at: 9) == "8")
    #expect(try end([3: 0, 4: 2, 7: 8], at: 9) == "2")
    #expect(try end([7: 8], at: 9) == "8")
    // The leader has records of an epoch between that of the reader's and the one in which those were served.
    #expect(try end([3: 0], at: 9) == "6")
    #expect(try end([3: 8], at: 9) == "6")
  }

  @Test("it reads on if its records are there, however few of their epochs it knows and whatever came after them")
  func sameRecords() throws {
    for written in [[3: 0, 5: 6], [5: 6], [5: 7], [3: 4, 5: 6], [3: 0, 5: 6, 7: 8]] as [KeyValuePairs<Int32, Int64>] {
      #expect(try verdict(leader: 1, epoch: 8, offset: 8, written: written) == nil)
    }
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
