import Model

/// The input of an assignor: the members and the topics they subscribe to.
struct AssignmentProblem {
  /// The properties of a member that affect the assignment.
  struct Subscriber {
    let id: MemberID
    /// The sort key. For static members it is the instance ID, which keeps their position stable across restarts.
    let order: String
    let rack: String?
    let topics: Set<TopicID>
    /// Its previous target.
    let previous: Set<TopicPartition>
  }

  /// The members, in order.
  let subscribers: [Subscriber]
  /// All topics with at least one subscriber, in order.
  let topics: [GroupTopic]

  init(members: [MemberID: Member], topics known: GroupTopics) {
    subscribers = members.map { id, member in
      Subscriber(
        id: id, order: member.metadata.instanceID?.description ?? id.description, rack: member.metadata.rack,
        topics: Set(member.metadata.subscription.compactMap { known[$0]?.id }), previous: member.target)
    }.sorted { lhs, rhs in
      let order = lhs.order.compareBytes(with: rhs.order)
      guard order == 0 else { return order < 0 }
      return lhs.id < rhs.id
    }
    let names = Set(members.values.flatMap(\.metadata.subscription))
    topics = names.compactMap { known[$0] }.sorted { $0.id < $1.id }
  }

  /// Assigns every partition of the subscribed topics to exactly one of the topic's subscribers.
  func solved(by assignor: Assignor) -> [MemberID: Set<TopicPartition>] {
    switch assignor {
    case .uniform: UniformAssignment(self).solved()
    case .range: rangeAssignment(self)
    }
  }
}

/// Assigns adjacent partitions of each topic to the same member. If they do not divide evenly, the first members get
/// one more.
func rangeAssignment(_ problem: AssignmentProblem) -> [MemberID: Set<TopicPartition>] {
  var assignment = Dictionary(uniqueKeysWithValues: problem.subscribers.map { ($0.id, Set<TopicPartition>()) })
  for topic in problem.topics {
    let subscribers = problem.subscribers.filter { $0.topics.contains(topic.id) }
    guard !subscribers.isEmpty else { continue }
    let (share, rest) = topic.partitionCount.quotientAndRemainder(dividingBy: subscribers.count)
    var first = 0
    for (rank, subscriber) in subscribers.enumerated() {
      let end = first + share + (rank < rest ? 1 : 0)
      for index in first..<end {
        assignment[subscriber.id]?.insert(
          TopicPartition(topic: topic.id, partition: PartitionIndex(Int32(index))))
      }
      first = end
    }
  }
  return assignment
}
