public import Messages
public import Model

extension EpochStart {
  /// The start that a message names.
  public init(_ message: NewswireV1.EpochStart) {
    self.init(epoch: LeaderEpoch(message.leaderEpoch), startOffset: Offset(message.startOffset))
  }

  /// The starts that a request names in its `field`. Refuses a list that no reader can have been told.
  public static func list(_ messages: [NewswireV1.EpochStart], field: String) throws(Refusal) -> [EpochStart] {
    var last = NewswireV1.EpochStart(leaderEpoch: -1, startOffset: -1)
    for (index, next) in messages.enumerated() {
      guard index < toldMax, next.leaderEpoch > last.leaderEpoch, next.startOffset > last.startOffset else {
        throw Refusal(
          .invalidRequest, "epochs must be at most \(toldMax), not negative, and rise in both of their fields",
          field: field)
      }
      last = next
    }
    return messages.map(EpochStart.init)
  }

  /// It as a message.
  public var message: NewswireV1.EpochStart { .init(leaderEpoch: epoch.rawValue, startOffset: startOffset.rawValue) }
}
