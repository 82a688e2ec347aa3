internal import Synchronization

extension Array where Element: Sendable {
  /// Transforms the elements on up to `count` threads called `name`, for work that waits for disks. Blocks until all
  /// are done.
  public func map<T: Sendable>(
    onThreads count: Int, named name: String, _ transform: @escaping @Sendable (Element) -> T
  ) -> [T] {
    let next = Atomic(0)
    let results = Mutex([T?](repeating: nil, count: endIndex))
    let threads = (0..<Swift.min(count, endIndex)).map { number in
      NamedThread("\(name)-\(number)") {
        while case let index = next.wrappingAdd(1, ordering: .relaxed).oldValue, index < endIndex {
          let result = transform(self[index])
          results.withLock { $0[index] = result }
        }
      }
    }
    for thread in threads { thread.join() }
    return results.withLock { $0.compactMap { $0 } }
  }
}
