import Model
import Runtime

/// The owner of a connection: the server or a channel. Called on the connection's loop.
protocol HTTP2ConnectionOwner: AnyObject {
  /// The TLS handshake is complete, and the peer's SETTINGS have arrived.
  func connectionReady(_ connection: HTTP2Connection)
  /// Server: a request's headers are complete. Must set the stream's handler.
  func requestReceived(_ stream: HTTP2Stream, headers: HeaderBlock, on connection: HTTP2Connection)
  /// Server: a part of a large message has arrived, and more is to come.
  func largeRequestIsArriving(on connection: HTTP2Connection)
  /// The peer's SETTINGS have arrived, which may have changed `session.remoteStreamsMax`.
  func settingsChanged(_ connection: HTTP2Connection)
  /// The peer accepts no new streams. Those that it has not begun end as refused.
  func goAwayReceived(_ connection: HTTP2Connection, debugText: String)
  /// Client: a stream has ended.
  func streamEnded(_ connection: HTTP2Connection)
  /// The connection has closed. This is the last call. `wasReady` is false if `connectionReady` was never called.
  func connectionClosed(_ connection: HTTP2Connection, reason: String, wasReady: Bool)
}

extension HTTP2ConnectionOwner {
  func largeRequestIsArriving(on connection: HTTP2Connection) {}
  func streamEnded(_ connection: HTTP2Connection) {}
}

/// The time after a pause in which a connection is not paused again, so that its other calls get through.
struct Respite {
  static let none = Respite(until: Instant(.min), isFirm: false)

  let until: Instant
  /// True if it holds against urgent pauses too.
  let isFirm: Bool
}

/// The times for detecting an unresponsive peer.
struct KeepaliveTimes: Sendable {
  /// How long a connection may be silent before it is pinged.
  var idle: Duration = .seconds(30)
  /// How long to wait for an answer before closing the connection.
  var timeout: Duration = .seconds(20)
}

/// The options of a connection.
struct HTTP2ConnectionOptions: Sendable {
  var limits = HTTP2Limits()
  var keepalive = KeepaliveTimes()
  /// How long the TLS handshake and the peer's SETTINGS may take.
  var handshakeTimeout: Duration = .seconds(10)
}

/// An HTTP/2 connection over a socket, with its TLS layer, timers and pings. Belongs to the socket's loop.
final class HTTP2Connection {
  /// Identifies the ping that accompanies a shutdown notice.
  private static let drainPing: UInt64 = 0x6e77_6472_6169_6e00
  private static let keepalivePing: UInt64 = 0x6e77_616c_6976_6500
  private static let progressPing: UInt64 = 0x6e77_7475_726e_7300
  /// How often streams that wait for their turn are checked for a standstill, which takes three checks to prove.
  private static let progressInterval = Duration.milliseconds(100)
  /// How long to wait for the peer to receive a shutdown notice.
  private static let drainNotice = Duration.seconds(1)
  /// A side that has sent nothing for this long pings a peer that is in the middle of a message.
  private static let silenceMax = Duration.seconds(1)
  /// A little more than a TLS record, which is enough to see a large request begin.
  private static let readBytesWithoutTurn = 17 << 10

  /// The loop to which the connection belongs.
  let loop: EventLoop
  /// The peer's address.
  let remoteAddress: String
  /// The peer's identity, once ready; nil if it presented no certificate.
  private(set) var peer: PeerIdentity?
  /// True from `connectionReady` until the connection closes.
  private(set) var isReady = false
  /// True once `drain` has been called.
  private(set) var isDraining = false
  /// Server: how long its turns with large requests have taken.
  var turnHistory = TurnHistory()
  /// The HTTP/2 session.
  private(set) var session: HTTP2Session!
  private var connection: TLSConnection!
  private var owner: (any HTTP2ConnectionOwner)?
  private let options: HTTP2ConnectionOptions
  private var handshakeTimer: LoopTimer?
  private var lastSent = Instant(0)
  private var keepaliveTimer: LoopTimer?
  private var pingTimer: LoopTimer?
  private var drainTimer: LoopTimer?
  private var progressTimer: LoopTimer?
  private var lastReceived: Instant
  /// True between `pauseReading` and `resumeReading`.
  private(set) var isPaused = false
  private var respite = Respite.none

