/// How a consumer reads.
public struct ConsumerOptions: Sendable {
  /// What to do when an offset is outside the log, for example because its records have been deleted.
  public var onOffsetOutOfRange = ResetPolicy.fail
  /// The maximum size of a broker's answer in bytes, up to 3.5 MiB. A single larger batch is still delivered.
  public var answerBytes = 1 << 20
  /// The size in bytes of the read buffer. When it is full, brokers pause; data already in flight comes on top.
  public var bufferBytes = 16 << 20
  /// Whether to verify the batches' checksums.
  public var checksChecksums = true
  /// Called when reading goes back to `offset` because a partition lacks the records before the reader's position, as after
  /// an unclean election; never if the policy is to fail. It runs on the client's event loop, and must not block.
  public var onRewind: (@Sendable (TopicPartition, _ offset: Int64) -> Void)?

  /// Creates the default options.
  public init() {}
}
