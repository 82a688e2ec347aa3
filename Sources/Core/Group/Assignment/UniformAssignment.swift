import Model

/// Distributes partitions as evenly as subscriptions allow, while moving as few as possible.
///
/// Members keep their previous partitions. Each free partition goes to its least loaded subscriber, preferably in the
/// same rack. Then partitions are moved along chains of members, in which neighbors share a topic, from a member to one
/// that has at least two fewer. When no such chain is left, no assignment is more even.
struct UniformAssignment {
  private let problem: AssignmentProblem
  /// The subscribers of each topic, as sorted indexes.
  private let subscribersOf: [[Int]]
  /// The owner of each partition, by topic and partition index.
  private var owner: [[Int?]]
  /// Whether each partition is still with its previous owner.
  private var isKept: [[Bool]]
  /// Each member's partitions by topic: `has[member][topic]`.
  private var has: [[[Int]]]
  private var load: [Int]
  /// By giving member: the partitions that a move can take, the cheapest last. Valid until the member gets another one.
  private var offers: [Int: [Move: [Int]]] = [:]

  init(_ problem: AssignmentProblem) {
    self.problem = problem
    subscribersOf = problem.topics.map { topic in
      problem.subscribers.indices.filter { problem.subscribers[$0].topics.contains(topic.id) }
    }
    owner = problem.topics.map { Array(repeating: nil, count: $0.partitionCount) }
    isKept = problem.topics.map { Array(repeating: false, count: $0.partitionCount) }
    has = Array(
      repeating: Array(repeating: [], count: problem.topics.count), count: problem.subscribers.count)
    load = Array(repeating: 0, count: problem.subscribers.count)
  }

  /// Computes the assignment.
  consuming func solved() -> [MemberID: Set<TopicPartition>] {
    keep()
    fill(inRackOnly: true)
    fill(inRackOnly: false)
    balance()
    return Dictionary(
      uniqueKeysWithValues: problem.subscribers.indices.map { member in
        let places = problem.topics.indices.flatMap { topic in
          has[member][topic].map {
            TopicPartition(topic: problem.topics[topic].id, partition: PartitionIndex(Int32($0)))
          }
        }
        return (problem.subscribers[member].id, Set(places))
      })
  }

  private mutating func keep() {
    let indexOf = Dictionary(uniqueKeysWithValues: problem.topics.indices.map { (problem.topics[$0].id, $0) })
    for (member, subscriber) in problem.subscribers.enumerated() {
      for place in subscriber.previous.sorted() where subscriber.topics.contains(place.topic) {
        let index = Int(place.partition.rawValue)
        guard let topic = indexOf[place.topic], owner[topic].indices.contains(index), owner[topic][index] == nil
        else { continue }
        give(topic, index, to: member)
        isKept[topic][index] = true
      }
    }
  }

  private mutating func fill(inRackOnly: Bool) {
    let partitionCount = owner.reduce(0) { $0 + $1.count }
    let fairShare = partitionCount / max(problem.subscribers.count, 1)
    let scarceFirst = problem.topics.indices.sorted { (subscribersOf[$0].count, $0) < (subscribersOf[$1].count, $1) }
    for topic in scarceFirst {
      if inRackOnly, problem.topics[topic].racks.isEmpty { continue }
      for index in owner[topic].indices where owner[topic][index] == nil {
        let candidates =
          inRackOnly
          ? subscribersOf[topic].filter { isInRack($0, topic, index) && load[$0] < fairShare } : subscribersOf[topic]
        guard let member = candidates.min(by: { load[$0] < load[$1] }) else { continue }
        give(topic, index, to: member)
      }
    }
  }

  private mutating func balance() {
    while let chain = chainToLessLoaded() {
      for step in chain { move(step) }
    }
  }

  /// A move of one partition of `topic` between two members.
  private struct Move: Hashable {
    let topic: Int
    let from: Int
    let to: Int
  }

