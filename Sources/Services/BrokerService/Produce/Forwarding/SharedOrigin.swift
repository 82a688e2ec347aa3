internal import Model
internal import Node
internal import Transport

/// The origin of calls whose records are forwarded together. The other broker gets one call, with one caller's name
/// and deadline, so the calls must agree on these.
struct SharedOrigin {
  /// That of the first call.
  let context: CallContext
  private var deadlines: ClosedRange<Instant>

  /// Nil if the call may not be forwarded.
  init?(_ context: CallContext, until end: Instant) {
    guard CallRouting.mayForward(context) else { return nil }
    self.context = context
    deadlines = context.deadlines(until: end)
  }

  /// The origin of another write of the first call.
  func with(deadline end: Instant) -> SharedOrigin {
    var origin = self
    origin.deadlines = context.deadlines(until: end)
    return origin
  }

  /// The earliest of the calls' deadlines, so that nothing is sent for a caller who has given up.
  var deadline: Instant { deadlines.lowerBound }

  /// Adds a call, unless it differs, or some call would lose more than a sixteenth of its time.
  mutating func add(_ other: SharedOrigin, at now: Instant) -> Bool {
    let (first, last) = (min(deadline, other.deadline), max(deadlines.upperBound, other.deadlines.upperBound))
    guard (last - first) * 16 <= last - now, context.peer == other.context.peer else { return false }
    deadlines = first...last
    return true
  }
}

extension CallContext {
  fileprivate func deadlines(until end: Instant) -> ClosedRange<Instant> {
    let deadline = min(deadline ?? end, end)
    return deadline...deadline
  }
}
