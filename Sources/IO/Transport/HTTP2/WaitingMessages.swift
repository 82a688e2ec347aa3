import Bytes

/// Received messages that the stream's handler does not take yet. Their memory counts towards the budget.
struct WaitingMessages {
  private var messages: [(message: ByteSlice, isCompressed: Bool)] = []
  private var first = 0
  private var cost = 0

  var isEmpty: Bool { first == messages.count }

  mutating func append(_ message: ByteSlice, isCompressed: Bool) {
    messages.append((message, isCompressed))
    charge(Self.cost(of: message))
  }

  mutating func popFirst() -> (message: ByteSlice, isCompressed: Bool)? {
    guard !isEmpty else { return nil }
    let next = messages[first]
    messages[first].message = .empty
    first += 1
    charge(-Self.cost(of: next.message))
    // Moving the others each time would take quadratic time.
    if first * 2 >= messages.count {
      messages.removeFirst(first)
      first = 0
    }
    return next
  }

  mutating func removeAll() {
    guard messages.capacity > 0 else { return }
    messages = []
    first = 0
    charge(-cost)
  }

  private mutating func charge(_ bytes: Int) {
    cost += bytes
    MemoryBudget.received.add(bytes)
  }

  /// What a message takes in addition to memory that is already counted.
  private static func cost(of message: ByteSlice) -> Int {
    message.count >= MessageMemory.pooledBytesMin ? 0 : message.count + 256
  }
}
