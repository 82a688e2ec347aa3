internal import Messages

/// The position to which a group's offsets are reset.
public enum OffsetReset: Hashable, Sendable {
  /// The first record still in the log.
  case earliest
  /// The end of the log: only new records are read.
  case latest
  /// The first record with this timestamp or a later one, in milliseconds since 1970.
  case timestamp(Int64)
  /// This offset.
  case offset(Int64)
  /// Forward by this many records; backward if negative.
  case shift(Int64)

  var message: NewswireV1.ResetOffsetsRequest.OneOfTo {
    switch self {
    case .earliest: .earliest(true)
    case .latest: .latest(true)
    case .timestamp(let time): .timestampMs(time)
    case .offset(let offset): .offset(offset)
    case .shift(let count): .shift(count)
    }
  }
}

/// Topics with their selected partitions. An empty list selects all partitions of the topic.
public typealias TopicSelection = [String: [Int32]]

extension Admin {
  /// Lists groups, ordered by name.
  public func listGroups(prefix: String = "", states: [GroupState] = []) async throws -> [GroupListing] {
    var groups: [GroupListing] = []
    var token = ""
    repeat {
      let request = NewswireV1.ListGroupsRequest(
        states: states.map { .init(rawValue: $0.number) }, prefix: prefix, pageToken: token)
      let answer = try await cluster.call(.groupCoordinator, NewswireV1.GroupCoordinator.listGroups, request)
      groups += answer.groups.map { GroupListing($0) }
      token = answer.nextPageToken
    } while !token.isEmpty
    return groups
  }

  /// Describes a group: its members, their partitions and, unless `includeLag` is false, their lag.
  public func describeGroup(_ name: String, includeLag: Bool = true) async throws -> GroupDescription {
    try await only(describeGroups([name], includeLag: includeLag)).get()
  }

  /// Describes groups: their members, their partitions and, unless `includeLag` is false, their lag.
  public func describeGroups(
    _ names: [String], includeLag: Bool = true
  ) async throws -> [ItemResult<GroupDescription>] {
    let request = NewswireV1.DescribeGroupsRequest(groups: names, includeLag: includeLag)
    let answer = try await cluster.call(.groupCoordinator, NewswireV1.GroupCoordinator.describeGroups, request)
    return answer.groups.map { ItemResult($0.group, $0.error, GroupDescription($0)) }
  }

  /// Deletes a group and its offsets. The group must have no members.
  public func deleteGroup(_ name: String) async throws {
    try await only(deleteGroups([name])).get()
  }

  /// Deletes groups and their offsets. The groups must have no members.
  ///
  /// After an attempt whose answer was lost, a group that does not exist counts as deleted.
  public func deleteGroups(_ names: [String], validateOnly: Bool = false) async throws -> [ItemResult<Void>] {
    let request = NewswireV1.DeleteGroupsRequest(groups: names, validateOnly: validateOnly)
    var mayBeDeleted = false
    let answer = try await cluster.call(
      .groupCoordinator, NewswireV1.GroupCoordinator.deleteGroups, request, inDoubt: { mayBeDeleted = !validateOnly })
    return answer.groups.map {
      let isDeleted = mayBeDeleted && $0.error?.reason == NewswireError.Reason.unknownGroup.rawValue
      return ItemResult($0.group, isDeleted ? nil : $0.error, ())
    }
  }

  /// The group's committed offsets: for each partition, the offset of the next record to read.
  public func committedOffsets(
    group: String, topics: TopicSelection = [:]
  ) async throws -> [TopicPartition: Int64] {
    let request = NewswireV1.FetchOffsetsRequest(group: group, topics: selection(topics))
    let answer = try await cluster.call(.groupCoordinator, NewswireV1.GroupCoordinator.fetchOffsets, request)
    var offsets: [TopicPartition: Int64] = [:]
    for found in answer.offsets {
      if let error = found.error { throw NewswireError(error) }
      if let offset = found.offset { offsets[TopicPartition(found.topic, found.partition)] = offset }
    }
    return offsets
  }

  /// Resets a group's committed offsets. The group must have no members. Without `topics`, resets all partitions of
  /// every topic for which the group has offsets. A shift whose answer is lost fails with `OUTCOME_UNKNOWN`.
  public func resetOffsets(
    group: String, topics: TopicSelection = [:], to position: OffsetReset, validateOnly: Bool = false
  ) async throws -> [ItemResult<OffsetChange>] {
    let request = NewswireV1.ResetOffsetsRequest(
      group: group, topics: selection(topics), to: position.message, validateOnly: validateOnly)
    let isIdempotent = if case .shift = position { validateOnly } else { true }
    let answer = try await cluster.call(
      .groupCoordinator, NewswireV1.GroupCoordinator.resetOffsets, request, isIdempotent: isIdempotent)
    return answer.offsets.map { change in
      let partition = TopicPartition(change.topic, change.partition)
      return ItemResult(
        partition.description, change.error,
        OffsetChange(partition: partition, oldOffset: change.oldOffset, newOffset: change.newOffset))
    }
  }

  /// Deletes a group's committed offsets.
  public func deleteOffsets(
    group: String, topics: TopicSelection, validateOnly: Bool = false
  ) async throws -> [ItemResult<Void>] {
    let request = NewswireV1.DeleteOffsetsRequest(
      group: group, topics: selection(topics), validateOnly: validateOnly)
    let answer = try await cluster.call(.groupCoordinator, NewswireV1.GroupCoordinator.deleteOffsets, request)
    return answer.offsets.map { ItemResult(TopicPartition($0.topic, $0.partition).description, $0.error, ()) }
  }

  private func selection(_ topics: TopicSelection) -> [NewswireV1.TopicPartitions] {
    topics.sorted { $0.key < $1.key }.map { .init(topic: $0.key, partitions: $0.value.sorted()) }
  }
}
