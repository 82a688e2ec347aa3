import Runtime
import Testing

@testable import Transport

@Suite("the tasks of a connection's calls", .timeLimit(.minutes(2)))
struct CallTasksTests {
  /// It is never stopped, because cancelled tasks end on it after their test has.
  private static let loops = Result { try EventLoopGroup(count: 1, name: "tasks") }
  private let loop: EventLoop
  private let tasks: LoopBound<CallTasks>

  init() throws {
    loop = try Self.loops.get().loops[0]
    tasks = LoopBound(CallTasks(loop), on: loop)
  }

  @Test("they start in order, in turn with those of other connections, and not once they are cancelled")
  func order() async throws {
    let started = Signal<String>()
    try await tasks.run { [loop] tasks in
      for (name, tasks) in [("a", tasks), ("b", CallTasks(loop))] {
        let handles = (1...4).map { number in tasks.add(isCostly: false) { started.send("\(name)\(number)") } }
        handles[2].cancel()
      }
    }
    for name in ["a1", "b1", "a2", "b2", "a4", "b4"] { #expect(try await started.next() == name) }
  }

  @Test("a costly one waits for the end of another, and holds up no cheap one")
  func costly() async throws {
    let started = Signal<String>()
    let running = try await occupy(tasks)
    try await tasks.run { tasks in
      tasks.add(isCostly: true) { started.send("cancelled") }.cancel()
      _ = tasks.add(isCostly: true) { started.send("costly") }
      _ = tasks.add(isCostly: false) { started.send("cheap") }
    }
    #expect(try await started.next() == "cheap")
    running.execute { $0[0].cancel() }
    #expect(try await started.next() == "costly")
    running.execute { for handle in $0 { handle.cancel() } }
  }

  @Test("one client cannot take the turns of a node that forwards its calls")
  func node() async throws {
    let (started, tasks) = (Signal<Void>(), LoopBound(CallTasks(loop, isOfNode: true), on: loop))
    let running = try await occupy(tasks)
    try await tasks.run { _ = $0.add(isCostly: true) { started.send() } }
    try await started.next()
    running.execute { for handle in $0 { handle.cancel() } }
  }

  @Test("cancelled ones do not pile up behind those that run")
  func cancelled() async throws {
    let running = try await occupy(tasks)
    let keptCount = try await tasks.run { tasks in
      let areKept = (0..<10_000).map { _ in
        let handle = tasks.add(isCostly: true) {}
        handle.cancel()
        return { [weak handle] in handle != nil }
      }
      return areKept.count { $0() }
    }
    #expect(keptCount < 100)
    running.execute { for handle in $0 { handle.cancel() } }
  }

  /// Takes all of a client's turns for costly calls, with tasks that run until they are cancelled.
  private func occupy(_ tasks: LoopBound<CallTasks>) async throws -> LoopBound<[CallTasks.Handle]> {
    try await tasks.run { [loop] tasks in
      let handles = (0..<CallTasks.costlyMax).map { _ in
        tasks.add(isCostly: true) { try? await Task.sleep(for: .seconds(3600)) }
      }
      return LoopBound(handles, on: loop)
    }
  }
}
