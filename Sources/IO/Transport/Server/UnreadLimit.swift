/// How many bytes of answers a connection may leave unread. Back-pressure is not enough: each of a connection's calls can
/// have one answer of several MiB.
///
/// A connection may hold as much as is still free, so that the limit meets those first that hold most. These are the dynamic
/// thresholds of Choudhury and Hahne (1998).
enum UnreadLimit {
  /// Smaller answers are always queued.
  static let answerBytesMin = 4 << 10
  private static let sharedBytes = 256 << 20
  /// What a connection may hold however much the others do.
  private static let ownBytes = 1 << 20

  /// The limit in bytes; nil while no connection can have reached it.
  static func ofConnection(whileAllHold held: Int) -> Int? {
    held > sharedBytes / 2 ? max(sharedBytes - held, ownBytes) : nil
  }
}
