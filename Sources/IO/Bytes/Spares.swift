/// Objects that are used again once nobody else refers to them, to save allocations. Belongs to one thread, but the
/// objects may be passed to others.
///
/// Nothing has to be given back, so an object cannot be reused too early. They form a ring, because they tend to become
/// free in the order in which they were taken.
public struct Spares<Object: AnyObject> {
  @usableFromInline var ring: ContiguousArray<Object> = []
  /// The position of the object that was taken or kept last.
  @usableFromInline var latest = 0
  @usableFromInline let countMax: Int

  /// Creates a ring for at most `countMax` objects.
  @inlinable public init(countMax: Int) { self.countMax = countMax }

  /// True if `keep` would displace another object.
  @inlinable public var isFull: Bool { ring.count == countMax }

  /// A free object as its last user has left it; nil if there is none among the latest and the three oldest.
  @inlinable public mutating func take() -> Object? {
    var index = latest
    for _ in 0..<min(ring.count, 4) {
      if isKnownUniquelyReferenced(&ring[index]) {
        latest = index
        return ring[index]
      }
      index = index + 1 == ring.count ? 0 : index + 1
    }
    return nil
  }

  /// A free object, or else a new one.
  @inlinable public mutating func take(or make: @autoclosure () -> Object) -> Object { take() ?? keep(make()) }

  /// Adds an object that is about to be used, and returns it. In a full ring, it displaces the oldest.
  @inlinable public mutating func keep(_ object: Object) -> Object {
    if isFull {
      latest = (latest + 1) % countMax
      ring[latest] = object
    } else {
      latest = min(latest + 1, ring.count)
      ring.insert(object, at: latest)
    }
    return object
  }

  /// Forgets the free objects. The others still count towards `isFull`.
  @inlinable public mutating func removeFree() {
    for index in ring.indices.reversed() where isKnownUniquelyReferenced(&ring[index]) { ring.remove(at: index) }
    latest = 0
  }

  /// Forgets all objects.
  @inlinable public mutating func removeAll() { (ring, latest) = ([], 0) }
}

extension Spares: Sendable where Object: Sendable {}

extension Array {
  /// Removes all elements, and keeps the memory for the next ones unless there is much of it.
  @inlinable public mutating func empty() { removeAll(keepingCapacity: capacity <= 1024) }
}
