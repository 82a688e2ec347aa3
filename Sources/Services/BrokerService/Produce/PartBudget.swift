internal import Messages
internal import Model
internal import Runtime
internal import Transport

/// Limits the unanswered parts of large requests for several partitions, on all of a broker's loops together.
///
/// Divided among thousands of partitions, a request takes ten times the memory with which it was let in. So large ones
/// wait to be divided while there are many parts, in the order of their arrival.
final class PartBudget: Sendable {
  private struct Waiter {
    let parts: Int
    let body: LoopBound<() -> Void>
  }

  private struct State {
    var partsCount = 0
    var waiting = Queue<Waiter>()
  }

  /// Roughly what a part takes besides its batches.
  static let bytesPerPart = 2 << 10

  private let partsMax: Int
  private let isMemoryShort: @Sendable () -> Bool
  private let state = ContendedMutex(State())

  /// The parts of the last request that is let through may exceed `bytesMax`.
  init(bytesMax: Int, isMemoryShort: @escaping @Sendable () -> Bool = { MemoryPressure.received == .critical }) {
    partsMax = bytesMax / Self.bytesPerPart
    self.isMemoryShort = isMemoryShort
  }

  /// Takes room for `parts` in their turn, which may be now, and then calls `body`. Both run on `loop`.
  func take(_ parts: Int, on loop: EventLoop, then body: @escaping () -> Void) {
    let waiter = Waiter(parts: parts, body: LoopBound(body, on: loop))
    let isTaken = state.withLock { state in
      guard state.waiting.isEmpty, hasRoom(state) else {
        state.waiting.append(waiter)
        return false
      }
      state.partsCount += parts
      return true
    }
    if isTaken { body() }
  }

  /// Gives back the room of parts that have been answered, or have turned out not to exist.
  func release(_ parts: Int) {
    state.withLock { state in
      state.partsCount -= parts
      while hasRoom(state), let next = state.waiting.popFirst() {
        state.partsCount += next.parts
        next.body.enqueue { $0() }
      }
    }
  }

  /// There are always enough parts to keep the disks busy, whoever holds the memory.
  private func hasRoom(_ state: State) -> Bool { state.partsCount < (isMemoryShort() ? partsMax / 4 : partsMax) }
}

extension NewswireV1.ProduceRequest {
  /// The most partitions that its records can go to.
  func partsMax(in topic: ResolvedTopic) -> Int {
    let isDivided = partition == nil && records.withEntries { $0.contains { $0.key != nil } }
    return isDivided ? min(records.count, topic.partitionCount) : 1
  }
}