  /// Creates a connection over an open socket. Without `tls`, it is unencrypted.
  convenience init(
    socket: TCPSocket, tls: TLSSession?, role: HTTP2Role, options: HTTP2ConnectionOptions,
    owner: any HTTP2ConnectionOwner
  ) throws(TLSError) {
    try self.init(
      link: socket, remoteAddress: socket.remoteAddress, loop: socket.loop, tls: tls, role: role, options: options,
      owner: owner)
    socket.delegate = connection
  }

  init(
    link: any ByteLink, remoteAddress: String, loop: EventLoop, tls: TLSSession?, role: HTTP2Role,
    options: HTTP2ConnectionOptions, owner: any HTTP2ConnectionOwner
  ) throws(TLSError) {
    self.loop = loop
    self.remoteAddress = remoteAddress
    self.options = options
    self.owner = owner
    lastReceived = loop.now
    let buffers = LoopBuffers.current(loop)
    connection = try TLSConnection(link: link, tls: tls, buffers: buffers, delegate: self)
    session = HTTP2Session(
      role: role, limits: options.limits, delegate: self, smallMessages: buffers.smallMessages,
      staging: tls == nil ? nil : buffers.staging)
  }

  /// True if the peer has closed the connection without a word.
  var wasProbe: Bool { connection.wasProbe }

  /// Receives the socket's events, for links that are not sockets.
  var socketDelegate: any TCPSocketDelegate { connection }

  /// Starts the connection. The owner's `connectionReady` or `connectionClosed` is called later.
  ///
  /// The timers hold strong references until the connection ends, because weak references would make reference counting
  /// slower.
  func start() {
    handshakeTimer = loop.schedule(after: options.handshakeTimeout) { [self] in
      close("the handshake was not done within \(options.handshakeTimeout.inWords)")
    }
    connection.start()
  }

  /// Closes the connection once its open streams have ended. A server notifies the peer first.
  func drain() {
    guard !isDraining else { return }
    isDraining = true
    guard session.role == .server, isReady else { return session.refuseNewStreams() }
    session.announceShutdown()
    session.ping(Self.drainPing)
    drainTimer = loop.schedule(after: Self.drainNotice) { [self] in session.refuseNewStreams() }
  }

  /// Closes the connection and its streams immediately.
  func close(_ reason: String) {
    connection.close(reason)
  }

  /// Reads nothing more until `resumeReading`. Returns false if it is paused already, or may not be now.
  func pauseReading(isUrgent: Bool = false) -> Bool {
    guard isReady, !isDraining, !isPaused, loop.now >= respite.until || isUrgent && !respite.isFirm else {
      return false
    }
    isPaused = true
    // The answer to a ping would not be read.
    pingTimer.take()?.cancel()
    connection.stopReading()
    return true
  }

  /// Ends a pause that has lasted for `pause`.
  func resumeReading(after pause: Duration, with respite: Respite) {
    (isPaused, self.respite) = (false, respite)
    session.readingResumed(after: pause)
    connection.startReading()
  }

  /// Shows the peer that this side is alive.
  func ping() { session.ping(Self.keepalivePing) }

  private func watchIdleness() {
    keepaliveTimer = loop.schedule(every: options.keepalive.idle) { [self] in
      for stream in session.openStreamObjects { stream.resetIfStuckOnRemovedFile() }
      // Half the interval is enough. Otherwise, data that arrived just after the last check would delay the ping by a
      // whole interval.
      guard pingTimer == nil, !isPaused, loop.now - lastReceived >= options.keepalive.idle / 2 else { return }
      let sent = loop.now
      ping()
      pingTimer = loop.schedule(after: options.keepalive.timeout) { [self] in pingTimedOut(sent) }
    }
  }

