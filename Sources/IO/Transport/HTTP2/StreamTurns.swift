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

  /// How far the peer has shown that it cannot use its turns.
  private enum Standstill {
    case unproven
    /// Nothing has arrived between two checks.
    case pinged
    /// The peer has answered since, so neither it nor the network is merely slow.
    case answered
    /// Still nothing has arrived.
    case proven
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
  private var standstill = Standstill.unproven
  /// What was missing of the arriving messages at the last check; nil if a turn has been given since.
  private var missingBytesAtCheck: Int?

  var hasWaitingStreams: Bool { !waiting.isEmpty }
  private var missingBytes: Int { arriving.reduce(0) { $0 + $1.missingBytesOfFirstMessage } }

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
    guard standstill == .proven || hasRoom else { return nil }
    missingBytesAtCheck = nil
    let stream = waiting.removeFirst()
    stream.takeMessageMemory()
    arriving.append(stream)
    return stream
  }

  private var hasRoom: Bool {
    arriving.count < (MemoryPressure.isRising ? 1 : Self.turnsMax) && missingBytes < Self.missingBytesMax
  }

  // MARK: Standstills

  /// Called at intervals while streams wait. Returns true if the peer must be pinged.
  ///
  /// A proxy may be unable to send the request whose turn it is before it has passed on a waiting one, as HAProxy is. Once
  /// that is proven, no stream waits any more until the crowd has gone.
  mutating func checkProgress(isReading: Bool) -> Bool {
    guard standstill != .proven else { return false }
    let missingBytes = missingBytes
    guard exchange(&missingBytesAtCheck, with: missingBytes) == missingBytes, isReading else {
      standstill = .unproven
      return false
    }
    let mustPing = standstill == .unproven
    standstill = standstill == .answered ? .proven : .pinged
    return mustPing
  }

  /// The peer has answered the ping that `checkProgress` asked for.
  mutating func pingAnswered() { if standstill == .pinged { standstill = .answered } }
}
