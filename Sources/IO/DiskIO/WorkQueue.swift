internal import CShims
internal import Glibc
internal import Runtime

/// A queue between threads. Consumers sleep while it is empty.
final class WorkQueue<Item: Sendable>: @unchecked Sendable {
  /// A consumer that has waited this long gives up the memory that is cached for it.
  private static var restSeconds: Int { 3 }

  // The mutex guards `items` and `isClosed`; it must not move.
  private let mutex = UnsafeMutablePointer<pthread_mutex_t>.allocate(capacity: 1)
  private let condition = UnsafeMutablePointer<pthread_cond_t>.allocate(capacity: 1)
  private var items: [Item] = []
  private var isClosed = false

  init() {
    pthread_mutex_init(mutex, nil)
    pthread_cond_init(condition, nil)
  }

  deinit {
    pthread_cond_destroy(condition)
    pthread_mutex_destroy(mutex)
    condition.deallocate()
    mutex.deallocate()
  }

  /// Appends items. Returns false if the queue is closed.
  @discardableResult
  func append(_ more: [Item]) -> Bool { add { $0.append(contentsOf: more) } }

  /// Appends one item, unless the queue is closed.
  func append(_ item: Item) { _ = add { $0.append(item) } }

  private func add(_ add: (inout [Item]) -> Void) -> Bool {
    pthread_mutex_lock(mutex)
    let isTaken = !isClosed
    if isTaken { add(&items) }
    pthread_mutex_unlock(mutex)
    // Signal after unlocking, or the woken thread would block on the mutex.
    if isTaken { pthread_cond_signal(condition) }
    return isTaken
  }

  /// True if a consumer would have to wait.
  var isEmpty: Bool {
    pthread_mutex_lock(mutex)
    defer { pthread_mutex_unlock(mutex) }
    return items.isEmpty
  }

  /// Waits for items and takes all of them. Returns nil when the queue is closed and empty.
  func takeAll() -> [Item]? {
    var taken: [Item] = []
    return takeAll(into: &taken) ? taken : nil
  }

  /// Like `takeAll`, but swaps with an empty list, whose memory the queue reuses.
  func takeAll(into list: inout [Item]) -> Bool { take { swap(&list, &$0) } != nil }

  /// Like `takeAll`, but takes only the oldest item. For queues with several consumers.
  func takeFirst() -> Item? { take { $0.removeFirst() } }

  private func take<Taken>(_ take: (inout [Item]) -> Taken) -> Taken? {
    pthread_mutex_lock(mutex)
    defer { pthread_mutex_unlock(mutex) }
    while items.isEmpty {
      if isClosed { return nil }
      waitForSignal()
    }
    return take(&items)
  }

  /// Call it with the mutex locked. May return without a signal.
  private func waitForSignal() {
    var rest = timespec(tv_sec: time(nil) + Self.restSeconds, tv_nsec: 0)
    guard pthread_cond_timedwait(condition, mutex, &rest) == ETIMEDOUT else { return }
    pthread_mutex_unlock(mutex)
    flushThreadCache()
    pthread_mutex_lock(mutex)
    if items.isEmpty, !isClosed { pthread_cond_wait(condition, mutex) }
  }

  /// Closes the queue. Consumers end after taking the remaining items.
  func close() {
    pthread_mutex_lock(mutex)
    isClosed = true
    pthread_cond_broadcast(condition)
    pthread_mutex_unlock(mutex)
  }
}

/// A named thread that runs one closure.
final class NamedThread: @unchecked Sendable {
  private var thread = pthread_t()
  private var isJoined = false

  init(_ name: String, _ body: @escaping @Sendable () -> Void) {
    let start = Unmanaged.passRetained(ThreadStart(name: name, body: body))
    let result = pthread_create(
      &thread, nil,
      { pointer in
        let start = Unmanaged<ThreadStart>.fromOpaque(pointer!).takeRetainedValue()
        newswire_name_thread(start.name)
        start.body()
        return nil
      }, start.toOpaque())
    requireThread(name, result)
  }

  /// Waits for the thread to end.
  func join() {
    guard !isJoined else { return }
    isJoined = true
    pthread_join(thread, nil)
  }
}

private final class ThreadStart: Sendable {
  let name: String
  let body: @Sendable () -> Void
  init(name: String, body: @escaping @Sendable () -> Void) {
    self.name = name
    self.body = body
  }
}
