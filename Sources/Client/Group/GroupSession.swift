internal import Messages
internal import Model
internal import Runtime
internal import Transport

/// Runs a group member: sends its heartbeats, reads its assigned partitions and commits.
///
/// Belongs to the client's loop. `GroupMember` makes the decisions; this class does the I/O.
final class GroupSession {
  /// An offset that is to be committed, or has been.
  struct Offset: Hashable {
    var next: Int64
    /// The leader epoch in which the record before `next` was served.
    var leaderEpoch: Int32?
    /// The one in which it was written, or none.
    var writtenIn: [NewswireV1.EpochStart] = []
    /// The ID of the topic that was read; empty for whichever topic currently has the name.
    var topicID: [UInt8] = []
    /// The cuts of the log that this offset takes into account, by their ends.
    var cutEnds: [Int64] = []

    /// The latest epoch that it names.
    var latestEpoch: Int32? { leaderEpoch ?? writtenIn.last?.leaderEpoch }

    /// The offset in the log as its reader knows it by now. One that is lost would make the next member skip the
    /// records that replace it.
    func adjusted(to token: PartitionProgress) -> Offset {
      // A bare number may be that of a lost record which the reader still had.
      guard let leaderEpoch else { return Offset(next: next, topicID: token.topicID, cutEnds: token.passedCutEnds) }
      let next = min(next, token.end(of: leaderEpoch) ?? next)
      return Offset(
        next: next, leaderEpoch: leaderEpoch, writtenIn: token.writtenIn(before: next), topicID: token.topicID,
        cutEnds: token.cutEnds)
    }
  }

  /// How long a leaving member waits for the reader to finish its current batch.
  private static let readerPatience: Duration = .seconds(1)
  /// How long it usually takes to learn where a partition ends.
  private static let startPause: Duration = .milliseconds(200)
  /// How long to wait before looking up missing partitions or epochs again.
  private static let unknownPause: Duration = .seconds(1)

  typealias Done = @Sendable (Result<Void, NewswireError>) -> Void

  /// The ID of the leaving member whose listener the current task is running.
  @TaskLocal static var leavingMember: String?

  let cluster: Cluster
  let loop: EventLoop
  let queue: RecordQueue
  let group: String
  let memberID: String
  let options: GroupConsumerOptions
  private var member: GroupMember
  private let reading: ConsumeSession
  private lazy var commits = OffsetCommits(session: self)
  private var progress: [TopicPartition: PartitionProgress] = [:]
  /// The IDs of the assigned topics, by name.
  private var topicIDs: [String: [UInt8]] = [:]
  private var heartbeatTimer: LoopTimer?
  private var commitTimer: LoopTimer?
  private var closer: Int?
  private var hasJoined = false
  private var isLeaving = false
  private var leavers: [Done] = []
  /// The outcome of the commit on leaving.
  private var lastCommit: Result<Void, NewswireError> = .success(())
  /// The topics as they were when the member joined.
  private var topicsAtJoin: [String: MetadataCache.Topic] = [:]
  /// The latest call of the application's listener.
  private var telling: Task<Void, Never>?
  private var coordinatorIndex: Int
  private var owner: Int32?
  private var random = SystemRandom()

  init(
    cluster: Cluster, queue: RecordQueue, group: String, memberID: String, topics: [String],
    options: GroupConsumerOptions
  ) {
    self.cluster = cluster
    loop = cluster.loop
    self.queue = queue
    self.group = group
    self.memberID = memberID
    self.options = options
    // Members of the same group start with the same node, which spreads groups over the nodes.
    coordinatorIndex = Int(javaHashCode(group) & 0x7fff_ffff)
    member = GroupMember(topics: topics, isStatic: options.instanceID != nil)
    var consuming = options.consuming
    consuming.onOffsetOutOfRange = options.resetPolicy
    reading = ConsumeSession(
      link: cluster.link, queue: queue, options: consuming, configuration: cluster.configuration, untilEnd: false,
      outlivesTopics: true)
  }

  private var link: ClusterLink { cluster.link.value }
  /// The epoch to commit with; nil while the member is not in the group.
  var epoch: Int32? { member.epoch }
  var assignment: [TopicPartition] { progress.keys.sorted() }
  /// True once the client is closed, when nothing can be sent to the group any more.
  var isOver: Bool { link.isClosed }

