import Runtime

/// Starts the tasks that handle a connection's calls, in their order. Belongs to the connection's loop.
///
/// A few kilobytes can ask for seconds of work. Started together, those tasks would stand before every other job of the
/// loop, and hold their memory at the same time. So each gives way to what is waiting, and connections take turns.
final class CallTasks {
  /// A task that may not have started yet.
  final class Handle {
    fileprivate var body: (@Sendable () async -> Void)?
    fileprivate var task: Task<Void, Never>?

    fileprivate func isWanted() -> Bool { body != nil }

    /// Cancels the task. One that is still waiting never starts.
    func cancel() {
      body = nil
      task?.cancel()
    }
  }

  /// How many costly calls are handled at a time.
  static let costlyMax = 16
  /// A node forwards the calls of many clients, so its connection counts as this many.
  private static let nodeWeight = 16

  private let loop: EventLoop
  private let starts: Turns
  private let costly: Turns

  init(_ loop: EventLoop, isOfNode: Bool = false) {
    self.loop = loop
    let weight = isOfNode ? Self.nodeWeight : 1
    starts = Turns(atOnce: weight)
    costly = Turns(atOnce: weight * Self.costlyMax)
  }

  /// Runs `body` as a task in its turn.
  func add(isCostly: Bool, _ body: @escaping @Sendable () async -> Void) -> Handle {
    let handle = Handle()
    handle.body = body
    if isCostly { costly.add(if: handle.isWanted) { self.start(handle, then: $0) } } else { start(handle, then: nil) }
    return handle
  }

  private func start(_ handle: Handle, then done: (() -> Void)?) {
    let job = Turns.givingWay(on: loop) { [loop] in
      let done = done.map { LoopBound($0, on: loop) }
      handle.task = Task(executorPreference: loop) { [body = handle.body.take()] in
        await body?()
        done?.execute { $0() }
      }
    }
    starts.add(if: handle.isWanted, job) { done?() }
  }
}
