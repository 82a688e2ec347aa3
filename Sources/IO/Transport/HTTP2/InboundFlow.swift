import CNghttp2

/// How much a session's peer may send, and when: its flow-control windows, and the turns of its large requests.
final class InboundFlow {
  /// True from `beginTurn` until a `largeMessageEnded`.
  private(set) var hasTurn = false
  /// False for servers and the cluster's nodes, which take no turns and have no limits of rate.
  private(set) var isPeerClient: Bool

  /// Owned by the session.
  private let nghttp2: OpaquePointer
  private let wideBytes: Int
  private var window: ConnectionWindow
  private var turns = StreamTurns()
  /// How many large messages have ended in the connection's turn.
  private var messagesInTurn = 0
  /// Without a bound, a connection that always has two under way would never wait. One that cuts an ordinary burst
  /// short leaves its nearly complete requests in memory.
  static let messagesInTurnMax = 64

  init(_ nghttp2: OpaquePointer, role: HTTP2Role, limits: HTTP2Limits) {
    self.nghttp2 = nghttp2
    wideBytes = limits.streamWindowBytes
    isPeerClient = role == .server
    let windowBytes = limits.connectionWindowBytes
    window = isPeerClient ? ConnectionWindow(forClientUpTo: windowBytes) : ConnectionWindow(bytes: windowBytes)
  }

  /// The peer is a node of the cluster.
  func trustPeer(with limits: HTTP2Limits) {
    isPeerClient = false
    window = ConnectionWindow(bytes: limits.connectionWindowBytes)
  }

  /// Forgets the streams, which are closed.
  func close() { turns = StreamTurns() }

  // MARK: Windows

  /// The window with which streams begin.
  var initialBytes: Int { takesTurns ? StreamTurns.narrowBytes : wideBytes }

  func announceConnectionWindow() { setWindow(window.bytes, of: 0) }

  /// Content has arrived, maybe for a stream that is gone. The connection's credit is returned at once.
  func creditConnection(_ count: Int) {
    nghttp2_session_consume_connection(nghttp2, count)
    if window.grow(afterReceiving: count) { announceConnectionWindow() }
  }

  /// Gives back what narrowing has taken from a stream whose next frame would not fit, and which nghttp2 would reset.
  ///
  /// .NET takes the credit for a whole message at once, and still sends it after it has acknowledged narrow windows.
  /// A stream can have had two wide windows by then: one from its turn, and one from the end of the previous crowd.
  func dataFrameBegan(_ header: nghttp2_frame_hd) {
    let id = header.stream_id
    let windowBytes = Int(nghttp2_session_get_stream_effective_local_window_size(nghttp2, id))
    guard (0..<(takesTurns ? 2 * wideBytes - StreamTurns.narrowBytes : wideBytes)).contains(windowBytes),
      Int(nghttp2_session_get_stream_effective_recv_data_length(nghttp2, id)) + header.length > windowBytes
    else { return }
    setWindow(windowBytes + wideBytes - StreamTurns.narrowBytes, of: id)
  }

  /// Sets the window of a stream, or of the connection for ID 0.
  private func setWindow(_ bytes: Int, of id: Int32) {
    nghttp2_session_set_local_window_size(nghttp2, UInt8(NGHTTP2_FLAG_NONE.rawValue), id, Int32(bytes))
  }

  // MARK: Turns among the connection's streams

  /// True while the large requests of this connection have to wait for each other (`StreamTurns`).
  var takesTurns: Bool { turns.phase != .wide }

  /// A large request has begun among `streams`. Returns true if `initialBytes` has changed.
  func narrowIfCrowded(_ streams: [HTTP2Stream]) -> Bool {
    isPeerClient && !takesTurns && wideBytes > StreamTurns.narrowBytes && turns.narrowIfCrowded(streams)
  }

  /// Returns true if `initialBytes` has changed.
  func widenIfCalm() -> Bool { turns.widenIfCalm() }

  /// The new size applies to the open `streams` too, so some of them cannot send any more.
  func settingsAcknowledged(_ streams: [HTTP2Stream]) {
    let windowBytes = nghttp2_session_get_local_settings(nghttp2, NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE)
    guard turns.phase == .narrowing, windowBytes == StreamTurns.narrowBytes else { return }
    turns.narrowed()
    for stream in streams.sorted(by: { $0.id < $1.id }) { dataReceived(on: stream) }
  }

  func dataReceived(on stream: HTTP2Stream) {
    if turns.phase == .narrow, turns.dataReceived(on: stream) { setWindow(wideBytes, of: stream.id) }
  }

  /// Widens the windows of the streams whose turn has come.
  func giveTurns() { while let stream = turns.next() { setWindow(wideBytes, of: stream.id) } }

  var hasWaitingStreams: Bool { turns.hasWaitingStreams }

  /// Called at intervals while streams wait. Returns true if the peer must be pinged, and `pingAnswered` called.
  func checkProgress(isReading: Bool) -> Bool { turns.checkProgress(isReading: isReading) }

  func pingAnswered() { turns.pingAnswered() }

  func streamClosed(_ stream: HTTP2Stream) { if stream.wantsWideWindow { turns.remove(stream) } }

  // MARK: Turns among connections

  /// True if the peer is a client that needs `beginTurn` for its next large request (`ConnectionTurns`).
  var needsTurn: Bool { isPeerClient && !hasTurn && MemoryPressure.isRising }

  /// `stream` is the one to which the latest frame belongs.
  func beginTurn(receiving stream: HTTP2Stream?) {
    hasTurn = true
    if takesTurns { turns.takeMemory() } else { stream?.takeMessageMemory() }
  }

  /// A large message is complete, or has been given up. The turn goes on for those that were interleaved with it: they
  /// would hold their memory for as long as the connection waits for its next one.
  func largeMessageEnded(among streams: [HTTP2Stream]) {
    guard hasTurn else { return }
    messagesInTurn += 1
    hasTurn = messagesInTurn < Self.messagesInTurnMax && StreamTurns.areUnderWay(streams)
    if !hasTurn { messagesInTurn = 0 }
  }
}
