internal import Glibc
internal import Model
internal import Runtime
internal import Synchronization

/// Lets a command wait for Ctrl-C, SIGTERM or the end of its terminal. A second signal ends the process immediately. Only
/// Ctrl-C has somebody to repeat it, so after the others the process ends by itself within `endMax`.
final class Interruption: Sendable {
  /// The exit status after Ctrl-C, as is usual for shells.
  static let status: Int32 = 130

  /// A second signal within this time is ignored: `timeout` and shells signal both the process and its group.
  static let patience = Duration.milliseconds(300)
  /// How long a command may take to end after SIGTERM or SIGHUP.
  private static let endMax = Duration.seconds(5)

  /// The signals that end a command. Under `nohup`, SIGHUP is not one of them.
  static var signals: [Int32] {
    var action = sigaction()
    sigaction(SIGHUP, nil, &action)
    let handler = unsafeBitCast(action.__sigaction_handler.sa_handler, to: Int.self)
    return [SIGINT, SIGTERM] + (handler == unsafeBitCast(SIG_IGN, to: Int.self) ? [] : [SIGHUP])
  }

  private struct State {
    var isInterrupted = false
    var isSignalled = false
    var bodies: [@Sendable () -> Void] = []
  }

  /// Becomes readable after a signal.
  let descriptor: Int32
  private let writer: Int32
  private let loop: EventLoop
  private let state = Mutex(State())

  /// Starts handling the signals.
  init() throws {
    var ends: [Int32] = [0, 0]
    guard pipe(&ends) == 0 else { throw CommandError.system("cannot create a pipe") }
    descriptor = ends[0]
    writer = ends[1]
    loop = try EventLoop(name: "signals")
    loop.start()
    loop.execute { [self] in
      var first: Instant?
      for number in Self.signals {
        loop.onSignal(number) {
          let now = monotonicNow()
          if let first, now - first >= Self.patience { Self.giveUp("at the second signal") }
          first = first ?? now
          if number != SIGINT {
            let name = number == SIGTERM ? "SIGTERM" : "SIGHUP"
            _ = self.loop.schedule(after: Self.endMax) { Self.giveUp("\(Self.endMax) after \(name)") }
          }
          self.state.withLock { $0.isSignalled = true }
          self.interrupt()
        }
      }
      tell()
    }
    var byte: UInt8 = 0
    while read(descriptor, &byte, 1) < 0, errno == EINTR {}
  }

  private static func giveUp(_ when: String) {
    // A full pipe may be the very reason.
    var errors = pollfd(fd: STDERR_FILENO, events: Int16(POLLOUT), revents: 0)
    if poll(&errors, 1, 0) == 1 { StandardStreams.warn("Ended \(when), although not everything was finished.") }
    _exit(status)
  }

  /// Makes the descriptor readable.
  private func tell() {
    var byte: UInt8 = 0
    _ = write(writer, &byte, 1)
  }

  var isInterrupted: Bool { state.withLock { $0.isInterrupted } }

  /// True after a signal, but not after `interrupt` alone.
  var isSignalled: Bool { state.withLock { $0.isSignalled } }

  /// Calls `body` after a signal, or immediately if there has been one.
  func onInterruption(_ body: @escaping @Sendable () -> Void) {
    let isLate = state.withLock { state in
      if !state.isInterrupted { state.bodies.append(body) }
      return state.isInterrupted
    }
    if isLate { body() }
  }

  /// Has the same effect as a signal.
  func interrupt() {
    let bodies = state.withLock { state -> [@Sendable () -> Void]? in
      guard !state.isInterrupted else { return nil }
      state.isInterrupted = true
      defer { state.bodies = [] }
      return state.bodies
    }
    guard let bodies else { return }
    tell()
    for body in bodies { body() }
  }
}
