internal import Model
internal import Partition
internal import RecordBatch

/// Writes that arrived before earlier ones of the same producer, and wait briefly for those.
///
/// A producer may have several requests in flight, and they can take different routes: through another broker, or over
/// a new connection. Their sequence numbers give the order. A producer that really left out a number is told so after
/// the wait.
struct EarlyWrites {
  /// A write that is too early, with the refusal to send if the missing writes do not arrive.
  struct Write {
    var append: LocalPartition.Append
    let producer: ProducerStamp
    let refusal: Refusal

    /// Answers the caller.
    func answer(_ outcome: Result<ProduceAcknowledgement, Refusal>) { append.caller.appended(append.part, outcome) }

    /// Tells the caller to try again, as there is no room to wait. Whether there is a gap is not known yet.
    func turnAway() {
      answer(.failure(Refusal(.resourceExhausted, "\(refusal.message), and too many writes wait for earlier ones")))
    }
  }

  /// How long a write waits. Checked a few times a second.
  static let patience = Duration.seconds(1)
  /// How much longer it waits at most, if the broker itself delays the missing writes.
  private static let extraPatience = Duration.seconds(10)
  /// The maximum number of waiting writes per partition.
  private static let countMax = 64

  private var waiting: [Write] = []

  var isEmpty: Bool { waiting.isEmpty }

  /// Returns false if there is no room.
  mutating func add(_ write: Write) -> Bool {
    guard waiting.count < Self.countMax else { return false }
    waiting.append(write)
    return true
  }

  /// Removes and returns the writes of one producer, in sequence order.
  mutating func take(of producer: ProducerID) -> [Write] { take { $0.producer.id == producer } }

  /// Restarts all waits, because the missing ones may be on a connection that is not being read.
  mutating func prolong(at now: Instant) {
    for index in waiting.indices {
      waiting[index].append.until = min(now, waiting[index].append.arrived + Self.extraPatience) + Self.patience
    }
  }

  /// Removes and returns the writes that have waited long enough.
  mutating func takeLate(at now: Instant) -> [Write] { take { $0.append.until <= now } }

  /// Removes and returns all writes.
  mutating func takeAll() -> [Write] { take { _ in true } }

  private mutating func take(where isWanted: (Write) -> Bool) -> [Write] {
    guard waiting.contains(where: isWanted) else { return [] }
    let taken = waiting.filter(isWanted)
    waiting.removeAll(where: isWanted)
    return taken.sorted { $0.producer.baseSequence < $1.producer.baseSequence }
  }
}

extension Refusal {
  /// True if the write was refused because earlier writes of its producer are missing.
  var isSequenceGap: Bool { reason == .outOfOrderSequence || reason == .unknownProducerID }
}
