public import Model

/// A follower's flow control for one partition: which answers and deliveries are current, and how much credit to
/// return.
public struct ReplicaIntake: Sendable {
  /// The maximum number of bytes in flight to this replica's disk.
  public static let creditBytes = 4 << 20

  /// The position sent to the leader that it has not answered yet.
  private var question = Rare<ReplicaPosition>.none
  /// True once the leader has agreed to the last reported position.
  private var isOpen = false
  /// Deliveries that are not on disk yet, ordered by offset.
  private var taken: [(nextOffset: Offset, bytes: Int)] = []

  /// Creates an intake that has not asked its leader yet.
  public init() {}

  /// Records a new question to the leader. Everything it sends before answering is ignored.
  public mutating func asked(_ position: ReplicaPosition) {
    question = .some(position)
    isOpen = false
    taken = []
  }

  /// True if the latest question was about `position`, and is still open.
  public func awaits(_ position: ReplicaPosition) -> Bool { question.value == position }

  /// Returns true if the answer is for the latest question, or for a repetition of one that has been agreed to. A refusal
  /// leaves the question open.
  public mutating func answered(_ position: ReplicaPosition, _ answer: FollowerAnswer) -> Bool {
    guard question.value == position else { return isOpen }
    switch answer {
    case .agreed:
      question = .none
      isOpen = true
    case .diverged, .beginAt: question = .none
    case .refused: break
    }
    return true
  }

  /// Returns true if a delivery of `bytes` up to `nextOffset` is to be accepted.
  public mutating func delivered(_ bytes: Int, nextOffset: Offset) -> Bool {
    guard isOpen else { return false }
    if bytes > 0 { taken.append((nextOffset, bytes)) }
    return true
  }

  /// Records that the replica holds everything before `offset`, and returns the credit this frees, in bytes.
  public mutating func holds(_ offset: Offset) -> Int {
    let count = taken.firstIndex { $0.nextOffset > offset } ?? taken.count
    let bytes = taken[..<count].reduce(0) { $0 + $1.bytes }
    taken.removeFirst(count)
    return bytes
  }

  /// Frees memory that only a busy replica needs.
  public mutating func rest() { if taken.isEmpty { taken = [] } }
}
