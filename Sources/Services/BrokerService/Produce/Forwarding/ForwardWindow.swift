internal import Model
internal import RecordBatch
internal import SegmentedLog

/// A write that may have to wait for its turn in a `ForwardWindow`.
protocol QueuedWrite {
  /// Nil for a write without sequence numbers.
  var producer: ProducerStamp? { get }
  var sizeInBytes: Int { get }
  /// True if both can go in one request.
  func goes(with other: Self) -> Bool
}

/// Keeps the order of a stream's writes to each partition while they are on their way to other brokers or other loops.
/// Belongs to the stream's loop.
///
/// Each request to another broker is a separate call, so only sequence numbers keep them in order. Without them, one
/// request goes at a time, carrying all writes queued meanwhile. The window never exceeds the number of batches that a
/// leader remembers, so the oldest unanswered write can always be sent again. Writes to another loop go in a `Convoy`.
final class ForwardWindow<Write: QueuedWrite> {
  /// A request in flight.
  struct Ticket {
    fileprivate let place: TopicPartition
    fileprivate let number: Int
  }

  private struct Way {
    /// The highest stamp among the writes; nil for one without numbers.
    var producer: ProducerStamp?
    /// The number of the first write in `areInFlight`.
    var first = 0
    var areInFlight: [Bool] = []
  }

  private struct Queue {
    var writes: [Write] = []
    /// How many of the first writes this broker has refused. They are older than the others.
    var turnedBackCount = 0
  }

  /// The number of batches that a leader remembers for each producer.
  private static var countMax: Int { 5 }
  /// The most that is merged into one request. Even the smallest batches then stay within a request's 10,000.
  private static var mergedBytesMax: Int { 512 << 10 }

  private let send: ([Write]) -> Void
  private var ways: [TopicPartition: Way] = [:]
  private var convoys: [TopicPartition: (convoy: Convoy, unanswered: Int)] = [:]
  private var queues: [TopicPartition: Queue] = [:]
  /// The next request, which waits for its turn: its partitions, and what to run.
  private var next: (places: [TopicPartition], body: () -> Void)?

  /// `send` gets the writes for one request when it is their turn, and calls `enter` unless it drops them.
  init(send: @escaping ([Write]) -> Void) { self.send = send }

  /// True if no earlier write could be overtaken, so that `whenFree` would not wait.
  var isClear: Bool { ways.isEmpty && queues.isEmpty && convoys.isEmpty }

  /// Calls `body` as soon as writes to these replicas of this broker cannot overtake earlier ones. Even numbered writes
  /// wait, as they take no ticket. Only one caller can wait at a time: the stream's next request.
  func whenFree(for places: [TopicPartition], _ body: @escaping () -> Void) {
    next = (places, body)
    letNextGo()
  }

  /// Sends a write to another broker when it is its turn.
  func enqueue(_ write: Write, to place: TopicPartition) {
    queues[place, default: Queue()].writes.append(write)
    letGo(to: place)
  }

  /// Like `enqueue`, for a write that this broker has refused.
  func enqueue(turnedBack write: Write, to place: TopicPartition) {
    // This write was waiting here for earlier records. The later ones that fill the window depend on it.
    if let producer = write.producer, let latest = ways[place]?.producer, producer.precedes(latest) {
      return send([write])
    }
    var queue = queues.removeValue(forKey: place) ?? Queue()
    queue.writes.insert(write, at: queue.turnedBackCount)
    queue.turnedBackCount += 1
    queues[place] = queue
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

  /// Notes that a request is being sent to another broker.
  func enter(_ place: TopicPartition, _ producer: ProducerStamp?) -> Ticket {
    var way = ways[place] ?? Way(producer: producer)
    defer { ways[place] = way }
    if let producer, way.producer?.precedes(producer) == true { way.producer = producer }
    way.areInFlight.append(true)
    return Ticket(place: place, number: way.first + way.areInFlight.count - 1)
  }

  /// Notes that the request has been answered.
  func leave(_ ticket: Ticket) {
    guard var way = ways[ticket.place] else { return }
    way.areInFlight[ticket.number - way.first] = false
    let answered = way.areInFlight.prefix { !$0 }.count
    way.areInFlight.removeFirst(answered)
    way.first += answered
    ways[ticket.place] = way.areInFlight.isEmpty ? nil : way
    letGo(to: ticket.place)
  }

  private func letGo(to place: TopicPartition) {
    while let writes = takeRequest(to: place) { send(writes) }
    letNextGo()
  }

  /// Removes the writes for the next request, if one may go.
  private func takeRequest(to place: TopicPartition) -> [Write]? {
    guard let first = queues[place]?.writes.first, mayGo(place, first.producer),
      var queue = queues.removeValue(forKey: place)
    else { return nil }
    var writes = [first]
    var bytes = first.sizeInBytes
    for write in queue.writes.dropFirst() {
      bytes += write.sizeInBytes
      guard bytes <= Self.mergedBytesMax, write.goes(with: first) else { break }
      writes.append(write)
    }
    queue.writes.removeFirst(writes.count)
    queue.turnedBackCount = max(0, queue.turnedBackCount - writes.count)
    if !queue.writes.isEmpty { queues[place] = queue }
    return writes
  }

  private func letNextGo() {
    guard let (places, body) = next,
      places.allSatisfy({ ways[$0] == nil && queues[$0] == nil && convoys[$0]?.convoy.refusal == nil })
    else { return }
    next = nil
    body()
  }

  private func mayGo(_ place: TopicPartition, _ producer: ProducerStamp?) -> Bool {
    guard let way = ways[place] else { return true }
    return producer.map { $0.id == way.producer?.id && $0.epoch == way.producer?.epoch } ?? false
      && way.areInFlight.count < Self.countMax
  }
}

extension ProducerStamp {
  /// True if `other` is a later stamp of the same producer and epoch.
  fileprivate func precedes(_ other: ProducerStamp) -> Bool {
    id == other.id && epoch == other.epoch && ProducerStates.isAfter(other.baseSequence, baseSequence)
  }
}
