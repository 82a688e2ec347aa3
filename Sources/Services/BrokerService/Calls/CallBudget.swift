internal import Model
internal import Node
internal import Transport

/// Limits the memory that a broker's open calls take for their partitions. A request of a few bytes can name 10,000, and
/// stay open for as long as its caller likes.
struct CallBudget {
  /// What a call keeps for each partition, with its measured size in bytes.
  enum Item: Int {
    /// A part of an answer.
    case description = 512
    /// Of `Consume` and `Fetch`.
    case reader = 1536
    /// It waits for a disk or another broker.
    case task = 7680
  }

  private let memory: MemoryBudget

  init(bytesMax: Int) { memory = MemoryBudget(bytesMax: bytesMax) }

  /// Admits a call with `count` items, besides those that it has already, or refuses it with RESOURCE_EXHAUSTED.
  ///
  /// A single item needs no share, as it takes about as much as its call. Neither do coordinators: elections and groups
  /// must not wait for consumers.
  func admit(
    _ count: Int, _ item: Item, of context: CallContext, besides own: MemoryBudget.Share? = nil
  ) throws(Refusal) -> MemoryBudget.Share? {
    guard count > 1, context.callingNode?.role ?? .broker == .broker else { return nil }
    if let share = memory.share(count * item.rawValue, besides: own) { return share }
    let (held, limit) = (memory.heldBytes >> 20, memory.bytesMax >> 20)
    throw Refusal(
      .resourceExhausted,
      "the partitions of open calls take \(held) MiB, and limits.call-bytes of this broker is \(limit) MiB"
    )
  }
}
