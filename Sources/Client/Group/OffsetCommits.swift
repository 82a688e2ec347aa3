internal import Messages
internal import Model
internal import Runtime
internal import Transport

/// Fetches a member's offsets and commits them, one call at a time so that none moves backwards.
///
/// Belongs to the client's loop.
final class OffsetCommits {
  private struct Commit {
    var offsets: [TopicPartition: GroupSession.Offset]
    /// True if the caller specified the offsets. Only such a commit may move an offset backwards.
    let isExplicit: Bool
    /// Increases with each commit, so that a late arrival of an abandoned one cannot undo a newer one.
    let number: Int64
    let done: GroupSession.Done
    let deadline: Instant
    var attempts = 0
    /// Those of its partitions that have been taken away before their offsets were committed.
    var lost: Set<TopicPartition> = []

    /// True if `offset` has to be sent. An automatic commit must not move an explicit one backwards, unless the log
    /// itself was truncated. An explicit one is always sent: one that has failed may still have been written.
    func needs(_ offset: GroupSession.Offset, after committed: GroupSession.Offset?) -> Bool {
      guard !isExplicit, let committed else { return true }
      return offset.next > committed.next
        || offset.cutEnds.dropFirst(committed.cutEnds.count).contains { $0 < committed.next }
    }

    mutating func lose(_ partitions: [TopicPartition], committed: [TopicPartition: GroupSession.Offset]) {
      for partition in partitions {
        if let offset = offsets.removeValue(forKey: partition), needs(offset, after: committed[partition]) {
          lost.insert(partition)
        }
      }
    }

    /// The result if there is nothing left to commit.
    var resultWithoutOffsets: Result<Void, NewswireError> {
      guard !lost.isEmpty else { return .success(()) }
      return .failure(NewswireError(.partitionNotAssigned, "the group has revoked the partitions in the meantime"))
    }
  }

  /// The group's committed offsets for some partitions.
  struct Fetched: Sendable {
    /// The next offset to read; partitions without a committed offset are missing.
    var offsets: [TopicPartition: GroupSession.Offset] = [:]
    /// Partitions that the group coordinator does not know.
    var unknown: Set<TopicPartition> = []
  }

  private static let timeout: Duration = .seconds(5)
  /// The maximum number of partitions in one call.
  private static let partitionsMax = 10_000
  private static let notInGroup = NewswireError(
    .unknownMemberID, "the member is not in the group at the moment: its partitions may have been reassigned")

  private unowned let session: GroupSession
  private var waiting = Queue<Commit>()
  private var lastNumber: Int64 = 0
  /// The commit that is in flight or waiting to be retried.
  private var current: Commit?
  private var committed: [TopicPartition: GroupSession.Offset] = [:]
  private let pause = RetryBackoff()
  private var random = SystemRandom()

  init(session: GroupSession) { self.session = session }

  /// True if a commit is in flight or waiting.
  var isBusy: Bool { current != nil }

  func commit(
    _ offsets: [TopicPartition: GroupSession.Offset], isExplicit: Bool, _ done: @escaping GroupSession.Done
  ) {
    guard !session.isOver else { return done(.failure(.closed("the client"))) }
    let patience = session.cluster.configuration.requestTimeout
    lastNumber += 1
    waiting.append(
      Commit(
        offsets: offsets, isExplicit: isExplicit, number: lastNumber, done: done, deadline: session.loop.now + patience)
    )
    next()
  }

  /// Drops pending commits for partitions that others may now own, even if the partitions return to this member.
  func lose(_ partitions: [TopicPartition]) {
    current?.lose(partitions, committed: committed)
    waiting.update { [committed] in $0.lose(partitions, committed: committed) }
  }

  /// Sends the next commit, unless one is under way. Those that need no call are answered, which may be thousands.
  private func next() {
    while current == nil, var commit = waiting.popFirst() {
      commit.offsets = commit.offsets.filter { commit.needs($1, after: committed[$0]) }
      if commit.offsets.isEmpty {
        commit.done(commit.resultWithoutOffsets)
      } else if session.epoch == nil {
        commit.done(.failure(Self.notInGroup))
      } else {
        current = commit
        send(commit)
      }
    }
  }

  private func finish(_ commit: Commit, _ result: Result<Void, NewswireError>) {
    current = nil
    commit.done(result)
    next()
  }

  /// Fails all pending commits because the client is closed.
  func close() {
    var next = current
    current = nil
    while let commit = next {
      commit.done(.failure(.closed("the client")))
      next = waiting.popFirst()
    }
  }

  /// Sends the commit, or as much of it as one call may have.
  private func send(_ commit: Commit) {
    guard let epoch = session.epoch else { return finish(commit, .failure(Self.notInGroup)) }
    let sent = commit.offsets.sorted { $0.key < $1.key }.prefix(Self.partitionsMax)
    let request = NewswireV1.CommitOffsetsRequest(
      group: session.group, memberID: session.memberID, memberEpoch: epoch,
      offsets: sent.map { partition, offset in
        .init(
          topic: partition.topic, topicID: offset.topicID, partition: partition.partition, offset: offset.next,
          leaderEpoch: offset.leaderEpoch, epochs: offset.writtenIn)
      }, number: commit.number)
    let me = LoopBound(self, on: session.loop)
    session.coordinator.unary(
      NewswireV1.GroupCoordinator.commitOffsets, request, options: CallOptions(timeout: Self.timeout)
    ) { [session = LoopBound(session, on: session.loop)] result in
      _ = session
      me.value.answered(commit, sent.map(\.key), epoch, result)
    }
  }

