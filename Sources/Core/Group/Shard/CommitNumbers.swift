import Model

/// The number of each member's last commit for each partition, by which late commits are recognized. Not persisted.
struct CommitNumbers: Sendable {
  typealias MemberKey = ActiveShard.MemberKey

  private var last: [MemberKey: [TopicPartition: Int64]] = [:]
  /// The numbers replaced by commits and departures that are not written yet, oldest first.
  private var replaced: [(member: MemberKey, place: TopicPartition, number: Int64?, write: WriteID)] = []

  /// Notes a commit that will be part of `write`. Returns false if it would overwrite a newer one.
  mutating func admit(_ number: Int64, of member: MemberKey, for place: TopicPartition, in write: WriteID) -> Bool {
    let before = last[member]?[place]
    guard number > before ?? 0 else { return number == before }
    last[member, default: [:]][place] = number
    replaced.append((member, place, before, write))
    return true
  }

  /// Records that all writes up to `id` are complete.
  mutating func written(upTo id: WriteID) { replaced = Array(replaced.drop { $0.write <= id }) }

  /// Takes back what is not written. An earlier commit must not be confirmed in the stead of a lost one.
  mutating func undoUnwritten() {
    while let commit = replaced.popLast() {
      last[commit.member, default: [:]][commit.place] = commit.number
      if last[commit.member]?.isEmpty == true { last[commit.member] = nil }
    }
  }

  /// Forgets a member that is gone, or counts from the start again. That will be part of `write`.
  mutating func forget(_ member: MemberKey, in write: WriteID) {
    for (place, number) in last.removeValue(forKey: member) ?? [:] { replaced.append((member, place, number, write)) }
  }

  /// Forgets the members that a reload has not found. A write that was taken back may have been in the log after all.
  mutating func keepMembers(of table: GroupTable) {
    last = last.filter { table.groups[$0.key.group]?.members[$0.key.member] != nil }
  }

  /// Forgets deleted topics.
  mutating func forget(topics: Set<TopicID>) {
    if !topics.isEmpty { last = last.mapValues { $0.filter { !topics.contains($0.key.topic) } } }
  }
}
