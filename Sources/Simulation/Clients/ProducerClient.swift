import ClusterMetadata
import Model
import Partition
import RecordBatch

/// A client of one partition, which asks the coordinator for the partition's leader.
class PartitionClient: Process {
  let world: World
  let place: TopicPartition
  private let brokers: [BrokerID]
  private(set) var leader: BrokerID

  init(_ index: Int, place: TopicPartition, brokers: [BrokerID], in world: World) {
    self.world = world
    self.place = place
    self.brokers = brokers
    leader = brokers[index % brokers.count]
    super.init(address: .client(index))
    world.add(self)
  }

  func anyBroker() -> BrokerID { brokers[world.pick(0...brokers.count - 1)] }

  func findLeader() { world.findLeader(of: place, for: self) { [self] in leader = $0 } }
}

/// A client that writes to one partition.
class WritingClient: PartitionClient {
  /// True if its records have keys.
  let isKeyed: Bool
  private var recordsCount: Int32 = 0

  init(_ index: Int, place: TopicPartition, isKeyed: Bool, brokers: [BrokerID], in world: World) {
    self.isKeyed = isKeyed
    super.init(index, place: place, brokers: brokers, in: world)
  }

  /// A batch of `count` records with values that no other has. Of those with keys, some are tombstones.
  func batch(of count: Int, producer: ProducerStamp?) throws -> [UInt8] {
    var builder = RecordBatchBuilder()
    for _ in 0..<count {
      recordsCount += 1
      let value = withUnsafeBytes(of: (Int64(address.number), recordsCount)) { Array($0.prefix(12)) }
      let age = world.chance(0.1) ? Int64(world.pick(1...3000)) : 0
      let time = Timestamp(world.timestamp.rawValue - age)
      let isDeletion = isKeyed && world.chance(0.25)
      builder.append(key: isKeyed ? [key()] : nil, value: isDeletion ? nil : value, timestamp: time)
    }
    return try builder.build(producer: producer)
  }

  /// Some keys are rarely written, so that the loss of a value is not covered up by the next one.
  private func key() -> UInt8 { UInt8(world.chance(0.75) ? world.pick(0...15) : world.pick(16...99)) }
}

/// An idempotent producer for one partition, which repeats each request until it is answered.
///
/// At most five requests are in flight. Most contain one batch; some contain more than a leader remembers of a
/// producer. Now and then it gives up what is in flight, and begins another epoch.
final class ProducerClient: WritingClient {
  private final class Request {
    let number: Int
    let batches: [[UInt8]]
    let headers: [RecordBatchHeader]

    init(_ number: Int, _ batches: [[UInt8]]) throws {
      self.number = number
      self.batches = batches
      headers = try batches.map { try $0.withUnsafeBytes { try RecordBatchHeader(decoding: $0) } }
    }
  }

  /// What a replica has answered, and the leader epoch that it knew.
  private typealias Answer = (result: Result<ProduceAcknowledgement, Refusal>, epoch: LeaderEpoch?)

  private var producer: ProducerID
  private var epoch = ProducerEpoch(0)
  private var nextSequence: Int32 = 0
  private var pending: [Request] = []
  private(set) var left: Int
  private var begun = 0
  /// Why the last repeated request had failed.
  private(set) var lastRefusal = "nothing was refused"
  private static let windowMax = 5
  /// Until then it pauses between bursts, so that late faults meet writes too.
  private let pausesEnd: Instant

  init(
    _ index: Int, place: TopicPartition, operations: Int, isKeyed: Bool, pausingUntil pausesEnd: Instant,
    brokers: [BrokerID], in world: World
  ) {
    self.pausesEnd = pausesEnd
    producer = ProducerID(Int64(index))
    left = operations
    super.init(index, place: place, isKeyed: isKeyed, brokers: brokers, in: world)
    proceed()
  }

  /// True when every request has been answered.
  var isDone: Bool { left == 0 && pending.isEmpty }

