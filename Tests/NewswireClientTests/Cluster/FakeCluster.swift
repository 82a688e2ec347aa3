import Bytes
import Messages
import Model
import NewswireClient
import RecordBatch
import Runtime
import Synchronization
import Transport

/// An in-memory cluster behind real servers. Its brokers know the leaders, store batches and forward calls for other
/// brokers; each is also a coordinator and group coordinator. Faults can be injected.
final class FakeCluster: Sendable {
  /// What a produce call does instead of appending.
  enum Fault: Sendable {
    case refuse(ErrorReason)
    /// Appends, but the answer is lost.
    case loseAnswer
    /// Appends, but the answer is lost, and the state of all producers too.
    case loseAnswerAndProducers
    /// Appends, and waits for the next append. Then a new leader has ten other records in the place of both.
    case loseAnswerAndNext
    /// Appends the first batch alone, and then begins a new leader epoch without answering.
    case resignAfterFirstBatch
    /// Appends, and then ends the call with this code.
    case endCall(StatusCode)
    case delay(Duration)
    /// Appends, but answers with this offset.
    case claimOffset(Int64)
  }

  struct Log: Sendable {
    var batches: [(base: Int64, end: Int64, newest: Int64, bytes: [UInt8])] = []
    var end: Int64 = 0
    var start: Int64 = 0
    /// The latest batches of each producer.
    var producers: [ProducerID: [(epoch: ProducerEpoch, first: Int32, next: Int32, base: Int64)]] = [:]
  }

  struct Topic: Sendable {
    var id: TopicID
    var leaders: [Int32?]
    var epochs: [Int32]
    var logs: [Log]
  }

  struct State: Sendable {
    var topics: [String: Topic] = [:]
    var groups: [String: FakeGroup] = [:]
    var addresses: [Int32: SocketAddress] = [:]
    var version: Int64 = 1
    /// Brokers that have been cut off from the cluster since before its first topic.
    var cutOff: Set<Int32> = []
    /// True if there is no room for watches that name their topics.
    var refusesNamedWatches = false
    /// The topics of the latest watch that was accepted; empty for all.
    var watched: [String]?
    var faults: [Fault] = []
    var producerIDs: Int64 = 0
    /// Batches that are larger are refused.
    var messageBytesMax = Int.max
    /// Errors for the next requests of a producer ID, one each.
    var idFaults: [ErrorReason] = []
    var produceCalls = 0
    var produceStreams = (opened: 0, closed: 0)
    var forwarded = 0
    var inFlight: [String: Int] = [:]
    var inFlightMost = 0
    /// The answers to these are lost.
    var resetCalls = 0
    /// The answer to the first of these is lost, and the others find no group.
    var deleteGroupsCalls = 0
    var offsetFetches = 0
    var consumeOpened = 0
    /// How many of those asked for batches to be verified anew.
    var consumeChecked = 0
    /// Where a bit is flipped in the next batches that are sent, one each.
    var flippedBytes: [Int] = []
    /// The partition that answers to `ListOffsets` name, whichever was asked for.
    var listedPartition: Int32?
  }

  let state = Mutex(State())
  let group: EventLoopGroup
  private let servers = Mutex<[Int32: Server]>([:])
  private let tls: TLSContext?

  init(brokers: Int32 = 1, tls: TLSContext? = nil) async throws {
    self.tls = tls
    group = try EventLoopGroup(count: 1, name: "fake")
    for id in 1...brokers { try await start(id) }
  }

  /// Runs `body` with a cluster that has the topic "t", and a client. Ends both afterwards, also after an error.
  static func with(
    brokers: Int32 = 1, partitions: Int = 1, leader: Int32 = 1,
    _ body: (FakeCluster, NewswireClient) async throws -> Void
  ) async throws {
    let cluster = try await FakeCluster(brokers: brokers)
    cluster.create("t", partitions: partitions, leader: leader)
    let client = try cluster.client()
    var failure: (any Error)?
    do { try await body(cluster, client) } catch { failure = error }
    await client.close()
    await cluster.stop()
    if let failure { throw failure }
  }

  deinit {
    // The last reference may be released on one of the group's own loops.
    Task.detached { [group] in group.stop() }
  }

  /// Starts the broker, on its previous port if it had one.
  func start(_ id: Int32) async throws {
    let server = Server(group: group, tls: tls, router: router(id))
    let port = state.withLock { $0.addresses[id]?.port ?? 0 }
    let address = try await server.listen(try SocketAddress(host: "127.0.0.1", port: port))
    state.withLock {
      $0.addresses[id] = address
      $0.version += 1
    }
    servers.withLock { $0[id] = server }
  }

  /// Stops the broker, as if it were killed. With `grace`, it answers the calls that have begun.
  func stop(_ id: Int32, grace: Duration = .zero) async {
    await servers.withLock { $0.removeValue(forKey: id) }?.shutdown(grace: grace)
  }

  func stop() async {
    for id in servers.withLock({ $0.keys.sorted() }) { await stop(id) }
  }

  func wait(until isMet: (State) -> Bool) async throws {
    while !isMet(state.withLock { $0 }) { try await Task.sleep(for: .milliseconds(10)) }
  }

  var bootstrap: String {
    state.withLock {
      $0.addresses.sorted { $0.key < $1.key }.map { "127.0.0.1:\($0.value.port)" }.joined(separator: ",")
    }
  }

  func client(_ change: (inout ClientConfiguration) -> Void = { _ in }) throws -> NewswireClient {
    var configuration = ClientConfiguration(bootstrap: bootstrap, security: .plaintext, clientID: "tests")
    configuration.unknownTopicPatience = .milliseconds(300)
    change(&configuration)
    return try NewswireClient(configuration)
  }

