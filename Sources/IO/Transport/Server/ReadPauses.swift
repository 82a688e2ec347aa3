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
    let isNeeded: () -> Bool
    var pingedAt: Instant
    /// True once it has only had to wait for its turn.
    var hasHelped = false
  }

  /// The peer's own pings are not read meanwhile. It is sent some, so that it does not take the connection for dead.
  private static let pingInterval = Duration.seconds(1)
  /// After a pause that has not helped, there is none for this long.
  private static let restAfterFailure = Duration.seconds(5)
  private static let checkInterval = Duration.milliseconds(2)

  private let loop: EventLoop
  private let pauseMax: Duration
  /// Oldest first.
  private var pauses: [Pause] = []
  private var timer: LoopTimer?

  /// A pause also delays the connection's other calls, so it lasts for at most `pauseMax`. The default outlasts the
  /// stalls of a busy disk.
  init(_ loop: EventLoop, pauseMax: Duration = .seconds(10)) {
    self.loop = loop
    self.pauseMax = pauseMax
  }

  /// Stops reading from `connection` for as long as that `isNeeded`.
  func pause(_ connection: HTTP2Connection, while isNeeded: @escaping () -> Bool) {
    guard connection.pauseReading() else { return }
    pauses.append(Pause(connection: connection, since: loop.now, isNeeded: isNeeded, pingedAt: loop.now))
    if timer == nil { timer = loop.schedule(every: Self.checkInterval) { [self] in check() } }
  }

  private func check() {
    let now = loop.now
    // A few at a time, because each has requests waiting in its socket.
    var turnsCount = pauses.count / 32 + 1
    pauses = pauses.compactMap { pause in
      guard pause.connection.isReady else { return nil }
      var pause = pause
      let isNeeded = pause.isNeeded()
      if !isNeeded { pause.hasHelped = true }
      if now - pause.pingedAt >= Self.pingInterval {
        pause.pingedAt = now
        pause.connection.ping()
      }
      let mustEnd = now - pause.since >= pauseMax || pause.connection.isDraining
      guard mustEnd || !isNeeded && turnsCount > 0 else { return pause }
      turnsCount -= 1
      pause.connection.resumeReading(forAtLeast: pause.hasHelped ? .zero : Self.restAfterFailure)
      return nil
    }
    if pauses.isEmpty { timer.take()?.cancel() }
  }
}
