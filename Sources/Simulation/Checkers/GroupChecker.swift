import Group
import Model
import RecordBatch

/// Checks the invariants of groups against the committed records of the shards and the answers to clients.
final class GroupChecker {
  private struct GroupPlace: Hashable {
    let group: GroupID
    let place: TopicPartition
  }

  private unowned let world: World
  private var lastFence: [TopicPartition: Int64] = [:]
  /// The groups as all committed records have left them, without compaction.
  private var table = GroupTable()
  private var shards: [GroupID: TopicPartition] = [:]
  /// The commits that were confirmed to members.
  private var acknowledged: [GroupPlace: Offset] = [:]
  /// The writer numbers under which the offsets were last written.
  private var offsetWriters: [GroupPlace: Int64] = [:]
  /// The readers of each partition, as the members see it.
  private var readers: [GroupPlace: [(member: MemberID, epoch: MemberEpoch)]] = [:]

  init(_ world: World) { self.world = world }

  /// Checks a batch that has been committed.
  func passed(_ place: TopicPartition, _ batch: SimulatedLog.Stored) {
    // Only owners of group shards have writer epochs.
    guard let writer = batch.header.producer?.id.writerEpoch else { return }
    let records = world.groupRecords.decode(batch)
    world.trace(place, "committed at \(batch.header.baseOffset) by writer \(writer): \(records.map(describe))")
    if case .fenced? = records.first {
      lastFence[place] = writer
    } else if let fence = lastFence[place], writer != fence {
      world.violate(
        "OneOwner", place,
        "the owner with number \(writer) has written at \(batch.header.baseOffset) of \(place), after the fence of "
          + "number \(fence)")
    }
    for record in records { apply(record, at: place, by: writer) }
    for case .assignmentChanged(let group, _, _) in records { checkOwners(of: group, place) }
  }

  /// Checks that an owner has loaded the groups as they were committed, unless a later one has begun to write.
  func loaded(_ place: TopicPartition, _ loaded: GroupTable, by writer: Int64) {
    world.count(.shardsLoaded)
    guard lastFence[place] == writer, loaded.groups != table.groups.filter({ shards[$0.key] == place }) else { return }
    world.violate("CommitNotLost", place, "the owner with number \(writer) has loaded other groups than were committed")
  }

  private func apply(_ record: GroupRecord, at place: TopicPartition, by writer: Int64) {
    if case .groupChanged(let group, _) = record { shards[group] = place }
    if case .offsetCommitted(let group, let read, let committed) = record {
      // A shard forgets the order of commits when it is loaded. A late one may then replace one that was never confirmed.
      let isSameLoad = offsetWriters.updateValue(writer, forKey: GroupPlace(group: group, place: read)) == writer
      let written = isSameLoad ? table.groups[group]?.offsets[read]?.offset : nil
      let least = max(written ?? .zero, least(group, read))
      if committed.offset < least {
        world.violate(
          "CommitNotLost", place, "the offset of group \(group) for \(read) went from \(least) to \(committed.offset)")
      }
    }
    table.apply(record)
  }

  /// Checks *OneOwner* against the written assignments.
  private func checkOwners(of group: GroupID, _ shard: TopicPartition) {
    var owners: [TopicPartition: MemberID] = [:]
    for (member, state) in (table.groups[group]?.members ?? [:]).sorted(by: { $0.key < $1.key }) {
      for place in state.assignment.held.sorted() {
        if let other = owners.updateValue(member, forKey: place) {
          world.violate("OneOwner", shard, "members \(other) and \(member) of group \(group) both have \(place)")
        }
      }
    }
  }

  // MARK: What members see

  /// Checks that when a member is told to read `place` in `epoch`, all its other readers are fenced.
  func began(_ group: GroupID, _ member: MemberID, _ epoch: MemberEpoch, _ place: TopicPartition) {
    let key = GroupPlace(group: group, place: place)
    let others = (readers[key] ?? []).filter { $0.member != member }
    for other in others {
      guard let assignment = table.groups[group]?.members[other.member]?.assignment, assignment.epoch == other.epoch,
        assignment.held.contains(place)
      else { continue }
      world.violate(
        "OneOwner", place,
        "member \(member) of group \(group) was told to read \(place), which \(other.member) reads unfenced")
    }
    readers[key] = others + [(member, epoch)]
  }

  /// A member has stopped reading `place`.
  func ended(_ group: GroupID, _ member: MemberID, _ place: TopicPartition) {
    readers[GroupPlace(group: group, place: place)]?.removeAll { $0.member == member }
  }

  /// Checks a commit that was confirmed to a member.
  func committed(_ group: GroupID, _ place: TopicPartition, _ offset: Offset) {
    world.count(.offsetsCommitted)
    let key = GroupPlace(group: group, place: place)
    guard let written = table.groups[group]?.offsets[place]?.offset, written >= offset else {
      return world.violate(
        "CommitNotLost", place, "the commit of \(offset) by group \(group) was answered before it was safe")
    }
    acknowledged[key] = max(acknowledged[key] ?? .zero, offset)
  }

  /// The smallest offset that a fetch starting now may return.
  func least(_ group: GroupID, _ place: TopicPartition) -> Offset {
    acknowledged[GroupPlace(group: group, place: place)] ?? .zero
  }

  /// Checks the offset returned to a member, where `least` was the confirmed commit when it asked.
  func fetched(_ group: GroupID, _ place: TopicPartition, _ offset: Offset?, least: Offset) {
    guard (offset ?? .zero) < least else { return }
    world.violate(
      "CommitNotLost", place,
      "group \(group) was told \(offset.map { "\($0)" } ?? "nothing") for \(place), where \(least) had been committed")
  }
}
