internal import Model
internal import RecordBatch

/// Keeps the order of a stream's writes to each partition while they are on their way to other brokers or other loops.
/// Belongs to the stream's loop.
///
/// Each write to another broker is a separate call, so only sequence numbers keep them in order; without these, they go
/// one at a time. The window never exceeds the number of batches that a leader remembers, so the oldest unanswered
/// write can always be sent again. Writes to another loop go in a `Convoy`.
final class ForwardWindow {
  /// A write in flight.
  struct Ticket {
    fileprivate let place: TopicPartition
    fileprivate let number: Int
  }

  private struct Way {
    /// The highest stamp among the writes; nil for one without numbers.
    var producer: ProducerStamp?
    /// The number of the first write in `areUnderWay`.
    var first = 0
    var areUnderWay: [Bool] = []
  }

  /// The number of batches that a leader remembers for each producer.
  static let countMax = 5
  private var ways: [TopicPartition: Way] = [:]
  private var convoys: [TopicPartition: (convoy: Convoy, unanswered: Int)] = [:]
  /// Writes that this broker has refused and another may take, oldest first. They go before the next request.
  private var turnedBack: [TopicPartition: [(producer: ProducerStamp?, body: () -> Void)]] = [:]
  /// The next request, which waits for its turn: its partitions and producers, and what to run.
  private var next: (writes: [TopicPartition: ProducerStamp?], body: () -> Void)?

  /// Calls `body` as soon as these writes cannot overtake earlier ones. The producer is nil for writes without sequence
  /// numbers. Only one caller can wait at a time: the stream's next request.
  func whenFree(for writes: [TopicPartition: ProducerStamp?], _ body: @escaping () -> Void) {
    next = (writes, body)
    letNextGo()
  }

  /// Calls `body` when it is the turn of a write that this broker has refused.
  func whenFree(again place: TopicPartition, _ producer: ProducerStamp?, _ body: @escaping () -> Void) {
    // It had been waiting here for earlier records. The writes that fill the window now wait for this one.
    if let producer, let latest = ways[place]?.producer, producer.precedes(latest) { return body() }
    turnedBack[place, default: []].append((producer, body))
    letGo(to: place)
  }

  /// True if earlier writes are at the partition's loop. The next one must follow them there, whoever leads by now.
  func hasConvoy(to place: TopicPartition) -> Bool { convoys[place] != nil }

  /// Notes that a write is being sent to another loop.
  func joinConvoy(to place: TopicPartition) -> Convoy {
    let (convoy, unanswered) = convoys[place] ?? (Convoy(), 0)
    convoys[place] = (convoy, unanswered + 1)
    return convoy
  }

  /// Notes that the other loop has answered a write. If it was turned back, it must already wait for its turn.
  func leaveConvoy(to place: TopicPartition) {
    guard let (convoy, unanswered) = convoys[place] else { return }
    convoys[place] = unanswered > 1 ? (convoy, unanswered - 1) : nil
    letNextGo()
  }

  /// Notes that a write is being sent to another broker.
  func enter(_ place: TopicPartition, _ producer: ProducerStamp?) -> Ticket {
    var way = ways[place] ?? Way(producer: producer)
    defer { ways[place] = way }
    if let producer, way.producer?.precedes(producer) == true { way.producer = producer }
    way.areUnderWay.append(true)
    return Ticket(place: place, number: way.first + way.areUnderWay.count - 1)
  }

  /// Notes that the write has been answered.
  func leave(_ ticket: Ticket) {
    guard var way = ways[ticket.place] else { return }
    way.areUnderWay[ticket.number - way.first] = false
    let answered = way.areUnderWay.prefix { !$0 }.count
    way.areUnderWay.removeFirst(answered)
    way.first += answered
    ways[ticket.place] = way.areUnderWay.isEmpty ? nil : way
    letGo(to: ticket.place)
  }

  private func letGo(to place: TopicPartition) {
    while let first = turnedBack[place]?.first, mayGo(place, first.producer) {
      turnedBack[place]?.removeFirst()
      if turnedBack[place]?.isEmpty == true { turnedBack[place] = nil }
      first.body()
    }
    letNextGo()
  }

  private func letNextGo() {
    guard let (writes, body) = next,
      writes.allSatisfy({ mayGo($0, $1) && turnedBack[$0] == nil && convoys[$0]?.convoy.refusal == nil })
    else { return }
    next = nil
    body()
  }

  private func mayGo(_ place: TopicPartition, _ producer: ProducerStamp?) -> Bool {
    guard let way = ways[place] else { return true }
    return producer.map { $0.id == way.producer?.id && $0.epoch == way.producer?.epoch } ?? false
      && way.areUnderWay.count < Self.countMax
  }
}

extension ProducerStamp {
  /// True if `other` is a later stamp of the same producer and epoch. Sequence numbers wrap around.
  fileprivate func precedes(_ other: ProducerStamp) -> Bool {
    id == other.id && epoch == other.epoch && (1..<1 << 30).contains((other.baseSequence &- baseSequence) & .max)
  }
}
