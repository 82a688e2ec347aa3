import Model
import Runtime

/// The part of a channel that runs on its loop. Executes `ChannelStateMachine`'s decisions and assigns calls to
/// connections.
final class ChannelCore {
  let loop: EventLoop
  let options: ChannelOptions
  /// Creates the headers of requests.
  var headers: CallHeaders
  /// Caches the headers and trailers of responses.
  var latestAnswer = LatestAnswer()
  private var deadlines = ClientDeadlines()

  private let addresses: [(host: String, port: Int)]
  private let tls: TLSContext?
  private var machine: ChannelStateMachine
  private var random = SystemRandom()

  private var attempt: ConnectAttempt?
  private var attemptTimer: LoopTimer?
  /// The connection whose handshake is in progress.
  private var opening: HTTP2Connection?
  private var openingName = ""
  /// The connection that accepts new calls.
  private var current: HTTP2Connection?
  private var currentName = ""
  /// Connections that only finish their existing calls.
  private var draining: [HTTP2Connection] = []
  private var pauseTimer: LoopTimer?
  private var deadlineTimer: (at: Instant, timer: LoopTimer)?

  private var waiting = WaitingCalls()
  private var isPumpScheduled = false

  /// May be called on any thread. Nothing happens before the first call.
  init(addresses: [(host: String, port: Int)], tls: TLSContext?, loop: EventLoop, options: ChannelOptions) {
    self.addresses = addresses
    self.tls = tls
    self.loop = loop
    self.options = options
    machine = ChannelStateMachine(addressCount: addresses.count, backoff: options.backoff)
    headers = CallHeaders(
      authority: options.serverNameOverride ?? Self.text(addresses[0]), scheme: tls == nil ? "http" : "https",
      userAgent: options.userAgent)
  }

  /// The channel's public state.
  var state: ChannelState {
    switch machine.state {
    case .idle: .idle
    case .connecting: .connecting
    case .ready: .ready
    case .backingOff(let history): .failing(history.reason)
    case .closed: .closed
    }
  }

  /// Explains why a waiting call has no connection.
  var connectionReport: String {
    switch machine.state {
    case .backingOff(let history), .connecting(let history):
      history.reason.isEmpty ? "still connecting" : "no connection, because: \(history.reason)"
    case .ready: "the server allows no more calls at once"
    case .idle, .closed: "no connection"
    }
  }

  // MARK: Calls

  /// Starts a new call.
  func start(_ call: ClientCall) {
    let (decision, action) = machine.callMade(waitForReady: call.options.waitForReady)
    switch decision {
    case .start:
      let opening = waiting.count > 0 ? .full : open(call)
      if opening != .done { enqueue(call) }
      if opening == .exhausted { retire("\(currentName): the connection takes no more calls") }
    case .wait: enqueue(call)
    case .fail(let reason): endSoon(call, Status(.unavailable, reason))
    case .refuse: endSoon(call, Status(.unavailable, "the channel is closed"))
    }
    perform(action)
  }

  /// Retries a call that the server has not processed.
  func startAgain(_ call: ClientCall) {
    waiting.append(call)
    let (decision, action) = machine.callMade(waitForReady: call.options.waitForReady)
    switch decision {
    case .start: schedulePump()
    case .wait: break
    case .fail(let reason): endSoon(call, Status(.unavailable, reason))
    case .refuse: endSoon(call, Status(.unavailable, "the channel is closed"))
    }
    perform(action)
  }

  /// Notifies the call when its deadline passes, unless it has ended by then.
  func watch(_ call: ClientCall, until deadline: Instant) {
    guard deadlines.append(call, deadline) else {
      // Another call has a later deadline, so this one needs its own timer.
      call.timer = loop.schedule(after: max(deadline - loop.now, .zero)) { [weak call] in call?.deadlinePassed() }
      return
    }
    scheduleDeadlines()
  }

  /// A timer outlives the call that it was set for, so it can be too late for a newer one.
  private func scheduleDeadlines() {
    guard let next = deadlines.next, next < deadlineTimer?.at ?? Instant(.max) else { return }
    deadlineTimer?.timer.cancel()
    let timer = loop.schedule(after: max(next - loop.now, .zero)) { [weak self] in
      guard let self else { return }
      deadlineTimer = nil
      while let call = deadlines.popPassed(at: loop.now) { call.deadlinePassed() }
      scheduleDeadlines()
    }
    deadlineTimer = (next, timer)
  }

  /// Removes a call that has ended.
  func ended(_ call: ClientCall) {
    deadlines.remove(call)
    if call.isWaiting { waiting.remove(call) }
  }

  private func enqueue(_ call: ClientCall) {
    guard waiting.count < options.waitingCallsMax else {
      return endSoon(
        call, Status(.resourceExhausted, "\(waiting.count) calls are already waiting: \(connectionReport)"))
    }
    waiting.append(call)
  }

  /// Ends a call asynchronously, after the function that started it has returned.
  private func endSoon(_ call: ClientCall, _ status: Status) {
    let call = LoopBound(call, on: loop)
    loop.execute { call.value.end(status) }
  }

  /// The result of opening a stream for a call.
  private enum Opening {
    case done
    /// The server's limit on concurrent streams has been reached.
    case full
    /// The connection has run out of stream IDs or is about to close. The next connection must take the call.
    case exhausted
  }

  private func open(_ call: ClientCall) -> Opening {
    guard let session = current?.session, session.openStreams < session.remoteStreamsMax else { return .full }
    return call.open(on: session) ? .done : .exhausted
  }

  /// Assigns waiting calls to the connection while it has room.
  private func pump() {
    isPumpScheduled = false
    while current != nil, let call = waiting.first {
      switch open(call) {
      case .done: waiting.remove(call)
      case .full: return
      case .exhausted: retire("\(currentName): the connection takes no more calls")
      }
    }
  }

