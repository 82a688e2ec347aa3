internal import Messages
internal import Model
internal import Partition
internal import SegmentedLog

extension ReadHistory {
  /// The history that a request names for one of its partitions.
  init(leaderEpoch: Int32?, epochs: [NewswireV1.EpochStart]) throws(Refusal) {
    if let leaderEpoch, leaderEpoch < 0 {
      throw Refusal(.invalidRequest, "leader_epoch is \(leaderEpoch)", field: "partitions.leader_epoch")
    }
    guard let writtenIn = LeaderEpochHistory(epochs) else {
      throw Refusal(
        .invalidRequest, "epochs must be at most \(Self.epochsMax), not negative, and rise in both of their fields",
        field: "partitions.epochs")
    }
    self.init(servedIn: leaderEpoch.map { LeaderEpoch($0) }, writtenIn: writtenIn)
  }

  /// Adds what an answer tells about the records up to its `nextOffset`.
  mutating func follow(_ answer: NewswireV1.ConsumeResponse) {
    if let epoch = answer.epochToResumeWith { servedIn = LeaderEpoch(epoch) }
    if !answer.epochs.isEmpty { writtenIn = LeaderEpochHistory(answer.epochs) ?? LeaderEpochHistory() }
  }

  /// `writtenIn`, as the `epochs` of a message.
  var epochStarts: [NewswireV1.EpochStart] {
    writtenIn.entries.map {
      NewswireV1.EpochStart(leaderEpoch: $0.epoch.rawValue, startOffset: $0.startOffset.rawValue)
    }
  }
}

extension LeaderEpochHistory {
  fileprivate init?(_ epochs: [NewswireV1.EpochStart]) {
    guard epochs.count <= ReadHistory.epochsMax, epochs.allSatisfy({ $0.leaderEpoch >= 0 && $0.startOffset >= 0 })
    else { return nil }
    self.init(entries: epochs.map { Entry(epoch: LeaderEpoch($0.leaderEpoch), startOffset: Offset($0.startOffset)) })
  }
}
