internal import Bytes
internal import ClusterMetadata
internal import DiskIO
internal import Messages
internal import Model
internal import Observability
internal import Partition
internal import Runtime
internal import Transport

/// The connection from one lane to one leader, shared by all replicas of the lane that follow it. Belongs to the lane's
/// loop.
///
/// It is opened when the first replica asks, and reopened for as long as one of them follows.
final class LeaderLink: DeferredWork {
  private enum State {
    /// There is no known leader process or nothing to send.
    case closed
    /// Waiting for the next attempt.
    case resting(LoopTimer)
    /// The call has been made, but the leader has not responded yet.
    case opening(LeaderStream)
    /// Both sides can send.
    case open(LeaderStream, since: Instant)
  }

  /// A replica that follows this leader.
  private final class Follower {
    let partition: LocalPartition
    let topicID: [UInt8]
    var intake = ReplicaIntake()
    var isSalvaging = false
    /// The credit granted with the divergence query, until that is answered.
    var askingCredit: Int32?

    init(_ partition: LocalPartition) {
      self.partition = partition
      topicID = partition.lane.replication.bytes(of: partition.place.topic)
    }
  }

  private static let messagesMax = 5_000
  private static let pauses = Duration.milliseconds(50)...Duration.seconds(1)
  /// The backoff is reset after a call that lasted this long, or has brought batches.
  private static let goodAfter = Duration.seconds(2)

  let leader: BrokerID
  private let lane: BrokerLane
  private let settings: ReplicationSettings
  private var state = State.closed
  private var followers = PartitionMap<Follower>()
  /// This process's identity, as sent to the leader.
  private var own: InSyncSet.Member?
  /// The leader's process, its address and the channel to it.
  private var target: (epoch: BrokerEpoch, address: ListenerAddress, channel: Channel)?
  private var pause = pauses.lowerBound
  /// True if the open call has brought batches. Writers wait during each pause, so calls that help are not held back.
  private var hasDelivered = false
  /// Messages to send after the current event.
  private var pending: [NewswireInternalV1.ReplicaPosition] = []
  /// For each partition, the index in `pending` of its message about what it holds.
  private var reportIndexes: [TopicPartition: Int] = [:]

  init(to leader: BrokerID, from lane: BrokerLane, _ settings: ReplicationSettings) {
    self.leader = leader
    self.lane = lane
    self.settings = settings
  }

  /// True if no replica follows this leader.
  var isIdle: Bool { followers.isEmpty }

  // MARK: What the replicas say

  /// Sends the replica's position. Without a connection, nothing is sent: all replicas ask again once there is one.
  func ask(_ position: ReplicaPosition, for partition: LocalPartition) {
    let place = partition.place
    let follower = followers[place] ?? Follower(partition)
    if !follower.intake.awaits(position) { follower.askingCredit = nil }
    follower.intake.asked(position)
    followers[place] = follower
    if own != position.replica {
      own = position.replica
      shut()
    }
    guard case .open = state else { return open() }
    let credit = partition.awaitsRoom ? 0 : Int32(ReplicaIntake.creditBytes)
    // A stream loses nothing: the answer is just queued after other batches. Each repeated query would make the leader
    // resend this partition's.
    guard follower.askingCredit != credit else { return }
    follower.askingCredit = credit
    reportIndexes[place] = nil
    say(position.wire(place, creditBytes: Int(credit)))
  }

  func tell(_ epoch: LeaderEpoch, _ held: Offset, _ logStart: Offset, for place: TopicPartition) {
    guard case .open = state, let follower = followers[place] else { return }
    let credit = follower.intake.holds(held)
    if let index = reportIndexes[place] {
      pending[index].heldOffset = held.rawValue
      pending[index].logStartOffset = logStart.rawValue
      pending[index].creditBytes += Int64(credit)
    } else {
      reportIndexes[place] = pending.count
      say(
        NewswireInternalV1.ReplicaPosition(
          topicID: follower.topicID, partition: place.partition.rawValue, leaderEpoch: epoch.rawValue,
          heldOffset: held.rawValue, logStartOffset: logStart.rawValue, creditBytes: Int64(credit)))
    }
  }

  func rest(_ place: TopicPartition) { followers[place]?.intake.rest() }

  /// Stops following for this replica.
  func forget(_ place: TopicPartition) {
    guard followers.removeValue(forKey: place) != nil, case .open = state else { return }
    reportIndexes[place] = nil
    say(
      NewswireInternalV1.ReplicaPosition(
        topicID: place.topic.bytes, partition: place.partition.rawValue, stop: true))
  }

  private func say(_ position: NewswireInternalV1.ReplicaPosition) {
    pending.append(position)
    if pending.count == 1 { lane.loop.finishLater(self) }
  }

  /// Sends the messages.
  func finishDeferred() {
    defer {
      pending.empty()
      reportIndexes.removeAll(keepingCapacity: reportIndexes.capacity <= 64)
    }
    guard case .open(let stream, _) = state else { return }
    let all = pending
    for start in stride(from: 0, to: all.count, by: Self.messagesMax) {
      let part = all.count <= Self.messagesMax ? all : Array(all[start...].prefix(Self.messagesMax))
      stream.send(NewswireInternalV1.ReplicateRequest(positions: part))
    }
  }

  // MARK: The connection

  /// Called when the metadata has changed. The leader may have a new address or process, or this process a new
  /// registration.
  func metadataChanged() {
    guard let target, let broker = lane.image.broker(leader) else { return open() }
    if broker.epoch != target.epoch || broker.registration.listeners.first != target.address {
      shut()
      self.target = nil
      pause = Self.pauses.lowerBound
    }
    open()
  }