  // MARK: Life

  /// Joins the group. Any failure from now on ends the member's records.
  func join() {
    guard !hasJoined, !isLeaving else { return }
    hasJoined = true
    closer = link.addCloser { [queue, weak self] in
      queue.finish(NewswireError.closed("the client"))
      guard let self else { return }
      commits.close()
      if !isLeaving { lose(assignment) }
      left()
    }
    let me = LoopBound(self, on: loop)
    Task { [cluster, topics = member.topics] in
      do {
        // Calling a group coordinator requires the nodes. The lookup also detects misspelt topics.
        for topic in topics { _ = try await cluster.resolve(topic) }
        me.execute { $0.begin() }
      } catch {
        me.execute { $0.queue.finish(error) }
      }
    }
  }

  private func begin() {
    guard !isLeaving else { return }
    for topic in member.topics { topicsAtJoin[topic] = link.cache.topics[topic] }
    perform(member.start(now: loop.now))
    if let interval = options.autoCommitInterval {
      commitTimer = loop.schedule(every: interval) { [weak self] in
        // The next one will include what is processed until then.
        if let self, !self.commits.isBusy { self.commitProcessed(nil) { _ in } }
      }
    }
  }

  /// The queue has room again.
  func resume() { reading.resume() }

  /// Gives up all partitions and leaves the group. Calls `done` once the group has been told or cannot be.
  func leave(_ done: @escaping Done) {
    leavers.append(done)
    guard !isLeaving, !link.isClosed else {
      if member.isGone || link.isClosed { left() }
      return
    }
    isLeaving = true
    commitTimer?.cancel()
    let partitions = assignment
    reading.close()
    // A loop that was left by `break` may keep its iterator, and with it the current record, indefinitely.
    loop.schedule(after: Self.readerPatience) { [queue] in queue.readerLeft() }
    letGo(partitions) { session, _ in
      session.perform(session.member.leave(now: session.loop.now))
      if session.member.isGone { session.left() }
    }
  }

  private func left() {
    heartbeatTimer?.cancel()
    commitTimer?.cancel()
    if let closer { link.removeCloser(closer) }
    queue.finish()
    let waiting = leavers
    leavers = []
    for done in waiting { done(lastCommit) }
  }

  // MARK: Heartbeats

  private func perform(_ effects: [GroupMember.Effect]) {
    for effect in effects {
      switch effect {
      case .send(let heartbeat, let delay): send(heartbeat, after: delay)
      case .acquire(let partitions): acquire(partitions)
      case .release(let partitions): release(partitions)
      case .lose(let partitions): lose(partitions) { $0.perform($0.member.dropped(now: $0.loop.now)) }
      case .fail(let error):
        queue.finish(error)
        reading.close()
      }
    }
  }

  private func send(_ heartbeat: GroupMember.Heartbeat, after delay: Duration) {
    heartbeatTimer?.cancel()
    heartbeatTimer = nil
    guard delay > .zero else { return send(heartbeat) }
    // While it leaves, nobody else may hold the session any more.
    let leaving = isLeaving ? self : nil
    heartbeatTimer = loop.schedule(after: delay) { [weak self] in
      self?.send(heartbeat)
      withExtendedLifetime(leaving) {}
    }
  }

  private func send(_ heartbeat: GroupMember.Heartbeat) {
    guard !link.isClosed else { return }
    var request = NewswireV1.HeartbeatRequest(
      group: group, memberID: memberID, instanceID: options.instanceID ?? "", memberEpoch: heartbeat.epoch,
      topics: heartbeat.topics,
      owned: NewswireV1.TopicPartitions.grouped(heartbeat.owned),
      rebalanceTimeout: .init(options.rebalanceTimeout), clientID: cluster.configuration.clientID)
    // Only a join names them. A heartbeat that can change nothing is taken even by a shard that is behind.
    if !heartbeat.topics.isEmpty {
      (request.rack, request.assignor) = (cluster.configuration.rack, options.assignor ?? "")
    }
    if heartbeat.wait > .zero { request.wait = .init(heartbeat.wait) }
    let me = LoopBound(self, on: loop)
    coordinator.unary(
      NewswireV1.GroupCoordinator.heartbeat, request, options: CallOptions(timeout: heartbeat.timeout)
    ) { result in
      me.value.answered(heartbeat.number, result)
    }
  }

