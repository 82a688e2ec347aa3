internal import Model
internal import Node
internal import Synchronization
internal import Transport

/// Limits the memory that a broker's open calls take for their partitions. A request of a few bytes can name 10,000, and
/// stay open for as long as its caller likes.
final class CallBudget: Sendable {
  /// What a call keeps for each partition, with its measured size in bytes.
  enum Item: Int {
    /// A part of an answer.
    case description = 512
    /// Of `Consume` and `Fetch`.
    case reader = 1536
    /// It waits for a disk or another broker.
    case task = 7680
  }

  /// The memory of one call. It counts until this is released.
  final class Share: Sendable {
    private let budget: CallBudget
    fileprivate let bytes: Int

    fileprivate init(_ bytes: Int, of budget: CallBudget) { (self.budget, self.bytes) = (budget, bytes) }

    deinit { budget.held.withLock { $0 -= bytes } }
  }

  private let bytesMax: Int
  private let held = Mutex(0)

  init(bytesMax: Int) { self.bytesMax = bytesMax }

  /// Admits a call with `count` items, besides those that it has already, or refuses it with RESOURCE_EXHAUSTED.
  ///
  /// Any call fits until others have reached the limit, so that none is always too large. A single item needs no share,
  /// as it takes about as much as its call. Neither do coordinators: elections and groups must not wait for consumers.
  func admit(_ count: Int, _ item: Item, of context: CallContext, besides own: Share? = nil) throws(Refusal) -> Share? {
    guard count > 1, context.callingNode?.role ?? .broker == .broker else { return nil }
    let bytes = count * item.rawValue
    try held.withLock { (held) throws(Refusal) in
      guard held - (own?.bytes ?? 0) < bytesMax else {
        throw Refusal(
          .resourceExhausted,
          "the partitions of open calls take \(held >> 20) MiB, and limits.call-bytes of this broker is \(bytesMax >> 20) MiB"
        )
      }
      held += bytes
    }
    return Share(bytes, of: self)
  }
}