  private func pingTimedOut(_ sent: Instant) {
    pingTimer = nil
    if lastReceived <= sent { close("no answer to a ping within \(options.keepalive.timeout.inWords)") }
  }

  private func watchProgress() {
    progressTimer = loop.schedule(every: Self.progressInterval) { [self] in
      guard session.flow.hasWaitingStreams else {
        progressTimer.take()?.cancel()
        return
      }
      if session.flow.checkProgress(isReading: !isPaused) { session.ping(Self.progressPing) }
      // If that has ended the turns, the windows are widened with the next output.
      session.needsFlush()
    }
  }

  private func cancelTimers() {
    for timer in [handshakeTimer, keepaliveTimer, pingTimer, drainTimer, progressTimer] { timer?.cancel() }
  }
}

extension HTTP2Connection: TLSConnectionDelegate {
  func connectionSecured() {
    guard let tls = connection.tls else { return }
    peer = tls.peerIdentity
    if session.role == .client, !tls.speaksHTTP2 { close("the server does not speak HTTP/2 (ALPN \"h2\")") }
  }

  var readBytesMax: Int { session.flow.needsTurn ? Self.readBytesWithoutTurn : .max }

  var placeForPlaintext: UnsafeMutableRawBufferPointer? { session.placeForData }

  func plaintextReceived(_ bytes: UnsafeRawBufferPointer) -> Bool {
    lastReceived = loop.now
    // On a slow link, the peer's ping waits behind its messages, and nothing is answered before one is complete.
    if lastReceived - lastSent >= Self.silenceMax, session.awaitsData {
      lastSent = lastReceived
      ping()
    }
    guard session.receive(bytes, at: lastReceived) else { return false }
    if session.flow.isPeerClient, session.bytesOfLargeMessage > 0 { owner?.largeRequestIsArriving(on: self) }
    if progressTimer == nil, session.flow.hasWaitingStreams { watchProgress() }
    return true
  }

  func fillPlaintext(_ buffer: UnsafeMutableRawBufferPointer) -> Int {
    let count = session.fill(buffer)
    if count > 0 { lastSent = loop.now }
    return count
  }

  var isFinished: Bool { session.isFinished }

  func trim() { session.trim() }

  func connectionClosed(_ reason: String) {
    cancelTimers()
    let words = session.failure.map { "HTTP/2: \($0)" } ?? reason
    session.close(words)
    let owner = self.owner
    self.owner = nil
    owner?.connectionClosed(self, reason: words, wasReady: isReady)
    isReady = false
  }
}

extension HTTP2Connection: HTTP2SessionDelegate {
  func sessionNeedsFlush() { connection?.setNeedsFlush() }

  func requestReceived(_ stream: HTTP2Stream, headers: HeaderBlock) {
    if let owner { owner.requestReceived(stream, headers: headers, on: self) } else { stream.reset(.refusedStream) }
  }

  func streamEnded() { owner?.streamEnded(self) }

  func settingsReceived() {
    guard !isReady else {
      owner?.settingsChanged(self)
      return
    }
    isReady = true
    handshakeTimer?.cancel()
    handshakeTimer = nil
    watchIdleness()
    owner?.connectionReady(self)
  }

  func pingAnswered(_ opaque: UInt64) {
    if opaque == Self.drainPing, isDraining { session.refuseNewStreams() }
    if opaque == Self.progressPing { session.flow.pingAnswered() }
    if opaque == Self.keepalivePing {
      pingTimer?.cancel()
      pingTimer = nil
    }
  }

  func goAwayReceived(lastStreamID: Int32, debugText: String) {
    owner?.goAwayReceived(self, debugText: debugText)
  }
}