  /// The group coordinator that last handled a call, or any other, which forwards calls to the right one.
  var coordinator: Channel {
    if let owner, let address = link.cache.address(.groupCoordinator, owner) { return link.channel(address) }
    let channels = link.channels(.groupCoordinator)
    return channels[coordinatorIndex % channels.count]
  }

  /// Remembers which group coordinator handled a call.
  func noteAnswer(_ trailers: Metadata) {
    guard let node = trailers.first(CallMetadata.node), node.hasPrefix("group-coordinator/") else { return }
    owner = Int32(node.drop { $0 != "/" }.dropFirst())
  }

  /// Switches to another group coordinator after a failure. Returns the error to report.
  func noteFailure(_ error: NewswireError) -> NewswireError {
    if error.isRetriable || error.reason == .deadlineExceeded {
      owner = nil
      coordinatorIndex += 1
    }
    let isNobody = error.reason == .unsupported && link.cache.nodes(.groupCoordinator).isEmpty
    let explained = isNobody ? .nobody(.groupCoordinator) : error
    if explained.isRetriable { link.willRetry(after: explained) }
    return explained
  }

  private func answered(_ number: Int, _ result: Result<Response<NewswireV1.HeartbeatResponse>, Status>) {
    switch result {
    case .success(let response):
      noteAnswer(response.trailers)
      let answer = response.message
      var assigned: Set<TopicPartition> = []
      for group in answer.assignment {
        for partition in group.partitions { assigned.insert(TopicPartition(group.topic, partition)) }
      }
      // They are released like any others, and the next answer assigns their successors.
      assigned.subtract(replacedPartitions(answer.assignment))
      perform(
        member.answered(
          number,
          GroupMember.Answer(
            epoch: answer.memberEpoch, assignment: assigned,
            heartbeatInterval: answer.heartbeatInterval?.duration ?? .zero,
            sessionTimeout: answer.sessionTimeout?.duration ?? .zero), now: loop.now))
    case .failure(let status):
      let error = noteFailure(NewswireError(status))
      perform(member.failed(number, error, now: loop.now, using: &random))
    }
    if member.isGone { left() }
  }

  // MARK: Partitions

  /// The partitions being read whose topic has been replaced by another one with the same name. Also records the new
  /// topic IDs. Partitions already being released are left out, because they are reacquired automatically.
  private func replacedPartitions(_ assignment: [NewswireV1.TopicPartitions]) -> [TopicPartition] {
    for group in assignment { topicIDs[group.topic] = group.topicID }
    let names = Set(assignment.map(\.topic))
    return progress.filter { partition, token in
      names.contains(partition.topic) && token.topicID != topicIDs[partition.topic] && !token.isRevoked
    }.map(\.key)
  }

  private func acquire(_ partitions: [TopicPartition]) {
    guard !partitions.isEmpty, !isLeaving else { return }
    for partition in partitions { progress[partition] = PartitionProgress(topicID: topicIDs[partition.topic] ?? []) }
    tell { await $0.onAssigned(partitions) }
    begin(tokens(of: partitions))
  }

  private func tokens(of partitions: [TopicPartition]) -> [TopicPartition: PartitionProgress] {
    partitions.reduce(into: [:]) { $0[$1] = progress[$1] }
  }

  /// Fetches the committed offsets and starts reading there. The first attempt gives the metadata time to catch up
  /// with their epochs.
  private func begin(_ tokens: [TopicPartition: PartitionProgress], isFirstAttempt: Bool = true) {
    let me = LoopBound(self, on: loop)
    commits.fetch(tokens.keys.sorted()) { result in
      let session = me.value
      switch result {
      case .success(let fetched):
        let ahead = fetched.offsets.filter { isFirstAttempt && session.isAheadOfMetadata($1, of: $0) }.keys
        for topic in Set(ahead.map(\.topic)) { session.link.refresh(topic) }
        let later = fetched.unknown.union(ahead)
        session.read(tokens.filter { !later.contains($0.key) }, from: fetched.offsets)
        session.beginLater(tokens.filter { later.contains($0.key) }, isFirstAttempt: isFirstAttempt && ahead.isEmpty)
      case .failure(let error): session.queue.finish(error)
      }
    }
  }

