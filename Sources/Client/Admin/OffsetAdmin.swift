internal import Messages
internal import Model
internal import Runtime

/// The offset to look up in a partition.
public enum OffsetQuery: Hashable, Sendable {
  /// The offset of the first readable record.
  case earliest
  /// The offset that the next record will get.
  case latest
  /// The offset of the first record with this timestamp or a later one, in milliseconds since 1970.
  case timestamp(Int64)
  /// The offset of the record with the greatest timestamp.
  case maxTimestamp

  var message: NewswireV1.ListOffsetsPartition.OneOfAt {
    switch self {
    case .earliest: .earliest(true)
    case .latest: .latest(true)
    case .timestamp(let time): .timestampMs(time)
    case .maxTimestamp: .maxTimestamp(true)
    }
  }
}

/// The result of an offset lookup.
public struct ListedOffset: Hashable, Sendable {
  /// The offset; nil if no record matches.
  public let offset: Int64?
  /// The record's timestamp, if the lookup was by timestamp.
  public let timestamp: Int64
  /// The leader epoch in which the record was written.
  public let leaderEpoch: Int32
}

/// The point up to which records are deleted.
public enum DeletionBound: Hashable, Sendable {
  /// All records before this offset.
  case offset(Int64)
  /// All records that are currently readable.
  case everything
}

extension Admin {
  /// How long to wait for a broker before checking whether the leader has changed. It doubles with each call that runs
  /// out of time, as a search may simply take long.
  private static let leaderPatience = Duration.seconds(5)

  /// Looks up offsets in partitions.
  ///
  /// A new leader cannot tell where its log ends until enough replicas are in sync. That is waited for, unless the answer
  /// `mayBeProvisional`: it then counts all records that the leader has taken over, which become readable unless it fails
  /// too. Use that to delete records, because full disks may be what keeps the replicas out of sync.
  public func listOffsets(_ queries: [TopicPartition: OffsetQuery], mayBeProvisional: Bool = false) async throws
    -> [TopicPartition: ListedOffset]
  {
    try await atLeaders(queries, patience: Self.leaderPatience) { leader, queries, timeout in
      let request = NewswireV1.ListOffsetsRequest(
        partitions: queries.map {
          .init(
            topic: $0.key.topic, partition: $0.key.partition, at: $0.value.message, mayBeProvisional: mayBeProvisional)
        })
      let answer = try await cluster.call(
        broker: leader, NewswireV1.Broker.listOffsets, request, timeout: timeout, isForwardable: true)
      return answer.partitions.map { found in
        (
          TopicPartition(found.topic, found.partition), found.error,
          ListedOffset(offset: found.offset, timestamp: found.timestampMs, leaderEpoch: found.leaderEpoch)
        )
      }
    }
  }

  /// Looks up the same kind of offset in every partition of a topic.
  public func listOffsets(topic: String, _ query: OffsetQuery) async throws -> [TopicPartition: ListedOffset] {
    let known = try await cluster.resolve(topic)
    let partitions = known.partitions.indices.map { TopicPartition(topic, Int32($0)) }
    return try await listOffsets(Dictionary(uniqueKeysWithValues: partitions.map { ($0, query) }))
  }

  /// Deletes records. Returns the offset of the first remaining readable record in each partition.
  ///
  /// If it throws, records may have been deleted in some partitions or in none.
  @discardableResult
  public func deleteRecords(_ bounds: [TopicPartition: DeletionBound]) async throws -> [TopicPartition: Int64] {
    // A retry of "everything" would delete what has been written since.
    let ends = try await listOffsets(
      bounds.filter { $0.value == .everything }.mapValues { _ in .latest }, mayBeProvisional: true)
    var offsets = ends.compactMapValues(\.offset)
    for case (let partition, .offset(let offset)) in bounds { offsets[partition] = offset }
    return try await atLeaders(offsets, patience: cluster.configuration.requestTimeout) { leader, offsets, timeout in
      let request = NewswireV1.DeleteRecordsRequest(
        partitions: offsets.map { .init(topic: $0.topic, partition: $0.partition, before: .beforeOffset($1)) })
      let answer = try await cluster.call(
        broker: leader, NewswireV1.Broker.deleteRecords, request, timeout: timeout, isForwardable: true)
      return answer.partitions.map { (TopicPartition($0.topic, $0.partition), $0.error, $0.logStartOffset) }
    }
  }

