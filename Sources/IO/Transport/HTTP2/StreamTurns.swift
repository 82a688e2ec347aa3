/// Lets the large requests of a crowded connection arrive a few at a time. Belongs to a server's session.
///
/// Many clients interleave the frames of their calls. Hundreds of large requests then take their memory at once, and none
/// can be handled before nearly all are complete. So the streams of such a connection begin with a narrow flow-control
/// window, and get the usual one and their memory in turns.
struct StreamTurns {
  /// The window with which streams begin.
  enum Phase {
    case wide
    /// The peer has been told, but has not acknowledged it yet.
    case narrowing
    case narrow
  }

  /// Small requests fit into it, and never wait. Each of thousands of waiting streams holds this much.
  static let narrowBytes = MessageMemory.pooledBytesMin
  /// How much of a connection's requests may be on its way.
  private static let missingBytesMax = 8 << 20
  private static let turnsMax = 128
  /// How much a connection's incomplete messages may hold beyond their narrow windows while it waits for a turn.
  private static let heldBytesMax = 64 << 10

  private(set) var phase = Phase.wide
  /// Oldest first.
  private var waiting: [HTTP2Stream] = []
  private var arriving: [HTTP2Stream] = []

  /// True if the stream's first message is incomplete, and does not fit into a narrow window.
  static func needsTurn(_ stream: HTTP2Stream) -> Bool {
    let missingBytes = stream.missingBytesOfFirstMessage
    return missingBytes > 0 && stream.receivedBytes + missingBytes > narrowBytes
  }

  /// True if the incomplete messages of `streams` hold too much memory to be kept waiting.
  static func areUnderWay(_ streams: [HTTP2Stream]) -> Bool {
    var heldBytes = 0
    return streams.contains {
      heldBytes += max(0, $0.arrivedBytesOfMessage - narrowBytes)
      return heldBytes > heldBytesMax
    }
  }

  // MARK: Phases

  /// A large request has begun among `streams`. Returns true if the peer must be told of narrow windows.
  mutating func narrowIfCrowded(_ streams: [HTTP2Stream]) -> Bool {
    guard MemoryPressure.isRising, streams.count(where: Self.needsTurn) > 1 else { return false }
    phase = .narrowing
    return true
  }

  /// The peer has acknowledged narrow windows.
  mutating func narrowed() { phase = .narrow }

  /// Returns true if turns are no longer needed, and the peer must be told of wide windows.
  mutating func widenIfCalm() -> Bool {
    guard phase == .narrow, waiting.isEmpty, !MemoryPressure.isRising else { return false }
    self = StreamTurns()
    return true
  }

  // MARK: Turns

  /// Queues a stream whose first message outgrows its narrow window. Returns true if the stream is using that up with
  /// later messages, and may be widened at once.
  mutating func dataReceived(on stream: HTTP2Stream) -> Bool {
    guard !stream.wantsWideWindow, stream.receivedBytes >= Self.narrowBytes / 2 else { return false }
    let isPastFirst = stream.missingBytesOfFirstMessage == 0
    guard isPastFirst || Self.needsTurn(stream) else { return false }
    stream.wantsWideWindow = true
    if !isPastFirst { waiting.append(stream) }
    return isPastFirst
  }

  /// Forgets a stream that has ended.
  mutating func remove(_ stream: HTTP2Stream) {
    waiting.removeAll { $0 === stream }
    arriving.removeAll { $0 === stream }
  }

  /// Lets the streams that have been widened take their memory, once their connection need not wait any more.
  func takeMemory() { for stream in arriving { stream.takeMessageMemory() } }

  /// The next stream whose window may be widened now. It has taken its memory, unless its connection has to wait.
  mutating func next() -> HTTP2Stream? {
    guard !waiting.isEmpty else { return nil }
    arriving.removeAll { $0.missingBytesOfFirstMessage == 0 }
    let missingBytes = arriving.reduce(0) { $0 + $1.missingBytesOfFirstMessage }
    guard arriving.count < (MemoryPressure.isRising ? 1 : Self.turnsMax), missingBytes < Self.missingBytesMax else {
      return nil
    }
    let stream = waiting.removeFirst()
    stream.takeMessageMemory()
    arriving.append(stream)
    return stream
  }
}
