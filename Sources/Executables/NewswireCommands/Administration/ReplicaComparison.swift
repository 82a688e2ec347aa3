internal import NewswireClient

/// Compares the replicas of a partition by checksums over pieces of their logs.
///
/// One replica, the leader if possible, serves as the reference. Where another replica differs, the piece is halved
/// until the differing batch is found.
struct ReplicaComparison: Sendable {
  /// The result for one replica.
  enum Finding: Hashable, Sendable {
    /// Identical to the reference over the whole range.
    case equal
    /// Identical as far as it goes, but it ends at this offset.
    case behind(end: Int64)
    /// Different from this offset on.
    case differs(from: Int64)
    /// Damaged from this offset on: the data does not match its checksum. Nil if the broker has only reported damage.
    case damaged(from: Int64?, String)
    /// Not available for comparison.
    case absent(String)
  }

  /// Returns the checksum of a replica's records, given the broker, the offsets and the maximum number of bytes.
  typealias Sum = @Sendable (Int32, Range<Int64>, Int32) async throws -> LogChecksum

  private static let pieceBytes: Int32 = 16 << 20
  /// How often a log's start may move forward during the comparison.
  private static let startsMax = 100

  private let sum: Sum
  /// The compared offsets. The start moves if a replica deletes its oldest records meanwhile.
  private(set) var offsets: Range<Int64>
  /// The results so far, by broker.
  private(set) var findings: [Int32: Finding] = [:]
  /// The number of bytes compared.
  private(set) var comparedBytes: Int64 = 0
  /// The brokers still being compared, the reference first.
  private var brokers: [Int32]

  /// Creates a comparison of these brokers' replicas over `offsets`, with the first broker as the reference.
  init(_ brokers: [Int32], offsets: Range<Int64>, sum: @escaping Sum) {
    self.brokers = brokers
    self.offsets = offsets
    self.sum = sum
  }

  /// Compares until the end of the range, or until no reference is left.
  mutating func run() async {
    var next = offsets.lowerBound
    var startsLeft = Self.startsMax
    while next < offsets.upperBound, let measure = brokers.first {
      guard let piece = await self.sum(measure, next..<offsets.upperBound) else { continue }
      if piece.offsets.lowerBound > next, startsLeft > 0 {
        startsLeft -= 1
        move(to: piece.offsets.lowerBound, &next)
        continue
      }
      guard piece.offsets.upperBound > next else {
        leaveOut(measure, as: piece.error.map { .damaged(from: next, $0.message) } ?? .behind(end: next))
        continue
      }
      var start = next
      for broker in brokers.dropFirst() {
        guard let other = await self.sum(broker, next..<piece.offsets.upperBound) else { continue }
        if other.offsets.lowerBound > next, other.offsets.lowerBound > piece.offsets.lowerBound {
          start = max(start, other.offsets.lowerBound)
        } else if !other.isSame(as: piece) {
          await found(broker, other, piece, measure)
        }
      }
      if start > next, startsLeft > 0 {
        startsLeft -= 1
        move(to: start, &next)
        continue
      }
      comparedBytes &+= piece.sizeBytes
      next = piece.offsets.upperBound
      if let error = piece.error {
        leaveOut(measure, as: .damaged(from: next, error.message))
      }
    }
    for broker in brokers { findings[broker] = .equal }
  }

  /// Checks each replica only against its own checksums, for a range in which replicas may legitimately differ.
  mutating func checkAlone(_ offsets: Range<Int64>) async {
    for broker in brokers {
      var next = offsets.lowerBound
      while next < offsets.upperBound, let piece = await sum(broker, next..<offsets.upperBound) {
        if let error = piece.error {
          leaveOut(broker, as: .damaged(from: piece.offsets.upperBound, error.message))
          break
        }
        // A batch that crosses the end of the range is checked with the next range.
        guard piece.offsets.upperBound > next else { break }
        next = piece.offsets.upperBound
      }
    }
  }

