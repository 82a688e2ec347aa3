import ClusterMetadata
import Model
import RecordBatch
import SegmentedLog

/// A coordinator: metadata decisions over a real log on a simulated disk, which is synced before anything is answered.
final class CoordinatorProcess: Process {
  /// The state that survives the process.
  final class Machine {
    let disk = SimulatedDisk()
    /// The metadata records. A record in the log contains only an index into this array.
    fileprivate var records: [MetadataRecord] = []
    /// How many times its process has been started.
    fileprivate var starts = 0
  }

  private let world: World
  private let machine: Machine
  private var metadata: ClusterMetadata
  private let storage: SimulatedLog
  /// Every committed record, by offset.
  private var records: [MetadataRecord] = []
  private var uncommitted: UncommittedRecords
  private var replies: [RequestToken: (Result<MetadataReply, Refusal>) -> Void] = [:]
  private var nextToken: UInt64 = 0
  private var watchers: [(address: Address, next: MetadataOffset)] = []
  private var events: [ClusterMetadata.Event] = []
  private var isHandling = false

  private static let place = TopicPartition(topic: UUID128(high: 0, low: 0), partition: PartitionIndex(0))

  init(_ machine: Machine, in world: World) {
    self.world = world
    self.machine = machine
    machine.starts += 1
    var policy = MetadataPolicy()
    policy.consumerOffsetsPartitionCount = 2
    do {
      storage = try SimulatedLog(
        Self.place, LogConfiguration(segmentBytesMax: 32_768, checkpointBytes: 8_192), on: machine.disk,
        in: world, now: Timestamp(0))
    } catch { fatalError("the coordinator's log cannot be opened: \(error)") }
    for batch in storage.batches {
      for value in SimulatedLog.values(of: batch) {
        records.append(machine.records[Int(value.withUnsafeBytes { $0.loadUnaligned(as: Int64.self) })])
      }
    }
    var image = MetadataImage()
    for (index, record) in records.enumerated() { image.apply(record, at: MetadataOffset(Int64(index))) }
    metadata = ClusterMetadata(image: image, policy: policy)
    uncommitted = UncommittedRecords(from: image.endOffset)
    super.init(address: .coordinator)
    storage.process = self
    world.add(self)
    world.checker.restored(image, records)
    world.eras.forgetFailed(by: image)
    storage.onProgress = { [unowned self] in logProgressed($0) }
    handle(
      .activated(
        CoordinatorRegistration(id: CoordinatorID(1), listeners: [], version: "\(machine.starts)"),
        newCluster: ClusterIdentity(id: UUID128(high: 1, low: 1), name: "simulated")))
    keepTime()
  }

  var image: MetadataImage { metadata.committed }
  /// False while decisions are not in `image` yet.
  var hasCommittedAll: Bool { storage.isQuiescent }
  /// The number of changes of `min.insync.replicas` that have been decided, but are not in `image` yet.
  var pendingMinimumsCount = 0

  func request(_ request: MetadataRequest, _ reply: @escaping (Result<MetadataReply, Refusal>) -> Void) {
    nextToken += 1
    replies[RequestToken(nextToken)] = reply
    handle(.requestReceived(world.wiring.request(request, in: metadata.committed), RequestToken(nextToken)))
  }

  /// Sends committed records from `offset` on, now and whenever there are more.
  func watch(from offset: MetadataOffset, for address: Address) {
    watchers.removeAll { $0.address == address }
    watchers.append((address, offset))
    feed()
  }

  /// Kills the process. With `withPower`, the machine loses power and unsynced data may be lost.
  func kill(withPower: Bool) {
    storage.breakOff()
    if withPower, world.withRandom({ machine.disk.losePower(using: &$0) }) { world.count(.metadataLost) }
    die()
  }

  func setSlowness(_ slowness: Int) { storage.slowness = slowness }

  // MARK: Decisions

