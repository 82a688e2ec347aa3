internal import ClusterMetadata
internal import Group
internal import Messages
internal import Model
internal import Node
internal import Runtime
internal import Transport

extension GroupCalls {
  /// The offset from which a group should continue in a partition, or the reason why it cannot be determined.
  private typealias Target = (place: TopicPartition, offset: Result<Offset, Refusal>)

  func resetOffsets(
    _ request: API.ResetOffsetsRequest, _ context: CallContext, _ shard: LoopBound<ShardHost>
  ) async throws -> API.ResetOffsetsResponse {
    guard let to = request.to else {
      throw Refusal(
        .invalidRequest, "the target is missing: earliest, latest, a time, an offset or a shift", field: "to")
    }
    if [.earliest(false), .latest(false)].contains(to) {
      throw Refusal(.invalidRequest, "earliest and latest must be true if set", field: "to")
    }
    let group = try GroupID(request.group)
    let committed = try await committedOffsets(group, shard)
    let (named, unknown) = try places(request.topics)
    let places = try request.topics.isEmpty ? placesRead(by: group, committed) : named
    let targets = await targets(places, to, committed, context)
    let resets = targets.compactMap { target in
      (try? target.offset.get()).map { OffsetReset(place: target.place, offset: $0) }
    }
    let reply: GroupReply
    do {
      reply = try await ask(.resetOffsets(group, resets, validateOnly: request.validateOnly), shard)
    } catch let refusal as Refusal where request.shifts && CallRouting.isResolvedByFailover(refusal) {
      throw Refusal(.outcomeUnknown, "the offsets may or may not have been shifted: \(refusal.message)")
    }
    guard case .offsetsReset(let results) = reply else { preconditionFailure() }
    let failed = targets.compactMap { target -> API.ResetOffset? in
      guard case .failure(let refusal) = target.offset else { return nil }
      return answer(target.place, old: committed[target.place], .failure(refusal))
    }
    let done = results.map { answer($0.place, old: $0.old, $0.new) }
    let refused = unknown.map {
      API.ResetOffset(topic: $0.topic, topicID: $0.topicID, partition: $0.partition, error: $0.error)
    }
    return API.ResetOffsetsResponse(
      offsets: (done + failed + refused).sorted { ($0.topic, $0.partition) < ($1.topic, $1.partition) })
  }

  private func answer(_ place: TopicPartition, old: Offset?, _ new: Result<Offset, Refusal>) -> API.ResetOffset {
    var answer = API.ResetOffset(
      topic: topicName(place.topic), topicID: place.topic.bytes, partition: place.partition.rawValue,
      oldOffset: old?.rawValue)
    switch new {
    case .success(let offset): answer.newOffset = offset.rawValue
    case .failure(let refusal): answer.error = API.ErrorDetail(refusal)
    }
    return answer
  }

  /// All partitions of the topics for which the group has committed offsets.
  private func placesRead(
    by group: GroupID, _ committed: [TopicPartition: Offset]
  ) throws(Refusal) -> [TopicPartition] {
    guard !committed.isEmpty else {
      throw Refusal(
        .unknownGroup, "there is no group \(group), or it has no offsets yet; name the topics to read",
        field: "topics")
    }
    return allPlaces(in: Set(committed.keys.map(\.topic)))
  }

  private func committedOffsets(
    _ group: GroupID, _ shard: LoopBound<ShardHost>
  ) async throws -> [TopicPartition: Offset] {
    guard case .offsets(let offsets) = try await ask(.fetchOffsets(FetchOffsets(group: group)), shard) else {
      preconditionFailure()
    }
    return Dictionary(offsets.compactMap { entry in entry.committed.map { (entry.place, $0.offset) } }) { $1 }
  }

  /// The target offsets, clamped to each log's start and end.
  private func targets(
    _ places: [TopicPartition], _ to: API.ResetOffsetsRequest.OneOfTo, _ committed: [TopicPartition: Offset],
    _ context: CallContext
  ) async -> [Target] {
    // A failure leaves the group reset in part, so a failover is waited for. The caller needs time for the answer too.
    let now = monotonicNow()
    let deadline = now + min(.seconds(3), ((context.deadline ?? Instant(.max)) - now) / 2)
    func lookUp(_ question: PartitionEnds.Question) async -> [TopicPartition: Result<Offset?, Refusal>] {
      await ends.offsets(of: places, question, retryingUntil: deadline, on: context.loop)
    }
    let (earliest, latest) = (await lookUp(.earliest), await lookUp(.latest))
    var timed: [TopicPartition: Result<Offset?, Refusal>] = [:]
    if case .timestampMs(let time) = to { timed = await lookUp(.time(Timestamp(time))) }
    return places.map { place in
      let offset = Result { () throws(Refusal) -> Offset in
        let unknown = Refusal(.leaderNotAvailable, "cannot get the partition's offsets")
        guard let start = try earliest[place]?.get(), let end = try latest[place]?.get() else { throw unknown }
        let wanted: Offset
        switch to {
        case .earliest: wanted = start
        case .latest: wanted = end
        case .timestampMs: wanted = try timed[place]?.get() ?? end
        case .offset(let offset): wanted = Offset(offset)
        case .shift(let distance):
          let from = committed[place] ?? start
          let (sum, overflow) = from.rawValue.addingReportingOverflow(distance)
          wanted = overflow ? (distance < 0 ? start : end) : Offset(sum)
        }
        return min(max(wanted, start), end)
      }
      return (place, offset)
    }
  }
}

extension NewswireV1.ResetOffsetsRequest {
  /// True if a second attempt would not give the same offsets as the first.
  fileprivate var shifts: Bool { if case .shift = to { !validateOnly } else { false } }

  /// True if the request may be sent to the group's owner again after `error`.
  @Sendable func mayRetry(after error: any Error) -> Bool {
    if shifts, let status = error as? Status, CallRouting.leavesOutcomeUnknown(status) { return false }
    return CallRouting.isResolvedByFailover(error)
  }
}
