internal import Messages
internal import Model
internal import Node
internal import Partition
internal import SegmentedLog

extension ReadHistory {
  /// The history that a request names for one of its partitions.
  init(leaderEpoch: Int32?, epochs: [NewswireV1.EpochStart]) throws(Refusal) {
    if let leaderEpoch, leaderEpoch < 0 {
      throw Refusal(.invalidRequest, "leader_epoch is \(leaderEpoch)", field: "partitions.leader_epoch")
    }
    self.init(servedIn: leaderEpoch.map { LeaderEpoch($0) })
    for start in try EpochStart.list(epochs, field: "partitions.epochs") {
      writtenIn.append(start.epoch, at: start.startOffset)
    }
  }

  /// Adds what an answer tells about the records up to its `nextOffset`.
  mutating func follow(_ answer: NewswireV1.ConsumeResponse) {
    if let epoch = answer.epochToResumeWith { servedIn = LeaderEpoch(epoch) }
    guard !answer.epochs.isEmpty else { return }
    writtenIn = LeaderEpochHistory(entries: answer.epochs.map(EpochStart.init)) ?? LeaderEpochHistory()
  }

  /// `writtenIn`, as the `epochs` of a message.
  var epochStarts: [NewswireV1.EpochStart] { writtenIn.entries.map(\.message) }
}