  /// Schedules `pump`, so that the session has finished with the event that makes room for more streams.
  private func schedulePump() {
    guard waiting.count > 0, !isPumpScheduled else { return }
    isPumpScheduled = true
    let core = LoopBound(self, on: loop)
    loop.execute { core.value.pump() }
  }

  private func failWaiting(_ status: Status, where isDoomed: (ClientCall) -> Bool) {
    for call in waiting.all where isDoomed(call) { endSoon(call, status) }
  }

  // MARK: The connection

  private func perform(_ action: ChannelStateMachine.Action) {
    switch action {
    case .none: break
    case .connect(let address): connect(addresses[address])
    case .startCalls: schedulePump()
    case .backOff(let pause, let reason):
      failWaiting(Status(.unavailable, reason)) { !$0.options.waitForReady }
      pauseTimer = loop.schedule(after: pause) { [weak self] in
        guard let self else { return }
        perform(machine.pauseElapsed(callsWait: waiting.count > 0))
      }
    case .shutDown: shutDown()
    }
  }

  private func connect(_ address: (host: String, port: Int)) {
    attemptTimer = loop.schedule(after: options.connectTimeout) { [weak self] in
      guard let self else { return }
      attemptFailed("\(Self.text(address)): no connection within \(options.connectTimeout.inWords)")
    }
    var isDone = false
    let attempt = loop.connect(to: address.host, port: address.port, timeout: options.connectTimeout) {
      [weak self] result in
      isDone = true
      guard let self else {
        if case .success(let socket) = result { socket.close() }
        return
      }
      self.attempt = nil
      switch result {
      case .success(let socket): handshake(socket, address)
      case .failure(let error): attemptFailed("\(error)")
      }
    }
    if !isDone { self.attempt = attempt }
  }

  private func handshake(_ socket: TCPSocket, _ address: (host: String, port: Int)) {
    tls?.reloadIfExpiring()
    do {
      let session = try tls?.makeSession(serverName: options.serverNameOverride ?? address.host)
      let connection = try HTTP2Connection(
        socket: socket, tls: session, role: .client, options: options.connection, owner: self)
      opening = connection
      openingName = Self.text(address)
      connection.start()
    } catch {
      socket.close()
      attemptFailed("\(Self.text(address)): \(error)")
    }
  }

  /// Lets the connection finish its existing calls, and accepts no new ones on it.
  private func retire(_ reason: String) {
    guard let connection = current else { return }
    current = nil
    draining.append(connection)
    connection.drain()
    connectionEnded(reason)
  }

  private func connectionEnded(_ reason: String) {
    perform(
      machine.connectionEnded(reason, callsWait: waiting.count > 0, at: loop.now, using: &random))
  }

  private func attemptFailed(_ reason: String) {
    stopAttempt()
    perform(machine.attemptFailed(reason, using: &random))
  }

  private func stopAttempt() {
    attempt?.cancel()
    attempt = nil
    attemptTimer?.cancel()
    attemptTimer = nil
    let connection = opening
    opening = nil
    connection?.close("the attempt was given up")
  }

  // MARK: The end

  /// Rejects new calls. Calls in progress may continue for the grace period.
  func close() { perform(machine.closeRequested()) }

  private func shutDown() {
    pauseTimer?.cancel()
    stopAttempt()
    failWaiting(Status(.unavailable, "the channel was closed")) { _ in true }
    if let connection = current { draining.append(connection) }
    current = nil
    for connection in draining { connection.drain() }
    guard !draining.isEmpty else { return }
    loop.schedule(after: options.closeGrace) { [self] in
      for connection in draining { connection.close("the channel was closed") }
    }
  }

  private static func text(_ address: (host: String, port: Int)) -> String { HostPort.join(address.host, address.port) }
}

// MARK: - Connection events

extension ChannelCore: HTTP2ConnectionOwner {
  func connectionReady(_ connection: HTTP2Connection) {
    guard opening === connection else { return }
    opening = nil
    stopAttempt()
    current = connection
    currentName = openingName
    perform(machine.connected(at: loop.now))
  }

  func connectionClosed(_ connection: HTTP2Connection, reason: String, wasReady: Bool) {
    draining.removeAll { $0 === connection }
    if opening === connection {
      opening = nil
      attemptFailed("\(openingName): \(reason)")
    } else if current === connection {
      current = nil
      connectionEnded("\(currentName): \(reason)")
    }
  }

  func goAwayReceived(_ connection: HTTP2Connection, debugText: String) {
    guard current === connection else { return }
    let words = debugText.isEmpty ? "" : " (\(debugText))"
    retire("\(currentName): the server is going away\(words)")
  }

  func streamEnded(_ connection: HTTP2Connection) { schedulePump() }

  func settingsChanged(_ connection: HTTP2Connection) { schedulePump() }

  func requestReceived(_ stream: HTTP2Stream, headers: HeaderBlock, on connection: HTTP2Connection) {
    stream.reset(.refusedStream)
  }
}

extension ChannelOptions {
  /// The options for a connection.
  fileprivate var connection: HTTP2ConnectionOptions {
    var connection = HTTP2ConnectionOptions()
    connection.limits.streamWindowBytes = streamWindowBytes
    connection.limits.connectionWindowBytes = connectionWindowBytes
    connection.limits.messageBytesMax = messageBytesMax
    connection.limits.usesMemoryBudget = usesMemoryBudget
    connection.limits.writableMarkBytes = writableMarkBytes
    connection.handshakeTimeout = connectTimeout
    connection.keepalive.idle = keepaliveInterval
    connection.keepalive.timeout = keepaliveTimeout
    return connection
  }
}
