internal import Glibc

/// A mutex for state that many threads use all the time. Takes two allocations, so `Mutex` is better for all else.
///
/// On Linux, `Mutex` inherits priorities, for which the kernel hands it to a sleeping waiter. Once threads queue up, each
/// use then costs a context switch, and the queue never ends. This one goes to whichever thread is running.
public final class ContendedMutex<State: ~Copyable>: @unchecked Sendable {
  private let mutex = UnsafeMutablePointer<pthread_mutex_t>.allocate(capacity: 1)
  @usableFromInline var state: State

  /// Guards `state`, which nothing else may refer to.
  public init(_ state: consuming sending State) {
    self.state = state
    pthread_mutex_init(mutex, nil)
  }

  deinit {
    pthread_mutex_destroy(mutex)
    mutex.deallocate()
  }

  /// Calls `body` with the state, while no other thread has it. It must not take this mutex again.
  @inlinable
  public func withLock<Outcome, Failure>(_ body: (inout State) throws(Failure) -> Outcome) throws(Failure) -> Outcome {
    lock()
    defer { unlock() }
    return try body(&state)
  }

  @usableFromInline func lock() { pthread_mutex_lock(mutex) }
  @usableFromInline func unlock() { pthread_mutex_unlock(mutex) }
}
