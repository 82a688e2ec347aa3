internal import ClusterMetadata
internal import DiskIO
internal import Model
internal import Partition
internal import Runtime
internal import Transport

/// Replication settings shared by all lanes.
struct ReplicationSettings: Sendable {
  /// The certificate used for connections to other brokers.
  let tls: TLSContext
  /// Limits what is sent to followers that are catching up.
  let catchUp: SharedQuota
}

/// Connects the replicas of one lane with their leaders and followers on other brokers. Belongs to the lane's loop.
final class LaneReplication: DeferredWork {
  /// A query from a follower that learned of the new leader before the leader itself did.
  private struct EarlyDivergenceQuery {
    let place: TopicPartition
    let feeder: FollowerFeeder
    let query: DivergenceQuery
  }

  private unowned let lane: BrokerLane
  private let settings: ReplicationSettings
  private var isClosed = false
  private var latestTopic: (id: TopicID, bytes: [UInt8])?

  // As a follower.
  private var links: [BrokerID: LeaderLink] = [:]
  /// The leader of each replica that follows.
  private var leaders = PartitionMap<BrokerID>()

  // As a leader.
  private var feeders: [ObjectIdentifier: FollowerFeeder] = [:]
  private var feedersCount = 0
  private var followers = PartitionMap<[FollowerFeeder]>()
  private var early: [TopicPartition: [EarlyDivergenceQuery]] = [:]
  /// Early queries whose partitions have since changed role, to be handled again.
  private var ripe: [EarlyDivergenceQuery] = []
  private var grown = PartitionMap<LocalPartition>()
  private var due: [FollowerFeeder] = []
  private var isTurnComing = false

  init(_ lane: BrokerLane, _ settings: ReplicationSettings) {
    self.lane = lane
    self.settings = settings
  }

  // MARK: Replicas that follow

  /// Sends a replica's position to its leader, which will answer whether their logs agree.
  func ask(_ leader: BrokerID, _ position: ReplicaPosition, for partition: LocalPartition) {
    guard !isClosed else { return }
    let place = partition.place
    if let before = leaders[place], before != leader { leave(before, place) }
    leaders[place] = leader
    let link = links[leader] ?? LeaderLink(to: leader, from: lane, settings)
    links[leader] = link
    link.ask(position, for: partition)
  }

  /// Tells the leader what a replica holds.
  func tell(_ leader: BrokerID, leaderEpoch: LeaderEpoch, held: Offset, logStart: Offset, for partition: LocalPartition)
  {
    guard leaders[partition.place] == leader else { return }
    links[leader]?.tell(leaderEpoch, held, logStart, for: partition.place)
  }

  /// Frees memory that a replica needs only while it is busy.
  func rest(_ place: TopicPartition) { if let leader = leaders[place] { links[leader]?.rest(place) } }

  private func leave(_ leader: BrokerID, _ place: TopicPartition) {
    leaders[place] = nil
    guard let link = links[leader] else { return }
    link.forget(place)
    guard link.isIdle else { return }
    // Another replica may be about to follow the same leader.
    let me = LoopBound(self, on: lane.loop)
    lane.loop.handOver(to: lane.loop) { me.value.endIfIdle(leader) }
  }

  private func endIfIdle(_ leader: BrokerID) {
    guard let link = links[leader], link.isIdle else { return }
    link.shut()
    links[leader] = nil
  }

  // MARK: Both

  /// The topic's id as messages have it. Partitions that come one after another share its memory.
  func bytes(of topic: TopicID) -> [UInt8] {
    if let latestTopic, latestTopic.id == topic { return latestTopic.bytes }
    let bytes = topic.bytes
    latestTopic = (topic, bytes)
    return bytes
  }

  /// Called when the replica's role has changed or it has been removed.
  func forget(_ place: TopicPartition) {
    if let leader = leaders[place] { leave(leader, place) }
    for feeder in followers.removeValue(forKey: place) ?? [] {
      feeder.drop(place)
      // Others may have been waiting for the room that it took in flight.
      turnIsDue(feeder)
    }
    guard let queries = early.removeValue(forKey: place) else { return }
    ripe += queries
    turnIsComing()
  }

  /// Called when the metadata has changed. It may contain new processes and addresses of brokers.
  func metadataChanged() {
    for (_, link) in links.sorted(by: { $0.key < $1.key }) { link.metadataChanged() }
    for feeder in feeders.values {
      if let refusal = lane.image.fence(of: feeder.member) { feeder.outlet.end(refusal) }
    }
  }

  /// Ends all connections.
  func close() {
    isClosed = true
    for link in links.values { link.shut() }
    links = [:]
    leaders = PartitionMap()
    for feeder in feeders.values { feeder.outlet.end(.stopping) }
  }

  // MARK: Replicas that lead

  /// Called when a follower's stream has begun.
  func followerCame(_ outlet: FollowerOutlet) {
    guard !isClosed else { return outlet.end(.stopping) }
    feedersCount += 1
    feeders[ObjectIdentifier(outlet)] = FollowerFeeder(outlet, number: feedersCount, on: lane, settings.catchUp)
  }

  /// Called when a follower's stream has ended.
  func followerLeft(_ outlet: FollowerOutlet) {
    guard let feeder = feeders.removeValue(forKey: ObjectIdentifier(outlet)) else { return }
    feeder.end()
    for (place, others) in followers where others.contains(where: { $0 === feeder }) {
      remove(feeder, fromFollowersOf: place)
    }
    for place in Array(early.keys) { dropEarlyQueries(of: feeder, about: place) }
  }