  /// Has brokers check their manifests, which they do for a range from their log's start, even an empty one.
  mutating func checkManifests(where isNeeded: (Int32) -> Bool) async {
    for broker in brokers where isNeeded(broker) {
      guard let error = await sum(broker, 0..<0)?.error else { continue }
      leaveOut(broker, as: .damaged(from: nil, error.message))
    }
  }

  /// Leaves out the replicas that end before the compared offsets. If there are no such offsets, nothing else would tell.
  mutating func leaveOutShort(ends: [Int32: Int64]) {
    for broker in brokers {
      guard let end = ends[broker], end < offsets.lowerBound else { continue }
      leaveOut(broker, as: .behind(end: end))
    }
  }

  private mutating func leaveOut(_ broker: Int32, as finding: Finding) {
    findings[broker] = finding
    brokers.removeAll { $0 == broker }
  }

  private mutating func move(to start: Int64, _ next: inout Int64) {
    next = min(start, offsets.upperBound)
    if comparedBytes == 0 { offsets = next..<offsets.upperBound }
  }

  /// A replica's checksum; nil if it is unavailable, which excludes the replica from the comparison.
  private mutating func sum(
    _ broker: Int32, _ offsets: Range<Int64>, bytesMax: Int32 = pieceBytes
  ) async -> LogChecksum? {
    do {
      let sum = try await sum(broker, offsets, bytesMax)
      // Any other error, such as that of a broker that is stopping, says nothing about the replica.
      if let error = sum.error, error.reason != .dataCorrupt { throw error }
      return sum
    } catch {
      leaveOut(broker, as: .absent("\(error)"))
      return nil
    }
  }

  /// Finds out where and how a replica differs from the reference within `piece`.
  private mutating func found(
    _ broker: Int32, _ other: LogChecksum, _ piece: LogChecksum, _ measure: Int32
  ) async {
    let start = piece.offsets.lowerBound
    if let error = other.error {
      // The replica cannot be asked again, because damage is repaired as soon as it is found.
      let isEmpty = other.sizeBytes == 0 || other.offsets.upperBound < start
      let before = isEmpty ? nil : await sum(measure, start..<other.offsets.upperBound)
      let isSame = before?.isSame(as: other) ?? true
      leaveOut(broker, as: isSame ? .damaged(from: other.offsets.upperBound, error.message) : .differs(from: start))
      return
    }
    let same = await self.same(broker, measure, piece)
    // Its checksum was cut short by a deletion of records.
    guard same < piece.offsets.upperBound else { return }
    brokers.removeAll { $0 == broker }
    guard findings[broker] == nil else { return }
    if other.offsets.upperBound <= same {
      findings[broker] = .behind(end: same)
    } else {
      findings[broker] = .differs(from: same)
    }
  }

  /// The offset up to which two replicas agree within `piece`. Halves the piece down to one batch.
  private mutating func same(_ broker: Int32, _ measure: Int32, _ piece: LogChecksum) async -> Int64 {
    // A batch that compaction has just merged may begin before what is compared.
    var start = max(piece.offsets.lowerBound, offsets.lowerBound)
    var bytes = piece.sizeBytes
    while start < piece.offsets.upperBound {
      bytes /= 2
      let range = start..<piece.offsets.upperBound
      guard let half = await sum(measure, range, bytesMax: Int32(clamping: max(1, bytes))),
        half.offsets.upperBound > start,
        let other = await sum(broker, start..<half.offsets.upperBound)
      else { return start }
      if other.isSame(as: half) {
        start = half.offsets.upperBound
      } else if bytes <= 1 {
        return start
      }
    }
    return start
  }
}

extension LogChecksum {
  fileprivate func isSame(as other: LogChecksum) -> Bool {
    offsets == other.offsets && sizeBytes == other.sizeBytes && crc32c == other.crc32c
  }
}
