/// Callbacks that wait for the same event. Each is called once, in the order in which they were added.
final class Waiters {
  /// Identifies a callback.
  struct Ticket {
    fileprivate let waiters: Waiters
    fileprivate let number: Int

    /// Removes the callback, unless it is already due.
    func cancel() { waiters.waiting.removeAll { $0.number == number } }
  }

  private struct Waiter {
    let number: Int
    let body: () -> Void
  }

  private var waiting: [Waiter] = []
  /// An empty list for those that begin to wait while the others are called.
  private var spare: [Waiter] = []
  private var lastNumber = 0

  var isEmpty: Bool { waiting.isEmpty }

  func add(_ body: @escaping () -> Void) -> Ticket {
    lastNumber += 1
    waiting.append(Waiter(number: lastNumber, body: body))
    return Ticket(waiters: self, number: lastNumber)
  }

  func callAll() {
    guard !waiting.isEmpty else { return }
    var due: [Waiter] = []
    swap(&due, &spare)
    swap(&due, &waiting)
    for waiter in due { waiter.body() }
    due.removeAll(keepingCapacity: true)
    swap(&due, &spare)
  }
}
