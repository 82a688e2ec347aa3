internal import Bytes
internal import DiskIO
internal import Messages
internal import Model
internal import Node
internal import Partition
internal import Runtime
internal import SegmentedLog

/// A checksum over a range of one replica's records, to compare replicas. Computed in pieces, off the event loop.
///
/// Each batch is also verified against its own checksum, so that a difference shows which replica is damaged.
struct RangeChecksum: Sendable {
  private static let bytesMax: Int32 = 16 << 20
  private static let pieceBytes = 1 << 20

  private let place: TopicPartition
  private let range: Range<Offset>
  private let bytesMax: Int

  /// Validates a caller's request, which must name exactly one partition.
  init(_ asked: NewswireV1.ChecksumRange, _ wanted: Set<TopicPartition>?) throws(Refusal) {
    guard let wanted, wanted.count == 1, let place = wanted.first else {
      throw Refusal(.invalidRequest, "a checksum covers one partition: name it in topics", field: "topics")
    }
    guard 0 <= asked.startOffset, asked.startOffset <= asked.endOffset else {
      throw Refusal(
        .invalidRequest, "offsets \(asked.startOffset) to \(asked.endOffset) are not a range", field: "checksum")
    }
    guard (0...Self.bytesMax).contains(asked.bytesMax) else {
      throw Refusal(
        .invalidRequest, "checksum.bytes_max is \(asked.bytesMax); 0 to \(Self.bytesMax) are allowed",
        field: "checksum.bytes_max")
    }
    self.place = place
    range = Offset(asked.startOffset)..<Offset(asked.endOffset)
    bytesMax = Int(asked.bytesMax == 0 ? Self.bytesMax : asked.bytesMax)
  }

  /// Computes the checksum until the range, the log or the byte limit ends, or damage is found. The replica is then
  /// reported as damaged. The indexes and the manifest that belong to these records are also checked and fixed.
  func perform(on lanes: BrokerLanes) async -> NewswireV1.LogChecksum {
    var sum = RunningSum()
    var refusal: Refusal?
    do {
      let start = try await start(on: lanes)
      sum.reached(start)
      while sum.end < range.upperBound, sum.bytes < bytesMax {
        try Task.checkCancellation()
        let bytes = min(Self.pieceBytes, bytesMax - sum.bytes)
        guard let piece = try await piece(from: sum.end, bytesMax: bytes, on: lanes) else {
          // Retention may have deleted the beginning meanwhile.
          let later = try await self.start(on: lanes)
          guard sum.start == nil, later > sum.end else { break }
          sum.reached(later)
          continue
        }
        let end = sum.end
        sum = await adding(piece, to: sum, on: lanes.owner(of: place).loop)
        if let failure = sum.failure {
          refusal = try await lanes.on(place) { partition, answer in
            // Ignore damage in a part that has since been truncated or belongs to an earlier log.
            answer(.success(partition.report(partition.log.knows(piece.next) ? failure : .closed)))
          }
        }
        guard refusal == nil, sum.end > end else { break }
      }
      if refusal == nil, let fault = try await checkFiles(in: start..<max(start, sum.end), on: lanes) {
        // The sum covers only what is known to be intact, and the fault may be anywhere in the range.
        (sum, refusal) = (RunningSum(), fault)
        sum.reached(start)
      }
    } catch {
      refusal = error as? Refusal ?? Refusal(.diskFailed, "\(error)")
    }
    return sum.message(refusal)
  }

  private func adding(_ piece: LogRead, to sum: RunningSum, on loop: EventLoop) async -> RunningSum {
    await withCheckedContinuation { (answer: CheckedContinuation<RunningSum, Never>) in
      loop.execute {
        runOffLoop(loop) {
          sum.adding(piece)
        } completion: {
          answer.resume(returning: $0)
        }
      }
    }
  }

  private func checkFiles(in offsets: Range<Offset>, on lanes: BrokerLanes) async throws -> Refusal? {
    try await lanes.on(place) { partition, completion in
      partition.lane.scrubber.checkFiles(of: partition, in: offsets) {
        completion(.success($0))
      }
    }
  }

  private func start(on lanes: BrokerLanes) async throws -> Offset {
    try await lanes.on(place) { [range] partition, completion in
      // An open file may have been removed or replaced.
      partition.log.releaseFiles()
      completion(.success(min(max(range.lowerBound, partition.log.logStartOffset), range.upperBound)))
    }
  }

  /// The next batches; nil if there are none before the end of the range.
  private func piece(from offset: Offset, bytesMax: Int, on lanes: BrokerLanes) async throws -> LogRead? {
    try await lanes.on(place) { [range] partition, completion in
      partition.log.read(from: offset, bytesMax: bytesMax, below: range.upperBound, by: .passing, check: .lookUp) {
        result in
        switch result {
        case .success(.read(let read)): completion(.success(read))
        case .success, .failure(.deleted): completion(.success(nil))
        case .failure(let failure): completion(.failure(partition.report(failure)))
        }
      }
    }
  }
}

/// The state of an unfinished checksum.
private struct RunningSum: Sendable {
  private(set) var start: Offset?
  private(set) var end = Offset.zero
  private(set) var bytes = 0
  private var checksum = CRC32C()
  /// The damage found after `end`.
  private(set) var failure: LogFailure?

  mutating func reached(_ offset: Offset) { end = offset }

  /// The checksum extended by the batches of `piece`, which their lookup has verified. Blocks.
  func adding(_ piece: LogRead) -> RunningSum {
    var sum = self
    do throws(LogFailure) {
      let contents = try piece.batches.contents()
      if sum.start == nil { sum.start = piece.baseOffset }
      contents.withUnsafeBytes { sum.checksum.update($0) }
      sum.bytes += contents.count
      sum.end = piece.nextOffset
    } catch {
      sum.failure = error
    }
    return sum
  }

  func message(_ refusal: Refusal?) -> NewswireV1.LogChecksum {
    NewswireV1.LogChecksum(
      startOffset: (start ?? end).rawValue, endOffset: end.rawValue, sizeBytes: Int64(bytes),
      crc32c: checksum.value, error: refusal.map { NewswireV1.ErrorDetail($0) })
  }
}
