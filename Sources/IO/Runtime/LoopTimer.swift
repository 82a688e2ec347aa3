internal import CUV
internal import Model

/// A timer. Belongs to its loop's thread.
public final class LoopTimer {
  private var handle: UnsafeMutablePointer<uv_timer_t>?
  private unowned let loop: EventLoop
  private var body: (() -> Void)?
  /// The earliest time at which it may fire; nil without a delay.
  private var due: Instant?

  fileprivate init(loop: EventLoop, body: @escaping () -> Void) {
    self.loop = loop
    self.body = body
  }

  fileprivate func start(after delay: Duration, repeating: Duration?) {
    guard !loop.isEnding else { return }
    let handle = loop.timers.take(loop.uv)
    self.handle = handle
    // A running timer retains itself until it is cancelled or fires for the last time.
    handle.pointee.data = Unmanaged.passRetained(self).toOpaque()
    if delay > .zero { due = monotonicNow() + delay }
    let milliseconds = delay > .zero ? roundedUp(delay) + clockLag() : 0
    let interval = repeating.map { max(1, roundedUp($0)) } ?? 0
    must(uv_timer_start(handle, fired, milliseconds, interval), "uv_timer_start")
  }

  /// The lag of libuv's clock, from which timers count, in milliseconds. It must not advance while timers fire: libuv
  /// fires them until none is due, so timers restarted from their callbacks could hold the loop forever.
  private func clockLag() -> UInt64 {
    guard loop.timers.isFiring else {
      uv_update_time(loop.uv)
      return 0
    }
    let now = uv_hrtime() / 1_000_000
    return now - min(now, uv_now(loop.uv))
  }

  /// Cancels the timer. Has no effect if it has fired or was cancelled.
  public func cancel() {
    body = nil
    guard let handle else { return }
    self.handle = nil
    uv_timer_stop(handle)
    let me = Unmanaged<LoopTimer>.fromOpaque(handle.pointee.data)
    handle.pointee.data = nil
    loop.timers.give(handle)
    me.release()
  }

  /// Detaches from the handle, which the ending loop frees.
  fileprivate func detach() {
    handle = nil
    body = nil
  }

  fileprivate func fire() {
    guard let handle, let body else { return }
    let interval = uv_timer_get_repeat(handle)
    // libuv counts from the start of a millisecond, so it is early if something else has woken the loop. Adding one to
    // every delay instead would make all timers of a sleeping loop late.
    if let due, loop.now < due { return must(uv_timer_start(handle, fired, 1, interval), "uv_timer_start") }
    if interval == 0 { cancel() }
    loop.timers.isFiring = true
    body()
    loop.timers.isFiring = false
  }
}

private func roundedUp(_ duration: Duration) -> UInt64 {
  let nanoseconds = max(0, duration.nanoseconds)
  return UInt64(nanoseconds) / 1_000_000 + (nanoseconds % 1_000_000 == 0 ? 0 : 1)
}

private let fired: uv_timer_cb = { handle in
  guard let data = handle!.pointee.data else { return }
  Unmanaged<LoopTimer>.fromOpaque(data).takeUnretainedValue().fire()
}

/// Idle timer handles, kept for reuse.
struct TimerPool {
  /// Few, because they stay for good, and keep whole pages from being given back.
  private static let keep = 64
  /// True while a timer's body runs.
  var isFiring = false
  private var idle: [UnsafeMutablePointer<uv_timer_t>] = []

  mutating func take(_ uv: UnsafeMutablePointer<uv_loop_t>) -> UnsafeMutablePointer<uv_timer_t> {
    if let handle = idle.popLast() { return handle }
    let handle = UnsafeMutablePointer<uv_timer_t>.allocate(capacity: 1)
    must(uv_timer_init(uv, handle), "uv_timer_init")
    handle.pointee.data = nil
    return handle
  }

  mutating func give(_ handle: UnsafeMutablePointer<uv_timer_t>) {
    if uv_is_closing(asHandle(handle)) != 0 { return }
    if idle.count < Self.keep {
      idle.append(handle)
    } else {
      uv_close(asHandle(handle), freeTimer)
    }
  }
}

private let freeTimer: uv_close_cb = { handle in
  if let data = handle!.pointee.data { Unmanaged<LoopTimer>.fromOpaque(data).takeRetainedValue().detach() }
  UnsafeMutableRawPointer(handle!).assumingMemoryBound(to: uv_timer_t.self).deallocate()
}

@inline(__always)
func asHandle(_ pointer: UnsafeMutableRawPointer) -> UnsafeMutablePointer<uv_handle_t> {
  pointer.assumingMemoryBound(to: uv_handle_t.self)
}

/// Closes a handle that is still open when its loop ends, using the callback that frees it.
func closeOwned(_ handle: UnsafeMutablePointer<uv_handle_t>) {
  switch handle.pointee.type {
  case UV_TIMER: uv_close(handle, freeTimer)
  case UV_TCP, UV_POLL: closeSocketAtEnd(handle)
  case UV_SIGNAL: uv_close(handle, freeSignal)
  case UV_PROCESS: uv_close(handle, freeProcess)
  default: uv_close(handle, nil)
  }
}

extension EventLoop {
  /// Calls `body` on this loop after `delay`, never early. Timers that are due within a millisecond of each other fire in
  /// any order.
  @discardableResult
  public func schedule(after delay: Duration, _ body: @escaping () -> Void) -> LoopTimer {
    precondition(isCurrent, "not on loop \(name)")
    let timer = LoopTimer(loop: self, body: body)
    timer.start(after: delay, repeating: nil)
    return timer
  }

  /// Calls `body` on this loop every `interval`, starting after the first one, until the timer is cancelled.
  public func schedule(every interval: Duration, _ body: @escaping () -> Void) -> LoopTimer {
    precondition(isCurrent, "not on loop \(name)")
    let timer = LoopTimer(loop: self, body: body)
    timer.start(after: interval, repeating: interval)
    return timer
  }
}
