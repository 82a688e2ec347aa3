extension Array where Element: Sendable {
  /// Transforms the elements in tasks that begin in order, at most `count` at a time.
  public func map<T: Sendable>(
    inTasks count: Int, _ transform: @escaping @Sendable (Element) async -> T
  ) async -> [T] {
    await withTaskGroup(of: (Int, T).self) { group in
      var results = [T?](repeating: nil, count: endIndex)
      for (index, element) in enumerated() {
        if index >= count, let (done, result) = await group.next() { results[done] = result }
        group.addTask { (index, await transform(element)) }
      }
      for await (done, result) in group { results[done] = result }
      return results.compactMap { $0 }
    }
  }
}