  /// Sends more requests after all earlier ones are done.
  func goOn(operations: Int) {
    left = operations
    proceed()
  }

  private func proceed() {
    guard left > 0 else { return }
    let pauses = !isKeyed && world.now < pausesEnd && world.chance(0.04)
    world.after(world.milliseconds(1...(pauses ? 6000 : isKeyed ? 500 : 80)), self) { [self] in
      if begun - (pending.first?.number ?? begun) < Self.windowMax { begin() }
      proceed()
    }
  }

  private func begin() {
    left -= 1
    if world.chance(0.02) { raiseEpoch() }
    do {
      let request = try Request(begun, try (0..<(world.chance(0.1) ? world.pick(2...12) : 1)).map { _ in try batch() })
      begun += 1
      pending.append(request)
      send(request)
    } catch { world.violate("Progress", place, "a batch cannot be built: \(error)") }
  }

  private func batch() throws -> [UInt8] {
    let count = world.pick(1...3)
    let stamp = ProducerStamp(id: producer, epoch: epoch, baseSequence: nextSequence)
    nextSequence += Int32(count)
    return try batch(of: count, producer: stamp)
  }

  private func send(_ request: Request) {
    guard pending.contains(where: { $0 === request }) else { return }
    world.count(.operations)
    let isNext = pending.first === request
    world.call(from: self, to: .broker(leader), timeout: world.milliseconds(300...3000)) { [place] process, reply in
      guard let replica = (process as? BrokerProcess)?.replica(place) else { return reply((.failure(.noReplica), nil)) }
      replica.produce(request.batches, acks: .all) { [unowned replica] in reply(($0, replica.partition.knownEpoch)) }
    } completion: { [self] (answer: Answer?) in
      answered(request, answer, wasNext: isNext)
    }
  }

  private func answered(_ request: Request, _ answer: Answer?, wasNext: Bool) {
    let epoch = answer?.epoch ?? .zero
    let isGivenUp = !pending.contains { $0 === request }
    switch answer?.result {
    case .success(let acknowledgement)?: acknowledged(request, in: epoch, at: acknowledgement.baseOffset)
    // The leader has seen too many batches since to remember the offset of this one.
    case .failure(let refusal)? where refusal.reason == .duplicateSequence: acknowledged(request, in: epoch, at: nil)
    case _ where isGivenUp: break
    case .failure(let refusal)?
    where [.outOfOrderSequence, .unknownProducerID].contains(refusal.reason) && wasNext
      && world.eras[place, epoch].number > 0:
      startOver()
    case .failure(let refusal)? where refusal.reason == .fencedProducerEpoch:
      world.violate("IdempotentOnce", place, "a producer without a rival was refused: \(refusal.message)")
    case .failure, nil:
      if case .failure(let refusal)? = answer?.result {
        lastRefusal = refusal.message
      } else {
        lastRefusal = "no answer came"
      }
      world.count(.producesRepeated)
      findLeader()
      world.after(world.milliseconds(10...150), self) { [self] in send(request) }
    }
  }

  /// What is pending stays in doubt: it may still be written, but only before the new epoch's first batch.
  private func raiseEpoch() {
    world.count(.producerEpochs)
    (epoch, nextSequence, pending) = (ProducerEpoch(epoch.rawValue + 1), 0, [])
  }

  /// Takes another ID, because an unclean election has lost records of this one. What is pending stays in doubt.
  private func startOver() {
    world.count(.producersReplaced)
    (producer, nextSequence, pending) = (ProducerID(producer.rawValue + 10_000), 0, [])
  }

  private func acknowledged(_ request: Request, in epoch: LeaderEpoch, at offset: Offset?) {
    world.count(.batchesAcknowledged, request.headers.count)
    world.count(.recordsAcknowledged, request.headers.reduce(0) { $0 + Int($1.recordsCount) })
    pending.removeAll { $0 === request }
    world.checker.acknowledged(place, in: epoch, at: offset, request.headers)
  }
}
