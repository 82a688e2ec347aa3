import Model

// An image is copied for every change, and slow calls keep their versions. So its large collections are made of parts,
// and a copy shares all but those that it changes. With 10,000 topics, flat ones would take 0.7 MB for each version.

/// A key of a `SharedDictionary`.
protocol BucketKey: Hashable, Sendable {
  /// Any number that is equal for equal keys, and evenly spread.
  var spread: Int { get }
}

extension String: BucketKey {
  var spread: Int { Int(murmur2(utf8)) }
}

extension TopicName: BucketKey {
  var spread: Int { description.spread }
}

extension TopicID: BucketKey {
  /// IDs are random already.
  var spread: Int { Int(truncatingIfNeeded: high ^ low) }
}

/// A dictionary in buckets.
struct SharedDictionary<Key: BucketKey, Value: Hashable & Sendable>: Hashable, Sendable {
  private static var bucketCount: Int { 64 }

  private(set) var buckets: [[Key: Value]] = Array(repeating: [:], count: bucketCount)

  subscript(key: Key) -> Value? {
    get { buckets[Self.bucket(of: key)][key] }
    // In place, or each change of a topic would copy all its partitions.
    _modify { yield &buckets[Self.bucket(of: key)][key] }
  }

  private static func bucket(of key: Key) -> Int { key.spread & (bucketCount - 1) }
}

/// An ordered list in runs.
///
/// A place in it is given by a condition that is false for the elements before it, and true for all others.
struct SharedList<Element: Hashable & Sendable>: Sequence, Hashable, Sendable {
  private static var runCountMax: Int { 256 }

  /// None is empty.
  private var runs: [[Element]] = []
  private(set) var count = 0

  func makeIterator() -> FlattenSequence<[[Element]]>.Iterator { runs.joined().makeIterator() }

  /// The elements from a place on.
  func suffix(where isReached: (Element) -> Bool) -> some Sequence<Element> {
    guard let (run, index) = place(isReached) else { return [ArraySlice<Element>]().joined() }
    return ([runs[run][index...]] + runs[(run + 1)...].map { $0[...] }).joined()
  }

  mutating func insert(_ element: Element, where isReached: (Element) -> Bool) {
    if runs.isEmpty { runs = [[element]] } else { insert(element, at: place(isReached)) }
    count += 1
  }

  mutating func append(_ element: Element) { insert(element) { _ in false } }

  /// Removes the element at a place; nil if that is the end.
  @discardableResult
  mutating func remove(where isReached: (Element) -> Bool) -> Element? {
    guard let (run, index) = place(isReached) else { return nil }
    let element = runs[run].remove(at: index)
    if runs[run].isEmpty { runs.remove(at: run) }
    count -= 1
    return element
  }

  mutating func popFirst() -> Element? { remove { _ in true } }

  private mutating func insert(_ element: Element, at place: (run: Int, index: Int)?) {
    let (run, index) = place ?? (runs.count - 1, runs[runs.count - 1].count)
    runs[run].insert(element, at: index)
    guard runs[run].count > Self.runCountMax else { return }
    runs.replaceSubrange(run...run, with: runs[run].chunks(ofCount: Self.runCountMax / 2 + 1).map(Array.init))
  }

  /// Nil for the end.
  private func place(_ isReached: (Element) -> Bool) -> (run: Int, index: Int)? {
    let run = runs.partitioningIndex { isReached($0[$0.count - 1]) }
    return run < runs.count ? (run, runs[run].partitioningIndex(where: isReached)) : nil
  }

  /// Where the runs end depends on the order of the changes, and does not count.
  static func == (left: Self, right: Self) -> Bool { left.runs == right.runs || left.elementsEqual(right) }

  func hash(into hasher: inout Hasher) { for element in self { hasher.combine(element) } }
}
