/// A leader epoch, and where its records begin in a partition.
public struct EpochStart: Hashable, Sendable {
  /// How many of the latest a reader is told. A loss that goes back further is reported from the first of them.
  public static let toldMax = 4

  /// The epoch.
  public let epoch: LeaderEpoch
  /// The offset of the first record that is known to have been written in it.
  public let startOffset: Offset

  /// Creates the start of an epoch.
  public init(epoch: LeaderEpoch, startOffset: Offset) {
    self.epoch = epoch
    self.startOffset = startOffset
  }
}
