import Model

extension ActiveShard {
  /// The member's current epoch and assignment.
  func standing(of key: MemberKey) -> GroupHeartbeat.Reply {
    let group = table.groups[key.group]
    let assignment = group?.members[key.member]?.assignment ?? MemberAssignment()
    return GroupHeartbeat.Reply(
      member: key.member, epoch: assignment.epoch, assignment: assignment.assigned.sorted(),
      groupEpoch: group?.metadata.epoch ?? .zero)
  }

  /// Restarts the member's session timeout.
  mutating func renewSession(of key: MemberKey) {
    deadlines.set(.session(key), to: instant + policy.sessionTimeout)
  }

  /// Shortens the member's timeouts to what was left of them, or each reload would let a dead member keep its partitions
  /// for another session. It has time for one more heartbeat in any case.
  mutating func resumeTimeouts(of key: MemberKey, _ timeLeft: [Deadline: Duration]) {
    // A member without a session had been removed, by a write that was lost.
    let wasRemoved = timeLeft[.session(key)] == nil
    for kind in [Deadline.session(key), .rebalance(key)] {
      guard let whole = deadlines[kind], let left = wasRemoved ? .zero : timeLeft[kind] else { continue }
      deadlines.set(kind, to: min(whole, instant + max(left, policy.heartbeatInterval)))
    }
  }

  /// Gives every member time for one more heartbeat.
  mutating func extendTimeouts(at now: Instant) {
    for (id, group) in table.groups.sorted(by: { $0.key < $1.key }) {
      for key in group.memberIDs.map({ MemberKey(group: id, member: $0) }) {
        for kind in [Deadline.session(key), .rebalance(key)] {
          if let due = deadlines[kind] { deadlines.set(kind, to: max(due, now + policy.heartbeatInterval)) }
        }
      }
    }
  }

  // MARK: - Held heartbeats

  /// Holds the reply to a heartbeat until the member's standing changes or the wait is over.
  mutating func hold(
    _ key: MemberKey, _ token: RequestToken, _ heartbeat: GroupHeartbeat, _ reply: GroupHeartbeat.Reply
  ) {
    let isSettled = heartbeat.owned == Set(reply.assignment)
    let longest = min(heartbeat.wait, policy.heartbeatInterval)
    sessions[key, default: Session()].isHeld = true
    held[token] = key
    deadlines.set(.hold(key), to: instant + (isSettled ? longest : min(longest, policy.unsettledHoldMax)))
  }

  /// Makes `token` the member's current heartbeat. An earlier one that has not been answered yet is refused.
  mutating func supersede(_ key: MemberKey, by token: RequestToken?) {
    if let earlier = sessions[key]?.heartbeat {
      let refusal = Refusal(
        .heartbeatSuperseded, "a newer heartbeat of member \(key.member) of group \(key.group) has arrived")
      if sessions[key]?.isHeld == true {
        endHold(key)
        answer(earlier, .failure(refusal))
      } else {
        outbox.replace(earlier, with: .failure(refusal))
      }
    }
    sessions[key, default: Session()].heartbeat = token
  }

  /// Answers the member's held heartbeat with its current standing.
  mutating func release(_ key: MemberKey) {
    guard let session = sessions[key], session.isHeld, let token = session.heartbeat else { return }
    let reply = standing(of: key)
    endHold(key)
    sessions[key]?.told = reply
    answer(token, .success(.heartbeat(reply)))
  }

  private mutating func endHold(_ key: MemberKey) {
    if let token = sessions[key]?.heartbeat { held[token] = nil }
    sessions[key]?.isHeld = false
    deadlines.clear(.hold(key))
  }

  /// Advances the members whose heartbeats are held, and answers those whose standing has changed.
  mutating func settleHeld(
    _ id: GroupID, except member: MemberID? = nil, where isConcerned: (Member) -> Bool = { _ in true }
  ) {
    guard !records.isEmpty else { return }
    let others = table.groups[id]?.members.compactMap { $0 != member && isConcerned($1) ? $0 : nil } ?? []
    for other in others.sorted() {
      let key = MemberKey(group: id, member: other)
      guard sessions[key]?.isHeld == true else { continue }
      reconcile(key, owned: nil)
      if standing(of: key) != sessions[key]?.told { release(key) }
    }
  }

  // MARK: - Assignments

  /// Moves the member a step towards its target. `owned` is what it reports to hold; nil without a report.
  mutating func reconcile(_ key: MemberKey, owned: Set<TopicPartition>?) {
    guard let next = reconciled(key, owned: owned) else { return }
    setAssignment(of: key, to: next)
  }

