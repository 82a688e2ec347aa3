internal import CShims
internal import CUV
internal import Glibc
public import Model
internal import Synchronization

/// An object that finishes some of its work later in the tick; see `EventLoop.finishLater`.
public protocol DeferredWork: AnyObject {
  /// Called on the object's loop.
  func finishDeferred()
}

/// A libuv loop on its own thread, to which connections, partitions and groups belong.
///
/// Only the loop's thread touches what belongs to it, so no locks are needed. Other threads hand work over with
/// `execute`, or as jobs of actors and tasks that use the loop as their executor.
///
/// A started loop lives until `stop()`, because its thread retains it. libuv's handles can therefore refer to it
/// unretained, and a loop that nobody else refers to keeps running safely.
public final class EventLoop: SerialExecutor, TaskExecutor, @unchecked Sendable {
  /// A queued job.
  private enum Job {
    case swift(UnownedJob)
    /// A job of a task that prefers this loop as its executor.
    case task(UnownedJob, Unmanaged<LoopTasks>)
    case closure(@Sendable () -> Void)
    case deferred(Deferred)
    /// A placeholder for a job that has started.
    case done
  }

  /// Never leaves the loop's thread.
  private struct Deferred: @unchecked Sendable { let work: any DeferredWork }

  /// How many jobs run at most, and for how long, before sockets and timers are handled again.
  private static let burst = (count: 1024, time: Duration.milliseconds(10))
  /// How long a tick may go on with a large input. Otherwise, a client, a loop and a disk thread would pass all requests
  /// in flight to each other at once, and only one of them would work at a time.
  private static let tickMax = Duration.microseconds(200)

  /// The most that one read from a socket brings.
  public static let readBufferBytes = 256 << 10

  /// The name of the loop's thread.
  public let name: String
  let uv = UnsafeMutablePointer<uv_loop_t>.allocate(capacity: 1)
  private let handles = LoopHandles()
  private let wakeDescriptor: Int32

  // Shared between threads.
  /// Jobs handed over by other threads.
  private struct Inbox: ~Copyable {
    var jobs: [Job] = []
    /// True once the thread has ended, after which nothing runs any more.
    var isOver = false
  }
  private let inbox = ContendedMutex(Inbox())
  private let thread = Atomic<UInt>(0)
  /// The clock of the thread's CPU time; 0 until the thread runs. Reading it after the thread has ended fails.
  private let clock = Atomic<clockid_t>(0)
  private let stopping = Atomic<Bool>(false)

  // Accessed only by the loop's thread.
  private var jobs: [Job] = []
  private var ticks: [() -> Void] = []
  /// Jobs to hand over to other loops at the end of this tick.
  private var outboxes: [(target: EventLoop, jobs: [Job])] = []
  private var spinning = false
  private var isTicking = false
  private var tickTime: Instant?
  /// True once everything on the loop is being closed. From then on, nothing may schedule timers or connect.
  private(set) var isEnding = false
  let readBuffer = UnsafeMutableRawBufferPointer.allocate(byteCount: readBufferBytes, alignment: 4096)
  var timers = TimerPool()
  private let herd = Turns(atOnce: 1)

  // Accessed only by the owner, which calls `start` and `stop`.
  private var pthread = pthread_t()
  private var started = false

  /// Creates a loop that does nothing until `start()`.
  public init(name: String) throws(RuntimeError) {
    let wakeDescriptor = newswire_eventfd()
    try check(wakeDescriptor, "create the wake-up of loop \(name)")
    do throws(RuntimeError) { try check(uv_loop_init(uv), "create loop \(name)") } catch {
      close(wakeDescriptor)
      throw error
    }
    // Set these last: once the object is fully initialized, `deinit` runs even if this initializer throws.
    self.wakeDescriptor = wakeDescriptor
    self.name = name
    install()
  }

  deinit {
    if !started { finish() }
    close(wakeDescriptor)
    handles.deallocate()
    uv.deallocate()
    readBuffer.deallocate()
  }

  // MARK: Any thread

  /// Starts the loop's thread, which retains the loop until `stop()`.
  public func start() {
    precondition(!started, "loop \(name) was started twice")
    started = true
    let me = Unmanaged.passRetained(self).toOpaque()
    requireThread(name, pthread_create(&pthread, nil, threadBody, me))
  }

  /// Closes everything on the loop and waits for its thread to end. Drops jobs that have not run yet.
  public func stop() {
    precondition(!isCurrent, "a loop cannot stop itself")
    guard started, !stopping.exchange(true, ordering: .acquiringAndReleasing) else { return }
    wake()
    pthread_join(pthread, nil)
  }

  /// True on the loop's own thread.
  public var isCurrent: Bool { thread.load(ordering: .relaxed) == UInt(pthread_self()) }

  /// The CPU time used by the loop's thread.
  public var processorTime: Duration {
    let clock = clock.load(ordering: .relaxed)
    return clock == 0 ? .zero : Runtime.processorTime(clock)
  }

