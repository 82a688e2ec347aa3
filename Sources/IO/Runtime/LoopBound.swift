internal import Glibc
internal import Synchronization

/// A reference to a value that belongs to a loop. Other threads can hold it, but only send work to it.
public struct LoopBound<Value>: @unchecked Sendable {
  /// The loop to which the value belongs.
  public let loop: EventLoop
  @usableFromInline let bound: Value

  /// Binds `value` to `loop`. From now on, only that loop may access it.
  @inlinable
  public init(_ value: Value, on loop: EventLoop) {
    self.loop = loop
    bound = value
  }

  /// The value. Traps unless called on its loop.
  @inlinable
  public var value: Value {
    precondition(loop.isCurrent, "not on loop \(loop.name)")
    return bound
  }

  /// The value if called on its loop, otherwise nil. Unlike `execute`, it needs no closure, and so no allocation.
  @inlinable
  public var here: Value? { loop.isCurrent ? bound : nil }

  /// Runs `body` on the loop: immediately if called on the loop itself, otherwise asynchronously.
  @inlinable
  public func execute(_ body: @escaping @Sendable (Value) -> Void) {
    if loop.isCurrent {
      body(bound)
    } else {
      loop.execute { body(self.value) }
    }
  }

  /// Runs `body` on the loop after what this thread has handed over earlier, even if that is the loop's own.
  public func enqueue(_ body: @escaping @Sendable (Value) -> Void) { loop.execute { body(self.value) } }

  /// Runs `body` on the loop and returns its result. Throws if the loop has been stopped.
  public func run<R: Sendable>(_ body: @escaping @Sendable (Value) throws -> R) async throws -> R {
    try await withCheckedThrowingContinuation { continuation in
      let answer = Answer(continuation, loop: loop.name)
      execute { value in answer.give(Result { try body(value) }) }
    }
  }
}

/// Resumes a caller waiting for a job. If the job is dropped because the loop has stopped, resumes it with an error.
private final class Answer<R: Sendable>: Sendable {
  private let continuation: Mutex<CheckedContinuation<R, any Error>?>
  private let loop: String

  init(_ continuation: CheckedContinuation<R, any Error>, loop: String) {
    self.continuation = Mutex(continuation)
    self.loop = loop
  }

  deinit {
    give(.failure(RuntimeError(code: -ECANCELED, operation: "run on loop \(loop)", message: "the loop was stopped")))
  }

  func give(_ result: Result<R, any Error>) {
    let waiting = continuation.withLock { $0.take() }
    waiting?.resume(with: result)
  }
}

/// A process's event loops.
public final class EventLoopGroup: Sendable {
  /// The number of loops for a process with this many cores: one for every two, which leaves room for the threads that
  /// write, sync or make records. More loops wake more often, and make smaller groups for each sync.
  public static func usualCount(cores: Int = Cores.count) -> Int { max(1, (cores + 1) / 2) }

  /// All loops, already started.
  public let loops: [EventLoop]

  /// Starts `count` loops whose threads are named `name-0`, `name-1`, …
  public init(count: Int, name: String) throws(RuntimeError) {
    precondition(count > 0, "a group needs a loop")
    var loops: [EventLoop] = []
    for index in 0..<count {
      loops.append(try EventLoop(name: "\(name)-\(index)"))
    }
    self.loops = loops
    for loop in loops { loop.start() }
  }

  /// The loop that owns whatever has this hash. The hash must not change between runs.
  public func loop(forStableHash hash: UInt64) -> EventLoop {
    loops[Int(hash % UInt64(loops.count))]
  }

  /// Stops all loops and waits for their threads.
  public func stop() {
    for loop in loops { loop.stop() }
  }
}
