import Model

extension ActiveShard {
  /// An offset's metadata may change freely within this size, even if groups may not grow.
  private static let smallMetadataBytes = 64
  /// While they may not, this much can still wait for the log in answers to `FetchOffsets`.
  private static let waitingListsBytes = 1 << 20

  /// Commits offsets. Each succeeds or fails separately.
  mutating func commitOffsets(_ request: CommitOffsets) throws(Refusal) -> [Refusal?] {
    try checkSize(request.offsets.count)
    let fence = try commitFence(request)
    return request.offsets.map { commit in
      do throws(Refusal) {
        try fence?.check(commit.place)
        try checkPlace(commit.place, commit.offset)
        guard commit.metadata.utf8.count <= policy.offsetMetadataBytesMax else {
          throw Refusal(
            .invalidRequest,
            "the metadata has \(commit.metadata.utf8.count) bytes; at most \(policy.offsetMetadataBytesMax) are allowed",
            field: "metadata")
        }
        guard mayGrow || !grows(by: commit, of: request) else { throw .groupsAreTooLarge }
        guard isInTime(commit.place, request) else { return nil }
        let offset = CommittedOffset(
          offset: commit.offset, leaderEpoch: commit.leaderEpoch, writtenIn: commit.writtenIn,
          metadata: commit.metadata, committedAt: time)
        emit(.offsetCommitted(request.group, commit.place, offset))
        return nil
      } catch {
        return error
      }
    }
  }

  /// True if the commit takes more memory. A member's first one for a partition does not count, so that it can work on.
  private func grows(by commit: CommitOffsets.Commit, of request: CommitOffsets) -> Bool {
    let before = table.groups[request.group]?.offsets[commit.place]
    return before == nil && request.member == nil
      || commit.metadata.utf8.count > max(before?.metadata.utf8.count ?? 0, Self.smallMetadataBytes)
  }

  /// Returns false for a late commit that would overwrite a newer one by the same member for the same partition.
  private mutating func isInTime(_ place: TopicPartition, _ request: CommitOffsets) -> Bool {
    guard let member = request.member, request.number > 0 else { return true }
    let key = MemberKey(group: request.group, member: member.id)
    return commitNumbers.admit(request.number, of: key, for: place, in: outbox.comingWrite)
  }

  /// The partitions that a commit may include.
  private struct CommitFence {
    /// The partitions held by the committer.
    let held: Set<TopicPartition>
    let refusal: Refusal

    func check(_ place: TopicPartition) throws(Refusal) {
      if !held.contains(place) { throw refusal }
    }
  }

  /// Returns the partitions that may be committed. Only members can commit, and only for partitions that they hold; if
  /// the group has no members, anyone can, and the result is nil.
  private func commitFence(_ request: CommitOffsets) throws(Refusal) -> CommitFence? {
    let group = table.groups[request.group]
    guard let committer = request.member else {
      guard group?.members.isEmpty ?? true else {
        throw Refusal(
          .unknownMemberID, "group \(request.group) has members; only they can commit its offsets", field: "member_id")
      }
      try checkRoom(for: request.group)
      return nil
    }
    let assignment = try checkMember(committer, of: request.group).assignment
    return CommitFence(
      held: assignment.held,
      refusal: Refusal(
        .partitionNotAssigned,
        "the partition does not belong to member \(committer.id) in epoch \(assignment.epoch)"))
  }

  /// Returns the member if `committer` has its current epoch, or the previous one, as it may not have received the
  /// latest.
  private func checkMember(
    _ committer: CommitOffsets.Committer, of group: GroupID
  ) throws(Refusal) -> Member {
    guard let member = table.groups[group]?.members[committer.id] else {
      throw unknownMember(committer.id, of: group)
    }
    let assignment = member.assignment
    guard !assignment.isAway, committer.epoch <= assignment.epoch else {
      throw Refusal(
        .fencedMemberEpoch,
        "member \(committer.id) of group \(group) is in epoch \(assignment.epoch), not \(committer.epoch)")
    }
    guard committer.epoch == assignment.epoch || committer.epoch == assignment.previousEpoch else {
      throw Refusal(
        .staleMemberEpoch,
        "member \(committer.id) of group \(group) is in epoch \(assignment.epoch), no longer in \(committer.epoch)",
        metadata: ["member_epoch": "\(assignment.epoch)"])
    }
    return member
  }