  private func answered(
    _ commit: Commit, _ sent: [TopicPartition], _ epoch: Int32,
    _ result: Result<Response<NewswireV1.CommitOffsetsResponse>, Status>
  ) {
    // The commit has already failed because the client was closed.
    guard current != nil else { return }
    var error: NewswireError?
    switch result {
    case .success(let response):
      session.noteAnswer(response.trailers)
      error = response.message.offsets.lazy.compactMap(\.error).first.map { NewswireError($0) }
      let refused = Set(
        response.message.offsets.filter { $0.error != nil }.map { TopicPartition($0.topic, $0.partition) })
      for partition in sent where !refused.contains(partition) {
        current?.lost.remove(partition)
        if let offset = current?.offsets.removeValue(forKey: partition) { committed[partition] = offset }
      }
    case .failure(let status): error = NewswireError(status)
    }
    error = error.map { session.noteFailure($0) }
    guard let error else {
      if let rest = current, !rest.offsets.isEmpty { return send(rest) }
      return finish(commit, (current ?? commit).resultWithoutOffsets)
    }
    // The epoch may have changed during the call. The member has a new one already, or will soon.
    let isStale = error.reason == .fencedMemberEpoch && (session.epoch != epoch || commit.attempts < 3)
    guard isStale || error.isRetriable else { return finish(commit, .failure(error)) }
    let attempts = commit.attempts + 1
    let delay = pause.delay(attempt: attempts, using: &random)
    guard session.loop.now + delay < commit.deadline else { return finish(commit, .failure(error)) }
    session.loop.schedule(after: delay) { [session, weak self] in
      // The commit has already failed because the client was closed.
      guard let self, var again = self.current else { return }
      again.attempts = attempts
      if session.isOver { return finish(again, .failure(.closed("the client"))) }
      if again.offsets.isEmpty { return finish(again, again.resultWithoutOffsets) }
      self.current = again
      send(again)
    }
  }

  /// Fetches the group's offsets for these partitions. Retries until it gets an answer or a permanent error.
  func fetch(
    _ partitions: [TopicPartition], attempt: Int = 1,
    _ done: @escaping @Sendable (Result<Fetched, NewswireError>) -> Void
  ) {
    // Each offset may come with 4 KiB of metadata, and the answer must fit into a message.
    let countMax = 900
    guard partitions.count <= countMax else {
      let (first, rest) = (Array(partitions[..<countMax]), Array(partitions[countMax...]))
      let me = LoopBound(self, on: session.loop)
      return fetch(first) { result in
        guard case .success(let before) = result else { return done(result) }
        me.value.fetch(rest) { done($0.map { $0.adding(before) }) }
      }
    }
    for partition in partitions { committed[partition] = nil }
    let request = NewswireV1.FetchOffsetsRequest(
      group: session.group, topics: NewswireV1.TopicPartitions.grouped(partitions))
    let me = LoopBound(self, on: session.loop)
    let session = LoopBound(session, on: session.loop)
    session.value.coordinator.unary(
      NewswireV1.GroupCoordinator.fetchOffsets, request, options: CallOptions(timeout: Self.timeout)
    ) { result in
      var error: NewswireError
      switch result {
      case .success(let response):
        var fetched = Fetched()
        guard let refusal = fetched.take(response.message) else { return done(.success(fetched)) }
        error = refusal
      case .failure(let status): error = NewswireError(status)
      }
      error = session.value.noteFailure(error)
      guard error.isRetriable, !session.value.isOver else { return done(.failure(error)) }
      let commits = me.value
      let delay = commits.pause.delay(attempt: attempt, using: &commits.random)
      session.value.loop.schedule(after: delay) {
        _ = session
        me.value.fetch(partitions, attempt: attempt + 1, done)
      }
    }
  }
}

extension OffsetCommits.Fetched {
  /// Merges an answer. Returns the error that prevents its use, if any.
  fileprivate mutating func take(_ answer: NewswireV1.FetchOffsetsResponse) -> NewswireError? {
    for offset in answer.offsets {
      let partition = TopicPartition(offset.topic, offset.partition)
      if let next = offset.offset {
        offsets[partition] = GroupSession.Offset(
          next: next, leaderEpoch: offset.leaderEpoch, writtenIn: offset.epochs)
      }
      guard let error = offset.error.map({ NewswireError($0) }) else { continue }
      guard error.reason == .unknownTopic || error.reason == .partitionOutOfRange else { return error }
      unknown.insert(partition)
    }
    return nil
  }

  fileprivate func adding(_ others: Self) -> Self {
    Self(offsets: offsets.merging(others.offsets) { first, _ in first }, unknown: unknown.union(others.unknown))
  }
}