  /// Takes a follower's messages about partitions of this lane.
  func followerSaid(_ messages: [FollowerMessage], _ outlet: FollowerOutlet) {
    guard let feeder = feeders[ObjectIdentifier(outlet)], !isClosed else { return }
    for message in messages where !isOvertaken(feeder, message.place) {
      switch message.content {
      case .asks(let query): asked(query, about: message.place, feeder)
      case .tells(let epoch, let held, let logStart, let creditBytes):
        lane.replica(of: message.place)?.followerHolds(feeder.member, epoch, held, from: logStart)
        feeder.creditGiven(message.place, creditBytes)
      case .stops: stop(message.place, feeder)
      }
    }
    turnIsDue(feeder)
  }

  /// True if the follower has since used a newer stream for this partition, so that messages on this one are outdated.
  private func isOvertaken(_ feeder: FollowerFeeder, _ place: TopicPartition) -> Bool {
    followers[place]?.contains {
      $0.member.broker == feeder.member.broker && ($0.member.epoch, $0.number) > (feeder.member.epoch, feeder.number)
    } ?? false
  }

  private func asked(_ query: DivergenceQuery, about place: TopicPartition, _ feeder: FollowerFeeder) {
    stop(place, feeder)
    feeder.asked(query, about: place)
    followers[place, default: []].append(feeder)
    if let partition = lane.replica(of: place) { return partition.followerAsked(query.position) }
    let refusal = Refusal(.leaderNotAvailable, "partition \(place) is not ready on this broker")
    refused(place, query.position, refusal, feeder, nil)
  }

  private func stop(_ place: TopicPartition, _ feeder: FollowerFeeder) {
    feeder.drop(place)
    remove(feeder, fromFollowersOf: place)
    dropEarlyQueries(of: feeder, about: place)
    ripe.removeAll { $0.place == place && $0.feeder === feeder }
  }

  private func dropEarlyQueries(of feeder: FollowerFeeder, about place: TopicPartition) {
    early[place]?.removeAll { $0.feeder === feeder }
    if early[place]?.isEmpty == true { early[place] = nil }
  }

  private func remove(_ feeder: FollowerFeeder, fromFollowersOf place: TopicPartition) {
    let others = followers[place]?.filter { $0 !== feeder } ?? []
    followers[place] = others.isEmpty ? nil : others
  }

  /// Sends a leader's answer on whether a follower's log agrees with its own.
  func answer(_ position: ReplicaPosition, _ answer: FollowerAnswer, for partition: LocalPartition) {
    let place = partition.place
    guard let feeder = followers[place]?.last(where: { $0.member == position.replica }) else { return }
    if case .refused(let refusal) = answer {
      refused(place, position, refusal, feeder, partition)
    } else {
      // A follower's process uses only its newest stream for a partition.
      for other in followers[place] ?? [] where other !== feeder && other.member.broker == feeder.member.broker {
        stop(place, other)
      }
      // Batches are sent to followers while they are still being synced here.
      if case .agreed = answer { partition.log.reportsWrites = true }
      feeder.answer(position, answer, of: place, partition)
    }
    turnIsDue(feeder)
  }

  /// Sends a refusal. If this broker just does not know yet that it leads, the query is kept and answered again later.
  private func refused(
    _ place: TopicPartition, _ position: ReplicaPosition, _ refusal: Refusal, _ feeder: FollowerFeeder,
    _ partition: LocalPartition?
  ) {
    let query = feeder.query(about: place)
    feeder.answer(position, .refused(refusal), of: place, partition)
    guard let query else { return }
    switch refusal.reason {
    case .notLeader, .leaderNotAvailable, .unknownLeaderEpoch:
      early[place, default: []].append(EarlyDivergenceQuery(place: place, feeder: feeder, query: query))
    default: break
    }
  }

  /// Called when a leader's log has grown, or its high watermark has moved or waits for another follower.
  func logGrew(_ partition: LocalPartition) {
    guard let feeders = followers[partition.place], !feeders.isEmpty else { return }
    grown[partition.place] = partition
    turnIsComing()
  }

  // MARK: Turns

  /// Schedules a turn for the feeder, because it may have something to send.
  func turnIsDue(_ feeder: FollowerFeeder) {
    guard !feeder.isDue else { return }
    feeder.isDue = true
    due.append(feeder)
    turnIsComing()
  }

  /// Schedules the feeders' turns, after all events that are already waiting.
  private func turnIsComing() {
    guard !isTurnComing else { return }
    isTurnComing = true
    lane.loop.finishLater(self)
  }

  /// Gives the feeders their turns.
  func finishDeferred() {
    isTurnComing = false
    replayEarlyQueries()
    for (place, partition) in grown {
      for feeder in followers[place] ?? [] where feeder.grown(partition) && !feeder.isDue {
        feeder.isDue = true
        due.append(feeder)
      }
    }
    grown.removeAll()
    // Those that become due meanwhile wait for the next turn.
    let count = due.count
    for index in 0..<count {
      due[index].isDue = false
      due[index].takeTurn()
    }
    due.removeFirst(count)
  }

  private func replayEarlyQueries() {
    let queries = ripe
    ripe = []
    for early in queries where !early.feeder.isOver && !isOvertaken(early.feeder, early.place) {
      asked(early.query, about: early.place, early.feeder)
    }
  }
}
