/// Which queue a connection joins for its turns (`ConnectionTurns`).
enum SenderPace: Int, CaseIterable {
  /// It has had no turn yet.
  case unknown
  case slow, fast
}

/// Tells from the length of a connection's turns whether its sender is fast.
///
/// The last turn alone says little: a stall of the machine makes a fast sender look slow, and a slow one looks fast if its
/// request has arrived in the socket while it waited.
struct TurnHistory {
  /// The average of a fast sender's turns is shorter.
  private static let allowance = Duration.milliseconds(25)
  /// A sender whose pace changes is not judged by more of its past than this.
  private static let creditMax = Duration.milliseconds(500)
  /// A longer turn counts as this long, so that one stall does not use up all credit.
  private static let lengthMax = Duration.milliseconds(250)

  /// How much less than their allowance the turns have taken.
  private var credit = Duration.zero
  private(set) var pace = SenderPace.unknown

  /// Notes a turn of that length.
  mutating func add(_ length: Duration) {
    credit = min(max(credit + Self.allowance - min(length, Self.lengthMax), .zero - Self.creditMax), Self.creditMax)
    pace = credit > .zero ? .fast : .slow
  }
}
