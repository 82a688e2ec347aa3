import Bytes
import Messages
import Model

/// The memory of a decoded request that a task is working on. It counts until this is released.
///
/// The caller decides how large a request is, and often how long it is kept: by a long poll, a watch, or a partition
/// without a leader. The receive budget must not count it, or such calls would starve the writes.
final class RequestShare: Sendable {
  /// Less than this is about what every call takes.
  private static let countedBytesMin = 16 << 10

  private let budget: MemoryBudget
  private let bytes: Int

  /// Admits a request; nil if it need not be counted. Any request fits until others have used up the budget.
  init?<Request: Message>(
    _ message: ByteSlice, as _: Request.Type, of context: CallContext, in budget: MemoryBudget
  ) throws(Status) {
    // Heartbeats must not fail because of clients. What a node forwards has been admitted there.
    guard context.peer?.node == nil else { return nil }
    let bytes = Request.decodedBytes(of: message)
    guard bytes >= Self.countedBytesMin else { return nil }
    guard budget.hasRoom(for: 0) else {
      let words =
        "the large requests of open calls take \(budget.heldBytes >> 20) MiB: try again, or raise limits.received-bytes"
      throw Status(Refusal(.resourceExhausted, words), node: context.node)
    }
    (self.budget, self.bytes) = (budget, bytes)
    budget.add(bytes)
  }

  deinit { budget.add(-bytes) }
}
