import Bytes
import Messages
import Model

/// A decoded request that a task may work on, with its share of a budget.
///
/// The caller decides how large a request is, and often how long it is kept: by a long poll, a watch, or a partition
/// without a leader. The receive budget must not count it, or such calls would starve the writes.
struct AdmittedRequest<Request: Message> {
  /// Less than this is about what every call takes.
  private static var countedBytesMin: Int { 16 << 10 }

  private(set) var request = Request()
  /// Nil if the request need not be counted.
  private(set) var share: MemoryBudget.Share?

  /// Throws if the request is malformed, or if it is large and others have used up the budget.
  init(decoding message: ByteSlice, of context: CallContext, in budget: MemoryBudget) throws(Status) {
    let bytes: Int
    do { bytes = try request.decode(message) } catch { throw Status(malformed: error) }
    // Heartbeats must not fail because of clients. What a node forwards has been admitted there.
    guard bytes >= Self.countedBytesMin, context.peer?.node == nil else { return }
    share = budget.share(bytes)
    guard share == nil else { return }
    let words =
      "the large requests of open calls take \(budget.heldBytes >> 20) MiB: try again, or raise limits.received-bytes"
    throw Status(Refusal(.resourceExhausted, words), node: context.node)
  }
}
