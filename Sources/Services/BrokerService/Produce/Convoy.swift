internal import Model
internal import Synchronization

/// A stream's writes on their way to a partition on another loop, none of which waits for the one before.
///
/// They arrive in order. But one that is refused there may still be written by another leader, so all after it must
/// be turned back too, or they would overtake it.
final class Convoy: Sendable {
  private let first = Mutex<Refusal?>(nil)

  /// Why the writes are turned back; nil while they are appended.
  var refusal: Refusal? { first.withLock { $0 } }

  /// Turns back all writes that have not arrived yet.
  func turnBack(_ refusal: Refusal) { first.withLock { $0 = $0 ?? refusal } }
}
