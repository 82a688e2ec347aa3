/// A dictionary by partition, for what a broker keeps about each of thousands.
///
/// A `Dictionary` leaves up to 62% of its entries unused. Here entries lie side by side, and only a table of their
/// positions has gaps. Its hash is one multiplication, which is no defence against chosen keys: store only partitions
/// that the cluster has named.
public struct PartitionMap<Value>: RandomAccessCollection {
  /// A partition and its value.
  public typealias Element = (key: TopicPartition, value: Value)

  @usableFromInline var entries: [Element] = []
  /// Positions in `entries`, by open addressing with linear probing. Its size is a power of two, and at most half is used.
  @usableFromInline var slots: [Int32] = [Self.free, Self.free]
  @inlinable static var free: Int32 { -1 }

  /// Creates an empty map.
  @inlinable public init() {}

  /// Always 0.
  @inlinable public var startIndex: Int { 0 }
  /// The number of entries.
  @inlinable public var endIndex: Int { entries.count }
  /// The entry at `position`. The order depends only on what was added and removed.
  @inlinable public subscript(position: Int) -> Element { entries[position] }
  /// The partitions.
  @inlinable public var keys: some Collection<TopicPartition> { entries.lazy.map { $0.key } }
  /// The values.
  @inlinable public var values: some Collection<Value> { entries.lazy.map { $0.value } }

  /// The value for `key`. Setting nil removes it.
  @inlinable public subscript(key: TopicPartition) -> Value? {
    get {
      let position = slots[slot(of: key)]
      return position == Self.free ? nil : entries[Int(position)].value
    }
    set { if let newValue { store(newValue, for: key) } else { removeValue(forKey: key) } }
  }

  /// The value for `key`, or `missing` if there is none.
  @inlinable public subscript(key: TopicPartition, default missing: @autoclosure () -> Value) -> Value {
    get { self[key] ?? missing() }
    set { store(newValue, for: key) }
  }

  /// Removes and returns the value for `key`. The last entry takes its position.
  @discardableResult
  @inlinable public mutating func removeValue(forKey key: TopicPartition) -> Value? {
    let found = slot(of: key)
    let (position, last) = (slots[found], entries.count - 1)
    guard position != Self.free else { return nil }
    vacate(found)
    if position != last {
      slots[slot(of: entries[last].key)] = position
      entries.swapAt(Int(position), last)
    }
    return entries.removeLast().value
  }

  /// Removes the entries for which `isGone` is true. Keeps their memory.
  @inlinable public mutating func removeAll(where isGone: (Element) -> Bool = { _ in true }) {
    for position in indices.reversed() where isGone(entries[position]) { removeValue(forKey: entries[position].key) }
  }

  @inlinable mutating func store(_ value: Value, for key: TopicPartition) {
    let found = slot(of: key)
    guard slots[found] == Self.free else {
      entries[Int(slots[found])].value = value
      return
    }
    // An array would double by itself.
    if entries.count == entries.capacity { entries.reserveCapacity(entries.count + entries.count / 8 + 4) }
    slots[found] = Int32(entries.count)
    entries.append((key, value))
    guard 2 * entries.count > slots.count else { return }
    slots = Array(repeating: Self.free, count: 2 * slots.count)
    for position in indices { slots[slot(of: entries[position].key)] = Int32(position) }
  }

  /// Where the search for `key` begins, by Fibonacci hashing.
  @inlinable func home(of key: TopicPartition) -> Int {
    Int((key.stableHash &* 0x9e37_79b9_7f4a_7c15) &>> (64 - slots.count.trailingZeroBitCount))
  }

  /// The slot that has `key`, or the free one where it belongs.
  @inlinable func slot(of key: TopicPartition) -> Int {
    var slot = home(of: key)
    while slots[slot] != Self.free, entries[Int(slots[slot])].key != key { slot = (slot + 1) & (slots.count - 1) }
    return slot
  }

  /// Frees a slot, and moves up those whose search would otherwise end there.
  @inlinable mutating func vacate(_ slot: Int) {
    let mask = slots.count - 1
    var (hole, next) = (slot, (slot + 1) & mask)
    while slots[next] != Self.free {
      if (next - home(of: entries[Int(slots[next])].key)) & mask >= (next - hole) & mask {
        slots[hole] = slots[next]
        hole = next
      }
      next = (next + 1) & mask
    }
    slots[hole] = Self.free
  }
}

extension PartitionMap: Sendable where Value: Sendable {}