  /// The shortest chain from the most loaded member that has one to a member with at least two fewer partitions.
  private func chainToLessLoaded() -> [Move]? {
    let least = load.min() ?? 0
    let heaviestFirst = load.indices.filter { load[$0] > least + 1 }.sorted { (load[$1], $0) < (load[$0], $1) }
    // What a failed search has reached has no chain either: it is no more loaded, and reaches no further.
    var searched: Set<Int> = []
    for start in heaviestFirst where !searched.contains(start) {
      if let chain = chain(from: start, failing: &searched) { return chain }
    }
    return nil
  }

  private func chain(from start: Int, failing searched: inout Set<Int>) -> [Move]? {
    var cameBy: [Int: Move] = [:]
    var seenTopics: Set<Int> = []
    var queue = [start]
    var next = 0
    while next < queue.count {
      let member = queue[next]
      next += 1
      for topic in has[member].indices where !has[member][topic].isEmpty && seenTopics.insert(topic).inserted {
        let reached = subscribersOf[topic].filter { $0 != start && cameBy[$0] == nil }
        for other in reached { cameBy[other] = Move(topic: topic, from: member, to: other) }
        if let end = reached.min(by: { load[$0] < load[$1] }), load[end] <= load[start] - 2 {
          return member == start ? [evenMove(from: start, to: end, or: topic)] : path(to: end, from: start, cameBy)
        }
        queue += reached
      }
    }
    searched.formUnion(queue)
    return nil
  }

  /// Moves from the topic of which `from` has the most beyond `to`, or from `first` if none has more. Topics differ in
  /// their traffic, so members that join one after another must not end up with a topic each.
  private func evenMove(from: Int, to: Int, or first: Int) -> Move {
    func surplus(_ topic: Int) -> Int { has[from][topic].count - has[to][topic].count }
    var best = first
    for topic in has[from].indices where !has[from][topic].isEmpty && surplus(topic) > surplus(best) {
      if problem.subscribers[to].topics.contains(problem.topics[topic].id) { best = topic }
    }
    return Move(topic: best, from: from, to: to)
  }

  private func path(to end: Int, from start: Int, _ cameBy: [Int: Move]) -> [Move] {
    var moves: [Move] = []
    var member = end
    while member != start, let move = cameBy[member] {
      moves.append(move)
      member = move.from
    }
    return moves
  }

  /// The partitions that can make a move, the cheapest last: ideally one goes back to its previous owner, or has moved
  /// already.
  private func offer(for step: Move) -> [Int] {
    func cost(_ index: Int) -> Int {
      let place = TopicPartition(topic: problem.topics[step.topic].id, partition: PartitionIndex(Int32(index)))
      if problem.subscribers[step.to].previous.contains(place) { return 0 }
      return (isKept[step.topic][index] ? 2 : 0) + (isInRack(step.to, step.topic, index) ? 1 : 2)
    }
    return has[step.from][step.topic].map { (-cost($0), $0) }.sorted(by: <).map(\.1)
  }

  private mutating func move(_ step: Move) {
    var offer = offers[step.from]?.removeValue(forKey: step) ?? self.offer(for: step)
    while let gone = offer.last, owner[step.topic][gone] != step.from { offer.removeLast() }
    guard let index = offer.popLast() else { return }
    offers[step.from, default: [:]][step] = offer
    offers[step.to] = nil
    has[step.from][step.topic].removeAll { $0 == index }
    load[step.from] -= 1
    isKept[step.topic][index] = false
    give(step.topic, index, to: step.to)
  }

  private mutating func give(_ topic: Int, _ index: Int, to member: Int) {
    owner[topic][index] = member
    has[member][topic].append(index)
    load[member] += 1
  }

  private func isInRack(_ member: Int, _ topic: Int, _ index: Int) -> Bool {
    guard let rack = problem.subscribers[member].rack, problem.topics[topic].racks.indices.contains(index) else {
      return false
    }
    return problem.topics[topic].racks[index].contains(rack)
  }
}
