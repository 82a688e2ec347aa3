internal import Synchronization

/// Shows whether the writing threads of a disk folder make progress. A disk that hangs reports no error.
final class WriterProgress: Sendable {
  /// For each thread that is at work, how many looks have found it at the same group of writes.
  private let looks = Mutex<[ObjectIdentifier: Int]>([:])

  func began(_ thread: ObjectIdentifier) { looks.withLock { $0[thread] = 0 } }

  func ended(_ thread: ObjectIdentifier) { looks.withLock { $0[thread] = nil } }

  /// The number of looks in a row, including this one, during which some thread has not finished anything.
  func look() -> Int {
    looks.withLock { looks in
      looks = looks.mapValues { $0 + 1 }
      return looks.values.max() ?? 0
    }
  }
}
