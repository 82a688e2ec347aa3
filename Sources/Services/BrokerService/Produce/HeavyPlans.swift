internal import Model
internal import RecordBatch
internal import Runtime

/// Plans a lane's costly produce requests off its loop, a few at a time. Belongs to the loop.
///
/// A few kilobytes can take a tenth of a second to decompress, and stay 64 MiB if the topic stores them uncompressed.
/// So abandoned requests are skipped, and the total growth of requests is limited.
final class HeavyPlans {
  typealias Plan = Result<[PartitionWrite], Refusal>

  private static let grownBytesMax = 128 << 20

  private let loop: EventLoop
  private let turns = Turns(atOnce: 4)
  /// Compressing all that again with gzip can take seconds, so it must leave threads for other work.
  private let slowTurns = Turns(atOnce: 1)
  /// The bytes by which unanswered requests have grown since they were received.
  var grownBytes = 0

  init(on loop: EventLoop) { self.loop = loop }

  /// Runs `work` in its turn. `completion` gets a refusal instead if the request is no longer wanted, or if it may grow
  /// (`repacksTo`) and there is no room.
  func add(
    repacksTo codec: CompressionCodec?, isWanted: @escaping () -> Bool, _ work: @escaping @Sendable () -> Plan,
    completion: @escaping (Plan) -> Void
  ) {
    (codec == .gzip ? slowTurns : turns).add { [self] done in
      func finish(_ plan: Plan) {
        completion(plan)
        done()
      }
      if !isWanted() {
        finish(.failure(Refusal(.deadlineExceeded, "the request was given up before it was checked")))
      } else if codec != nil, grownBytes > Self.grownBytesMax {
        let reason = "\(grownBytes) bytes of decompressed records are waiting to be written"
        finish(.failure(Refusal(.resourceExhausted, reason)))
      } else {
        runOffLoop(loop, work, completion: finish)
      }
    }
  }
}
