internal import Bytes
internal import Messages
internal import Model
internal import RecordBatch
internal import Runtime
internal import Synchronization
internal import Transport

/// Plans a lane's costly produce requests off its loop, a few at a time. Belongs to the loop.
///
/// A few kilobytes can take a tenth of a second to decompress, and stay 64 MiB if the topic stores them uncompressed.
/// So abandoned requests are skipped, and the total growth of requests is limited. Requests arrive far faster than
/// they are compressed, so their callers are slowed down as soon as there is enough to do.
final class HeavyPlans {
  typealias Plan = Result<[PartitionWrite], Refusal>

  /// The memory that a request holds until it has been planned.
  struct Load {
    /// Unlike batches, plain records have been copied out of the message that the receive budget has counted.
    fileprivate let copiedBytes: Int
    fileprivate let bytes: Int
  }

  /// The memory of the requests that wait to be planned on all of a broker's loops, or in a stream behind one that does.
  final class Backlog: Sendable {
    fileprivate let bytes = Atomic<Int>(0)
    private let bytesMax: Int

    /// A large request for each core is enough to do.
    init(loopCount: Int) { bytesMax = max(8, 2 * loopCount) << 20 }

    /// True if the connections that add to it are to be paused.
    fileprivate var isFull: Bool { bytes.load(ordering: .relaxed) >= bytesMax }
    /// Enough connections get this far with one request each. Then all large requests are paused.
    fileprivate var isCrowded: Bool { bytes.load(ordering: .relaxed) >= bytesMax + (24 << 20) }
  }

  /// For each loop, because each has its own queues for the disks.
  private static let grownBytesMax = 128 << 20
  static let givenUp = Refusal(.deadlineExceeded, "the request was given up before it had been checked")

  private let loop: EventLoop
  private let backlog: Backlog
  private let turns = Turns(atOnce: 4)
  /// Compressing all that again with gzip can take seconds, so it must leave threads for other work.
  private let slowTurns = Turns(atOnce: 1)
  /// The bytes by which unanswered requests have grown since they were received.
  var grownBytes = 0

  init(on loop: EventLoop, countingIn backlog: Backlog) {
    self.loop = loop
    self.backlog = backlog
  }

  /// Counts `request` as waiting to be planned, until it is `release`d.
  func hold(_ request: NewswireV1.ProduceRequest) -> Load {
    let copiedBytes = request.records.byteCount + request.namesBytes
    let load = Load(copiedBytes: copiedBytes, bytes: copiedBytes + request.batches.count)
    CallContext.countAsReceived(copiedBytes)
    backlog.bytes.add(load.bytes, ordering: .relaxed)
    return load
  }

  func release(_ load: Load) {
    CallContext.countAsReceived(-load.copiedBytes)
    backlog.bytes.subtract(load.bytes, ordering: .relaxed)
  }

  /// Pauses the caller of a request that has to wait, for as long as it `waits` and the backlog is full. Requests for a
  /// topic that is stuck may keep it full for good.
  func slowDown(_ context: CallContext, while waits: @escaping () -> Bool) {
    guard backlog.isFull else { return }
    context.pauseConnection { [backlog] in backlog.isFull && waits() }
    if backlog.isCrowded { context.pauseLargeRequests { [backlog] in backlog.isCrowded } }
  }

  /// Runs `work` in its turn. `completion` gets a refusal instead if the request is no longer wanted, or if it may grow
  /// (`repacksTo`) and there is no room.
  func add(
    repacksTo codec: CompressionCodec?, isWanted: @escaping () -> Bool, _ work: @escaping @Sendable () -> Plan,
    completion: @escaping (Plan) -> Void
  ) {
    (codec == .gzip ? slowTurns : turns).add(if: isWanted) { [self] done in
      func finish(_ plan: Plan) {
        // A caller that has given up may have sent its next write, which this one must not follow.
        completion(isWanted() ? plan : .failure(Self.givenUp))
        done()
      }
      if codec != nil, grownBytes > Self.grownBytesMax {
        let reason = "\(grownBytes) bytes of decompressed records are waiting to be written"
        finish(.failure(Refusal(.resourceExhausted, reason)))
      } else {
        runOffLoop(loop, work, completion: finish)
      }
    } otherwise: {
      completion(.failure(Self.givenUp))
    }
  }
}