  /// Runs `job` on the loop after the jobs that this thread has handed over earlier, even if that is the loop's own.
  public func execute(_ job: @escaping @Sendable () -> Void) {
    enqueue(.closure(job))
  }

  /// Resumes its callers one by one, with the loop's other jobs in between. For tasks on this loop that are woken in
  /// hundreds, each for long work.
  public func giveWay() async {
    await withUnsafeContinuation { continuation in
      execute { self.herd.add(Turns.givingWay(on: self) { continuation.resume() }) }
    }
  }

  /// Enqueues a job of an actor or a task.
  public func enqueue(_ job: consuming ExecutorJob) {
    enqueue(.swift(UnownedJob(job)))
  }

  /// Enqueues a job of a task that prefers the executor `tasks`, which must live as long as the loop.
  func enqueue(_ job: UnownedJob, of tasks: LoopTasks) {
    enqueue(.task(job, .passUnretained(tasks)))
  }

  /// The loop as an actor's executor.
  public func asUnownedSerialExecutor() -> UnownedSerialExecutor { UnownedSerialExecutor(ordinary: self) }

  /// Traps unless called on the loop's thread.
  public func checkIsolated() { precondition(isCurrent, "not on loop \(name)") }

  /// True on the loop's own thread.
  public func isIsolatingCurrentContext() -> Bool? { isCurrent }

  private func enqueue(_ job: Job) {
    if isCurrent {
      jobs.append(job)
      return
    }
    let first = inbox.withLock { inbox in
      guard !inbox.isOver else { return false }
      inbox.jobs.append(job)
      return inbox.jobs.count == 1
    }
    if first { wake() }
  }

  /// Enqueues all jobs gathered by another loop, and empties its list.
  private func enqueue(all more: inout [Job]) {
    let first = inbox.withLock { inbox in
      guard !inbox.isOver else { return false }
      defer { inbox.jobs.append(contentsOf: more) }
      return inbox.jobs.isEmpty
    }
    more.removeAll(keepingCapacity: true)
    if first { wake() }
  }

  private func wake() {
    var one: UInt64 = 1
    // A full counter (EAGAIN) means that the loop is already being woken.
    _ = write(wakeDescriptor, &one, MemoryLayout<UInt64>.size)
  }

  // MARK: The loop's thread

  /// The current time, read once per tick.
  public var now: Instant {
    if let tickTime { return tickTime }
    let time = monotonicNow()
    tickTime = time
    return time
  }

  /// Calls `hook` once per tick, after the jobs, to flush what the tick has produced. Hooks cannot be removed.
  public func addTickHook(_ hook: @escaping () -> Void) {
    precondition(isCurrent, "not on loop \(name)")
    ticks.append(hook)
  }

  /// Runs `job` on `target`. All jobs handed over to the same loop during this tick share one wake-up.
  ///
  /// They keep their order, but may run after jobs that were passed to `execute` later.
  public func handOver(to target: EventLoop, _ job: @escaping @Sendable () -> Void) {
    precondition(isCurrent, "not on loop \(name)")
    if target === self { return jobs.append(.closure(job)) }
    if let index = outboxes.firstIndex(where: { $0.target === target }) {
      outboxes[index].jobs.append(.closure(job))
    } else {
      outboxes.append((target, [.closure(job)]))
    }
  }

  /// Lets `work` finish after all jobs that are already waiting. Unlike a closure, this allocates nothing.
  public func finishLater(_ work: any DeferredWork) {
    precondition(isCurrent, "not on loop \(name)")
    jobs.append(.deferred(Deferred(work: work)))
  }

  /// Ends the tick early if it has lasted long, so that other threads can start on what it has produced so far. Call it
  /// between two pieces of input, where jobs and hooks may run. Returns true if they have.
  @discardableResult
  public func endTickIfLong() -> Bool {
    guard !isTicking, monotonicNow() - now > Self.tickMax else { return false }
    tick()
    return true
  }

  private func sendOutboxes() {
    for index in outboxes.indices where !outboxes[index].jobs.isEmpty {
      outboxes[index].target.enqueue(all: &outboxes[index].jobs)
    }
  }

  fileprivate func run() {
    newswire_name_thread(name)
    blockPipeSignal()
    thread.store(UInt(pthread_self()), ordering: .relaxed)
    var clock = clockid_t()
    if pthread_getcpuclockid(pthread_self(), &clock) == 0 { self.clock.store(clock, ordering: .relaxed) }
    uv_run(uv, UV_RUN_DEFAULT)
    sendOutboxes()
    outboxes = []
    // Release the hooks, which may indirectly refer to this loop.
    ticks = []
    finish()
    let left = jobs
    jobs = []
    _ = consume left
    // Release the jobs outside the lock, because releasing one may enqueue others.
    let dropped = inbox.withLock { inbox in
      inbox.isOver = true
      defer { inbox.jobs = [] }
      return inbox.jobs
    }
    _ = consume dropped
    // A later thread may get the same number.
    thread.store(0, ordering: .relaxed)
  }

