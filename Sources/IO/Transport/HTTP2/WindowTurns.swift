/// Lets the large requests of a crowded connection arrive a few at a time. Belongs to a server's session.
///
/// Many clients interleave the frames of their calls. Hundreds of large requests then take their memory at once, and none
/// can be handled before nearly all are complete. So the streams of such a connection begin with a narrow flow-control
/// window, and get the usual one in turns.
struct WindowTurns {
  /// The window with which streams begin.
  enum Phase {
    case wide
    /// The peer has been told, but has not acknowledged it yet.
    case narrowing
    case narrow
  }

  /// Small requests fit into it, and never wait.
  static let narrowBytes = 32 << 10
  /// How much of a connection's requests may be on its way.
  static let missingBytesMax = 8 << 20
  private static let turnsMax = 128

  var phase = Phase.wide
  /// Oldest first.
  private var waiting: [HTTP2Stream] = []
  private var arriving: [HTTP2Stream] = []

  /// Queues a stream that is using up its narrow window. Returns true if it needs no turn, and may be widened at once.
  mutating func dataReceived(on stream: HTTP2Stream) -> Bool {
    guard !stream.wantsWideWindow, stream.receivedBytes >= Self.narrowBytes / 2 else { return false }
    stream.wantsWideWindow = true
    guard stream.missingBytesOfFirstMessage > 0 else { return true }
    waiting.append(stream)
    return false
  }

  /// Forgets a stream that has ended.
  mutating func remove(_ stream: HTTP2Stream) {
    waiting.removeAll { $0 === stream }
    arriving.removeAll { $0 === stream }
  }

  /// The next stream whose window may be widened now.
  mutating func next() -> HTTP2Stream? {
    guard !waiting.isEmpty else { return nil }
    arriving.removeAll { $0.missingBytesOfFirstMessage == 0 }
    // Many connections may be crowded.
    let countMax = MemoryBudget.received.isGettingShort ? 1 : Self.turnsMax
    guard arriving.count < countMax, Self.missingBytes(of: arriving) < Self.missingBytesMax else { return nil }
    arriving.append(waiting.removeFirst())
    return arriving.last
  }

  /// How much of the streams' first messages has been announced, but not received.
  static func missingBytes(of streams: [HTTP2Stream]) -> Int {
    streams.reduce(0) { $0 + $1.missingBytesOfFirstMessage }
  }
}
