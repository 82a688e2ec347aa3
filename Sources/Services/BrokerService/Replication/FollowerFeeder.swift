internal import Bytes
internal import DiskIO
internal import Messages
internal import Model
internal import Observability
internal import Partition
internal import Runtime
internal import SegmentedLog

/// Sends one lane's partitions to one lane of a follower, as `FollowerFeed` decides. Belongs to the sending lane's
/// loop.
final class FollowerFeeder {
  /// A partition that is being sent to the follower.
  private final class Fed {
    let partition: LocalPartition
    let topicID: [UInt8]
    var hint: BatchPlace?
    /// False until batches have been verified since the follower's last request. It may have asked because it got a
    /// corrupt one.
    var isChecked = false

    init(_ partition: LocalPartition) {
      self.partition = partition
      topicID = partition.lane.replication.bytes(of: partition.place.topic)
    }
  }

  private static let retryAfter = Duration.seconds(1)
  /// How long a read from one disk may keep those from others waiting for room in flight.
  private static let readPatience = Duration.seconds(2)

  let outlet: FollowerOutlet
  /// Newer streams have higher numbers.
  let number: Int
  private let lane: BrokerLane
  private let quota: SharedQuota
  private var feed = FollowerFeed()
  private var fed = PartitionMap<Fed>()
  /// The divergence queries not answered yet.
  private var asking: [TopicPartition: DivergenceQuery] = [:]
  private var effects: [FeedEffect] = []
  private var outgoing: [NewswireInternalV1.ReplicateResponse] = []
  private var timer: (timer: LoopTimer, at: Instant)?
  private(set) var isOver = false
  /// True while it waits for its turn.
  var isDue = false

  init(_ outlet: FollowerOutlet, number: Int, on lane: BrokerLane, _ quota: SharedQuota) {
    self.outlet = outlet
    self.number = number
    self.lane = lane
    self.quota = quota
  }

  var member: InSyncSet.Member { outlet.member }

  /// The follower's unanswered divergence query about this partition.
  func query(about place: TopicPartition) -> DivergenceQuery? { asking[place] }

  // MARK: Events

  /// Notes that the follower has asked about a partition.
  func asked(_ query: DivergenceQuery, about place: TopicPartition) {
    drop(place)
    asking[place] = query
  }

  /// Sends the answer to the follower, and starts sending the log if both agree.
  func answer(
    _ position: ReplicaPosition, _ answer: FollowerAnswer, of place: TopicPartition, _ partition: LocalPartition?
  ) {
    let credit = asking.removeValue(forKey: place)?.creditBytes
    // Thousands ask at once, and a dictionary never shrinks.
    if asking.isEmpty { asking = [:] }
    outgoing.append(NewswireInternalV1.ReplicateResponse(place, position, answer))
    guard case .agreed(let highWatermark, let logStart) = answer, let credit, let partition else { return }
    var told = news(of: partition)
    told.highWatermark = highWatermark
    told.logStartOffset = logStart
    fed[place] = Fed(partition)
    handle(.agreed(place, position: position.logEndOffset, creditBytes: credit, told: told))
  }

  func creditGiven(_ place: TopicPartition, _ bytes: Int) {
    handle(.creditGiven(place, bytes: bytes))
  }

  /// Called when a partition's log has grown. Returns true if the partition is being sent to the follower.
  func grown(_ partition: LocalPartition) -> Bool {
    guard fed[partition.place] != nil else { return false }
    handle(.grown(partition.place, news(of: partition)))
    return true
  }

  func drop(_ place: TopicPartition) {
    asking[place] = nil
    guard fed.removeValue(forKey: place) != nil else { return }
    handle(.dropped(place))
  }

  /// Called when the stream has ended.
  func end() {
    isOver = true
    timer?.timer.cancel()
    timer = nil
    fed = PartitionMap()
    asking = [:]
    outgoing = []
  }

  private func news(of partition: LocalPartition) -> FeedNews {
    FeedNews(
      writtenEndOffset: partition.log.writtenEndOffset, highWatermark: partition.state.highWatermark ?? .zero,
      logStartOffset: partition.log.logStartOffset, isCatchingUp: partition.state.isCatchingUp(member.broker))
  }

  private func handle(_ event: FeedEvent) {
    let now = lane.loop.now
    quota.use(at: now) { feed.handle(event, at: now, quota: &$0, into: &effects) }
  }

  // MARK: Turns

  /// Sends everything that is due.
  func takeTurn() {
    guard !isOver else { return }
    repeat {
      effects.removeAll(keepingCapacity: true)
      handle(.turnCame)
      let todo = effects
      for effect in todo { perform(effect) }
    } while effects.contains(where: \.isRead)
    effects.removeAll(keepingCapacity: true)
    guard !outgoing.isEmpty else { return }
    outlet.send(outgoing, from: lane)
    outgoing.empty()
  }

