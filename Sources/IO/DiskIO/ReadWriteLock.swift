internal import Glibc
internal import Synchronization

/// A lock that many threads can share, or one can hold alone.
final class ReadWriteLock: @unchecked Sendable {
  private let lock = UnsafeMutablePointer<pthread_rwlock_t>.allocate(capacity: 1)
  /// Held while waiting for the lock. Otherwise threads that share it in turns could keep another waiting for ever.
  private let turnstile = Mutex<Void>(())

  init() { pthread_rwlock_init(lock, nil) }

  deinit {
    pthread_rwlock_destroy(lock)
    lock.deallocate()
  }

  func withLock<Outcome>(isExclusive: Bool, _ body: () -> Outcome) -> Outcome {
    _ = turnstile.withLock { _ in isExclusive ? pthread_rwlock_wrlock(lock) : pthread_rwlock_rdlock(lock) }
    defer { pthread_rwlock_unlock(lock) }
    return body()
  }
}