  func create(_ topic: String, partitions: Int, leader: Int32 = 1) {
    state.withLock { state in
      var random = SystemRandom()
      state.topics[topic] = Topic(
        id: TopicID(random: &random), leaders: Array(repeating: leader, count: partitions),
        epochs: Array(repeating: 0, count: partitions), logs: Array(repeating: Log(), count: partitions))
      state.version += 1
    }
  }

  /// Adds a partition to the topic.
  func grow(_ topic: String) {
    state.withLock { state in
      state.topics[topic]!.leaders.append(1)
      state.topics[topic]!.epochs.append(0)
      state.topics[topic]!.logs.append(Log())
      state.version += 1
    }
  }

  /// Makes another broker the partition's leader, or none.
  func lead(_ topic: String, _ partition: Int, by leader: Int32?) {
    state.withLock { state in
      state.topics[topic]!.leaders[partition] = leader
      state.topics[topic]!.epochs[partition] += 1
      state.version += 1
    }
  }

  /// Simulates an unclean election: the new leader's log ends at `end`, and it knows either the remaining state of
  /// producers or none.
  func lose(_ topic: String, _ partition: Int, from end: Int64, knowsProducers: Bool) {
    state.withLock { state in
      var log = state.topics[topic]!.logs[partition]
      log.batches.removeAll { $0.end > end }
      log.end = end
      log.producers = knowsProducers ? log.producers.mapValues { $0.filter { $0.base < end } } : [:]
      state.topics[topic]!.logs[partition] = log
      state.topics[topic]!.epochs[partition] += 1
    }
  }

  /// All values of a partition, in order.
  func values(_ topic: String, _ partition: Int) throws -> [String] {
    let log = state.withLock { $0.topics[topic]!.logs[partition] }
    return try log.batches.flatMap { batch in
      try records(of: ByteSlice(batch.bytes), decompressor: testDecompressor).joined().map { $0.value ?? "nil" }
    }
  }

  // MARK: What brokers do

  func refusal(_ reason: ErrorReason, _ metadata: [String: String] = [:]) -> Status {
    Status(Refusal(reason, "the fake cluster says \(reason.rawValue)", metadata: metadata))
  }

  /// Throws unless this broker leads the partition or may forward the call.
  func checkLeader(_ topic: String, _ partition: Int, at id: Int32, _ context: CallContext) throws {
    try state.withLock { state in
      guard let found = state.topics[topic] else { throw refusal(.unknownTopic) }
      guard found.leaders.indices.contains(partition) else { throw refusal(.partitionOutOfRange) }
      guard let leader = found.leaders[partition] else { throw refusal(.leaderNotAvailable) }
      guard leader != id else { return }
      if context.metadata.first("newswire-forward") == "never" {
        throw refusal(.notLeader, ["leader_id": "\(leader)", "leader_epoch": "\(found.epochs[partition])"])
      }
      state.forwarded += 1
    }
  }

  /// Appends batches; returns the first record's offset and the number of records.
  func append(_ topic: String, _ partition: Int, _ bytes: [UInt8]) throws -> (base: Int64, count: Int32) {
    try state.withLock { state in
      var log = state.topics[topic]!.logs[partition]
      let epoch = LeaderEpoch(state.topics[topic]!.epochs[partition])
      var base = log.end
      let ranges = try bytes.withUnsafeBytes { try RecordBatchSequence.split($0, countMax: 1000) }
      guard ranges.allSatisfy({ $0.count <= state.messageBytesMax }) else {
        throw refusal(.messageTooLarge, ["max_message_bytes": "\(state.messageBytesMax)"])
      }
      for range in ranges {
        var batch = Array(bytes[range])
        let header = try batch.withUnsafeBytes { bytes in
          try RecordBatchView(bytes).validate(decompressor: testDecompressor)
          return try RecordBatchHeader(decoding: bytes)
        }
        if let known = try place(of: header, in: &log) {
          if range.lowerBound == 0 { base = known }
          continue
        }
        batch.withUnsafeMutableBytes {
          RecordBatchStamp.stamp($0, baseOffset: Offset(log.end), leaderEpoch: epoch)
        }
        let end = log.end + Int64(header.recordsCount)
        log.batches.append((log.end, end, header.maxTimestamp.rawValue, batch))
        log.end = end
      }
      state.topics[topic]!.logs[partition] = log
      return (base, Int32(log.end - base))
    }
  }

  /// The offset of a batch that has already been written; nil if it is the producer's next one.
  private func place(of header: RecordBatchHeader, in log: inout Log) throws -> Int64? {
    guard let stamp = header.producer else { return nil }
    let known = log.producers[stamp.id, default: []]
    if let last = known.last, stamp.epoch < last.epoch { throw refusal(.fencedProducerEpoch) }
    let present = known.filter { $0.epoch == stamp.epoch }
    if let same = present.first(where: { $0.first == stamp.baseSequence }) { return same.base }
    if known.isEmpty, stamp.baseSequence != 0 { throw refusal(.unknownProducerID) }
    guard stamp.baseSequence == present.last?.next ?? 0 else {
      throw refusal(stamp.baseSequence < present.last?.next ?? 0 ? .duplicateSequence : .outOfOrderSequence)
    }
    let next = stamp.advanced(by: header.recordsCount).baseSequence
    log.producers[stamp.id] = known.suffix(4) + [(stamp.epoch, stamp.baseSequence, next, log.end)]
    return nil
  }
}
