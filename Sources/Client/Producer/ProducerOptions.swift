internal import Compression
internal import RecordBatch

/// How a producer batches, compresses and sends records. The defaults favour safety.
public struct ProducerOptions: Sendable {
  /// When a record counts as written.
  public enum Acknowledgement: Hashable, Sendable {
    /// Immediately, before anything is written. Records can be lost, and their offsets are unknown.
    case none
    /// When the leader has written it. The record is lost if the leader fails before another replica has it.
    case leader
    /// When every in-sync replica has it, on disk unless the topic is configured otherwise.
    case all
  }

  /// The compression codec for batches.
  public enum Compression: String, CaseIterable, Sendable {
    /// No compression.
    case none
    /// High compression, slow.
    case gzip
    /// Moderate compression, fast.
    case snappy
    /// The fastest.
    case lz4
    /// High compression and fast: the best choice for most uses.
    case zstd
  }

  /// What to do when a request may have been written but its answer was lost.
  public enum UnknownOutcome: Hashable, Sendable {
    /// Retry. No records are lost, and none are duplicated unless `isIdempotent` is off.
    case sendAgain
    /// Fail with `OUTCOME_UNKNOWN` or `UNAVAILABLE`. No records are duplicated, but it is unknown whether these were
    /// written.
    case fail
  }

  /// What to do with the remaining records once some have been given up.
  public enum AfterFailure: Hashable, Sendable {
    /// Keep writing them, in order, after the gap.
    case goOn
    /// Stop: give up all records that have not been sent, and accept no more. Those are refused as `closed`, with a
    /// message that names the failure.
    case stop
  }

  /// When a record counts as written.
  public var acks = Acknowledgement.all
  /// Whether records carry sequence numbers, so that retries are not written twice and several requests for a partition
  /// can be in flight without losing their order. Has no effect with `acks` set to `none`, where outcomes are unknown.
  public var isIdempotent = true
  /// The compression codec for batches.
  public var compression = Compression.none
  /// The codec's compression level; nil for its default.
  public var compressionLevel: Int?
  /// The target size of a batch in bytes, from 1 KiB to 3 MiB. A batch is sent when it is full or when `linger` has
  /// passed.
  public var batchBytes = 128 << 10
  /// How long a record waits for others to join its batch; at most half of `deliveryTimeout`.
  public var linger: Duration = .milliseconds(5)
  /// The maximum size of a request in bytes. Waiting batches for the same partition are sent together up to this size.
  /// Counts as at least `batchBytes`, and at most 3 MiB.
  public var requestBytes = 1 << 20
  /// The most that one partition gets of records without a key before the next one's turn, in bytes. A turn is one batch
  /// until records back up in the buffer. Longer ones then save the brokers disk writes, but spread a burst less evenly.
  /// They take at most a 64th of the buffer that is in use. With 0, a turn is always one batch.
  public var stickyBytes = 512 << 10
  /// The maximum size of a record in bytes. The topic's `max.message.bytes` also applies, and half of `bufferBytes`.
  public var recordBytesMax = 1 << 20
  /// The memory for unacknowledged records, in bytes. When it is full, callers wait. It can be exceeded by 3%, or by the
  /// memory for one record that is larger than a batch.
  /// Memory is taken as needed, and freed when it has not been used for five to ten seconds.
  public var bufferBytes = 64 << 20
  /// The maximum number of requests in flight to one broker. Each partition has at most five of them, or one if records
  /// are not numbered, so that order is kept. Partitions with nothing in flight may exceed this limit, up to 1,024,
  /// as long as their total size stays within `2 * requestsInFlight * requestBytes`. With 1, there is never more than one.
  public var requestsInFlight = 5
  /// How long a record may take from `send` to its acknowledgement, including retries. If a broker hangs, up to two
  /// more seconds can pass before the record is given up. It includes `linger`. A wait for room in the buffer comes on top:
  /// a caller that has waited this long fails the next time that others take the room.
  public var deliveryTimeout: Duration = .seconds(120)
  /// How long the replicas may take to acknowledge one request. Brokers wait at most 30 s.
  public var requestTimeout: Duration = .seconds(30)
  /// What to do when a request may have been written but its answer was lost.
  public var unknownOutcome = UnknownOutcome.sendAgain
  /// What to do after records have been given up, because they were refused or reached `deliveryTimeout`, or after the
  /// cluster has lost acknowledged records.
  public var afterFailure = AfterFailure.goOn
  /// Called for each request that is answered or given up. Runs on the thread that serves the client's connections,
  /// which other clients may share: be quick, and do not block.
  public var onAcknowledgement: (@Sendable (Acknowledged) -> Void)?

  /// Called when the cluster has lost records that it had acknowledged to this producer. Runs on the same thread as
  /// `onAcknowledgement`: be quick, and do not block. `flush` and `close` also report the loss, by throwing.
  public var onLoss: (@Sendable (LostRecords) -> Void)?

  /// Creates the default options.
  public init() {}

  var limits: RecordAccumulator.Limits {
    let bytesMax = 3 << 20
    let batch = min(max(batchBytes, 1 << 10), bytesMax)
    return .init(
      batchBytes: batch, requestBytes: min(max(requestBytes, batch), bytesMax), stickyBytes: max(stickyBytes, 0),
      recordBytesMax: recordBytesMax, linger: max(min(linger, deliveryTimeout / 2), .zero),
      requestSpan: deliveryTimeout / 10, isCompressed: compression != .none)
  }

  /// The limit on bytes in flight to one broker once there are more than `requestsInFlight` requests.
  var bytesInFlight: Int { requestsInFlight > 1 ? 2 * min(requestsInFlight, 1 << 20) * limits.requestBytes : 0 }

  var numbersRecords: Bool { isIdempotent && acks != .none }

  /// True if a request whose answer is lost is simply sent again, without being written twice.
  var repeatsSafely: Bool { numbersRecords && unknownOutcome == .sendAgain }

  var codec: CompressionCodec {
    switch compression {
    case .none: .none
    case .gzip: .gzip
    case .snappy: .snappy
    case .lz4: .lz4
    case .zstd: .zstd
    }
  }

  var retryRules: RetryRules {
    RetryRules(deliveryTimeout: deliveryTimeout, repeatsUnknownOutcome: unknownOutcome == .sendAgain)
  }
}
