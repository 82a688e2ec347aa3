/// A first-in, first-out queue with amortized constant-time operations. Does not retain removed elements.
public struct Queue<Element> {
  @usableFromInline var items: [Element?] = []
  @usableFromInline var head = 0

  /// Creates an empty queue.
  @inlinable public init() {}

  /// The number of elements.
  @inlinable public var count: Int { items.count - head }
  /// True if there are no elements.
  @inlinable public var isEmpty: Bool { items.count == head }
  /// The element that is removed next.
  @inlinable public var first: Element? { isEmpty ? nil : items[head] }

  /// Adds an element behind all others.
  @inlinable public mutating func append(_ element: Element) { items.append(element) }

  /// Adds an element before all others.
  @inlinable public mutating func prepend(_ element: Element) {
    if head == 0 {
      items.insert(element, at: 0)
    } else {
      head -= 1
      items[head] = element
    }
  }

  /// Removes and returns the first element; nil if there is none.
  @inlinable public mutating func popFirst() -> Element? {
    guard !isEmpty else { return nil }
    let element = items[head].take()
    head += 1
    if head == items.count {
      items.removeAll(keepingCapacity: true)
      head = 0
    } else if head >= 64, head * 2 >= items.count {
      items.removeFirst(head)
      head = 0
    }
    return element
  }

  /// Removes all elements that match, keeping the order of the rest.
  @inlinable public mutating func removeAll(where shouldRemove: (Element) -> Bool) {
    items = items[head...].filter { !shouldRemove($0!) }
    head = 0
  }

  /// Modifies each element in place.
  @inlinable public mutating func update(_ body: (inout Element) -> Void) {
    for index in head..<items.count {
      guard var element = items[index].take() else { continue }
      body(&element)
      items[index] = element
    }
  }

  /// Calls `body` for each element, in order.
  @inlinable public func forEach(_ body: (Element) -> Void) {
    for index in head..<items.count { body(items[index]!) }
  }
}

extension Queue: Sendable where Element: Sendable {}
