import Model

// A weight is about the memory that something takes, in bytes. Hash tables are taken to be half full.

extension GroupRecord {
  /// About the memory that the record takes, in bytes.
  public var weight: Int {
    let contents =
      switch self {
      case .memberChanged(_, _, let member): member.weight
      case .targetChanged(_, _, let places): 32 * places.count
      case .assignmentChanged(_, _, let member): 32 * member.heldCount
      case .offsetCommitted(_, _, let offset): offset.metadata.utf8.count
      default: 0
      }
    return 160 + contents
  }
}

extension ConsumerGroup {
  /// Without members and offsets.
  static let emptyWeight = 512

  /// That of its members and offsets.
  var contentsWeight: Int {
    members.values.reduce(0) { $0 + $1.weight } + offsets.values.reduce(0) { $0 + $1.weight }
  }
}

extension Member {
  /// With its session, and what its group and its shard note about each partition that it holds.
  var weight: Int { 1536 + metadata.weight + 40 * target.count + 160 * assignment.heldCount }
}

extension MemberMetadata {
  fileprivate var weight: Int {
    subscription.reduce(clientName.utf8.count + (rack?.utf8.count ?? 0)) { $0 + $1.description.utf8.count + 48 }
  }
}

extension MemberAssignment {
  fileprivate var heldCount: Int { assigned.count + pendingRevocation.count }
}

extension CommittedOffset {
  /// As an entry of its group.
  var weight: Int { 176 + metadata.utf8.count }
}

extension GroupReply {
  /// Only lists of offsets count: small requests ask for them, and any number can wait.
  var weight: Int {
    if case .offsets(let offsets) = self { offsets.count * MemoryLayout<FetchedOffset>.stride } else { 0 }
  }
}
