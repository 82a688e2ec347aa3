internal import Model
internal import Runtime

/// Callbacks that wait for the same event. Each is called once, in the order in which they were added.
final class Waiters {
  /// Identifies a callback.
  struct Ticket {
    fileprivate let waiters: Waiters
    fileprivate let number: Int

    /// Removes the callback, unless it is already due.
    func cancel() { waiters.cancel(number) }
  }

  private struct Waiter {
    let number: Int
    /// Nil once it is cancelled.
    var body: (() -> Void)?
  }

  /// Ordered by number.
  private var waiting: [Waiter] = []
  private var cancelledCount = 0
  /// An empty list for callbacks added while the others are being called.
  private var spare: [Waiter] = []
  private var lastNumber = 0
  private var pace = WakeThrottle()
  private var isCallComing = false

  var isEmpty: Bool { waiting.isEmpty }

  func add(_ body: @escaping () -> Void) -> Ticket {
    lastNumber += 1
    waiting.append(Waiter(number: lastNumber, body: body))
    return Ticket(waiters: self, number: lastNumber)
  }

  /// Calls a few waiters immediately. Many are throttled (`WakeThrottle`), and follow this tick's output, such as the
  /// writer's acknowledgement.
  func callThrottled(on loop: EventLoop) {
    guard !isCallComing else { return }
    guard let delay = pace.delay(waking: waiting.count - cancelledCount, at: loop.now) else { return callAll() }
    isCallComing = true
    loop.schedule(after: delay) { [self] in
      isCallComing = false
      callAll()
    }
  }

  func callAll() {
    guard !waiting.isEmpty else { return }
    var due: [Waiter] = []
    swap(&due, &spare)
    swap(&due, &waiting)
    cancelledCount = 0
    for waiter in due { waiter.body?() }
    due.removeAll(keepingCapacity: true)
    swap(&due, &spare)
  }

  /// Leaves a gap, and closes the gaps together: thousands may stop waiting at once.
  private func cancel(_ number: Int) {
    let index = waiting.partitioningIndex { $0.number >= number }
    guard index < waiting.count, waiting[index].number == number, waiting[index].body.take() != nil else { return }
    cancelledCount += 1
    guard cancelledCount * 2 > waiting.count else { return }
    waiting.removeAll { $0.body == nil }
    cancelledCount = 0
  }
}
