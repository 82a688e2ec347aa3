internal import Model
internal import Runtime

/// Limits the memory for records that the readers of one loop have decoded, but whose callers have not requested them
/// yet. A small batch can expand to many megabytes, and a caller may never come back for them. Belongs to the loop.
final class ReadAhead {
  private struct Holder {
    let reader: PartitionReader
    let bytes: Int
    /// When its caller last asked for records.
    let askedAt: Instant
  }

  /// Beyond this, decoded records are dropped for callers that have been idle for `patience`.
  private static let bytesUsual = 16 << 20
  /// Beyond this, the oldest are dropped, however recently they were asked for.
  private static let bytesMax = 32 << 20
  /// Enough for an answer of the usual size.
  private static let roomMin = 2 << 20
  private static let patience = Duration.seconds(1)

  /// Reads are decoded off the loop only two at a time, so that each is counted before the next one begins.
  let decodings = Turns(atOnce: 2)
  /// Limits what is decompressed on the loop, for all of its readers together.
  let allowance = DecompressionBudget.quick
  private var holders: [ObjectIdentifier: Holder] = [:]
  private var bytes = 0

  /// How much a reader may decode at once. The more the others hold, the less, or they would keep displacing each other.
  var room: Int { max((Self.bytesMax - bytes) / 2, Self.roomMin) }

  /// Notes how many bytes `reader` holds after a request, and makes others drop theirs if that is too much together.
  func note(_ reader: PartitionReader, holds held: Int, at now: Instant) {
    forget(reader)
    guard held > 0 else { return }
    while bytes + held > Self.bytesUsual, let oldest = holders.values.min(by: { $0.askedAt < $1.askedAt }),
      bytes + held > Self.bytesMax || now - oldest.askedAt > Self.patience
    {
      drop(oldest.reader)
    }
    holders[ObjectIdentifier(reader)] = Holder(reader: reader, bytes: held, askedAt: now)
    bytes += held
  }

  /// Drops what was decoded for callers that have stayed away.
  func rest(at now: Instant) {
    for holder in holders.values where now - holder.askedAt > Self.patience * 5 { drop(holder.reader) }
  }

  private func drop(_ reader: PartitionReader) {
    reader.dropPrepared()
    forget(reader)
  }

  private func forget(_ reader: PartitionReader) {
    bytes -= holders.removeValue(forKey: ObjectIdentifier(reader))?.bytes ?? 0
  }
}