  private func reconciled(_ key: MemberKey, owned: Set<TopicPartition>?) -> MemberAssignment? {
    guard let group = table.groups[key.group], let member = group.members[key.member] else { return nil }
    return member.assignment.reconciled(
      toward: member.target, epoch: group.metadata.epoch, owned: owned, isFree: { group.owners[$0] == nil })
  }

  /// Sets the member's assignment, whose rebalance timeout starts once it can hear of new partitions to give up.
  mutating func setAssignment(of key: MemberKey, to assignment: MemberAssignment) {
    guard let before = table.groups[key.group]?.members[key.member]?.assignment, before != assignment else { return }
    emit(.assignmentChanged(key.group, key.member, assignment))
    guard before.pendingRevocation != assignment.pendingRevocation else { return }
    untold.append((key, outbox.comingWrite))
    deadlines.clear(.rebalance(key))
  }

  /// Starts the member's rebalance timeout, or stops it if it has no partitions to give up.
  mutating func watchRevocation(of key: MemberKey) {
    guard let member = table.groups[key.group]?.members[key.member], !member.assignment.pendingRevocation.isEmpty
    else {
      deadlines.clear(.rebalance(key))
      return
    }
    deadlines.set(.rebalance(key), to: instant + member.metadata.rebalanceTimeout)
  }

  // MARK: - Members and targets

  /// Removes members and reassigns their partitions.
  mutating func expel(_ members: [MemberID], from id: GroupID) {
    let known = members.filter { table.groups[id]?.members[$0] != nil }
    guard !known.isEmpty else { return }
    for member in known { remove(member, from: id) }
    rebalance(id)
    settleHeld(id)
  }

  /// Removes a member, which frees its partitions.
  mutating func remove(_ member: MemberID, from id: GroupID) {
    let key = MemberKey(group: id, member: member)
    if let session = sessions[key], session.isHeld, let token = session.heartbeat {
      endHold(key)
      answer(token, .failure(unknownMember(member, of: id)))
    }
    emit(.assignmentRemoved(id, member))
    emit(.targetRemoved(id, member))
    emit(.memberRemoved(id, member))
    sessions[key] = nil
    commitNumbers.forget(key, in: outbox.comingWrite)
    deadlines.clear(.session(key))
    deadlines.clear(.rebalance(key))
    deadlines.clear(.hold(key))
  }

  /// Starts a new epoch with new targets if the member's requirements have changed. `before` is nil for a new member.
  mutating func rebalance(_ id: GroupID, since before: MemberMetadata?, to after: MemberMetadata) {
    let assignor = after.assignor != before?.assignor ? after.assignor : nil
    let wantsOther = before?.subscription != after.subscription || before?.rack != after.rack
    guard wantsOther || assignor.map({ $0 != table.groups[id]?.metadata.assignor }) == true else { return }
    rebalance(id, assignor: assignor)
  }

  /// Starts a new epoch with new targets. Members move to it with their heartbeats.
  mutating func rebalance(_ id: GroupID, assignor: Assignor? = nil) {
    guard let group = table.groups[id] else { return }
    var metadata = group.metadata
    metadata.epoch = metadata.epoch.next
    metadata.assignor = assignor ?? metadata.assignor
    metadata.emptySince = group.members.isEmpty ? time : nil
    emit(.groupChanged(id, metadata))
    let targets = AssignmentProblem(members: group.members, topics: topics).solved(by: metadata.assignor)
    for member in group.memberIDs {
      let target = targets[member] ?? []
      guard let before = group.members[member], before.target != target else { continue }
      emit(.targetChanged(id, member, target))
      if before.assignment.isAway {
        var assignment = before.assignment
        assignment.assigned.formIntersection(target)
        setAssignment(of: MemberKey(group: id, member: member), to: assignment)
      }
    }
  }

  /// Starts a new epoch with new targets if the current ones do not give each partition of the subscribed topics to one
  /// of its subscribers: topics have changed, or only some of the last targets were written.
  mutating func rebalanceIfTopicsChanged(_ id: GroupID) {
    guard let group = table.groups[id], !group.members.isEmpty else { return }
    let targets = group.members.values.flatMap(\.target)
    var covered: [TopicID: Int] = [:]
    for place in targets { covered[place.topic, default: 0] += 1 }
    var wanted: [TopicID: Int] = [:]
    for name in Set(group.members.values.flatMap(\.metadata.subscription)) {
      if let topic = topics[name], topic.partitionCount > 0 { wanted[topic.id] = topic.partitionCount }
    }
    let isAstray = group.members.values.contains { member in
      let subscribed = Set(member.metadata.subscription.compactMap { topics[$0]?.id })
      return member.target.contains { !subscribed.contains($0.topic) }
    }
    guard covered != wanted || isAstray || Set(targets).count < targets.count else { return }
    rebalance(id)
    settleHeld(id)
  }
}
