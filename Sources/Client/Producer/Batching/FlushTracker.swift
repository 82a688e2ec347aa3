/// Tracks which flushes are waiting for which records.
///
/// Records are answered in order within a partition, but in any order across partitions.
struct FlushTracker {
  /// Identifies a waiting flush. The caller keeps track of whose it is.
  typealias Ticket = Int

  private var waiting: [(ticket: Ticket, ends: [Slot: Int64])] = []
  private var nextTicket = 0

  var isEmpty: Bool { waiting.isEmpty }

  /// Registers a flush of the records before `ends` in each partition; nil if there is nothing to wait for.
  mutating func wait(for ends: [Slot: Int64]) -> Ticket? {
    guard !ends.isEmpty else { return nil }
    nextTicket += 1
    waiting.append((nextTicket, ends))
    return nextTicket
  }

  /// All records of `slot` before `endNumber` are settled. Returns the flushes that are now complete.
  mutating func answered(_ slot: Slot, endNumber: Int64) -> [Ticket] {
    guard !waiting.isEmpty else { return [] }
    var done: [Ticket] = []
    for index in waiting.indices {
      guard let end = waiting[index].ends[slot], end <= endNumber else { continue }
      waiting[index].ends[slot] = nil
      if waiting[index].ends.isEmpty { done.append(waiting[index].ticket) }
    }
    waiting.removeAll { $0.ends.isEmpty }
    return done
  }
}