  private func open() {
    guard case .closed = state, let first = followers.values.first, let channel = channel() else { return }
    // The process may have registered again since the replicas asked.
    let own = first.partition.state.own
    self.own = own
    let stream = LeaderStream(self)
    state = .opening(stream)
    stream.open(
      channel,
      saying: NewswireInternalV1.ReplicateRequest(brokerID: own.broker.rawValue, brokerEpoch: own.epoch.rawValue))
  }

  private func channel() -> Channel? {
    if let target { return target.channel }
    guard let broker = lane.image.broker(leader), let address = broker.registration.listeners.first else { return nil }
    let channel = Channel(
      host: address.host, port: Int(address.port), tls: settings.tls, loop: lane.loop, options: Self.options)
    target = (broker.epoch, address, channel)
    return channel
  }

  private static var options: ChannelOptions {
    var options = ChannelOptions()
    options.connectTimeout = .seconds(3)
    options.backoff = Backoff(initial: pauses.lowerBound, max: pauses.upperBound)
    options.keepaliveInterval = .seconds(3)
    options.keepaliveTimeout = .seconds(3)
    // Large enough for any batch and for what a leader has in flight.
    options.messageBytesMax = 128 << 20
    options.streamWindowBytes = 16 << 20
    // Replicas limit their intake themselves. They also must not wait for memory held by clients, which is only freed
    // once their records have been replicated.
    options.usesMemoryBudget = false
    return options
  }

  /// Ends the current call, if any.
  func shut() {
    switch state {
    case .closed: break
    case .resting(let timer): timer.cancel()
    case .opening(let stream), .open(let stream, _): stream.close()
    }
    state = .closed
    pending = []
    reportIndexes = [:]
  }

  /// Called when the leader has accepted the call.
  func connected(_ stream: LeaderStream) {
    guard case .opening(let current) = state, current === stream else { return }
    state = .open(stream, since: lane.loop.now)
    hasDelivered = false
    for (_, follower) in followers.sorted(by: { $0.key < $1.key }) {
      follower.askingCredit = nil
      follower.partition.feedInterrupted(leader)
    }
  }

  func closed(_ stream: LeaderStream, _ status: Status) {
    switch state {
    case .opening(let current), .open(let current, _): guard current === stream else { return }
    case .closed, .resting: return
    }
    lane.logger.once(
      key: "leader \(leader) \(status.message)", .warning, "replication interrupted",
      ["leader": "broker \(leader)", "cause": "\(status)"])
    rest()
  }

  /// Tries again after a pause, which doubles each time.
  private func rest() {
    if case .open(_, let since) = state, hasDelivered || lane.loop.now - since > Self.goodAfter {
      pause = Self.pauses.lowerBound
    }
    shut()
    state = .resting(
      lane.loop.schedule(after: pause) { [weak self] in
        guard let self else { return }
        state = .closed
        open()
      })
    pause = min(pause * 2, Self.pauses.upperBound)
  }

  // MARK: What the leader says

  /// Where the message's batches are going to be in their replica's file.
  func position(for message: NewswireInternalV1.ReplicateResponse) -> Int? {
    TopicPartition(message.topicID, message.partition).flatMap { followers[$0]?.partition.log.endPosition }
  }

  func received(_ message: NewswireInternalV1.ReplicateResponse, on stream: LeaderStream) {
    guard case .open(let current, _) = state, current === stream, let own,
      let place = TopicPartition(message.topicID, message.partition), let follower = followers[place]
    else { return }
    let partition = follower.partition
    do throws(MalformedDelivery) {
      if let (position, answer) = try message.answer(to: own) {
        guard follower.intake.answered(position, answer) else { return }
        follower.askingCredit = nil
        return partition.leaderAnswered(position, answer)
      }
      let delivery = try Delivery(message).following(on: partition.log.logEndOffset)
      let bytes = message.batches.count
      guard follower.intake.delivered(bytes, nextOffset: delivery.nextOffset) else { return }
      if bytes > 0 { hasDelivered = true }
      lane.metrics.replicatedIn.add(bytes)
      partition.leaderDelivered(delivery)
      if let epoch = message.damagedBatchEpoch { salvage(message, LeaderEpoch(epoch), for: partition) }
    } catch {
      lane.metrics.malformedDeliveries.add()
      lane.logger.error(
        "what a leader has sent cannot be right; asking again",
        ["leader": "broker \(leader)", "partition": "\(place)", "cause": "\(error)"])
      // Or each call would end here, after other replicas' batches, and never be held back.
      hasDelivered = false
      rest()
    }
  }

  /// Takes a batch that is damaged at the leader from this broker's former log. If all replicas are corrupt in
  /// different places, that is the only way for one to become whole.
  private func salvage(
    _ notice: NewswireInternalV1.ReplicateResponse, _ epoch: LeaderEpoch, for partition: LocalPartition
  ) {
    let place = partition.place
    guard followers[place]?.isSalvaging == false else { return }
    followers[place]?.isSalvaging = true
    partition.log.salvage(batchAt: Offset(notice.baseOffset), writtenIn: epoch) { [self] batch in
      followers[place]?.isSalvaging = false
      guard let batch, followers[place]?.partition === partition else { return }
      var message = notice
      message.batches = .bytes(batch)
      guard let delivery = try? Delivery(message) else { return }
      lane.logger.info(
        "batch salvaged from a damaged replica", ["partition": "\(place)", "offset": "\(notice.baseOffset)"])
      partition.leaderDelivered(delivery)
      // The leader would go on only after a pause, and the next thousand batches may be damaged too.
      if partition.log.logEndOffset == delivery.nextOffset { partition.feedInterrupted(leader) }
    }
  }
}