  /// Tries again. If partitions do not exist, usually their topic was just deleted, and the group will take them away.
  private func beginLater(_ tokens: [TopicPartition: PartitionProgress], isFirstAttempt: Bool) {
    guard !tokens.isEmpty else { return }
    loop.schedule(after: Self.unknownPause) { [weak self] in
      guard let self, !isLeaving, !isOver else { return }
      let left = tokens.filter { self.progress[$0.key] === $0.value && !$0.value.isRevoked }
      if !left.isEmpty { begin(left, isFirstAttempt: isFirstAttempt) }
    }
  }

  /// Starts reading partitions, except those taken away in the meantime.
  private func read(_ tokens: [TopicPartition: PartitionProgress], from committed: [TopicPartition: Offset]) {
    guard !isLeaving else { return }
    var starts: [FetchPlan.Start] = []
    for (partition, token) in tokens.sorted(by: { $0.key < $1.key }) where progress[partition] === token {
      guard !token.isRevoked else { continue }
      if let offset = committed[partition] {
        starts.append(start(of: partition, at: offset))
      } else {
        switch options.resetPolicy {
        case .earliest: starts.append(.init(partition: partition, position: .beginning))
        case .latest where isNew(partition, token):
          token.advance(to: 0, leaderEpoch: 0)
          starts.append(.init(partition: partition, position: .beginning))
        case .latest: starts.append(.init(partition: partition, position: .end))
        case .fail:
          return queue.finish(
            NewswireError(
              .offsetOutOfRange,
              "group \(group) has no offset for partition \(partition), and the reset policy is to fail; "
                + "reset the group's offsets, or choose another policy"))
        }
      }
    }
    // A partition that was taken away and reassigned gets its position and token from a later answer.
    let read = Set(starts.map(\.partition))
    if !starts.isEmpty { reading.assign(starts, progress: tokens.filter { read.contains($0.key) }) }
    // Commit the start soon. Until then, a member that takes over would start at a later end.
    let ends = options.resetPolicy == .latest ? read.filter { committed[$0] == nil } : []
    guard !ends.isEmpty, options.autoCommitInterval != nil else { return }
    loop.schedule(after: Self.startPause) { [weak self] in self?.commitProcessed(Set(ends)) { _ in } }
  }

  /// Starts at a committed offset, and asks whether the records before it have been lost since they were read.
  private func start(of partition: TopicPartition, at committed: Offset) -> FetchPlan.Start {
    var start = FetchPlan.Start(partition: partition, position: .offset(committed.next))
    // Any client may have committed the epoch. A broker would wait for one that has not begun.
    if let epoch = committed.latestEpoch, epoch >= 0, !isAheadOfMetadata(committed, of: partition) {
      (start.leaderEpoch, start.epochs) = (epoch, committed.writtenIn)
    }
    return start
  }

  /// True if the offset was committed with an epoch that is not known to have begun.
  private func isAheadOfMetadata(_ committed: Offset, of partition: TopicPartition) -> Bool {
    committed.latestEpoch ?? -1 > link.cache.state(of: partition)?.leaderEpoch ?? -1
  }

  /// True if the partition was created after the member joined, so that all its records are later ones.
  private func isNew(_ partition: TopicPartition, _ token: PartitionProgress) -> Bool {
    guard let known = topicsAtJoin[partition.topic] else { return false }
    return partition.partition >= known.partitions.count || (!token.topicID.isEmpty && token.topicID != known.id.bytes)
  }

  private func release(_ partitions: [TopicPartition]) {
    // Leaving gives them up, after the listener has had its chance to commit.
    guard !isLeaving else { return }
    letGo(partitions) { session, released in
      session.perform(session.member.released(released, now: session.loop.now))
    }
  }

  /// Stops reading, waits for the reader to finish its current batch, notifies the listener and commits. Calls `then`
  /// with the partitions that have not been lost in the meantime.
  private func letGo(
    _ partitions: [TopicPartition], then: @escaping @Sendable (GroupSession, [TopicPartition]) -> Void
  ) {
    guard !partitions.isEmpty else { return then(self, []) }
    let tokens = tokens(of: partitions)
    for partition in partitions { progress[partition]?.revoke() }
    reading.unassign(partitions)
    let me = LoopBound(self, on: loop)
    queue.withdraw(Set(partitions)) {
      me.execute { session in
        // Some may have been lost since, and even been assigned again. A member that leaves lets go of some twice.
        let owned = partitions.filter { session.progress[$0] === tokens[$0] && tokens[$0]?.claimAnnouncement() == true }
        session.tell { listener in
          if !owned.isEmpty { await listener.onRevoked(owned) }
          me.execute { $0.commitLast(partitions, tokens, then) }
        }
      }
    }
  }