  /// Closes every handle and runs the close callbacks.
  private func finish() {
    isEnding = true
    uv_walk(
      uv,
      { handle, _ in
        guard let handle, uv_is_closing(handle) == 0 else { return }
        // Sockets and timers are freed in their own close callbacks.
        closeOwned(handle)
      }, nil)
    while uv_run(uv, UV_RUN_DEFAULT) != 0 {}
    must(uv_loop_close(uv), "uv_loop_close")
  }

  /// Runs the waiting jobs, then the hooks. Called before the loop sleeps and after it wakes.
  private func tick() {
    if stopping.load(ordering: .acquiring) {
      uv_stop(uv)
      return
    }
    tickTime = nil
    isTicking = true
    defer { isTicking = false }
    inbox.withLock { inbox in
      if jobs.isEmpty {
        swap(&inbox.jobs, &jobs)
      } else if !inbox.jobs.isEmpty {
        jobs.append(contentsOf: inbox.jobs)
        inbox.jobs.removeAll(keepingCapacity: true)
      }
    }
    runJobs()
    for hook in ticks { hook() }
    sendOutboxes()
    // Jobs are left over, or hooks have added some: poll without sleeping.
    setSpinning(!jobs.isEmpty)
    // The loop may sleep now, so the time must be read again.
    tickTime = nil
  }

  private func runJobs() {
    guard !jobs.isEmpty else { return }
    let executor = asUnownedSerialExecutor()
    var done = 0
    let end = now + Self.burst.time
    while done < jobs.count, done < Self.burst.count, done == 0 || monotonicNow() < end {
      // Remove the job from the list first, because releasing what it captured may enqueue another job.
      let job = jobs[done]
      jobs[done] = .done
      switch job {
      case .swift(let job): job.runSynchronously(on: executor)
      case .task(let job, let tasks):
        job.runSynchronously(on: tasks._withUnsafeGuaranteedRef { $0.asUnownedTaskExecutor() })
      case .closure(let body): body()
      case .deferred(let deferred): deferred.work.finishDeferred()
      case .done: break
      }
      done += 1
    }
    if done == jobs.count {
      jobs.removeAll(keepingCapacity: true)
    } else {
      jobs.removeFirst(done)
    }
  }

  private func setSpinning(_ on: Bool) {
    guard on != spinning else { return }
    spinning = on
    if on {
      uv_idle_start(handles.idle) { _ in }
    } else {
      uv_idle_stop(handles.idle)
    }
  }

  // MARK: Wiring

  private func install() {
    let me = Unmanaged.passUnretained(self).toOpaque()
    must(uv_poll_init(uv, handles.wake, wakeDescriptor), "uv_poll_init")
    must(uv_prepare_init(uv, handles.prepare), "uv_prepare_init")
    must(uv_check_init(uv, handles.check), "uv_check_init")
    must(uv_idle_init(uv, handles.idle), "uv_idle_init")
    handles.wake.pointee.data = me
    handles.prepare.pointee.data = me
    handles.check.pointee.data = me
    uv_poll_start(handles.wake, Int32(UV_READABLE.rawValue)) { handle, _, _ in
      // The jobs run in the check phase that follows.
      loop(handle!.pointee.data) { loop in
        var count: UInt64 = 0
        _ = read(loop.wakeDescriptor, &count, MemoryLayout<UInt64>.size)
      }
    }
    // Tick both before sleeping and after waking, because libuv versions differ in when they run timer and close
    // callbacks.
    uv_prepare_start(handles.prepare) { handle in loop(handle!.pointee.data) { $0.tick() } }
    uv_check_start(handles.check) { handle in loop(handle!.pointee.data) { $0.tick() } }
  }
}

/// The loop's own libuv handles. Their memory must outlive the loop's last run.
private struct LoopHandles {
  let wake = UnsafeMutablePointer<uv_poll_t>.allocate(capacity: 1)
  let prepare = UnsafeMutablePointer<uv_prepare_t>.allocate(capacity: 1)
  let check = UnsafeMutablePointer<uv_check_t>.allocate(capacity: 1)
  let idle = UnsafeMutablePointer<uv_idle_t>.allocate(capacity: 1)

  func deallocate() {
    wake.deallocate()
    prepare.deallocate()
    check.deallocate()
    idle.deallocate()
  }
}

@inline(__always)
private func loop(_ data: UnsafeMutableRawPointer?, _ body: (EventLoop) -> Void) {
  Unmanaged<EventLoop>.fromOpaque(data!)._withUnsafeGuaranteedRef { body($0) }
}

/// Makes writing to a closed connection fail with EPIPE instead of terminating the process.
private func blockPipeSignal() {
  var signals = sigset_t()
  sigemptyset(&signals)
  sigaddset(&signals, SIGPIPE)
  pthread_sigmask(SIG_BLOCK, &signals, nil)
}

private func threadBody(_ data: UnsafeMutableRawPointer?) -> UnsafeMutableRawPointer? {
  let mine = Unmanaged<EventLoop>.fromOpaque(data!)
  mine._withUnsafeGuaranteedRef { $0.run() }
  mine.release()
  return nil
}
