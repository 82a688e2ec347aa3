public import Model

/// A group of consumers that share the partitions of topics, with its committed offsets.
public struct ConsumerGroup: Hashable, Sendable {
  /// The progress of the group's assignment.
  public enum State: String, Hashable, Sendable, CaseIterable {
    /// The group has no members, but may have offsets.
    case empty
    /// At least one member has not reached its target assignment.
    case reconciling
    /// All members have their target assignments.
    case stable
  }

  /// The group's epoch and assignor.
  public internal(set) var metadata = GroupMetadata()
  /// Its members.
  public internal(set) var members: [MemberID: Member] = [:]
  /// The committed offsets.
  public internal(set) var offsets: [TopicPartition: CommittedOffset] = [:]
  /// The member that holds each partition, derived from the members' assignments.
  var owners: [TopicPartition: MemberID] = [:]

  /// The members' IDs, in order.
  public var memberIDs: [MemberID] { members.keys.sorted() }

  /// The progress of the group's assignment.
  public var state: State {
    guard !members.isEmpty else { return .empty }
    let isStable = members.values.allSatisfy { member in
      member.assignment.isAway
        || member.assignment.epoch.rawValue == metadata.epoch.rawValue && member.assignment.pendingRevocation.isEmpty
          && member.assignment.assigned == member.target
    }
    return isStable ? .stable : .reconciling
  }

  /// The static member with this instance ID.
  func member(instance: InstanceID) -> MemberID? {
    members.first { $0.value.metadata.instanceID == instance }?.key
  }

  /// Sets the assignment of member `id`; nil to clear it.
  mutating func setAssignment(_ assignment: MemberAssignment?, of id: MemberID) {
    for place in members[id]?.assignment.held ?? [] where owners[place] == id { owners[place] = nil }
    guard let assignment else {
      members[id]?.assignment = MemberAssignment()
      return
    }
    members[id, default: Member()].assignment = assignment
    for place in assignment.held { owners[place] = id }
  }

  /// Removes member `id`, which frees its partitions.
  mutating func remove(_ id: MemberID) {
    setAssignment(nil, of: id)
    members[id] = nil
    members.shrinkIfSparse()
    owners.shrinkIfSparse()
  }
}

/// The groups of a shard, built from its records.
public struct GroupTable: Hashable, Sendable {
  /// The groups.
  public internal(set) var groups: [GroupID: ConsumerGroup] = [:]
  /// The sum of the groups' `contentsWeight`.
  private var contentsWeight = 0

  /// Creates an empty table.
  public init() {}

  /// The groups' IDs, in order.
  public var groupIDs: [GroupID] { groups.keys.sorted() }

  /// About the memory that the groups take, in bytes.
  public var weight: Int { groups.count * ConsumerGroup.emptyWeight + contentsWeight }

  /// Applies a record to the groups. Cannot fail.
  public mutating func apply(_ record: GroupRecord) {
    switch record {
    case .fenced: break
    case .groupChanged(let id, let metadata): groups[id, default: ConsumerGroup()].metadata = metadata
    case .groupRemoved(let id): contentsWeight -= groups.removeValue(forKey: id)?.contentsWeight ?? 0
    case .memberChanged(let id, let member, let metadata):
      change(member, of: id) { $0[id, default: ConsumerGroup()].members[member, default: Member()].metadata = metadata }
    case .memberRemoved(let id, let member): change(member, of: id) { $0[id]?.remove(member) }
    case .targetChanged(let id, let member, let target):
      change(member, of: id) { $0[id, default: ConsumerGroup()].members[member, default: Member()].target = target }
    case .targetRemoved(let id, let member): change(member, of: id) { $0[id]?.members[member]?.target = [] }
    case .assignmentChanged(let id, let member, let assignment):
      change(member, of: id) { $0[id, default: ConsumerGroup()].setAssignment(assignment, of: member) }
    case .assignmentRemoved(let id, let member): change(member, of: id) { $0[id]?.setAssignment(nil, of: member) }
    case .offsetCommitted(let id, let place, let offset):
      let replaced = groups[id, default: ConsumerGroup()].offsets.updateValue(offset, forKey: place)
      contentsWeight += offset.weight - (replaced?.weight ?? 0)
    case .offsetRemoved(let id, let place):
      contentsWeight -= groups[id]?.offsets.removeValue(forKey: place)?.weight ?? 0
      groups[id]?.offsets.shrinkIfSparse()
      // A group that never had members exists only as long as it has offsets.
      if groups[id] == ConsumerGroup() { groups[id] = nil }
    }
  }

  /// Runs `body`, which changes one member, and accounts for that member's weight.
  private mutating func change(_ member: MemberID, of id: GroupID, _ body: (inout [GroupID: ConsumerGroup]) -> Void) {
    contentsWeight -= groups[id]?.members[member]?.weight ?? 0
    body(&groups)
    contentsWeight += groups[id]?.members[member]?.weight ?? 0
  }
}

extension Dictionary {
  /// Frees the room that removed entries have left, once that is most of it.
  fileprivate mutating func shrinkIfSparse() {
    if count < capacity / 8 { self = Dictionary(uniqueKeysWithValues: lazy.map { ($0.key, $0.value) }) }
  }
}