  private func handle(_ event: ClusterMetadata.Event) {
    events.append(event)
    guard !isHandling else { return }
    isHandling = true
    while !events.isEmpty {
      var effects: [ClusterMetadata.Effect] = []
      let next = events.removeFirst()
      if case .recordsCommitted(let records, _) = next {
        world.checker.committed(records, since: metadata.committed)
        self.records += records
      }
      metadata.handle(next, at: world.now, into: &effects)
      for effect in effects {
        switch effect {
        case .append(let records, let offset): append(records, at: offset)
        case .reply(let token, let answer): replies.removeValue(forKey: token)?(answer)
        case .probe(let process, _): probe(process)
        }
      }
    }
    isHandling = false
    feed()
  }

  /// A connection over which a node followed the metadata has closed.
  func lost(_ node: LostNode) { handle(.connectionLost(node)) }

  /// Tries to connect to the process.
  private func probe(_ process: RegisteredProcess) {
    let address: Address =
      switch process {
      case .broker(let id, _): .broker(id)
      case .groupCoordinator(let id, _): .groupCoordinator(id)
      }
    world.after(world.milliseconds(1...300), self) { [self] in
      let finding: ProbeFinding
      if world.network.isCut(from: self.address, to: address) || world.network.isCut(from: address, to: self.address) {
        finding = .unclear
      } else if let broker = world.process(at: address) as? BrokerProcess {
        finding = broker.isPaused ? .unclear : .answered(incarnation: broker.incarnation)
      } else if let owner = world.process(at: address) as? GroupCoordinatorProcess {
        finding = owner.isPaused ? .unclear : .answered(incarnation: owner.incarnation)
      } else {
        finding = .refused
      }
      handle(.processProbed(process, finding))
    }
  }

  // MARK: The log

  private func append(_ new: [MetadataRecord], at offset: MetadataOffset) {
    guard uncommitted.append(new, at: offset) else { return }
    guard storage.log.state == .open else {
      return progressed(givenUp: (offset, Refusal(.diskFull, "the metadata's disk is full")))
    }
    var builder = RecordBatchBuilder()
    for record in new {
      let number = Int64(machine.records.count)
      machine.records.append(record)
      builder.append(key: nil, value: withUnsafeBytes(of: number) { Array($0) }, timestamp: Timestamp(0))
    }
    do {
      let stored = try storage.append(
        try builder.build(), leaderEpoch: LeaderEpoch(Int32(machine.starts)), sync: .immediately, now: Timestamp(0))
      if stored.header.baseOffset.rawValue != offset.rawValue {
        world.violate("OffsetsAreDense", nil, "metadata for \(offset) came to \(stored.header.baseOffset)")
      }
    } catch { world.violate("OffsetsAreDense", nil, "the metadata's log took no records: \(error)") }
    if world.wiring.commitsUnsyncedMetadata { progressed() }
  }

  private func logProgressed(_ failure: LogFailure?) {
    progressed(
      givenUp: failure.map { (MetadataOffset(storage.log.logEndOffset.rawValue), $0.refusal("the metadata")) })
    if failure != nil, !storage.log.state.isUsable { world.count(.logsFailed) }
  }

  private func progressed(givenUp: (from: MetadataOffset, refusal: Refusal)? = nil) {
    let log = storage.log
    let committed = world.wiring.commitsUnsyncedMetadata ? log.logEndOffset : log.syncedEnd.offset
    let syncedEnd = MetadataOffset(committed.rawValue)
    for event in uncommitted.logProgressed(syncedEnd: syncedEnd, givenUp: givenUp) { handle(event) }
  }

  private func feed() {
    let end = metadata.committed.endOffset
    for index in watchers.indices where watchers[index].next < end {
      let first = watchers[index].next
      let new = Array(records[Int(first.rawValue)..<Int(end.rawValue)])
      world.send(from: address, to: watchers[index].address) { process in
        (process as? MetadataFollower)?.learn(new, from: first)
      }
      watchers[index].next = end
    }
  }

  private func keepTime() {
    world.after(.milliseconds(100), self) { [self] in
      storage.mend()
      handle(.timeElapsed)
      keepTime()
    }
  }
}