  private func commitLast(
    _ partitions: [TopicPartition], _ tokens: [TopicPartition: PartitionProgress],
    _ then: @escaping @Sendable (GroupSession, [TopicPartition]) -> Void
  ) {
    let me = LoopBound(self, on: loop)
    let finish: Done = { result in
      let session = me.value
      if session.isLeaving, case .failure(let error) = result, error.reason != .unknownTopic {
        session.lastCommit = .failure(
          NewswireError(error.reason, "the last records were not committed: \(error.message)"))
      }
      // Partitions that were already lost when this began have no token and count as released.
      let left = partitions.filter { session.progress[$0] === tokens[$0] }
      for partition in left { session.progress[partition] = nil }
      session.commits.lose(left)
      then(session, left)
    }
    guard options.autoCommitInterval == nil else { return commitProcessed(Set(tokens.keys), finish) }
    // Commits that the application has begun still count.
    commits.commit([:], isExplicit: false) { _ in finish(.success(())) }
  }

  /// Stops reading without a commit. Calls `then` once the reader has finished its current batch.
  private func lose(_ partitions: [TopicPartition], then: (@Sendable (GroupSession) -> Void)? = nil) {
    guard !partitions.isEmpty else { return }
    for partition in partitions { progress.removeValue(forKey: partition)?.revoke() }
    commits.lose(partitions)
    reading.unassign(partitions)
    let me = LoopBound(self, on: loop)
    queue.withdraw(Set(partitions)) { if let then { me.execute(then) } }
    tell { await $0.onLost(partitions) }
  }

  /// Tells the application's listener something, after everything that it was told before. A listener may have asked the
  /// member to leave, and be waiting for that.
  private func tell(_ news: @escaping @Sendable (RebalanceListener) async -> Void) {
    let (before, leaver, listener) = (isLeaving ? nil : telling, isLeaving ? memberID : nil, options.listener)
    telling = Task {
      await before?.value
      await GroupSession.$leavingMember.withValue(leaver) { await news(listener) }
    }
  }

  // MARK: Commits

  /// Commits what the reader has processed, in the given partitions or in all.
  func commitProcessed(_ partitions: Set<TopicPartition>?, _ done: @escaping Done) {
    var offsets: [TopicPartition: Offset] = [:]
    for (partition, progress) in progress where partitions?.contains(partition) ?? true {
      guard let processed = progress.processed else { continue }
      offsets[partition] = Offset(next: processed.offset, leaderEpoch: processed.leaderEpoch).adjusted(to: progress)
    }
    commits.commit(offsets, isExplicit: false, done)
  }

  /// Commits up to a record, unless another member may have read on since it was delivered.
  func commit(through record: ConsumedRecord, _ done: @escaping Done) {
    let (partition, next) = (TopicPartition(record.topic, record.partition), record.offset + 1)
    if let token = record.ownership.progress, token !== progress[partition] {
      return done(
        .failure(
          NewswireError(.partitionNotAssigned, "the member has lost partition \(partition) since it read the record")))
    }
    let epoch = record.ownership.leaderEpoch
    // The member knows nothing about the epochs of a record that another consumer has read.
    commit([partition: Offset(next: next, leaderEpoch: record.ownership.progress == nil ? nil : epoch)]) {
      [queue] result in
      if case .success = result { queue.skip(partition, before: next, leaderEpoch: epoch ?? .max) }
      done(result)
    }
  }

  /// Commits the given offsets after all earlier commits. They apply to the topics being read, not to new ones with the
  /// same names.
  func commit(_ offsets: [TopicPartition: Offset], _ done: @escaping Done) {
    var offsets = offsets
    for (partition, offset) in offsets {
      if let token = progress[partition] { offsets[partition] = offset.adjusted(to: token) }
    }
    commits.commit(offsets, isExplicit: true, done)
  }
}
