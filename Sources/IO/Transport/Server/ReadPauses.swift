import Model
import Runtime

/// Slows down clients that send faster than their requests can be done, by not reading from their connections. Belongs
/// to a loop.
///
/// HTTP/2's flow control cannot do that: its windows are promised in advance, to any number of streams.
final class ReadPauses {
  private struct Pause {
    let connection: HTTP2Connection
    let since: Instant
    /// It is needed while any of these is true.
    var reasons: [() -> Bool]
    var pingedAt: Instant
    /// True once it has only had to wait for others to be resumed.
    var hasHelped = false
  }

  /// The peer's own pings are not read meanwhile. It is sent some, so that it does not take the connection for dead.
  private static let pingInterval = Duration.seconds(1)
  /// The `Respite` after a pause that has not helped.
  private static let respiteLength = Duration.seconds(5)
  private static let checkInterval = Duration.milliseconds(2)

  private let loop: EventLoop
  private let pauseMax: Duration
  private let isMemoryShort: () -> Bool
  /// In the order in which they are resumed.
  private var pauses: [Pause] = []
  private var turns = ConnectionTurns()
  /// Nil while large requests may arrive.
  private var reasonAgainstLarge: (() -> Bool)?
  private var timer: LoopTimer?

  /// A pause also delays the connection's other calls, so it lasts for at most `pauseMax`. The default outlasts the
  /// stalls of a busy disk. While memory is short, it may last three times as long, because what the connection has
  /// to send would be refused.
  init(
    _ loop: EventLoop, pauseMax: Duration = .seconds(10),
    isMemoryShort: @escaping () -> Bool = { MemoryPressure.received == .critical }
  ) {
    self.loop = loop
    self.pauseMax = pauseMax
    self.isMemoryShort = isMemoryShort
  }

  /// Stops reading from `connection` for as long as that `isNeeded`.
  func pause(_ connection: HTTP2Connection, while isNeeded: @escaping () -> Bool) {
    if connection.pauseReading(isUrgent: isMemoryShort()) {
      let pause = Pause(connection: connection, since: loop.now, reasons: [isNeeded], pingedAt: loop.now)
      // What has been let in is finished before anything else takes memory.
      pauses.insert(pause, at: connection.session.flow.hasTurn ? 0 : pauses.count)
      startChecking()
    } else if connection.isPaused, let index = pauses.lastIndex(where: { $0.connection === connection }) {
      pauses[index].reasons.append(isNeeded)
    }
  }

  /// Pauses each connection in the middle of its next large request, for as long as that `isNeeded`. Otherwise, a
  /// connection is paused only after a request, and enough connections would fill any queue.
  func pauseLargeRequests(while isNeeded: @escaping () -> Bool) {
    // One is enough. If it ends too early, the next request that gets through brings another.
    guard reasonAgainstLarge == nil else { return }
    reasonAgainstLarge = isNeeded
    startChecking()
  }

  /// Pauses `connection` if large requests have to wait, or if it is not its turn.
  func largeRequestIsArriving(on connection: HTTP2Connection) {
    guard reasonAgainstLarge != nil || connection.session.flow.needsTurn, !connection.isPaused else { return }
    let requestBytes = connection.session.bytesOfLargeMessage
    turns.removeEnded(at: loop.now)
    if reasonAgainstLarge == nil, turns.give(to: connection, requestBytes: requestBytes, at: loop.now) {
      return startChecking()
    }
    pause(connection) { [self] in reasonAgainstLarge != nil }
  }

  private func startChecking() {
    if timer == nil { timer = loop.schedule(every: Self.checkInterval) { [self] in check() } }
  }

  private func check() {
    let now = loop.now
    FreedPages.limit(at: now)
    if reasonAgainstLarge?() == false { reasonAgainstLarge = nil }
    turns.beginRound(at: now)
    // A few at a time, because each has requests waiting in its socket.
    var resumableCount = pauses.count / 32 + 1
    func takeResumable() -> Bool {
      resumableCount -= 1
      return resumableCount >= 0
    }
    func mayResume(_ pause: Pause) -> Bool {
      let requestBytes = pause.connection.session.bytesOfLargeMessage
      return requestBytes > 0 ? turns.give(to: pause.connection, requestBytes: requestBytes, at: now) : takeResumable()
    }
    pauses = pauses.compactMap { pause in
      guard pause.connection.isReady else { return nil }
      var pause = pause
      let isNeeded = pause.reasons.contains { $0() }
      if !isNeeded { pause.hasHelped = true }
      if now - pause.pingedAt >= Self.pingInterval {
        pause.pingedAt = now
        pause.connection.ping()
      }
      let length = now - pause.since
      let mustEnd = length >= pauseMax * 3 || pause.connection.isDraining
      let isOverdue = length >= pauseMax && !isMemoryShort()
      guard mustEnd || !isNeeded && mayResume(pause) || isOverdue && takeResumable() else { return pause }
      let respite = pause.hasHelped ? .none : Respite(until: now + Self.respiteLength, isFirm: mustEnd)
      pause.connection.resumeReading(after: length, with: respite)
      return nil
    }
    if pauses.isEmpty, turns.isEmpty, reasonAgainstLarge == nil { timer.take()?.cancel() }
  }
}
