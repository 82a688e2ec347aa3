extension String {
  /// Compares by UTF-8, not by Unicode's equivalence: negative if this text comes first, 0 if the bytes are the same.
  public func compareBytes(with other: String) -> Int {
    var (first, second) = (self, other)
    // Many times as fast as going through the `utf8` views.
    return first.withUTF8 { first in
      second.withUTF8 { second in
        for index in 0..<Swift.min(first.count, second.count) where first[index] != second[index] {
          return Int(first[index]) - Int(second[index])
        }
        return first.count - second.count
      }
    }
  }
}