  private func perform(_ effect: FeedEffect) {
    switch effect {
    case .read(let read): look(read)
    case .tell(let place, let offset):
      if let fed = fed[place] { outgoing.append(delivery(of: fed, at: offset)) }
    case .wake(let moment): wake(at: moment)
    }
  }

  private func wake(at moment: Instant) {
    if let timer, timer.at <= moment { return }
    timer?.timer.cancel()
    let due = lane.loop.schedule(after: max(moment - lane.loop.now, .milliseconds(1))) { [weak self] in
      guard let self else { return }
      timer = nil
      lane.replication.turnIsDue(self)
    }
    timer = (due, moment)
  }

  // MARK: The log

  private func look(_ read: FeedRead) {
    guard let fed = fed[read.place] else { return }
    do throws(LogFailure) {
      let log = fed.partition.log
      switch try log.read(
        from: read.from, bytesMax: read.bytesMax, below: log.writtenEndOffset, hint: fed.hint, by: .follower,
        check: fed.isChecked ? .none : .lookUp)
      {
      case .nothing: handle(.sent(read, bytes: 0, nextOffset: read.from))
      case .read(let found): send(found, read)
      case .outOfRange: askAgain(read.place)
      case .lookUp(let search): look(up: search, read)
      }
    } catch { failed(read, error) }
  }

  private func look(up search: BatchLookup, _ read: FeedRead) {
    guard let partition = fed[read.place]?.partition else { return }
    let folder = partition.folder
    guard !feed.isStalled(folder) else { return handle(.putOff(read, folder: folder)) }
    let watch = lane.loop.schedule(after: Self.readPatience) { [weak self] in self?.stall(read, in: folder) }
    partition.log.look(up: search) { [weak self] result in
      watch.cancel()
      guard let self, !isOver else { return }
      handle(.diskAnswered(read, folder: folder))
      switch result {
      case .success(let found?): send(found, read)
      case .success(nil): handle(.sent(read, bytes: 0, nextOffset: read.from))
      case .failure(let failure): failed(read, failure)
      }
      lane.replication.turnIsDue(self)
    }
  }

  private func stall(_ read: FeedRead, in folder: UUID128) {
    guard !isOver else { return }
    handle(.stalled(read, folder: folder))
    lane.replication.turnIsDue(self)
  }

  private func send(_ found: LogRead, _ read: FeedRead) {
    // A request for another position may have come in the meantime.
    guard feed.awaits(read), let fed = fed[read.place] else { return }
    fed.hint = found.next
    fed.isChecked = true
    var message = delivery(of: fed, at: found.baseOffset)
    message.batches = found.batches
    message.lastBatchEpoch = fed.partition.log.epochs.epoch(at: found.nextOffset - 1)?.rawValue
    outgoing.append(message)
    lane.metrics.replicatedOut.add(found.batches.count)
    handle(.sent(read, bytes: found.batches.count, nextOffset: found.nextOffset))
  }

  private func delivery(of fed: Fed, at offset: Offset) -> NewswireInternalV1.ReplicateResponse {
    let partition = fed.partition
    return NewswireInternalV1.ReplicateResponse(
      topicID: fed.topicID, partition: partition.place.partition.rawValue,
      leaderEpoch: partition.state.leaderEpoch?.rawValue ?? 0,
      highWatermark: (partition.state.highWatermark ?? .zero).rawValue,
      logStartOffset: partition.log.logStartOffset.rawValue, logEndOffset: partition.log.logEndOffset.rawValue,
      baseOffset: offset.rawValue)
  }

  private func failed(_ read: FeedRead, _ failure: LogFailure) {
    guard feed.awaits(read), let fed = fed[read.place] else { return }
    // Retention has overtaken the read.
    if case .deleted = failure { return askAgain(read.place) }
    handle(.failed(read))
    fed.partition.report(failure)
    if case .damaged = failure, let epoch = fed.partition.log.history.epoch(toSalvage: read.from) {
      var notice = delivery(of: fed, at: read.from)
      notice.damagedBatchEpoch = epoch.rawValue
      outgoing.append(notice)
    }
    _ = lane.loop.schedule(after: Self.retryAfter) { [weak self] in
      guard let self, !isOver, feed.awaits(read) else { return }
      askAgain(read.place)
      lane.replication.turnIsDue(self)
    }
  }

  /// Sends an offset beyond the log's end, so that the follower notices a gap and asks again.
  private func askAgain(_ place: TopicPartition) {
    guard let fed = fed[place] else { return }
    outgoing.append(delivery(of: fed, at: fed.partition.log.logEndOffset + 1))
    drop(place)
  }
}

extension FeedEffect {
  fileprivate var isRead: Bool { if case .read = self { true } else { false } }
}
