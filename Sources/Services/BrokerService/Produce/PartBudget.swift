internal import Messages
internal import Model
internal import Runtime
internal import Transport

/// Counts the unanswered parts of a lane's requests for several partitions. Belongs to its loop.
///
/// Divided among thousands of partitions, a request takes ten times the memory with which it was let in. So large ones
/// wait to be divided while there are many parts. Those of all lanes together can still exceed the receive budget, so
/// they only slow callers down: the messages that are arriving meanwhile must find room.
final class PartBudget {
  /// Roughly what a part takes besides its batches.
  private static let bytesPerPart = 2 << 10

  private let loop: EventLoop
  private var partsCount = 0
  private var waiting = Queue<() -> Void>()
  private var isScheduled = false

  init(on loop: EventLoop) { self.loop = loop }

  /// A lane always has enough parts to be busy, whoever holds the memory.
  private var hasRoom: Bool { partsCount < (MemoryPressure.received == .critical ? 4 << 10 : 16 << 10) }

  /// Calls `body` in its turn, once there is room for more parts. It must `add` those that it expects.
  func whenRoom(_ body: @escaping () -> Void) {
    if waiting.isEmpty, hasRoom { body() } else { waiting.append(body) }
  }

  /// Adds to the receive budget alone, or subtracts if negative. That is for the parts that other brokers forward, which
  /// do not wait for room, and so could keep this broker's own clients from ever finding any.
  static func countMemory(ofParts parts: Int) { CallContext.countAsReceived(parts * bytesPerPart) }

  /// Adds to the parts and to the pressure on the receive budget, or subtracts if negative.
  func add(_ parts: Int) {
    partsCount += parts
    CallContext.countAsPressure(parts * Self.bytesPerPart)
    guard !waiting.isEmpty, hasRoom, !isScheduled else { return }
    // Not in the middle of another request's answer.
    isScheduled = true
    loop.schedule(after: .zero) { [self] in
      isScheduled = false
      while hasRoom, let body = waiting.popFirst() { body() }
    }
  }
}

extension NewswireV1.ProduceRequest {
  /// The most partitions that its records can go to.
  func partsMax(in topic: ResolvedTopic) -> Int {
    let isDivided = partition == nil && records.withEntries { $0.contains { $0.key != nil } }
    return isDivided ? min(records.count, topic.partitionCount) : 1
  }
}
