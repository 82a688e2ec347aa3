internal import Partition

/// Requests that a partition has not answered yet, under ids that are never reused.
///
/// An id contains its request's position in the array: the same as a dictionary, without hashing or an allocation per
/// entry.
struct OpenRequests<Value> {
  private struct Place {
    var id: RequestID
    var value: Value?
  }

  private var places: [Place] = []
  private var free: [Int] = []
  private var lastNumber: UInt64 = 0

  var isEmpty: Bool { free.count == places.count }

  /// Adds a request and returns its id.
  mutating func insert(_ value: consuming Value) -> RequestID {
    guard let place = free.popLast() else {
      let id = nextID(at: places.count)
      places.append(Place(id: id, value: value))
      return id
    }
    let id = nextID(at: place)
    places[place] = Place(id: id, value: value)
    return id
  }

  /// An id for a request that is stored elsewhere.
  mutating func makeUntrackedID() -> RequestID { nextID(at: Int(UInt32.max)) }

  /// Changes the request, unless it has been answered.
  mutating func change(_ id: RequestID, _ body: (inout Value) -> Void) {
    if let place = place(of: id), places[place].value != nil { body(&places[place].value!) }
  }

  /// Removes the request and returns it, or nil if it has been answered.
  mutating func remove(_ id: RequestID) -> Value? {
    guard let place = place(of: id) else { return nil }
    let value = places[place].value.take()
    if value != nil { free.append(place) }
    return value
  }

  func ids(where isWanted: (Value) -> Bool) -> [RequestID] {
    places.compactMap { $0.value.map(isWanted) == true ? $0.id : nil }
  }

  /// Frees memory kept for future requests.
  mutating func rest() {
    guard isEmpty else { return }
    places = []
    free = []
  }

  private func place(of id: RequestID) -> Int? {
    let place = Int(id.rawValue & 0xffff_ffff)
    return place < places.count && places[place].id == id ? place : nil
  }

  private mutating func nextID(at place: Int) -> RequestID {
    lastNumber += 1
    return RequestID(lastNumber << 32 | UInt64(place))
  }
}
