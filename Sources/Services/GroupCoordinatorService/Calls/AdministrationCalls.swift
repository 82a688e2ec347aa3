internal import ClusterMetadata
internal import Group
internal import Messages
internal import Model
internal import Node
internal import Runtime
internal import Synchronization
internal import Transport

// Administrators' calls: describing groups, deleting groups and offsets.

extension GroupCalls {
  private static let groupsPerRequestMax = 100

  func describeGroups(
    _ request: API.DescribeGroupsRequest, _ context: CallContext
  ) async throws -> API.DescribeGroupsResponse {
    try checkGroups(request.groups)
    guard Set(request.groups).count == request.groups.count else {
      throw Refusal(.invalidRequest, "a group is named twice", field: "groups")
    }
    var descriptions: [API.GroupDescription] = []
    for group in request.groups {
      do {
        let single = API.DescribeGroupsRequest(groups: [group], includeLag: request.includeLag)
        let response = try await onOwner(
          of: group, API.GroupCoordinator.describeGroups, single, context, refusal: { $0.groups.first?.error }
        ) { shard in
          API.DescribeGroupsResponse(groups: [try await describe(group, shard, single.includeLag, context)])
        }
        descriptions += response.groups
      } catch {
        descriptions.append(API.GroupDescription(group: group, error: API.ErrorDetail(try refusal(error))))
      }
    }
    return API.DescribeGroupsResponse(groups: descriptions)
  }

  func deleteGroups(_ request: API.DeleteGroupsRequest, _ context: CallContext) async throws -> API.DeleteGroupsResponse
  {
    try checkGroups(request.groups)
    var deleted: [API.DeletedGroup] = []
    for group in request.groups {
      // An attempt whose answer was lost may have deleted the group.
      let isRepeated = Mutex(false)
      do {
        let single = API.DeleteGroupsRequest(groups: [group], validateOnly: request.validateOnly)
        let response = try await onOwner(
          of: group, API.GroupCoordinator.deleteGroups, single, context, refusal: { $0.groups.first?.error },
          mayRetry: { error in
            guard CallRouting.isResolvedByFailover(error) else { return false }
            // Without an owner, nothing was attempted.
            if case .nobody(let none) = try? owner(of: group), error as? Refusal == none { return true }
            isRepeated.withLock { $0 = true }
            return true
          }
        ) { shard in
          _ = try await ask(.deleteGroup(try GroupID(group), validateOnly: single.validateOnly), shard)
          return API.DeleteGroupsResponse(groups: [API.DeletedGroup(group: group)])
        }
        deleted += response.groups
      } catch {
        let refusal = try refusal(error)
        let isDeleted = refusal.reason == .unknownGroup && isRepeated.withLock { $0 } && !request.validateOnly
        deleted.append(API.DeletedGroup(group: group, error: isDeleted ? nil : API.ErrorDetail(refusal)))
      }
    }
    return API.DeleteGroupsResponse(groups: deleted)
  }

  func deleteOffsets(
    _ request: API.DeleteOffsetsRequest, _ shard: LoopBound<ShardHost>
  ) async throws -> API.DeleteOffsetsResponse {
    let (places, unknown) = try places(request.topics)
    let question = GroupRequest.deleteOffsets(
      try GroupID(request.group), request.topics.isEmpty ? nil : places, validateOnly: request.validateOnly)
    guard case .offsetsDeleted(let results) = try await ask(question, shard) else { preconditionFailure() }
    return API.DeleteOffsetsResponse(
      offsets: results.map {
        API.OffsetResult(
          topic: topicName($0.place.topic), topicID: $0.place.topic.bytes, partition: $0.place.partition.rawValue,
          error: $0.refusal.map { API.ErrorDetail($0) })
      }
        + unknown.map {
          API.OffsetResult(topic: $0.topic, topicID: $0.topicID, partition: $0.partition, error: $0.error)
        })
  }

  // MARK: Parts

  /// The refusal of one group, so that the others' results are not lost. Throws if the caller is no longer waiting.
  private func refusal(_ error: any Error) throws -> Refusal {
    if error is CancellationError { throw error }
    if let refusal = Refusal(within: error) { return refusal }
    return Refusal(.coordinatorNotAvailable, "the group's coordinator has not answered: \(error)")
  }