  /// Throws for a partition that its topic does not have. A new one is given a moment to become known. Also throws if a
  /// topic is no longer the one in `ids`, which learns those that it lacks.
  private func checkExistence(of partitions: [TopicPartition], _ ids: inout [String: TopicID]) async throws {
    let deadline = ContinuousClock.now + cluster.configuration.unknownTopicPatience
    for (topic, wanted) in Dictionary(grouping: partitions, by: \.topic).sorted(by: { $0.key < $1.key }) {
      var known = try await cluster.resolve(topic)
      while let missing = wanted.first(where: { !known.partitions.indices.contains(Int($0.partition)) }) {
        let count = known.partitions.count
        guard .now < deadline else {
          throw NewswireError(
            .partitionOutOfRange, "there is no partition \(missing): its topic has \(count), numbered from 0",
            metadata: ["partition_count": "\(count)"])
        }
        cluster.link.execute { $0.refresh(topic) }
        try await Task.sleep(for: .milliseconds(50))
        known = try await cluster.resolve(topic)
      }
      guard ids.updateValue(known.id, forKey: topic) ?? known.id == known.id else {
        throw NewswireError(.unknownTopic, "topic \(topic) has been deleted, and another one has its name")
      }
    }
  }

  /// Sends each question to its partition's leader, following leader changes, until all are answered.
  private func atLeaders<Question: Sendable, Answer: Sendable>(
    _ questions: [TopicPartition: Question], patience: Duration,
    _ ask: (_ leader: Int32, [(key: TopicPartition, value: Question)], _ timeout: Duration) async throws -> [(
      partition: TopicPartition, error: NewswireV1.ErrorDetail?, answer: Answer
    )]
  ) async throws -> [TopicPartition: Answer] {
    let deadline = ContinuousClock.now + cluster.configuration.requestTimeout
    let pause = RetryBackoff()
    var random = SystemRandom()
    var open = questions
    var ids: [String: TopicID] = [:]
    var answers: [TopicPartition: Answer] = [:]
    var (attempt, patience) = (0, patience)
    // A leader that has run out of time says why, which a call that does so afterwards cannot.
    var lateness: NewswireError?
    while !open.isEmpty {
      let asked = open.keys.sorted()
      // Each time: a partition that has been deleted meanwhile will never have a leader.
      try await checkExistence(of: asked, &ids)
      let leaders = try await cluster.run(cluster.link) { link in asked.map { link.cache.leader(of: $0) } }
      var failure = NewswireError(.leaderNotAvailable, "partition \(asked[0]) has no leader", isRetriable: true)
      let groups = Dictionary(grouping: zip(asked, leaders)) { $0.1 }
      for (leader, members) in groups.sorted(by: { $0.key ?? -1 < $1.key ?? -1 }) {
        guard let leader else { continue }
        let all: [(partition: TopicPartition, error: NewswireV1.ErrorDetail?, answer: Answer)]
        do {
          // A leader that hangs must not leave the others without any time.
          let timeout = min(patience, max(deadline - .now, Self.leaderPatience))
          all = try await ask(leader, members.map { ($0.0, open[$0.0]!) }, timeout)
        } catch let error as NewswireError where error.isRetriable || error.reason == .deadlineExceeded {
          // The leader may have changed.
          if error.reason == .deadlineExceeded { patience = min(patience * 2, cluster.configuration.requestTimeout) }
          failure = error.reason == .deadlineExceeded ? lateness ?? error : error
          continue
        }
        guard all.elementsEqual(members, by: { $0.error != nil || $0.partition == $1.0 }) else {
          throw NewswireError(.internal, "broker \(leader) has answered for other partitions than it was asked for")
        }
        for found in all {
          if let error = found.error.map({ NewswireError($0) }) {
            guard error.isRetriable || error.suggestsStaleMetadata else { throw error }
            failure = error
            if error.reason == .deadlineExceeded { lateness = error }
          } else {
            answers[found.partition] = found.answer
            open[found.partition] = nil
          }
        }
      }
      guard !open.isEmpty else { break }
      attempt += 1
      let delay = pause.delay(attempt: attempt, using: &random)
      guard .now + delay < deadline else { throw failure }
      let topics = Set(open.keys.map(\.topic)).sorted()
      cluster.link.execute { link in topics.forEach { link.refresh($0) } }
      try await Task.sleep(for: delay)
    }
    return answers
  }
}
