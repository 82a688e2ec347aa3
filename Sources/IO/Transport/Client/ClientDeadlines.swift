import Model

/// A channel's calls with deadlines, earliest first. A linked list makes adding and removing cheap, because most calls
/// end long before their deadline.
///
/// Invariant: deadlines in the list are in ascending order. A call that would violate this is not added.
struct ClientDeadlines {
  /// A call's links in the list.
  struct Place {
    fileprivate var deadline: Instant?
    fileprivate var before: ClientCall?
    fileprivate var after: ClientCall?
  }

  private var first: ClientCall?
  private var last: ClientCall?

  /// The earliest deadline.
  var next: Instant? { first?.deadlinePlace.deadline }

  /// Appends a call. Returns false if the last call in the list has a later deadline.
  mutating func append(_ call: ClientCall, _ deadline: Instant) -> Bool {
    if let last, let latest = last.deadlinePlace.deadline, latest > deadline { return false }
    call.deadlinePlace = Place(deadline: deadline, before: last)
    if let last { last.deadlinePlace.after = call } else { first = call }
    last = call
    return true
  }

  /// Removes a call if it is in the list.
  mutating func remove(_ call: ClientCall) {
    let place = call.deadlinePlace
    guard place.deadline != nil else { return }
    call.deadlinePlace = Place()
    if let before = place.before { before.deadlinePlace.after = place.after } else { first = place.after }
    if let after = place.after { after.deadlinePlace.before = place.before } else { last = place.before }
  }

  /// Removes and returns the first call if its deadline has passed.
  mutating func popPassed(at now: Instant) -> ClientCall? {
    guard let first, let deadline = first.deadlinePlace.deadline, deadline <= now else { return nil }
    remove(first)
    return first
  }
}