  private func describe(
    _ group: String, _ shard: LoopBound<ShardHost>, _ includeLag: Bool, _ context: CallContext
  ) async throws -> API.GroupDescription {
    guard case .group(let description) = try await ask(.describeGroup(try GroupID(group)), shard) else {
      preconditionFailure()
    }
    let described = withUnread(description.offsets)
    var offsets = described.map { entry in
      API.PartitionProgress(
        topic: topicName(entry.place.topic), topicID: entry.place.topic.bytes,
        partition: entry.place.partition.rawValue, memberID: entry.owner?.description ?? "",
        committedOffset: entry.committed?.offset.rawValue, metadata: entry.committed?.metadata ?? "",
        commitTimestampMs: entry.committed?.committedAt.rawValue ?? 0)
    }
    if includeLag { await addLag(to: &offsets, described, context.loop) }
    let shardOwner = view.image.groupShard(of: group)
    return API.GroupDescription(
      group: group, state: wire(description.state), groupEpoch: description.metadata.epoch.rawValue,
      assignor: description.metadata.assignor.rawValue, members: description.members.map(member),
      offsets: offsets.sorted { ($0.topic, $0.partition) < ($1.topic, $1.partition) },
      shard: shardOwner?.shard.rawValue ?? 0, groupCoordinatorID: shardOwner?.owner.owner?.rawValue ?? 0)
  }

  /// Adds the remaining partitions of the same topics: those without an owner or committed offset. The group lags
  /// behind there too.
  private func withUnread(_ offsets: [GroupDescription.DescribedOffset]) -> [GroupDescription.DescribedOffset] {
    let known = Set(offsets.map(\.place))
    let all = allPlaces(in: Set(known.map(\.topic)))
    return offsets + all.filter { !known.contains($0) }.map { GroupDescription.DescribedOffset(place: $0) }
  }

  private func member(_ described: GroupDescription.DescribedMember) -> API.MemberDescription {
    let member = described.member
    return API.MemberDescription(
      memberID: described.id.description, instanceID: member.metadata.instanceID?.description ?? "",
      memberEpoch: member.assignment.epoch.rawValue, clientID: member.metadata.clientName,
      clientAddress: member.metadata.clientAddress, rack: member.metadata.rack ?? "",
      topics: member.metadata.subscription.map(\.description), assignment: wire(member.assignment.held),
      targetAssignment: wire(member.target))
  }

  /// Adds the lag behind each partition's end, in records and time. It stays unset where the leader cannot be reached.
  private func addLag(
    to offsets: inout [API.PartitionProgress], _ described: [GroupDescription.DescribedOffset], _ loop: EventLoop
  ) async {
    let places = described.map(\.place)
    let latest = await ends.offsets(of: places, .latest, on: loop)
    let earliest = await ends.offsets(of: places, .earliest, on: loop)
    var unread: [(place: TopicPartition, offset: Offset, lag: Int64)] = []
    for (index, entry) in described.enumerated() {
      guard case .success(.some(let end))? = latest[entry.place] else { continue }
      offsets[index].logEndOffset = end.rawValue
      var start = entry.committed?.offset
      // Deleted records do not count as lag.
      if case .success(.some(let first))? = earliest[entry.place] { start = max(start ?? first, first) }
      guard let start else { continue }
      let lag = max(end - start, 0)
      offsets[index].lagRecords = lag
      if lag > 0 { unread.append((entry.place, start, lag)) }
    }
    // The largest lags come first, in case there is no time for all.
    let times = await ends.timestamps(at: unread.sorted { $0.lag > $1.lag }.map { ($0.place, $0.offset) }, on: loop)
    for (index, place) in places.enumerated() {
      guard let written = times[place], written.rawValue >= 0 else { continue }
      let behind = max(wallClock().rawValue - written.rawValue, 0)
      offsets[index].lagTime = GoogleProtobuf.Duration(.milliseconds(behind))
    }
  }

  private func checkGroups(_ groups: [String]) throws(Refusal) {
    guard (1...Self.groupsPerRequestMax).contains(groups.count) else {
      throw Refusal(
        .invalidRequest, "\(groups.count) groups are named; 1 to \(Self.groupsPerRequestMax) are allowed",
        field: "groups")
    }
  }

  func wire(_ state: ConsumerGroup.State) -> API.GroupState {
    switch state {
    case .empty: .empty
    case .reconciling: .reconciling
    case .stable: .stable
    }
  }
}
