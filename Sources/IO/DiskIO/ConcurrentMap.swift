internal import Synchronization

extension Array where Element: Sendable {
  /// Transforms the elements on up to `threadsCount` threads, for work that waits for disks. Blocks until all are done.
  public func concurrentMap<T: Sendable>(threadsCount: Int, _ transform: @escaping @Sendable (Element) -> T) -> [T] {
    concurrentMap(threadsCount: threadsCount, scratch: {}) { element, _ in transform(element) }
  }

  /// The same, with a `scratch` for each thread.
  func concurrentMap<Scratch, T: Sendable>(
    threadsCount: Int, scratch: @escaping @Sendable () -> Scratch,
    _ transform: @escaping @Sendable (Element, Scratch) -> T
  ) -> [T] {
    let next = Atomic(0)
    let results = Mutex([T?](repeating: nil, count: count))
    let threads = (0..<Swift.min(threadsCount, count)).map { number in
      NamedThread("open-\(number)") {
        let scratch = scratch()
        while case let index = next.wrappingAdd(1, ordering: .relaxed).oldValue, index < count {
          let result = transform(self[index], scratch)
          results.withLock { $0[index] = result }
        }
      }
    }
    for thread in threads { thread.join() }
    return results.withLock { $0.compactMap { $0 } }
  }
}
