public import Model

/// The state of a leader's partition that a feed needs to know.
public struct FeedNews: Hashable, Sendable {
  /// Everything before this offset can be read from the log.
  public var writtenEndOffset: Offset
  /// The high watermark.
  public var highWatermark: Offset
  /// The start of the log.
  public var logStartOffset: Offset
  /// True if the follower is not in sync. It then gets lower priority, and a quota limits how fast it catches up.
  public var isCatchingUp: Bool

  /// Creates the state of a leader's partition.
  public init(writtenEndOffset: Offset, highWatermark: Offset, logStartOffset: Offset, isCatchingUp: Bool) {
    self.writtenEndOffset = writtenEndOffset
    self.highWatermark = highWatermark
    self.logStartOffset = logStartOffset
    self.isCatchingUp = isCatchingUp
  }
}

/// A read from the leader's log on behalf of the follower.
public struct FeedRead: Hashable, Sendable {
  /// The partition.
  public let place: TopicPartition
  /// Distinguishes this read from those for an earlier question of the follower.
  public let turn: UInt64
  /// The offset to read from.
  public let from: Offset
  /// The approximate maximum size; at least one batch is read.
  public let bytesMax: Int
}

/// An event between a leader and a follower's lane.
public enum FeedEvent: Hashable, Sendable {
  /// The logs agree up to `position`, and the follower accepts `creditBytes` from there on. The leader's answer has
  /// already told it the offsets in `told`.
  case agreed(TopicPartition, position: Offset, creditBytes: Int, told: FeedNews)
  /// The follower accepts this many more bytes.
  case creditGiven(TopicPartition, bytes: Int)
  /// The leader's log has grown, or its high watermark or start has moved.
  case grown(TopicPartition, FeedNews)
  /// Stop sending this partition to the follower, unless it asks again.
  case dropped(TopicPartition)
  /// A read has been sent: `bytes` of batches, up to `nextOffset`. Zero if there were none.
  case sent(FeedRead, bytes: Int, nextOffset: Offset)
  /// A read from this disk folder is taking long. It no longer counts as in flight until it is `sent`.
  case stalled(FeedRead, folder: UUID128)
  /// A read was not begun, because its folder is stalled. It is requested again once that is over.
  case putOff(FeedRead, folder: UUID128)
  /// A read has failed. It no longer counts as in flight, and its partition rests until it is `dropped`.
  case failed(FeedRead)
  /// The disk has answered a read, with or without success.
  case diskAnswered(FeedRead, folder: UUID128)
  /// Decide what to send now. Sent after other events, and when a requested wake-up is due.
  case turnCame
}

/// An action to take for a follower's lane.
public enum FeedEffect: Hashable, Sendable {
  /// Read batches and send them with the latest offsets. `sent` reports the outcome.
  case read(FeedRead)
  /// Send the latest offsets without batches; the next batch will start at `nextOffset`.
  case tell(TopicPartition, nextOffset: Offset)
  /// Send `turnCame` at this time at the latest. Requested again at every turn, so waking up early is harmless.
  case wake(at: Instant)
}
