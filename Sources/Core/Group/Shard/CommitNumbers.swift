import Model

/// The number of each member's last commit for each partition, by which late commits are recognized. Not persisted.
struct CommitNumbers: Sendable {
  typealias MemberKey = ActiveShard.MemberKey

  private var last: [MemberKey: [TopicPartition: Int64]] = [:]
  /// The numbers that commits have replaced which are not written yet, oldest first.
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

  /// Takes back the commits that are not written. An earlier one must not be confirmed in their stead.
  mutating func undoUnwritten() {
    while let commit = replaced.popLast() {
      last[commit.member]?[commit.place] = commit.number
      if last[commit.member]?.isEmpty == true { forget(commit.member) }
    }
  }

  /// Forgets a member that is gone, or counts from the start again.
  mutating func forget(_ member: MemberKey) { last[member] = nil }
}