  /// Returns committed offsets.
  func fetchOffsets(_ request: FetchOffsets) throws(Refusal) -> [FetchedOffset] {
    try checkSize(request.places?.count ?? 0)
    if let committer = request.member { _ = try checkMember(committer, of: request.group) }
    guard mayGrow || outbox.weight < Self.waitingListsBytes else {
      throw Refusal(.resourceExhausted, "too many answers wait for the log of this group's shard")
    }
    let offsets = table.groups[request.group]?.offsets ?? [:]
    return (request.places ?? offsets.keys.sorted()).map { FetchedOffset(place: $0, committed: offsets[$0]) }
  }

  /// Deletes committed offsets. Each deletion succeeds or fails separately.
  mutating func deleteOffsets(
    of id: GroupID, _ places: [TopicPartition]?, validateOnly: Bool
  ) throws(Refusal) -> [DeletedOffset] {
    try checkSize(places?.count ?? 0)
    let group = try known(id)
    let subscribed = Set(group.members.values.flatMap(\.metadata.subscription)).compactMap { topics[$0]?.id }
    return (places ?? group.offsets.keys.sorted()).map { place in
      guard !subscribed.contains(place.topic) else {
        let refusal = Refusal(.groupNotEmpty, "a member of group \(id) reads this topic")
        return DeletedOffset(place: place, refusal: refusal)
      }
      if !validateOnly, group.offsets[place] != nil { emit(.offsetRemoved(id, place)) }
      return DeletedOffset(place: place, refusal: nil)
    }
  }

  /// Sets the offsets of a group without members.
  mutating func resetOffsets(
    of id: GroupID, _ resets: [OffsetReset], validateOnly: Bool
  ) throws(Refusal) -> [ResetOffset] {
    try checkSize(resets.count)
    let group = table.groups[id] ?? ConsumerGroup()
    guard group.members.isEmpty else { throw notEmpty(id, group) }
    try checkRoom(for: id)
    return resets.map { reset in
      let old = group.offsets[reset.place]?.offset
      do throws(Refusal) {
        try checkPlace(reset.place, reset.offset)
        guard mayGrow || old != nil else { throw .groupsAreTooLarge }
        let offset = CommittedOffset(offset: reset.offset, leaderEpoch: nil, committedAt: time)
        if !validateOnly { emit(.offsetCommitted(id, reset.place, offset)) }
        return ResetOffset(place: reset.place, old: old, new: .success(reset.offset))
      } catch {
        return ResetOffset(place: reset.place, old: old, new: .failure(error))
      }
    }
  }

  /// Deletes expired offsets, and groups that have neither members nor offsets.
  mutating func expireOffsets() {
    for id in table.groupIDs {
      guard let group = table.groups[id] else { continue }
      let expired = group.offsets.filter { place, committed in
        let isNeeded = !group.members.isEmpty && topics.partitionCount(of: place.topic) != nil
        let since = max(
          committed.committedAt, group.members.isEmpty ? group.metadata.emptySince ?? Timestamp(0) : Timestamp(0))
        return !isNeeded && hasExpired(since: since)
      }
      for place in expired.keys.sorted() { emit(.offsetRemoved(id, place)) }
      guard group.members.isEmpty, table.groups[id]?.offsets.isEmpty == true else { continue }
      emit(.groupRemoved(id))
    }
  }

  private func hasExpired(since: Timestamp) -> Bool {
    let (end, overflow) = since.rawValue.addingReportingOverflow(policy.offsetsRetention.milliseconds)
    return !overflow && time.rawValue >= end
  }

  /// Refuses a partition that does not exist, and a negative offset.
  private func checkPlace(_ place: TopicPartition, _ offset: Offset) throws(Refusal) {
    guard offset >= .zero else {
      throw Refusal(.invalidRequest, "an offset must be 0 or more, not \(offset)", field: "offset")
    }
    guard let partitionCount = topics.partitionCount(of: place.topic) else {
      throw Refusal(.unknownTopic, "there is no topic \(place.topic)", field: "topic")
    }
    guard (0..<partitionCount).contains(Int(place.partition.rawValue)) else {
      throw Refusal(
        .partitionOutOfRange, "the topic has \(partitionCount) partitions and no \(place.partition)",
        metadata: ["partition_count": "\(partitionCount)"], field: "partition")
    }
  }

  private func checkSize(_ count: Int) throws(Refusal) {
    guard count > policy.partitionsPerRequestMax else { return }
    throw Refusal(
      .invalidRequest, "the request names \(count) partitions; at most \(policy.partitionsPerRequestMax) are allowed")
  }
}
