internal import Messages
internal import Model
internal import Runtime
internal import Transport

/// Counts the unanswered parts of a lane's requests for several partitions. Belongs to its loop.
///
/// Divided among thousands of partitions, a request takes ten times the memory with which it was let in. So large ones
/// wait to be divided while there are many parts, or the messages that are still arriving would find no room.
final class PartBudget {
  private static let partsMax = 16 << 10
  /// Roughly what a part takes besides its batches.
  private static let bytesPerPart = 2 << 10

  private let loop: EventLoop
  private var partsCount = 0
  private var waiting = Queue<() -> Void>()
  private var isScheduled = false

  init(on loop: EventLoop) { self.loop = loop }

  /// Calls `body` in its turn, once there is room for more parts. It must `add` those that it expects.
  func whenRoom(_ body: @escaping () -> Void) {
    if waiting.isEmpty, partsCount < Self.partsMax { body() } else { waiting.append(body) }
  }

  /// Adds to the receive budget alone, or subtracts if negative. That is for the parts that other brokers forward, which
  /// do not wait for room, and so could keep this broker's own clients from ever finding any.
  static func countMemory(ofParts parts: Int) { CallContext.countAsReceived(parts * bytesPerPart) }

  /// Adds to the parts and to the receive budget, or subtracts if negative.
  func add(_ parts: Int) {
    partsCount += parts
    Self.countMemory(ofParts: parts)
    guard !waiting.isEmpty, partsCount < Self.partsMax, !isScheduled else { return }
    // Not in the middle of another request's answer.
    isScheduled = true
    loop.schedule(after: .zero) { [self] in
      isScheduled = false
      while partsCount < Self.partsMax, let body = waiting.popFirst() { body() }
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
