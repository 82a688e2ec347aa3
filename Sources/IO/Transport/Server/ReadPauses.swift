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
    /// True once it has only had to wait for its turn.
    var hasHelped = false
  }

  /// A pause also delays the connection's other calls and its pings.
  private static let pauseMax = Duration.seconds(1)
  /// After a pause that has not helped, there is none for this long.
  private static let restAfterFailure = Duration.seconds(5)
  private static let checkInterval = Duration.milliseconds(2)

  private let loop: EventLoop
  /// Oldest first.
  private var pauses: [Pause] = []
  private var timer: LoopTimer?

  init(_ loop: EventLoop) { self.loop = loop }

  /// Stops reading from `connection` for as long as that `isNeeded`.
  func pause(_ connection: HTTP2Connection, while isNeeded: @escaping () -> Bool) {
    guard connection.pauseReading() else { return }
    pauses.append(Pause(connection: connection, since: loop.now, isNeeded: isNeeded))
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
      let mustEnd = now - pause.since >= Self.pauseMax || pause.connection.isDraining
      guard mustEnd || !isNeeded && turnsCount > 0 else { return pause }
      turnsCount -= 1
      pause.connection.resumeReading(forAtLeast: pause.hasHelped ? .zero : Self.restAfterFailure)
      return nil
    }
    if pauses.isEmpty { timer.take()?.cancel() }
  }
}
