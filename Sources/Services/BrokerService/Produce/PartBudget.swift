internal import Messages
internal import Model
internal import Runtime
internal import Transport

/// Limits the unanswered parts of requests for several partitions, on all of a broker's loops together.
///
/// Divided among thousands of partitions, a request takes ten to a hundred times the memory with which it was let in. So
/// it waits to be divided while its topic has many parts, behind that topic's earlier requests.
///
/// A topic may hold twice as much as is still free (Choudhury and Hahne's dynamic threshold). One that is flooded, or
/// whose partitions are offline, thus leaves room for the others.
final class PartBudget: Sendable {
  private struct Waiter {
    let parts: Int
    let body: LoopBound<() -> Void>
  }

  /// A topic without parts always has room. So one with waiters has parts, whose release lets them in.
  private struct Share {
    var partsCount = 0
    var waiting = Queue<Waiter>()
  }

  private struct State {
    var partsCount = 0
    var shares: [TopicID: Share] = [:]
  }

  /// Roughly what a part takes besides its batches.
  static let bytesPerPart = 2 << 10

  private let partsMax: Int
  private let isMemoryShort: @Sendable () -> Bool
  private let state = ContendedMutex(State())

  /// The parts of each topic's last request may exceed `bytesMax`.
  init(bytesMax: Int, isMemoryShort: @escaping @Sendable () -> Bool = { MemoryPressure.received == .critical }) {
    partsMax = bytesMax / Self.bytesPerPart
    self.isMemoryShort = isMemoryShort
  }

  /// Takes room for `parts`, unless they would have to wait.
  func takeAtOnce(_ parts: Int, of topic: TopicID) -> Bool {
    change(topic) { share, total in
      guard share.waiting.isEmpty, hasRoom(share, total) else { return false }
      share.partsCount += parts
      total += parts
      return true
    }
  }

  /// Takes room for `parts` in their turn, and then calls `body`. Both run on `loop`.
  func take(_ parts: Int, of topic: TopicID, on loop: EventLoop, then body: @escaping () -> Void) {
    let waiter = Waiter(parts: parts, body: LoopBound(body, on: loop))
    change(topic) { share, _ in share.waiting.append(waiter) }
  }

  /// Gives back the room of parts that have been answered, or have turned out not to exist.
  func release(_ parts: Int, of topic: TopicID) {
    change(topic) { share, total in
      share.partsCount -= parts
      total -= parts
    }
  }

  /// Changes the topic's share and the number of all parts, and then lets in the waiters that have room.
  private func change<Value: Sendable>(_ topic: TopicID, _ body: (inout Share, inout Int) -> Value) -> Value {
    state.withLock { state in
      let before = state.partsCount
      let value = body(&state.shares[topic, default: Share()], &state.partsCount)
      // Thousands of topics may have parts. They are looked at only when some room has added up.
      let step = partsMax / 256 + 1
      if state.partsCount / step < before / step {
        let others = state.shares.compactMap { $1.waiting.isEmpty || $0 == topic ? nil : $0 }
        for other in others { admit(other, &state) }
      }
      admit(topic, &state)
      return value
    }
  }

  private func admit(_ topic: TopicID, _ state: inout State) {
    guard var share = state.shares.removeValue(forKey: topic) else { return }
    while hasRoom(share, state.partsCount), let next = share.waiting.popFirst() {
      share.partsCount += next.parts
      state.partsCount += next.parts
      next.body.enqueue { $0() }
    }
    if share.partsCount > 0 { state.shares[topic] = share }
  }

  /// There are always enough parts to keep the disks busy, whoever holds the memory.
  private func hasRoom(_ share: Share, _ total: Int) -> Bool {
    if share.partsCount < partsMax / 64, total < partsMax { return true }
    return share.partsCount <= 2 * max(0, (isMemoryShort() ? partsMax / 4 : partsMax) - total)
  }
}

extension NewswireV1.ProduceRequest {
  /// The most partitions that its records can go to.
  func partsMax(in topic: ResolvedTopic) -> Int {
    let isDivided = records.count > 1 && partition == nil && records.withEntries { $0.contains { $0.key != nil } }
    return isDivided ? min(records.count, topic.partitionCount) : 1
  }
}
