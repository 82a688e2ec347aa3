import Bytes
import Model

/// Received messages that the stream's handler does not take yet. Their memory counts towards the budget.
struct WaitingMessages {
  private var messages = Queue<(message: ByteSlice, isCompressed: Bool)>()
  private var cost = 0

  var isEmpty: Bool { messages.isEmpty }

  mutating func append(_ message: ByteSlice, isCompressed: Bool) {
    messages.append((message, isCompressed))
    charge(Self.cost(of: message))
  }

  mutating func popFirst() -> (message: ByteSlice, isCompressed: Bool)? {
    guard let next = messages.popFirst() else { return nil }
    charge(-Self.cost(of: next.message))
    return next
  }

  mutating func removeAll() {
    messages = Queue()
    if cost > 0 { charge(-cost) }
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
