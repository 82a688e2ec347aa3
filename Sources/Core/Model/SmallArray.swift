/// A list optimized for at most one element, which it stores without allocating.
public enum SmallArray<Element>: RandomAccessCollection, ExpressibleByArrayLiteral {
  /// No elements.
  case none
  /// Exactly one.
  case one(Element)
  /// At least two.
  case many([Element])

  /// Creates a list of these elements.
  @inlinable public init(_ elements: [Element]) {
    self = elements.count > 1 ? .many(elements) : elements.first.map { .one($0) } ?? .none
  }

  /// Creates a list of these elements.
  @inlinable public init(arrayLiteral elements: Element...) { self.init(elements) }

  /// Always 0.
  @inlinable public var startIndex: Int { 0 }

  /// The number of elements.
  @inlinable public var endIndex: Int {
    switch self {
    case .none: 0
    case .one: 1
    case .many(let elements): elements.count
    }
  }

  /// The element at `index`, which must exist.
  @inlinable public subscript(index: Int) -> Element {
    switch self {
    case .one(let element) where index == 0: element
    case .many(let elements): elements[index]
    case .none, .one: preconditionFailure("no such element")
    }
  }

  /// Adds an element at the end.
  @inlinable public mutating func append(_ element: consuming Element) {
    switch consume self {
    case .none: self = .one(element)
    case .one(let first):
      var elements: [Element] = []
      elements.reserveCapacity(8)
      elements.append(first)
      elements.append(element)
      self = .many(elements)
    case .many(var elements):
      elements.append(element)
      self = .many(elements)
    }
  }
}

extension SmallArray: Sendable where Element: Sendable {}

extension SmallArray: Equatable where Element: Equatable {
  /// True if both have the same elements in the same order.
  @inlinable public static func == (lhs: Self, rhs: Self) -> Bool { lhs.elementsEqual(rhs) }
}

extension SmallArray: Hashable where Element: Hashable {
  /// Feeds the elements to the hasher.
  @inlinable public func hash(into hasher: inout Hasher) {
    hasher.combine(count)
    for element in self { hasher.combine(element) }
  }
}
