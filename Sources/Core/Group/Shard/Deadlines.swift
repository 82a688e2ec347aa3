import Model

/// A set of deadlines by key. Extending a deadline, which every heartbeat does, is very cheap.
struct Deadlines<Key: Hashable & Sendable>: Sendable {
  private struct Entry {
    let due: Instant
    let order: UInt64
    let key: Key

    func isBefore(_ other: Entry) -> Bool { (due, order) < (other.due, other.order) }
  }

  private var due: [Key: Instant] = [:]
  /// A heap with at least one entry for each key in `due`, at or before its deadline.
  private var heap: [Entry] = []
  /// The time of each key's valid entry. Its other entries are obsolete.
  private var queued: [Key: Instant] = [:]
  private var entriesMade: UInt64 = 0

  /// Sets the deadline of `key`, replacing any previous one.
  mutating func set(_ key: Key, to instant: Instant) {
    due[key] = instant
    if let entry = queued[key], entry <= instant { return }
    push(key, instant)
  }

  /// Removes the deadline of `key`.
  mutating func clear(_ key: Key) { due[key] = nil }

  /// The deadline of `key`.
  subscript(key: Key) -> Instant? { due[key] }

  /// The time from `now` until each deadline.
  func remaining(at now: Instant) -> [Key: Duration] { due.mapValues { $0 - now } }

  /// When to call `takeDue` next: at the next deadline or earlier.
  var next: Instant? { due.isEmpty ? nil : heap.first?.due }

  /// Removes and returns the next key that is due.
  mutating func takeDue(at now: Instant) -> Key? {
    while let entry = heap.first, entry.due <= now {
      pop()
      guard queued[entry.key] == entry.due else { continue }
      queued[entry.key] = nil
      guard let instant = due[entry.key] else { continue }
      if instant > now {
        push(entry.key, instant)
      } else {
        due[entry.key] = nil
        return entry.key
      }
    }
    return nil
  }

  private mutating func push(_ key: Key, _ instant: Instant) {
    queued[key] = instant
    entriesMade += 1
    heap.append(Entry(due: instant, order: entriesMade, key: key))
    var child = heap.count - 1
    while child > 0, heap[child].isBefore(heap[(child - 1) / 2]) {
      heap.swapAt(child, (child - 1) / 2)
      child = (child - 1) / 2
    }
  }

  private mutating func pop() {
    heap.swapAt(0, heap.count - 1)
    heap.removeLast()
    var parent = 0
    while true {
      let children = [2 * parent + 1, 2 * parent + 2].filter { $0 < heap.count }
      guard let least = children.min(by: { heap[$0].isBefore(heap[$1]) }), heap[least].isBefore(heap[parent]) else {
        return
      }
      heap.swapAt(parent, least)
      parent = least
    }
  }
}
